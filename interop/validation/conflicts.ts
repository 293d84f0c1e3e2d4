/**
 * Finds where the sources of one person's records contradict or repeat each other. The rules for
 * contradictions are the summary's. A source is not compared with itself, except in the orders that
 * the update rules have marked.
 */
import { hasFlag, read, type RecordFacts } from '../../clinical/facts.ts'
import type { ReadOptions } from '../../clinical/flags.ts'
import { distinct, isObject, textAt, valuesAt } from '../../clinical/json.ts'
import { DETAILS, DIFFERS, disagree } from '../../clinical/patient.ts'
import { disputesOf, isDoubtedOrder } from '../../clinical/summary/medicines/doubted-orders.ts'
import { firstOfEach, displayName } from '../../clinical/summary/lines.ts'
import { isBloodGroup, findConflictingResults } from '../../clinical/summary/results.ts'
import { readAll, buildSummary } from '../../clinical/summary/summarize.ts'
import type { Summary } from '../../clinical/summary/types.ts'
import { personName } from '../../clinical/values.ts'
import { mainCodings, recordDate } from '../fhir/fields.ts'

export interface SourcedResource {
  readonly reference: string
  readonly source: string
  /** References are followed within an account. By default, all resources are in one. */
  readonly account?: string
  readonly json: unknown
}

export type ConflictKind =
  | 'name'
  | 'birth-date'
  | 'gender'
  | 'deceased'
  | 'blood-group'
  | 'allergy'
  | 'medication'
  | 'status'
  | 'observation-value'
  | 'duplicate'

export interface Conflict {
  readonly kind: ConflictKind
  /** The resources involved, in the order given. */
  readonly references: readonly string[]
  /** One sentence. It quotes the records, so show it only to their reader and never log it. */
  readonly message: string
}

interface Finding extends Omit<Conflict, 'references'> {
  readonly records: readonly Recorded[]
  /** Whether it is about an order that an update may have missed, or that departments dispute. */
  readonly isMarked?: boolean
}
type Recorded = Pick<RecordFacts, 'source' | 'record'>

const STATEMENTS_SHOWN_MAX = 6
const TEXT_SHOWN_MAX = 80
/** Only so many codings of a concept are compared, which keeps the work linear. */
const CODINGS_MAX = 8

const keyOf = ({ source, record }: Recorded): string => `${source}\n${record}`

const spansSources = ({ records }: Finding): boolean =>
  records.some(({ source }) => source !== records[0]!.source)

/**
 * Lists the contradictions and duplicates between sources, once for each kind and set of records.
 */
export function findConflicts(
  resources: readonly SourcedResource[],
  options: ReadOptions = { nowMs: Date.now() },
): Conflict[] {
  const entries = resources.flatMap(({ reference: record, source, account = '', json }) =>
    isObject(json) ? [{ json, source, record, account }] : [],
  )
  const chart = readAll(entries, options)
  const readings = entries.map((each) => read(each, chart.links, options))
  const findings = [
    ...comparePatients(readings.filter(({ json }) => json!['resourceType'] === 'Patient')),
    ...summaryFindings(buildSummary(chart, options), readings),
    ...findConflictingResults(chart.readings, chart.links, options).map((same) => {
      const headline = `The observation ${displayName(same[0]!)} of ${same[0]!.date} has different values`
      return buildFinding('observation-value', headline, same, ({ value }) => value)
    }),
    ...findDuplicates(readings),
  ].filter((each) => each.isMarked || spansSources(each))
  const positions = new Map(entries.map((each, at) => [keyOf(each), at]))
  return firstOfEach(findings, ({ kind, records }) => kind + records.map(keyOf).join()).map(
    ({ kind, records, message }) => {
      const involved = [...new Set(records.map((each) => positions.get(keyOf(each))!))]
      return {
        kind,
        references: involved.sort((a, b) => a - b).map((at) => entries[at]!.record),
        message,
      }
    },
  )
}

/** Builds a finding whose message lists what each source states, up to a limit. */
function buildFinding(
  kind: ConflictKind,
  headline: string,
  records: readonly RecordFacts[],
  statementOf: (each: RecordFacts) => string,
): Finding {
  const statements = distinct(
    records.map((each) => `${statementOf(each).slice(0, TEXT_SHOWN_MAX)} at ${each.source}`),
  )
  const shownStatements = statements.slice(0, STATEMENTS_SHOWN_MAX).join('; ')
  const hiddenCount = statements.length - STATEMENTS_SHOWN_MAX
  const ending = hiddenCount > 0 ? `; and ${hiddenCount} more.` : '.'
  return {
    kind,
    records,
    message: `${headline}: ${shownStatements}${ending}`,
  }
}

