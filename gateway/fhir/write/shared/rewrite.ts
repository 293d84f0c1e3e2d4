/** Makes the stored form of a resource: with the server's id, time and references. */
import { createHash } from 'node:crypto'
import { asObject, type JsonObject } from '../../../../interop/fhir/json.ts'

export interface Replacements {
  /** For each Reference, the members to set. An undefined member is removed. */
  readonly references: ReadonlyMap<JsonObject, JsonObject>
  /** The new form of a URL in an attachment, an extension or the narrative. */
  readonly url: (given: string) => string | undefined
}

export interface Rewritten {
  readonly resource: JsonObject
  /** A hash of the content that ignores the time, the version and the order of members. */
  readonly digest: string
}

const URL_MEMBERS: ReadonlySet<string> = new Set(['url', 'valueUrl', 'valueUri'])

/**
 * Whether a value has no members. `parseFhirJson` gives a decimal such as 1.50 as a frozen object
 * without a prototype.
 */
export const isLeaf = (value: unknown): boolean =>
  typeof value !== 'object' || value === null || Object.getPrototypeOf(value) === null

/** Returns a copy of `given` with the server's id and time, and with the replacements made. */
export function rewrite(
  given: JsonObject,
  { id, lastUpdated }: { readonly id: string; readonly lastUpdated: string },
  { references, url }: Replacements,
): Rewritten {
  const copy = (value: unknown): unknown => {
    if (isLeaf(value)) return value
    if (Array.isArray(value)) return value.map(copy)
    const object = value as JsonObject
    const result: Record<string, unknown> = {}
    for (const [name, inner] of Object.entries(object)) {
      if (typeof inner !== 'string') result[name] = copy(inner)
      else if (name === 'div') result[name] = rewriteLinks(inner, url)
      else if (URL_MEMBERS.has(name) && !('resourceType' in object))
        result[name] = url(inner) ?? inner
      else result[name] = inner
    }
    return Object.assign(result, references.get(object))
  }
  const { resourceType, id: _id, meta: givenMeta, ...rest } = copy(given) as JsonObject
  const { versionId: _version, lastUpdated: _time, ...meta } = asObject(givenMeta) ?? {}
  const content = JSON.stringify(withSortedMembers({ resourceType, id, meta, ...rest }))
  return {
    resource: { resourceType, id, meta: { ...meta, lastUpdated }, ...rest },
    digest: createHash('sha256').update(content).digest('hex'),
  }
}

const rewriteLinks = (html: string, url: Replacements['url']): string =>
  html.replace(/(?<=\s(?:href|src)=["'])[^"'<>\s]+(?=["'])/g, (link) => url(link) ?? link)

function withSortedMembers(value: unknown): unknown {
  if (isLeaf(value)) return value
  if (Array.isArray(value)) return value.map(withSortedMembers)
  const result: Record<string, unknown> = {}
  for (const name of Object.keys(value as JsonObject).sort())
    result[name] = withSortedMembers((value as JsonObject)[name])
  return result
}
