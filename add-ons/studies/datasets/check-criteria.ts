/** Refuses criteria that no record could meet, or that could be read in two ways. */
import { canStandIn, faultOf } from '../client/code-checks.ts'
import type { Study, StudyCriterion, StudyWindow } from '../client/study-types.ts'
import { maybeDayNumber } from '../../../primitives/calendar.ts'
import type { SteleError } from '../../../primitives/error.ts'
import { liesIn, type Answer } from './answers.ts'
import { codesOf, criteriaOf, GROUPS, isGroup, listedCodes, timingOf } from './criteria.ts'
import { boundsOf, isTrait, TRAITS, type Placed } from './criteria.ts'
import { studyError } from './errors.ts'

export const CODES_MAX = 60_000
/** Each criterion has an index of its codes in memory, also of a code set that others share. */
const CODE_USES_MAX = 500_000
const LASTING = ['diagnosis', 'medicine', 'allergy']

export const invalid = (field: string, rule: string): SteleError =>
  studyError('STUDY_INVALID', `${field} ${rule}`)

export function demand(holds: boolean, field: string, rule: string): void {
  if (!holds) throw invalid(field, rule)
}

export const isDistinct = (values: readonly unknown[]): boolean =>
  new Set(values).size === values.length

export const isDay = (text: string): boolean => maybeDayNumber(text) !== undefined

/** Stewards read these texts in a terminal, and must see what they approve. */
export const isPlain = (text: string): boolean =>
  text.isWellFormed() && !/[\p{Cc}\p{Bidi_C}]/u.test(text)

export function checkCriteria(study: Study): void {
  const { codeSets = [] } = study
  const criteria = criteriaOf(study)
  demand(isDistinct(codeSets.map(({ name }) => name)), 'codeSets', 'must have different names')
  for (const [at, { name, codes }] of codeSets.entries()) {
    demand(codes.length > 0, `codeSets.${at}`, 'needs codes or a file')
    checkCodes(codes, `codeSets.${at}`)
    const isUsed = criteria.some(({ criterion }) => criterion.codeSet === name)
    demand(isUsed, `codeSets.${at}`, `(${name}) is used by no criterion`)
  }
  const total = listedCodes(study).length
  demand(total <= CODES_MAX, 'the study', `has ${total} codes; the limit is ${CODES_MAX}`)
  const { ageOn } = study.cohort
  checkDays({ ageOn }, 'cohort')
  let uses = 0
  for (const placed of criteria) {
    if (placed.criterion.entries) checkEntries(study, placed)
    else if (isGroup(placed.criterion)) checkGroup(placed)
    else if (isTrait(placed.criterion)) checkTrait(study, placed)
    else {
      checkEvents(study, placed)
      checkTimes(study, placed)
      checkCounts(placed)
      checkResult(placed)
    }
    uses += codesOf(study, placed.criterion).length
    demand(
      uses <= CODE_USES_MAX,
      placed.path,
      `brings the codes of all criteria above ${CODE_USES_MAX}`,
    )
  }
  if (study.series === undefined) return
  const needsRecord = study.cohort.has.length === 0 || study.cohort.has.some(needsEvent)
  demand(needsRecord, 'cohort.has', 'must say which records make a case')
}

/** Whether a patient without any record fails it. */
const needsEvent = (criterion: StudyCriterion): boolean => isMetByEmptyChart(criterion) === false

/** The answer is open if it depends on the patient's age or sex. */
function isMetByEmptyChart(criterion: StudyCriterion): Answer {
  if (isTrait(criterion)) return undefined
  const { atLeast, atMost } = boundsOf(criterion)
  const possible = GROUPS.flatMap((group) => criterion[group] ?? [])
    .map(isMetByEmptyChart)
    .filter((answer) => answer !== false)
  const met = { first: possible.filter(Boolean).length, last: possible.length }
  return liesIn(met, { first: atLeast, last: atMost })
}

function checkCodes(codes: readonly string[], path: string, field = 'codes'): void {
  const rule = 'must have the form system|code, such as http://loinc.org|4548-4'
  for (const code of codes) {
    const isCode = /^[^|\s]+\|\.*[^.\s]\S*$/.test(code) && code.length <= 200
    demand(isCode && isPlain(code), `${path}.${field}`, rule)
  }
}

function checkAlone(
  { criterion, path }: Placed,
  main: string,
  others: readonly string[] = [],
): void {
  const allowed = [
    main,
    ...others,
    'name',
    'kind',
    ...(criterion.codes.length === 0 ? ['codes'] : []),
  ]
  for (const field of Object.keys(criterion))
    demand(allowed.includes(field), `${path}.${field}`, `cannot stand beside ${main}`)
}

function checkGroup(placed: Placed): void {
  const { criterion, path, role } = placed
  const group = GROUPS.find((each) => each in criterion)!
  if (group !== 'any') return checkAlone(placed, group)
  checkAlone(placed, group, role === 'index' ? ['pick', 'where'] : ['atLeast', 'atMost'])
  checkCounts(placed)
  const members = criterion.any!.length
  demand((criterion.atLeast ?? 0) <= members, `${path}.atLeast`, `is above the ${members} members`)
}

function checkEntries(study: Study, placed: Placed): void {
  checkAlone(placed, 'entries', ['since', 'until', 'window', 'when', 'step', 'censor'])
  demand(placed.criterion.when !== 'current', `${placed.path}.when`, 'must be starts or overlaps')
  checkTimes(study, placed)
}

