// Compares the risk of re-identification before and after, and finds the columns that drive it.
import { allRows, sortRows } from '../../../contracts/anonymization/kernel/row-order.ts'
import type { SortKey } from '../../../contracts/anonymization/kernel/row-order.ts'
import { peopleByGroup } from '../../../contracts/anonymization/kernel/index.ts'
import type { Release } from '../../../contracts/anonymization/kernel/index.ts'
import type { Prepared } from '../../../contracts/anonymization/kernel/prepared.ts'

/** Shares are decimal texts, such as `0.0792`. A person's rows in one class count as one row. */
export interface RiskProfile {
  /** One divided by the size of the smallest class. */
  readonly highest: string
  /** Classes divided by rows. */
  readonly average: string
  /** The share of rows that are alone in their class, and of those in a class smaller than k. */
  readonly unique: string
  readonly belowK: string
  /** The average risk if a column were left out. The column that lowers it most comes first. */
  readonly drivers: readonly { readonly column: string; readonly averageWithout: string }[]
}

export const shareText = (part: number, whole: number): string =>
  (whole === 0 ? 0 : Math.min(1, part / whole)).toFixed(4)

/** `people`: those of each class, where they differ from its rows. */
export function riskAfter(
  { quasi, classSizes }: Release,
  k: number,
  people = classSizes,
): RiskProfile {
  const columns = quasi.map(({ name, codes, values }) => ({ name, codes, distinct: values.length }))
  return profile(columns, people, k, (count) => count)
}

/** Counts are rounded up to multiples of k, so that none describes fewer than k people. */
export function riskBefore({ quasi, rowCount, persons }: Prepared, k: number): RiskProfile {
  const columns = quasi.map(({ name, codes, texts }) => ({ name, codes, distinct: texts.length }))
  const weights = persons ? weighByPeople(columns, persons) : new Int32Array(rowCount).fill(1)
  return profile(columns, weights, k, (count) => Math.ceil(count / k) * k)
}

/** Lets the first row of each class stand for the people in it, and the other rows for nobody. */
function weighByPeople(columns: readonly SortKey[], persons: Int32Array): Int32Array {
  const none = { codes: new Int32Array(persons.length), distinct: 1 }
  const classes = columns.reduce((all, column) => combine(all, column), none)
  // Rows that name nobody are still somebody's.
  const people = peopleByGroup(persons, classes.codes, classes.distinct).map((count) => count || 1)
  return classes.codes.map((index) => {
    const weight = people[index]!
    people[index] = 0
    return weight
  })
}

/** Entry `i` of the columns stands for `weights[i]` rows. */
function profile(
  columns: readonly (SortKey & { readonly name: string })[],
  weights: Int32Array,
  k: number,
  blur: (count: number) => number,
): RiskProfile {
  const none = { codes: new Int32Array(weights.length), distinct: 1 }
  const before: SortKey[] = [none]
  for (const column of columns) before.push(combine(before.at(-1)!, column))
  const all = before.pop()!
  const sizes = new Int32Array(all.distinct)
  for (let i = 0; i < weights.length; i++) sizes[all.codes[i]!]! += weights[i]!
  const rowsBelow = (bound: number): number =>
    sizes.reduce((sum, size) => (size < bound ? sum + size : sum), 0)
  const rows = rowsBelow(Infinity)
  const share = (count: number): string => shareText(blur(count), rows)
  let after: SortKey = none
  const drivers = columns.toReversed().map((column) => {
    const classes = combine(before.pop()!, after).distinct
    after = combine(after, column)
    return { column: column.name, averageWithout: share(classes) }
  })
  return {
    highest: shareText(
      1,
      sizes.reduce((least, size) => Math.min(least, size), rows),
    ),
    average: share(all.distinct),
    unique: share(rowsBelow(2)),
    belowK: share(rowsBelow(k)),
    drivers: drivers.reverse().sort((a, b) => Number(a.averageWithout) - Number(b.averageWithout)),
  }
}

/** One code for each pair of codes that occurs. */
function combine(a: SortKey, b: SortKey): SortKey {
  const order = sortRows(allRows(a.codes.length), [a, b])
  const codes = new Int32Array(order.length)
  let distinct = 0
  let lastA = -1
  let lastB = -1
  for (let at = 0; at < order.length; at++) {
    const row = order[at]!
    if (a.codes[row] !== lastA || b.codes[row] !== lastB) distinct++
    lastA = a.codes[row]!
    lastB = b.codes[row]!
    codes[row] = distinct - 1
  }
  return { codes, distinct }
}
