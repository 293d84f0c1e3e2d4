/** A chart's summary as an International Patient Summary (IPS 2.0), and the records of such a bundle. */
import { groupBy } from '../../primitives/collections/group-by.ts'
import type { ReadOptions } from '../flags.ts'
import { ipsCited, ipsPatient, ipsResource, ipsUse, SOURCE } from './ips-resources.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { objectOf, textAt, textsAt, valuesAt, type Json } from '../json.ts'
import { codeKeys, firstOfEach, displayName, toSource } from './lines.ts'
import { loinc, narrative, chooseSection, buildSections } from './ips-sections.ts'
import { Links, type Entry } from '../links.ts'
import { groupByProduct } from './same-medicines.ts'
import { groupSameConcept } from './same.ts'
import { isSusceptibility } from '../microbiology.ts'
import { hasValidValue } from './results.ts'
import { standingOf } from '../standing.ts'
import { isType } from './stated.ts'
import { readAll, buildSummary } from './summarize.ts'
import type { Fact, Result, Source, Summary } from './types.ts'
import { codeWords, instantOf } from '../values.ts'
import { text as chartWords } from '../words/words.ts'

export interface IpsOptions extends ReadOptions {
  /** For the section Alerts, such as that a hospital's records could not be read. */
  readonly cautions?: readonly string[]
}

/** The lines of these lists rest on all their records, whatever their status. */
const WHOLE_LISTS = [
  'codeStatus',
  'implants',
  'pregnancy',
  'cultures',
  'vaccinations',
  'operations',
  'pastIllnesses',
  'visitDiagnoses',
] as const

const isOther = ({ kind }: Fact): boolean => kind === 'other'

/** Finds the records behind the sources of a line. */
type FindRecords = (records: readonly Source[]) => RecordFacts[]

function indexRecords(readings: readonly RecordFacts[]): FindRecords {
  const keyOf = ({ source, record }: Source | Entry): string => JSON.stringify([source, record])
  const byRecord = groupBy(readings, keyOf)
  return (records) =>
    records.flatMap((each) => {
      const all = byRecord.get(keyOf(each)) ?? []
      // A report shares its record with the results that it contains.
      const same = all.filter((one) => one.date === each.date && toSource(one).text === each.text)
      return same.length > 0 ? same : all
    })
}

const spellingKey = (record: RecordFacts): string => `${displayName(record)} ${codeKeys(record)}`

