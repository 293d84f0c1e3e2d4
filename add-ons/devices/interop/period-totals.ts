/** Adds up the values of one cumulative measure and source, and counts each moment once. */
import type { Measure } from '../../../primitives/terminology/measures.ts'
import { countOnce } from '../clinical/count-once.ts'
import type { Reading } from '../clinical/local-times.ts'

/** A file's points come in any order, so it keeps them all, as 24 bytes each. */
export class PeriodTotal {
  readonly #starts: number[] = []
  readonly #ends: number[] = []
  readonly #values: number[] = []

  add(startMs: number, endMs: number, value: number): void {
    this.#starts.push(startMs)
    this.#ends.push(endMs)
    this.#values.push(value)
  }

  /** Only the points that touch each other are unpacked at a time. */
  sum(measure: Measure): number {
    const starts = this.#starts
    const order = Uint32Array.from(starts.keys()).sort((a, b) => starts[a]! - starts[b]!)
    let sum = 0
    let points: Reading[] = []
    let groupEndMs = -Infinity
    const close = (): void => {
      const counted =
        points.length > 1 ? countOnce(measure, '', [{ points, receivedMs: 0 }]) : points
      for (const [, , value] of counted) sum += value
      points = []
    }
    for (const at of order) {
      const point = [starts[at]!, this.#ends[at]!, this.#values[at]!] as const
      if (point[0] >= groupEndMs && point[0] !== points.at(-1)?.[0]) close()
      points.push(point)
      groupEndMs = Math.max(groupEndMs, point[1])
    }
    close()
    return sum
  }
}
