/**
 * Finds signs that a person has several rows. Different people share quasi-identifiers too, so each
 * test asks whether rows agree far more often than chance would have it.
 */
import { NOBODY } from '../../../contracts/anonymization/kernel/index.ts'
import type { Column } from '../../../contracts/anonymization/kernel/index.ts'
import { DenseKeys } from '../../../contracts/anonymization/kernel/dense-keys.ts'

/** A column stays the same within people if this share of their further rows agrees in it. */
const AGREEMENT_MIN = 0.99
/** Columns in which any two rows agree more often than this are steady in any grouping. */
const MATCH_CHANCE_MAX = 0.8
/** Agreement that is likelier than this by chance is no sign. */
const CHANCE_MAX = 1e-4
/** Related columns make equal rows a few times more frequent than independent ones would. */
const EXCESS_MIN = 10
const SEX = /^(?:sex|gender)$/i
const DAY_MS = 86_400_000
const DATE = /^\d{4}-\d\d-\d\d$/

export interface Grouping {
  /** The group of each row, from 0, or `NOBODY`. */
  readonly groups: Int32Array
  readonly count: number
}

const pairsAmong = (count: number): number => (count * (count - 1)) / 2

function equalPairs(codes: Int32Array, distinct: number): number {
  const counts = new Int32Array(distinct)
  for (const code of codes) counts[code]!++
  return counts.reduce((sum, count) => sum + pairsAmong(count), 0)
}

/** The chance that two rows have the same value. */
const chanceOfMatch = ({ codes, values }: Column): number =>
  equalPairs(codes, values.length) / pairsAmong(codes.length)

/**
 * Whether the rows of each group agree in at least half of the quasi-identifiers, as one person's
 * do. `groups` may cover only the first rows.
 */
export function groupsLookLikePeople(groups: Int32Array, quasi: readonly Column[]): boolean {
  const firstRow = new Map<number, number>()
  const furtherRows: number[] = []
  for (const [row, group] of groups.entries()) {
    if (firstRow.has(group)) furtherRows.push(row)
    else if (group !== NOBODY) firstRow.set(group, row)
  }
  const varying = quasi.filter(({ values }) => values.length > 1)
  const steady = varying.filter(({ codes }) => {
    const agreeing = furtherRows.filter((row) => codes[row] === codes[firstRow.get(groups[row]!)!])
    return agreeing.length >= furtherRows.length * AGREEMENT_MIN
  })
  // A date of birth fixes the age, and a postal code the town, but neither fixes the sex.
  if (varying.some((column) => SEX.test(column.name) && !steady.includes(column))) return false
  const chance = steady.reduce((product, column) => product * chanceOfMatch(column), 1)
  const isTelling = chance < MATCH_CHANCE_MAX && chance ** furtherRows.length < CHANCE_MAX
  return steady.length * 2 >= varying.length && isTelling
}

/** Numbers the combinations of values that occur in these columns. */
export function combinationsOf(columns: readonly Column[], rowCount: number): Grouping {
  const groups = new Int32Array(rowCount)
  const dense = new DenseKeys(rowCount)
  const range = columns.reduce(
    (before, { codes, values }) => dense.append(groups, codes, before, values.length),
    1,
  )
  return { groups, count: dense.renumber(groups, rowCount, range) }
}

/**
 * Whether rows that agree in the other quasi-identifiers also agree in the most varied one, far
 * more often than any two rows do.
 */
export function rowsRepeatBeyondChance(quasi: readonly Column[], rowCount: number): boolean {
  if (rowCount < 2 || quasi.length === 0) return false
  const chances = quasi.map((column) => Math.min(chanceOfMatch(column), chanceOfSameDay(column)))
  const least = Math.min(...chances)
  const pairsEqualIn = (columns: readonly Column[]): number => {
    const { groups, count } = combinationsOf(columns, rowCount)
    return equalPairs(groups, count)
  }
  const finest = quasi[chances.indexOf(least)]!
  const others = quasi.filter((column) => column !== finest)
  const finestPairs = pairsEqualIn([finest])
  const implied = others.filter(
    (column) => pairsEqualIn([finest, column]) >= finestPairs * AGREEMENT_MIN,
  )
  // A column that leaves the sex open does not tell people apart. What it does fix is a coarser
  // form of it, as a year is of a date, and agreement in that is no surprise.
  const isShared = others.some((column) => SEX.test(column.name) && !implied.includes(column))
  const given = isShared ? others.filter((column) => !implied.includes(column)) : others
  const observed = pairsEqualIn(quasi)
  const expected = pairsEqualIn(given) * least
  // One or two equal pairs can always be chance.
  return observed > 2 && observed >= expected * EXCESS_MIN
}

/**
 * The chance that two people have the same date, or 1 if the column does not hold exact dates. In a
 * table of few people, the frequencies of the dates overstate it.
 */
function chanceOfSameDay({ values }: Column): number {
  const dates = values.filter((value) => DATE.test(value)).sort()
  const isRounded = new Set(dates.map((date) => date.slice(-2))).size < 3
  if (dates.length < values.length || isRounded) return 1
  const days = (Date.parse(dates.at(-1)!) - Date.parse(dates[0]!)) / DAY_MS
  return days > 0 ? 1 / days : 1
}
