/** Finds the write of the same request that a reference names. */
import { asText } from '../../../../interop/fhir/json.ts'
import { localName } from '../../../../interop/fhir/references.ts'
import { identifiersOf, parseSearch, searchName } from '../../../../interop/fhir/search.ts'
import { isLedgerId } from '../../ids.ts'
import type { Write } from './write.ts'

/** `Type?identifier=system|value` for each identifier that means something outside its sender. */
export const identifierNames = ({ type, resource }: Write): string[] =>
  identifiersOf(resource['identifier'])
    .filter(({ system }) => system !== '')
    .map((identifier) => searchName(type, identifier))

/** Spells a search as `identifierNames` does, if it asks for one identifier and nothing else. */
export function identifierNameOf(search: string): string | undefined {
  const { type = '', identifiers: [identifier] = [] } = parseSearch(search) ?? {}
  const isPlain = identifier !== undefined && identifier.system !== '' && !search.includes('&')
  return isPlain ? searchName(type, identifier) : undefined
}

/** Whether the condition of a write only repeats one of the resource's own identifiers. */
export const conditionIsOwnIdentifier = (write: Write): boolean =>
  identifierNames(write).includes(identifierNameOf(`${write.type}?${write.condition}`) ?? '')

/** Normalizes a write's condition, for comparison within one chart. The patient is left out. */
export function normalizeCondition({ type, condition }: Write): string | undefined {
  if (condition === undefined) return undefined
  const parameters = [...new URLSearchParams(condition)]
    .filter(([name]) => name !== 'patient' && name !== 'subject')
    .map(([name, value]) => `${name}=${value}`)
  return `${type}?${parameters.sort().join('&')}`
}

/** An index of one request's writes, by the names under which a reference can cite them. */
export class BundleReferences {
  readonly #writes: readonly Write[]
  readonly #base: string
  /** The position in `#writes` of the write that each name means. */
  readonly #positions: ReadonlyMap<string, number>

  private constructor(
    writes: readonly Write[],
    base: string,
    positions: ReadonlyMap<string, number>,
  ) {
    this.#writes = writes
    this.#base = base
    this.#positions = positions
  }

  /** Indexes writes by every name that can cite them. A `fullUrl` or a URL's id wins over other names. */
  static index(writes: readonly Write[], baseUrl: string): BundleReferences {
    const positions = new Map<string, number>()
    const bundle = new BundleReferences(writes, `${baseUrl}/`, positions)
    const add = (name: string | undefined, at: number): void => {
      if (name !== undefined && !positions.has(name)) positions.set(name, at)
    }
    for (const [at, write] of writes.entries()) {
      add(write.fullUrl && bundle.relative(write.fullUrl), at)
      add(write.id && `${write.type}/${write.id}`, at)
    }
    for (const [at, write] of writes.entries()) {
      // A create ignores the id. A server id in it still means the record that was copied.
      const id = asText(write.resource['id'])
      if (id !== undefined && !isLedgerId(id)) {
        add(`${write.type}/${id}`, at)
        add(`urn:uuid:${id}`, at)
      }
      add(write.fullUrl && localName(write.fullUrl), at)
      add(write.standsFor, at)
      add(write.condition && `${write.type}?${write.condition}`, at)
      for (const name of identifierNames(write)) add(name, at)
    }
    return bundle
  }

  /** Returns the same index over changed copies of the writes, which must be in the same order. */
  withWrites(writes: readonly Write[]): BundleReferences {
    return new BundleReferences(writes, this.#base, this.#positions)
  }

  /** The Patient whom a line of a bulk import is about, according to its export. */
  exportedPatientOf({ inExport }: Write): Write | undefined {
    return inExport?.patientIndex === undefined ? undefined : this.#writes[inExport.patientIndex]
  }

  /** Removes this server's base URL from a reference. */
  relative(reference: string): string {
    return reference.startsWith(this.#base) ? reference.slice(this.#base.length) : reference
  }

  /** Returns the write that a reference names, or undefined if it names none of this request. */
  find(reference: string): Write | undefined {
    const name = this.relative(reference).replace(/\/_history\/[^/]+$/, '')
    const at = this.#positions.get(name) ?? this.#positions.get(identifierNameOf(name) ?? name)
    return at === undefined ? undefined : this.#writes[at]
  }
}

/** Matches a relative reference. Its groups are the type, the id and any `/_history/VERSION`. */
export const LITERAL_REFERENCE = /^([A-Z][A-Za-z]+)\/([A-Za-z0-9.-]{1,255})(\/_history\/[^/]+)?$/
