/**
 * Divides a stored HL7 v2 message into what it says of the person and what it says of the visit.
 *
 * Each of the two is an excerpt. An original is the DocumentReference that holds the message.
 */
import { textAt } from '../../clinical/json.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import { DOCUMENT_ONLY, isDocumentOnly } from '../../interop/fhir/originals.ts'
import { typeOf } from '../../interop/updates/elements.ts'
import type { Resource } from '../../interop/updates/view.ts'
import { uuidOf } from '../../interop/uuid.ts'

/**
 * The segments about the person: her details, kin, merges, guarantor, insurance, disabilities and
 * allergies, and the local Z segments for some of these.
 */
const OF_PERSON = /^(?:PID|PD1|PDA|NK1|MRG|GT1|IN[123]|DB1|AL1|IA[MR]|Z(?:P[DI]|IN|GT))/
/** These say more about the segment before them, and so go to its side. */
const CONTINUES = /^(?:NTE|ROL|PRT|ADD|Z)/
/** Both excerpts keep these segments. Framing bytes or a byte order mark may precede the first. */
const ENVELOPE = /^\W*(?:MSH|EVN|ARV)/
const MOVED_TAG = {
  system: 'urn:stele:moved',
  code: 'excerpt',
  display: 'Part of a message about a moved visit',
}

export const isMessage = (resource: Resource): boolean =>
  textAt(resource, 'type.coding.system') === 'urn:stele:hl7v2:message-type'

/**
 * Whether a record stays with the person when a visit moves. Senders copy a patient's allergies
 * from her file into the messages of any visit.
 */
export const isOfPerson = (resource: Resource): boolean => typeOf(resource) === 'AllergyIntolerance'

/**
 * Splits a stored message into its segments. Latin-1 keeps each byte, whatever the message's
 * character set.
 */
const readSegments = (original: Resource): string[] =>
  Buffer.from(textAt(original, 'content.attachment.data'), 'base64')
    .toString('latin1')
    .split(/[\r\n]+/)

/** The number in each PV1-19, for a message that made no record with a visit. */
export function visitNumbersIn(original: Resource): string[] {
  const [header = '', ...segments] = readSegments(original)
  // The two characters after "MSH" are the separators of fields and of components.
  const [field = '|', component = '^'] = header.slice(header.indexOf('MSH') + 'MSH'.length)
  return segments
    .filter((segment) => segment.startsWith('PV1'))
    .flatMap((pv1) => pv1.split(field)[19]?.split(component)[0] || [])
}

/**
 * Copies an original with only the segments of one side. The copy lists only the `related` records.
 */
export function makeExcerpt(
  original: Resource,
  side: 'person' | 'visit',
  related: readonly Resource[],
): Resource {
  const kept: string[] = []
  const dropped: string[] = []
  let isPersonal = false
  for (const segment of readSegments(original)) {
    isPersonal = OF_PERSON.test(segment) || (isPersonal && CONTINUES.test(segment))
    const sideOfSegment = isPersonal ? 'person' : 'visit'
    if (ENVELOPE.test(segment) || sideOfSegment === side) kept.push(segment)
    else dropped.push(segment)
  }
  // The visit keeps the message's clinical codes, apart from those that only the person's side has.
  const event = valuesAt(original, 'context.event').filter((concept) => {
    const hasCode = (segment: string): boolean => segment.includes(textAt(concept, 'coding.code'))
    return side === 'visit' && (kept.some(hasCode) || !dropped.some(hasCode))
  })
  const context = {
    ...(event.length > 0 && { event }),
    ...(related.length > 0 && {
      related: related.map(({ id }) => ({ reference: `urn:uuid:${id}` })),
    }),
  }
  const attachment = {
    contentType: textAt(original, 'content.attachment.contentType'),
    data: Buffer.from(kept.join('\r'), 'latin1').toString('base64'),
  }
  return {
    ...original,
    ...(side === 'person' && { id: uuidOf(`person ${original['id']}`) }),
    meta: {
      ...(original['meta'] as Resource),
      tag: isDocumentOnly(original) ? [MOVED_TAG, DOCUMENT_ONLY] : [MOVED_TAG],
    },
    content: [{ attachment }],
    context: Object.keys(context).length > 0 ? context : undefined,
  }
}
