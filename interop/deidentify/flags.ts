/**
 * Recognises columns of yes and no. Removing the rarer answer would hide nobody, since the blanks
 * would show who gave it, and it would falsify the table.
 */
import { foldText } from '../table/text.ts'
import { countOccurrences, type TalliedValue } from './value-tally.ts'

/** The words for yes and for no. One column may mix those of a line, such as `Y` and `No`. */
const VOCABULARIES = [
  'y yes true 1 | n no false 0',
  't true | f false',
  'j ja | n nein nee nej nei',
  's si sí sì sim | n no não nao',
  'o oui | n non',
  'tak | nie',
  'да | нет',
  '是 有 | 否 无',
  'はい あり | いいえ なし',
  'pos positive + | neg negative -',
  'present | absent',
  'checked | unchecked',
  'dead died deceased | alive living survived',
].map((line) => {
  const [yes = [], no = []] = line.split(' | ').map((words) => words.split(' '))
  return { yes, no, all: [...yes, ...no] }
})

/** These say yes even if the other rows are blank. */
const PLAIN_YES = ['y', 'yes', 'true']
const UNKNOWN = ['u', 'unk', 'unknown', '?']

/** The answers that a list of nothing but yes, no and unknown implies: `[N]` allows `Y` too. */
export function impliedAnswers(declared: readonly string[]): string[] {
  const words = declared.map(foldText).filter((word) => !UNKNOWN.includes(word))
  // Alone, these letters and numbers are more likely a sex, a grade or a count.
  if (!words.some((word) => word.length > 1 || word === 'y' || word === 'n')) return []
  return VOCABULARIES.filter(({ all }) => words.every((word) => all.includes(word))).flatMap(
    ({ all }) => all,
  )
}

/** The values that answer yes or no, if such answers fill most of the column. */
export function findAnswers(values: readonly TalliedValue[]): Set<string> {
  const words = values.map(({ text }) => foldText(text))
  const hasAny = (wanted: readonly string[]): boolean => words.some((word) => wanted.includes(word))
  for (const { yes, no, all } of VOCABULARIES) {
    const answers = values.filter((_, at) => all.includes(words[at]!))
    const hasBoth = hasAny(yes) && (hasAny(no) || words.every((word) => PLAIN_YES.includes(word)))
    if (hasBoth && countOccurrences(answers) * 2 > countOccurrences(values))
      return new Set(answers.map(({ text }) => foldText(text)))
  }
  return new Set()
}
