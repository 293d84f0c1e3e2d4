/**
 * Replaces the key shares that were dealt in this member's name, but not by its custodian. Such a
 * dealing was signed with the operator key, and its shares may open nothing
 * (contracts/charts/redealing.ts).
 *
 * A dealing is one split of a pack's keys into shares for the nodes. It is foreign if its hash is
 * not in `repair.made`, which has those that this custodian sent.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import type { Client } from '../../client/create-client.ts'
import { areKeysLost } from '../../contracts/charts/losses.ts'
import { dealings, redealCounts, redeals } from '../../contracts/charts/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Changes } from '../../host/changes.ts'
import { replaceFile } from '../../host/durable-file.ts'
import type { Task } from '../../host/tasks.ts'
import { equalBytes, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { dealingHash } from '../../primitives/calls/charts/charts.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { PackRepair } from './pack-repair.ts'

const SCHEDULE = { firstMs: 0, intervalMs: 5_000, retryMs: 10_000 } as const

export interface ForeignDealingsParts {
  readonly client: Client
  readonly repair: Pick<PackRepair, 'made' | 'dealOver' | 'hasKeysOfAny'>
  readonly logger: Logger
  /** Notified when the node may have something new. Without it, the node is polled. */
  readonly changes?: Changes
  readonly signal: AbortSignal
}

/** Returns the task that checks each `deal` call that the ledger has in this member's name. */
export function foreignDealingsTask(
  { directory, member }: { readonly directory: string; readonly member: number },
  { client, repair, logger, changes, signal }: ForeignDealingsParts,
): Task {
  /** Holds how many `deal` calls of the member are checked. */
  const path = join(directory, 'dealings')
  /** Whether the last pass stopped at a call that it must check again. */
  let isBehind = false

  async function pass(): Promise<void> {
    const count = await finalState().read((reader) => reader.get(redealCounts, member) ?? 0)
    const checkedCount = await loadCheckedCount()
    // A new folder got its keys from the present dealings, so those count as checked.
    if (checkedCount === undefined) return saveCheckedCount(count)
    for (let position = checkedCount; position < count; position++) {
      isBehind = !(await replaceForeignInCall(position))
      if (isBehind) return
      await saveCheckedCount(position + 1)
    }
  }

  /**
   * Checks one `deal` call, and replaces its foreign dealings. False if a pack of this call has to
   * be tried again.
   */
  async function replaceForeignInCall(position: number): Promise<boolean> {
    const state = finalState()
    const dealingsOfCall = await state.read((reader) => reader.get(redeals, member, position))
    // Another node, which is behind, may have answered this time, so the call is checked again
    // later.
    if (dealingsOfCall === undefined) return false
    const notMadeHere = dealingsOfCall.filter(({ dealing }) => !repair.made.has(toHex(dealing)))
    const foreign = await state.read((reader) =>
      notMadeHere.flatMap(({ pack, dealing }) => {
        const current = reader.get(dealings, pack)?.current
        const isStillInForce = current && equalBytes(dealingHash(current), dealing)
        return isStillInForce ? [{ pack, current, isGivenUp: areKeysLost(reader, pack) }] : []
      }),
    )
    // A thief can declare his own dealing lost, so that excuses it only if the keys are gone.
    const isSuspect =
      foreign.some(({ isGivenUp }) => !isGivenUp) ||
      (foreign.length > 0 && (await repair.hasKeysOfAny(foreign.map(({ pack }) => pack))))
    if (isSuspect) {
      logger.error(
        { packs: foreign.length },
        'key shares were replaced without this custodian, which deals them again; the operator key may be stolen',
      )
    } else if (foreign.length > 0) {
      logger.warn(
        { packs: foreign.length },
        'the loss of keys was accepted, and this custodian does not have them',
      )
    }
    if (foreign.length > 0) {
      const areReplaced = await repair.dealOver(foreign)
      if (!areReplaced) return false
    }
    for (const { dealing } of dealingsOfCall) repair.made.delete(toHex(dealing))
    return true
  }

  function finalState(): ReturnType<typeof remoteState> {
    return remoteState(client, 'final', { signal })
  }

  /**
   * Reads how many calls are checked. Undefined in a new folder. A damaged file has every call
   * checked again.
   */
  async function loadCheckedCount(): Promise<number | undefined> {
    try {
      const text = await readFile(path, 'utf8')
      return /^\d{1,10}\n$/.test(text) ? Number(text) : 0
    } catch (error) {
      if (errorCode(error) !== 'ENOENT') throw error
      return undefined
    }
  }

  function saveCheckedCount(count: number): Promise<void> {
    return replaceFile(path, `${path}.new`, utf8Bytes(`${count}\n`))
  }

  const failure = "the institution's dealings could not be checked"
  return { schedule: SCHEDULE, failure, pass, changes, hasWorkLeft: () => isBehind }
}
