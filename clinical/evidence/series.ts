/** What the shortlists of results and of medicines have in common. */

/** A series of like records of which only the newest are on the shortlist. */
export interface CutSeries<T> {
  /** If the summary shows one of these, later records do not replace earlier ones, as with cultures. */
  readonly oldestKept: readonly T[]
  /** Lists what must be chosen then. */
  readonly whole: () => readonly T[]
}

export interface Shortlist<T> {
  /** The records to open, apart from what they cite. */
  readonly kept: readonly T[]
  readonly cut: readonly CutSeries<T>[]
}

/** Groups the things that have one of the `count` greatest values by that value, greatest first. */
export function greatestGroups<T>(
  all: readonly T[],
  valueOf: (one: T) => number,
  count: number,
): T[][] {
  const groups: { value: number; members: T[] }[] = []
  for (const one of all) {
    const value = valueOf(one)
    let at = groups.length
    while (at > 0 && groups[at - 1]!.value < value) at--
    if (groups[at - 1]?.value === value) groups[at - 1]!.members.push(one)
    else if (at < count) {
      groups.splice(at, 0, { value, members: [one] })
      groups.length = Math.min(groups.length, count)
    }
  }
  return groups.map(({ members }) => members)
}

/** Returns a function that numbers texts, so that a key which is made of other keys stays short. */
export function numbering(): (text: string) => number {
  const numbers = new Map<string, number>()
  return (text) => {
    if (!numbers.has(text)) numbers.set(text, numbers.size)
    return numbers.get(text)!
  }
}
