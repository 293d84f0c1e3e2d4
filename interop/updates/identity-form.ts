/**
 * Reduces a converted resource to the forms that earlier releases made of the same source.
 *
 * The ids of C-CDA entries and the fingerprints of erased records are hashes of those forms. A
 * converter that adds or changes an element must therefore undo that in `TO_0_6_0` below. Otherwise
 * a resent entry would be stored twice, and an erased one would return. See ADR 0173.
 */
import { listOf, lookUp, objectOf, textAt, valuesAt } from '../../clinical/json.ts'
import type { Coding } from '../fhir/codings.ts'
import { mainCodings } from '../fhir/fields.ts'
import { isEqual, isPlanStatus, typeOf } from './elements.ts'
import { withoutEventTime } from './event-time.ts'
import { WITHOUT_VISIT, withMentionsCited, withoutOtherMentions } from './joined-visits.ts'
import { originOf } from './keys.ts'
import { withoutLaterComponentNumbers } from './note-numbers.ts'
import { withoutPrincipalCategory } from './principal-diagnosis.ts'
import { withSentUnits } from './sent-units.ts'
import { withoutStopTime } from './stop-time.ts'
import type { Resource } from './view.ts'
import { withoutGivenDetails, withoutPrescriptionDetails } from './without-dosage-details.ts'
import { withoutNewRecords } from './without-new-records.ts'
import { withoutSubId } from './without-sub-id.ts'

/** The media types of the text in an MDM message. An encapsulated file names no character set. */
export const NOTE_TYPES = {
  plain: 'text/plain; charset=utf-8',
  rtf: 'application/rtf; charset=utf-8',
} as const

/**
 * Returns the earlier value of each element that differs. Undefined stands for no element. It also
 * gets stored resources, and must leave one that has the earlier form as it is.
 */
type Reduction = (resource: Resource) => Resource
type Origin = 'message' | 'document'
/** The reductions for HL7 v2 messages and for C-CDA documents, by resource type. */
type Reductions = Readonly<Record<Origin, Record<string, Reduction>>>

/**
 * Leads from what the converters make today to what release 0.6.0 stored. Add new reductions here,
 * such as `Procedure: () => ({ category: undefined })`.
 */
export const TO_0_6_0: Reductions = { message: {}, document: {} }

/** Leads from what release 0.6.0 stored to what 0.5.0 stored. Both are released, so it is frozen. */
const TO_0_5_0: Reductions = {
  message: {
    Condition: withoutPrincipalCategory,
    MedicationAdministration: withoutGivenDetails,
    MedicationRequest: (request) => ({
      ...withoutPrescriptionDetails(request),
      ...withoutStopTime(request),
      category: undefined,
    }),
    DocumentReference: (document) => ({
      ...withoutNewRecords(document),
      ...withoutLaterComponentNumbers(document),
    }),
    Observation: withoutSubId,
    Procedure: ({ status, performedDateTime }) =>
      isPlanStatus(status) ? { status: performedDateTime ? 'completed' : 'unknown' } : {},
  },
  document: {
    ...WITHOUT_VISIT,
    DocumentReference: withMentionsCited,
    Encounter: withoutOtherMentions,
    Observation: () => ({ ...WITHOUT_VISIT['Observation']!(), extension: undefined }),
  },
}

/** Leads from what release 0.5.0 stored to what 0.4.0 stored. Both are released, so it is frozen. */
const TO_0_4_0: Reductions = {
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

/** The releases, newest first. Each step takes the form that the step before it gives. */
const STEPS: Readonly<Record<string, (resource: Resource, origin: Origin) => Resource>> = {
  '0.6.0': (resource, origin) => reduce(resource, TO_0_6_0[origin]),
  '0.5.0': (resource, origin) => reduce(resource, TO_0_5_0[origin]),
  '0.4.0': (resource, origin) =>
    withSentUnits(reduce(withoutEventTime(resource), TO_0_4_0[origin])),
}

/**
 * Gives the form that each release stored, by its version, newest first. A step that changes nothing
 * gives the same object. A resource that no converter made has no such forms.
 */
export function releasedForms(
  resource: Resource,
  origin = originOf(resource),
): Map<string, Resource> {
  const forms = new Map<string, Resource>()
  if (origin === undefined) return forms
  let form = resource
  for (const [version, step] of Object.entries(STEPS)) {
    form = step(form, origin)
    forms.set(version, form)
  }
  return forms
}

/** Lists the resource itself, and then each released form that differs from the one before it. */
export const distinctForms = (resource: Resource, origin = originOf(resource)): Resource[] => [
  ...new Set([resource, ...releasedForms(resource, origin).values()]),
]

/**
 * Reduces a resource to its oldest form, which is the same whichever release converted it. Ids are
 * made from that form, and the update rules compare it.
 */
export const identityForm = (resource: Resource, origin = originOf(resource)): Resource =>
  distinctForms(resource, origin).at(-1)!

/**
 * Gives the codes of one of a resource's forms. `codes` are those of the resource, and may include
 * those of a drug that it cites.
 */
export function codesOfForm(
  form: Resource,
  resource: Resource,
  codes: readonly Coding[],
): readonly Coding[] {
  if (form === resource) return codes
  const earlier = mainCodings(typeOf(form), form)
  return isEqual(earlier, mainCodings(typeOf(resource), resource)) ? codes : earlier
}

/** Applies the reduction for the resource's type, and keeps the order of the remaining elements. */
function reduce(resource: Resource, reductions: Reductions[Origin]): Resource {
  const earlier = lookUp(reductions, typeOf(resource))?.(resource) ?? {}
  if (Object.entries(earlier).every(([name, value]) => isEqual(value, resource[name])))
    return resource
  const elements = Object.entries({ ...resource, ...earlier })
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
