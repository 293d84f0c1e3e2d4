/** Checks that this node has the shares it signed for, and lists on disk those that it has lost. */
import { dealings } from '../../contracts/charts/tables.ts'
import { FULL_SPEED, gently } from '../../host/gently.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import type { ShareStore } from '../../vault/shares/share-store.ts'
import { enrollerOf } from '../records/pack-changes.ts'
import type { PackInventory } from '../records/pack-inventory.ts'

/** Each round reads some old packs again, which finds a disk that fails later: all within a day. */
const SAMPLES = { min: 4, max: 128, roundsPerDay: 40_000 } as const
/** One round checks shares for about this long at most; ms. */
const CHECK_MS = 1_000
const PAGE = 32

export interface ShareCheckParts {
  readonly node: number
  readonly inventory: PackInventory
  readonly store: Pick<ShareStore, 'delete' | 'find' | 'index'>
  readonly logger: Logger
}

export interface LostPack {
  readonly pack: Uint8Array
  readonly number: number
}

export class ShareCheck {
  /** Grows whenever the lost packs change. */
  changes = 0
  readonly #parts: ShareCheckParts
  readonly #db: PackInventory['db']
  /** The map whose queue the last round has emptied. */
  #checkedMap: PackInventory['map'] | undefined

  constructor(parts: ShareCheckParts) {
    this.#parts = parts
    this.#db = parts.inventory.db
  }

  /**
   * False while the list may still miss packs. Those that were queued since the last round do not
   * count, because a busy network always has some.
   */
  get isComplete(): boolean {
    return (
      this.#parts.inventory.isBuilt &&
      this.#db.cursor('listing') === this.#parts.store.index.listing &&
      this.#db.cursor('recheck') === undefined &&
      (this.#checkedMap === this.#parts.inventory.map ||
        this.#db.sql.get('SELECT 1 FROM unchecked LIMIT 1') === undefined)
    )
  }

  get lostCount(): number {
    return Object.values(this.#db.cursor('losses') ?? {}).reduce((sum, count) => sum + count, 0)
  }

  /** Institutions share the limit, so that one whose custodian is down holds up no other. */
  lost(limit: number): LostPack[] {
    const counts = Object.entries(this.#db.cursor('losses') ?? {}).sort(([, a], [, b]) => a - b)
    return counts.flatMap(([enroller], i) => {
      const query = 'SELECT pack, number FROM lost WHERE enroller = ? LIMIT ?'
      const part = Math.floor(limit / (counts.length - i))
      const rows = this.#db.sql.all<LostPack>(query, Number(enroller), part)
      limit -= rows.length
      return rows.map((row) => ({ ...row }))
    })
  }

  /** Looks for this node's shares of new dealings, and of a few old ones. */
  async round(signal: AbortSignal): Promise<void> {
    const { inventory } = this.#parts
    const builtMap = inventory.isBuilt ? inventory.map : undefined
    let isEmptied = false
    try {
      isEmptied = await this.#emptyQueue(signal)
    } finally {
      this.#checkedMap = isEmptied ? builtMap : undefined
    }
    if (!isEmptied) return
    const daily = Math.ceil(inventory.map.index.size / SAMPLES.roundsPerDay)
    await this.#checkNext('sample', Math.min(SAMPLES.max, Math.max(SAMPLES.min, daily)))
  }

  /** Returns false if the round's time ran out first. */
  async #emptyQueue(signal: AbortSignal): Promise<boolean> {
    await this.#parts.inventory.catchUp()
    this.#compareFolder()
    const deadline = performance.now() + CHECK_MS
    for (let hasMore = true; hasMore;) {
      if (signal.aborted || performance.now() > deadline) return false
      hasMore = await this.#checkChanged()
      if (this.#db.cursor('recheck') === undefined) continue
      await this.#checkNext('recheck', PAGE)
      hasMore = true
    }
    return true
  }

  #compareFolder(): void {
    const { index } = this.#parts.store
    const known = this.#db.cursor('listing')
    if (known === index.listing) return
    // A new map queues every pack. But blocks that it never saw may have made other shares obsolete.
    if (known === undefined) index.listAgain()
    else this.#db.setCursor('recheck', '')
    this.#db.setCursor('listing', index.listing)
    this.changes++
  }

  async #checkChanged(): Promise<boolean> {
    const query = `SELECT * FROM unchecked ORDER BY turn LIMIT ${PAGE}`
    const page = this.#db.sql.all<{ turn: number; pack: Uint8Array }>(query)
    if (page.length === 0) return false
    const packs = page.map(({ pack }) => pack)
    for (const pack of packs) this.#parts.store.index.setDue(pack, true)
    await this.#check(packs, () =>
      this.#db.sql.run('DELETE FROM unchecked WHERE turn <= ?', page.at(-1)!.turn),
    )
    return true
  }

