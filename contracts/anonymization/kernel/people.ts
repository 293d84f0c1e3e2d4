// Counts different people among rows, for tables in which a person can have several.

/** The person of a row that names none. It could be anybody's row, so it adds nobody to a count. */
export const NOBODY = -1

/** Counts the different people among the rows that it is given. It is reused from class to class. */
export class PersonCounter {
  count = 0
  private readonly persons: Int32Array
  /** For each person, the round in which she was last counted. */
  private readonly countedIn: Int32Array
  private round = 1

  constructor(persons: Int32Array) {
    this.persons = persons
    this.countedIn = new Int32Array(persons.reduce((most, each) => Math.max(most, each + 1), 0))
  }

  clear(): void {
    this.count = 0
    this.round++
  }

  add(row: number): void {
    const person = this.persons[row]!
    if (person === NOBODY || this.countedIn[person] === this.round) return
    this.countedIn[person] = this.round
    this.count++
  }
}

export function countPeople(persons: Int32Array): number {
  const counter = new PersonCounter(persons)
  for (let row = 0; row < persons.length; row++) counter.add(row)
  return counter.count
}

/** The different people in each of `count` groups. A row of a negative group is in none. */
export function peopleByGroup(persons: Int32Array, groupOf: Int32Array, count: number): Int32Array {
  const firstRow = new Int32Array(count).fill(-1)
  const nextRow = new Int32Array(groupOf.length)
  for (let row = 0; row < groupOf.length; row++) {
    const group = groupOf[row]!
    if (group < 0) continue
    nextRow[row] = firstRow[group]!
    firstRow[group] = row
  }
  const counter = new PersonCounter(persons)
  return firstRow.map((first) => {
    counter.clear()
    for (let row = first; row >= 0; row = nextRow[row]!) counter.add(row)
    return counter.count
  })
}

/** The people of each rank, where everybody counts once: at her lowest or at her highest rank. */
export function peopleByOuterRank(
  persons: Int32Array,
  ranks: Int32Array,
  count: number,
  side: 'lowest' | 'highest',
): Int32Array {
  const choose = side === 'lowest' ? Math.min : Math.max
  const rankOf = new Map<number, number>()
  for (const [row, person] of persons.entries()) {
    if (person !== NOBODY)
      rankOf.set(person, choose(ranks[row]!, rankOf.get(person) ?? ranks[row]!))
  }
  const people = new Int32Array(count)
  for (const rank of rankOf.values()) people[rank]!++
  return people
}

/**
 * For each `end` from 0 to the number of rows, the latest `start` such that the rows from `start` up
 * to, not including, `end` hold k people. It is negative if there is none.
 */
export function latestStarts(persons: Int32Array, k: number): Int32Array {
  const starts = new Int32Array(persons.length + 1).fill(-1)
  const lastRow = new Map<number, number>()
  let start = 0
  for (const [row, person] of persons.entries()) {
    if (person !== NOBODY) lastRow.set(person, row)
    // Only a person's last row is needed, and only the last k people.
    for (; start <= row; start++) {
      const isLastRow = lastRow.get(persons[start]!) === start
      if (isLastRow && lastRow.size <= k) break
      if (isLastRow) lastRow.delete(persons[start]!)
    }
    if (lastRow.size === k) starts[row + 1] = start
  }
  return starts
}
