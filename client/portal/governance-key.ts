/** Opens a member's `governance.json` on the user's device, so that the key reaches no server. */
import { fromHex } from '../../primitives/bytes.ts'
import { createSigner, type Signer } from '../../primitives/signature.ts'
import { parseKeystore } from '../keystore/format.ts'
import { keystoreError, openKeystore, requireKind } from '../keystore/portable.ts'

/** Throws `KEYSTORE_MALFORMED`, `_KIND`, `_WRONG_PASSPHRASE` and `_DAMAGED`. */
export async function openGovernanceKey(text: string, passphrase: string): Promise<Signer> {
  const file = parseKeystore(text)
  requireKind(file, 'stele-governance')
  const { governance } = (await openKeystore(file, passphrase)) as { governance?: unknown }
  if (typeof governance !== 'string' || !/^[0-9a-f]{64}$/.test(governance))
    throw keystoreError('KEYSTORE_MALFORMED', 'the key file does not hold the keys of its kind')
  return createSigner(fromHex(governance))
}
