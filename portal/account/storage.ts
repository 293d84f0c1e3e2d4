/** The one IndexedDB record that holds this browser's wallet. It has nothing in clear. */
import type { PassphraseCost } from 'stele/portal'

/** Each `box` of a lock holds the random key that opens the main `box`. */
export interface Locks {
  readonly passkeys: readonly { readonly id: string; readonly box: string }[]
  readonly passphrase?: PassphraseCost & { readonly salt: string; readonly box: string }
}

export interface StoredVault extends Locks {
  readonly v: 1
  readonly box: string
}

const DATABASE = 'stele'
const TABLE = 'wallets'

/** The table also has the salts of `resume/salt.ts`, whose names are no chain's. */
export async function transact<T>(
  mode: IDBTransactionMode,
  work: (table: IDBObjectStore) => IDBRequest<T>,
): Promise<T> {
  const database = await new Promise<IDBDatabase>((resolve, reject) => {
    const opening = indexedDB.open(DATABASE, 1)
    opening.addEventListener('upgradeneeded', () => opening.result.createObjectStore(TABLE))
    opening.addEventListener('success', () => resolve(opening.result))
    opening.addEventListener('error', () => reject(opening.error))
  })
  return new Promise<T>((resolve, reject) => {
    // Keys must be on the disk before their public halves go to the ledger.
    const transaction = database.transaction(TABLE, mode, { durability: 'strict' })
    const request = work(transaction.objectStore(TABLE))
    transaction.addEventListener('complete', () => resolve(request.result))
    transaction.addEventListener('abort', () => reject(transaction.error))
  }).finally(() => database.close())
}

/** Stored by chain id, because a new development network may get the address of an old one. */
export const readStored = (chain: string): Promise<StoredVault | undefined> =>
  transact('readonly', (table) => table.get(chain) as IDBRequest<StoredVault | undefined>)

/** One tab at a time. If `change` returns nothing, the record is deleted. */
export async function changeStored(
  chain: string,
  change: (stored: StoredVault | undefined) => Promise<StoredVault | undefined>,
): Promise<void> {
  await navigator.locks.request(`${DATABASE} ${chain}`, async () => {
    const next = await change(await readStored(chain))
    if (next === undefined) await transact('readwrite', (table) => table.delete(chain))
    else await transact('readwrite', (table) => table.put(next, chain))
  })
}

/** Tells the other tabs that the wallet they have open is no longer on this device. */
export const removals: BroadcastChannel = new BroadcastChannel('stele wallet removed')
