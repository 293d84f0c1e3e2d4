/** Finds every place where a resource points at another one. */
import { asObject, valuesAt, type JsonObject } from './json.ts'

export interface Link {
  /** The element that holds it, such as `encounter`. */
  readonly member: string
  /** The element of the resource, or of the contained resource, under which it stands. */
  readonly root: string
  /** A FHIR Reference. For the URL of an attachment, one that has the URL as its `reference`. */
  readonly target: JsonObject
  readonly isUrl: boolean
}

/** Marks an attachment whose URL names a DocumentReference of the same chart, which has the file. */
export const OWN_DOCUMENT = { url: 'urn:stele:own-document', valueBoolean: true } as const

export const citesOwnDocument = (attachment: JsonObject): boolean =>
  valuesAt(attachment, 'extension.url').includes(OWN_DOCUMENT.url) &&
  /^(?:urn:uuid:|DocumentReference\/)[\da-f-]+$/.test(String(attachment['url']))

const URL_MEMBERS: ReadonlySet<string> = new Set(['url', 'valueUrl', 'valueUri'])
/** Extensions that only say where a document shows the resource. They do not count as links. */
const NARRATIVE_LINK = /\/StructureDefinition\/(?:narrativeLink|originalText|textLink)$/i

const EXTENSION_MEMBERS: ReadonlySet<string> = new Set(['extension', 'modifierExtension'])

/** Whether an object has a literal reference, a single identifier, or only a patient's name. */
function looksLikeReference(object: JsonObject): boolean {
  if (typeof object['reference'] === 'string') return true
  if (asObject(object['identifier']) !== undefined) return true
  return object['type'] === 'Patient' && 'display' in object
}

/** Finds the references at any path, in contained resources and extensions too, in document order. */
export function linksOf(resource: JsonObject): Link[] {
  const links: Link[] = []
  const walk = (value: unknown, member: string, root: string): void => {
    if (Array.isArray(value)) return value.forEach((each) => walk(each, member, root))
    const object = value as JsonObject
    if (typeof object !== 'object' || object === null) return
    const { url } = object
    if (member === 'extension' && typeof url === 'string' && NARRATIVE_LINK.test(url)) return
    const isResource = 'resourceType' in object
    if (!isResource && looksLikeReference(object))
      links.push({ member, root, target: object, isUrl: false })
    for (const name in object) {
      const inner = object[name]
      if (typeof inner === 'object') {
        const isTopLevel = isResource || root === ''
        walk(inner, name, isTopLevel ? name : root)
      } else if (typeof inner === 'string' && URL_MEMBERS.has(name)) {
        // The `url` of a resource or an extension says what it is, and points at no record.
        const isDefinition = name === 'url' && (isResource || EXTENSION_MEMBERS.has(member))
        if (!isDefinition) links.push({ member, root, target: { reference: inner }, isUrl: true })
      }
    }
  }
  walk(resource, '', '')
  return links
}
