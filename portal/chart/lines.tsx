/** What one line of the summary says. */
import type { JSX } from 'preact'
import { chartWords, dateWords, joined } from 'stele/summary'
import type { Culture, Fact, Line, Report, Result } from 'stele/summary'
import { text } from '../text/chart/summary.ts'
import { Flags } from './flags.tsx'

/** The lists that also stand in the patient's heading. */
export const WARNINGS = ['codeStatus', 'alerts', 'implants', 'pregnancy'] as const
/** Longer values are questionnaires and reports. */
const VALUE_CHARACTERS = 24
const ARROWS = { rising: '↗', falling: '↘', unchanged: '→' }

const isShort = ({ value }: Result): boolean => value.length <= VALUE_CHARACTERS

const nameOf = ({ name, plainName }: Fact, everyday: boolean): string =>
  (everyday && plainName) || name

export const whenOf = (date: string): string =>
  dateWords(date, { withTime: true, isLocal: true }) || chartWords.summary.undated

export function sourcesOf({ records }: Line): string {
  const names = joined([...new Set(records.map(({ source }) => source))], ', ')
  return names && `(${names})`
}

/** A line with one ordinary record is not closed: others read it there. */
export function closedWords({ records }: Line, closed: ReadonlySet<string>): string {
  const count = records.filter(({ record }) => closed.has(record)).length
  if (count === 0) return ''
  return count === records.length ? text.closed : text.partlyClosed
}

export function factParts(
  fact: Fact,
  everyday: boolean,
  value = '',
  isPartial = false,
): JSX.Element {
  const { kind, records, remarks } = fact
  const name = nameOf(fact, everyday)
  const isCounted = kind === 'medicines' && records.length > 1 && !isPartial
  const history = isCounted ? text.history(records.length) : ''
  const details = joined([...remarks, history], '; ')
  return (
    <>
      <bdi class="line-name">{name}</bdi> <Flags item={fact} />{' '}
      {value && <bdi class="line-detail">{value}</bdi>}
      {value && details && <span class="visually-hidden">; </span>}
      <small>{details}</small>
    </>
  )
}

export function resultParts(result: Result, everyday: boolean): JSX.Element {
  const { value, range, trend, date, remarks, about } = result
  return (
    <>
      <span class={isShort(result) ? 'line-pair' : 'line-long'}>
        <bdi>{nameOf(result, everyday)}</bdi>{' '}
        <bdi class="line-name">
          {value}{' '}
          {trend && (
            <span role="img" aria-label={chartWords.summary.trends[trend]}>
              {ARROWS[trend]}
            </span>
          )}
        </bdi>
      </span>
      {everyday && about && <small class="line-detail">{about}</small>}
      <Flags item={result} />{' '}
      <small>{joined([range && chartWords.range(range), whenOf(date), ...remarks], '; ')}</small>
    </>
  )
}

export function reportParts(report: Report): JSX.Element {
  const { name, date, conclusion, remarks } = report
  return (
    <>
      <bdi class="line-name">{name}</bdi> <Flags item={report} /> <small>{whenOf(date)}</small>{' '}
      <bdi class="line-detail">{conclusion}</bdi>{' '}
      {remarks.length > 0 && <small>{joined([...remarks], '; ')}</small>}
    </>
  )
}

export function cultureParts(culture: Culture): JSX.Element {
  const { name, specimen, date, remarks, susceptibilities } = culture
  const sorted = susceptibilities.toSorted((a, b) => Number(b.isResistant) - Number(a.isResistant))
  return (
    <>
      <bdi class="line-name">{name}</bdi> <Flags item={culture} />
      <small class="line-detail">{joined([specimen, whenOf(date), ...remarks], '; ')}</small>
      {sorted.map(({ drug, value, isResistant }, at) => (
        <bdi key={at} class={isResistant ? 'line-detail line-resistant' : 'line-detail'}>
          {drug}: {value}
        </bdi>
      ))}
    </>
  )
}
