// The invariants of R4, such as per-1. Most run as the FHIRPath of their definition.
import { evalFhirPathTyped, parseFhirPath, type FhirPathAtom, type TypedValue } from '@medplum/core'
import type { ElementDefinition } from '@medplum/fhirtypes'
import { compareDates, isObject, objectsOf, type JsonObject } from './values.ts'

export interface Invariant {
  readonly key: string
  readonly human: string
  /** The time to check it can grow with the square of the element's size. */
  readonly isCostly: boolean
  holds(element: TypedValue, resource: JsonObject, root: JsonObject): boolean
}

/** Invariants that the walk over the resource checks itself, because they need what it collects. */
const CHECKED_ELSEWHERE = new Set(['ele-1', 'dom-3', 'ref-1', 'txt-1', 'txt-2'])

/** Invariants that the FHIRPath engine gets wrong, or that are too frequent or slow for it. */
const IN_CODE: Readonly<Record<string, (element: JsonObject) => boolean>> = {
  // An extension has either a value or nested extensions.
  'ext-1': (extension) => {
    const hasNested = extension['extension'] !== undefined
    const hasValue = Object.keys(extension).some(
      (key) => /^_?value/.test(key) && extension[key] !== undefined,
    )
    return hasNested !== hasValue
  },
  'per-1': ({ start, end }) => isInOrder(start, end),
  'mdd-1': ({ whenPrepared, whenHandedOver }) => isInOrder(whenPrepared, whenHandedOver),
  // Parameters has another invariant of this name.
  'Task inv-1': ({ authoredOn, lastModified }) => isInOrder(authoredOn, lastModified),
  'rng-2': ({ low, high }) => {
    if (!isObject(low) || !isObject(high)) return true
    const sameUnit = (low['code'] ?? low['unit']) === (high['code'] ?? high['unit'])
    const isReversed = sameUnit && Number(low['value']) > Number(high['value'])
    return !isReversed
  },
  // Outside a history, no two entries have the same fullUrl and version.
  'bdl-7': ({ type, entry }) => {
    const versions = objectsOf(entry).flatMap(({ fullUrl, resource }) => {
      const meta = isObject(resource) && isObject(resource['meta']) ? resource['meta'] : {}
      return fullUrl === undefined ? [] : [JSON.stringify([fullUrl, meta['versionId']])]
    })
    return type === 'history' || new Set(versions).size === versions.length
  },
}

/**
 * Whether two dates are in order. The engine compares dates as text, which is wrong across zones
 * and precisions.
 */
function isInOrder(first: unknown, last: unknown): boolean {
  if (typeof first !== 'string' || typeof last !== 'string') return true
  const isReversed = compareDates(first, last) > 0
  return !isReversed
}

const COSTLY = /isDistinct|distinct\(|intersect|descendants|repeat\(|%resource\.(?!type\b)|%context/
const UCUM: TypedValue = { type: 'string', value: 'http://unitsofmeasure.org' }

/** Lists the constraints of an element whose breach is an error, each with its check. */
export function invariantsOf(element: ElementDefinition): Invariant[] {
  return (element.constraint ?? []).flatMap(({ key, human, severity, expression }): Invariant[] => {
    if (severity !== 'error' || expression === undefined || CHECKED_ELSEWHERE.has(key)) return []
    const inCode = IN_CODE[key] ?? IN_CODE[`${element.path} ${key}`]
    if (inCode) return [{ key, human, isCostly: false, holds: ({ value }) => inCode(value) }]
    return [{ key, human, isCostly: COSTLY.test(expression), holds: fhirPath(expression) }]
  })
}

function fhirPath(expression: string): Invariant['holds'] {
  let parsed: FhirPathAtom | undefined
  const typed = (value: JsonObject): TypedValue => ({ type: String(value['resourceType']), value })
  return (element, resource, root) => {
    parsed ??= parseFhirPath(expression)
    const [result] = evalFhirPathTyped(parsed, [element], {
      '%context': element,
      '%resource': typed(resource),
      '%rootResource': typed(root),
      '%ucum': UCUM,
    })
    // An empty result means that the invariant speaks of something absent.
    return result?.value !== false
  }
}
