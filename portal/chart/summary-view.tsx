/** A summary as a clinician or a patient reads it. It needs no session and no network. */
import type { ComponentChildren, JSX } from 'preact'
import { joined, withCommonRemark } from 'stele/summary'
import type { Allergy, Fact, Line, Medicine, Result, Summary } from 'stele/summary'
import { text } from '../text/chart/summary.ts'
import { Badge } from '../ui/page.tsx'
import type { ShownChart } from './gaps.tsx'
import { closedWords, cultureParts, factParts, reportParts, resultParts } from './lines.tsx'
import { sourcesOf, WARNINGS } from './lines.tsx'
import { foldReports } from './fold-reports.ts'
import { usePrinting } from './printing.ts'
import { Section, type SectionProps } from './section.tsx'
import './language.ts'
import './summary.css'

interface Props {
  readonly summary: Summary
  /** Without it the summary is a document to hand over or print, and no list is shortened. */
  readonly chart?: ShownChart
  /** Headings and names for a patient. */
  readonly everyday?: boolean | undefined
  /** Leads to a line's records. Without it, each line names its sources. */
  readonly onOpen?: (line: Line) => void
  /** Stands in the list of past items, and says what that lacks in a chart that is not whole. */
  readonly pastNote?: ComponentChildren
}

type Title = keyof typeof text.clinical

const FIRST = { results: 8, history: 5, diagnoses: 12, cultures: 4 }

const isDangerous = ({ risk }: Allergy): boolean => /^(?:grave|high|severe)$/.test(risk)
const isBan = ({ flags }: Fact): boolean => flags.some(({ code }) => code === 'do-not-perform')

function row(
  { chart, onOpen }: Props,
  line: Line,
  content: ComponentChildren = line.text,
  tone = '',
): JSX.Element {
  const closed = typeof chart?.closed === 'object' && closedWords(line, chart.closed)
  const mark = closed && (
    <Badge tone="info" icon="lock">
      {closed}
    </Badge>
  )
  return (
    <li class={tone}>
      {onOpen ? (
        <button class="line" type="button" onClick={() => onOpen(line)}>
          {content} {mark}
        </button>
      ) : (
        <div class="line">
          {content} <small>{sourcesOf(line)}</small> {mark}
        </div>
      )}
    </li>
  )
}

function section(
  { chart, everyday }: Props,
  list: Title,
  rows: readonly JSX.Element[],
  more: Partial<SectionProps> = {},
): JSX.Element {
  const title = (everyday ? text.everyday : text.clinical)[list]
  const notice = chart?.isLoading && rows.length > 0 ? text.unfinished : ''
  return (
    <Section
      key={list}
      {...{ list, title, rows, notice }}
      {...more}
      {...(!chart && { first: Infinity })}
    />
  )
}

/** These lists are shown even when empty, because an empty one must not read as "none". */
function noticeOf({ chart }: Props, list: keyof typeof text.none, count: number): string {
  if (chart?.isLoading) return list === 'results' ? text.resultsPending : text.unfinished
  if (chart?.isEmergencySummary && list === 'results') return text.withFullChart.results
  return count === 0 ? text.none[list] : ''
}

const partsOf = ({ chart, everyday = false }: Props, fact: Fact, value = ''): JSX.Element =>
  factParts(fact, everyday, value, chart?.rest !== undefined)

const factRows = (props: Props, facts: readonly Fact[], tone = ''): JSX.Element[] =>
  facts.map((one) => row(props, one, partsOf(props, one), tone))

function Conflicts(props: Props): JSX.Element {
  const rows = props.summary.conflicts.map((one) => row(props, one))
  return section(props, 'conflicts', rows, {
    tone: 'warning',
    children: props.everyday && <p>{text.askAbout}</p>,
  })
}

function Allergies(props: Props): JSX.Element {
  const { summary, everyday = false } = props
  const count = summary.allergies.filter(({ risk }) => risk !== 'denial').length
  const rows = summary.allergies.map((one) =>
    one.risk === 'denial'
      ? row(props, one)
      : row(
          props,
          one,
          factParts(one, everyday, one.reactions.join(', ')),
          isDangerous(one) ? 'danger' : '',
        ),
  )
  return section(props, 'allergies', rows, { count, notice: noticeOf(props, 'allergies', count) })
}

function Problems(props: Props): JSX.Element {
  const { remark, lines } = withCommonRemark(props.summary.problems)
  const notice = joined([noticeOf(props, 'problems', lines.length), remark])
  return section(props, 'problems', factRows(props, lines), { notice })
}

const medicineRows = (props: Props, medicines: readonly Medicine[]): JSX.Element[] =>
  medicines.map((one) => row(props, one, partsOf(props, one, one.dosage)))

