/** What a researcher must know beside a table: which codes matched, and what could mislead. */
import type { Study } from '../client/study-types.ts'
import type { Uniform } from '../../../privacy/dp/uniform.ts'
import { codeWarnings } from './code-checks.ts'
import { withNoise } from './count.ts'
import { criteriaOf, leavesOf, listedCodes, stepsOf, VALUE_WARNINGS } from './criteria.ts'
import { DOUBTS } from './outcome.ts'
import { marginOf } from './series.ts'
import {
  doubtFlag,
  hiddenFlag,
  isUnreadFlag,
  isValueFlag,
  metFlag,
  undecidedFlag,
  unreadFlag,
  valueFlag,
  type Tallies,
} from './tallies.ts'
import { consentHint, unreadWarnings } from './unread.ts'
import { criterionText, stepText } from './words.ts'
import { termOf } from './terms.ts'

/** For each code. */
const MATCH_EPSILON = 1

/** A site draws these once for a study, so that its tables cannot be averaged or subtracted. */
export interface SiteMatches {
  readonly day: string
  /** Codes with their noisy counts. Small ones are left out. */
  readonly counts: readonly (readonly [string, number])[]
  readonly flags: readonly string[]
}

const isOfTable = (flag: string): boolean => isValueFlag(flag) || isUnreadFlag(flag)

/**
 * Criteria are also met by patients outside the cohort. If that were told anew for each table, a
 * change would show the record of a patient who came or left. Unusable values are the table's own.
 */
export const siteFindings = (first: SiteMatches, flags: readonly string[]): SiteMatches => ({
  ...first,
  flags: [...first.flags.filter((flag) => !isOfTable(flag)), ...flags.filter(isOfTable)],
})

/** The fewest patients of a site about whom the researcher's gateway may learn anything. */
export const floorOf = ({ privacy, sites }: Study): number =>
  sites.length > 1 ? privacy.siteFloor : privacy.k

export interface Findings {
  /** The first day on which a site counted. */
  readonly day: string
  /** Consenting patients with each code, in or outside the cohort. Null below `hiddenBelow`. */
  readonly matches: readonly { readonly code: string; readonly patients: number | null }[]
  readonly margin: number
  readonly hiddenBelow: number
  readonly warnings: readonly string[]
}

/** The researcher's gateway sees these, so each count keeps to the site floor. */
export function noisyMatches(
  study: Study,
  matches: Tallies['matches'],
  uniform: Uniform,
): SiteMatches['counts'] {
  const floor = floorOf(study)
  // Sorted, because the order of the tallies follows the order of the patients.
  const codes = [...matches.keys()].filter((code) => matches.get(code)! >= floor).toSorted()
  // Spellings of one code, such as E11.9 and E119, share a count, or its noise would average out.
  const spellings = [...Map.groupBy(codes, termOf).values()]
  const exact = spellings.map((same) => Math.max(...same.map((code) => matches.get(code)!)))
  const noisy = withNoise(exact, MATCH_EPSILON, uniform)
  return spellings.flatMap((same, at) =>
    noisy[at]! >= floor ? same.map((code) => [code, noisy[at]!] as const) : [],
  )
}

/**
 * `allNo` names the table's columns in which every row says `no`. `unread` are the sensitive codes
 * that the researcher's gateway knows of, which a site of an earlier release does not report.
 */
export function findingsOf(
  study: Study,
  sites: readonly SiteMatches[],
  allNo: readonly string[],
  unread: readonly string[] = [],
): Findings {
  const flags = [...sites.flatMap((site) => site.flags), ...unread.map(unreadFlag)]
  const present = new Set(flags)
  const hiddenBelow = study.privacy.k
  const counts = sites.map((site) => new Map(site.counts))
  const read = listedCodes(study).filter((code) => !present.has(unreadFlag(code)))
  const matches = read.map((code) => {
    const sum = counts.reduce((total, site) => total + (site.get(code) ?? 0), 0)
    return { code, patients: sum < hiddenBelow ? null : sum }
  })
  return {
    day: sites.map(({ day }) => day).toSorted()[0]!,
    matches,
    margin: marginOf(MATCH_EPSILON, sites.length),
    hiddenBelow,
    warnings: [
      ...allNo.map(
        (name) => `Every row says "no" in the column ${name}: it matched nobody in the cohort.`,
      ),
      ...dataWarnings(study, flags),
    ],
  }
}

