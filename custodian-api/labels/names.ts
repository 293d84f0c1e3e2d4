/** The parts of the names under which resources are remembered and cited. */
import { hash } from 'node:crypto'
import { localName } from '../../interop/fhir/references.ts'
import type { RememberedResource } from '../patients/patient-file.ts'

const ENDS_IN_RECORD_ID = /(?:^| )[A-Z][A-Za-z]*\/([0-9a-f]{64})$/
/** Some cited names have a word in front, as in "labelled Encounter/7". */
export const QUALIFIER = /^[a-z]+ /

export const qualifierOf = (name: string): string => QUALIFIER.exec(name)?.[0] ?? ''

/** The id at the end of a name such as `Condition/ID`, if it has the form of a record id. */
export const recordIdIn = (name: string): string | undefined => ENDS_IN_RECORD_ID.exec(name)?.[1]

export const entryKeyIn = (name: string): string | undefined => recordIdIn(name)?.slice(0, 32)

/** A hash, then `?` for an identifier, then the record id if the name ended in one. */
const HASHED = /^(~[\w-]{20})\??(?: Record\/[0-9a-f]{64})?$/

export const isHashed = (name: string): boolean => HASHED.test(name)

/** What a name and its hashed form have in common. The qualifier stays readable. */
export function termOf(name: string): string {
  const qualifier = qualifierOf(name)
  const bare = name.slice(qualifier.length)
  return qualifier + (HASHED.exec(bare)?.[1] ?? termOfKey(entryKeyIn(bare) ?? bare))
}

export const termOfKey = (key: string): string =>
  `~${hash('sha256', `stele/label-name/v1\0${key}`, 'base64url').slice(0, 20)}`

/** Passes levels exactly as the name does, but shows no type, sender's id or identifier. */
export function hashName(name: string): string {
  const record = recordIdIn(name)
  return termOf(name) + (name.includes('?') ? '?' : '') + (record ? ` Record/${record}` : '')
}

/** The last part of a stable name such as "Patient/7 Condition/3". */
export const lastName = ({ name }: RememberedResource): string =>
  name.includes('?identifier=') || isHashed(name)
    ? name
    : localName(name.slice(name.lastIndexOf(' ') + 1))

/** What its record id stands for. Without identifiers, which several resources may share. */
export const ownNames = (resource: RememberedResource): string[] => [
  lastName(resource),
  ...resource.citedAs.filter((name) => !QUALIFIER.test(name) && !name.includes('?')),
]
