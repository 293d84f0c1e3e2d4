/** Turns a study's rows into the numbers of a model. */
import { SITE } from '../../client/site-names.ts'
import type { Study, StudyColumn } from '../../client/study-types.ts'
import { NO_MEASUREMENT, OTHER, valuesOf } from '../columns.ts'
import type { Vector } from './matrix.ts'

export type Row = readonly string[]
/** By the patient's account, in hex. */
export type RowsByPatient = ReadonlyMap<string, Row>

/** A numeric column, or one value of a categorical column as 0 and 1. */
export interface Variable {
  readonly name: string
  readonly column: string
  readonly level?: string
  /** The distance between its public bounds. */
  readonly range: number
  /** One for each of this site's patients. */
  readonly values: Vector
}

const AGE_RANGE = 130
/** The level of an outcome that counts as the event. */
export const EVENT = 'yes'

export const isFew = (count: number, k: number): boolean => count > 0 && count < k
export const isComplete = (row: Row): boolean => !row.includes(NO_MEASUREMENT)
export const isLevel = ({ level }: Variable): boolean => level !== undefined

/**
 * A category gives one variable for each level, the reference first. A `days` column gives its
 * number, and two levels that say whether the event happened.
 */
function variablesOfColumn(
  column: StudyColumn,
  cells: Row,
  reference: string | undefined,
): Variable[] {
  const { name } = column
  const numeric = (range: number): Variable => ({
    name,
    column: name,
    range,
    values: cells.map((cell) => Number.parseFloat(cell)),
  })
  const indicator = (level: string, has: (cell: string) => boolean): Variable => ({
    name: `${name}=${level}`,
    column: name,
    level,
    range: 1,
    values: cells.map((cell) => Number(has(cell))),
  })
  switch (column.kind) {
    case 'age':
      return [numeric(AGE_RANGE)]
    case 'measurement':
      return [numeric(column.max - column.min)]
    case 'days':
      return [
        numeric(column.window.to),
        indicator('no', (cell) => cell.endsWith('+')),
        indicator(EVENT, (cell) => !cell.endsWith('+')),
      ]
    default:
      return valuesOf(column)
        .toSorted((a, b) => Number(b === reference) - Number(a === reference))
        .map((level) => indicator(level, (cell) => cell === level))
  }
}

/** The list depends on the study alone, so it is the same at every site. `rows` are complete. */
export const variablesOf = (study: Study, rows: readonly Row[]): Variable[] =>
  study.columns.flatMap((column, at) => {
    const cells = rows.map((row) => row[at]!)
    return variablesOfColumn(column, cells, namedReference(study, column.name))
  })

/** The reference category that the study names for a covariate. */
export function namedReference({ model }: Study, column: string): string | undefined {
  const { outcome, references = {} } = model!
  return column !== outcome && Object.hasOwn(references, column) ? references[column] : undefined
}

/** With `siteIntercepts`, the site is one more category. `member` is the site that has the rows. */
export function siteVariables(study: Study, member: number, rows: readonly Row[]): Variable[] {
  if (study.model!.siteIntercepts !== true) return []
  return study.sites.map((site) => ({
    name: `${SITE}=${site}`,
    column: SITE,
    level: String(site),
    range: 1,
    values: rows.map(() => Number(site === member)),
  }))
}

/** Lists each patient's values. The variables must have been made from these rows. */
export const valuesByPatient = (
  rows: RowsByPatient,
  variables: readonly Variable[],
): Map<string, Vector> =>
  new Map(
    [...rows.keys()].map((patient, at) => [patient, variables.map(({ values }) => values[at]!)]),
  )

const isOtherSex = ({ columns }: Study, cell: string, at: number): boolean =>
  columns[at]!.kind === 'sex' && cell === OTHER

export const countOtherSex = (study: Study, rows: readonly Row[]): number =>
  rows.filter((row) => row.some((cell, at) => isOtherSex(study, cell, at))).length

/**
 * Counts the patients of other or unknown sex as female if they are fewer than k, because no
 * criterion can remove them. `others` is their number at all sites, where that is known.
 */
export function foldRareSex(
  study: Study,
  rows: readonly Row[],
  others: number = countOtherSex(study, rows),
): readonly Row[] {
  if (others >= study.privacy.k) return rows
  return rows.map((row) => row.map((cell, at) => (isOtherSex(study, cell, at) ? 'female' : cell)))
}

/** The variables that get a coefficient: all but the outcome and each column's first level. */
export const covariatesOf = <V extends Variable>({ model }: Study, variables: readonly V[]): V[] =>
  variables.filter(
    (each, at) =>
      each.column !== model!.outcome &&
      (!isLevel(each) || variables[at - 1]?.column === each.column),
  )

/** The outcome's number for a linear model, and its event for the others. */
export const outcomeOf = <V extends Variable>({ model }: Study, variables: readonly V[]): V =>
  variables.findLast(({ column }) => column === model!.outcome)!

/**
 * For a Cox model, the site's patients who are in a risk set. A patient who is censored before
 * the site's first event is in none, and has no effect on the coefficients.
 */
export function patientsAtRisk(study: Study, rows: RowsByPatient): Set<string> | undefined {
  if (study.model!.kind !== 'cox') return undefined
  const variables = variablesOf(study, [...rows.values()])
  const events = outcomeOf(study, variables)
  const days = variables.find(({ column }) => column === events.column)!.values
  const first = days
    .filter((_, at) => events.values[at] === 1)
    .reduce((a, b) => Math.min(a, b), Infinity)
  return new Set([...rows.keys()].filter((_, at) => days[at]! >= first))
}

/** With the intercept. By default, it assumes that every level has patients. */
export const parameterCount = (
  study: Study,
  variables: readonly Variable[] = [...variablesOf(study, []), ...siteVariables(study, 0, [])],
): number => covariatesOf(study, variables).length + (study.model!.kind === 'cox' ? 0 : 1)
