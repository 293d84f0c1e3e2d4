/** What the FHIR benchmark stores: Synthea's charts under new identities, and heart rates. */
import { randomInt, randomUUID } from 'node:crypto'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { memoize } from '../../primitives/collections/memoize.ts'

interface Concept {
  readonly coding: { system: string; code: string }[]
}

export interface Resource {
  readonly resourceType: string
  readonly id?: string
  readonly identifier?: { system: string; value: string }[]
  readonly name?: { family: string; given: string[] }[]
  readonly code?: Concept
  readonly category?: Concept[]
  readonly effectiveDateTime?: string
  readonly valueQuantity?: { value: number; unit: string; system: string; code: string }
  readonly [element: string]: unknown
}

export interface Entry {
  readonly fullUrl: string
  readonly resource: Resource
  readonly request: { readonly method: string; readonly url: string }
}

export const PULSE = '8867-4'
const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g
const BUNDLE_ENTRIES = 1_000

export const isPatient = ({ resource }: Entry): boolean => resource.resourceType === 'Patient'
const isShared = ({ resource }: Entry): boolean =>
  ['Organization', 'Practitioner'].includes(resource.resourceType)
export const letters = (): string =>
  String.fromCharCode(...Array.from({ length: 10 }, () => randomInt(97, 123)))

export const posting = (resource: Resource): Entry => ({
  fullUrl: `urn:uuid:${randomUUID()}`,
  resource,
  request: { method: 'POST', url: resource.resourceType },
})

export const newPatient = (): Entry =>
  posting({
    resourceType: 'Patient',
    identifier: [{ system: 'urn:example:bench', value: randomUUID() }],
    name: [{ family: letters(), given: ['Bench'] }],
    birthDate: '1970-01-01',
  })

const CATEGORIES = 'http://terminology.hl7.org/CodeSystem/observation-category'

export const pulse = (patient: string, n: number): Resource => ({
  resourceType: 'Observation',
  status: 'final',
  category: [{ coding: [{ system: CATEGORIES, code: 'vital-signs' }] }],
  code: { coding: [{ system: 'http://loinc.org', code: PULSE }] },
  subject: { reference: `Patient/${patient}` },
  effectiveDateTime: new Date(Date.UTC(2024, 0, 1) + n * 3_600_000).toISOString(),
  valueQuantity: {
    value: 60 + (n % 40),
    unit: '/min',
    system: 'http://unitsofmeasure.org',
    code: '/min',
  },
})

export class Corpus {
  /** They replace the codes of body weight and HbA1c, so that no earlier data matches a search. */
  readonly codes = { common: `${randomInt(1e6, 1e7)}-1`, rare: `${randomInt(1e6, 1e7)}-2` }
  /** The bundles of practitioners and organizations. */
  readonly directory: readonly Entry[][]
  readonly #charts: readonly Entry[][]

  constructor(root = process.env['STELE_CORPUS']) {
    const folder = root && join(root, 'fhir/synthea')
    if (!folder || !existsSync(folder))
      throw new RangeError(
        "set STELE_CORPUS to a folder that has Synthea's R4 bundles in fhir/synthea",
      )
    const bundles = readdirSync(folder)
      .filter((name) => name.endsWith('.json'))
      .sort()
      .map(
        (name) =>
          (JSON.parse(readFileSync(join(folder, name), 'utf8')) as { entry: Entry[] }).entry,
      )
    this.#charts = bundles.filter((entries) => entries.some(isPatient))
    this.directory = bundles.filter((entries) => !entries.some(isPatient))
  }

  /** The nth chart, for a new patient. */
  chart(n: number): Entry[] {
    const text = this.#copy(n)
      .replaceAll('"29463-7"', `"${this.codes.common}"`)
      .replaceAll('"4548-4"', `"${this.codes.rare}"`)
    const entries = JSON.parse(text) as Entry[]
    const { identifier, name } = entries.find(isPatient)!.resource
    for (const each of identifier!) each.value += `-${letters()}`
    name![0]!.family += letters()
    return entries
  }

  /** Bundles that add `size` resources to one patient. */
  *filling(patient: string, size: number): Generator<Entry[]> {
    const bundle = new Map<string, Entry>()
    for (let n = 0, left = size; left > 0; n++) {
      const text = this.#copy(n)
      const { fullUrl } = (JSON.parse(text) as Entry[]).find(isPatient)!
      const entries = JSON.parse(text.replaceAll(fullUrl, `Patient/${patient}`)) as Entry[]
      const part =
        entries.length > left
          ? Array.from({ length: left }, (_, i) => posting(pulse(patient, -1 - i)))
          : entries.filter((each) => !isPatient(each))
      for (const each of part) bundle.set(each.fullUrl, each)
      left -= part.filter((each) => !isShared(each)).length
      if (bundle.size < BUNDLE_ENTRIES && left > 0) continue
      yield [...bundle.values()]
      bundle.clear()
    }
  }

  /** Practitioners and organizations keep their ids, as in a hospital. */
  #copy(n: number): string {
    const entries = this.#charts[n % this.#charts.length]!
    const kept = new Set(JSON.stringify(entries.filter(isShared)).match(UUID))
    const renamed = memoize((id: string) => (kept.has(id) ? id : randomUUID()))
    return JSON.stringify(entries).replace(UUID, (id) => renamed(id))
  }
}
