// Splits groups of rows from the top down, each time by the cut that saves the most.
import type { ClassJudge } from '../privacy-models/class-test.ts'
import { quotient } from '../arithmetic/whole.ts'
import { proposeCuts } from './cuts.ts'
import type { Cut } from './cuts.ts'
import type { Scale } from './scale.ts'

/** The rows `order[start]` up to, not including, `order[end]`. */
export interface Group {
  readonly start: number
  readonly end: number
}

/** The index of the group of each row. */
export function groupOfRows(order: Int32Array, groups: readonly Group[]): Int32Array {
  const groupOf = new Int32Array(order.length)
  for (const [index, { start, end }] of groups.entries()) {
    for (let at = start; at < end; at++) groupOf[order[at]!] = index
  }
  return groupOf
}

/** In groups of up to this many classes, cuts are compared by their loss in all columns. */
const EXACT_CLASSES_MAX = 8
/** Cuts of a group that are compared in that way, so that the work is linear in the columns. */
const EXACT_CUTS_MAX = 8
/** Cuts to try in each column when l-diversity or another model may reject the best one. */
const ALTERNATIVES = 6

export class Splitter {
  private readonly scales: readonly Scale[]
  private readonly order: Int32Array
  private readonly k: number
  private readonly judge: ClassJudge
  private readonly arranged: Int32Array
  private readonly partOf: Int32Array

  constructor(scales: readonly Scale[], order: Int32Array, k: number, judge: ClassJudge) {
    this.scales = scales
    this.order = order
    this.k = k
    this.judge = judge
    this.arranged = new Int32Array(order.length)
    this.partOf = new Int32Array(Math.max(...scales.map(({ ranks }) => ranks.length)))
  }

  /** Rearranges the rows of a group that meets the policy, and yields its classes in order. */
  *classes(whole: Group): Generator<Group, void, undefined> {
    const open = [{ ...whole, scales: this.scales }]
    for (let group = open.pop(); group !== undefined; group = open.pop()) {
      const { start, end } = group
      const scales =
        end - start < 2 * this.k
          ? []
          : group.scales.filter((scale) => {
              scale.count(this.order, start, end)
              return scale.distinct > 1
            })
      const cut = this.bestCut(group, scales)
      if (cut === undefined) {
        yield group
        continue
      }
      this.order.set(this.arranged.subarray(0, end - start), start)
      for (let part = cut.sizes.length - 1, to = end; part >= 0; to -= cut.sizes[part--]!) {
        open.push({ start: to - cut.sizes[part]!, end: to, scales })
      }
    }
  }

  /** Finds the best cut that the policy allows, and leaves its rows in `arranged`. */
  private bestCut(group: Group, scales: readonly Scale[]): Cut | undefined {
    for (const [attempt, least] of this.partSizes(group).entries()) {
      // Comparing the cuts of an attempt leaves other counts in the scales.
      if (attempt > 0) for (const scale of scales) scale.count(this.order, group.start, group.end)
      const cut = this.rankedCuts(group, scales, least).find((each) => this.isAllowed(group, each))
      if (cut !== undefined) return cut
    }
    return undefined
  }

  /**
   * The least numbers of rows in a part with which to propose cuts. Where people have several rows,
   * the first is what k people of this group have on average, and the others range from k upwards.
   */
  private partSizes({ start, end }: Group): number[] {
    const { k } = this
    const people = this.judge.peopleIn(this.order, start, end)
    if (people === undefined) return [k]
    const size = end - start
    const sizes = [quotient(k * size, Math.max(1, people))]
    for (let least = k; 2 * least <= size; least += quotient(least + 1, 2)) sizes.push(least)
    return sizes
  }

  /** Cuts into parts of at least `least` rows, the best first. Ties go to the lower column. */
  private rankedCuts(group: Group, scales: readonly Scale[], least: number): Cut[] {
    const size = group.end - group.start
    const cuts: Cut[] = []
    const wanted = this.judge.sizeDecides ? 1 : ALTERNATIVES
    for (const scale of scales) cuts.push(...proposeCuts(scale, size, least, wanted))
    cuts.sort((a, b) => b.gain - a.gain)
    if (cuts.length < 2 || size > EXACT_CLASSES_MAX * least) return cuts
    const measured = cuts
      .slice(0, EXACT_CUTS_MAX)
      .map((cut) => ({ cut, loss: this.lossAfter(group, cut, scales, least) }))
      .sort((a, b) => a.loss - b.loss)
    return [...measured.map(({ cut }) => cut), ...cuts.slice(EXACT_CUTS_MAX)]
  }

  /** A part that has rows for more classes will keep less of its loss, so it counts for less. */
  private lossAfter(group: Group, cut: Cut, scales: readonly Scale[], least: number): number {
    this.arrange(group, cut)
    let loss = 0
    let from = 0
    for (const size of cut.sizes) {
      let own = 0
      for (const scale of scales) own += scale.loss(this.arranged, from, from + size)
      loss += quotient(own, quotient(size, least) + 2)
      from += size
    }
    return loss
  }

  /** Leaves the rows in `arranged`. */
  private isAllowed(group: Group, cut: Cut): boolean {
    this.arrange(group, cut)
    if (this.judge.sizeDecides) return true
    let to = 0
    return cut.sizes.every(
      (size) => this.judge.broken(this.arranged, to, (to += size), 1) === undefined,
    )
  }

  /** Writes the rows of the group to the front of `arranged`, part by part. */
  private arrange({ start, end }: Group, { scale, ranks, parts, sizes }: Cut): void {
    const { order, arranged, partOf } = this
    const { codes } = scale.column
    for (let i = 0; i < ranks.length; i++) partOf[ranks[i]!] = parts[i]!
    const next = [0]
    for (let part = 1; part < sizes.length; part++) next.push(next[part - 1]! + sizes[part - 1]!)
    for (let at = start; at < end; at++) {
      const row = order[at]!
      arranged[next[partOf[codes[row]!]!]!++] = row
    }
  }
}
