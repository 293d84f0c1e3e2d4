/** A chart's summary as an International Patient Summary (IPS 2.0), and the records of such a bundle. */
import type { ReadOptions } from '../flags.ts'
import { ipsCited, ipsPatient, ipsResource, ipsUse, SOURCE } from './ips-resources.ts'
import type { RecordFacts } from '../facts.ts'
import { objectOf, textAt, valuesAt, type Json } from '../json.ts'
import { indexRecords, selectEvidence, type FindRecords } from './line-evidence.ts'
import { loinc, narrative, chooseSection, buildSections } from './ips-sections.ts'
import { Links, type Entry } from '../links.ts'
import { isSusceptibility } from '../microbiology.ts'
import { isType } from './stated.ts'
import { readAll, buildSummary } from './summarize.ts'
import type { Fact, Summary } from './types.ts'
import { codeWords } from '../values.ts'
import { text as chartWords } from '../words/words.ts'

export interface IpsOptions extends ReadOptions {
  /** For the section Alerts, such as that a hospital's records could not be read. */
  readonly cautions?: readonly string[]
}

/** Maps each record of a culture to the Observation that names its organism. */
function mapOrganisms({ cultures }: Summary, findRecords: FindRecords): Map<Json, Json> {
  const organisms = new Map<Json, Json>()
  for (const { records } of cultures) {
    const bySource = Map.groupBy(findRecords(records), ({ source }) => source)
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

const ID_COUNTER_DIGITS = 6

/** The resources of a bundle that is being written, which always begins with the patient. */
class BundleResources {
  readonly uuid = crypto.randomUUID()
  readonly patient: Json
  readonly #resources: Json[] = []
  readonly #referenceByRecord = new Map<Json | undefined, Json>()

  constructor(patient: Json) {
    this.patient = this.add(patient)
  }

  /** Puts a resource into the bundle, and returns the reference to it. */
  add(resource: Json): Json {
    this.#resources.push(resource)
    return { reference: `urn:uuid:${this.#idAt(this.#resources.length - 1)}` }
  }

  /** Gives a record its position and reference, so that it can be cited before `fill` writes it. */
  reserve({ json }: RecordFacts): { position: number; reference: Json } {
    const position = this.#resources.length
    const reference = this.add({})
    this.#referenceByRecord.set(json, reference)
    return { position, reference }
  }

  fill(position: number, resource: Json): void {
    this.#resources[position] = resource
  }

  /** Returns the reference to a record. A visit, specimen or device is added when it is first cited. */
  cite(json: Json | undefined): Json | undefined {
    if (json !== undefined && !this.#referenceByRecord.has(json)) {
      const copy = ipsCited(json, this.patient)
      if (copy) this.#referenceByRecord.set(json, this.add(copy))
    }
    return this.#referenceByRecord.get(json)
  }

  /** Lists the bundle's entries, in the order in which they were added. */
  entries(): Json[] {
    return this.#resources.map((resource, position) => {
      const id = this.#idAt(position)
      return { fullUrl: `urn:uuid:${id}`, resource: { ...resource, id } }
    })
  }

  /** Builds an id. They ascend, because a summary orders the records of one instant by their ids. */
  #idAt(position: number): string {
    const counter = String(position).padStart(ID_COUNTER_DIGITS, '0')
    return this.uuid.slice(0, -ID_COUNTER_DIGITS) + counter
  }
}

/** Maps each record of a medicine or a note to the name of its line. */
function mapLineNames(summary: Summary, findRecords: FindRecords): Map<RecordFacts, string> {
  const pairs = [...summary.medicines, ...summary.notes].flatMap((line) =>
    findRecords(line.records).map((record) => [record, line.name] as const),
  )
  return new Map(pairs)
}

/**
 * Adapts a record to its section. A Condition among the allergies becomes an allergy, and a dose that
 * has only a code takes the name of its line.
 */
function adaptToSection(record: RecordFacts, section: string, lineName?: string): RecordFacts {
  if (section === 'allergies') return { ...record, kind: 'allergies' }
  const isUnnamedMedicine = section === 'medicines' && record.title === codeWords(record.concept)
  return isUnnamedMedicine && lineName ? { ...record, title: lineName } : record
}

/** Adds the records behind the summary's lines to the bundle, and returns the Composition's sections. */
function addSections(
  bundle: BundleResources,
  readings: readonly RecordFacts[],
  summary: Summary,
  { nowMs, cautions }: IpsOptions,
): ReturnType<typeof buildSections> {
  const findRecords = indexRecords(readings)
  const evidence = selectEvidence(summary, findRecords, nowMs)
  const history = findHistory(summary, findRecords)
  // Records cite each other, so each gets its position and id before any is written.
  const slots = readings.flatMap((record) => {
    if (!evidence.has(record)) return []
    const section = chooseSection(record, history.has(record))
    if (section === undefined) return []
    const { position, reference } = bundle.reserve(record)
    return [{ record, section, position, reference }]
  })

  const writer = {
    links: new Links(readings),
    patient: bundle.patient,
    organisms: mapOrganisms(summary, findRecords),
    add: (resource: Json) => bundle.add(resource),
    cite: (json: Json | undefined) => bundle.cite(json),
  }
  const lineNames = mapLineNames(summary, findRecords)
  for (const { record, section, position } of slots) {
    const adapted = adaptToSection(record, section, lineNames.get(record))
    bundle.fill(position, ipsResource(adapted, writer))
  }

  // A section lists a Device through a statement of its use, which is added here.
  return buildSections(summary, cautions ?? [], (name) =>
    slots
      .filter(({ section }) => section === name)
      .map(({ record, reference }) => {
        if (!isType(record, 'Device')) return reference
        return bundle.add(ipsUse(record, reference, bundle.patient))
      }),
  )
}

/** Builds the IPS as a document Bundle with new ids, in which every reference resolves. */
export function ipsOf(records: readonly Entry[], options: IpsOptions): Json {
  const chart = readAll(records, options)
  const summary = buildSummary(chart, options)
  const { title } = chartWords.ips
  const date = new Date(options.nowMs).toISOString()
  const people = valuesAt(chart.readings, 'json').filter(
    (one) => textAt(one, 'resourceType') === 'Patient',
  )
  const bundle = new BundleResources(ipsPatient(summary.patient, people))
  const sections = addSections(bundle, chart.readings, summary, options)
  const author = bundle.add({
    resourceType: 'Device',
    deviceName: [{ name: 'Stele', type: 'model-name' }],
  })
  bundle.add({
    resourceType: 'Composition',
    text: narrative([title, summary.patient.text]),
    status: 'final',
    type: loinc('60591-5'),
    subject: bundle.patient,
    date,
    author: [author],
    title,
    section: sections,
  })
  const entries = bundle.entries()
  // A document must begin with its Composition, which was added last.
  const composition = entries.pop()
  return {
    resourceType: 'Bundle',
    meta: { profile: ['http://hl7.org/fhir/uv/ips/StructureDefinition/Bundle-uv-ips'] },
    identifier: { system: 'urn:ietf:rfc:3986', value: `urn:uuid:${bundle.uuid}` },
    type: 'document',
    timestamp: date,
    entry: [composition, ...entries],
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
