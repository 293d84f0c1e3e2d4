/** Finds the references in a resource, and indexes records by the names that references use. */
import { asList, asObject, valuesAt } from './json.ts'
import { citesOwnDocument } from './links.ts'
import { areTwoServers, fullName, localName } from './references.ts'
import { identifiersOf, parseSearch, type Identifier } from './search.ts'

type FhirJson = Record<string, unknown>

export interface Reference {
  reference: string
}

/** A permitted record, by what its source called it. */
export interface ReferenceTarget {
  readonly type: string
  /** The id on the ledger. */
  readonly id: string
  readonly sourceId?: string | undefined
  readonly fullUrl?: string | undefined
  /** The identifiers by which others may cite it, if its body was read. */
  readonly identifier?: unknown
  /** It was entered in error, as is the spare record of a renumbered visit. */
  readonly isVoid?: boolean
}

export interface TypedIdentifier extends Identifier {
  /** Tells a placer's order number from a filler's, since both may use one system. */
  readonly kind: 'PLAC' | 'FILL' | undefined
}

export const typedIdentifiersOf = (value: unknown): TypedIdentifier[] =>
  asList(value).flatMap((each) => {
    const kind = valuesAt(each, 'type.coding.code').find(
      (code) => code === 'PLAC' || code === 'FILL',
    )
    return identifiersOf(each).map((identifier) => ({ ...identifier, kind }))
  })

/**
 * Picks the one record that an identifier means, or none if it is ambiguous. Records that were
 * entered in error count only if there is no other.
 */
export function onlyTarget(found: readonly ReferenceTarget[]): ReferenceTarget | undefined {
  const valid = found.filter(({ isVoid }) => !isVoid)
  const candidates = valid.length > 0 ? valid : found
  return candidates.every(({ id }) => id === candidates[0]!.id) ? candidates[0] : undefined
}

/**
 * Rivals are records with the same identifier. Two show that it is ambiguous, and a third may be
 * the citing record itself.
 */
const RIVALS_MAX = 3

/** Keeps just enough candidates for `onlyTarget`, since thousands may share one identifier. */
export function firstRivals(found: readonly ReferenceTarget[]): ReferenceTarget[] {
  const distinct = [...new Set(found)]
  return [
    ...distinct.filter(({ isVoid }) => !isVoid).slice(0, RIVALS_MAX),
    ...distinct.filter(({ isVoid }) => isVoid).slice(0, RIVALS_MAX),
  ]
}

/** The elements that name the patient whom a resource is about. */
const SUBJECT_ELEMENTS = ['subject', 'patient', 'beneficiary']

/** Every object with a `reference`. Those in a Bundle point at its own entries, and are left out. */
export function referencesIn(value: object, found: Reference[] = []): Reference[] {
  const json = value as FhirJson
  if (json['resourceType'] === 'Bundle') return found
  const { reference } = json
  if (typeof reference === 'string' && !reference.startsWith('#')) found.push(value as Reference)
  for (const each of Array.isArray(value) ? value : Object.values(value))
    if (typeof each === 'object' && each !== null) referencesIn(each as object, found)
  return found
}

/** The attachments that may name a record, each as a reference that writes through to its `url`. */
export function attachmentsIn(json: FhirJson, withBinaries: boolean): Reference[] {
  return ['content', 'content.attachment', 'presentedForm', 'photo']
    .flatMap((path) => valuesAt(json, path).map((each) => (asObject(each) ?? {}) as FhirJson))
    .filter(({ url }) => typeof url === 'string' && /^(?:Binary\/|urn:uuid:)/.test(url))
    .filter((attachment) => withBinaries || citesOwnDocument(attachment))
    .map((attachment) => ({
      get reference() {
        return attachment['url'] as string
      },
      set reference(url) {
        attachment['url'] = url
      },
    }))
}

/** The type that a reference states. Undefined for a URN. */
export function typeOfReference(reference: string): string | undefined {
  const search = parseSearch(reference)
  if (search !== undefined) return search.type
  const [, type] = /^([A-Z][A-Za-z]+)\//.exec(localName(reference)) ?? []
  return type
}

