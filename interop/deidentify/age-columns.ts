/** Handles the ages that `take: age` cannot read: those in other units, centred, scaled or in named groups. */
import { isAgeMember } from './member-names.ts'
import { OLDEST_AGE } from './safe-harbor.ts'

export const HUMAN_AGE_MAX = 122
const UNITS_PER_YEAR: ReadonlyMap<string, number> = new Map([
  ['months', 12],
  ['weeks', 52],
  ['days', 365],
])

export const OTHER_AGES_ADVICE =
  'for ages that are not in years, use take: text and declare values, or a unit and a range ' +
  'below 90 years, such as unit: months, range: [0, 1079]'

/** The fields of a mapping's column that say what an age column holds. */
interface AgeColumn {
  readonly from: string
  readonly path: readonly { readonly name: string }[]
  readonly values?: readonly string[] | undefined
  readonly unit?: string | undefined
  readonly range?: { readonly max: number } | undefined
  readonly system?: unknown
  readonly freeText?: string | undefined
}

/** Whether a flat column of ages declares its content, and no age over 89 in it. */
export function isDeclaredAge(column: AgeColumn): boolean {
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
