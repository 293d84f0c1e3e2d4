/** Gives each resource of a bundle the name by which a later export is recognized as the same. */
import { sha256Hex } from '../../../primitives/hash.ts'
import { compactText } from '../json-spans.ts'
import { areTwoServers, localName } from '../references.ts'
import { parseSearch, searchName } from '../search.ts'
import type { EntryRequest } from './source.ts'

export interface Naming {
  /**
   * The same in every export, corrected or not: the resource's id and, because another system may
   * count from 1 too, the patient's. A conditional update is named by its identifier. A resource
   * with no lasting id is known by its place and content. One from another server than the
   * patient keeps its address.
   */
  readonly name: string
  /** A hash of the resource's content, however its JSON is laid out. */
  readonly digest: string
  /**
   * What version 0.1.0 stored it under, where that differs. With `isUnique`, a record of that name
   * is this resource; without, only a record that has that digest is.
   */
  readonly former?: { readonly name: string; readonly digest: string; readonly isUnique: boolean }
}

export interface Nameable {
  readonly resourceType: string
  readonly reference: string
  readonly id?: string | undefined
  readonly subject?: string | undefined
  readonly request?: EntryRequest | undefined
  readonly bytes: Uint8Array
}

export const UUID_URN = /^urn:uuid:[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$/i
const decoder = new TextDecoder()

/** Whether a `fullUrl` means anything outside its bundle. `resource:1` and `urn:uuid:1` do not. */
export function isLasting(reference: string): boolean {
  return /^urn:oid:|\//.test(reference) || UUID_URN.test(reference)
}

/** What the entry's request calls a resource that has no id, or only the UUID of its entry. */
export function requestedName(resource: Omit<Nameable, 'bytes'>): string | undefined {
  const { resourceType, reference, id, request } = resource
  if (request === undefined) return undefined
  const { method, url = '', ifNoneExist } = request
  const isPutUnderUuid = method === 'PUT' && reference === `urn:uuid:${id}`
  if (id !== undefined && !isPutUnderUuid) return undefined
  // A conditional update has its search in the URL, and a conditional create in `ifNoneExist`.
  const createCondition = ifNoneExist?.replace(/^[^=]*\?/, '')
  const query = method === 'PUT' ? url : `${resourceType}?${createCondition}`
  const identifiers = parseSearch(query)?.identifiers ?? []
  if (identifiers.length > 0) {
    const searches = identifiers.map((identifier) => searchName(resourceType, identifier))
    return searches.sort().join('&')
  }
  const isByAddress = id === undefined && method === 'PUT' && !url.includes('?')
  return isByAddress && localName(url).startsWith(`${resourceType}/`) ? localName(url) : undefined
}

/**
 * Names the resources of one bundle. Its `urn:uuid:` names may be new in each export: where such
 * an entry has a lasting name, that counts, also where others refer to it.
 */
export function nameResources(resources: readonly Nameable[]): Naming[] {
  // Both are keyed by an entry's `fullUrl`. A lasting name takes precedence over `Type/id`.
  const typedIdByFullUrl = new Map<string, string>()
  const lastingNames = new Map<string, string>()
  for (const resource of resources) {
    const { resourceType, reference, id } = resource
    if (id !== undefined) typedIdByFullUrl.set(reference, `${resourceType}/${id}`)
    // A `fullUrl` such as `resource:1` only counts entries, so the id takes its place.
    const isPositional = !isLasting(reference) && !reference.startsWith('urn:uuid:')
    const nameById = isPositional ? typedIdByFullUrl.get(reference) : undefined
    const name = requestedName(resource) ?? nameById
    if (name !== undefined) lastingNames.set(reference, name)
  }
  /** Replaces each `urn:uuid:` by its `preferred` name, or else by its `Type/id`, if it has one. */
  const replaceUrns = (text: string, preferred?: ReadonlyMap<string, string>): string =>
    text.replace(
      /urn:uuid:[\w-]+/g,
      (name) => preferred?.get(name) ?? typedIdByFullUrl.get(name) ?? name,
    )
  /** A reference as `Type/id`. An unresolved `urn:uuid:` is taken as the id of a `type`. */
  const nameOf = (reference: string, type: string): string =>
    localName(replaceUrns(reference).replace(/^urn:uuid:/, `${type}/`))
  const digestOf = (text: string): string => sha256Hex(Buffer.from(text))

  return resources.map(({ resourceType, reference, id, subject = '', bytes }) => {
    const text = compactText(decoder.decode(bytes))
    // First the name and digest that version 0.1.0 gave it, then today's.
    const formerText = replaceUrns(text)
    const formerPatientName = nameOf(subject, 'Patient')
    const formerOwnName = areTwoServers(subject, reference)
      ? reference
      : nameOf(reference, resourceType)
    const formerDigest = digestOf(formerText)
    const formerSuffix = reference.startsWith('#') ? ` ${formerDigest}` : ''
    const formerName = `${formerPatientName} ${formerOwnName}${formerSuffix}`

    const newText = lastingNames.size === 0 ? formerText : replaceUrns(text, lastingNames)
    const digest = newText === formerText ? formerDigest : digestOf(newText)
    const isByContent = id === undefined && !isLasting(reference) && !lastingNames.has(reference)
    const digestSuffix = isByContent ? ` ${digest}` : ''
    const ownName = lastingNames.get(reference) ?? formerOwnName
    const patientName = lastingNames.get(subject) ?? formerPatientName
    const isByIdentifier = ownName.includes('?identifier=')
    const name = isByIdentifier ? ownName : `${patientName} ${ownName}${digestSuffix}`

    if (name === formerName && digest === formerDigest) return { name, digest }
    const isUnique = isLasting(reference) || (id !== undefined && reference.startsWith('urn:uuid:'))
    return { name, digest, former: { name: formerName, digest: formerDigest, isUnique } }
  })
}
