/**
 * The entries for which a staff directory's main document has no room, and former names. They are spread
 * over parts by account, and each part is signed and replaced by itself (docs/reference/spec/staff-directory.md).
 */
import { array, decode, encode, fixedBytes, struct, u32, u64, where } from '../codec.ts'
import type { Infer } from '../codec.ts'
import { toHex } from '../bytes.ts'
import { errorCode, SteleError } from '../error.ts'
import { domainBytes } from '../hash.ts'
import { verify } from '../signature.ts'
import type { Signer } from '../signature.ts'
import { checkSize, DIRECTORY_LIMITS, displayText, invalid, staffEntry } from './staff-directory.ts'

export const PART_COUNT = 128

/** Account ids are hashes, so the parts fill evenly. */
export const partOf = (account: Uint8Array): number => account[0]! % PART_COUNT

/** In `directory_changes`, this account stands for the institution's display name. */
export const INSTITUTION_ENTRY = new Uint8Array(32)

/** The most accounts in one such request. */
export const CHANGES_ACCOUNTS_MAX = 256

/** A name that the account had until a rename. */
const formerName = struct({ account: fixedBytes(32), name: displayText, untilMs: u64 })
export type FormerName = Infer<typeof formerName>

const directoryPart = where(
  struct({
    member: u32,
    part: u32,
    sequence: u32,
    staff: array(staffEntry, { max: DIRECTORY_LIMITS.staffMax }),
    former: array(formerName, { max: DIRECTORY_LIMITS.staffMax }),
  }),
  ({ part, staff, former }) =>
    part < PART_COUNT &&
    [...staff, ...former].every(({ account }) => partOf(account) === part) &&
    new Set(staff.map(({ account }) => toHex(account))).size === staff.length,
  'must list each account once, and only those of this part',
)
export type DirectoryPart = Infer<typeof directoryPart>

const signedPart = struct({
  directory: directoryPart,
  key: fixedBytes(32),
  signature: fixedBytes(64),
})
export type SignedPart = Infer<typeof signedPart>

const signedBytes = (chain: Uint8Array, part: DirectoryPart): Uint8Array =>
  domainBytes('staff-directory-part', chain, encode(directoryPart, part))

/** Throws `DIRECTORY_INVALID` or `DIRECTORY_TOO_LARGE`. */
export function signPart(
  chain: Uint8Array,
  directory: DirectoryPart,
  operator: Signer,
): Uint8Array {
  checkSize('entries', directory.staff.length, DIRECTORY_LIMITS.staffMax)
  const fault = directoryPart.check(directory)
  if (fault !== undefined) throw invalid('the staff directory is malformed', fault)
  const signature = operator.sign(signedBytes(chain, directory))
  const bytes = encode(signedPart, { directory, key: operator.publicKey, signature })
  checkSize('bytes', bytes.length, DIRECTORY_LIMITS.bytesMax)
  return bytes
}

/** As `openDirectory`, for a part. */
export function openPart(chain: Uint8Array, bytes: Uint8Array): SignedPart {
  checkSize('bytes', bytes.length, DIRECTORY_LIMITS.bytesMax)
  let signed: SignedPart
  try {
    signed = decode(signedPart, bytes, { maxBytes: DIRECTORY_LIMITS.bytesMax })
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    // The codec's details may quote the input, and so a name.
    throw invalid('the staff directory is malformed', { reason: errorCode(error) })
  }
  if (verify(signed.key, signedBytes(chain, signed.directory), signed.signature)) return signed
  throw invalid('the signature of the staff directory does not verify')
}
