/** Reads what is needed to find a report by its filler's number in any chart. */
import { numbersOf } from './elements.ts'
import type { Resource } from './view.ts'

const NUMBERS_MAX = 8

export const fillerNumbersOf = (report: Resource): string[] =>
  numbersOf(report)
    .filter((number) => number.startsWith('FILL'))
    .slice(0, NUMBERS_MAX)

export const isVoidReport = ({ status }: Resource): boolean =>
  status === 'cancelled' || status === 'entered-in-error'
