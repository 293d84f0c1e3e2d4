/** A summary as a clinician or a patient reads it. It needs no session and no network. */
import type { ComponentChildren, JSX } from 'preact'
import { chartWords, dateWords, joined } from 'stele/summary'
import type { Allergy, Fact, Line, Result, Summary } from 'stele/summary'
import { text } from '../text/summary.ts'
import { Flags } from './flags.tsx'
import './language.ts'
import './summary.css'

interface Props {
  readonly summary: Summary
  /** Headings for a patient. */
  readonly everyday?: boolean | undefined
  /** Leads to a line's records. Without it, each line names its sources. */
  readonly onOpen?: (line: Line) => void
  /** With it, only the first results and all abnormal ones are listed. */
  readonly onResults?: () => void
  /** More records are on their way. */
  readonly isLoading?: boolean | undefined
}

const RESULTS_FIRST = 8
/** Longer values are questionnaires and reports. */
const VALUE_CHARACTERS = 24
const ARROWS = { rising: '↗', falling: '↘', unchanged: '→' }

const isDangerous = ({ risk }: Allergy): boolean => /^(?:grave|high|severe)$/.test(risk)
const isBan = ({ flags }: Fact): boolean => flags.some(({ code }) => code === 'do-not-perform')
const isShort = ({ value }: Result): boolean => value.length <= VALUE_CHARACTERS

function firstResults(results: readonly Result[]): Result[] {
  const rank = (each: Result): number => (each.isAbnormal ? 0 : isShort(each) ? 1 : 2)
  return results
    .toSorted((a, b) => rank(a) - rank(b))
    .filter(({ isAbnormal }, at) => isAbnormal || at < RESULTS_FIRST)
}

export function SummaryView(props: Props): JSX.Element {
  const { summary, everyday, onOpen, onResults, isLoading } = props
  const { conflicts, allergies, medicines, problems, past } = summary
  const titles = everyday ? text.everyday : text.clinical
  const results = onResults ? firstResults(summary.results) : summary.results
  const bans = summary.notes.filter(isBan)
  const notes = summary.notes.filter((one) => !isBan(one))

  const row = (line: Line, content: ComponentChildren = line.text, tone = ''): JSX.Element => (
    <li class={tone}>
      {onOpen ? (
        <button class="line" type="button" onClick={() => onOpen(line)}>
          {content}
        </button>
      ) : (
        <div class="line">
          {content} <small>{sourcesOf(line)}</small>
        </div>
      )}
    </li>
  )
  const plain = (lines: readonly Line[]): JSX.Element => <ul>{lines.map((one) => row(one))}</ul>
  function panel(kind: keyof typeof text.none, count: number, rows: JSX.Element[]): JSX.Element {
    const pending = kind === 'results' ? text.resultsPending : text.unfinished
    return (
      <section class="panel">
        <header>
          <h2>{titles[kind]}</h2>
          {count > 0 && <span class="badge">{count}</span>}
        </header>
        {(isLoading || count === 0) && <p>{isLoading ? pending : text.none[kind]}</p>}
        {rows.length > 0 && <ul>{rows}</ul>}
        {kind === 'medicines' && count > 0 && text.untranslated && <p>{text.untranslated}</p>}
        {count > rows.length && (
          <button class="line line-more" type="button" onClick={onResults}>
            {text.allResults(count)}
          </button>
        )}
      </section>
    )
  }
  const allergyRows = allergies.map((one) =>
    one.risk === 'denial'
      ? row(one)
      : row(one, factParts(one, one.reactions.join(', ')), isDangerous(one) ? 'danger' : ''),
  )
  const medicineRows = [
    ...bans.map((one) => row(one, one.text, 'danger')),
    ...medicines.map((one) => row(one, factParts(one, one.dosage || chartWords.dosage.none))),
  ]
  const problemRows = problems.map((one) => row(one, factParts(one)))
  const resultRows = results.map((one) =>
    row(one, resultParts(one), one.isAbnormal ? 'warning' : ''),
  )
  const resultPanel = panel('results', summary.results.length, resultRows)
  const hasColumn = results.length > 0 || isLoading
  return (
    <div class="summary">
      {conflicts.length > 0 && (
        <section class="panel warning">
          <header>
            <h2>{titles.conflicts}</h2>
          </header>
          {plain(conflicts)}
          {everyday && <p>{text.askAbout}</p>}
        </section>
      )}
      <div class="summary-columns">
        <div>
          {panel(
            'allergies',
            allergies.filter(({ risk }) => risk !== 'denial').length,
            allergyRows,
          )}
          {panel('medicines', medicines.length, medicineRows)}
          {notes.length > 0 && (
            <section class="panel">
              <header>
                <h2>{titles.notes}</h2>
              </header>
              {plain(notes)}
            </section>
          )}
        </div>
        <div>
          {panel('problems', problems.length, problemRows)}
          {!hasColumn && resultPanel}
        </div>
        {hasColumn && resultPanel}
      </div>
      {onOpen && past.length > 0 && (
        <details class="panel" open={medicines.length + problems.length === 0}>
          <summary>{text.past(past.length)}</summary>
          {plain(past)}
        </details>
      )}
    </div>
  )
}

function sourcesOf({ records }: Line): string {
  const names = joined([...new Set(records.map(({ source }) => source))], ', ')
  return names && `(${names})`
}

const historyOf = ({ kind, records }: Fact): string =>
  kind === 'medicines' && records.length > 1 ? text.history(records.length) : ''

const factParts = (fact: Fact, value = ''): JSX.Element => (
  <>
    <bdi class="line-name">{fact.name}</bdi> <Flags item={fact} />
    {value && <br />}
    <bdi>{value}</bdi> <small>{joined([...fact.remarks, historyOf(fact)], '; ')}</small>
  </>
)

function resultParts(result: Result): JSX.Element {
  const { name, value, range, trend, date, remarks } = result
  const when = dateWords(date, { withTime: true }) || chartWords.summary.undated
  return (
    <>
      <span class={isShort(result) ? 'line-pair' : 'line-long'}>
        <bdi>{name}</bdi>{' '}
        <bdi class="line-name">
          {value}{' '}
          {trend && (
            <span role="img" aria-label={chartWords.summary.trends[trend]}>
              {ARROWS[trend]}
            </span>
          )}
        </bdi>
      </span>
      <Flags item={result} />{' '}
      <small>{joined([range && chartWords.range(range), when, ...remarks], '; ')}</small>
    </>
  )
}
