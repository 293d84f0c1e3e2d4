/** Two attacks that recover search terms from the records that each of them matches. */

export interface PlainRecord {
  readonly id: number
  readonly terms: readonly string[]
}

/** What an observer has seen of one hidden term. */
export interface Observation {
  readonly count: number
  /** Empty if only the count is known. */
  readonly matches: ReadonlySet<number>
}

/** The attacker's guess for each observation, in the same order. */
export type Guesses = (string | undefined)[]

export function postingsOf(records: readonly PlainRecord[]): Map<string, Set<number>> {
  const postings = new Map<string, Set<number>>()
  for (const { id, terms } of records) {
    for (const term of terms) postings.set(term, (postings.get(term) ?? new Set()).add(id))
  }
  return postings
}

const shared = (a: ReadonlySet<number>, b: ReadonlySet<number>): number =>
  [...a].filter((id) => b.has(id)).length

/**
 * The count attack (Cash, Grubbs, Perry and Ristenpart, 2015). A term with a unique count is known
 * at once. Any other is narrowed down by how often it occurs together with the known ones.
 */
export function countAttack(seen: readonly Observation[], known: readonly PlainRecord[]): Guesses {
  const postings = postingsOf(known)
  const candidates = seen.map(({ count }) =>
    [...postings].filter(([, ids]) => ids.size === count).map(([term]) => term),
  )
  const guesses: Guesses = seen.map(() => undefined)
  for (;;) {
    const solved = candidates.findIndex((terms, i) => terms.length === 1 && !guesses[i])
    if (solved === -1) return guesses
    const term = (guesses[solved] = candidates[solved]![0]!)
    seen.forEach(({ matches }, i) => {
      if (guesses[i] !== undefined) return
      const together = shared(matches, seen[solved]!.matches)
      const fits = (other: string): boolean =>
        matches.size === 0 || shared(postings.get(other)!, postings.get(term)!) === together
      candidates[i] = candidates[i]!.filter((other) => other !== term && fits(other))
    })
  }
}

/** Record `i` has every term whose position, counted from 1, has bit `i` set. */
export function recordsToInject(vocabulary: readonly string[], firstId: number): PlainRecord[] {
  return Array.from({ length: Math.ceil(Math.log2(vocabulary.length + 1)) }, (_, bit) => ({
    id: firstId + bit,
    terms: vocabulary.filter((_, at) => ((at + 1) >> bit) % 2 === 1),
  }))
}

/**
 * The binary-search file-injection attack (Zhang, Katz and Papamanthou, 2016). The injected records
 * that a term matches spell its position.
 */
export function injectionAttack(
  seen: readonly Observation[],
  vocabulary: readonly string[],
  injected: readonly PlainRecord[],
): Guesses {
  return seen.map(({ matches }) => {
    const bits = injected.map(({ id }, bit) => (matches.has(id) ? 2 ** bit : 0))
    return vocabulary[bits.reduce((sum, each) => sum + each, 0) - 1]
  })
}
