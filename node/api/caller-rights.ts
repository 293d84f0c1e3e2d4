import { readAccount, takesPart } from '../../contracts/index.ts'
import type { readerOf } from '../../contracts/index.ts'
import type { Caller } from '../../rpc/ports.ts'

type Reader = ReturnType<typeof readerOf>

/**
 * Whether a caller is of the institution that enrolled this account. What auditors and services may see is their institution's right and ends when it leaves the chain: then its own account alone
 * is suspended, and theirs only where another institution does it.
 */
export function isOfItsInstitution(reader: Reader, account: Uint8Array, { member }: Caller): boolean {
  return readAccount(reader, account)?.member === member && takesPart(reader, member)
}

/** Whether a caller may ask for its institution what a custodian of records asks. */
export function isCustodian(reader: Reader, { kind, member }: Caller): boolean {
  return (kind === 'institution' || kind === 'service') && takesPart(reader, member)
}