/** Criteria that hardly anybody matches, values that could not be used, and codes that cannot exist. */
export function dataWarnings(study: Study, flags: readonly string[]): string[] {
  const present = new Set(flags)
  const placeOf = (path: string): string => {
    const column = study.columns[Number(/^columns\.(\d+)/.exec(path)?.[1])]
    return column === undefined ? path : `the column ${column.name}`
  }
  const doubtful = Object.entries(DOUBTS).flatMap(([reason, words]) => {
    const doubted = criteriaOf(study).filter(({ path }) => present.has(doubtFlag(path, reason)))
    const places = new Set(doubted.map(({ path }) => placeOf(path)))
    return [...places].map((place) => `For ${place}, ${words}.`)
  })
  const unmatched = leavesOf(study)
    .filter(({ path }) => !present.has(metFlag(path)))
    .map(({ path, criterion, isNested }) => {
      const place = placeOf(path)
      return `Counted per site, few or no consenting patients had a record for ${place} (${criterionText(criterion, isNested)})${consentHint(study)}. Check its codes and its kind of event: a missing record does not mean "no".`
    })
  const undecided = stepsOf(study)
    .filter((step) => present.has(undecidedFlag(step)))
    .map((step) => `Patients were left out at ${step} where ${VALUE_WARNINGS.undated}.`)
  const unusable = study.columns.flatMap(({ name, kind }) => {
    const effect = kind === 'presence' || kind === 'category' ? 'may miss a match' : 'is empty'
    return Object.entries(VALUE_WARNINGS)
      .filter(([reason]) => [valueFlag, hiddenFlag].some((flag) => present.has(flag(name, reason))))
      .map(([reason, words]) => {
        const shown = reason === 'outside' ? 'shows its min or max' : effect
        return `The column ${name} ${shown} where ${words}.`
      })
  })
  const unread = listedCodes(study).filter((code) => present.has(unreadFlag(code)))
  return [
    ...unreadWarnings(study, unread),
    ...unmatched,
    ...undecided,
    ...unusable,
    ...doubtful,
    ...codeWarnings(study),
  ]
}

/** Names the consent or the step that leaves fewer than `needed` patients, and gives no count. */
export function smallCohortText(
  study: Study,
  tallies: Tallies | undefined,
  { cohort, needed }: { readonly cohort: number; readonly needed: number },
): string {
  const text = `fewer than ${needed} consenting patients are in the cohort`
  if (tallies === undefined || consentHint(study)) return text + consentHint(study)
  const { removed, flags } = tallies
  let left = cohort
  for (const step of stepsOf(study).toReversed()) {
    left += removed.get(step) ?? 0
    if (left < needed) continue
    const leaves = leavesOf(study).filter(({ path }) => `${path}.`.startsWith(`${step}.`))
    const isUnmatched =
      leaves.length > 0 && leaves.every(({ path }) => !flags.includes(metFlag(path)))
    const cause = isUnmatched ? 'few or none have a record for' : 'too few are left after'
    const hint = flags.includes(undecidedFlag(step)) ? ', for which records lack exact days' : ''
    const isUnvisited = flags.some((flag) =>
      `${flag}.`.startsWith(doubtFlag(`${step}.`, 'unvisited')),
    )
    const visits = isUnvisited ? '; some patients have no dated visit' : ''
    return `${text}; ${cause} ${step} (${stepText(study, step)})${hint}${visits}`
  }
  return text
}
