/** Follows the references among one account's records, to find all that is read with a record. */
import { listOf, objectOf, textAt, valuesAt, type Json } from '../json.ts'
import { Links, type Entry } from '../links.ts'
import { firstOfEach } from '../summary/lines.ts'

/** The references that the summary follows, apart from those among results. */
const CITING =
  `encounter context subject specimen focus medicationReference ingredient.itemReference
  contained.ingredient.itemReference contained.specimen request authorizingPrescription device
  focalDevice.manipulated`.split(/\s+/)
/** The references by which results belong together. */
const JOINING = ['result', 'hasMember', 'derivedFrom', 'focus']
const FOLLOWED = [
  ...new Set([...CITING.filter((path) => path !== 'subject'), ...JOINING]),
  ...JOINING.map((key) => `contained.${key}`),
  'partOf',
  'diagnosis.condition',
]

const typeOf = ({ json }: Entry): unknown => json?.['resourceType']

export const isResult = (entry: Entry): boolean =>
  typeOf(entry) === 'Observation' || typeOf(entry) === 'DiagnosticReport'

/** What a dispense can add to its order: a schedule. */
export const scheduleKey = ({ json }: Entry): string =>
  JSON.stringify([json!['status'], valuesAt(json, 'dosageInstruction.timing.code')])

/** Lists the references of a record that may change the summary, apart from those to the patient. */
export function followedReferences({ json = {} }: Entry): { path: string; holder: Json }[] {
  return FOLLOWED.flatMap((path) =>
    valuesAt(json, path).map((each) => ({ path, holder: objectOf(each) })),
  ).filter(({ holder }) => !textAt(holder, 'reference').startsWith('#'))
}

/** Lists the references by which a result, or one that it contains, joins others. */
export const joinedReferences = (json: Json): unknown[] =>
  [json, ...listOf(json['contained']).map(objectOf)].flatMap((owner) =>
    JOINING.flatMap((key) => listOf(owner[key])),
  )

/** Lists the references to what is read with a record. */
export function citedReferences(json: Json): unknown[] {
  const references = CITING.flatMap((path) => valuesAt(json, path))
  if (json['resourceType'] === 'Encounter') references.push(json['partOf'])
  // A bare code takes its name from the Medication that has this code as its identifier.
  const [coding] = valuesAt(json, 'medicationCodeableConcept.coding')
  const identifier = { system: textAt(coding, 'system'), value: textAt(coding, 'code') }
  return coding ? [...references, { identifier }] : references
}

/** Whether a record refers to one that `links` lacks. */
export const citesOthers = (links: Links<Entry>, entry: Entry): boolean =>
  followedReferences(entry).some(
    ({ holder }) => ('reference' in holder || 'identifier' in holder) && !links.find(entry, holder),
  )

export class Citations<T extends Entry> {
  readonly links: Links<T>
  readonly #families = new Map<T, T[]>()
  readonly #dispenses = new Map<T, T[]>()

  /** `entries` are in the summary's order, which decides between two targets of one name. */
  constructor(entries: readonly T[]) {
    this.links = new Links(entries)
    for (const entry of entries) {
      if (isResult(entry)) this.#addResult(entry)
      else if (typeOf(entry) === 'MedicationDispense') this.#addDispense(entry)
    }
  }

  #addResult(entry: T): void {
    for (const reference of joinedReferences(entry.json ?? {})) {
      const target = this.find(entry, reference)
      if (target && isResult(target)) this.#join(entry, target)
    }
  }

  #join(one: T, other: T): void {
    const a = this.familyOf(one)
    const b = this.familyOf(other)
    if (a === b) return
    const [larger, smaller] = a.length < b.length ? [b, a] : [a, b]
    for (const each of smaller) {
      larger.push(each)
      this.#families.set(each, larger)
    }
  }

  #addDispense(entry: T): void {
    const order = this.find(entry, listOf(entry.json!['authorizingPrescription'])[0])
    if (order === undefined) return
    const dispenses = this.#dispenses.get(order) ?? []
    dispenses.push(entry)
    this.#dispenses.set(order, dispenses)
  }

  find(from: Entry, reference: unknown): T | undefined {
    return reference === undefined ? undefined : this.links.find(from, reference)
  }

  /** Lists a result with its reports and panels, and all their other results. The members share the list. */
  familyOf(result: T): T[] {
    if (!this.#families.has(result)) this.#families.set(result, [result])
    return this.#families.get(result)!
  }

  /** Lists one of an order's dispenses for each schedule. */
  dispensesOf(order: T): T[] {
    return firstOfEach(this.#dispenses.get(order) ?? [], scheduleKey)
  }

  /** Adds to some records all that they cite, the families of results, and the dispenses of orders. */
  complete(records: Iterable<T>): Set<T> {
    const all = new Set(records)
    const families = new Set<T[]>()
    // A Set's loop also visits what is added during it.
    for (const entry of all) {
      for (const each of this.citedBy(entry)) all.add(each)
      const family = this.#families.get(entry)
      if (family === undefined || families.has(family)) continue
      families.add(family)
      for (const each of family) all.add(each)
    }
    return all
  }

  /** Lists what a record cites. An order counts as citing its dispenses. */
  citedBy(entry: T): T[] {
    const references = citedReferences(entry.json ?? {})
    return [
      ...references.flatMap((each) => this.find(entry, each) ?? []),
      ...this.dispensesOf(entry),
    ]
  }
}
