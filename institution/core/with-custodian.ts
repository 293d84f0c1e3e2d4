/**
 * Keeps the two names of the custodian's client, `custodian` and `door`, in step.
 *
 * The SDK's functions and the files of release 0.1.0 read `door`, and all other code reads
 * `custodian`. A program may pass an object that has only `door`, or a copy of an institution in
 * which it has replaced `door`.
 */
import type { Institution } from './institution.ts'

/** An institution as a program declares and passes it. One that the program has built may have only `door`. */
export type GivenInstitution = Omit<Institution, 'custodian'> &
  Partial<Pick<Institution, 'custodian'>>

type Inherited = Partial<Pick<Institution, 'client' | 'member' | 'senders'>>

/** Returns a copy of `parts` that has this client of the custodian under both names. */
export function withCustodian<Parts extends Inherited, Custodian>(
  parts: Parts,
  custodian: Custodian,
): Parts & { readonly custodian: Custodian; readonly door: Custodian } {
  // A program's object may inherit these fields, and a spread copies only its own.
  const { client, member, senders } = parts
  return { ...parts, client, member, senders, custodian, door: custodian }
}
