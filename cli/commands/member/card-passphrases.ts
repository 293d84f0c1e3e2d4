/** Gets the passphrases for `stele member card`. New member keys need no old governance key. */
import { readKeys } from '../../../keystore/keys.ts'
import type { KeyPassphrases } from '../../../keystore/member-keys.ts'
import { readNewPassphrase } from '../../../keystore/new-passphrase.ts'
import { errorCode } from '../../../primitives/error.ts'
import { offlinePaths } from '../../setup/offline.ts'
import { passphraseOf } from '../../support/command-options.ts'
import { keyPassphrases, type KeyPassphraseFiles } from '../../support/options/key-options.ts'
import { say } from '../../support/output.ts'

interface CardOptions extends KeyPassphraseFiles {
  readonly renew: 'node' | 'member'
  readonly offline: string | undefined
  readonly passphraseFile: string | undefined
}

/** Warns if the new governance key and the folder's recovery file would not open together. */
async function warnOfOtherPassphrase(offline: string, passphrase: string): Promise<void> {
  try {
    await readKeys(offlinePaths(offline).governance, 'governance', passphrase)
  } catch (error) {
    const code = errorCode(error)
    if (!code?.startsWith('KEYSTORE_')) throw error
    say(`warning: ${offline} does not open with this passphrase (${code}), so do not copy the new key there.
If you mistyped, delete the new files and repeat this. If the old passphrase or key is lost, make the new
folder your offline folder with \`stele setup save\`: docs/operators/runbooks.md#a-lost-governance-passphrase`)
  }
}

export async function cardPassphrases(options: CardOptions): Promise<KeyPassphrases> {
  const { renew, offline, passphraseFile, nodePassphraseFile } = options
  // A passphrase that opens no existing file could be mistyped unnoticed, so it is asked twice.
  const opensNothing = renew === 'member' && nodePassphraseFile !== undefined
  const ask = opensNothing ? readNewPassphrase : passphraseOf
  const passphrases = await keyPassphrases(options, () => ask(passphraseFile))
  if (renew === 'member' && offline !== undefined)
    await warnOfOtherPassphrase(offline, passphrases.governance)
  return passphrases
}
