/** Warns of ages that `take: age` may have misread. */
import { wordsOfName } from '../table/text.ts'
import { HUMAN_AGE_MAX, OTHER_AGES_ADVICE } from './age-columns.ts'
import type { Mapping } from './mapping.ts'
import { isAgeMember } from './member-names.ts'
import type { DeidentifyReport } from './report.ts'

const SHORTER_UNIT = /\b(?:months?|mos?|weeks?|wks?|days?)\b/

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
