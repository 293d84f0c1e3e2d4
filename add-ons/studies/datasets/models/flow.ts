/** Follows a site's patients from the cohort into one analysis, and adds up the flow of all sites. */
import type { PatientFlow, SubgroupRule } from '../../client/model-types.ts'
import type { Study } from '../../client/study-types.ts'
import { NO_MEASUREMENT } from '../columns.ts'
import { columnNames, type Analysis } from './analyses.ts'
import type { Channel, Exchange } from './channel.ts'
import type { Row, RowsByPatient } from './variables.ts'

/** One site's exact counts. */
export interface SiteFlow {
  readonly consenting: number
  readonly cohort: number
  readonly outsideSubgroup: number
  readonly incomplete: number
  /** In the order of the analysis's `mayBeMissing`. */
  readonly missing: readonly number[]
}

/** A site's cohort, whose rows have all the columns of the study. */
export interface SiteCohort {
  readonly consenting: number
  readonly rows: RowsByPatient
}

/** Keeps the patients who are in the analysis's subgroup, and have every value that it needs. */
export function selectEligible(
  study: Study,
  analysis: Analysis,
  { consenting, rows }: SiteCohort,
): { readonly eligible: RowsByPatient; readonly flow: SiteFlow } {
  const names = columnNames(study)
  const cell = (row: Row, column: string): string => row[names.indexOf(column)]!
  const lacks = (row: Row, column: string): boolean => cell(row, column) === NO_MEASUREMENT
  const inSubgroup = [...rows].filter(
    ([, row]) => !analysis.where.some((rule) => breaksRule(cell(row, rule.column), rule)),
  )
  const { mayBeMissing } = analysis
  const complete = inSubgroup.filter(([, row]) => !mayBeMissing.some((name) => lacks(row, name)))
  return {
    eligible: keepAnalysedColumns(study, analysis, new Map(complete)),
    flow: {
      consenting,
      cohort: rows.size,
      outsideSubgroup: rows.size - inSubgroup.length,
      incomplete: inSubgroup.length - complete.length,
      missing: mayBeMissing.map((name) => inSubgroup.filter(([, row]) => lacks(row, name)).length),
    },
  }
}

/** An empty cell breaks no rule, so that its patient counts as one who lacks a value. */
function breaksRule(
  cell: string,
  { min = -Infinity, max = Infinity, values }: SubgroupRule,
): boolean {
  if (cell === NO_MEASUREMENT) return false
  if (values !== undefined) return !values.includes(cell)
  return Number(cell) < min || Number(cell) > max
}

export function keepAnalysedColumns(
  study: Study,
  analysis: Analysis,
  rows: RowsByPatient,
): RowsByPatient {
  const positions = columnNames(analysis.study).map((name) => columnNames(study).indexOf(name))
  return new Map([...rows].map(([patient, row]) => [patient, positions.map((at) => row[at]!)]))
}

/**
 * Adds up the sites' flows, and rounds each count down to a multiple of k. There is no flow if a site
 * selected its rows under release 0.4, which did not count it.
 */
export function* sumFlows(
  channel: Channel,
  { study, where, mayBeMissing }: Analysis,
  own: SiteFlow | undefined,
  analysed: number,
): Exchange<PatientFlow | undefined> {
  const [sitesWithoutFlow] = yield* channel.sum([Number(own === undefined)])
  if (own === undefined || sitesWithoutFlow !== 0) return undefined
  const [consenting = 0, cohort = 0, outsideSubgroup = 0, incomplete = 0, ...missing] =
    yield* channel.sum([
      own.consenting,
      own.cohort,
      own.outsideSubgroup,
      own.incomplete,
      ...own.missing,
    ])
  const { k } = study.privacy
  const roundDown = (count: number): number => count - (count % k)
  return {
    roundedTo: k,
    consenting: roundDown(consenting),
    cohort: roundDown(cohort),
    ...(where.length > 0 && { outsideSubgroup: roundDown(outsideSubgroup) }),
    incomplete: roundDown(incomplete),
    missing: mayBeMissing.map((column, at) => ({ column, patients: roundDown(missing[at]!) })),
    withheld: roundDown(cohort - outsideSubgroup - incomplete - analysed),
  }
}
