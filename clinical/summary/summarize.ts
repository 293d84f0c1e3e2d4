/** One reconciled summary of a patient's records. docs/reference/clinical/summary.md has the rules. */
import { diedBeforeBirth } from '../death.ts'
import type { ReadOptions } from '../flags.ts'
import { isDeviceData, read, type RecordFacts } from '../facts.ts'
import { compare, objectOf, textAt, valuesAt, type Json } from '../json.ts'
import { isFromPatientsApplication } from '../origin.ts'
import { dateWords } from '../values.ts'
import { text } from '../words/words.ts'
import { withVitalMarks } from '../vital-marks.ts'
import { bloodGroupLine, contactLines } from './heading.ts'
import { summaryKindOf } from '../lasting-devices.ts'
import { conflictOf, firstOfEach, sourceOf } from './lines.ts'
import { isCited, Links, type Entry } from '../links.ts'
import { addMedicines } from './medicines.ts'
import { addLists } from './lists.ts'
import { detailsDiffer, DIFFERS, patientOf } from '../patient.ts'
import { addResults } from './results.ts'
import { isOfVisit } from './stated.ts'
import type { Line, Summary } from './types.ts'

const TYPES = /^(?:AllergyIntolerance|Condition|Medication\w+|Observation|DiagnosticReport)$/

const typeOf = ({ json }: Entry): string => textAt(json, 'resourceType')
export const isSummarized = (entry: Entry): boolean =>
  isCited(entry) ||
  (TYPES.test(typeOf(entry)) && !isDeviceData(entry) && !isFromPatientsApplication(entry.json)) ||
  summaryKindOf(entry.json ?? {}) !== undefined

/** A report may hold its results inside itself. */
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

/** A visit may list its diagnoses, which then need not name it. */
function withVisits(readings: readonly RecordFacts[]): RecordFacts[] {
  const diagnoses = new Links(readings.filter((each) => isOfVisit(each) && !each.visit))
  const visits = new Map<RecordFacts | undefined, Json | undefined>()
  for (const visit of readings
    .filter(({ kind }) => kind === 'visits')
    .sort((a, b) => compare(a.ms, b.ms)))
    for (const cited of valuesAt(visit.json, 'diagnosis.condition'))
      visits.set(diagnoses.find(visit, cited), visit.json)
  return readings.map((each) => (visits.has(each) ? { ...each, visit: visits.get(each) } : each))
}

export function readAll(records: readonly Entry[], options: ReadOptions): ReadChart {
  const entries = records
    .filter(isSummarized)
    .sort((a, b) => compare(a.source, b.source) || compare(a.record, b.record))
    .flatMap(withContained)
  const links = new Links(entries, isCited)
  const readings = withVitalMarks(entries.map((one) => read(one, links, options)))
  return { readings: withVisits(readings), links }
}

/** Pure: the same records, in any order, and the same options give the same summary. */
export function summarize(records: readonly Entry[], options: ReadOptions): Summary {
  return summaryOf(readAll(records, options), options)
}

export function summaryOf({ readings, links }: ReadChart, options: ReadOptions): Summary {
  const { nowMs } = options
  const all = readings.toSorted((a, b) => compare(b.ms, a.ms))
  const patients = all.filter((each) => typeOf(each) === 'Patient')
  const survivors = patients.filter(({ isReplaced }) => !isReplaced)
  const people = valuesAt(survivors.length > 0 ? survivors : patients, 'json')
  const heading = patientOf(people, nowMs, valuesAt(patients, 'json'))
  const contacts = contactLines(all, nowMs)
  const bloodGroup = bloodGroupLine(all)
  const patient = {
    ...heading,
    ...(contacts.length > 0 && { contacts }),
    ...(bloodGroup && { bloodGroup }),
    records: patients.map(sourceOf),
  }
  const summary: Summary = {
    patient,
    allergies: [],
    medicines: [],
    problems: [],
    results: [],
    codeStatus: [],
    alerts: [],
    implants: [],
    pregnancy: [],
    cultures: [],
    vaccinations: [],
    operations: [],
    pastIllnesses: [],
    visitDiagnoses: [],
    conflicts: [],
    notes: [],
    past: [],
  }
  const differ = Object.values(DIFFERS).some((test) =>
    people.some((a) => people.some((b) => test(a, b))),
  )
  const isAlive = valuesAt(people, 'deceasedBoolean').includes(false)
  // The death may be recorded in a merged duplicate.
  if (differ || detailsDiffer(people) || (isAlive && patient.deathDate !== null)) {
    const sides = patients.map((each) => ({ ...each, title: patientOf([each.json], nowMs).text }))
    summary.conflicts.push(conflictOf(differ ? 'identity' : 'details', sides[0]!, sides.slice(1)))
  }
  for (const each of patients.filter(({ json }) => diedBeforeBirth(json))) {
    const died = text.summary.died(dateWords(textAt(each.json, 'deceasedDateTime')))
    const born = text.summary.born(dateWords(textAt(each.json, 'birthDate')))
    summary.conflicts.push(
      conflictOf('details', { ...each, title: born }, [{ ...each, title: died }]),
    )
  }
  const rest = addLists(all, links, nowMs, summary)
  const medicines = rest.filter(({ kind }) => kind === 'medicines')
  addMedicines(medicines, nowMs, summary)
  addResults(rest, links, summary, options)
  // A record that is in two lists ends, or is disputed, in both.
  const keyOf = (line: Line): string => `${line.text} ${line.records[0]?.record}`
  const conflicts = firstOfEach(summary.conflicts, keyOf)
  return { ...summary, conflicts, past: firstOfEach(summary.past, keyOf) }
}
