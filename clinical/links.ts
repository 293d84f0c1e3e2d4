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
  readonly names: readonly string[]
  /** It withdraws the results that were issued until then. */
  readonly voidUntil: number | undefined
}

/** The keys under which a reference may find its target, best first. */
function keysOf(reference: unknown): string[] {
  const { reference: written, identifier } = objectOf(reference)
  const url = textOf(written).replace(/\/_history\/[^/]*$/, '')
  const { system, value } = objectOf(identifier)
  const token = /\?identifier=([^&]+)$/.exec(url)?.[1]
  return [url, token ?? (textOf(value) && `${textOf(system)}|${textOf(value)}`)].filter(Boolean)
}

const scoped = ({ account, source }: Entry, names: readonly string[]): string[] =>
  names.filter(Boolean).map((name) => `${account ?? source} ${name}`)

function namesOf(entry: Entry): string[] {
  const { json, fullUrl = '' } = entry
  const id = textOf(json?.['id'])
  // An application may give its record the identifier of another.
  const identifiers = applicationOf(json) === undefined ? valuesAt(json, 'identifier') : []
  return scoped(entry, [
    fullUrl,
    ...(id ? [`${textOf(json?.['resourceType'])}/${id}`, `urn:uuid:${id}`] : []),
    // An entry without an id is cited by the end of its address.
    !id && fullUrl.startsWith('http') ? fullUrl.split('/').slice(-2).join('/') : '',
    ...identifiers.flatMap((identifier) => keysOf({ identifier })),
  ])
}

const issuedOf = (json: unknown): string => textAt(json, 'issued', 'meta.lastUpdated')

function voidUntil(json: Json | undefined): number | undefined {
  const status = statusOf(json?.['status'])
  if (status === 'cancelled' && issuedOf(json)) return instantOf(issuedOf(json))
  return status === 'cancelled' || status === 'entered-in-error' ? Infinity : undefined
}

export const containedIn = (json: unknown, reference: unknown): Json | undefined =>
  valuesAt(json, 'contained')
    .map(objectOf)
    .find(({ id }) => `#${textOf(id)}` === objectOf(reference)['reference'])

export class Links<T extends Entry> {
  readonly #targets = new Map<string, T>()
  readonly #parents = new Map<string, Parent[]>()
  #hasVoid = false

  /** Only the entries that `isTarget` accepts stay in memory. Of two with one name, the first counts. */
  constructor(entries: Iterable<T>, isTarget: (entry: T) => boolean = () => true) {
    for (const entry of entries) {
      const { json } = entry
      for (const name of isTarget(entry) ? namesOf(entry) : [])
        if (!this.#targets.has(name)) this.#targets.set(name, entry)
      const members = listOf(json?.['result'] ?? json?.['hasMember'])
      if (members.length === 0) continue
      const parent = { names: namesOf(entry), voidUntil: voidUntil(json) }
      this.#hasVoid ||= parent.voidUntil !== undefined
      const keys = members.flatMap(keysOf).map((key) => (key[0] === '#' ? entry.record + key : key))
      for (const name of scoped(entry, keys))
        if (!this.#parents.get(name)?.push(parent)) this.#parents.set(name, [parent])
    }
  }

  find(from: Entry, reference: unknown): T | undefined {
    const found = scoped(from, keysOf(reference)).map((name) => this.#targets.get(name))
    return found.find(Boolean)
  }

  target(from: Entry, reference: unknown): Json | undefined {
    return containedIn(from.json, reference) ?? this.find(from, reference)?.json
  }

  /** A result that a valid report also lists still holds. */
  isWithdrawn(entry: Entry): boolean {
    if (!this.#hasVoid) return false
    const issued = instantOf(issuedOf(entry.json))
    const above = (names: readonly string[]): Parent[] =>
      names.flatMap((name) => this.#parents.get(name) ?? [])
    const parents = new Set(above(namesOf(entry)))
    let isVoid = false
    for (const { names, voidUntil: until } of parents) {
      if (until !== undefined && issued <= until) isVoid = true
      else if (above(names).length === 0) return false
      else for (const each of above(names)) parents.add(each)
    }
    return isVoid
  }
}

/** What the reading of another record may need to look into. */
export const isCited = ({ json }: Entry): boolean =>
  /^(?:Medication|Patient|RelatedPerson|Device|BodyStructure|Encounter|Specimen)$/.test(
    textOf(json?.['resourceType']),
  )
