/** Finds the tombstones that are damaged or missing, and rebuilds those that the ledger holds whole. */
import type { Client } from '../../client/create-client.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { accounts } from '../../contracts/identity/accounts.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { subjectPages } from '../../institution/charts/subject-pages.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { CustodianKeys } from '../stores/master-key.ts'

interface RepairParts {
  readonly client: Client
  readonly keys: CustodianKeys
  readonly member: number
  readonly logger: Logger
  readonly signal: AbortSignal
}

/** The institution's erased accounts that are not among `listed`, which is in hex. */
export async function findMissing(
  { client, keys, member, logger, signal }: RepairParts,
  listed: ReadonlySet<string>,
): Promise<Uint8Array[]> {
  const onDamaged = (error: unknown): void =>
    logger.error({ error }, 'a file of the key store is damaged')
  const unlisted: Uint8Array[] = []
  for await (const account of keys.erasedAccounts(onDamaged))
    if (!listed.has(toHex(account))) unlisted.push(account)
  const isOwn = await remoteState(client, 'final', { signal }).readEach(unlisted, (reader, id) => {
    const row = reader.get(accounts, id)
    return row !== undefined && custodianMember(reader, row.member) === member
  })
  return unlisted.filter((_, at) => isOwn[at])
}

/**
 * Replaces each damaged file for which `isOnLedger` holds. A file's name hides its account, so every
 * account of the institution is tried. Returns the accounts whose files stay damaged.
 */
export async function rebuildDamaged(
  { client, keys, logger, signal }: RepairParts,
  isOnLedger: (account: Uint8Array) => Promise<boolean>,
): Promise<Uint8Array[]> {
  const stillDamaged: Uint8Array[] = []
  for await (const { items } of subjectPages(client)) {
    signal.throwIfAborted()
    for (const account of items.map(fromHex)) {
      if (!(await keys.tombstones.isDamaged(account))) continue
      if (await isOnLedger(account)) {
        await keys.tombstones.add(account)
        logger.warn({ account: toHex(account) }, 'rebuilt a damaged tombstone from the ledger')
      } else stillDamaged.push(account)
    }
  }
  return stillDamaged
}

/**
 * Tells the operator what to do about damaged files, in /readyz and `stele doctor`. It names the
 * first five.
 */
export const describeDamagedFiles = (paths: readonly string[]): string =>
  `${paths.length} damaged, so nobody is enrolled and no record is stored; restore from a copy, or delete to keep only what the ledger has: ${paths.slice(0, 5).join(' ')}`
