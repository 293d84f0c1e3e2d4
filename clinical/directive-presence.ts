/** Tells the admission question "Has she an advance directive?" from a decision about her care. */
import { textsAt, type Json } from './json.ts'
import { FULL_CODE, LIMITED_CODE, RESUSCITATION, TRANSFUSION } from './terminology/conditions.ts'
import { isAbout, extractTerms, type Topic } from './terminology/topics.ts'
import { foldedWords } from './values.ts'

const DOCUMENT: Topic = {
  loinc: '75320-2, 42348-3',
  names: 'advanced? (care )?directives?, living will, [pm]olst, advance decision to refuse',
}
const DECISIONS = [FULL_CODE, LIMITED_CODE, RESUSCITATION, TRANSFUSION]
/**
 * The words of an answer that says only whether a directive exists. The summary shows the answer,
 * and any other word could state a decision.
 */
const ANSWER_WORDS: ReadonlySet<string> = new Set(
  `a absent active advance advanced an answer asked at available but chart completed copy declined
  directive directives does exist exists false file finding has have home in information is known
  living n no none not on one patient place present provided qualifier requested the to true unable
  unknown value will with y yes`.split(/\s+/),
)
const ANSWERS = ['valueString', 'valueCodeableConcept.text', 'valueCodeableConcept.coding.display']

/** Whether an Observation asks about a directive, and names no decision in any code, answer or note. */
export function saysOnlyWhetherDirectiveExists(json: Json): boolean {
  if (json['resourceType'] !== 'Observation' || 'component' in json) return false
  const texts = (paths: string[]): string[] => paths.flatMap((path) => textsAt(json, path))
  const said = extractTerms(
    json['code'],
    json['category'],
    json['valueCodeableConcept'],
    texts([
      'note.text',
      'code.coding.code',
      'category.coding.code',
      'valueCodeableConcept.coding.code',
    ]),
  )
  return (
    isAbout(DOCUMENT, extractTerms(json['code'])) &&
    !DECISIONS.some((topic) => isAbout(topic, said)) &&
    texts(ANSWERS).every((answer) => foldedWords(answer).every((word) => ANSWER_WORDS.has(word)))
  )
}
