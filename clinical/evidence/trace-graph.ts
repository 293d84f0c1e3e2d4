/**
 * Follows the references among one account's records by their traces. It finds every record that a
 * reader could find, and all its rivals, so a part that it has completed reads as it does in the whole.
 */
import { firstOfEach } from '../summary/lines.ts'
import type { Traced } from './trace.ts'

const NONE: readonly never[] = []

export class TraceGraph<T extends Traced> {
  /** Only the keys that some record cites. */
  readonly #targets = new Map<number, T[]>()
  readonly #families = new Map<T, T[]>()
  /** By the key of their order. */
  readonly #dispenses = new Map<number, T[]>()

  constructor(all: readonly T[]) {
    for (const { trace } of all)
      for (const keys of [trace.cites, trace.follows, trace.attaches, trace.result?.joins])
        for (const key of keys ?? NONE) if (!this.#targets.has(key)) this.#targets.set(key, [])
    for (const one of all) for (const key of one.trace.names) this.#targets.get(key)?.push(one)
    this.#joinResults(all)
    for (const one of all) if (one.trace.medicine?.schedule !== undefined) this.#addDispense(one)
    for (const [key, dispenses] of this.#dispenses) {
      const oneForEachSchedule = firstOfEach(dispenses, ({ trace }) => trace.medicine!.schedule!)
      this.#dispenses.set(key, oneForEachSchedule)
    }
  }

  #joinResults(all: readonly T[]): void {
    /** For each key: one of the results that have it, which have all been joined. */
    const standIns = new Map<number, T | undefined>()
    for (const one of all)
      for (const key of one.trace.result?.joins ?? NONE) {
        if (!standIns.has(key)) {
          const results = this.targetsOf(key).filter(({ trace }) => trace.result !== undefined)
          for (const other of results) this.#join(one, other)
          standIns.set(key, results[0])
        }
        const standIn = standIns.get(key)
        if (standIn !== undefined) this.#join(one, standIn)
      }
  }

  #join(one: T, other: T): void {
    const a = this.#families.get(one) ?? [one]
    const b = this.#families.get(other) ?? (one === other ? a : [other])
    if (a === b) return
    const [larger, smaller] = a.length < b.length ? [b, a] : [a, b]
    this.#families.set(larger[0]!, larger)
    for (const each of smaller) {
      larger.push(each)
      this.#families.set(each, larger)
    }
  }

  #addDispense(one: T): void {
    for (const key of one.trace.medicine!.order ?? NONE) {
      if (!this.#dispenses.has(key)) this.#dispenses.set(key, [])
      this.#dispenses.get(key)!.push(one)
    }
  }

  targetsOf(key: number): readonly T[] {
    return this.#targets.get(key) ?? NONE
  }

  /** Lists a result with its reports and panels, and all their other results. Undefined if it stands alone. */
  familyOf(result: T): readonly T[] | undefined {
    return this.#families.get(result)
  }

  /** Lists one of an order's dispenses for each schedule. */
  dispensesOf({ trace }: T): readonly T[] {
    if (trace.medicine === undefined || this.#dispenses.size === 0) return NONE
    return trace.names.flatMap((key) => this.#dispenses.get(key) ?? [])
  }

  /** Whether a record has a reference that leads to none of the records. */
  citesOthers({ trace }: T): boolean {
    return trace.follows?.some((key) => this.targetsOf(key).length === 0) ?? false
  }

  /** Adds to some records all that they cite, the families of results, and the dispenses of orders. */
  complete(records: Iterable<T>): Set<T> {
    const all = new Set(records)
    const added = new Set<readonly T[]>()
    function add(list: readonly T[] | undefined): void {
      if (list === undefined || added.has(list)) return
      added.add(list)
      for (const each of list) all.add(each)
    }
    // A Set's loop also visits what is added during it.
    for (const one of all) {
      const { cites, follows = NONE } = one.trace
      for (const key of [...cites, ...follows]) add(this.targetsOf(key))
      add(this.familyOf(one))
      add(this.dispensesOf(one))
    }
    return all
  }
}
