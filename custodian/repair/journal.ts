/**
 * Records the progress of a repair of key shares in a file, since a repair can take hours and must
 * outlast a restart.
 *
 * A repair deals packs again: it splits the keys of each pack of records into fresh shares for the
 * nodes. One such split is a dealing. The file has the number of dealt packs in its first line, and
 * the hash of a dealing in each further line.
 */
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { replaceFile } from '../../host/durable-file.ts'
import { exists } from '../../host/files.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { RepairPace } from '../../custodian-api/messages/repair-pace.ts'

const MINUTE_MS = 60_000
/**
 * Only the newest hashes are saved, up to this many. The hash of a dealing that never reaches the
 * ledger is never removed, so the file would otherwise keep growing.
 */
const SAVED_HASHES_MAX = 8_192

export class RepairJournal {
  /**
   * The hashes, in hex, of the dealings that this custodian has sent. `foreignDealingsTask` removes
   * each when it finds that dealing on the ledger, and treats every other dealing as suspect.
   */
  readonly sentDealingHashes = new Set<string>()
  /** How many packs the running repair has dealt. */
  dealt = 0
  readonly #path: string
  readonly #lock = new KeyedLock()
  #recentBatches: { readonly fromMs: number; readonly toMs: number; readonly count: number }[] = []

  constructor(directory: string) {
    this.#path = join(directory, 'repairs')
  }

  /**
   * Reads the file, if there is one. A first line that is not a number counts as zero. A damaged
   * hash only makes a dealing look like someone else's, so that it is reported and dealt again.
   */
  async load(): Promise<void> {
    if (!exists(this.#path)) return
    const [dealt = '', ...hashes] = (await readFile(this.#path, 'utf8')).split('\n')
    this.dealt = /^\d{1,9}$/.test(dealt) ? Number(dealt) : 0
    for (const hash of hashes) this.sentDealingHashes.add(hash)
  }

  /** Writes the journal. The packs that are about to be sent count as dealt after a restart. */
  save(packsAboutToBeSent = 0): Promise<void> {
    return this.#lock.run('file', () => {
      const lines = [
        this.dealt + packsAboutToBeSent,
        ...[...this.sentDealingHashes].slice(-SAVED_HASHES_MAX),
      ]
      return replaceFile(this.#path, `${this.#path}.new`, utf8Bytes(lines.join('\n')))
    })
  }

  /** Adds a batch of `count` dealt packs. `toMs` includes the pause that follows the batch. */
  recordBatch(count: number, fromMs: number, toMs: number): void {
    this.dealt += count
    this.#recentBatches = [...this.#batchesOfLastMinute(fromMs), { fromMs, toMs, count }]
  }

  /** Returns the total so far, and the rate of the last minute. */
  pace(nowMs: number): RepairPace {
    const { dealt } = this
    const recent = this.#batchesOfLastMinute(nowMs)
    if (recent.length === 0) return { dealt, packsPerMinute: 0 }
    const spanMs = Math.max(nowMs, recent.at(-1)!.toMs) - recent[0]!.fromMs
    const count = recent.reduce((sum, each) => sum + each.count, 0)
    return { dealt, packsPerMinute: Math.round((count * MINUTE_MS) / spanMs) }
  }

  #batchesOfLastMinute(nowMs: number) {
    return this.#recentBatches.filter(({ toMs }) => toMs > nowMs - MINUTE_MS)
  }
}
