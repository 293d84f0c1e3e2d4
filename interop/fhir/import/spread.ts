/**
 * Raises each resource's confidentiality to that of the resources it cites, through chains and
 * cycles.
 */
import { CONFIDENTIALITY_LEVELS, type Confidentiality } from '../../labels/verdict.ts'
import { Column, HashIndex, hashText } from './hash-index.ts'
import { LEVEL_BY_SENSITIVITY, type Sensitivity } from '../sensitivity-table.ts'

export interface Level {
  readonly confidentiality: Confidentiality
  readonly sensitivities: readonly Sensitivity[]
}

const SENSITIVITIES = (Object.keys(LEVEL_BY_SENSITIVITY) as Sensitivity[]).sort()
const LEVEL_BITS = CONFIDENTIALITY_LEVELS.length - 1
/**
 * The low bits of a packed level, which hold its confidentiality. The categories lie above them.
 */
const LEVEL_MASK = (1 << LEVEL_BITS) - 1
const NO_ROW = -1

/**
 * Packs a level into bits, one for each step and each category, so that joining two is a bitwise
 * or.
 */
export function packLevel({ confidentiality, sensitivities }: Level): number {
  let bits = (1 << CONFIDENTIALITY_LEVELS.indexOf(confidentiality)) - 1
  for (const one of sensitivities) {
    if (SENSITIVITIES.includes(one)) bits |= 1 << (LEVEL_BITS + SENSITIVITIES.indexOf(one))
  }
  return bits
}

export function unpackLevel(bits: number): Level {
  const steps = 32 - Math.clz32(bits & LEVEL_MASK)
  return {
    confidentiality: CONFIDENTIALITY_LEVELS[steps]!,
    sensitivities: SENSITIVITIES.filter((_, at) => (bits & (1 << (LEVEL_BITS + at))) !== 0),
  }
}

const NORMAL = packLevel({ confidentiality: 'N', sensitivities: [] })

/** Whether a packed level is above N, or has a sensitivity category. */
export function isClosed(bits: number): boolean {
  return bits > NORMAL
}

/** In place of a row, for a verdict that an earlier import left. */
export const EARLIER_IMPORT = -2

/** Resources are rows, numbered from 0 in the order in which they are added. */
export class CitationGraph {
  readonly #levels = new Column()
  readonly #raisedBy = new Column()
  /** By cited name: twice the citing row, plus one if the name holds only within one chart. */
  readonly #citers = new HashIndex()
  readonly #rowsToSpread: number[] = []

  get citationCount(): number {
    return this.#citers.size
  }

  /** Adds the next row, with its level and the names that it cites. A closed row is queued. */
  add(level: number, cites: Iterable<readonly [name: string, isLocal: boolean]>): void {
    const row = this.#levels.length
    this.#levels.push(level)
    this.#raisedBy.push(NO_ROW)
    for (const [name, isLocal] of cites) this.#citers.add(hashText(name), 2 * row + Number(isLocal))
    if (isClosed(level)) this.#rowsToSpread.push(row)
  }

  levelOf(row: number): number {
    return this.#levels.get(row)
  }

  /** The row that gave this one its level, if one did. */
  raisedBy(row: number): number | undefined {
    return this.#raisedBy.get(row) === NO_ROW ? undefined : this.#raisedBy.get(row)
  }

  *citersOf(name: string): Generator<{ readonly row: number; readonly isLocal: boolean }> {
    for (const value of this.#citers.values(hashText(name))) {
      yield { row: value >> 1, isLocal: (value & 1) === 1 }
    }
  }

  /** Joins `level` into a row's own. If the row has risen, it is queued for `spread`. */
  raise(row: number, level: number, causeRow = NO_ROW): void {
    const oldLevel = this.#levels.get(row)
    if ((oldLevel | level) === oldLevel) return
    // A higher confidentiality takes over as the cause. A further category does not.
    const isHigher = (level & ~oldLevel & LEVEL_MASK) !== 0
    if (isHigher || this.#raisedBy.get(row) === NO_ROW) this.#raisedBy.set(row, causeRow)
    this.#levels.set(row, oldLevel | level)
    if (isClosed(level)) this.#rowsToSpread.push(row)
  }

  /**
   * Calls `passOn` for each closed row, and again whenever it has risen. Levels only rise and have
   * few bits, so this ends after O(bits × citations) steps.
   */
  spread(passOn: (row: number, level: number) => void): void {
    while (this.#rowsToSpread.length > 0) {
      // In the order of the rows, which is that of their storage.
      const rows = Int32Array.from(this.#rowsToSpread).sort()
      this.#rowsToSpread.length = 0
      for (const [at, row] of rows.entries()) {
        if (row !== rows[at - 1]) passOn(row, this.#levels.get(row))
      }
    }
  }
}
