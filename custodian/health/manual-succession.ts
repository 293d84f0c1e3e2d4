/**
 * Tells the operator what to do about charts that were inherited before protocol 5. Their keys do
 * not arrive by themselves, but only through `stele custody recover`.
 */
import { lossCounts } from '../../contracts/charts/losses.ts'
import { packs, recoveries } from '../../contracts/charts/tables.ts'
import { successionWaits } from '../../custodian-api/succession.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { readRecoveryMark } from '../backup/recovery-mark.ts'
import type { Succession } from '../backup/custody.ts'
import { lacksSampledKeys, type KeyCheckParts } from './key-check.ts'

const CALL_MS = 10_000
const COMMAND = '`stele custody recover`'

export class ManualSuccessions {
  readonly #parts: KeyCheckParts
  /**
   * Departed member → whether its keys are missing. A recovery stops the custodian, so one
   * comparison is enough.
   */
  readonly #lacksKeys = new Map<number, boolean>()
  #waiting:
    | { readonly departed: number; readonly fromMs: number; readonly untilMs: number }
    | undefined

  constructor(parts: KeyCheckParts) {
    this.#parts = parts
  }

  /** A sentence for the operator, while such a succession waits. */
  get status(): string | undefined {
    if (this.#waiting === undefined) return undefined
    const { departed, fromMs, untilMs } = this.#waiting
    const step =
      this.#parts.client.nowMs() < untilMs
        ? `the recovery's delay lasts until ${new Date(fromMs).toISOString()}; after that, stop the custodian and run ${COMMAND}`
        : `announce the recovery of their keys with ${COMMAND}`
    return successionWaits(departed, step).message
  }

  /**
   * Sets `status` from the first succession whose keys are missing. Asks the node nothing once the
   * folder is known to have the keys.
   */
  async follow(successions: readonly Succession[]): Promise<void> {
    const { client, member, logger, signal } = this.#parts
    for (const { departed, enrollers } of successions) {
      if (!this.#lacksKeys.has(departed))
        this.#lacksKeys.set(departed, await this.#areKeysMissing(enrollers))
      if (!this.#lacksKeys.get(departed)) continue
      const state = remoteState(client, 'final', { timeoutMs: CALL_MS, signal })
      const recovery = await state.read((reader) => reader.get(recoveries, member))
      const { from = 0n, until = 0n } = recovery ?? {}
      const before = this.status
      this.#waiting = { departed, fromMs: Number(from), untilMs: Number(until) }
      if (this.status !== before)
        logger.warn({ obstacle: this.status }, 'a succession cannot finish')
      return
    }
  }

  async #areKeysMissing(enrollers: readonly number[]): Promise<boolean> {
    const { client, directory, signal } = this.#parts
    const call = { timeoutMs: CALL_MS, signal }
    const acceptedHeight = await readRecoveryMark(directory)
    // The operator has accepted losses up to that height, but perhaps before the succession. So a
    // pack is excused only if the ledger shows a loss in its chart too.
    const hasLoss = (pack: Uint8Array): Promise<boolean> =>
      remoteState(client, 'final', call).read(
        (reader) => reader.get(lossCounts, reader.get(packs, pack)!.subject) !== undefined,
      )
    return lacksSampledKeys(
      this.#parts,
      enrollers,
      call,
      async ({ pack, height }) =>
        acceptedHeight === 'unfinished' || height > acceptedHeight || !(await hasLoss(pack)),
    )
  }
}