/** A key that the renewals of one prescription share, since they differ only in their dates. */
function renewalKey(record: RecordFacts): string {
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

/** Selects a test's valid results back to the one before the latest, and those without a date. */
function selectForResult({ records, earlier }: Result, findRecords: FindRecords): RecordFacts[] {
  const sinceMs = instantOf(earlier[0]?.date ?? '')
  return findRecords(records).filter(
    (one) => hasValidValue(one) && (one.ms >= sinceMs || one.ms === -Infinity),
  )
}

/** The records that the current lines and the conflicts rest on. */
function selectEvidence(
  summary: Summary,
  findRecords: FindRecords,
  nowMs: number,
): Set<RecordFacts> {
  const { allergies, medicines, problems, alerts, notes, results, conflicts } = summary
  const disputed = new Set(conflicts.flatMap(({ records }) => findRecords(records)))
  const listed = [...allergies, ...medicines, ...problems, ...alerts, ...notes].flatMap(
    ({ kind, records }) => selectForLine(kind, findRecords(records), disputed, nowMs),
  )
  const latest = results.flatMap((result) => selectForResult(result, findRecords))
  const whole = [...WHOLE_LISTS.flatMap((list) => summary[list]), ...notes.filter(isOther)]
    .flatMap(({ records }) => findRecords(records))
    .filter((each) => !hasFlag(each, 'entered-in-error'))
  return new Set([...listed, ...latest, ...whole, ...disputed])
}

/** Maps each record of a culture to the Observation that names its organism. */
function mapOrganisms({ cultures }: Summary, findRecords: FindRecords): Map<Json, Json> {
  const organisms = new Map<Json, Json>()
  for (const { records } of cultures) {
    const bySource = groupBy(findRecords(records), ({ source }) => source)
    for (const [first, ...rest] of bySource.values()) {
      const namesOrganism = isType(first!, 'Observation') && !isSusceptibility(first!.json!)
      if (!namesOrganism) continue
      for (const each of rest) organisms.set(each.json!, first!.json!)
    }
  }
  return organisms
}

/** The records that belong in the section of past illnesses: those that back no current problem. */
function findHistory(summary: Summary, findRecords: FindRecords): Set<RecordFacts> {
  const backing = (lines: Fact[]): RecordFacts[] =>
    lines.flatMap((line) => findRecords(line.records))
  const history = new Set(
    backing([...summary.pastIllnesses, ...summary.visitDiagnoses, ...summary.operations]),
  )
  for (const each of backing(summary.problems)) history.delete(each)
  return history
}

/** Builds the IPS as a document Bundle with new ids, in which every reference resolves. */
export function ipsOf(records: readonly Entry[], options: IpsOptions): Json {
  const chart = readAll(records, options)
  const { readings } = chart
  const summary = buildSummary(chart, options)
  const words = chartWords.ips
  const findRecords = indexRecords(readings)
  const evidence = selectEvidence(summary, findRecords, options.nowMs)
  const history = findHistory(summary, findRecords)

  const uuid = crypto.randomUUID()
  const date = new Date(options.nowMs).toISOString()
  // Ascending, because a summary orders the records of one instant by their ids.
  const idOf = (at: number): string => uuid.slice(0, -6) + String(at).padStart(6, '0')
  const resources: Json[] = []
  /** Puts a resource into the bundle, and returns the reference to it. */
  const add = (resource: Json): Json => {
    resources.push(resource)
    return { reference: `urn:uuid:${idOf(resources.length - 1)}` }
  }
  const people = valuesAt(readings, 'json').filter(
    (one) => textAt(one, 'resourceType') === 'Patient',
  )
  const patient = add(ipsPatient(summary.patient, people))

  // Records cite each other, so each gets its position and id before any is written.
  const chosen = readings.flatMap((reading) => {
    const section = evidence.has(reading) ? chooseSection(reading, history.has(reading)) : undefined
    if (section === undefined) return []
    const at = resources.length
    const reference = add({})
    return [{ reading, section, at, reference }]
  })
  const references = new Map(chosen.map(({ reading, reference }) => [reading.json, reference]))
  /** Returns the reference to a record. A visit, specimen or device is added when it is first cited. */
  function cite(json: Json | undefined): Json | undefined {
    if (json === undefined || references.has(json)) return references.get(json)
    const copy = ipsCited(json, patient)
    if (copy) references.set(json, add(copy))
    return references.get(json)
  }
  const writer = {
    links: new Links(readings),
    patient,
    organisms: mapOrganisms(summary, findRecords),
    add,
    cite,
  }
  const names = new Map(
    [...summary.medicines, ...summary.notes].flatMap((line) =>
      findRecords(line.records).map((each) => [each, line.name] as const),
    ),
  )
  for (const { reading, section, at } of chosen) {
    // A dose that has only a code is named after its order.
    const hasOnlyCode = section === 'medicines' && reading.title === codeWords(reading.concept)
    const lineName = hasOnlyCode ? names.get(reading) : undefined
    const kind = section === 'allergies' ? section : reading.kind
    resources[at] = ipsResource({ ...reading, title: lineName || reading.title, kind }, writer)
  }

  const sections = buildSections(summary, options.cautions ?? [], (name) =>
    chosen
      .filter(({ section }) => section === name)
      .map(({ reading, reference }) =>
        isType(reading, 'Device') ? add(ipsUse(reading, reference, patient)) : reference,
      ),
  )
  add({
    resourceType: 'Composition',
    text: narrative([words.title, summary.patient.text]),
    status: 'final',
    type: loinc('60591-5'),
    subject: patient,
    date,
    author: [add({ resourceType: 'Device', deviceName: [{ name: 'Stele', type: 'model-name' }] })],
    title: words.title,
    section: sections,
  })
  const entry = resources.map((resource, at) => ({
    fullUrl: `urn:uuid:${idOf(at)}`,
    resource: { ...resource, id: idOf(at) },
  }))
  // A document must begin with its Composition, which was added last.
  const composition = entry.pop()
  return {
    resourceType: 'Bundle',
    meta: { profile: ['http://hl7.org/fhir/uv/ips/StructureDefinition/Bundle-uv-ips'] },
    identifier: { system: 'urn:ietf:rfc:3986', value: `urn:uuid:${uuid}` },
    type: 'document',
    timestamp: date,
    entry: [composition, ...entry],
  }
}

/** The records of any Bundle, for `summarize`. Those of `ipsOf` keep their own sources. */
export function bundleEntries(bundle: Json, source: string): Entry[] {
  return valuesAt(bundle, 'entry').map((each, at) => {
    const uri = textAt(each, 'resource.meta.source')
    // Unlike `decodeURIComponent`, this does not throw on a broken escape.
    const name = uri.startsWith(SOURCE) ? new URLSearchParams(`s=${uri}`).get('s') : null
    return {
      json: objectOf(objectOf(each)['resource']),
      source: name ? name.slice(SOURCE.length) : source,
      account: source,
      record: String(at).padStart(6, '0'),
      fullUrl: textAt(each, 'fullUrl'),
    }
  })
}
