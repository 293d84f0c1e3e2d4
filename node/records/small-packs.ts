/** Notes the packs that a compaction could move, and hands them out when enough have gathered. */
import { packAt } from '../../contracts/charts/kept-packs.ts'
import { custodianMember } from '../../contracts/charts/read.ts'
import { packs, rows } from '../../contracts/charts/tables.ts'
import type { Reader } from '../../contracts/index.ts'
import { governanceTable } from '../../contracts/membership/tables.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import { PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import { encode } from '../../primitives/codec.ts'
import { PACK_BYTES } from '../../privacy/packs/pack-format.ts'
import type { PackDatabase } from './pack-database.ts'

/** So many packs are due once none has come for `quietMs`. A full pack's worth is due at once. */
export const GATHERING = { packs: 32, quietMs: 5_000, retryMs: 600_000 } as const
/** The plan reads its rows, and must stay well below the cost of a block. */
const ROW_BYTES_MAX = 768 * 1024
/** One call looks at this many charts of each enroller. */
const LOOKS_MAX = 64

interface Chart {
  readonly subject: Uint8Array
  readonly enroller: number
}

interface Gathered {
  readonly subject: Uint8Array
  readonly quietMs: number
}

export interface DuePacks {
  readonly subject: Uint8Array
  readonly positions: readonly number[]
}

export class SmallPacks {
  readonly #db: PackDatabase
  readonly #nowMs: () => number

  constructor(db: PackDatabase, nowMs = Date.now) {
    this.#db = db
    this.#nowMs = nowMs
  }

  /** A pack whose compaction was undone waits, so that a lasting fault cannot fill the ledger. */
  add({ subject, enroller }: Chart, position: number, entries: number, wasUndone: boolean): void {
    const { sql } = this.#db
    const nowMs = this.#nowMs()
    const row = [subject, position, entries, wasUndone ? nowMs + GATHERING.retryMs : 0]
    if (sql.run('INSERT OR IGNORE INTO small VALUES (?, ?, ?, ?)', ...row) === 0) return
    if (!this.#hasEnough(subject)) return
    const chart = [subject, enroller, nowMs + GATHERING.quietMs, nowMs]
    sql.run('REPLACE INTO gathered VALUES (?, ?, ?, ?)', ...chart)
  }

  delete(subject: Uint8Array, position: number): void {
    this.#db.sql.run('DELETE FROM small WHERE subject = ? AND position = ?', subject, position)
  }

  /** The packs for one compaction by this member. Those that stay are offered again much later. */
  take(reader: Reader, member: number): DuePacks | undefined {
    const { sql } = this.#db
    const query =
      'SELECT * FROM gathered WHERE enroller = ? AND lookMs <= ? ORDER BY lookMs LIMIT ?'
    for (let enroller = 1; enroller < reader.get(governanceTable)!.nextMember; enroller++) {
      if (custodianMember(reader, enroller) !== member) continue
      for (const chart of sql.all<Gathered>(query, enroller, this.#nowMs(), LOOKS_MAX)) {
        const positions = sql.transaction(() => this.#takeFrom(reader, chart))
        if (positions.length > 0) return { subject: chart.subject, positions }
      }
    }
    return undefined
  }

  /** It also sets the time of the next look at the chart, so that charts take turns. */
  #takeFrom(reader: Reader, chart: Gathered): number[] {
    const { sql } = this.#db
    const { subject, quietMs } = chart
    const nowMs = this.#nowMs()
    if (!this.#hasEnough(subject)) {
      sql.run('DELETE FROM gathered WHERE subject = ?', subject)
      return []
    }
    const positions = fitting(reader, subject, this.#dueIn(chart, nowMs))
    const retryMs = nowMs + GATHERING.retryMs
    for (const at of positions)
      sql.run(
        'UPDATE small SET fromMs = ? WHERE subject = ? AND position = ?',
        retryMs,
        subject,
        at,
      )
    const laterMs = quietMs > nowMs ? quietMs : nowMs + GATHERING.quietMs
    const lookMs = positions.length > 0 ? nowMs : laterMs
    sql.run('UPDATE gathered SET lookMs = ? WHERE subject = ?', lookMs, subject)
    return positions
  }

  #hasEnough(subject: Uint8Array): boolean {
    const { count, entries } = this.#db.sql.get<{ count: number; entries: number }>(
      `SELECT count(*) AS count, total(entries) AS entries
       FROM (SELECT entries FROM small WHERE subject = ? LIMIT ${GATHERING.packs})`,
      subject,
    )!
    return count >= GATHERING.packs || entries >= PACK_LIMITS.slots
  }

  #dueIn({ subject, quietMs }: Gathered, nowMs: number): number[] {
    const due: number[] = []
    let room: number = PACK_LIMITS.slots
    const ready = this.#db.sql.all<{ position: number; entries: number }>(
      `SELECT position, entries FROM small WHERE subject = ? AND fromMs <= ?
       ORDER BY position LIMIT ${PACK_LIMITS.slots}`,
      subject,
      nowMs,
    )
    for (const { position, entries } of ready) {
      if (entries <= room) due.push(position)
      if ((room -= entries) <= 0) return due
    }
    return due.length >= GATHERING.packs && nowMs >= quietMs ? due : []
  }
}

/** The oldest packs that fit one blob and one transaction. */
function fitting(reader: Reader, subject: Uint8Array, due: readonly number[]): number[] {
  let blobBytes = 0
  let rowBytes = 0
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
