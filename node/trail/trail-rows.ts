/** Reads the audit indexes as if none of their rows had moved to archives. */
import { compareBytes, concatBytes, u64Bytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { DatabaseView, RangeOptions, Row } from '../../state/db/database.ts'
import type { IndexReader } from '../../state/db/indexes.ts'
import { KEYSPACE } from '../../state/db/keyspace.ts'
import {
  coverageOf,
  heightOf,
  keyAfter,
  partFrom,
  partKey,
  readCatalog,
} from '../../state/db/trail-catalog.ts'
import type { Catalog, Part, Period } from '../../state/db/trail-catalog.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import type { SealedRows } from './sealed-rows.ts'

/** Their owner is a member's number. In the others it is an id of 32 bytes. */
const BY_MEMBER: readonly number[] = [
  KEYSPACE.permitByCustodian,
  KEYSPACE.activityByCustodian,
  KEYSPACE.searchByMember,
]

const isBelow = (a: Uint8Array, b: Uint8Array): boolean => compareBytes(a, b) < 0

async function firstOf<T>(items: AsyncIterable<T>): Promise<T | undefined> {
  for await (const item of items) return item
  return undefined
}

export async function allOf<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = []
  for await (const item of items) all.push(item)
  return all
}

/** Reads the rows that can be had, and notes whether it left any out. */
export interface PartialRows extends IndexReader {
  isIncomplete: boolean
}

export class TrailRows {
  readonly #world: Pick<WorldState, 'read' | 'rows'>
  readonly #sealed: Pick<SealedRows, 'get'>
  readonly #catalogs = new WeakMap<DatabaseView, Catalog>()

  constructor(world: Pick<WorldState, 'read' | 'rows'>, sealed: Pick<SealedRows, 'get'>) {
    this.#world = world
    this.#sealed = sealed
  }

  catalog(): Promise<Catalog> {
    return this.#world.read((view) => this.#catalogOf(view))
  }

  /** A reader for one request that skips the parts which the vault does not give. */
  skippingUnreadable(): PartialRows {
    const get: SealedRows['get'] = (ref) =>
      this.#sealed.get(ref).catch((error: unknown) => {
        if (!/^(TRAIL_ARCHIVE_UNREADABLE$|VAULT_)/.test(errorCode(error) ?? '')) throw error
        partial.isIncomplete = true
        return []
      })
    const rows = new TrailRows(this.#world, { get })
    const partial: PartialRows = { isIncomplete: false, range: (range) => rows.range(range) }
    return partial
  }

  /** Rows of one owner. It opens only the parts that can hold them, and only until `limit`. */
  async *range(range: RangeOptions): AsyncGenerator<Row> {
    const { from, to, reverse = false, limit = Infinity } = range
    const owner = from.subarray(0, BY_MEMBER.includes(from[0]!) ? 5 : 33)
    const at = (height: number): Uint8Array => concatBytes(owner, u64Bytes(height))
    // One version gives both, so that no row can move from one side to the other unseen.
    const { archived, live } = await this.#world.read(async (view) => {
      const { archived, horizon } = coverageOf(await this.#catalogOf(view), from)
      const above = { ...range, from: isBelow(from, at(horizon)) ? at(horizon) : from }
      const rows = isBelow(above.from, to) ? await allOf(view.range(above)) : []
      return { archived, live: rows }
    })
    const old = archived.filter(
      ({ start, end }) => isBelow(at(start), to) && isBelow(from, at(end)),
    )
    const sources = [...old.map((period) => this.#scan(period, range)), live]
    let left = limit
    for (const source of reverse ? sources.reverse() : sources) {
      for await (const row of source) {
        yield row
        if (--left === 0) return
      }
    }
  }

  async get(key: Uint8Array): Promise<Uint8Array | undefined> {
    return (await firstOf(this.range({ from: key, to: keyAfter(key), limit: 1 })))?.value
  }

  /**
   * Walks down an index across owners: the result finds the last row from `from` to below a key,
   * for falling keys. It skips the archives that end by `sinceMs`.
   */
  async descend(from: Uint8Array, sinceMs: number) {
    const { archived, horizon } = await this.catalog()
    const periods = archived.filter(({ endMs }) => endMs > sinceMs)
    const sources = [
      (range: RangeOptions) => this.#world.rows().range(range),
      ...periods.map((period) => (range: RangeOptions) => this.#scan(period, range)),
    ]
    const heads: (Row | undefined)[] = []
    return async (to: Uint8Array): Promise<Row | undefined> => {
      let last: Row | undefined
      for (const [i, source] of sources.entries()) {
        if (i === heads.length || (heads[i] !== undefined && !isBelow(heads[i].key, to)))
          heads[i] = await firstOf(source({ from, to, reverse: true, limit: 1 }))
        if (heads[i] && (last === undefined || isBelow(last.key, heads[i].key))) last = heads[i]
      }
      if ((await this.catalog()).horizon === horizon) return last
      const message = 'a part of the audit trail has just moved to its archive; ask again'
      throw new SteleError({ code: 'VAULT_BUSY', message, retryable: true })
    }
  }

  /** The part that holds this row. Undefined unless the row is archived. */
  async partOf(key: Uint8Array): Promise<Part | undefined> {
    const height = heightOf(key)
    const { archived } = await this.catalog()
    const period = archived.find(({ start, end }) => start <= height && height < end)
    return period && this.#partFrom(period, key)
  }

  /** The first part in a range of the catalog's keys. */
  async partIn(range: RangeOptions): Promise<Part | undefined> {
    const row = await firstOf(this.#world.rows().range({ ...range, limit: 1 }))
    return row && partFrom(row)
  }

  #partFrom({ end }: Period, key: Uint8Array): Promise<Part | undefined> {
    return this.partIn({ from: partKey(end, key), to: partKey(end + 1) })
  }

  #partBelow({ end }: Period, key: Uint8Array): Promise<Part | undefined> {
    return this.partIn({ from: partKey(end), to: partKey(end, key), reverse: true })
  }

  async *#scan(period: Period, { from, to, reverse }: RangeOptions): AsyncGenerator<Row> {
    let part = await this.#partFrom(period, reverse ? to : from)
    if (reverse && !(part && isBelow(part.first, to))) part = await this.#partBelow(period, to)
    while (part && isBelow(part.first, to) && !isBelow(part.last, from)) {
      const all = await this.#sealed.get(part.ref)
      const rows = all.filter(({ key }) => !isBelow(key, from) && isBelow(key, to))
      yield* reverse ? rows.reverse() : rows
      part = await (reverse
        ? this.#partBelow(period, part.last)
        : this.#partFrom(period, keyAfter(part.last)))
    }
  }

  async #catalogOf(view: DatabaseView): Promise<Catalog> {
    if (!this.#catalogs.has(view)) this.#catalogs.set(view, await readCatalog(view))
    return this.#catalogs.get(view)!
  }
}
