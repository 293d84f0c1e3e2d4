/** Locks the wallet with a passphrase. Load it lazily: it brings Argon2. */
import { fromHex, toHex } from 'stele'
import { lockBox, openBox, PASSPHRASE_COST, passphraseKey } from 'stele/portal'
import { text } from '../text/account.ts'
import { UserError } from '../ui/states.tsx'
import type { Locks } from './storage.ts'
import type { AddLock } from './vault.ts'

/** It replaces an earlier passphrase. */
export async function newPassphrase(passphrase: string): Promise<AddLock> {
  const salt = crypto.getRandomValues(new Uint8Array(16))
  const secret = await passphraseKey(passphrase, salt, PASSPHRASE_COST)
  return async (key, locks) => ({
    ...locks,
    passphrase: { ...PASSPHRASE_COST, salt: toHex(salt), box: await lockBox(secret, key) },
  })
}

export async function keyByPassphrase(locks: Locks, passphrase: string): Promise<Uint8Array> {
  const lock = locks.passphrase
  const key =
    lock && (await openBox(await passphraseKey(passphrase, fromHex(lock.salt), lock), lock.box))
  if (key === undefined) throw new UserError(text.wrongPassphrase)
  return key
}
