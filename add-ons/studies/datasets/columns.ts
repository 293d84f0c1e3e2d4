/** The values that each kind of column can take. They are fixed before any record is read. */
import type { StudyColumn } from '../client/study-types.ts'

export type Measurement = Extract<StudyColumn, { kind: 'measurement' }>
export type Days = Extract<StudyColumn, { kind: 'days' }>

export const OTHER = 'other'
export const NO_CATEGORY = 'none'
export const NO_MEASUREMENT = ''
const AGE_TOP = 90

/** What an outsider may know of a person, and a table therefore generalises. */
export const isQuasiIdentifier = ({ kind }: StudyColumn): boolean =>
  kind === 'age' || kind === 'sex' || kind === 'region'

function band(years: number, starts: readonly number[]): string {
  const at = starts.findLastIndex((start) => start <= years)
  const next = starts[at + 1]
  return next === undefined ? `${starts[at]}+` : `${starts[at]}..${next - 1}`
}

const every = (width: number): number[] =>
  Array.from({ length: AGE_TOP / width + 1 }, (_, at) => at * width)

/** Each cut has few parts, because one small part blocks the whole cut. */
const AGE_LEVELS = [every(5), every(10), [0, 20, 30, 50, 70, 80], [0, 30, 50, 70], [0, 50]]

export const ageBand = (years: number): string => band(years, AGE_LEVELS[0]!)

/** For each value of a quasi-identifier: the value, its ever wider groups, and `*`. */
export function pathsOf(column: StudyColumn): string[][] {
  if (column.kind !== 'age') return valuesOf(column).map((value) => [value, '*'])
  return every(5).map((years) => [...AGE_LEVELS.map((starts) => band(years, starts)), '*'])
}

/** Decimal places of a measurement's values; 7 if there are more than six. */
export function placesOf({ min, max, step }: Measurement): number {
  const fits = (places: number): boolean =>
    [min, max, step].every((value) => Number(value.toFixed(places)) === value)
  return [0, 1, 2, 3, 4, 5, 6].find(fits) ?? 7
}

const stepsOf = ({ min, max, step }: Measurement): number => Math.round((max - min) / step)

/** Counts in whole units of the last decimal place, so that no value is `-0.0`. */
function textAt(column: Measurement, at: number): string {
  const places = placesOf(column)
  const units = (value: number): number => Math.round(value * 10 ** places)
  return ((units(column.min) + at * units(column.step)) / 10 ** places).toFixed(places)
}

export function measurementText(column: Measurement, value: number): string {
  // 6.85 is stored as a little less, and must still round up.
  const at = Math.round((value - column.min) / column.step + 1e-9)
  return textAt(column, Math.min(Math.max(at, 0), stepsOf(column)))
}

/**
 * An event is rounded up to a step, and a censoring down, so that each cell is true: the event had
 * happened by then, or had not. The plus sign is how survival analysis marks a censored time.
 */
export const daysText = ({ step }: Days, days: number, isEvent: boolean): string =>
  isEvent ? String(Math.ceil(days / step) * step) : `${Math.floor(days / step) * step}+`

export function valuesOf(column: StudyColumn): string[] {
  switch (column.kind) {
    case 'age':
      return every(5).map(ageBand)
    case 'sex':
      return ['female', 'male', OTHER]
    case 'region':
      return [...column.values, OTHER]
    case 'presence':
    case 'variant':
      return ['no', 'yes']
    case 'category':
      return [...column.categories.map(({ name }) => name), NO_CATEGORY]
    case 'measurement': {
      const values = Array.from({ length: stepsOf(column) + 1 }, (_, at) => textAt(column, at))
      return [NO_MEASUREMENT, ...values]
    }
    case 'days': {
      const { window, step } = column
      const days = Array.from({ length: window.to / step + 1 }, (_, at) => at * step)
      return [NO_MEASUREMENT, ...days.flatMap((each) => [`${each}`, `${each}+`])]
    }
  }
}

export const valueCount = (column: StudyColumn): number => valuesOf(column).length
