/** Resolves references among records, and finds the results whose report was withdrawn. */
import { statusOf } from './course.ts'
import { listOf, objectOf, textAt, textOf, valuesAt, type Json } from './json.ts'
import { applicationOf } from './origin.ts'
import { instantOf } from './values.ts'

/** A record, and where it comes from. */
export interface Entry {
  /** The FHIR resource. Undefined for a file that is not FHIR. */
  readonly json: Json | undefined
  /** The hospital or file, as it is shown. */
  readonly source: string
  /** Unique within its source. */
  readonly record: string
  /** A reference never leaves its account. Default: the source. */
  readonly account?: string | undefined
  readonly fullUrl?: string | undefined
  /** Its account was merged into another, whose personal details count. */
  readonly isReplaced?: boolean
}

/** A report or a panel. */
interface Parent {
  /** The keys under which references can find it. */
  readonly names: readonly string[]
  /** If it was cancelled or entered in error: the time up to which it withdraws its results. */
  readonly voidUntil: number | undefined
}

/** The keys under which a reference may find its target, best first. */
function referenceKeys(reference: unknown): string[] {
  const { reference: written, identifier } = objectOf(reference)
  const url = textOf(written).replace(/\/_history\/[^/]*$/, '')
  const { system, value } = objectOf(identifier)
  const searchedIdentifier = /\?identifier=([^&]+)$/.exec(url)?.[1]
  const statedIdentifier = textOf(value) === '' ? '' : `${textOf(system)}|${textOf(value)}`
  return [url, searchedIdentifier ?? statedIdentifier].filter(Boolean)
}

const withinAccount = ({ account, source }: Entry, names: readonly string[]): string[] =>
  names.filter(Boolean).map((name) => `${account ?? source} ${name}`)

/** Lists the keys under which references can find a record: its URL, id and identifiers. */
function targetKeys(entry: Entry): string[] {
  const { json, fullUrl = '' } = entry
  const id = textOf(json?.['id'])
  // An application may give its record the identifier of another, so its identifiers do not count.
  const identifiers = applicationOf(json) === undefined ? valuesAt(json, 'identifier') : []
  return withinAccount(entry, [
    fullUrl,
    ...(id ? [`${textOf(json?.['resourceType'])}/${id}`, `urn:uuid:${id}`] : []),
    // An entry without an id is cited by the end of its address.
    !id && fullUrl.startsWith('http') ? fullUrl.split('/').slice(-2).join('/') : '',
    ...identifiers.flatMap((identifier) => referenceKeys({ identifier })),
  ])
}

const issuedOf = (json: unknown): string => textAt(json, 'issued', 'meta.lastUpdated')

/**
 * The time up to which a report withdraws its results, or undefined if it is valid. A cancelled one
 * withdraws those issued up to then, and one entered in error all of them.
 */
function voidUntil(json: Json | undefined): number | undefined {
  const status = statusOf(json?.['status'])
  if (status === 'cancelled' && issuedOf(json)) return instantOf(issuedOf(json))
  return status === 'cancelled' || status === 'entered-in-error' ? Infinity : undefined
}

export const containedIn = (json: unknown, reference: unknown): Json | undefined =>
  valuesAt(json, 'contained')
    .map(objectOf)
    .find(({ id }) => `#${textOf(id)}` === objectOf(reference)['reference'])

/** An index of records by the references that can point to them. */
export class Links<T extends Entry> {
  readonly #targets = new Map<string, T>()
  readonly #parents = new Map<string, Parent[]>()
  #hasVoid = false

  /** Only the entries that `isTarget` accepts stay in memory. Of two with one name, the first counts. */
  constructor(entries: Iterable<T>, isTarget: (entry: T) => boolean = () => true) {
    for (const entry of entries) {
      if (isTarget(entry)) this.#addTarget(entry)
      this.#addAsParent(entry)
    }
  }

  #addTarget(entry: T): void {
    for (const name of targetKeys(entry))
      if (!this.#targets.has(name)) this.#targets.set(name, entry)
  }

  /** Notes a report or a panel as a parent of each result that it lists. */
  #addAsParent(entry: T): void {
    const { json } = entry
    const members = listOf(json?.['result'] ?? json?.['hasMember'])
    if (members.length === 0) return
    const parent = { names: targetKeys(entry), voidUntil: voidUntil(json) }
    this.#hasVoid ||= parent.voidUntil !== undefined
    // A contained result is known as `record#id`.
    const keys = members
      .flatMap(referenceKeys)
      .map((key) => (key[0] === '#' ? entry.record + key : key))
    for (const name of withinAccount(entry, keys)) {
      const parents = this.#parents.get(name) ?? []
      parents.push(parent)
      this.#parents.set(name, parents)
    }
  }

  find(from: Entry, reference: unknown): T | undefined {
    const found = withinAccount(from, referenceKeys(reference)).map((name) =>
      this.#targets.get(name),
    )
    return found.find(Boolean)
  }

  /** Resolves a reference to a contained resource, or else to another record's resource. */
  target(from: Entry, reference: unknown): Json | undefined {
    return containedIn(from.json, reference) ?? this.find(from, reference)?.json
  }

  /**
   * Whether a result's report or panel was withdrawn. The result still holds if any chain of valid
   * panels leads from it up to a valid report.
   */
  isWithdrawn(entry: Entry): boolean {
    if (!this.#hasVoid) return false
    const issued = instantOf(issuedOf(entry.json))
    const parentsOf = (names: readonly string[]): Parent[] =>
      names.flatMap((name) => this.#parents.get(name) ?? [])
    const toVisit = parentsOf(targetKeys(entry))
    const visited = new Set<Parent>()
    let hasVoidParent = false
    while (toVisit.length > 0) {
      const parent = toVisit.pop()!
      if (visited.has(parent)) continue
      visited.add(parent)
      if (parent.voidUntil !== undefined && issued <= parent.voidUntil) {
        hasVoidParent = true
        continue
      }
      const grandparents = parentsOf(parent.names)
      const isValidAtTop = grandparents.length === 0
      if (isValidAtTop) return false
      for (const each of grandparents) toVisit.push(each)
    }
    return hasVoidParent
  }
}

/** Whether a record is of a type that is looked up when other records are read. */
export const isCited = ({ json }: Entry): boolean =>
  /^(?:Medication|Patient|RelatedPerson|Device|BodyStructure|Encounter|Specimen)$/.test(
    textOf(json?.['resourceType']),
  )
