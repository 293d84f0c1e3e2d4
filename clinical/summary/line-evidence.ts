/** Finds the records on which a summary's current lines and conflicts rest. They are the entries of its IPS. */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { textsAt } from '../json.ts'
import type { Entry } from '../links.ts'
import { standingOf } from '../standing.ts'
import { instantOf } from '../values.ts'
import { isVoid } from './family.ts'
import { codeKeys, firstOfEach, displayName, toSource } from './lines.ts'
import { hasValidValue } from './results.ts'
import { groupByProduct } from './medicines/same-medicines.ts'
import { groupSameConcept } from './same.ts'
import type { Fact, Result, Source, Summary } from './types.ts'

/** The lines of these lists rest on all their records, whatever their status. */
const WHOLE_LISTS = [
  'codeStatus',
  'implants',
  'pregnancy',
  'cultures',
  'reports',
  'vaccinations',
  'operations',
  'pastIllnesses',
  'visitDiagnoses',
] as const

const isOther = ({ kind }: Fact): boolean => kind === 'other'

/** Finds the records behind the sources of a line. */
export type FindRecords = (records: readonly Source[]) => RecordFacts[]

export function indexRecords(readings: readonly RecordFacts[]): FindRecords {
  const keyOf = ({ source, record }: Source | Entry): string => JSON.stringify([source, record])
  const byRecord = Map.groupBy(readings, keyOf)
  return (records) =>
    records.flatMap((each) => {
      const all = byRecord.get(keyOf(each)) ?? []
      // A report shares its record with the results that it contains.
      const exactMatches = all.filter(
        (one) => one.date === each.date && toSource(one).text === each.text,
      )
      return exactMatches.length > 0 ? exactMatches : all
    })
}

const spellingKey = (record: RecordFacts): string => `${displayName(record)} ${codeKeys(record)}`

/** A key that the renewals of one prescription share, since they differ only in their dates. */
export function renewalKey(record: RecordFacts): string {
  const notes = textsAt(record.json, 'note.text')
  return [record.source, record.type, spellingKey(record), toSource(record).text, notes].join()
}

/** Selects a line's records that are disputed or not past. Of a medicine's renewals, one is enough. */
function selectForLine(
  kind: Fact['kind'],
  all: readonly RecordFacts[],
  disputed: ReadonlySet<RecordFacts>,
  nowMs: number,
): RecordFacts[] {
  const isMedicine = kind === 'medicines'
  const relevant = all.filter((each) => disputed.has(each) || standingOf(each, nowMs) !== 'past')
  const selected = isMedicine ? firstOfEach(relevant, renewalKey) : relevant
  const groups = isMedicine ? groupByProduct(relevant) : groupSameConcept(relevant)
  if (groups.length <= 1) return selected
  // An old record may be all that shows two names to mean one thing, so each spelling gets a record.
  return [...selected, ...firstOfEach([...relevant, ...all], spellingKey)]
}

/**
 * Selects a test's valid results back to the one before the latest, and those without a date. A
 * finding also needs its report, which names its study.
 */
function selectForResult({ records, earlier }: Result, findRecords: FindRecords): RecordFacts[] {
  const sinceMs = instantOf(earlier[0]?.date ?? '')
  const isReport = (one: RecordFacts): boolean => 'result' in one.json! && !isVoid(one)
  return findRecords(records).filter(
    (one) => (hasValidValue(one) || isReport(one)) && (one.ms >= sinceMs || one.ms === -Infinity),
  )
}

/** The records that the current lines and the conflicts rest on. */
export function selectEvidence(
  summary: Summary,
  findRecords: FindRecords,
  nowMs: number,
): Set<RecordFacts> {
  const { allergies, medicines, problems, alerts, notes, results, conflicts } = summary
  const disputed = new Set(conflicts.flatMap(({ records }) => findRecords(records)))
  const ofCurrentLines = [...allergies, ...medicines, ...problems, ...alerts, ...notes].flatMap(
    ({ kind, records }) => selectForLine(kind, findRecords(records), disputed, nowMs),
  )
  const ofLastDoses = medicines.flatMap(({ doseRecords = [] }) => findRecords(doseRecords))
  const ofLatestResults = results.flatMap((result) => selectForResult(result, findRecords))
  const ofWholeLists = [...WHOLE_LISTS.flatMap((list) => summary[list]), ...notes.filter(isOther)]
    .flatMap(({ records }) => findRecords(records))
    .filter((each) => !hasFlag(each, 'entered-in-error'))
  return new Set([
    ...ofCurrentLines,
    ...ofLastDoses,
    ...ofLatestResults,
    ...ofWholeLists,
    ...disputed,
  ])
}
