/** Finds a birth date in a line of text, and lists every day that it may mean. */
import { isDate } from '../../charts/filter.ts'

export interface WrittenDate {
  /** The date as it was typed, and the text around it. */
  readonly written: string
  readonly before: string
  readonly after: string
  /** Ascending, as `YYYY-MM-DD` or `YYYY`. Empty if nobody alive can have been born then. */
  readonly readings: readonly string[]
}

type Parts = readonly [year: string, month: string, day: string]

const AGE_MAX = 120
/** A year of two digits is not read as one of the last century beyond this age. */
const SHORT_YEAR_AGE_MAX = 110

/** Each month in English and Spanish. */
const MONTHS = [
  'jan(?:uary)?|ene(?:ro)?',
  'feb(?:ruary|rero)?',
  'mar(?:ch|zo)?',
  'apr(?:il)?|abr(?:il)?',
  'may(?:o)?',
  'jun(?:e|io)?',
  'jul(?:y|io)?',
  'aug(?:ust)?|ago(?:sto)?',
  'sep(?:t|tember|tiembre)?',
  'oct(?:ober|ubre)?',
  'nov(?:ember|iembre)?',
  'dec(?:ember)?|dic(?:iembre)?',
]
const MONTH = `(${MONTHS.join('|')})`
const DAY = String.raw`(\d{1,2})(?:st|nd|rd|th)?`
const YEAR = String.raw`(\d{4}|\d{2})`
const GAP = '(?: de |[ ,./-]{0,2})'
const MARK = '(?: ?[./-] ?)'

const monthOf = (word: string): string =>
  String(MONTHS.findIndex((month) => new RegExp(`^(?:${month})$`, 'i').test(word)) + 1)

const eitherOrder = (first: string, second: string, year: string): Parts[] => [
  [year, second, first],
  [year, first, second],
]

/** A date stands between spaces, commas or brackets, so that no part of a number passes for one. */
const standingAlone = (pattern: string): RegExp =>
  new RegExp(`(?<=^|[ ,;:(*])${pattern}(?=$|[ ,;)]|\\.$)`, 'i')

/** The first form that occurs counts. Each gives the readings of its groups. */
const FORMS: readonly (readonly [RegExp, (a: string, b: string, c: string) => Parts[]])[] = [
  [standingAlone(String.raw`(\d{4})[ ./-](\d{1,2})[ ./-](\d{1,2})`), (y, m, d) => [[y, m, d]]],
  [standingAlone(String.raw`(\d{1,2})${MARK}(\d{1,2})${MARK}${YEAR}`), eitherOrder],
  [standingAlone(String.raw`(\d{1,2}) (\d{1,2}) (\d{4})`), eitherOrder],
  [standingAlone(DAY + GAP + MONTH + GAP + YEAR), (d, m, y) => [[y, monthOf(m), d]]],
  [standingAlone(`${MONTH}${GAP}${DAY}[ ,./-]{1,2}${YEAR}`), (m, d, y) => [[y, monthOf(m), d]]],
  [
    standingAlone(String.raw`(\d{2})(\d{2})(\d{4})`),
    (a, b, c) => [...eitherOrder(a, b, c), [a + b, c.slice(0, 2), c.slice(2)]],
  ],
  [standingAlone(String.raw`(\d{2})(\d{2})(\d{2})`), eitherOrder],
  [standingAlone(String.raw`(\d{4})`), (year) => [[year, '', '']]],
]

function datesOf([year, month, day]: Parts, today: string): string[] {
  const isShort = year.length === 2
  const earliest = Number(today.slice(0, 4)) - (isShort ? SHORT_YEAR_AGE_MAX : AGE_MAX)
  const ending = day === '' ? '' : `-${month.padStart(2, '0')}-${day.padStart(2, '0')}`
  return (isShort ? [`19${year}`, `20${year}`] : [year])
    .filter((each) => Number(each) >= earliest)
    .map((each) => each + ending)
    .filter((date) => isDate(date) && date <= today)
}

/** `text` has single spaces. `today` is the last possible birth date, as `YYYY-MM-DD`. */
export function findBirthDate(text: string, today: string): WrittenDate | undefined {
  for (const [pattern, read] of FORMS) {
    const found = pattern.exec(text)
    if (found === null) continue
    const [written, a = '', b = '', c = ''] = found
    const readings = read(a, b, c).flatMap((parts) => datesOf(parts, today))
    const before = text.slice(0, found.index)
    const after = text.slice(found.index + written.length)
    return { written, before, after, readings: [...new Set(readings)].sort() }
  }
  return undefined
}
