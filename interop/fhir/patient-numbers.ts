/** Sorts a Patient's identifiers into record numbers, national numbers, and numbers that people share. */
import { asList, valuesAt } from './json.ts'
import { identifiersOf, systemKey, type Identifier } from './search.ts'

/** An identifier in neither list is a record number. */
export interface NumberRoles {
  /** Insurance and account numbers, which several people may have. */
  readonly shared: readonly Identifier[]
  /** National and regional numbers. They identify, but a record number outweighs them. */
  readonly secondary: readonly Identifier[]
}

/** From HL7 table 0203, and what senders use beside it. */
const SHARED_TYPE = /^(?:AN[CDT]?|VN|SN|MB|M[AC]|MCD|MCR|GI|GN|BA|NII|NIIP|WC|XX|FIN|INS|POL)$/
const RECORD_TYPE = /^MR[NT]?$/

export const isSsn = ({ system }: Identifier): boolean =>
  /^(?:hl7\.org\/fhir\/sid\/us-ssn|2\.16\.840\.1\.113883\.4\.1|urn:stele:.*:ssn?)$/.test(
    systemKey(system),
  )

/** Whether an identifier is what a clerk types into a required field, such as 000 or "unknown". */
export function isPlaceholder(identifier: Identifier): boolean {
  const value = identifier.value.replaceAll(/[^\p{L}\p{N}]/gu, '')
  const isFiller = /^(?:|0{2,}|9{7,}|x{3,}|unk(?:nown)?|none|null|na|pending|tbd)$/i.test(value)
  const isZeroOrOneDigitNineTimes = /^(?:0|(\d)\1{8})$/.test(value)
  return isFiller || (isZeroOrOneDigitNineTimes && isSsn(identifier))
}

/** Gives the role for an identifier's type code. One that is not listed here is `secondary`. */
export function roleOfType(type: string): keyof NumberRoles | 'record' {
  if (SHARED_TYPE.test(type)) return 'shared'
  return RECORD_TYPE.test(type) ? 'record' : 'secondary'
}

export interface TypedNumber {
  readonly identifier: Identifier
  /** Undefined for an identifier without a type. */
  readonly role: ReturnType<typeof roleOfType> | undefined
  /** The sender's settings name its authority. */
  readonly isListed: boolean
}

/** Picks the record numbers by the first rule that finds any, and gives the other numbers their roles. */
export function rolesOf(numbers: readonly TypedNumber[]): NumberRoles {
  const nonPlaceholders = numbers.filter(({ identifier }) => !isPlaceholder(identifier))
  // One authority may issue both record numbers and account numbers, so the type is asked first.
  const candidatesByRule = [
    nonPlaceholders.filter(({ isListed, role }) => isListed && role !== 'shared'),
    nonPlaceholders.filter(({ isListed }) => isListed),
    nonPlaceholders.filter(({ role }) => role === 'record'),
    nonPlaceholders.filter(({ role }) => role === undefined),
  ]
  const keyOf = ({ identifier }: TypedNumber): string => `${identifier.system}|${identifier.value}`
  const recordNumberKeys = new Set(candidatesByRule.find((each) => each.length > 0)?.map(keyOf))
  const otherNumbers = nonPlaceholders.filter((each) => !recordNumberKeys.has(keyOf(each)))
  return {
    shared: otherNumbers.flatMap(({ identifier, role }) => (role === 'shared' ? identifier : [])),
    secondary: otherNumbers.flatMap(({ identifier, role }) =>
      role === 'shared' ? [] : identifier,
    ),
  }
}

/** Whether one of these names or systems is among the assigning authorities. */
export const isListedIn = (authorities: readonly string[], ...names: string[]): boolean =>
  authorities.some((each) => names.some((name) => systemKey(name) === systemKey(each)))

/** Assigns roles to `Patient.identifier`. `recordNumbers` are the authorities in the sender's settings. */
export function fhirRoles(
  identifiers: unknown,
  recordNumbers: readonly string[] = [],
): NumberRoles {
  const numbers = asList(identifiers).flatMap((each) => {
    const [type] = valuesAt(each, 'type.coding.code')
    const role = typeof type === 'string' ? roleOfType(type) : undefined
    return identifiersOf(each).map((identifier) => ({
      identifier,
      role,
      isListed: isListedIn(recordNumbers, identifier.system),
    }))
  })
  return rolesOf(numbers)
}
