/** Handles the ages that `take: age` cannot read: those in other units, centred, scaled or in named groups. */
import { wordsOfName } from '../table/text.ts'
import type { ColumnMapping, Mapping } from './mapping.ts'
import { isAgeMember } from './member-names.ts'
import type { DeidentifyReport } from './report.ts'
import { OLDEST_AGE } from './safe-harbor.ts'

export const HUMAN_AGE_MAX = 122
const UNITS_PER_YEAR: ReadonlyMap<string, number> = new Map([
  ['months', 12],
  ['weeks', 52],
  ['days', 365],
])
const SHORTER_UNIT = /\b(?:months?|mos?|weeks?|wks?|days?)\b/

export const OTHER_AGES_ADVICE =
  'for ages that are not in years, use take: text and declare values, or a unit and a range ' +
  'below 90 years, such as unit: months, range: [0, 1079]'

/** Whether a flat column of ages declares its content, and no age over 89 in it. */
export function isDeclaredAge(column: ColumnMapping): boolean {
  const { from, path, values = [], unit = '', range, system, freeText } = column
  if (from !== 'Row' || system !== undefined || freeText === 'keep') return false
  if (!isAgeMember(path.at(-1)?.name ?? '')) return false
  const limit = OLDEST_AGE * (UNITS_PER_YEAR.get(unit) ?? 1)
  // The pooled group, such as "90+", is the one listed value that may reach the limit.
  const listed = values
    .filter((text) => text !== `${limit}+`)
    .flatMap((text) => text.match(/\d+(?:\.\d+)?/g) ?? [])
  if (listed.some((age) => Number(age) >= limit)) return false
  return range === undefined ? values.length > 0 : range.max < limit
}

/** Whether the number would become 0 or 90+, although it may well be in another unit than years. */
export const isDoubtfulAge = (age: number): boolean => (age > 0 && age < 1) || age > HUMAN_AGE_MAX

/**
 * Warns of each flat column with `take: age` whose cells or heading suggest another unit than
 * years.
 */
export function ageWarnings({ columns }: DeidentifyReport, mapping: Mapping): string[] {
  return columns.flatMap(({ name, unreadable, doubtfulAges = 0 }, at) => {
    const { from, take, path } = mapping.columns[at]!
    if (take !== 'age' || from !== 'Row') return []
    const heading = path.at(-1)?.name ?? ''
    const signs: string[] = []
    if (unreadable > 0) signs.push(`left ${unreadable} of its cells empty`)
    if (doubtfulAges > 0)
      signs.push(`wrote 0 or 90+ for ${doubtfulAges} numbers below 1 or above ${HUMAN_AGE_MAX}`)
    if (isAgeMember(heading) && SHORTER_UNIT.test(wordsOfName(heading)))
      signs.push('ignored the unit in the heading')
    if (signs.length === 0) return []
    const advice = isAgeMember(heading)
      ? OTHER_AGES_ADVICE
      : 'a date without a birth date needs take: year'
    return `${name}: take: age reads years, and ${signs.join(' and ')}; ${advice}`
  })
}
