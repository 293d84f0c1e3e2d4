/** Recognises columns of dates that the screening of single cells cannot, such as `12/19`. */

const MONTH_NAME =
  '(?:jan(?:uary)?|feb(?:ruary)?|mar(?:ch)?|apr(?:il)?|may|june?|july?|aug(?:ust)?|' +
  'sept?(?:ember)?|oct(?:ober)?|nov(?:ember)?|dec(?:ember)?)'
const MONTH = '(?:0?[1-9]|1[0-2])'
const DAY = '(?:0?[1-9]|[12]\\d|3[01])'
const MM = '(?:0[1-9]|1[0-2])'
const DD = '(?:0[1-9]|[12]\\d|3[01])'
const YEAR = '(?:19|20)\\d\\d'
const ORDINAL = '\\d\\d?(?:st|nd|rd|th)?'

/** Matches a whole cell in any of the formats, with or without a time of day. */
const anyOf = (...formats: string[]): RegExp =>
  new RegExp(`^(?:${formats.join('|')})(?:[ T]\\d\\d?:\\d\\d.*)?$`, 'i')

const CLEAR_DATE = anyOf(
  `${ORDINAL}[ ./-]{0,2}${MONTH_NAME}\\.?`,
  `${MONTH_NAME}[ ./-]{0,2}${ORDINAL}`,
  `${MM}/${DD}|${DD}/${MM}|${DAY}\\.${MONTH}\\.|--${MM}-${DD}`,
  `${YEAR}[ -]?[QWM]\\d\\d?|Q[1-4][ /-]?${YEAR}|${MONTH}[/-]${YEAR}|${YEAR}[/-]${MONTH}`,
  `${YEAR}${MM}${DD}(?:\\d{4}|\\d{6})?`,
)

/** A few values fit a loose format by chance, so each format needs a number of distinct values. */
const FORMATS: readonly { readonly pattern: RegExp; readonly distinctMin: number }[] = [
  { pattern: CLEAR_DATE, distinctMin: 1 },
  { pattern: anyOf(MONTH_NAME, `${YEAR}${MM}`), distinctMin: 2 },
  { pattern: anyOf(`${MONTH}/${DAY}`, `${DAY}/${MONTH}`), distinctMin: 5 },
  { pattern: anyOf(`${MM}-${DD}`, `${DD}-${MM}`), distinctMin: 3 },
  { pattern: anyOf(`${MONTH}-${DAY}`, `${DAY}-${MONTH}`), distinctMin: 10 },
  { pattern: anyOf(`${MONTH}${DD}(?:\\d\\d|${YEAR})?`), distinctMin: 32 },
  { pattern: anyOf(`${DAY}${MM}(?:\\d\\d|${YEAR})?`), distinctMin: 13 },
  { pattern: anyOf(`${DAY}\\.(?:${MM}|1)`), distinctMin: 13 },
  { pattern: anyOf(`${YEAR}\\.\\d+`), distinctMin: 3 },
]

/** Whether the text is a day, a month or a quarter of the calendar, whatever its column holds. */
export const isClearDate = (text: string): boolean => CLEAR_DATE.test(text)

/** Whether nine in ten of a column's distinct values are dates of one format. */
export function areDates(texts: readonly string[]): boolean {
  return FORMATS.some(({ pattern, distinctMin }) => {
    const dates = texts.filter((text) => pattern.test(text))
    return dates.length >= Math.max(distinctMin, texts.length * 0.9)
  })
}

/** Whether the numbers count the months or days of the calendar, and not those of a study. */
export function areCalendarParts(headingWords: string, numbers: readonly number[]): boolean {
  const areWithin = (max: number): boolean =>
    numbers.every((number) => Number.isInteger(number) && number >= 1 && number <= max)
  if (/month\b|\bmon?$/.test(headingWords)) return areWithin(12) && numbers.length >= 5
  if (/\b(?:doy|yday|of year)\b/.test(headingWords)) return areWithin(366)
  return /day\b|\bdd?$/.test(headingWords) && areWithin(31) && numbers.length >= 20
}