/** Compares the Patients' birth dates, genders, deaths and names across sources. */
function comparePatients(patients: readonly RecordFacts[]): Finding[] {
  const compare = (
    kind: ConflictKind,
    headline: string,
    valueOf: (json: unknown) => string,
    differ = (a: unknown, b: unknown): boolean => disagree(valueOf(a), valueOf(b)),
  ): Finding[] => {
    const patientsWithValue = patients.filter(({ json }) => valueOf(json))
    const doSourcesDiffer = patientsWithValue.some((a) =>
      patientsWithValue.some((b) => a.source !== b.source && differ(a.json, b.json)),
    )
    return doSourcesDiffer
      ? [buildFinding(kind, headline, patientsWithValue, ({ json }) => valueOf(json))]
      : []
  }
  return [
    ...compare('birth-date', 'The birth date differs', (json) => textAt(json, 'birthDate')),
    ...compare('gender', 'The gender differs', DETAILS.gender),
    ...compare(
      'deceased',
      'The sources differ on whether or when the person has died',
      DETAILS.deceased,
    ),
    ...compare('name', 'The name differs', (json) => personName(json), DIFFERS.name),
  ]
}

/**
 * Takes over the summary's conflicts, except in personal details and values, of which it has only
 * some.
 */
function summaryFindings({ conflicts }: Summary, readings: readonly RecordFacts[]): Finding[] {
  const byKey = new Map(readings.map((each) => [keyOf(each), each]))
  return conflicts.flatMap(({ kind, text, records: cited }): Finding[] => {
    const records = cited.map((each) => byKey.get(keyOf(each))!)
    if (records.some(isBloodGroup))
      return [buildFinding('blood-group', 'The blood group differs', records, ({ value }) => value)]
    if (kind === 'identity' || kind === 'details' || kind === 'value') return []
    if (records.some((each) => each.kind === 'allergies')) {
      const headline = 'An allergy is recorded at one source and denied at another'
      const statements = text.slice(text.indexOf(':'))
      return [{ kind: 'allergy', records, message: `${headline}${statements}.` }]
    }
    const isDrug = records.some((each) => each.kind === 'medicines')
    const isMarked = records.some(({ json }) => isDoubtedOrder(json) || disputesOf(json).length > 0)
    return [{ kind: isDrug ? 'medication' : 'status', records, isMarked, message: `${text}.` }]
  })
}

/**
 * Lists the keys that a duplicate of this record would share, each with the start of its message.
 */
function duplicateKeys(reading: RecordFacts): { headline: string; key: string }[] {
  const { json = {}, value } = reading
  const type = textAt(json, 'resourceType')
  // Each source has its own Patient for the person, which is no duplicate.
  if (type === '' || type === 'Patient' || hasFlag(reading, 'entered-in-error', 'cancelled'))
    return []
  const duplicateKey = (same: string, parts: unknown[]): { headline: string; key: string } => ({
    headline: `These ${type} resources have the same ${same}`,
    key: JSON.stringify([type, ...parts]),
  })
  // An identifier without a system is unique only within its source.
  const byIdentifier = [...valuesAt(json, 'identifier'), ...valuesAt(json, 'masterIdentifier')]
    .map((each) => [textAt(each, 'system'), textAt(each, 'value')])
    .filter((parts) => parts.every(Boolean))
    .map((parts) => duplicateKey('identifier', parts))
  const date = recordDate(type, json)
  if (date === undefined) return byIdentifier
  const content = [
    comparableDate(date),
    type === 'Observation' ? value : '',
    hasFlag(reading, 'refuted'),
  ]
  const byContent = mainCodings(type, json)
    .slice(0, CODINGS_MAX)
    .map(({ system, code }) => duplicateKey('code, date and value', [system, code, content]))
  return [...byIdentifier, ...byContent]
}

/** A time as milliseconds, so that its zone does not matter. Any other date stays as written. */
function comparableDate(date: string): number | string {
  if (!date.includes('T')) return date
  return Date.parse(date) || date
}

/** Groups the records by each key that they have. The caller drops groups from a single source. */
function findDuplicates(readings: readonly RecordFacts[]): Finding[] {
  const keyedReadings = readings.flatMap((reading) =>
    duplicateKeys(reading).map((each) => ({ ...each, reading })),
  )
  return [...Map.groupBy(keyedReadings, ({ key }) => key).values()].map((same) => {
    const records = [...new Set(same.map(({ reading }) => reading))]
    return buildFinding('duplicate', same[0]!.headline, records, ({ record }) => record)
  })
}
