/**
 * Remembers on this device which notices a person has opened. Only keyed digests are stored, and
 * nothing is sent, so that having seen a notice can never count as an answer to it.
 */
import { toHex, type Wallet } from 'stele'
import type { Notice } from 'stele/emergency'
import { transact } from '../account/storage.ts'

const NAME = 'seen notices'
const KEPT_MAX = 500

/** A notice that asks for an answer stays until she gives one. */
const isOnlyNews = ({ kind, event }: Notice): boolean =>
  kind === 'guardians.mergeChanged'
    ? event.change !== 'asked'
    : /^(?:emergency|consent)\./.test(kind)

async function digestOf(wallet: Wallet, { id }: Notice): Promise<string> {
  const keyed = new TextEncoder().encode(`seen notice ${toHex(wallet.relations[0]!.seed)} ${id}`)
  return toHex(new Uint8Array(await crypto.subtle.digest('SHA-256', keyed)))
}

const readDigests = async (): Promise<string[]> =>
  (await transact<string[] | undefined>('readonly', (table) => table.get(NAME))) ?? []

/** Leaves out the notices that she has opened. If the storage fails, all count as unseen. */
export async function unseenNotices<T extends Notice>(
  wallet: Wallet,
  notices: readonly T[],
): Promise<T[]> {
  try {
    const seen = await readDigests()
    const digests = await Promise.all(notices.map((each) => digestOf(wallet, each)))
    return notices.filter((_, at) => !seen.includes(digests[at]!))
  } catch {
    return [...notices]
  }
}

export async function markSeen(wallet: Wallet, notices: readonly Notice[]): Promise<void> {
  const added = await Promise.all(notices.filter(isOnlyNews).map((each) => digestOf(wallet, each)))
  const kept = [...new Set([...added, ...(await readDigests())])].slice(0, KEPT_MAX)
  await transact('readwrite', (table) => table.put(kept, NAME))
}
