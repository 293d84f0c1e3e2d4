/** The summary of a chart as text, with what a clinician needs soonest at the top. */
import { compare, distinct, joined } from '../../../clinical/json.ts'
import { withCommonRemark } from '../../../clinical/summary/common-remarks.ts'
import type { Culture, Fact, Line, Result, Summary } from '../../../clinical/summary/types.ts'
import { dateWords } from '../../../clinical/values.ts'
import { cell, counted } from './chart-text.ts'
import { bad, dim, plain } from '../output.ts'

const HISTORY_MAX = 3
/** One stay in hospital can end hundreds of orders. */
const ENDED_MEDICINES_MAX = 25

const lineText = ({ text }: Line): string => plain(text)

/** Empty if there are no lines. */
const list = (title: string, lines: readonly string[]): string =>
  lines.length === 0 ? '' : [title, ...lines].join('\n').replaceAll('\n', '\n  ')

function factText({ text, kind, records, earlier = [] }: Fact & Partial<Result>): string {
  const sources = distinct(records.map(({ source }) => source)).join(', ')
  const hasChanged = kind === 'medicines' && records.some((each) => each.text !== records[0]!.text)
  const shown = hasChanged ? records.slice(0, HISTORY_MAX) : earlier
  const lines = shown.map((each) => `${cell(each.text)} (${dateWords(each.date) || 'no date'})`)
  const label = hasChanged ? `history (${shown.length} of ${records.length})` : 'before'
  const history = lines[0] ? `\n    ${label}: ${plain(lines.join('; '))}` : ''
  return plain(text) + dim(`  [${plain(sources)}]${history}`)
}

const facts = (title: string, all: readonly Fact[]): string => list(title, all.map(factText))

/** A list of medicines or problems, below what holds for all of it. */
function factsWithRemark(title: string, all: readonly Fact[]): string {
  const { remark, lines } = withCommonRemark(all)
  return list(title, [plain(remark), ...lines.map(factText)].filter(Boolean))
}

/** It says that nothing was read, and never that there is nothing. */
const unknown = (title: string): string => `${title}: unknown (no current entry)`

function heading({ patient, codeStatus, alerts, implants, pregnancy }: Summary): string {
  const marked = (label: string, all: readonly Fact[]): string[] =>
    all.map((each) => `${bad(`${label}:`)} ${factText(each)}`)
  return [
    lineText(patient),
    ...marked('Code status', codeStatus),
    ...marked('Alert', alerts),
    ...marked('Implant', implants),
    ...marked('Pregnancy', pregnancy),
    ...(patient.bloodGroup ? [`Blood group: ${lineText(patient.bloodGroup)}`] : []),
    ...(patient.contacts ?? []).map((each) => `Whom to call: ${lineText(each)}`),
  ].join('\n')
}

function byPanel(results: readonly Result[]): string[] {
  const others = results.filter(({ panel }) => !panel)
  if (others.length === results.length) return results.map(factText)
  const panels = [...Map.groupBy(results, ({ panel }) => panel)].flatMap(([panel, all]) =>
    panel ? [facts(plain(panel), all)] : [],
  )
  return [...panels, facts('Other tests', others)].filter(Boolean)
}

/** The drugs that the organism resists get a line below it, and the others the next. */
function cultureText(culture: Culture): string {
  let text = factText(culture)
  for (const [first] of Map.groupBy(
    culture.susceptibilities,
    (each) => each.isResistant,
  ).values()) {
    const start = plain(`${first!.drug}: ${first!.value}`)
    text = text.replace(`; ${start}`, () => `\n    ${start}`)
  }
  return text
}

function pastLines(past: readonly Fact[]): string[] {
  const medicines = past.filter(({ kind }) => kind === 'medicines')
  const older = new Set(
    medicines.sort((a, b) => compare(b.date, a.date)).slice(ENDED_MEDICINES_MAX),
  )
  const lines = past.filter((each) => !older.has(each)).map(lineText)
  if (older.size > 0) lines.push(`and ${counted(older.size, 'older medicine')}, which --json lists`)
  return lines
}

/** At the first step of break-glass, `resultsNote` says why results are missing. */
export function summaryPage(summary: Summary, resultsNote?: string): string {
  const results = (wanted: Result['group']): Result[] =>
    summary.results.filter(
      ({ group = 'laboratory', isCulture, isReport }) =>
        group === wanted && !isCulture && !isReport,
    )
  const laboratory = [...(resultsNote ? [resultsNote] : []), ...byPanel(results('laboratory'))]
  const parts = [
    heading(summary),
    list(bad('Conflicts'), summary.conflicts.map(lineText)),
    facts('Allergies', summary.allergies) || unknown('Allergies'),
    factsWithRemark('Conditions', summary.problems) || unknown('Conditions'),
    facts('Important past illnesses', summary.pastIllnesses),
    factsWithRemark('Medication', summary.medicines) || unknown('Medication'),
    list('Also recorded', summary.notes.map(lineText)),
    facts('Reports', summary.reports),
    facts('Operations', summary.operations),
    facts('Vaccinations', summary.vaccinations),
    facts('Diagnoses of past visits', summary.visitDiagnoses),
    facts('Vital signs', results('vitals')),
    list('Latest results', laboratory) || unknown('Latest results'),
    list('Cultures', summary.cultures.map(cultureText)),
    facts('Questionnaires and scores', results('survey')),
    facts('Other observations', results('other')),
    factsWithRemark('Medicines no longer listed', summary.noLongerListed),
    list('Not current', pastLines(summary.past)),
  ]
  return joined(parts, '\n\n')
}
