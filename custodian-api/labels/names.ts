/** The parts of the names under which resources are remembered and cited. */
import { localName } from '../../interop/fhir/references.ts'
import type { RememberedResource } from '../patients/patient-file.ts'

const ENDS_IN_RECORD_ID = /(?:^| )[A-Z][A-Za-z]*\/([0-9a-f]{64})$/
/** Some cited names have a word in front, as in "labelled Encounter/7". */
export const QUALIFIER = /^[a-z]+ /

export const qualifierOf = (name: string): string => QUALIFIER.exec(name)?.[0] ?? ''

/** The id at the end of a name such as `Condition/ID`, if it has the form of a record id. */
export const recordIdIn = (name: string): string | undefined => ENDS_IN_RECORD_ID.exec(name)?.[1]

export const entryKeyIn = (name: string): string | undefined => recordIdIn(name)?.slice(0, 32)

/** The last part of a stable name such as "Patient/7 Condition/3". */
export const lastName = ({ name }: RememberedResource): string =>
  name.includes('?identifier=') ? name : localName(name.slice(name.lastIndexOf(' ') + 1))

/** What its record id stands for. Without identifiers, which several resources may share. */
export const ownNames = (resource: RememberedResource): string[] => [
  lastName(resource),
  ...resource.citedAs.filter((name) => !QUALIFIER.test(name) && !name.includes('?')),
]
