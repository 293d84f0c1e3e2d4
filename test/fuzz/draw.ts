// Seeded choices. Each step of a run has its own source, so removing a step changes no other.
import { createHash } from 'node:crypto'

/** Thrown when a move needs something that the run does not have yet. The step is then skipped. */
export const NOTHING = Symbol('nothing to pick from')

function mix(value) {
  value = Math.imul(value ^ (value >>> 16), 0x21f0aaad)
  value = Math.imul(value ^ (value >>> 15), 0x735a2d97)
  return (value ^ (value >>> 15)) >>> 0
}

function hashOf(text, start) {
  let value = start
  for (let i = 0; i < text.length; i++) value = Math.imul(value ^ text.charCodeAt(i), 0x01000193)
  return mix(value)
}

export class Draw {
  #label
  #state

  constructor(label) {
    this.#label = label
    this.#state = hashOf(label, 0x811c9dc5)
  }

  #next() {
    this.#state = (this.#state + 0x9e3779b9) >>> 0
    return mix(this.#state)
  }

  below(limit) {
    return Math.floor((this.#next() / 2 ** 32) * limit)
  }

  chance(share) {
    return this.#next() / 2 ** 32 < share
  }

  bytes(length = 32) {
    const hash = createHash('shake256', { outputLength: length })
    return new Uint8Array(hash.update(`${this.#label} ${this.#next()}`).digest())
  }

  of(...values) {
    return values[this.below(values.length)]
  }

  /**
   * One of the things that a run has made. It takes the highest hash of the names (rendezvous
   * hashing), so the choice stays the same when shrinking removes other things.
   */
  pick(things, weightOf = () => 1) {
    const salt = this.#next()
    let best
    let bestScore = -Infinity
    for (const thing of things) {
      const uniform = (hashOf(thing.name ?? String(thing), salt) + 1) / (2 ** 32 + 1)
      const score = Math.log(uniform) / weightOf(thing)
      if (score <= bestScore) continue
      best = thing
      bestScore = score
    }
    if (best === undefined) throw NOTHING
    return best
  }

  /** Usually a thing that fits, so that calls get past their first check. */
  prefer(things, fits) {
    const fitting = things.filter(fits)
    return this.pick(this.chance(0.92) && fitting.length > 0 ? fitting : things)
  }

  some(values, share = 0.5) {
    return values.filter(() => this.chance(share))
  }

  /** `make()` with this chance, and otherwise `usual`. */
  rarely(share, make, usual) {
    return this.chance(share) ? make() : usual
  }
}

export const times = (length, make) => Array.from({ length }, (_, i) => make(i))
