/** Writes a resource without what tells one occurrence of a test or a drug from the next. */

/** The elements that say nothing about what a record is of, or whether it holds. */
const IGNORED = new Set(
  `id identifier reference _display div encounter performer resultsInterpreter
  basedOn`.split(/\s+/),
)
export const DAY_LENGTH = 10
const DATE = /^\d{4}-\d\d-\d\d(?:T[\d:.+Z-]+)?$/

/** Writes JSON without ids and times. */
export const shapeOf = (json: unknown, form: 'with numbers' | 'without numbers'): string =>
  JSON.stringify(json, (key, value: unknown) => {
    if (typeof value === 'number' && form === 'without numbers') return 0
    if (typeof value === 'string' && key !== 'code' && DATE.test(value))
      return value.length > DAY_LENGTH ? 'time' : 'day'
    // Whom a result is about is part of its test.
    if (key === 'focus' || key === 'subject') return JSON.stringify(value)
    return IGNORED.has(key) ? undefined : value
  })
