/**
 * The random part of the key to an account's work, which all tabs of this browser share. Deleting it
 * also destroys the work of tabs that are locked, asleep or closed.
 */
import { transact } from '../account/storage.ts'

const SALT_BYTES = 32

/** Reads the salt, or draws one. */
export function saltOf(name: string): Promise<Uint8Array> {
  return navigator.locks.request(name, async () => {
    const stored = await transact<Uint8Array | undefined>('readonly', (table) => table.get(name))
    if (stored !== undefined) return stored
    const salt = crypto.getRandomValues(new Uint8Array(SALT_BYTES))
    await transact('readwrite', (table) => table.put(salt, name))
    return salt
  })
}

export function deleteSalt(name: string): Promise<void> {
  return transact('readwrite', (table) => table.delete(name))
}
