/** Which records can end a pregnancy, and when. */
import { emergencyKindOf } from '../emergency-kind.ts'
import { hasFlag, read, type RecordFacts } from '../facts.ts'
import { textAt, type Json } from '../json.ts'
import { Links } from '../links.ts'
import {
  givesWeekOrDueDate,
  endMs,
  isPregnancyOnly,
  latestMs,
  runsOutMs,
  saysPregnant,
} from '../summary/pregnancy.ts'
import { isDenied, isMarkedEnded, isVisitDiagnosis, isVoid } from '../summary/stated.ts'

/** Later than any record, so that an end counts however far ahead it lies. */
const END_OF_TIME_MS = Date.UTC(9999, 0)

/** Whether a record is a valid statement about the patient's own pregnancy. */
export const isOfPregnancy = (each: RecordFacts): boolean =>
  emergencyKindOf(each.json!) === 'pregnancy' && !isVoid(each) && !hasFlag(each, 'other-subject')

/** Whether a record says that a pregnancy is over. A negative test does not: it may be false. */
export const endsPregnancy = (each: RecordFacts): boolean =>
  (saysPregnant(each) === false && !isDenied(each.json!)) ||
  (isPregnancyOnly(each) && isMarkedEnded(each))

/** Whether a record says when the pregnancy began, so that its 44 weeks limit the other records too. */
export const givesOnsetWeekOrDueDate = (each: RecordFacts): boolean =>
  givesWeekOrDueDate(each) || (isPregnancyOnly(each) && textAt(each.json, 'onsetDateTime') !== '')

/** The latest time at which a record may have ended the pregnancy. */
export const lastEndMs = (each: RecordFacts): number => Math.max(endMs(each), latestMs(each))

export const monthOf = (ms: number): string => new Date(ms).toISOString().slice(0, 7)

const UNKNOWN_MONTH = ''
const monthIfKnown = (ms: number): string => (ms === -Infinity ? UNKNOWN_MONTH : monthOf(ms))

/**
 * Finds the month, as `YYYY-MM`, in which a resource ends a pregnancy or lets it run out. Returns
 * `UNKNOWN_MONTH` if the resource alone does not say when, and undefined if it ends none.
 */
export function findEndMonth(json: Json): string | undefined {
  if (emergencyKindOf(json) !== 'pregnancy') return undefined
  const one = read({ json, source: '', record: '' }, new Links([]), { nowMs: END_OF_TIME_MS })
  if (!isOfPregnancy(one)) return undefined
  if (endsPregnancy(one)) {
    const statesItsDay = !isVisitDiagnosis(one) && one.date.length >= 10
    return statesItsDay ? monthIfKnown(lastEndMs(one)) : UNKNOWN_MONTH
  }
  return givesOnsetWeekOrDueDate(one) ? monthIfKnown(runsOutMs(one)) : undefined
}
