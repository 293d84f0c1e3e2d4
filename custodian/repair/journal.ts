/**
 * Records the progress of a repair of key shares. It outlasts a restart, since a repair can take
 * hours.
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
 * Bounds the saved hashes, because those of dealings that never reached the ledger are not taken
 * out.
 */
const SAVED_MAX = 8_192

export class RepairJournal {
  /** The hashes, in hex, of the dealings that were sent. `foreignDealingsTask` takes them out. */
  readonly made = new Set<string>()
  /** How many packs the running repair has dealt. */
  dealt = 0
  readonly #path: string
  readonly #lock = new KeyedLock()
  #recent: { readonly fromMs: number; readonly toMs: number; readonly count: number }[] = []

  constructor(directory: string) {
    this.#path = join(directory, 'repairs')
  }

  /** Reads the journal. A damaged file costs no more than a false alarm and a second dealing. */
  async load(): Promise<void> {
    if (!exists(this.#path)) return
    const [dealt = '', ...made] = (await readFile(this.#path, 'utf8')).split('\n')
    this.dealt = /^\d{1,9}$/.test(dealt) ? Number(dealt) : 0
    for (const hash of made) this.made.add(hash)
  }

  /** Writes the journal. `sending` packs are about to be sent, and count as dealt after a restart. */
  save(sending = 0): Promise<void> {
    return this.#lock.run('file', () => {
      const lines = [this.dealt + sending, ...[...this.made].slice(-SAVED_MAX)]
      return replaceFile(this.#path, `${this.#path}.new`, utf8Bytes(lines.join('\n')))
    })
  }

  /** Counts a batch of dealt packs. Its time span includes the rest that follows it. */
  count(count: number, fromMs: number, toMs: number): void {
    this.dealt += count
    this.#recent = [...this.#lastMinute(fromMs), { fromMs, toMs, count }]
  }

  /** Returns the total so far, and the rate of the last minute. */
  pace(nowMs: number): RepairPace {
    const { dealt } = this
    const recent = this.#lastMinute(nowMs)
    if (recent.length === 0) return { dealt, packsPerMinute: 0 }
    const spanMs = Math.max(nowMs, recent.at(-1)!.toMs) - recent[0]!.fromMs
    const count = recent.reduce((sum, each) => sum + each.count, 0)
    return { dealt, packsPerMinute: Math.round((count * MINUTE_MS) / spanMs) }
  }

  #lastMinute(nowMs: number) {
    return this.#recent.filter(({ toMs }) => toMs > nowMs - MINUTE_MS)
  }
}
