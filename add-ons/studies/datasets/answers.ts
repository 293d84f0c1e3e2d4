/** Three-valued logic, for questions that a chart may leave open. */
import { isWithin, mayBeWithin, type Span } from './days.ts'

/** Undefined if the answer depends on something that a record does not give, such as its day. */
export type Answer = boolean | undefined

/** Asks no further question once one is answered with no. */
export function every<T>(items: readonly T[], ask: (item: T) => Answer): Answer {
  let result: Answer = true
  for (const item of items) {
    const answer = ask(item)
    if (answer === false) return false
    if (answer === undefined) result = undefined
  }
  return result
}

export const not = (answer: Answer): Answer => (answer === undefined ? undefined : !answer)

/** Asks no further question once one is answered with yes. */
export const some = <T>(items: readonly T[], ask: (item: T) => Answer): Answer =>
  not(every(items, (item) => not(ask(item))))

export const both = (a: Answer, b: Answer): Answer => (b === false ? false : a && b)

/** Whether a day or a count, of which only the range is known, lies within the bounds. */
export const liesIn = (range: Span, bounds: Span): Answer =>
  isWithin(range, bounds) || (mayBeWithin(range, bounds) ? undefined : false)
