/** Recognizes the entries that systems write only because a section must have one. */
import type { Concept } from './datatypes.ts'

const NO_MEDICATION_OR_PROBLEM = new RegExp(
  '^(?:no (?:known )?(?:hospital discharge medications|medications administered)|' +
    String.raw`no (?:medication|problem)s? (?:data|information)\b.*|` +
    String.raw`(?:medication|problem)s?(?: administ\w+)? (?:excluded/)?not (?:available|documented))\.?$`,
  'i',
)

const CARE =
  '(?:procedure|immuni[sz]ation|vaccin(?:e|ation)|encounter|goal(?:s? and instruction)?)s?'
const RECORDED = '(?:is |are )?(?:applicable|available|documented|indicated|recorded|on file)'
const NO_CARE_WORDINGS = [
  `no (?:known )?${CARE}(?: data| information)?(?: ${RECORDED})?`,
  `no (?:data|information)(?: ${RECORDED})? (?:about|on|for) ${CARE}`,
]
const NO_CARE = new RegExp(String.raw`^(?:${NO_CARE_WORDINGS.join('|')})\.?$`, 'i')

/** Whether the name of a medication or problem is a text such as "No problem data is applicable". */
export const isPlaceholder = ({ text = '' }: Concept): boolean =>
  NO_MEDICATION_OR_PROBLEM.test(text)

/** The same for a procedure, vaccine, visit or goal. One that has a code is never a placeholder. */
export const isCarePlaceholder = ({ text = '', coding = [] }: Concept = {}): boolean =>
  coding.length === 0 && NO_CARE.test(text)
