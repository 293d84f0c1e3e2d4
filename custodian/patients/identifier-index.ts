/**
 * Reads and writes the patient store's index, which lists accounts under index keys. Such a key is
 * a text made from one of a patient's identifiers. Each key's list is stored under the key's hash.
 */
import { forEachBounded } from '../../primitives/bounded.ts'
import { equalBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { accountList } from '../../custodian-api/patients/identity-claims.ts'
import { HOLDERS_MAX } from '../../custodian-api/patients/patient-keys.ts'
import type { IndexedFiles } from '../lookup/indexed-files.ts'

const KEYS_AT_ONCE = 32

/** Reads the accounts that are listed under a key. After a crash, one may not really have it. */
export async function readIndex(index: IndexedFiles, key: string): Promise<Uint8Array[]> {
  const bytes = await index.get(sha256(utf8Bytes(key)))
  return bytes === undefined ? [] : decode(accountList, bytes)
}

/** Adds the account under these keys, concurrently so that they share one sync. */
export function listUnder(
  index: IndexedFiles,
  keys: readonly string[],
  account: Uint8Array,
): Promise<void> {
  return forEachBounded(keys, KEYS_AT_ONCE, async (key) => {
    const listed = await readIndex(index, key)
    if (!listed.some((each) => equalBytes(each, account)))
      await writeIndex(index, key, [...listed, account])
  })
}

/** Replaces a key's list by the first `HOLDERS_MAX` of these accounts. An empty list is deleted. */
export async function writeIndex(
  index: IndexedFiles,
  key: string,
  accounts: readonly Uint8Array[],
): Promise<void> {
  const id = sha256(utf8Bytes(key))
  if (accounts.length === 0) await index.delete(id)
  else await index.put(id, encode(accountList, accounts.slice(0, HOLDERS_MAX)))
}
