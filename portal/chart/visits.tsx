/** A timeline of visits, newest first. Each leads to what was recorded at it. */
import type { JSX } from 'preact'
import { useMemo } from 'preact/hooks'
import { dateWords, joined, listOf, objectOf, visitWordsOf } from 'stele/summary'
import { chartWords, isAppointment, textsAt, type Item } from 'stele/summary'
import { text as chartText } from '../text/chart/chart.ts'
import { text } from '../text/chart/summary.ts'
import { Button } from '../ui/button.tsx'
import { appointmentTime } from './appointment-time.ts'
import { Flags } from './flags.tsx'
import type { Paging } from './groups.tsx'
import { usePrinting } from './printing.ts'

export function visitOf(item: Item): Item | undefined {
  const { encounter, context } = item.json ?? {}
  return item.resolve(listOf(encounter ?? objectOf(context)['encounter'] ?? context)[0])
}

function daysOf({ date, json }: Item): string {
  const first = (isAppointment(json) && appointmentTime(json)) || dateWords(date)
  const last = dateWords(textsAt(json, 'period.end')[0] ?? '')
  if (first === '') return chartText.noDate
  return last && last !== first ? chartWords.between(first, last) : first
}

export function Visits(
  props: Paging & {
    readonly items: readonly Item[]
    readonly all: readonly Item[]
    /** The chart is not whole, so a visit's records cannot be counted. */
    readonly isPartial: boolean
    readonly onOpen: (items: readonly Item[]) => void
  },
): JSX.Element {
  const { items, all, isPartial, onMore, onOpen } = props
  const shown = usePrinting() ? Infinity : props.shown
  const byVisit = useMemo(() => Map.groupBy(all, visitOf), [all])
  const wordsOf = useMemo(() => visitWordsOf(all), [all])
  return (
    <>
      <ol class="panel timeline" aria-label={text.tabs.visits}>
        {items.slice(0, shown).map((visit) => {
          const own = byVisit.get(visit) ?? []
          const { setting, diagnosis, reason } = wordsOf(visit)
          const count = own[0] && !isPartial ? chartText.records(own.length + 1) : ''
          return (
            <li key={visit.key}>
              <button class="line" type="button" onClick={() => onOpen([visit, ...own])}>
                <span>{daysOf(visit)}</span>
                <span>
                  <bdi class="line-name">{visit.title}</bdi> <Flags item={visit} />{' '}
                  {diagnosis && <bdi class="line-detail">{diagnosis}</bdi>}{' '}
                  {isAppointment(visit.json) && <bdi class="line-detail">{visit.value}</bdi>}{' '}
                  <small>{joined([setting, reason, visit.source, count], ' · ')}</small>
                </span>
              </button>
            </li>
          )
        })}
      </ol>
      {items.length > shown && (
        <Button label={chartText.showMoreOf(text.tabs.visits)} onClick={onMore}>
          {chartText.showMore}
        </Button>
      )}
    </>
  )
}
