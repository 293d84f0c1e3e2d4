/**
 * Finds what ties one resource of a bulk export to a patient and to other resources, so that a
 * large export can be split into parts that are planned separately.
 */
import { sha256Hex } from '../../../primitives/hash.ts'
import { PROVIDER_TYPES, SHARED_TYPES } from '../../labels/elements.ts'
import { findCitations } from '../citations.ts'
import { createScope, MentionList, toItem } from './describe.ts'
import { requireDispensable, typeOf } from './imperfect.ts'
import type { Mention } from './patients.ts'
import { identifierKey } from '../person.ts'
import { localName } from '../references.ts'
import { placeOf, type RawResource } from './source.ts'
import { findMentions } from '../subjects.ts'

export interface Ties {
  /** A `shared` resource (such as a Medication) or `directory` one (a provider) has no `people`. */
  readonly kind: 'patient' | 'clinical' | 'shared' | 'directory'
  /** Ids and identifiers of its patient, the surest first. Without any, it goes with related resources. */
  readonly people: readonly string[]
  /** Identifiers without their system. They count only for a resource that has nothing better. */
  readonly nicknames?: readonly string[]
  /** A hash of its bytes. If set, later lines with the same hash are dropped. */
  readonly content?: string
  /** The names by which other resources can cite it. */
  readonly offers: readonly string[]
  /** The names that it cites. It is planned together with every resource that offers one of them. */
  readonly needs: readonly string[]
}

const patientKeys = ({ addresses, person }: Mention): string[] => [
  ...addresses.map(localName),
  ...person.identifiers.map(identifierKey),
]

const withoutLabelPrefix = (names: Iterable<string>): string[] => [
  ...new Set([...names].map((name) => name.replace(/^labelled /, ''))),
]

/** Finds a resource's ties. It uses the planner's names, so a part is labelled as the whole would be. */
export function tiesOf(raw: RawResource): Ties {
  const lacksValidType = raw.resourceType === ''
  if (lacksValidType) {
    const rule = 'resourceType must be the name of a FHIR type'
    requireDispensable(raw.json, { kind: 'original', rule }, placeOf(raw))
  }
  const resourceType = raw.resourceType || (typeOf(raw.json) ?? 'Basic')
  const item = toItem({ ...raw, resourceType })
  const mentions = new MentionList()
  const scope = createScope([item], () => undefined, mentions)
  // The first patient that the resource names, or undefined if it names none.
  const subject = mentions.all[findMentions(item, scope)[0] ?? -1]
  const citations = findCitations({ ...item, key: item.reference }, () => undefined)
  const needs = withoutLabelPrefix(citations.cites.keys())
  const offers = withoutLabelPrefix([...citations.citedAs, ...citations.labelledAs])
  if (resourceType === 'Patient') {
    const linked = (subject!.links ?? []).map(({ other }) => mentions.all[other]!)
    const people = [subject!, ...linked].flatMap(patientKeys)
    // A Patient with neither an id nor an identifier is known by a hash of its bytes.
    if (people.length === 0) people.push(sha256Hex(raw.bytes))
    const nicknames = subject!.person.identifiers.map(({ value }) =>
      identifierKey({ system: '', value }),
    )
    return { kind: 'patient', people, nicknames, offers, needs }
  }
  const isProvider = PROVIDER_TYPES.has(resourceType)
  const isAboutNobody = subject === undefined && (isProvider || SHARED_TYPES.has(resourceType))
  if (!isAboutNobody)
    return { kind: 'clinical', people: subject ? patientKeys(subject) : [], offers, needs }
  // Some exports repeat a practitioner for each of her patients, so the hash lets repeats be dropped.
  const content = sha256Hex(raw.bytes)
  return { kind: isProvider ? 'directory' : 'shared', people: [], content, offers, needs }
}
