/**
 * The content by which a converted resource is recognized: what release 0.4.0 made of its source.
 *
 * The ids of C-CDA entries and the fingerprints of erased records are hashes of that content. A
 * converter that adds an element must therefore take it out again here. Otherwise a resent entry
 * would be stored twice, and an erased one would return. See ADR 0173.
 */
import { lookUp } from '../../clinical/json.ts'
import { typeOf } from './elements.ts'
import { withoutEventTime } from './event-time.ts'
import { originOf } from './keys.ts'
import { withSentUnits } from './sent-units.ts'
import type { Resource } from './view.ts'

/** Returns the earlier value of each element that differs. Undefined stands for no element. */
type Reduction = (resource: Resource) => Resource

const REDUCTIONS: Readonly<Record<'message' | 'document', Record<string, Reduction>>> = {
  message: {
    DocumentReference: reduceMessageDocument,
  },
  document: {
    DocumentReference: () => ({ category: undefined }),
  },
}

/** Keeps the order of the remaining elements. A resource that no converter made stays as it is. */
export function identityForm(resource: Resource, origin = originOf(resource)): Resource {
  if (origin === undefined) return resource
  const earlier = lookUp(REDUCTIONS[origin], typeOf(resource))?.(resource)
  const elements = Object.entries(withSentUnits({ ...withoutEventTime(resource), ...earlier }))
  return Object.fromEntries(elements.filter(([, value]) => value !== undefined))
}

function reduceMessageDocument(_document: Resource): Resource {
  return {
    category: undefined,
  }
}
