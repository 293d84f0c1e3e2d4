/** Finds the columns whose name proves nothing, so that they are judged by their values. */
import { wordsOfName } from '../table/text.ts'
import { kindOfMember } from './member-names.ts'
import type { PathStep } from './path.ts'

/** In FHIR these name dates, places and notes. In a trial they also name a period or a posture. */
const AMBIGUOUS_HEADING =
  /^(?:start|started|end|period|position|line|summary|conclusion|data|row ?names|candidate|(?:se|vali)dated)$/

export const isAmbiguousHeading = (heading: string): boolean =>
  AMBIGUOUS_HEADING.test(wordsOfName(heading))

/** Whether the path ends in text that is often a label, such as a drug's name, and not in a note. */
export function endsInLabel(path: readonly PathStep[]): boolean {
  const words = path.map(({ name }) => wordsOfName(name)).join(' ')
  if (/\b(?:address|free|notes?|annotation|author)\b/.test(words)) return false
  return /\b(?:text|description|value string)$/.test(words)
}

/** Whether nothing but the word "text" or "string" speaks against a heading, as in `text_while_driving`. */
export function onlyMentionsText(heading: string): boolean {
  const rest = wordsOfName(heading).replaceAll(/(?<!free )\b(?:text|string)\b/g, '')
  return kindOfMember(rest) === undefined
}
