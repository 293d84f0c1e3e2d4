/** Deletes the key shares that the ledger does not name, or does not need any more. */
import { rm } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { isRetired } from '../../contracts/charts/placement.ts'
import { dealings, heads, packs } from '../../contracts/charts/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import { readParameters } from '../../contracts/membership/members.ts'
import { nodes } from '../../contracts/membership/tables.ts'
import { gently } from '../../host/gently.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import type { Dealing } from '../../primitives/calls/charts/charts.ts'
import { UNREGISTERED_KEPT_MS } from '../../primitives/calls/erasures.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import { namesIn } from '../../storage/disk.ts'
import type { HeldSet } from '../../vault/shares/held-pack.ts'
import type { ShareStore } from '../../vault/shares/share-store.ts'
import { isShareFolderName } from '../membership/store-key-handover.ts'
import type { LedgerState } from '../records/final-state.ts'

export interface CleanupParts {
  readonly ledger: LedgerState
  readonly shares: ShareStore
  readonly clock: Pick<Clock, 'nowMs'>
  readonly logger: Logger
}

function isObsolete(reader: Reader, pack: Uint8Array, held: HeldSet, nowMs: number): boolean {
  if (isRetired(reader, pack)) return true
  const row = reader.get(dealings, pack)
  const isIn = (dealing: Dealing | null): boolean =>
    dealing?.holders.some(({ root }) => equalBytes(root, held.roots.root)) === true
  if (row !== undefined && isIn(row.current)) return false
  if (row !== undefined && isIn(row.previous)) {
    return nowMs > Number(row.timeMs) + readParameters(reader).permitMsMax
  }
  return nowMs > Number(held.storedAtMs) + UNREGISTERED_KEPT_MS
}

/** Whether only a new block can make one of these sets obsolete. The map of packs reports that. */
function isSettled(reader: Reader, pack: Uint8Array, sets: readonly HeldSet[]): boolean {
  const row = reader.get(packs, pack)
  if (row === undefined || row.position >= reader.get(heads, row.subject)!.revision) return false
  return !sets.some((each) => isObsolete(reader, pack, each, Infinity))
}

/** Deletes abandoned attempts, replaced dealings and retired packs. Returns how many sets went. */
export async function removeObsoleteShares(
  { ledger, shares, clock, logger }: CleanupParts,
  signal: AbortSignal,
): Promise<number> {
  // Read first: whatever was registered before this time is in the state after `catchUp`.
  const nowMs = clock.nowMs()
  await ledger.catchUp(signal)
  let removed = 0
  const pause = gently(signal)
  for (const pack of shares.index.due()) {
    await pause()
    let obsolete: HeldSet[] = []
    try {
      // Under the pack's lock, so that a set that arrives now leaves the pack due.
      await shares.update(pack, (held) => {
        if (held === undefined) shares.index.remove(pack)
        else if (isSettled(ledger.reader(), pack, held.sets)) shares.index.setDue(pack, false)
        else obsolete = held.sets.filter((each) => isObsolete(ledger.reader(), pack, each, nowMs))
        return held
      })
    } catch (error) {
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      logger.error({ error }, 'a share file is damaged')
    }
    if (obsolete.length === 0) continue
    await ledger.whenFinal(signal)
    await shares.update(pack, (held) => {
      const goes = (each: HeldSet): boolean =>
        obsolete.some(({ roots }) => equalBytes(roots.root, each.roots.root)) &&
        isObsolete(ledger.reader(), pack, each, nowMs)
      removed += held?.sets.filter(goes).length ?? 0
      return held && { ...held, sets: held.sets.filter((each) => !goes(each)) }
    })
  }
  return removed
}

/**
 * Deletes the share folders beside `directory`, which belong to the node's earlier keys. It does
 * nothing unless the ledger names the present key: a node started with a wrong key must lose nothing.
 */
export async function removeEarlierFolders(
  own: { readonly directory: string; readonly node: number; readonly key: Uint8Array },
  { ledger, logger }: Pick<CleanupParts, 'ledger' | 'logger'>,
  signal: AbortSignal,
): Promise<void> {
  const parent = dirname(own.directory)
  const earlier = (await namesIn(parent)).filter(
    (name) => isShareFolderName(name) && name !== basename(own.directory),
  )
  if (earlier.length === 0) return
  await ledger.catchUp(signal)
  const named = ledger.reader().get(nodes, own.node)?.attestationKey
  if (named === undefined || !equalBytes(named, own.key)) return
  await ledger.whenFinal(signal)
  for (const name of earlier) await rm(join(parent, name), { recursive: true, force: true })
  logger.info({ count: earlier.length }, 'the shares of earlier node keys were deleted')
}
