import { modelColumn } from './check-release.ts'
import { ClassJudge, sensitiveColumn } from './privacy-models/class-test.ts'
import type { DatasetDefinition } from './definition.ts'
import type { SensitiveColumn } from './histogram.ts'
import type { Release } from './release.ts'

/** A release and what it was made by. */
export interface DefinedRelease { readonly release: Release; readonly definition: DatasetDefinition }
/** How many persons are in this class of the earlier release and in that of the later. */
export interface CommonPersons { readonly earlier: number; readonly later: number; readonly persons: number }

interface Side {
  readonly sizes: Int32Array
  /** Rows of some classes. */
  readonly rowsOf: (classes: readonly number[]) => number[]
  /** What both releases publish of a row. */
  readonly textOf: (row: number) => string
  /** How many rows of some classes have each text. */
  readonly countTexts: (classes: readonly number[]) => ReadonlyMap<string, number>
  /** Whether the policy could let `seen` and some `unseen` of the rows `among` stand as a class, as far as both releases publish what it speaks of. */
  readonly couldStand: (seen: readonly number[], among: readonly number[], unseen: number) => boolean
}

/** Those of `among` that vary `seen` most: again and again the value that has the fewest rows, or the fewest for what it has in the whole. */
function mostVaried(seen: readonly number[], among: readonly number[], count: number, { codes, totals }: SensitiveColumn, isRelative: boolean): number[] {
  const counts = new Map<number, number>()
  const add = (row: number): { row: number; nth: number; of: number } => {
    const code = codes[row]!
    const nth = (counts.get(code) ?? 0) + 1
    counts.set(code, nth)
    return { row, nth, of: isRelative ? totals[code]! : 1 }
  }
  seen.forEach(add)
  return among.map(add).sort((a, b) => a.nth * b.of - b.nth * a.of).slice(0, count).map(({ row }) => row)
}

function sideOf({ release, definition }: DefinedRelease, columns: readonly string[]): Side {
  const { classSizes: sizes, payload } = release
  const { presence: _presence, kMap: _kMap, ...policy } = definition.policy
  const published = payload.map((column) => modelColumn(column, definition))
  const judge = new ClassJudge(policy, published)
  const judged = judge.models.flatMap(({ attribute, isRelative }, i) => (columns.includes(attribute) ? [{ i, isRelative, column: sensitiveColumn(published.find(({ name }) => name === attribute)!) }] : []))
  const shared = columns.map((name) => payload.find((column) => column.name === name)!)
  const starts = new Int32Array(sizes.length)
  for (let index = 1; index < sizes.length; index++) starts[index] = starts[index - 1]! + sizes[index - 1]!
  const rowsOf = (classes: readonly number[]): number[] => classes.flatMap((index) => Array.from({ length: sizes[index]! }, (_, i) => starts[index]! + i))
  const textOf = (row: number): string => shared.map(({ values, codes }) => values[codes[row]!]!).join('\0')
  return {
    sizes, rowsOf, textOf,
    countTexts(classes) {
      const counts = new Map<string, number>()
      for (const text of rowsOf(classes).map(textOf)) counts.set(text, (counts.get(text) ?? 0) + 1)
      return counts
    },
    couldStand: (seen, among, unseen) => judged.every(({ i, column, isRelative }) => {
      const rows = Int32Array.from([...seen, ...(unseen > 0 ? mostVaried(seen, among, unseen, column, isRelative) : [])])
      judge.load(rows, 0, rows.length, 1)
      return judge.holds(i)
    }),
  }
}

/**
 * Whether some classes less `others`, texts of the other release, show who is not in both, and these could not stand as a class. Where an equal row came for one that went, nobody sees either: so many
 * persons are unseen among the rows that both have, and are taken to be as varied as these allow. One exchange thus hides one person, not the twenty beside it.
 */
function exposes(side: Side, classes: readonly number[], others: ReadonlyMap<string, number>, inBoth: number): boolean {
  const alone = classes.reduce((sum, index) => sum + side.sizes[index]!, 0) - inBoth
  if (alone === 0) return false
  const met = new Map<string, number>()
  const [left, cancelled]: [number[], number[]] = [[], []]
  for (const row of side.rowsOf(classes)) {
    const text = side.textOf(row)
    const nth = (met.get(text) ?? 0) + 1
    met.set(text, nth)
    if (nth > (others.get(text) ?? 0)) left.push(row)
    else cancelled.push(row)
  }
  return left.length > 0 && !side.couldStand(left, cancelled, alone - left.length)
}

/**
 * Whether subtracting two releases shows persons who left or joined a class and are more alike than the policy of the release that they are in allows a class to be: five newcomers, all with one
 * illness. `common` without zeros; the later release refines the earlier. O(rows · log rows).
 */
export function differenceExposes(common: readonly CommonPersons[], earlier: DefinedRelease, later: DefinedRelease): boolean {
  const columns = earlier.release.payload.map(({ name }) => name).filter((name) => later.release.payload.some((column) => column.name === name))
  const [before, after] = [sideOf(earlier, columns), sideOf(later, columns)]
  const parts = Map.groupBy(common, (each) => each.earlier)
  const sum = (some: readonly CommonPersons[]): number => some.reduce((all, { persons }) => all + persons, 0)
  return [...parts].some(([index, all]) => {
    const became = all.map((each) => each.later)
    if (exposes(before, [index], after.countTexts(became), sum(all))) return true
    // Counted once for all parts: there may be as many as the class has persons.
    const was = before.countTexts([index])
    // Who joined is seen in what an earlier class has become, and in each part of it.
    return exposes(after, became, was, sum(all)) || (all.length > 1 && all.some(({ later: part, persons }) => exposes(after, [part], was, persons)))
  })
}
