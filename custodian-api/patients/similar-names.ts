/** Tells a name that a system has cut short, or a clerk has mistyped, from the name of a twin. */
import { fold, wordsOf } from '../../clinical/names.ts'

/** No system's field for a name is narrower. */
const FIELD_LETTERS_MIN = 6
/** A shorter word that lacks only an ending is a name of its own, as Daniel is beside Daniela. */
const USUAL_FIELD_LETTERS = 8
const ENDING_LETTERS_MAX = 2
/** Li and Lu are different families. */
const MISTYPED_LETTERS_MIN = 5

/** Not folded, because folding drops letters that took room in the field. */
const writtenWords = (name: string): string[] =>
  name.normalize().match(/[\p{L}\p{M}\p{N}'’ʼ]+/gu) ?? []

const begins = (short: string, full: string): boolean => fold(full).startsWith(fold(short))

/** The last word, the last two words, and so on. Any of these may be the family name. */
const endsOf = (words: readonly string[]): string[] =>
  words.map((_, at) => words.slice(at).join(' '))

function isSameOrCut(short: string, full: string): boolean {
  if (fold(short) === fold(full)) return true
  if (!begins(short, full) || short.length < FIELD_LETTERS_MIN) return false
  return short.length >= USUAL_FIELD_LETTERS || full.length - short.length > ENDING_LETTERS_MAX
}

/** Whether `short` is `full` with its given or family name cut, or with less of its middle names. */
export function isShortFor(short: string, full: string): boolean {
  const [given = '', ...rest] = writtenWords(short)
  const [fullGiven = '', ...fullRest] = writtenWords(full)
  const family = rest.pop()
  if (family === undefined || !isSameOrCut(given, fullGiven)) return false
  // The cut may fall in any word of a double family name.
  const hasFamily = endsOf([...rest, family]).some((sent) =>
    endsOf(fullRest).some((whole) => isSameOrCut(sent, whole)),
  )
  return (
    hasFamily &&
    rest.every((middle) => fullRest.some((word) => begins(middle, word))) &&
    wordsOf(short).join('').length < wordsOf(full).join('').length
  )
}

/** The same given name, and a family name with one letter added, lost, changed or transposed. */
export function isMistyped(one: string, other: string): boolean {
  const a = wordsOf(one).at(-1) ?? ''
  const b = wordsOf(other).at(-1) ?? ''
  if (a === b || wordsOf(one)[0] !== wordsOf(other)[0]) return false
  if (Math.min(a.length, b.length) < MISTYPED_LETTERS_MIN) return false
  let at = 0
  while (a[at] === b[at]) at++
  const goesOnAlike = (inA: number, inB: number): boolean => a.slice(at + inA) === b.slice(at + inB)
  const isTransposed = a[at] === b[at + 1] && a[at + 1] === b[at] && goesOnAlike(2, 2)
  return isTransposed || goesOnAlike(1, 1) || goesOnAlike(1, 0) || goesOnAlike(0, 1)
}
