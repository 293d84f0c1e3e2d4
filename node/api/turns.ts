import { setImmediate } from 'node:timers/promises'

/** Lets the readers of long lists leave the node its turns: otherwise one would stop the node until its end. */
export class Turns {
  readonly #itemsPerTurn: number
  #asked = 0
  #turn = Promise.resolve()

  /** `itemsPerTurn`: what all readers together read in one turn of the event loop, some ms of work at most. */
  constructor(itemsPerTurn = 8) {
    this.#itemsPerTurn = itemsPerTurn
  }

  /** Resolves when the next item may be read: in the order of asking, whoever asks. */
  next(): Promise<void> {
    if (++this.#asked % this.#itemsPerTurn === 0) this.#turn = this.#turn.then(() => setImmediate())
    return this.#turn
  }

  /** Reads a page one row after the other: together they would hold the receipts of as many blocks at once. */
  async each<T, U>(rows: readonly T[], read: (row: T) => Promise<U>): Promise<U[]> {
    const items: U[] = []
    for (const row of rows) {
      await this.next()
      items.push(await read(row))
    }
    return items
  }
}
