/** Notes the packs that a compaction could move, and hands them out when enough have gathered. */
import { packAt } from '../../contracts/charts/kept-packs.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { packs, rows } from '../../contracts/charts/tables.ts'
import { readAccount } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { chartRow } from '../../primitives/calls/chart-log.ts'
import { SMALL_PACK } from '../../primitives/calls/compactions.ts'
import { PACK_LIMITS } from '../../primitives/calls/pack-labels.ts'
import { encode } from '../../primitives/codec.ts'
import { PACK_BYTES } from '../../privacy/packs/pack-format.ts'

/** So many packs are due once none has come for `quietMs`. A full pack's worth is due at once. */
export const GATHERING = { packs: 32, quietMs: 5_000, retryMs: 600_000 } as const
/** The plan reads its rows, and must stay well below the cost of a block. */
const ROW_BYTES_MAX = 768 * 1024
const FULL_PACKS_MIN = PACK_LIMITS.slots / SMALL_PACK.entriesMax

interface Gathered {
  /** By position in the log. */
  readonly packs: Map<number, { readonly entries: number; fromMs: number }>
  quietMs: number
}

export interface DuePacks {
  readonly subject: Uint8Array
  readonly positions: readonly number[]
}

export class SmallPacks {
  readonly #charts = new Map<string, Gathered>()
  readonly #nowMs: () => number

  constructor(nowMs = () => performance.now()) {
    this.#nowMs = nowMs
  }

  /** A pack whose compaction was undone waits, so that a lasting fault cannot fill the ledger. */
  add(subject: Uint8Array, position: number, entries: number, wasUndone: boolean): void {
    const chart: Gathered = this.#charts.get(toHex(subject)) ?? { packs: new Map(), quietMs: 0 }
    if (chart.packs.has(position)) return
    const nowMs = this.#nowMs()
    chart.packs.set(position, { entries, fromMs: wasUndone ? nowMs + GATHERING.retryMs : 0 })
    chart.quietMs = nowMs + GATHERING.quietMs
    this.#charts.set(toHex(subject), chart)
  }

  delete(subject: Uint8Array, position: number): void {
    const chart = this.#charts.get(toHex(subject))
    chart?.packs.delete(position)
    if (chart?.packs.size === 0) this.#charts.delete(toHex(subject))
  }

  /** The packs for one compaction by this member. Those that stay are offered again much later. */
  take(reader: Reader, member: number): DuePacks | undefined {
    for (const [name, chart] of this.#charts) {
      const due = chart.packs.size < FULL_PACKS_MIN ? [] : this.#dueIn(chart)
      if (due.length === 0) continue
      const subject = fromHex(name)
      if (custodianMember(reader, readAccount(reader, subject)!.member) !== member) continue
      const positions = fitting(reader, subject, due)
      for (const at of positions) chart.packs.get(at)!.fromMs = this.#nowMs() + GATHERING.retryMs
      // To the end, so that charts take turns.
      this.#charts.delete(name)
      this.#charts.set(name, chart)
      return { subject, positions }
    }
    return undefined
  }

  #dueIn(chart: Gathered): number[] {
    const nowMs = this.#nowMs()
    const due: number[] = []
    let room: number = PACK_LIMITS.slots
    for (const [position, { entries, fromMs }] of chart.packs) {
      if (nowMs < fromMs) continue
      if (entries <= room) due.push(position)
      if ((room -= entries) <= 0) return due
    }
    return due.length >= GATHERING.packs && nowMs >= chart.quietMs ? due : []
  }
}

/** The oldest packs that fit one blob and one transaction. */
function fitting(reader: Reader, subject: Uint8Array, due: readonly number[]): number[] {
  let [blobBytes, rowBytes] = [0, 0]
  return due
    .toSorted((a, b) => a - b)
    .filter((position) => {
      const { pack, slots } = packAt(reader, subject, position)!
      // A higher slot number may take two more bytes.
      blobBytes += Number(reader.get(packs, pack)!.size) + 2 * slots.length
      rowBytes += encode(chartRow, reader.get(rows, subject, position)!).length
      return blobBytes <= PACK_BYTES.blobMax && rowBytes <= ROW_BYTES_MAX
    })
}
