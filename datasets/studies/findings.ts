/** What a researcher must know beside a table: which codes matched, and what could mislead. */
import type { Study } from '../../client/studies/study-types.ts'
import type { Uniform } from '../../privacy/dp/uniform.ts'
import { codeWarnings } from './code-checks.ts'
import { withNoise } from './count.ts'
import { leavesOf, listedCodes, stepsOf, VALUE_WARNINGS } from './criteria.ts'
import { marginOf } from './series.ts'
import { metFlag, valueFlag, type Tallies } from './tallies.ts'
import { criterionText, stepText } from './words.ts'

/** For each code. */
const MATCH_EPSILON = 1

/** A site draws these once for a study, so that its tables cannot be averaged or subtracted. */
export interface SiteMatches {
  readonly day: string
  /** Codes with their noisy counts. Small ones are left out. */
  readonly counts: readonly (readonly [string, number])[]
}

export interface SiteFindings extends SiteMatches {
  readonly flags: readonly string[]
}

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
  { privacy, sites }: Study,
  matches: Tallies['matches'],
  uniform: Uniform,
): SiteMatches['counts'] {
  const floor = sites.length > 1 ? privacy.siteFloor : privacy.k
  // Sorted, because the order of the tallies follows the order of the patients.
  const codes = [...matches.keys()].filter((code) => matches.get(code)! >= floor).toSorted()
  const exact = codes.map((code) => matches.get(code)!)
  const noisy = withNoise(exact, MATCH_EPSILON, uniform)
  return codes.flatMap((code, at) => (noisy[at]! >= floor ? [[code, noisy[at]!] as const] : []))
}

/** `allNo` names the table's columns in which every row says `no`. */
export function findingsOf(
  study: Study,
  sites: readonly SiteFindings[],
  allNo: readonly string[],
): Findings {
  const flags = sites.flatMap((site) => site.flags)
  const hiddenBelow = study.privacy.k
  const counts = sites.map((site) => new Map(site.counts))
  const matches = listedCodes(study).map((code) => {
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

/** Criteria that nobody matches, values that could not be used, and codes that cannot exist. */
export function dataWarnings(study: Study, flags: readonly string[]): string[] {
  const present = new Set(flags)
  const unmatched = leavesOf(study)
    .filter(({ path }) => !present.has(metFlag(path)))
    .map(({ path, criterion }) => {
      const column = study.columns[Number(/^columns\.(\d+)/.exec(path)?.[1])]
      const place = column === undefined ? path : `the column ${column.name}`
      return `No consenting patient has a record for ${place} (${criterionText(criterion)}). Check its codes and its kind of event: a missing record does not mean "no".`
    })
  const unusable = study.columns.flatMap(({ name }) =>
    Object.entries(VALUE_WARNINGS)
      .filter(([reason]) => present.has(valueFlag(name, reason)))
      .map(([, words]) => `The column ${name} is empty where ${words}.`),
  )
  return [...unmatched, ...unusable, ...codeWarnings(study)]
}

/** Names the step after which fewer than `needed` patients are left, and gives no count. */
export function smallCohortText(
  study: Study,
  { removed, flags }: Tallies,
  { cohort, needed }: { readonly cohort: number; readonly needed: number },
): string {
  const text = `fewer than ${needed} consenting patients are in the cohort`
  let left = cohort
  for (const step of stepsOf(study).toReversed()) {
    left += removed.get(step) ?? 0
    if (left < needed) continue
    const leaves = leavesOf(study).filter(({ path }) => `${path}.`.startsWith(`${step}.`))
    const isUnmatched =
      leaves.length > 0 && leaves.every(({ path }) => !flags.includes(metFlag(path)))
    const cause = isUnmatched ? 'none has a record for' : 'too few are left after'
    return `${text}; ${cause} ${step} (${stepText(study, step)})`
  }
  return text
}
