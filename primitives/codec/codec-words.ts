import { asciiBytes, readAscii, readWord } from './codec-read.ts'
import type { Miss } from './codec-read.ts'
import type { Cursor } from './codec-types.ts'

const WORDS_MAX = 16

/** The texts that last fitted a rule. Names of contracts, calls and events come again and again: known ones are neither put together nor tested anew. No verdict depends on what is known. */
export class RecentWords {
  readonly #rule: (text: string) => boolean
  readonly #texts: string[] = []
  readonly #ascii: (Uint8Array | undefined)[] = []
  #next = 0

  constructor(rule: (text: string) => boolean) {
    this.#rule = rule
  }

  /** As `readAscii`. */
  read(cursor: Cursor): string | Miss {
    const { at } = cursor
    const known = readWord(cursor, this.#ascii)
    if (known !== -1) return this.#texts[known]!
    cursor.at = at
    return readAscii(cursor)
  }

  fits(value: unknown): boolean {
    if (typeof value !== 'string') return false
    if (this.#texts.includes(value)) return true
    if (!this.#rule(value)) return false
    this.#texts[this.#next] = value
    this.#ascii[this.#next] = asciiBytes(value)
    this.#next = (this.#next + 1) % WORDS_MAX
    return true
  }
}
