/**
 * Option parsers that take a name or an id prefix in place of an id, and the rule that picks one
 * candidate. `resolve-references.ts` replaces each reference by its id before the command runs.
 */
import { InvalidArgumentError } from 'commander'
import { fromHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { table } from '../output.ts'

const TEXT_LENGTH_MAX = 256
const CANDIDATES_SHOWN_MAX = 10

export type ReferenceKind =
  | 'account'
  | 'own account'
  | 'patient account'
  | 'staff account'
  | 'staff person'
  | 'member'
  | 'relation'
  | 'claim'
  | 'consent'
  | 'record'
  | 'emergency'
  | 'proposal'
  | 'request'

export class Reference {
  readonly kind: ReferenceKind
  readonly text: string

  constructor(kind: ReferenceKind, text: string) {
    if (text.trim() === '' || text.length > TEXT_LENGTH_MAX) {
      throw new InvalidArgumentError(`Expected 1 to ${TEXT_LENGTH_MAX} characters.`)
    }
    this.kind = kind
    this.text = text.trim()
  }
}

/** The digits of an id prefix: at least four, perhaps copied from a table with its ellipsis. */
export function prefixOf(text: string): string | undefined {
  return /^([0-9a-f]{4,64})(?:…|\.\.\.)?$/.exec(text.toLowerCase())?.[1]
}

const idOrName = (kind: ReferenceKind) => (value: string) =>
  /^[0-9a-f]{64}$/.test(value) ? fromHex(value) : new Reference(kind, value)

const idOrPrefix = (kind: ReferenceKind) => (value: string) => {
  if (prefixOf(value) !== undefined) return idOrName(kind)(value)
  throw new InvalidArgumentError('Expected an id of 64 digits in hex, or at least its first 4.')
}

const numberOrName = (kind: ReferenceKind, min: number, max: number) => (value: string) => {
  const number = Number(value)
  if (Number.isNaN(number)) return new Reference(kind, value)
  if (Number.isInteger(number) && number >= min && number <= max) return number
  throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}, or a member's name.`)
}

/** An account. A person who has several is ambiguous, except to an institution's operator. */
export const accountId = idOrName('account')
/** A patient at the signer's own institution. Staff find her by name or number at its portal. */
export const ownAccountId = idOrName('own account')
/** Also looks among the signer's patients. Their names are self-stated, so a grantee never is. */
export const patientId = idOrName('patient account')
/** One of the institution's staff. Patients are not searched, so the custodian may be down. */
export const staffId = idOrName('staff account')
/** As `staffId`, but a name that only linked accounts share is not ambiguous. */
export const staffPersonId = idOrName('staff person')
export const consentId = idOrPrefix('consent')
export const recordId = idOrPrefix('record')
export const proposalId = idOrPrefix('proposal')
export const memberNumber = numberOrName('member', 1, 0xffff_ffff)
export const relationNumber = numberOrName('relation', 0, 1023)

export interface Candidate {
  /** In hex; for a member or a relation, its number. */
  readonly id: string
  readonly label: string
}

/** The only match. Throws `USAGE_NAME_AMBIGUOUS`, or `USAGE_NAME_UNKNOWN` with the `hint`. */
export function onlyMatch<T extends Candidate>(
  { kind, text }: Reference,
  matches: readonly T[],
  hint: string,
): T {
  const noun = kind.split(' ').at(-1)!
  const distinct = [...Map.groupBy(matches, ({ id }) => id).values()].map((same) => same[0]!)
  if (distinct.length === 1) return distinct[0]!
  if (distinct.length === 0) {
    const message = `no ${noun} matches "${text}"; ${hint}`
    throw new SteleError({ code: 'USAGE_NAME_UNKNOWN', message })
  }
  const rows = distinct.slice(0, CANDIDATES_SHOWN_MAX).map(({ id, label }) => ['', id, label])
  if (distinct.length > rows.length) rows.push(['', 'and more'])
  const message = `"${text}" matches more than one ${noun}:\n${table(rows)}`
  throw new SteleError({ code: 'USAGE_NAME_AMBIGUOUS', message })
}