  async #checkNext(cursor: 'recheck' | 'sample', count: number): Promise<void> {
    const page = this.#parts.inventory.map.index.packsAfter(this.#db.cursor(cursor) ?? '', count)
    const before = this.lostCount
    await this.#check(
      page.map((pack) => fromHex(pack)),
      () => {
        this.#db.setCursor(cursor, page[count - 1])
        // A disk rarely loses one file alone.
        if (cursor === 'sample' && this.lostCount > before) this.#db.setCursor('recheck', '')
      },
    )
  }

  /** `finish` runs in the transaction that stores the results. */
  async #check(packs: readonly Uint8Array[], finish: () => void): Promise<void> {
    const { inventory } = this.#parts
    const { map } = inventory
    const numbers: (number | undefined)[] = []
    const pause = gently(undefined, FULL_SPEED)
    for (const pack of packs) {
      numbers.push(map.index.has(toHex(pack)) ? await this.#lostDealing(pack) : undefined)
      await pause()
    }
    // Or the shares of a pack that was just erased would count as lost.
    await inventory.catchUp()
    if (inventory.map !== map) return
    this.#db.sql.transaction(() => {
      for (const [i, pack] of packs.entries())
        this.#setLost(pack, map.index.has(toHex(pack)) ? numbers[i] : undefined)
      finish()
    })
  }

  async #lostDealing(pack: Uint8Array): Promise<number | undefined> {
    const { inventory, node, store, logger } = this.#parts
    const dealing = inventory.reader.get(dealings, pack)?.current
    // A compaction has replaced the pack, and the map has yet to learn of that.
    if (dealing === undefined) return undefined
    const { number, holders } = dealing
    const root = holders.find((holder) => holder.node === node)?.root
    try {
      return root === undefined || (await store.find(pack, root)) ? undefined : number
    } catch (error) {
      if (errorCode(error) === undefined) throw error
      if (this.#rowOf(pack) === undefined)
        logger.error({ error }, 'stored key shares cannot be read')
      // A damaged file would make the node refuse the dealing that replaces it.
      if (errorCode(error) === 'KEY_STORE_DAMAGED') await store.delete(pack)
      return number
    }
  }

  #rowOf(pack: Uint8Array): { readonly enroller: number; readonly number: number } | undefined {
    return this.#db.sql.get('SELECT enroller, number FROM lost WHERE pack = ?', pack)
  }

  #setLost(pack: Uint8Array, number: number | undefined): void {
    const row = this.#rowOf(pack)
    if (row?.number === number) return
    const enroller = row?.enroller ?? enrollerOf(this.#parts.inventory.reader, pack)
    if (number === undefined) this.#db.sql.run('DELETE FROM lost WHERE pack = ?', pack)
    else this.#db.sql.run('REPLACE INTO lost VALUES (?, ?, ?)', pack, enroller, number)
    const losses = this.#db.cursor('losses') ?? {}
    losses[enroller] = (losses[enroller] ?? 0) + (number === undefined ? 0 : 1) - (row ? 1 : 0)
    this.#db.setCursor('losses', losses)
    this.changes++
  }
}
