/** Reads the parts of TQ1 and TQ that a FHIR Timing does not get, so that a prescription can show them. */
import { joined } from '../../clinical/json.ts'
import type { Segment, Value } from './message.ts'

export interface SentDetails {
  /** Each repeat pattern in the sender's words, or else its code. Empty if none has words. */
  readonly words: string
  /** How long each dose takes. */
  readonly duration: string
  /** The positions of the filled parts that can change the schedule, and that nothing reads. */
  readonly unread: readonly string[]
}

/** The components of a repeat pattern (RPT) that tie it to the calendar, or to an event such as a meal. */
const ALIGNING_COMPONENTS = [2, 3, 4, 8, 9, 10, 11]
/** HL7 table 0527, for RPT-2. */
const CALENDAR_ALIGNMENT = /^(?:D[MWY]|HD|MY|NH|SN|WY|)$/i

/** Whether a pattern was sent as a plain coded value, with its text in the second component. */
const isCodedValue = (pattern: Value): boolean => !CALENDAR_ALIGNMENT.test(pattern(2))

/** Gives a repeat pattern's text and period, or ''. */
function patternWords(pattern: Value): string {
  if (isCodedValue(pattern)) return pattern.whole(2)
  const period = pattern(5) && `every ${joined([pattern(5), pattern(6)])}`
  return joined([pattern(1, 2), period], ', ')
}

const isAligned = (pattern: Value): boolean =>
  !isCodedValue(pattern) && ALIGNING_COMPONENTS.some((at) => pattern(at))

export function detailsOfTq1(tq1: Segment): SentDetails {
  const patterns = tq1.all(3)
  // An interval takes the pattern's place in the Timing, so even a bare code must be kept here.
  const hasWords = patterns.some(patternWords) || tq1.get(5) !== ''
  const repeated = [2, 5, 6, 10, 11, 13].filter((field) => tq1.all(field).length > 1)
  return {
    words: hasWords
      ? joined(
          patterns.map((each) => patternWords(each) || each(1)),
          ', ',
        )
      : '',
    duration: tq1.get(13) && joined([tq1.get(13), tq1.get(13, 2)]),
    unread: [...(patterns.some(isAligned) ? [3] : []), ...repeated].map((field) => `TQ1-${field}`),
  }
}

/** TQ has no words for its pattern. Its tenth component makes an order wait for another. */
export const detailsOfTq = (tq: Value, position: string): SentDetails => ({
  words: '',
  duration: tq.whole(11),
  unread: tq.whole(10) ? [`${position}.10`] : [],
})
