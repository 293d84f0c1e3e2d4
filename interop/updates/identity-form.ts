/**
 * The content by which a converted resource is recognized: what release 0.4.0 made of its source.
 *
 * The ids of C-CDA entries and the fingerprints of erased records are hashes of that content. A
 * converter that adds an element must therefore take it out again here. Otherwise a resent entry
 * would be stored twice, and an erased one would return. See ADR 0173.
 */
import { listOf, lookUp, objectOf, textAt, valuesAt } from '../../clinical/json.ts'
import { typeOf } from './elements.ts'
import { withoutEventTime } from './event-time.ts'
import { originOf } from './keys.ts'
import { withSentUnits } from './sent-units.ts'
import type { Resource } from './view.ts'

/** The media types of the text in an MDM message. An encapsulated file names no character set. */
export const NOTE_TYPES = {
  plain: 'text/plain; charset=utf-8',
  rtf: 'application/rtf; charset=utf-8',
} as const

/** Returns the earlier value of each element that differs. Undefined stands for no element. */
type Reduction = (resource: Resource) => Resource

const REDUCTIONS: Readonly<Record<'message' | 'document', Record<string, Reduction>>> = {
  message: {
    DiagnosticReport: () => ({ extension: undefined }),
    // Only a prescriber from RXO or RXE has a type.
    MedicationRequest: ({ requester }) =>
      textAt(requester, 'type') ? { requester: undefined } : {},
    DocumentReference: reduceMessageDocument,
    Encounter: ({ participant }) => ({
      participant: participant && listOf(participant).map(reduceParticipant),
    }),
  },
  document: {
    Patient: () => ({ extension: undefined }),
    DocumentReference: () => ({ category: undefined }),
    DiagnosticReport: () => ({ issued: undefined, _issued: undefined }),
    Encounter: ({ type }) => (textAt(type, 'extension.url') ? { type: undefined } : {}),
    MedicationRequest: ({ requester }) =>
      textAt(requester, 'reference') ? {} : { requester: undefined },
    Observation: ({ category }) =>
      textAt(category, 'coding.system').endsWith('/observation-category')
        ? {}
        : { category: undefined },
  },
}

/**
 * Reduces a resource to what release 0.4.0 made, and keeps the order of the remaining elements. A
 * resource that no converter made stays as it is.
 */
export function identityForm(resource: Resource, origin = originOf(resource)): Resource {
  if (origin === undefined) return resource
  const earlier = lookUp(REDUCTIONS[origin], typeOf(resource))?.(resource)
  const elements = Object.entries(withSentUnits({ ...withoutEventTime(resource), ...earlier }))
  return Object.fromEntries(elements.filter(([, value]) => value !== undefined))
}

function reduceMessageDocument(document: Resource): Resource {
  const content = listOf(document['content']).map((each) => {
    const attachment = objectOf(objectOf(each)['attachment'])
    if (attachment['contentType'] !== NOTE_TYPES.rtf) return each
    return { attachment: { ...attachment, contentType: NOTE_TYPES.plain } }
  })
  const coding = valuesAt(document, 'type.coding').filter(
    (each) => objectOf(each)['userSelected'] !== false,
  )
  return {
    ...(coding.length > 0 && { type: { ...objectOf(document['type']), coding } }),
    category: undefined,
    content,
  }
}

function reduceParticipant(participant: unknown): Resource {
  return {
    ...objectOf(participant),
    individual: { display: textAt(participant, 'individual.display') },
  }
}