function demandReference({ cohort }: Study, { path, isNested }: Placed, field: string): void {
  const hasReference = isNested === true || cohort.index !== undefined
  demand(hasReference, `${path}.${field}`, 'needs cohort.index, from which it counts')
}

function checkTrait(study: Study, placed: Placed): void {
  const { criterion, path } = placed
  const { age, day } = criterion
  const trait = TRAITS.find((each) => each in criterion)!
  checkAlone(placed, trait)
  if (trait !== 'sex') demandReference(study, placed, trait)
  if (day) checkDays(day, `${path}.day`)
  if (age === undefined) return
  demand((age.min ?? age.max) !== undefined, `${path}.age`, 'needs min or max')
  demand((age.min ?? 0) <= (age.max ?? Infinity), `${path}.age.min`, 'is above max')
}

function checkResult({ criterion: { event, value, answers }, path }: Placed): void {
  if (value ?? answers)
    demand(event === 'result', `${path}.${value ? 'value' : 'answers'}`, 'needs event: result')
  checkCodes(answers ?? [], path, 'answers')
  if (value === undefined) return
  const { min = -Infinity, max = Infinity, above = -Infinity, below = Infinity } = value
  const isPossible = min <= max && min < below && above < Math.min(max, below)
  demand(isPossible, `${path}.value`, 'has bounds that no number meets')
  const { unit = '', writtenIn = [] } = value
  demand(!unit || writtenIn.length === 0, `${path}.value.writtenIn`, 'cannot stand beside unit')
  demand([unit, ...writtenIn].every(isPlain), `${path}.value`, 'must name its units in plain text')
}

function checkEvents(study: Study, { criterion, path, role }: Placed): void {
  const { event, codeSet } = criterion
  checkCodes(criterion.codes, path)
  const isKnown = codeSet === undefined || study.codeSets?.some(({ name }) => name === codeSet)
  demand(isKnown === true, `${path}.codeSet`, `names ${codeSet}, which is not among codeSets`)
  const codes = codesOf(study, criterion)
  if (role === 'measurement')
    demand((event ?? 'result') === 'result', `${path}.event`, 'must be result for a measurement')
  if (event === 'death') return demand(codes.length === 0, path, 'can have no codes for a death')
  demand(codes.length > 0 || event === 'visit', `${path}.codes`, 'is needed, or else a codeSet')
  if (event === undefined || codes.length === 0) return
  const isImpossible = codes.every((code) => faultOf(code).length > 0)
  demand(!isImpossible, path, `can match no record. ${faultOf(codes[0]!)[0]}`)
  const rule = `is ${event}, but no such record has a code like ${codes[0]}`
  demand(
    codes.some((code) => canStandIn(event, code)),
    `${path}.event`,
    rule,
  )
}

function checkDays(days: Readonly<Record<string, string | undefined>>, path: string): void {
  const rule = 'is not a day in the form YYYY-MM-DD'
  for (const [field, day] of Object.entries(days))
    demand(day === undefined || isDay(day), `${path}.${field}`, rule)
  demand((days['since'] ?? '') <= (days['until'] ?? '9999'), `${path}.since`, 'is after until')
}

function checkWindow({ from = -Infinity, to = Infinity }: StudyWindow, path: string): void {
  demand(from > -Infinity || to < Infinity, path, 'needs from or to')
  demand(from <= to, `${path}.from`, 'is after to; days before the index are negative')
}

function checkTimes(study: Study, placed: Placed): void {
  const { cohort, series } = study
  const { criterion, path, isNested } = placed
  const { event, since, until, window, when, timing } = criterion
  checkDays({ since, until }, path)
  demand(when === undefined || series === undefined, `${path}.when`, 'is not for a series')
  if (when === 'current') {
    demand(LASTING.includes(event ?? ''), `${path}.when`, `needs event: ${LASTING.join(', or ')}`)
    const rule = 'means today, so it takes no dates; use overlaps for a period'
    demand((since ?? until ?? window) === undefined, `${path}.when`, rule)
  }
  for (const field of ['window', 'timing', 'sameVisit'])
    if (field in criterion) demandReference(study, placed, field)
  timing?.forEach((each, at) => checkWindow(each, `${path}.timing.${at}`))
  if (window === undefined) return
  checkWindow(window, `${path}.window`)
  const isAfterDeath = !isNested && cohort.index!.event === 'death' && (window.from ?? 0) > 0
  demand(!isAfterDeath, `${path}.window`, 'lies after the index event, which is the death')
}

function checkCounts({ criterion, path }: Placed): void {
  const { atLeast, atMost, event, window = {} } = criterion
  demand(atLeast !== 0 || atMost !== undefined, `${path}.atLeast`, 'of 0 is met by everyone')
  demand((atLeast ?? 0) <= (atMost ?? Infinity), `${path}.atLeast`, 'is above atMost')
  if (criterion.firstEver)
    demand(
      (atLeast ?? 0) <= 1,
      `${path}.atLeast`,
      'is above 1, but only one event is the first ever',
    )
  if (criterion.count === 'records') return
  const { from = -Infinity, to = Infinity } = window
  const days = event === 'death' ? 1 : timingOf(criterion) === 'starts' ? to - from + 1 : Infinity
  demand((atLeast ?? 0) <= days, `${path}.atLeast`, `counts days, and there can be only ${days}`)
}
