/**
 * Passes a resource's confidentiality on to the resources that refer to it, within an import. A row
 * is a resource's number in the `CitationGraph`, and a level is the result of `packLevel`.
 *
 * Bundles of different patients may all count their ids from 1. So a reference that resolves within
 * its own bundle (a local one) takes a level only from a resource of the same chart or bundle.
 */
import type { CitationGraph } from './import/spread.ts'

/** The citers of a name that has more than this many are grouped once and kept. */
const UNCACHED_CITERS_MAX = 16

interface Group {
  readonly rows: number[]
  /** What these rows have been raised to through this name. */
  level: number
}

export class Citers {
  readonly #graph: CitationGraph
  readonly #owners: Int32Array
  readonly #bundleOf: (row: number) => number
  readonly #cached = new Map<string, Map<string, Group>>()

  /** `owners` gives each row's patient, or a negative number if it has none. */
  constructor(graph: CitationGraph, owners: Int32Array, bundleOf: (row: number) => number) {
    this.#graph = graph
    this.#owners = owners
    this.#bundleOf = bundleOf
  }

  /** Raises the rows that cite `name` to `level`, which comes from the row `from`. */
  raise(name: string, level: number, from: number): void {
    const groups = this.#cached.get(name) ?? this.#group(name)
    if (groups.size === 0) return
    // A resource of no patient belongs to no chart, so it reaches all local citers.
    const hasNoPatient = this.#owners[from]! < 0
    const keys = hasNoPatient ? ['local'] : this.#scopesOf(from)
    for (const key of ['anywhere', ...keys]) {
      const group = groups.get(key)
      // A level is a set of bits. A group that already has them all needs no second pass.
      if (group === undefined || (group.level | level) === group.level) continue
      group.level |= level
      for (const row of group.rows) this.#graph.raise(row, level, from)
    }
  }

  /** Groups the rows that cite a name by where a level may come from: anywhere, or a chart or bundle. */
  #group(name: string): Map<string, Group> {
    const groups = new Map<string, Group>()
    let count = 0
    for (const { row, isLocal } of this.#graph.citersOf(name)) {
      const isLimitedToOwnChart = isLocal && this.#owners[row]! >= 0
      for (const key of isLimitedToOwnChart ? ['local', ...this.#scopesOf(row)] : ['anywhere']) {
        if (!groups.has(key)) groups.set(key, { rows: [], level: 0 })
        groups.get(key)!.rows.push(row)
      }
      count++
    }
    if (count > UNCACHED_CITERS_MAX) this.#cached.set(name, groups)
    return groups
  }

  /** The keys of the groups for a row's chart and for its bundle. */
  #scopesOf(row: number): string[] {
    return [`chart ${this.#owners[row]}`, `bundle ${this.#bundleOf(row)}`]
  }
}
