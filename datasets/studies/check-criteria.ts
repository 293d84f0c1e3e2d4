/** Refuses criteria that no record could meet, or that could be read in two ways. */
import { canStandIn, faultOf } from '../../client/studies/code-checks.ts'
import type { Study, StudyCriterion } from '../../client/studies/study-types.ts'
import { maybeDayNumber } from '../../primitives/calendar.ts'
import type { SteleError } from '../../primitives/error.ts'
import { codesOf, criteriaOf, GROUPS, isGroup, listedCodes, timingOf } from './criteria.ts'
import type { Placed } from './criteria.ts'
import { studyError } from './errors.ts'

export const CODES_MAX = 20_000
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
  let uses = 0
  for (const placed of criteria) {
    if (isGroup(placed.criterion)) checkGroup(placed)
    else {
      checkEvents(study, placed)
      checkTimes(study, placed)
      checkCounts(placed)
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
function needsEvent({ any, all, none, atLeast, atMost }: StudyCriterion): boolean {
  if (any) return any.every(needsEvent)
  if (all) return all.some(needsEvent)
  if (none) return !none.every(needsEvent)
  return (atLeast ?? (atMost === undefined ? 1 : 0)) > 0
}

function checkCodes(codes: readonly string[], path: string): void {
  const rule = 'must have the form system|code, such as http://loinc.org|4548-4'
  for (const code of codes) {
    const isCode = /^[^|\s]+\|\.*[^.\s]\S*$/.test(code) && code.length <= 200
    demand(isCode && isPlain(code), `${path}.codes`, rule)
  }
}

function checkGroup({ criterion, path }: Placed): void {
  const group = GROUPS.find((each) => each in criterion)!
  const allowed = [group, 'name', 'kind', ...(criterion.codes.length === 0 ? ['codes'] : [])]
  for (const field of Object.keys(criterion))
    demand(allowed.includes(field), `${path}.${field}`, `cannot stand beside ${group}`)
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

function checkTimes({ cohort, series }: Study, { criterion, path }: Placed): void {
  const { event, since, until, window, when } = criterion
  for (const [field, day] of Object.entries({ since, until }))
    demand(
      day === undefined || isDay(day),
      `${path}.${field}`,
      'is not a day in the form YYYY-MM-DD',
    )
  demand((since ?? '') <= (until ?? '9999'), `${path}.since`, 'is after until')
  demand(when === undefined || series === undefined, `${path}.when`, 'is not for a series')
  if (when === 'current') {
    demand(LASTING.includes(event ?? ''), `${path}.when`, `needs event: ${LASTING.join(', or ')}`)
    const rule = 'means today, so it takes no dates; use overlaps for a period'
    demand((since ?? until ?? window) === undefined, `${path}.when`, rule)
  }
  if (window === undefined) return
  const { from = -Infinity, to = Infinity } = window
  demand(cohort.index !== undefined, `${path}.window`, 'needs cohort.index, from which it counts')
  demand(from > -Infinity || to < Infinity, `${path}.window`, 'needs from or to')
  demand(from <= to, `${path}.window.from`, 'is after to; days before the index are negative')
  const isAfterDeath = cohort.index!.event === 'death' && from > 0
  demand(!isAfterDeath, `${path}.window`, 'lies after the index event, which is the death')
}

function checkCounts({ criterion, path }: Placed): void {
  const { atLeast, atMost, event, window = {} } = criterion
  demand(atLeast !== 0 || atMost !== undefined, `${path}.atLeast`, 'of 0 is met by everyone')
  demand((atLeast ?? 0) <= (atMost ?? Infinity), `${path}.atLeast`, 'is above atMost')
  const { from = -Infinity, to = Infinity } = window
  const days = event === 'death' ? 1 : timingOf(criterion) === 'starts' ? to - from + 1 : Infinity
  demand((atLeast ?? 0) <= days, `${path}.atLeast`, `counts days, and there can be only ${days}`)
}
