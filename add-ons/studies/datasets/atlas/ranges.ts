/** Translates ATLAS's ranges of numbers, ages and dates, and its windows. */
import { maybeDayNumber } from '../../../../primitives/calendar.ts'
import { dayText } from '../days.ts'
import type { Fields } from './fields.ts'

const AGE_MAX = 130

type Bounds = Partial<Record<'min' | 'max' | 'above' | 'below', number | undefined>>

export function numberRange(
  range: Fields,
  read = (key: string): number | undefined => range.number(key),
): Bounds {
  range.require('Op', 'Value')
  const operator = range.choice('Op', ['lt', 'lte', 'eq', 'gte', 'gt', 'bt'])
  const value = read('Value')
  if (operator === 'bt') {
    range.require('Extent')
    return { min: value, max: read('Extent') }
  }
  // ATLAS keeps the second number after the operator was changed from "between".
  range.skip('Extent')
  if (operator === undefined || operator === 'eq') return { min: value, max: value }
  return { [{ lt: 'below', lte: 'max', gte: 'min', gt: 'above' }[operator]]: value }
}

const inclusive = ({ min, max, above, below }: Bounds): Bounds => ({
  min: above === undefined ? min : above + 1,
  max: below === undefined ? max : below - 1,
})

/** ATLAS subtracts the year of birth from the year of the event. */
export function ageRange(range: Fields): object {
  const { min, max } = inclusive(numberRange(range, (key) => range.integer(key, 0)))
  return { min, max: max && Math.min(max, AGE_MAX), by: 'year' }
}

export function dateRange(range: Fields): object {
  const readDay = (key: string): number | undefined => {
    const written = range.text(key)?.replaceAll(/-(?=\d(?!\d))/g, '-0')
    if (written === undefined) return undefined
    return maybeDayNumber(written) ?? range.refuse(`${key} must be a day in the form YYYY-MM-DD`)
  }
  const { min, max } = inclusive(numberRange(range, readDay))
  return {
    ...(min !== undefined && { since: dayText(min) }),
    ...(max !== undefined && { until: dayText(max) }),
  }
}

/** The fields `window` and `timing`, from a criterion's `StartWindow` and `EndWindow`. */
export function windowsOf(criterion: Fields): object {
  // Every event lies in the one observation period, so this flag matters only for an open side.
  const ignoresObservation = criterion.flag('IgnoreObservationPeriod')
  const dayOf = (side: Fields, outwards: number): number | undefined => {
    side.require('Coeff')
    const sign = side.choice('Coeff', [-1, 1]) ?? outwards
    const days = side.integer('Days')
    if (days !== undefined) return sign * days || 0
    if (sign === outwards || ignoresObservation) return undefined
    return side.refuse('a window at the edge of the observation period cannot be translated')
  }
  criterion.require('StartWindow')
  const windows = ['StartWindow', 'EndWindow']
    .map((key) =>
      criterion.object(key, (window) => {
        window.require('Start', 'End')
        return {
          of: (window.flag('UseEventEnd') ?? key === 'EndWindow') ? 'end' : undefined,
          from: window.object('Start', (side) => dayOf(side, -1)),
          to: window.object('End', (side) => dayOf(side, 1)),
          anchor: window.flag('UseIndexEnd') ? 'end' : undefined,
        }
      }),
    )
    .filter((each) => (each?.from ?? each?.to) !== undefined)
  const window = windows.find((each) => !each?.of && !each?.anchor)
  const timing = windows.filter((each) => each !== window)
  return { window, ...(timing.length > 0 && { timing }) }
}
