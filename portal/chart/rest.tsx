/** Says what a long chart has not loaded yet, and loads it on request. */
import type { ComponentChildren, JSX } from 'preact'
import { useContext, useEffect, useLayoutEffect, useRef } from 'preact/hooks'
import type { ChartPart } from 'stele/summary'
import { text } from '../text/chart/summary.ts'
import { text as common } from '../text/common.ts'
import { Button } from '../ui/button.tsx'
import { Problem } from '../ui/states.tsx'
import type { ShownChart } from './gaps.tsx'
import { useLoading, WholeContext, type WholeLoading } from './loading.ts'
import { momentWords } from './printing.ts'
import { Progress } from './progress.tsx'

/**
 * Frames an offer to load more. When nothing is left, it says so in the offer's place, and takes
 * the focus if its button had it. It shows nothing if the reader never saw an offer.
 */
function Offer(props: {
  readonly words: string | false
  readonly children: ComponentChildren
}): JSX.Element | null {
  const { words, children } = props
  const frame = useRef<HTMLDivElement>(null)
  const wasOffered = useRef(false)
  const hadFocus = frame.current?.contains(document.activeElement)
  useLayoutEffect(() => {
    if (words) wasOffered.current = true
    if (!hadFocus || frame.current!.contains(document.activeElement)) return
    const next = frame.current!.querySelector('button') ?? frame.current!
    next.focus({ preventScroll: true })
  })
  if (!words && !wasOffered.current) return null
  return (
    <div class={words ? 'chart-rest' : 'chart-rest no-print'} ref={frame} tabIndex={-1}>
      <p class="muted" role="status">
        {words || text.nothingEarlier}
      </p>
      {words && children}
    </div>
  )
}

/** Says from when a part is complete, and loads its next page. */
export function Earlier(props: {
  readonly chart: ShownChart
  readonly part: ChartPart
  readonly sinceMs: number
  /** What the part has, for a screen reader. */
  readonly name: string
  /** Whether the first page loads without a click. */
  readonly isWanted: boolean
}): JSX.Element {
  const { chart, part, sinceMs, name, isWanted } = props
  const { rest } = chart
  const loading = useLoading()
  const load = (): void => rest && loading.run((options) => rest.loadMore(part, options))
  useLayoutEffect(() => loading.stop, [rest])
  useEffect(() => {
    if (isWanted && sinceMs > -Infinity && rest?.sinceMs(part) === Infinity) load()
  }, [isWanted, rest])
  const isUnread = sinceMs === Infinity
  const label = isUnread ? text.loadPart : text.loadEarlier
  const words = sinceMs > -Infinity && (isUnread ? text.unloaded : text.since(momentWords(sinceMs)))
  return (
    <Offer words={words}>
      <div class="actions no-print">
        <Button busy={loading.isPending} label={`${label}: ${name}`} onClick={load}>
          {label}
        </Button>
        {loading.isPending && (
          <>
            <Progress label={text.loadingPart} count={loading.count} />
            <Button kind="quiet" onClick={loading.stop}>
              {text.stop}
            </Button>
          </>
        )}
      </div>
      {loading.error !== undefined && <Problem error={loading.error} onRetry={load} />}
    </Offer>
  )
}

/** Says in `words` what needs the whole chart, and offers to read it. */
export function NeedsWhole(props: {
  readonly chart: ShownChart
  readonly words: string
  /** Whether the reading starts without a click. */
  readonly isWanted?: boolean
}): JSX.Element {
  const { chart, words, isWanted } = props
  const whole = useContext(WholeContext)!
  useEffect(() => {
    if (isWanted) whole.start()
  }, [isWanted, chart.rest])
  return (
    <Offer words={chart.rest !== undefined && words}>
      <div class="actions no-print">
        <Button busy={whole.isPending} onClick={whole.start}>
          {text.loadWhole}
        </Button>
      </div>
    </Offer>
  )
}

/** Stays in view while the whole chart is read, or after that has failed. */
export function WholeStatus({ whole }: { readonly whole: WholeLoading }): JSX.Element | null {
  const { isPending, count, error, start, stop } = whole
  const bar = useRef<HTMLDivElement>(null)
  const hadFocus = bar.current?.contains(document.activeElement)
  useLayoutEffect(() => {
    if (!hadFocus || bar.current?.contains(document.activeElement)) return
    const next = bar.current?.querySelector('button') ?? document.querySelector('h1')
    next?.focus({ preventScroll: true })
  })
  if (!isPending && error === undefined) return null
  return (
    <div class="chart-loading no-print" ref={bar}>
      {isPending ? (
        <Progress label={text.loadingWhole} count={count} />
      ) : (
        <Problem error={error} onRetry={start} />
      )}
      <Button onClick={stop}>{isPending ? text.stop : common.cancel}</Button>
    </div>
  )
}
