/** An institution's signed list of staff names, which stays off the ledger (docs/reference/spec/staff-directory.md). */
import { equalBytes, toHex } from '../bytes.ts'
import type { Account } from '../calls/identity.ts'
import {
  array,
  boolean,
  decode,
  encode,
  fixedBytes,
  optional,
  struct,
  text,
  u32,
  where,
} from '../codec.ts'
import type { Infer } from '../codec.ts'
import { errorCode, SteleError } from '../error.ts'
import { domainBytes } from '../hash.ts'
import { verify } from '../signature.ts'
import type { Signer } from '../signature.ts'

export const DIRECTORY_LIMITS = {
  /** Of one document. Further entries go into parts (staff-directory-parts.ts). */
  staffMax: 4_000,
  /** UTF-16 units of a name or title. */
  charactersMax: 100,
  /** As hex, this fits the default limit of a request body. */
  bytesMax: 448 * 1024,
} as const

/** Control and format characters, except the two joiners that some scripts need. */
const UNPRINTABLE = /(?![\u200c\u200d])[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu

/** Replaces what could break a line, reorder text or control a terminal with spaces. */
export const printable = (value: string): string => value.replaceAll(UNPRINTABLE, ' ')

export const displayText = where(
  text({ max: DIRECTORY_LIMITS.charactersMax }),
  (value) => value !== '' && value === printable(value).trim(),
  'must be one line of text, without control characters or spaces at either end',
)

export const staffEntry = struct({
  account: fixedBytes(32),
  name: displayText,
  title: optional(displayText),
  /** The person no longer works here. The entry stays, so that old audit entries keep the name. */
  left: boolean,
})
export type StaffEntry = Infer<typeof staffEntry>

const staffDirectory = struct({
  member: u32,
  sequence: u32,
  name: displayText,
  staff: where(
    array(staffEntry, { max: DIRECTORY_LIMITS.staffMax }),
    (staff) => new Set(staff.map(({ account }) => toHex(account))).size === staff.length,
    'must list each account once',
  ),
})
export type StaffDirectory = Infer<typeof staffDirectory>

export const signedDirectory = struct({
  directory: staffDirectory,
  key: fixedBytes(32),
  signature: fixedBytes(64),
})
export type SignedDirectory = Infer<typeof signedDirectory>

const signedBytes = (chain: Uint8Array, directory: StaffDirectory): Uint8Array =>
  domainBytes('staff-directory', chain, encode(staffDirectory, directory))

export function checkSize(what: 'entries' | 'bytes', size: number, max: number): void {
  if (size <= max) return
  throw new SteleError({
    code: 'DIRECTORY_TOO_LARGE',
    message: `a document of a staff directory has at most ${max} ${what}`,
    details: { [what]: size },
  })
}

export const invalid = (message: string, details = {}): SteleError =>
  new SteleError({ code: 'DIRECTORY_INVALID', message, details })

/** Throws `DIRECTORY_INVALID` or `DIRECTORY_TOO_LARGE`. */
export function signDirectory(
  chain: Uint8Array,
  directory: StaffDirectory,
  operator: Signer,
): Uint8Array {
  checkSize('entries', directory.staff.length, DIRECTORY_LIMITS.staffMax)
  const fault = staffDirectory.check(directory)
  if (fault !== undefined) throw invalid('the staff directory is malformed', fault)
  const signature = operator.sign(signedBytes(chain, directory))
  const bytes = encode(signedDirectory, { directory, key: operator.publicKey, signature })
  checkSize('bytes', bytes.length, DIRECTORY_LIMITS.bytesMax)
  return bytes
}

/**
 * Decodes a directory and checks it against the key that it carries. The caller must compare that
 * key with the ledger. Throws `DIRECTORY_INVALID` or `DIRECTORY_TOO_LARGE`.
 */
export function openDirectory(chain: Uint8Array, bytes: Uint8Array): SignedDirectory {
  checkSize('bytes', bytes.length, DIRECTORY_LIMITS.bytesMax)
  let signed: SignedDirectory
  try {
    signed = decode(signedDirectory, bytes, { maxBytes: DIRECTORY_LIMITS.bytesMax })
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    // The codec's details may quote the input, and so a name.
    throw invalid('the staff directory is malformed', { reason: errorCode(error) })
  }
  if (verify(signed.key, signedBytes(chain, signed.directory), signed.signature)) return signed
  throw invalid('the signature of the staff directory does not verify')
}

/**
 * Whether `offered` takes the place of `held`. Only the operator key on the ledger counts, and each
 * key has its own sequence, so that a stolen key cannot block the directory with a high number.
 */
export function supersedes(
  offered: { readonly key: Uint8Array; readonly sequence: number },
  held: { readonly key: Uint8Array; readonly directory: { readonly sequence: number } } | undefined,
  operatorKey: Uint8Array,
): boolean {
  if (!equalBytes(offered.key, operatorKey)) return false
  if (held === undefined || !equalBytes(held.key, operatorKey)) return true
  return offered.sequence > held.directory.sequence
}

/** An institution may name only accounts that it enrolled, and never a patient. */
export function isStaffOf(
  member: number,
  account: Pick<Account, 'kind' | 'member'> | undefined,
): boolean {
  return account?.member === member && account.kind !== 'patient' && account.kind !== 'institution'
}
