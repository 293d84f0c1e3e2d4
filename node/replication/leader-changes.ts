import type { SoftState } from '../../consensus/core/effects.ts'

/** Counts how often this node saw a leader follow upon another. One election shows as several changes of role, leader and term; a leader that lost its office and won it again counts, for that is no steadier. */
export class LeaderChanges {
  #term: number | undefined
  #count = 0

  get count(): number { return this.#count }

  see({ leader, term }: Pick<SoftState, 'leader' | 'term'>): void {
    if (leader === 0 || term === this.#term) return
    if (this.#term !== undefined) this.#count++
    this.#term = term
  }
}
