import { realpath } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { exportWallet, importWallet } from '../client/wallet-file.ts'
import type { Wallet } from '../client/wallet.ts'
import { toHex } from '../primitives/bytes.ts'
import { SteleError } from '../primitives/error.ts'
import { takeLock } from '../host/lock.ts'
import { openKeystoreFile, readKeystore, sealJson, writeKeystore } from './keystore.ts'
import type { KdfParameters } from './format.ts'

const KIND = 'stele-wallet'
/** How long a command waits for others that write the same wallet, in ms; each takes about a second. */
const LOCK_WAIT_MS = 30_000
const LOCK_POLL_MS = 50

/** Opens a person's encrypted wallet file. Throws KEYSTORE_* or `CLIENT_WALLET_INVALID`. */
export async function openWallet(path: string, passphrase: string): Promise<Wallet> {
  const { secret } = await openKeystoreFile(path, KIND, passphrase)
  return importWallet(secret)
}

/** Writes a wallet, encrypted, mode 0600, all or nothing. `KEYSTORE_EXISTS` unless an older version is to be replaced. */
export async function saveWallet(path: string, wallet: Wallet, passphrase: string, options: { readonly replace?: boolean; readonly cost?: KdfParameters } = {}): Promise<void> {
  const text = await sealJson(KIND, { chain: toHex(wallet.chain) }, exportWallet(wallet), passphrase, options.cost)
  await writeKeystore(path, text, { replace: options.replace ?? false })
}

/**
 * Changes the wallet as the file holds it by now, and no other command in between: whoever saves a copy that was opened earlier takes back what others have learnt since, such as
 * the keys of a relation. `change` adds only what this command learnt. Throws as `openWallet` does, and `KEYSTORE_BUSY`.
 */
export async function changeWallet<T>(named: string, passphrase: string, change: (wallet: Wallet) => T, options: { readonly cost?: KdfParameters } = {}): Promise<T> {
  await readKeystore(named) // A path without a wallet gets no lock file either.
  // Not a link to it: the link would become a file of its own, and the wallet, perhaps on a stick, would lack every later key.
  const path = await realpath(named)
  const unlock = await lock(path)
  try {
    const wallet = await openWallet(path, passphrase)
    const result = change(wallet)
    await saveWallet(path, wallet, passphrase, { ...options, replace: true })
    return result
  } finally {
    await unlock()
  }
}

/** The lock is a file of its own, which stays: the wallet itself is replaced by each change. */
async function lock(path: string): Promise<() => Promise<void>> {
  const deadline = performance.now() + LOCK_WAIT_MS
  for (;;) {
    try {
      return await takeLock(join(dirname(path), `.${basename(path)}.lock`))
    } catch (error) {
      if (!(error instanceof SteleError) || error.code !== 'LEDGER_LOCKED') throw error
      if (performance.now() >= deadline) throw new SteleError({ code: 'KEYSTORE_BUSY', message: 'another command is changing the wallet', details: { path, pid: error.details['pid'] }, cause: error })
    }
    await sleep(LOCK_POLL_MS)
  }
}
