// Makes the unique words that cases plant, and finds them again in answers and stores.
import { hash } from 'node:crypto'

/** Without vowels, no word can be one that the labeller takes for sensitive. */
const LETTERS = 'bcdfghjklmnpqrst'
const WORD = new RegExp(`zqx[${LETTERS}]{12}`, 'gi')
const ID = /^[\da-f]+$/

export function wordOf(...parts: (string | number)[]): string {
  const digest = hash('sha256', parts.join(' '), 'buffer').subarray(0, 12)
  return `zqx${Array.from(digest, (byte) => LETTERS[byte % 16]).join('')}`
}

/** Also looks inside base64, to any depth: an attachment can be a message that embeds a PDF. */
export function wordsIn(content: string | Uint8Array): Set<string> {
  const text = typeof content === 'string' ? content : Buffer.from(content).toString('latin1')
  const words = new Set(text.match(WORD)?.map((word) => word.toLowerCase()))
  for (const run of text.match(/[\w+/-]{20,}/g) ?? []) {
    // In a binary format, the bytes before the encoded text may look like a part of it.
    for (const start of ID.test(run) ? [] : [0, 1, 2, 3])
      for (const word of wordsIn(Buffer.from(run.slice(start), 'base64'))) words.add(word)
  }
  return words
}

/** The places where each word was found. */
export class Sightings {
  readonly #places = new Map<string, Set<string>>()

  add(place: string, content: string | Uint8Array): this {
    for (const word of wordsIn(content))
      this.#places.set(word, (this.#places.get(word) ?? new Set<string>()).add(place))
    return this
  }

  placesOf(word: string): string[] {
    return [...(this.#places.get(word) ?? [])]
  }
}