function Medicines(props: Props): JSX.Element {
  const { medicines, notes } = props.summary
  const { remark, lines } = withCommonRemark(medicines)
  const banRows = notes.filter(isBan).map((one) => row(props, one, one.text, 'danger'))
  const noteRows = notes.filter((one) => !isBan(one)).map((one) => row(props, one))
  return (
    <>
      {section(props, 'medicines', medicineRows(props, lines), {
        warnings: banRows,
        notice: joined([noticeOf(props, 'medicines', lines.length), remark]),
        children: lines.length > 0 && text.untranslated && <p>{text.untranslated}</p>,
      })}
      {section(props, 'notes', noteRows)}
    </>
  )
}

/** It is folded, unless it is printed or the summary is a document to hand over. */
function NoLongerListed(props: Props): JSX.Element | null {
  const { summary, chart, everyday } = props
  const isPrinting = usePrinting()
  const { remark, lines } = withCommonRemark(summary.noLongerListed)
  if (lines.length === 0) return null
  return (
    <details class="panel" data-list="noLongerListed" open={isPrinting || !chart}>
      <summary>
        {(everyday ? text.everyday : text.clinical).noLongerListed} ({lines.length})
      </summary>
      <p>{joined([text.noLongerListedMeans, remark])}</p>
      <ul>{medicineRows(props, lines)}</ul>
    </details>
  )
}

function History(props: Props): JSX.Element {
  const { problems, pastIllnesses, visitDiagnoses, operations, vaccinations } = props.summary
  // Some hospitals keep no problem list, and then these are all that is known.
  const first = problems.length === 0 ? FIRST.diagnoses : FIRST.history
  return (
    <div>
      {WARNINGS.map((list) =>
        section(props, list, factRows(props, props.summary[list], 'warning')),
      )}
      <Problems {...props} />
      {section(props, 'pastIllnesses', factRows(props, pastIllnesses))}
      {section(props, 'visitDiagnoses', factRows(props, visitDiagnoses), { first })}
      {section(props, 'operations', factRows(props, operations))}
      {section(props, 'vaccinations', factRows(props, vaccinations), { first: FIRST.history })}
    </div>
  )
}

export function Reports(props: Props): JSX.Element {
  const { shown, folded } = foldReports(props.summary.reports)
  const rows = [...shown, ...folded].map((one) => row(props, one, reportParts(one)))
  return section(props, 'reports', rows, { first: shown.length })
}

export function Cultures(props: Props): JSX.Element {
  const { cultures } = props.summary
  const rows = cultures.map((one) => row(props, one, cultureParts(one)))
  // A resistant organism is never folded away.
  const last = cultures.findLastIndex((one) =>
    one.susceptibilities.some(({ isResistant }) => isResistant),
  )
  return section(props, 'cultures', rows, { first: Math.max(FIRST.cultures, last + 1) })
}

function Results(props: Props): JSX.Element {
  const { summary, everyday = false } = props
  const { results, reports, cultures } = summary
  const notice = noticeOf(props, 'results', results.length + reports.length + cultures.length)
  function group(name: NonNullable<Result['group']>): JSX.Element {
    const own = results.filter(
      (each) => !each.isCulture && !each.isReport && (each.group ?? 'other') === name,
    )
    // The order is the summary's, in which an old abnormal value does not lead. None is folded away.
    const isFirst = ({ isAbnormal }: Result, at: number): boolean =>
      isAbnormal || at < FIRST.results
    const first = own.filter(isFirst)
    const rows = [...first, ...own.filter((one, at) => !isFirst(one, at))].map((one) =>
      row(props, one, resultParts(one, everyday), one.isAbnormal ? 'warning' : ''),
    )
    return section(props, name, rows, { first: first.length })
  }
  return (
    <div>
      <Reports {...props} />
      {section(props, 'results', [], { notice })}
      {group('vitals')}
      {group('laboratory')}
      <Cultures {...props} />
      {group('survey')}
      {group('other')}
    </div>
  )
}

export function SummaryView(props: Props): JSX.Element {
  const { summary, chart, onOpen, pastNote } = props
  const { medicines, problems, past } = summary
  const closed = chart?.closed
  const isPartial = chart?.rest !== undefined
  const isPrinting = usePrinting()
  return (
    <div class="summary">
      <Conflicts {...props} />
      <div class="summary-columns">
        <div>
          <Allergies {...props} />
          <Medicines {...props} />
          <NoLongerListed {...props} />
        </div>
        <History {...props} />
        <Results {...props} />
      </div>
      {onOpen && (past.length > 0 || isPartial) && (
        <details class="panel" open={isPrinting || medicines.length + problems.length === 0}>
          <summary>{isPartial ? text.somePast : text.past(past.length)}</summary>
          {pastNote}
          <ul>{past.map((one) => row(props, one))}</ul>
        </details>
      )}
      {closed === 'later' && <p class="muted">{text.closedLater}</p>}
      {closed === 'unknown' && <p class="muted">{text.closedUnknown}</p>}
      {typeof closed === 'object' && closed.size > 0 && <p class="muted">{text.closedMeans}</p>}
    </div>
  )
}
