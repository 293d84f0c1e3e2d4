/** Writes that are held back, so that a check can run many steps and still change nothing. */
import { toHex } from '../../primitives/bytes.ts'
import type { Reader, Table, Writer } from '../runtime/table.ts'

type Target = Pick<Writer, 'put'>

type ListTable<V> = Table<[Uint8Array], readonly V[]>

/** Four entries of a list cost less than one row. */
const rowsOf = (entries: number): number => entries >>> 2

export class StateDraft implements Reader {
  readonly #base: Reader
  readonly #keepsReads: boolean
  readonly #rows = new Map<string, { readonly value: unknown; write?(target: Target): void }>()
  /** How many rows each list counts as. */
  readonly #lists = new Map<string, number>()
  #listRows = 0

  /** Set `keepsReads` to false over a base that can still change. */
  constructor(base: Reader, { keepsReads = true }: { readonly keepsReads?: boolean } = {}) {
    this.#base = base
    this.#keepsReads = keepsReads
  }

  /** How many rows were read or written. Each costs at most one read and one write of the base. */
  get size(): number {
    return this.#rows.size - this.#lists.size + this.#listRows
  }

  get<K extends readonly unknown[], V>(table: Table<K, V>, ...key: K): V | undefined {
    const name = toHex(table.keyOf(...key))
    const row = this.#rows.get(name) ?? { value: this.#base.get(table, ...key) }
    if (this.#keepsReads) this.#rows.set(name, row)
    return row.value as V | undefined
  }

  put<K extends readonly unknown[], V>(table: Table<K, V>, key: K, value: V): void {
    const write = (target: Target): void => target.put(table, key, value)
    this.#rows.set(toHex(table.keyOf(...key)), { value, write })
  }

  /**
   * Reads a list that belongs to an item. It adds to `size` by its length, so a short list is free
   * and a call can still name the largest number of items.
   */
  getList<V>(table: ListTable<V>, id: Uint8Array): readonly V[] | undefined {
    const list = this.get(table, id)
    if (this.#keepsReads) this.#weigh(table, id, list ?? [])
    return list
  }

  putList<V>(table: ListTable<V>, id: Uint8Array, list: readonly V[]): void {
    this.put(table, [id], list)
    this.#weigh(table, id, list)
  }

  #weigh<V>(table: ListTable<V>, id: Uint8Array, { length }: readonly V[]): void {
    const name = toHex(table.keyOf(id))
    const before = this.#lists.get(name) ?? 0
    const rows = Math.max(before, rowsOf(length))
    this.#lists.set(name, rows)
    this.#listRows += rows - before
  }

  writeTo(target: Target): void {
    for (const row of this.#rows.values()) row.write?.(target)
  }
}
