/** Shows one scan: its outcome, and what the pack or container is. */
import type { ComponentChildren, JSX } from 'preact'
import { useEffect, useRef } from 'preact/hooks'
import type { Inspection, PackLine } from 'stele/portal'
import { dateWords } from 'stele/summary'
import { text } from '../../../../portal/text/add-ons/pharmacy.ts'
import { text as common } from '../../../../portal/text/common.ts'
import { Button } from '../../../../portal/ui/button.tsx'
import { ChangeStatus } from '../../../../portal/ui/change.tsx'
import { Badge, Card, Facts, Note, type Tone } from '../../../../portal/ui/page.tsx'
import { UserError } from '../../../../portal/ui/states.tsx'
import type { Scan } from './use-scan.ts'
import '../../../../portal/chart/language.ts'

/** Room for the bars that cover the top and the bottom of a phone's screen. */
const BARS_HEIGHT = '5rem'

export interface Outcome {
  readonly tone: Tone
  readonly title: string
  readonly advice?: readonly string[]
}

function Packs({ line, isContainer }: { line: PackLine; isContainer: boolean }): JSX.Element {
  const { name, gtin, lot, expiry, count, fault } = line
  const product = name ?? text.product(gtin)
  return (
    <div>
      <p class="row-title">
        {isContainer ? `${count} × ${product}` : product}{' '}
        {fault && <Badge tone="danger">{text.faults[fault]}</Badge>}
      </p>
      <p>{text.lotLine(lot ?? text.missing, dateWords(expiry))}</p>
    </div>
  )
}

function Goods({ inspection }: { readonly inspection: Inspection }): JSX.Element {
  const { packs, recalls, isContainer, isFlagged, isReported, reason } = inspection
  return (
    <>
      {packs.map((line, at) => (
        <Packs key={at} line={line} isContainer={isContainer} />
      ))}
      {recalls.map(({ lot, reason: why }, at) => (
        <p key={at}>{text.recallLine(lot ?? text.missing, why ?? text.missing)}</p>
      ))}
      {isFlagged && <Note tone="warning">{text.flagged}</Note>}
      {isReported && reason !== 'reported' && <Note tone="warning">{text.reported}</Note>}
    </>
  )
}

export function ScanCard(props: {
  readonly code: string
  readonly scan: Scan
  /** What to say if nothing stops the scan. */
  readonly outcome: Outcome
  /** The buttons for what comes next. */
  readonly children?: ComponentChildren
}): JSX.Element {
  const { code, scan, children } = props
  const { step, inspection, stop, change } = scan
  const effect = step === 'unpack' ? text.nothingUnpacked : text.nothingRecorded
  const stopped = stop && { ...stop, advice: [...stop.advice, effect] }
  const isSettled = change.state === 'final'
  const outcome = isSettled ? (stopped ?? props.outcome) : undefined
  const isFailed = change.state === 'failed'
  const box = useRef<HTMLDivElement>(null)
  // On a phone the card lies below the screen's edge, where a stop would go unseen.
  useEffect(() => {
    if (isSettled || isFailed) box.current!.scrollIntoView({ block: 'nearest' })
  }, [change.state])
  return (
    <div ref={box} style={{ scrollMarginBlock: BARS_HEIGHT }}>
      <Card {...(isFailed ? { tone: 'danger' } : outcome && { tone: outcome.tone })}>
        {outcome && (
          <Note tone={outcome.tone}>
            <h2>{outcome.title}</h2>
            {outcome.advice?.map((line) => (
              <p key={line}>{line}</p>
            ))}
          </Note>
        )}
        {!isSettled && <ChangeStatus change={change} pending={text.working} />}
        {inspection && <Goods inspection={inspection} />}
        <Facts items={[[text.code, code.replaceAll('\u001d', ' ')]]} />
        {isSettled && children && <div class="actions">{children}</div>}
        {isFailed && !(change.error instanceof UserError) && (
          <div class="actions">
            <Button onClick={() => scan.start(step)}>{common.retry}</Button>
          </div>
        )}
      </Card>
    </div>
  )
}
