/** Writes that are held back, so that a check can run many steps and still change nothing. */
import { toHex } from '../../primitives/bytes.ts'
import type { Reader, Table, Writer } from '../runtime/table.ts'

type Target = Pick<Writer, 'put'>

export class Draft implements Reader {
  readonly #base: Reader
  readonly #keepsReads: boolean
  readonly #rows = new Map<string, { readonly value: unknown; write?(target: Target): void }>()

  /** Set `keepsReads` to false over a base that can still change. */
  constructor(base: Reader, { keepsReads = true }: { readonly keepsReads?: boolean } = {}) {
    this.#base = base
    this.#keepsReads = keepsReads
  }

  /** How many rows were read or written. Each costs at most one read and one write of the base. */
  get size(): number {
    return this.#rows.size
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

  writeTo(target: Target): void {
    for (const row of this.#rows.values()) row.write?.(target)
  }
}
