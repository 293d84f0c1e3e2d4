/** Tells researchers and stewards what a study's confidentiality level leaves out. */
import type { Study, StudyCriterion } from '../client/study-types.ts'
import { codesOf, leavesOf } from './criteria.ts'

/** A record must match one code of each list that is not empty. */
export const codeListsOf = (study: Study, criterion: StudyCriterion): (readonly string[])[] => [
  codesOf(study, criterion),
  criterion.answers ?? [],
]

/** Names each system once, because a published set may hold hundreds of such codes. */
function codesText(codes: readonly string[]): string {
  const bySystem = Map.groupBy(codes, (code) => code.slice(0, code.indexOf('|')))
  return [...bySystem]
    .map(
      ([system, own]) => `${system}|${own.map((code) => code.slice(system.length + 1)).join(', ')}`,
    )
    .join('; ')
}

/** `unread` are the codes that the study runs without. The words depend on no patient's records. */
export function unreadWarnings(study: Study, unread: readonly string[]): string[] {
  if (unread.length === 0) return []
  const dropped = new Set(unread)
  const level = `confidentiality ${study.privacy.confidentiality}`
  const affected = leavesOf(study).filter(({ criterion }) =>
    codeListsOf(study, criterion).some((codes) => codes.some((code) => dropped.has(code))),
  )
  const exclusions = affected.filter(({ isExclusion }) => isExclusion)
  const isMostlyUnread = (codes: readonly string[]): boolean =>
    2 * codes.filter((code) => dropped.has(code)).length > codes.length
  const mostlyUnread = affected.filter(({ criterion }) =>
    codeListsOf(study, criterion).some(isMostlyUnread),
  )
  const places = affected.map(({ path }) => path).join(', ')
  return [
    ...exclusions.map(
      ({ path }) =>
        `The exclusion ${path} has sensitive codes, which are not read at ${level}. ` +
        'Patients whom only those codes would exclude are wrongly counted in.',
    ),
    ...mostlyUnread.map(
      ({ path }) =>
        `Most codes of ${path} are sensitive, so it may miss most of its patients at ${level}.`,
    ),
    `At ${level}, the study runs without these sensitive codes of ${places}: ${codesText(unread)}.`,
  ]
}

/** Explains a small cohort above level N, where the consent is the likeliest cause. Else empty. */
export const consentHint = ({ privacy: { confidentiality } }: Study): string =>
  confidentiality === 'R' || confidentiality === 'V'
    ? `; confidentiality ${confidentiality} needs a consent to sensitive records, ` +
      'so patients with only the ordinary research consent are left out'
    : ''
