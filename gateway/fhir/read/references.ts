/** Rewrites the references of imported resources to the ids that the gateway serves. */
import { asObject, valuesAt } from '../../../interop/fhir/json.ts'
import { citesOwnDocument } from '../../../interop/fhir/links.ts'
import { areTwoServers, fullName, localName } from '../../../interop/fhir/references.ts'
import { identifiersOf, parseSearch, searchName } from '../../../interop/fhir/search.ts'
import type { FhirJson } from '../json.ts'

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
  /** The resource's `identifier`, if its body was read. */
  readonly identifier?: unknown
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
export const typeOfReference = (reference: string): string | undefined =>
  parseSearch(reference)?.type ?? /^([A-Z][A-Za-z]+)\//.exec(localName(reference))?.[1]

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
  readonly #targets = new Map<string, ReferenceTarget | null>()
  readonly #base: Names | undefined

  /** It also has the names of `base`, which stays as it is. */
  constructor(targets: Iterable<ReferenceTarget>, base?: Names) {
    this.#base = base
    for (const target of targets) {
      const { type, sourceId, fullUrl, identifier } = target
      const names = identifiersOf(identifier).flatMap((each) => [
        searchName(type, each),
        searchName(type, { ...each, system: '' }),
      ])
      if (sourceId !== undefined) names.push(`${type}/${sourceId}`, `urn:uuid:${sourceId}`)
      if (fullUrl !== undefined) names.push(fullUrl)
      for (const name of names) {
        const known = this.#get(name)
        this.#targets.set(name, known === undefined || known?.id === target.id ? target : null)
      }
    }
  }

  /** `from` is the `fullUrl` of the resource that holds the reference. */
  find(reference: string, from = ''): ReferenceTarget | undefined {
    const search = parseSearch(reference)
    if (search !== undefined) {
      const { type, id, identifiers } = search
      const name = identifiers[0] ? searchName(type, identifiers[0]) : `${type}/${id ?? ''}`
      return this.#get(name) ?? undefined
    }
    const full = fullNameOf(reference, from)
    const target = this.#get(full) ?? this.#get(localName(full))
    return target && !areTwoServers(full, target.fullUrl ?? '') ? target : undefined
  }

  #get(name: string): ReferenceTarget | null | undefined {
    const own = this.#targets.get(name)
    return own === undefined && this.#base ? this.#base.#get(name) : own
  }
}
