/** Cuts a resource down to the elements that R4 marks as mandatory or as part of its summary. */
import { memoize } from '../../primitives/collections/memoize.ts'
import { asObject, type JsonObject } from '../fhir/json.ts'
import { indexStructures } from './definition-files.ts'

/** Applies `_summary=true` or `_summary=text` to a resource. */
export type Summarizer = (resource: JsonObject, mode: 'true' | 'text') => JsonObject

interface Element {
  readonly isMandatory: boolean
  readonly isSummary: boolean
  /** The type or path under which its children are defined. */
  readonly inner: string
}

const ALWAYS = ['resourceType', 'id', 'meta', 'modifierExtension', 'implicitRules']

export async function loadSummarizer(): Promise<Summarizer> {
  const readers = new Map([
    ...(await indexStructures('profiles-types.json')),
    ...(await indexStructures('profiles-resources.json')),
  ])
  // The elements of a type by their path, with one path for each type of a choice.
  const elementsOf = memoize((type: string) => {
    const elements = new Map<string, Element>()
    for (const each of readers.get(type)?.().snapshot?.element ?? []) {
      const { path, min, isSummary = false, contentReference } = each
      for (const { code } of each.type ?? [{ code: 'Element' }]) {
        const name = path.replace('[x]', code.charAt(0).toUpperCase() + code.slice(1))
        const inner = contentReference?.split('#')[1] ?? (code.endsWith('Element') ? path : code)
        elements.set(name, { isMandatory: Boolean(min), isSummary, inner })
      }
    }
    return elements
  })

  /**
   * Keeps the mandatory elements of the object at `path`, with its narrative in the mode `text`, or
   * with its summary elements, each cut in turn, in the mode `true`.
   */
  function cut(json: JsonObject, path: string, mode: 'true' | 'text'): JsonObject {
    const elements = elementsOf(path.split('.', 1)[0]!)
    const kept = Object.entries(json).flatMap(([key, value]): [string, unknown][] => {
      const element = elements.get(`${path}.${key.replace(/^_/, '')}`)
      if (ALWAYS.includes(key)) return [[key, value]]
      if (mode === 'text') {
        const isKept = key === 'text' || element?.isMandatory === true
        return isKept ? [[key, value]] : []
      }
      if (!element?.isSummary && !element?.isMandatory) return []
      // A primitive, whose type is in lower case, and a nested resource are kept whole.
      if (/^[a-z]|^Resource$/.test(element.inner)) return [[key, value]]
      const items = [value]
        .flat()
        .map((each) => cut(asObject(each) ?? {}, element.inner, mode))
        .filter((each) => Object.keys(each).length > 0)
      // FHIR allows no empty object, so one is dropped, or kept whole if it is mandatory.
      if (items.length === 0) return element.isMandatory ? [[key, value]] : []
      return [[key, Array.isArray(value) ? items : items[0]]]
    })
    return Object.fromEntries(kept)
  }
  return (resource, mode) => cut(resource, resource['resourceType'] as string, mode)
}