/** The Reference that names the patient. Undefined if it names a group, a place or a device. */
export function subjectIn(json: FhirJson): FhirJson | undefined {
  for (const name of SUBJECT_ELEMENTS) {
    const subject = asObject(json[name])
    if (subject === undefined) continue
    const { reference, type = 'Patient' } = subject
    if (typeof reference !== 'string') return type === 'Patient' ? subject : undefined
    const isPatient = (typeOfReference(reference) ?? type) === 'Patient'
    return isPatient && !reference.startsWith('#') ? subject : undefined
  }
  return undefined
}

const fullNameOf = (reference: string, from: string): string =>
  fullName(reference.split('/_history/', 1)[0]!, from)

/** The names under which `Names` looks for a reference that states no identifier. */
export function namesSought(reference: string, from = ''): string[] {
  const search = parseSearch(reference)
  if (search !== undefined)
    return search.identifiers[0] ? [] : [`${search.type}/${search.id ?? ''}`]
  const full = fullNameOf(reference, from)
  return [full, localName(full)]
}

/** Finds records by the names that their source gave them. A name of two records finds neither. */
export class Names {
  /** The record of each name, or null if the name is ambiguous. */
  readonly #targets = new Map<string, ReferenceTarget | null>()
  /** By `Type|value`. */
  readonly #identified = new Map<string, (TypedIdentifier & { target: ReferenceTarget })[]>()
  readonly #base: Names | undefined

  /** Indexes `targets`. A lookup by id or URL falls back on `base`. */
  constructor(targets: Iterable<ReferenceTarget>, base?: Names) {
    this.#base = base
    for (const target of targets) {
      const { type, sourceId, fullUrl, identifier } = target
      for (const each of typedIdentifiersOf(identifier)) {
        const key = `${type}|${each.value}`
        if (!this.#identified.has(key)) this.#identified.set(key, [])
        this.#identified.get(key)!.push({ ...each, target })
      }
      const names: string[] = []
      if (sourceId !== undefined) names.push(`${type}/${sourceId}`, `urn:uuid:${sourceId}`)
      if (fullUrl !== undefined) names.push(fullUrl)
      for (const name of names) {
        // A name that a second record has becomes ambiguous, and stays so.
        const earlier = this.#get(name)
        const isUnique = earlier === undefined || earlier?.id === target.id
        this.#targets.set(name, isUnique ? target : null)
      }
    }
  }

  /**
   * Finds the target of a reference. `from` is the `fullUrl` of the resource that holds the
   * reference.
   */
  find(reference: string, from = ''): ReferenceTarget | undefined {
    const search = parseSearch(reference)
    if (search !== undefined) {
      const { type, id, identifiers } = search
      if (identifiers[0] === undefined) return this.#get(`${type}/${id ?? ''}`) ?? undefined
      // In a search, a value without a system matches every system.
      const { system, value } = identifiers[0]
      return onlyTarget(this.withIdentifier(type, { value, ...(system && { system }) }))
    }
    const full = fullNameOf(reference, from)
    const target = this.#get(full) ?? this.#get(localName(full))
    if (!target) return undefined
    return areTwoServers(full, target.fullUrl ?? '') ? undefined : target
  }

  /** Lists the records with an identifier. Its kind counts only where both sides state one. */
  withIdentifier(
    type: string,
    { value, system, kind }: Pick<Identifier, 'value'> & Partial<TypedIdentifier>,
  ): ReferenceTarget[] {
    return (this.#identified.get(`${type}|${value}`) ?? [])
      .filter((each) => system === undefined || each.system === system)
      .filter((each) => !kind || !each.kind || each.kind === kind)
      .map(({ target }) => target)
  }

  /** Looks a name up here, and else in the base. Null means ambiguous, and undefined unknown. */
  #get(name: string): ReferenceTarget | null | undefined {
    if (this.#targets.has(name) || this.#base === undefined) return this.#targets.get(name)
    return this.#base.#get(name)
  }
}
