/** Tells a steward how exposed the institution's patients would be, and what deserves a look. */
import type { Study, StudyRisk } from '../client/study-types.ts'
import { isQuasiIdentifier, NO_MEASUREMENT } from './columns.ts'

/** Above this, one week's noise no longer hides a person well. */
const EPSILON_HIGH = 2
const K_LOW = 5

function classSizes(rows: readonly (readonly string[])[], columns: readonly number[]): number[] {
  const groups = Map.groupBy(rows, (row) => JSON.stringify(columns.map((at) => row[at])))
  return [...groups.values()].map(({ length }) => length)
}

export function riskOf(
  study: Study,
  consenting: number,
  rows: readonly (readonly string[])[],
): StudyRisk {
  const quasi = study.columns.flatMap((column, at) => (isQuasiIdentifier(column) ? [at] : []))
  const sizes = classSizes(rows, quasi)
  const averageOf = (classes: readonly number[]): number => classes.length / (rows.length || 1)
  const drivers = quasi.map((at) => ({
    column: study.columns[at]!.name,
    averageWithout: averageOf(classSizes(rows, quasi.toSpliced(quasi.indexOf(at), 1))),
  }))
  return {
    consenting,
    cohort: rows.length,
    unique: sizes.filter((size) => size === 1).length,
    before: {
      highest: sizes.reduce((most, size) => Math.max(most, 1 / size), 0),
      average: averageOf(sizes),
    },
    ...(study.series === undefined && { after: { highest: 1 / study.privacy.k } }),
    drivers: drivers.toSorted((a, b) => a.averageWithout - b.averageWithout),
    warnings: [...warningsOf(study, rows.length), ...emptyColumns(study, rows)],
  }
}

const emptyColumns = ({ columns }: Study, rows: readonly (readonly string[])[]): string[] =>
  columns.flatMap((column, at) =>
    column.kind === 'measurement' &&
    rows.length > 0 &&
    rows.every((row) => row[at] === NO_MEASUREMENT)
      ? [`None of your patients has a value for ${column.name} in the unit ${column.unit}.`]
      : [],
  )

function warningsOf({ privacy, series, sites, columns }: Study, cohort: number): string[] {
  const { k, l, siteFloor, overlaps, confidentiality } = privacy
  const needed = sites.length > 1 ? siteFloor : k
  const has = (...kinds: string[]): boolean => columns.some(({ kind }) => kinds.includes(kind))
  const ofTable: [boolean, string][] = [
    [cohort < needed, `Fewer than ${needed} of your patients fit, so the study would fail.`],
    [k < K_LOW, `A group may have as few as ${k} rows.`],
    [
      l === undefined && has('presence', 'category', 'measurement', 'days'),
      'Everyone in a group may have the same value, which would reveal it.',
    ],
    [has('measurement'), "Someone who knows a patient's measurement may find that patient's row."],
    [has('days'), "Someone who knows the dates of a patient's events may find that patient's row."],
    [
      overlaps > 0,
      `Up to ${overlaps} times, a table may single out fewer than ${k} people when compared with an earlier one. One withdrawal is enough for that.`,
    ],
  ]
  const ofSeries: [boolean, string][] = [
    [(series?.epsilon ?? 0) > EPSILON_HIGH, `An epsilon of ${series?.epsilon} adds little noise.`],
  ]
  const all: [boolean, string][] = [
    ...(series === undefined ? ofTable : ofSeries),
    [confidentiality !== 'N', 'It reads sensitive records of patients whose consent covers them.'],
  ]
  return all.flatMap(([applies, warning]) => (applies ? [warning] : []))
}
