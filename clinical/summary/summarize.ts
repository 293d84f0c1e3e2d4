/** One reconciled summary of a patient's records. docs/reference/clinical/summary.md has the rules. */
import { diedBeforeBirth } from '../death.ts'
import type { ReadOptions } from '../flags.ts'
import { isDeviceData, read, type RecordFacts } from '../facts.ts'
import { compare, objectOf, textAt, valuesAt, type Json } from '../json.ts'
import { isFromPatientsApplication } from '../origin.ts'
import { dateWords } from '../values.ts'
import { text } from '../words/words.ts'
import { withVitalMarks } from '../vital-marks.ts'
import { findOrderConflicts, isDoubtedOrder } from './medicines/doubted-orders.ts'
import { bloodGroupLine, contactLines } from './heading.ts'
import { imagingReportsOf } from './imaging-documents.ts'
import { summaryKindOf } from '../lasting-devices.ts'
import { buildConflict, firstOfEach, toSource } from './lines.ts'
import { isCited, Links, type Entry } from '../links.ts'
import { summarizeMedicines } from './medicines/medicines.ts'
import { summarizeLists } from './lists.ts'
import { mergeParts } from './parts.ts'
import { detailsDiffer, DIFFERS, patientOf } from '../patient.ts'
import { summarizeResults } from './results.ts'
import { isVisitDiagnosis } from './stated.ts'
import type { Conflict, Line, PatientLine, Summary } from './types.ts'

const SUMMARIZED_TYPES =
  /^(?:AllergyIntolerance|Condition|Medication\w+|Observation|DiagnosticReport)$/

const typeOf = ({ json }: Entry): string => textAt(json, 'resourceType')

/** Whether the summary reads a record. It leaves out the data of watches and of patients' applications. */
export function isSummarized(entry: Entry): boolean {
  if (isCited(entry) || isDoubtedOrder(entry.json)) return true
  const isClinical =
    SUMMARIZED_TYPES.test(typeOf(entry)) &&
    !isDeviceData(entry) &&
    !isFromPatientsApplication(entry.json)
  return isClinical || summaryKindOf(entry.json ?? {}) !== undefined
}

/** Returns a record and, if it is a report, each of its contained Observations as a record. */
export function withContained(entry: Entry): Entry[] {
  if (typeOf(entry) !== 'DiagnosticReport') return [entry]
  const effectiveDateTime = textAt(entry.json, 'effectiveDateTime', 'issued')
  const inner = valuesAt(entry.json, 'contained').map((each) => ({
    ...entry,
    json: { effectiveDateTime, ...objectOf(each), id: undefined },
    fullUrl: `${entry.record}#${textAt(each, 'id')}`,
  }))
  return [entry, ...inner.filter((each) => typeOf(each) === 'Observation')]
}

/** The records that a summary is made of, in an order that does not depend on the given one. */
interface ReadChart {
  readonly readings: readonly RecordFacts[]
  readonly links: Links<Entry>
}

/** Gives a diagnosis that names no visit the latest Encounter that lists it. */
function withVisits(records: readonly RecordFacts[]): RecordFacts[] {
  const diagnoses = new Links(records.filter((each) => isVisitDiagnosis(each) && !each.visit))
  const visits = new Map<RecordFacts | undefined, Json | undefined>()
  const oldestFirst = records
    .filter(({ kind }) => kind === 'visits')
    .sort((a, b) => compare(a.ms, b.ms))
  for (const visit of oldestFirst)
    for (const cited of valuesAt(visit.json, 'diagnosis.condition'))
      visits.set(diagnoses.find(visit, cited), visit.json)
  return records.map((each) => (visits.has(each) ? { ...each, visit: visits.get(each) } : each))
}

/** Extracts the facts of every record that the summary uses, each with `readOne`. */
export function readAll(
  records: readonly Entry[],
  options: ReadOptions,
  readOne = read,
): ReadChart {
  const stored = records
    .filter(isSummarized)
    .sort((a, b) => compare(a.source, b.source) || compare(a.record, b.record))
    .flatMap(withContained)
  const entries = [...stored, ...imagingReportsOf(stored)]
  const links = new Links(entries, isCited)
  const readings = withVitalMarks(entries.map((one) => readOne(one, links, options)))
  return { readings: withVisits(readings), links }
}

/**
 * Summarizes a patient's records. The same records, in any order, give the same summary under the
 * same options.
 */
export function summarize(records: readonly Entry[], options: ReadOptions): Summary {
  return buildSummary(readAll(records, options), options)
}

/** Builds the patient's heading, and the conflicts among her Patient resources. */
function summarizePatient(
  all: readonly RecordFacts[],
  nowMs: number,
): { patient: PatientLine; conflicts: Conflict[] } {
  const patients = all.filter((each) => typeOf(each) === 'Patient')
  const unmergedPatients = patients.filter(({ isReplaced }) => !isReplaced)
  const people = valuesAt(unmergedPatients.length > 0 ? unmergedPatients : patients, 'json')
  const heading = patientOf(people, nowMs, valuesAt(patients, 'json'))
  const contacts = contactLines(all, nowMs)
  const bloodGroup = bloodGroupLine(all)
  const patient = {
    ...heading,
    ...(contacts.length > 0 && { contacts }),
    ...(bloodGroup && { bloodGroup }),
    records: patients.map(toSource),
  }

  const conflicts: Conflict[] = []
  const identitiesDiffer = Object.values(DIFFERS).some((test) =>
    people.some((a) => people.some((b) => test(a, b))),
  )
  // The death may be recorded in a merged duplicate, which is not among `people`.
  const isAliveAndDead =
    valuesAt(people, 'deceasedBoolean').includes(false) && patient.deathDate !== null
  if (identitiesDiffer || detailsDiffer(people) || isAliveAndDead) {
    const sides = patients.map((each) => ({ ...each, title: patientOf([each.json], nowMs).text }))
    const kind = identitiesDiffer ? 'identity' : 'details'
    conflicts.push(buildConflict(kind, sides[0]!, sides.slice(1)))
  }
  for (const each of patients.filter(({ json }) => diedBeforeBirth(json))) {
    const died = text.summary.died(dateWords(textAt(each.json, 'deceasedDateTime')))
    const born = text.summary.born(dateWords(textAt(each.json, 'birthDate')))
    conflicts.push(buildConflict('details', { ...each, title: born }, [{ ...each, title: died }]))
  }
  return { patient, conflicts }
}

/** Builds each part of the summary, and merges the parts. */
export function buildSummary({ readings, links }: ReadChart, options: ReadOptions): Summary {
  const { nowMs } = options
  const newestFirst = readings.toSorted((a, b) => compare(b.ms, a.ms))
  const { patient, conflicts } = summarizePatient(newestFirst, nowMs)
  const { part, remaining } = summarizeLists(newestFirst, links, nowMs)
  const medicines = remaining.filter(({ kind }) => kind === 'medicines')
  const { prohibitions, ...lists } = mergeParts([
    { conflicts },
    part,
    summarizeMedicines(medicines, nowMs),
    summarizeResults(remaining, links, options),
  ])
  const orderConflicts = findOrderConflicts(newestFirst, lists.conflicts, nowMs)
  // A record that is in two lists ends, or is disputed, in both. It is reported once.
  const keyOf = (line: Line): string => `${line.text} ${line.records[0]?.record}`
  return {
    patient,
    ...lists,
    conflicts: firstOfEach([...lists.conflicts, ...orderConflicts], keyOf),
    notes: [...prohibitions.toReversed(), ...lists.notes],
    past: firstOfEach(lists.past, keyOf),
  }
}
