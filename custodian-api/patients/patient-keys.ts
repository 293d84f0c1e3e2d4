/** The keys under which the custodian's index lists an account. */
import { toHex } from '../../primitives/bytes.ts'
import {
  identifierKey,
  identityTerms,
  notesOf,
  sourceIdKey,
  type PatientIdentity,
} from './patient-identity.ts'

/** Accounts listed under one index key. A key that so many share identifies nobody. */
export const HOLDERS_MAX = 8

export function distinctAccounts(accounts: readonly Uint8Array[]): Uint8Array[] {
  const distinct = new Map(accounts.map((account) => [toHex(account), account]))
  return [...distinct.values()].slice(0, HOLDERS_MAX)
}

/** An identifier without a system means nothing outside its own account. */
export function identifierKeys({ identifiers }: PatientIdentity): string[] {
  return identifiers
    .filter(({ system }) => system !== '')
    .map((identifier) => `identifier ${identifierKey(identifier)}`)
}

export const termKey = (term: string): string => `term ${term}`

/** Looser than `identifierKeys`. They stop a duplicate, but never route an import. */
export function termKeys(identity: PatientIdentity): string[] {
  return identityTerms(identity).map(termKey)
}

export function idKeys({ sourceIds, linkedIds }: PatientIdentity): string[] {
  return [...sourceIds, ...linkedIds].map((id) => `id ${sourceIdKey(id)}`)
}

export const decisionKeys = (identity: PatientIdentity): string[] =>
  notesOf(identity).decided.map((digest) => `decided ${digest}`)

export function indexKeys(identity: PatientIdentity): string[] {
  return [identifierKeys, termKeys, idKeys, decisionKeys].flatMap((keysOf) => keysOf(identity))
}
