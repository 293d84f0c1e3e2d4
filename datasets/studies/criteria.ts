/** Lists the criteria and codes of a study, under the paths that messages and reports use. */
import type { Study, StudyCriterion, StudyEvents } from '../../client/studies/study-types.ts'

export const GROUPS = ['any', 'all', 'none'] as const

/** Why a record could not be used for a cell. */
export const VALUE_WARNINGS = {
  unit: 'the result is in a unit that cannot be converted',
  comparator: 'the result is a limit, such as ">14"',
  'not-a-number': 'the result is not a number',
  undated: 'a record lacks the exact day that is needed',
  conflict: 'results of the same time differ',
  outside: 'the result lies outside that range',
} as const

export interface Placed {
  /** Such as `cohort.has.0.any.1`. */
  readonly path: string
  readonly criterion: StudyCriterion
  readonly role: 'criterion' | 'index' | 'measurement' | 'days'
}

export const isGroup = (criterion: StudyCriterion): boolean =>
  GROUPS.some((group) => criterion[group] !== undefined)

export const timingOf = ({ when, event }: StudyEvents): NonNullable<StudyEvents['when']> =>
  when ?? (event === 'medicine' ? 'overlaps' : 'starts')

/** A stopped medicine was taken in the past, but the patient is not on it. */
export const countsStopped = ({ when, window, until }: StudyEvents): boolean =>
  when === undefined ? window !== undefined || until !== undefined : when !== 'current'

function withMembers(criterion: StudyCriterion, path: string): Placed[] {
  const members = GROUPS.flatMap((group) => listed(criterion[group] ?? [], `${path}.${group}`))
  return [{ path, criterion, role: 'criterion' }, ...members]
}

const listed = (criteria: readonly StudyCriterion[], path: string): Placed[] =>
  criteria.flatMap((each, at) => withMembers(each, `${path}.${at}`))

/** Every place that selects events, and every group. */
export function criteriaOf({ cohort, columns }: Study): Placed[] {
  const ofColumns = columns.flatMap((column, at): Placed[] => {
    const path = `columns.${at}`
    if (column.kind === 'presence') return withMembers(column, path)
    if (column.kind === 'category') return listed(column.categories, `${path}.categories`)
    if (column.kind !== 'measurement' && column.kind !== 'days') return []
    return [{ path, criterion: column, role: column.kind }]
  })
  const { index, has, lacks } = cohort
  return [
    ...(index ? [{ path: 'cohort.index', criterion: index, role: 'index' } as const] : []),
    ...listed(has, 'cohort.has'),
    ...listed(lacks, 'cohort.lacks'),
    ...ofColumns,
  ]
}

export const leavesOf = (study: Study): Placed[] =>
  criteriaOf(study).filter(({ criterion }) => !isGroup(criterion))

/** Its own codes and the members of its code set. */
export const codesOf = ({ codeSets }: Study, { codes, codeSet }: StudyEvents): string[] => [
  ...codes,
  ...(codeSets?.find(({ name }) => name === codeSet)?.codes ?? []),
]

/** Each code of the study once, as it is written. */
export function listedCodes(study: Study): string[] {
  const lists = [...(study.codeSets ?? []), ...criteriaOf(study).map(({ criterion }) => criterion)]
  return [...new Set(lists.flatMap(({ codes }) => codes))]
}

export const needsAge = ({ cohort, columns }: Study): boolean =>
  (cohort.ageMin ?? 0) > 0 ||
  cohort.ageMax !== undefined ||
  columns.some(({ kind }) => kind === 'age')

/** What can remove a patient from the cohort, in the order in which it is tested. */
export function stepsOf(study: Study): string[] {
  const { index, sex, has, lacks } = study.cohort
  return [
    ...(index ? ['cohort.index'] : []),
    ...(needsAge(study) ? ['cohort.age'] : []),
    ...(sex ? ['cohort.sex'] : []),
    ...has.map((_, at) => `cohort.has.${at}`),
    ...lacks.map((_, at) => `cohort.lacks.${at}`),
  ]
}
