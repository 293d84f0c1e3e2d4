/** Opens the governance key, which may have its own passphrase or share the operator's. */
import { errorCode } from '../primitives/error.ts'
import { keyPassphrase, ownPassphrase, type PassphraseSettings } from './key-passphrase.ts'
import { readKeys } from './keys.ts'
import { readPassphrase } from './passphrase.ts'

/**
 * Returns the seed. Without a passphrase of its own, it tries the operator's, and then asks on a
 * terminal, or else tries `STELE_PASSPHRASE`. Throws KEYSTORE_* or PASSPHRASE_*.
 */
export async function readGovernanceKey(
  path: string,
  passphraseFile: string | undefined,
  operator: PassphraseSettings,
): Promise<Uint8Array> {
  const open = async (passphrase: string): Promise<Uint8Array> =>
    (await readKeys(path, 'governance', passphrase)).governance
  const own = await ownPassphrase('governance', { passphraseFile })
  if (own !== undefined) return open(own)
  const shared = await ownPassphrase('operator', operator)
  try {
    return await open(shared ?? (await keyPassphrase('governance', {})))
  } catch (error) {
    const canAsk = process.stdin.isTTY && process.stderr.isTTY
    if (errorCode(error) !== 'KEYSTORE_WRONG_PASSPHRASE') throw error
    if (!canAsk && shared !== undefined && process.env['STELE_PASSPHRASE'])
      return open(await keyPassphrase('governance', {}))
    if (!canAsk) throw error
    const terminal = { input: process.stdin, output: process.stderr }
    return open(await readPassphrase({ terminal }, 'Passphrase of the governance key: '))
  }
}
