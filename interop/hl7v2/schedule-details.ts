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
/** The words in which senders spell out the patterns that Stele understands. */
const PLAIN_WORDS = new RegExp(
  String.raw`\d+|\b(?:once|twice|one|two|three|four|five|six|eight|twelve|times?|x|a|per|each|every|other|to|` +
    String.raw`at|in|the|as|needed|prn|minutes?|hours?|hrs?|days?|daily|weeks?|weekly|months?|monthly|` +
    String.raw`morning|evening|bedtime|nightly|before|after|meals?|breakfast|lunch|dinner|` +
    String.raw`[btq]id|q[a-z]{0,2})\b|(?<=\d)[a-z]\b`,
  'gi',
)

/** Whether words say more than a plain frequency does, as "Daily except Sunday" does. */
export const saysMore = (words: string): boolean =>
  /\p{L}/u.test(words.replaceAll(/\bq(?=\d)/gi, '').replaceAll(PLAIN_WORDS, ''))

/** Gives a repeat pattern's text, or else its period, or else ''. */
function patternWords(pattern: Value): string {
  const period = pattern(5) && `every ${joined([pattern(5), pattern(6)])}`
  return pattern(1, 2) || period
}

export function detailsOfTq1(tq1: Segment): SentDetails {
  const patterns = tq1.all(3)
  const hasWords = patterns.some(patternWords)
  const isAligned = patterns.some((pattern) => ALIGNING_COMPONENTS.some((at) => pattern(at)))
  const repeated = [2, 5, 6, 13].filter((field) => tq1.all(field).length > 1)
  return {
    words: hasWords ? patterns.map((each) => patternWords(each) || each(1)).join(', ') : '',
    duration: tq1.get(13) && joined([tq1.get(13), tq1.get(13, 2)]),
    unread: [...(isAligned ? [3] : []), ...repeated].map((field) => `TQ1-${field}`),
  }
}

/** TQ has no words for its pattern. Its tenth component makes an order wait for another. */
export const detailsOfTq = (tq: Value, position: string): SentDetails => ({
  words: '',
  duration: tq.whole(11),
  unread: tq.whole(10) ? [`${position}.10`] : [],
})
