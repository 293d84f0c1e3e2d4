/**
 * Keeps the two names of the custodian's client, `custodian` and `door`, in step.
 *
 * The SDK's functions and the files of release 0.1.0 read `door`, and all other code reads
 * `custodian`. A program may pass an object that has only `door`, or a copy of an institution in
 * which it has replaced `door`.
 */

/** Returns a copy of `parts` that has this client of the custodian under both names. */
export function withCustodian<Parts extends object, Custodian>(
  parts: Parts,
  custodian: Custodian,
): Parts & { readonly custodian: Custodian; readonly door: Custodian } {
  return { ...parts, custodian, door: custodian }
}
