/** What ties one resource of a bulk export to a patient and to other resources. */
import { sha256Hex } from '../../primitives/hash.ts'
import { PROVIDER_TYPES, SHARED_TYPES } from '../labels/elements.ts'
import { findCitations } from './citations.ts'
import { createScope, MentionList, toItem } from './describe.ts'
import { requireDispensable, typeOf } from './imperfect.ts'
import type { Mention } from './patients.ts'
import { identifierKey } from './person.ts'
import { localName } from './references.ts'
import { placeOf, type RawResource } from './source.ts'
import { findMentions } from './subjects.ts'

export interface Ties {
  /** `shared` and `directory` are about nobody, and have no `people`. */
  readonly kind: 'patient' | 'clinical' | 'shared' | 'directory'
  /** Names of its patient, the surest first. Without any, it follows its neighbours. */
  readonly people: readonly string[]
  /** Further names, which count only if some resource has no better one for its patient. */
  readonly nicknames?: readonly string[]
  /** If set, later lines with the same value are dropped. */
  readonly content?: string
  /** A resource is planned together with all that offer a name which it needs. */
  readonly offers: readonly string[]
  readonly needs: readonly string[]
}

const namesOf = ({ addresses, person }: Mention): string[] => [
  ...addresses.map(localName),
  ...person.identifiers.map(identifierKey),
]

const plain = (names: Iterable<string>): string[] => [
  ...new Set([...names].map((name) => name.replace(/^labelled /, ''))),
]

/** Uses the planner's own names, so that a part gets the labels that the whole export would. */
export function tiesOf(raw: RawResource): Ties {
  if (raw.resourceType === '') {
    const rule = 'resourceType must be the name of a FHIR type'
    requireDispensable(raw.json, { kind: 'original', rule }, placeOf(raw))
  }
  const resourceType = raw.resourceType || (typeOf(raw.json) ?? 'Basic')
  const item = toItem({ ...raw, resourceType })
  const mentions = new MentionList()
  const scope = createScope([item], () => undefined, mentions)
  const subject = mentions.all[findMentions(item, scope)[0] ?? -1]
  const citations = findCitations({ ...item, key: item.reference }, () => undefined)
  const needs = plain(citations.cites.keys())
  const offers = plain([...citations.citedAs, ...citations.labelledAs])
  if (resourceType === 'Patient') {
    const linked = (subject!.links ?? []).map(({ other }) => mentions.all[other]!)
    const people = [subject!, ...linked].flatMap(namesOf)
    if (people.length === 0) people.push(sha256Hex(raw.bytes))
    const nicknames = subject!.person.identifiers.map(({ value }) =>
      identifierKey({ system: '', value }),
    )
    return { kind: 'patient', people, nicknames, offers, needs }
  }
  const isListed = PROVIDER_TYPES.has(resourceType)
  if (subject !== undefined || !(isListed || SHARED_TYPES.has(resourceType)))
    return { kind: 'clinical', people: subject ? namesOf(subject) : [], offers, needs }
  // Some exports repeat a practitioner for each of her patients.
  const content = sha256Hex(raw.bytes)
  return { kind: isListed ? 'directory' : 'shared', people: [], content, offers, needs }
}
