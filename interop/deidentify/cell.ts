import { isDoubtfulAge } from './age-columns.ts'
import { isCodeIn } from './clinical-codes.ts'
import type { ColumnFilter } from './column-filter.ts'
import { shiftDate, shiftDays } from './date-shift.ts'
import type { IdentifierKind } from './identifier-kinds.ts'
import type { ColumnMapping, Mapping } from './mapping.ts'
import { isCodeMember } from './member-names.ts'
import { isBesideCode } from './path.ts'
import type { ReportDraft } from './report.ts'
import { ageOn, agesOf, dayNumber, dayOf, OLDEST_AGE, pooledAge, pooledYear, zip3Of } from './safe-harbor.ts'
import type { Day } from './safe-harbor.ts'
import { screenValue } from './screen.ts'
import type { Needles } from './screen.ts'

/** A dose such as 5/10/20, which only a steward can tell from a date. */
const SHORT_NUMBERS = /^[\d.]{1,3}(?:[/-][\d.]{1,3}){2}(?: ?\p{L}+)?$/u

/** Whose values are read, as far as the rules need to know. */
export interface Person {
  /** Stable within a project; input of the date shift, never written. */
  readonly key: string
  readonly owner?: string
  readonly birth?: Day
  readonly death?: Day
  /** The highest age that the row tells; -Infinity when it tells none. */
  readonly age?: number
  readonly needles: Needles
}

export interface CellContext {
  readonly mapping: Mapping
  /** A column tells how old somebody was on another day than `asOf`. */
  readonly tellsPastAges: boolean
  readonly asOf: Day
  readonly projectKey?: Uint8Array
  readonly report: ReportDraft
  readonly filters: readonly (ColumnFilter | undefined)[]
}

/**
 * One value under the rules of its column; undefined when it may not leave or cannot be read, which the report counts. `isBirth`: the value is the
 * person's birth date, so an age is reckoned to `asOf` or death; of another date the person's age on that day is meant. A number is an age already.
 */
export function cellOf(value: unknown, column: ColumnMapping, at: number, person: Person, isBirth: boolean, context: CellContext): string | undefined {
  const { generalised } = context.report
  const unreadable = (): undefined => void context.report.columns[at]!.unreadable++
  if (typeof value === 'object' || value === undefined) return unreadable()
  const text = String(value).trim()
  if (text === '') return undefined
  switch (column.take) {
    case 'zip3': {
      const zip = zip3Of(text, context.mapping.restrictedZip3)
      if (zip === undefined) return unreadable()
      generalised.zip3++
      if (zip === '000') generalised.zip3Restricted++
      return zip
    }
    case 'age': case 'year': case 'date': {
      const ages = column.take === 'age' ? agesOf(text) : undefined
      const counts = context.report.columns[at]!
      if (ages !== undefined && isDoubtfulAge(Number(text))) counts.doubtfulAges = (counts.doubtfulAges ?? 0) + 1
      if (ages !== undefined) return agedCell(ages, generalised)
      // A day that was made up would tell the shift, so what names none leaves as a year; its middle is as often moved forward as back.
      const take = column.take === 'date' && !/^\d{4}-\d\d-\d\d/.test(text) ? 'year' : column.take
      const day = dayOf(take === 'year' && text.length === 4 ? `${text}-07` : text)
      if (day === undefined) return unreadable()
      // Who was 84 in 2010 is over 89 by now: beside such an age no other year may stand.
      if (take !== 'age' && !isBirth && context.tellsPastAges && ageReached(person, day, context.asOf) >= OLDEST_AGE) return stopped('date', at, context.report)
      return datedCell(day, take, person, isBirth, context) ?? unreadable()
    }
    case 'number': return /^-?\d+(?:\.\d+)?(?:[eE][+-]?\d{1,2})?$/.test(text) ? rounded(text, column.decimals) : unreadable()
    default: return screened(text, column, at, person, context)
  }
}

function datedCell(day: Day, take: ColumnMapping['take'], person: Person, isBirth: boolean, { asOf, projectKey, report: { generalised } }: CellContext): string | undefined {
  const birth = isBirth ? day : person.birth
  if (take === 'age') {
    const on = isBirth ? earlier(person.death, asOf) : day
    const age = birth === undefined ? -1 : ageOn(birth, on)
    return age < 0 ? undefined : agedCell([age, age], generalised)
  }
  // Of whom no birth is known may be over 89.
  const telling = isBirth || birth === undefined || ageReached(person, day, asOf) >= OLDEST_AGE
  const year = telling ? pooledYear(day.year, asOf) : String(day.year)
  const pooled = year.startsWith('<')
  if (pooled) generalised.yearsPooled++
  if (take === 'date' && !pooled) generalised.datesShifted++
  else generalised.years++
  if (pooled || projectKey === undefined) return year
  // Years move as well: true ones beside moved dates would narrow the shift down.
  const moved = shiftDate(day, shiftDays(projectKey, person.key))
  return take === 'date' ? moved : moved.slice(0, 4)
}

/** How old the person has become by `asOf` or death. Without a birth, how old at most, had they the age that the row tells on that day. */
function ageReached({ birth, death, age = -Infinity }: Person, day: Day, asOf: Day): number {
  const end = earlier(death, asOf)
  // Counted backwards, years that have begun are whole.
  return birth === undefined ? age - ageOn(end, day) : ageOn(birth, end)
}

function agedCell([first, last]: readonly [number, number], generalised: ReportDraft['generalised']): string {
  generalised.ages++
  if (first >= OLDEST_AGE) generalised.agesPooled++
  return pooledAge(first, last)
}

/** A number with at most so many digits after its point, without trailing zeros. By default a small one keeps two significant digits. */
function rounded(text: string, decimals: number | undefined): string {
  const number = Number(text)
  const isSmall = decimals === undefined && Math.abs(number) < 0.1
  return String(Number(isSmall ? number.toPrecision(2) : number.toFixed(decimals ?? 2)))
}

function earlier(a: Day | undefined, b: Day): Day {
  return a !== undefined && dayNumber(a) < dayNumber(b) ? a : b
}

function screened(text: string, { path, freeText }: ColumnMapping, at: number, { needles }: Person, { report, filters }: CellContext): string | undefined {
  // What stands beside a code is a word of a vocabulary, and a vocabulary's White is not Mr. White.
  const coded = isBesideCode(path) || filters[at]!.lists(text)
  const mayBeLongCode = freeText === 'remove' && text.length > 8 && isCodeIn('snomed', text)
  const kind = screenValue(text, coded ? new Set() : needles, coded || mayBeLongCode || isCodeMember(path.at(-1)?.name ?? ''))
  if (kind === 'date' && SHORT_NUMBERS.test(text) && filters[at]!.lists(text)) return text
  return kind === undefined ? text : stopped(kind, at, report)
}

export function stopped(kind: IdentifierKind, at: number, report: ReportDraft): undefined {
  report.screened[kind]++
  report.columns[at]!.screened++
}
