/** Ties an account that a gateway has named to the keys whose code a person has compared. */
import { equalBytes } from '../../../primitives/bytes.ts'
import { provenAccount } from '../../charts/sources.ts'
import type { Client } from '../../create-client.ts'
import type { PublicKeys } from '../../family/fingerprint.ts'

/** Whether the ledger proves that the account has these keys and no others. */
export async function hasOnlyKeys(
  client: Client,
  account: Uint8Array,
  keys: PublicKeys,
): Promise<boolean> {
  const { signKeys, sealKeys } = await provenAccount(client, account, {})
  const isOnly = (held: typeof signKeys, key: Uint8Array): boolean =>
    held.length === 1 && equalBytes(held[0]!.key, key)
  return isOnly(signKeys, keys.signKey) && isOnly(sealKeys, keys.sealKey)
}
