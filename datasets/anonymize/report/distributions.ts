// The distribution of each quasi-identifier in a release, and beside it that of the original.
import type { CodedColumn } from '../../../contracts/anonymization/kernel/coding.ts'
import { cellText, peopleByOuterRank } from '../../../contracts/anonymization/kernel/index.ts'
import type { Release } from '../../../contracts/anonymization/kernel/index.ts'
import type { Prepared } from '../../../contracts/anonymization/kernel/prepared.ts'
import { classSpans } from '../../../contracts/anonymization/kernel/query-error.ts'
import { shareText } from './risk.ts'

export interface Distribution {
  readonly column: string
  /** Shares of the rows. `before` is absent without the original. */
  readonly bins: readonly {
    readonly label: string
    readonly before?: string
    readonly after: string
  }[]
}

const BINS_MAX = 10
const EMPTY = '(empty)'
const OTHERS = 'all other values'

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0)

/** The most frequent cells of each column, as they are published. */
export function releasedDistributions({ quasi, classSizes, rowCount }: Release): Distribution[] {
  return quasi.map(({ name, values, codes }) => {
    const rows = values.map(() => 0)
    for (const [index, code] of codes.entries()) rows[code]! += classSizes[index]!
    const bins = valueBins(values.map(cellText), rows, 1).map(({ label, ranks }) => ({
      label,
      after: shareText(sum(ranks.map((rank) => rows[rank]!)), rowCount),
    }))
    return { column: name, bins }
  })
}

/**
 * Each bin has the rows of at least k people, and their count is rounded to a multiple of k. The rows
 * of a class are spread evenly over the original values that its cell covers.
 */
export function comparedDistributions(original: Prepared, release: Release): Distribution[] {
  const { k } = original.definition.policy
  const spans = classSpans(original, original.definition, release)
  return original.quasi.map((column, q) => {
    const rows = column.texts.map(() => 0)
    for (const rank of column.codes) rows[rank]!++
    const spread = spreadRows(rows, spans[q]!, release.classSizes)
    // Everybody counts for one value only, so a bin has at least as many people as its values add up to.
    const people = original.persons
      ? [...peopleByOuterRank(original.persons, column.codes, rows.length, 'lowest')]
      : rows
    const bins =
      column.type === 'categorical'
        ? valueBins(column.texts, rows, k, people)
        : bandBins(column, rows, k, people)
    const counts = bins.map(
      ({ ranks }) => Math.round(sum(ranks.map((rank) => rows[rank]!)) / k) * k,
    )
    return {
      column: column.name,
      bins: bins.map(({ label, ranks }, at) => ({
        label,
        before: shareText(counts[at]!, sum(counts)),
        after: shareText(Math.round(sum(ranks.map((rank) => spread[rank]!))), release.rowCount),
      })),
    }
  })
}

function spreadRows(
  rows: readonly number[],
  { low, high, sets }: ReturnType<typeof classSpans>[number],
  classSizes: Int32Array,
): number[] {
  const usedBelow = [0]
  for (const count of rows) usedBelow.push(usedBelow.at(-1)! + Number(count > 0))
  const changes = usedBelow.map(() => 0)
  const add = (from: number, to: number, each: number): void => {
    changes[from]! += each
    changes[to + 1]! -= each
  }
  for (const [index, size] of classSizes.entries()) {
    const from = low[index]!
    const to = high[index]!
    const set = sets[index]
    if (set === undefined) add(from, to, size / (usedBelow[to + 1]! - usedBelow[from]!))
    else for (const rank of set) add(rank, rank, size / set.length)
  }
  let level = 0
  return rows.map((count, rank) => Math.max(0, (level += changes[rank]!)) * Number(count > 0))
}

interface Bin {
  readonly label: string
  readonly ranks: readonly number[]
}

/** The most frequent values, and one bin for the others. Each has at least `least` people. */
function valueBins(
  texts: readonly string[],
  rows: readonly number[],
  least: number,
  people = rows,
): Bin[] {
  const ranks = [...rows.keys()].filter((r) => rows[r]! > 0).sort((a, b) => people[b]! - people[a]!)
  let named = Math.min(BINS_MAX, ranks.filter((rank) => people[rank]! >= least).length)
  const hasRest = named < ranks.length
  if (hasRest && sum(ranks.slice(named).map((rank) => people[rank]!)) < least) named--
  return [
    ...ranks.slice(0, named).map((rank) => ({ label: texts[rank]! || EMPTY, ranks: [rank] })),
    ...(hasRest ? [{ label: named > 0 ? OTHERS : 'all values', ranks: ranks.slice(named) }] : []),
  ]
}

/** Bands with round bounds and at least k people. The outer ones are open, to hide the extremes. */
function bandBins(
  column: CodedColumn,
  rows: readonly number[],
  k: number,
  people: readonly number[],
): Bin[] {
  if (column.texts[0] === '' && rows[0]! > 0) {
    const gaps = people[0]! >= k ? [{ label: EMPTY, ranks: [0] }] : []
    return [...bandBins(column, rows.with(0, 0), k, people.with(0, 0)), ...gaps]
  }
  const { type, texts } = column
  const values = texts.map((text) =>
    type === 'date' ? Number(text.slice(0, 4)) * 12 + Number(text.slice(5, 7)) - 1 : Number(text),
  )
  const ranks = [...rows.keys()].filter((rank) => rows[rank]! > 0)
  // A hierarchy may have leaves such as `90+` in a column of numbers.
  if (ranks.some((rank) => Number.isNaN(values[rank]))) return valueBins(texts, rows, k, people)
  ranks.sort((a, b) => values[a]! - values[b]!)
  const kthValue = (list: readonly number[], seen = 0): number =>
    values[list.find((rank) => (seen += people[rank]!) >= k)!]!
  const step = stepFor(type, (kthValue(ranks.toReversed()) - kthValue(ranks)) / BINS_MAX)
  const bands: { readonly band: number; readonly ranks: number[] }[] = []
  let left = sum(people)
  let inBand = Infinity
  let last = Number.NaN
  for (const rank of ranks) {
    const band = Math.floor(values[rank]! / step + 1e-9)
    if (bands.length === 0 || (band !== last && inBand >= k && left >= k)) {
      bands.push({ band, ranks: [] })
      inBand = 0
    }
    bands.at(-1)!.ranks.push(rank)
    ;[left, inBand, last] = [left - people[rank]!, inBand + people[rank]!, band]
  }
  const bounds = bands.map(({ band }) => boundText(type, band * step))
  const under = type === 'date' ? 'before' : 'under'
  return bands.map(({ ranks: members }, at) => {
    const from = at > 0 && `from ${bounds[at]}`
    const to = bounds[at + 1] && `${under} ${bounds[at + 1]}`
    return { label: [from, to].filter(Boolean).join(', ') || 'all values', ranks: members }
  })
}

/** The least round step of at least `least`. Dates count in months. */
function stepFor(type: CodedColumn['type'], least: number): number {
  if (type === 'date')
    return [1, 3, 6].find((step) => step >= least) ?? 12 * stepFor('integer', least / 12)
  if (least <= 0 || (type === 'integer' && least <= 1)) return 1
  const power = 10 ** Math.floor(Math.log10(least))
  return power * ([1, 2, 5].find((factor) => factor * power >= least) ?? 10)
}

function boundText(type: CodedColumn['type'], value: number): string {
  if (type !== 'date') return String(Number(value.toPrecision(15)))
  return `${Math.floor(value / 12)}-${String((value % 12) + 1).padStart(2, '0')}`
}
