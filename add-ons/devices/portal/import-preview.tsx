/** What a file of wearable data holds: its period, totals, notes, and what is left out. */
import type { JSX } from 'preact'
import { MEASURES } from 'stele/portal'
import { text } from '../../../portal/text/add-ons/device-import.ts'
import { measures } from '../../../portal/text/add-ons/devices.ts'
import { LOCALE } from '../../../portal/text/common.ts'
import { formatNumber } from '../../../portal/ui/format.ts'
import { List, Row } from '../../../portal/ui/list.tsx'
import { Facts, Note } from '../../../portal/ui/page.tsx'
import type { Remark } from '../interop/remarks.ts'
import type { MeasureTotals, WearableReport } from '../interop/report.ts'
import { settingsOf } from './import-settings.tsx'
import { valueText } from './shared.ts'

export function Preview({ report }: { readonly report: WearableReport }): JSX.Element {
  const { unmapped, repeated } = report
  const notes = report.remarks.flatMap((remark) => noteOf(remark) ?? [])
  if (repeated > 0) notes.push(text.repeated(repeated))
  return (
    <>
      {report.points > 0 && (
        <>
          <Facts items={[[text.period, periodOf(report)]]} />
          <List>
            {report.measures.map((totals) => (
              <MeasureRow key={totals.measure} {...totals} />
            ))}
          </List>
        </>
      )}
      {notes.length > 0 && (
        <Note>
          {notes.map((note) => (
            <p key={note}>{note}</p>
          ))}
        </Note>
      )}
      {unmapped.length > 0 && (
        <details>
          <summary>{text.leftOut(unmapped.reduce((sum, { count }) => sum + count, 0))}</summary>
          <p class="muted">{text.leftOutWhy}</p>
          <ul class="import-points">
            {unmapped.map(({ type, count }, at) => (
              <li key={at}>{`${type.replace(/^HK\w+?Identifier/, '')}: ${formatNumber(count)}`}</li>
            ))}
          </ul>
        </details>
      )}
    </>
  )
}

/** Each source has its own line, because a phone and a watch count the same steps. */
function MeasureRow({ measure, count, sources }: MeasureTotals): JSX.Element {
  const round = (value: number): number => Number(value.toFixed(1))
  const lines = sources.map(({ source, sum, min, max }, at) => {
    const highest = valueText(measure, round(max))
    const range = min === max ? highest : text.range(formatNumber(round(min)), highest)
    const values = MEASURES[measure].isCumulative
      ? text.total(valueText(measure, Math.round(sum)))
      : range
    return (
      <span key={at} class="muted">
        {source !== null && sources.length > 1 ? `${source}: ${values}` : values}
      </span>
    )
  })
  return (
    <Row
      title={measures[measure][0]}
      detail={<span class="row-text">{lines}</span>}
      aside={text.count(count)}
    />
  )
}

/** The days are those of the zone in which the file was read. A day's total ends at the next midnight. */
function periodOf(report: WearableReport): string {
  const { timeZone } = settingsOf(report)
  const starts = report.measures.map(({ startMs }) => startMs)
  const ends = report.measures.map(({ measure, startMs, endMs }) =>
    MEASURES[measure].isCumulative ? Math.max(startMs, endMs - 1) : endMs,
  )
  const days = new Intl.DateTimeFormat(LOCALE, { dateStyle: 'medium', timeZone })
  return days.formatRange(Math.min(...starts), Math.max(...ends))
}

/** Zones, units and the order of dates have no note, because she sees them as settings. */
function noteOf(remark: Remark): string | undefined {
  const { kind } = remark
  if (kind === 'records-overlap' || kind === 'sources-overlap')
    return text.overlaps[kind](measures[remark.measure][0])
  return kind === 'beyond-range' || kind === 'part-of-day' ? text.notes[kind] : undefined
}
