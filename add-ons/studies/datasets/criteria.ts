/** Lists the criteria and codes of a study, under the paths that messages and reports use. */
import type { Study, StudyCriterion, StudyEntries, StudyEvents } from '../client/study-types.ts'

export const GROUPS = ['any', 'all', 'none'] as const
/** The fields that make a criterion a fact about the patient, which selects no events. */
export const TRAITS = ['age', 'sex', 'observed', 'day'] as const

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
  /** It stands inside a `where`, so its windows count from the enclosing event. */
  readonly isNested?: boolean
  /** A matching record can help to meet the cohort's rules, or those of the column. */
  readonly isInclusion: boolean
  /** A matching record can count against them, so an unread record may wrongly admit a patient. */
  readonly isExclusion: boolean
}

type Position = Omit<Placed, 'criterion'>

export const isGroup = (criterion: StudyCriterion): boolean =>
  GROUPS.some((group) => criterion[group] !== undefined)

export const isTrait = (criterion: StudyCriterion): boolean =>
  TRAITS.some((trait) => criterion[trait] !== undefined)

/** `atLeast` and `atMost` with their defaults, for events and for the members of a group alike. */
export function boundsOf(criterion: StudyCriterion): { atLeast: number; atMost: number } {
  const { all, none, atMost = Infinity, atLeast = atMost === Infinity ? 1 : 0 } = criterion
  return none ? { atLeast: 0, atMost: 0 } : { atLeast: all?.length ?? atLeast, atMost }
}

export const timingOf = ({ when, event }: StudyEvents): NonNullable<StudyEvents['when']> =>
  when ?? (event === 'medicine' ? 'overlaps' : 'starts')

/** A stopped medicine was taken in the past, but the patient is not on it. */
export const countsStopped = ({ when, window, until, timing }: StudyCriterion): boolean =>
  when === undefined ? (window ?? until ?? timing) !== undefined : when !== 'current'

function withMembers(criterion: StudyCriterion, position: Position): Placed[] {
  const { path, isInclusion, isExclusion } = position
  // A lower bound keeps the polarity, and an upper bound reverses it. An exact count does both.
  const { atLeast, atMost } = boundsOf(criterion)
  const own = {
    ...position,
    isInclusion: (atLeast > 0 && isInclusion) || (atMost < Infinity && isExclusion),
    isExclusion: (atLeast > 0 && isExclusion) || (atMost < Infinity && isInclusion),
  }
  return [
    { ...own, criterion },
    ...GROUPS.flatMap((group) => listed(criterion[group], { ...own, path: `${path}.${group}` })),
    ...listed(criterion.where, {
      ...own,
      path: `${path}.where`,
      role: 'criterion',
      isNested: true,
    }),
    ...(criterion.entries ? ofEntries(criterion.entries, `${path}.entries`) : []),
  ]
}

const ofEntries = ({ events, has, lacks }: StudyEntries, path: string): Placed[] => [
  ...withMembers(events, topLevel(`${path}.events`, 'index')),
  ...listed(has, { ...topLevel(`${path}.has`), isNested: true }),
  ...listed(lacks, { ...topLevel(`${path}.lacks`), isNested: true }),
]

const listed = (criteria: readonly StudyCriterion[] | undefined, list: Position): Placed[] =>
  (criteria ?? []).flatMap((each, at) => withMembers(each, { ...list, path: `${list.path}.${at}` }))

function topLevel(path: string, role: Placed['role'] = 'criterion'): Position {
  const isExclusion = path.endsWith('.lacks')
  return { path, role, isInclusion: !isExclusion, isExclusion }
}

/** Every criterion at any depth, each before its members. */
export function criteriaOf({ cohort, columns }: Study): Placed[] {
  const ofColumns = columns.flatMap((column, at): Placed[] => {
    const path = `columns.${at}`
    if (column.kind === 'presence') return withMembers(column, topLevel(path))
    if (column.kind === 'category') return listed(column.categories, topLevel(`${path}.categories`))
    if (column.kind !== 'measurement' && column.kind !== 'days') return []
    return withMembers(column, topLevel(path, column.kind))
  })
  const { index, has, lacks } = cohort
  return [
    ...(index ? withMembers(index, topLevel('cohort.index', 'index')) : []),
    ...listed(has, topLevel('cohort.has')),
    ...listed(lacks, topLevel('cohort.lacks')),
    ...ofColumns,
  ]
}

/** The criteria that select events. */
export const leavesOf = (study: Study): Placed[] =>
  criteriaOf(study).filter(
    ({ criterion }) => !isGroup(criterion) && !isTrait(criterion) && !criterion.entries,
  )

/** Its own codes and the members of its code set. */
export const codesOf = ({ codeSets }: Study, { codes, codeSet }: StudyEvents): string[] => [
  ...codes,
  ...(codeSets?.find(({ name }) => name === codeSet)?.codes ?? []),
]

/** Each code of the study once, as it is written. */
export function listedCodes(study: Study): string[] {
  const members = (study.codeSets ?? []).flatMap(({ codes }) => codes)
  const own = criteriaOf(study).flatMap(({ criterion: { codes, answers = [] } }) => [
    ...codes,
    ...answers,
  ])
  return [...new Set([...members, ...own])]
}

export const needsAge = ({ cohort, columns }: Study): boolean =>
  (cohort.ageMin ?? 0) > 0 ||
  cohort.ageMax !== undefined ||
  columns.some(({ kind }) => kind === 'age')

/** A window from the index event's end removes the patients whose index event has none. */
export const needsIndexEnd = (study: Study): boolean =>
  criteriaOf(study).some(
    ({ criterion, isNested }) => !isNested && criterion.window?.anchor === 'end',
  )

/** Whether an answer can depend on the number of visits at which a diagnosis was made. */
export const countsDiagnoses = (study: Study): boolean =>
  leavesOf(study).some(({ criterion }) => {
    const { event = 'diagnosis', atLeast = 0, atMost = 0 } = criterion
    return event === 'diagnosis' && (atLeast > 1 || atMost > 0)
  })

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
