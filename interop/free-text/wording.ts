/** Sorts the values that are not recognised as free text by how much their words alone vouch for them. */
import { COLLOQUIAL, NAMES, WORD_NAMES } from './note-words.ts'
import { readWords, type Word } from './recognise.ts'
import { isTermWord } from './vocabulary.ts'
import { wordSet } from './words.ts'

/**
 * - `token`: a code, a number with its unit, or one known word.
 * - `term`: several words, most of them from the terminology.
 * - `phrase`: other words, which are a label only if several people share them.
 * - `remark`: a phrase with everyday speech or a common name in it.
 * - `name`: only unknown words with capitals.
 */
export type Wording = 'token' | 'term' | 'phrase' | 'remark' | 'name'

const LINKS = wordSet('and with without due the not non for')
/** SNOMED CT ends the full name of a concept with its kind. */
const SEMANTIC_TAG = new RegExp(
  ' \\((?:disorder|finding|situation|procedure|person|event|substance|organism|product|' +
    'regime/therapy|morphologic abnormality)\\)$',
)

/** Up to four capitals are more often an abbreviation. */
const isName = ({ key, isUnknown, isLower, isTitled }: Word): boolean =>
  NAMES.has(key) || (isUnknown && !isLower && (isTitled || !/^[a-z]{1,4}$/.test(key)))

export function wordingOf(value: string): Wording {
  if (SEMANTIC_TAG.test(value)) return 'term'
  // This may be an age with a sex, and also a temperature or an isotope.
  if (/\s(?:9\d|10\d) ?[MF]\b/.test(value)) return 'remark'
  const all = readWords(value)
  const words = all.filter(({ key }) => !/\d|^[a-z]{1,2}$/.test(key) && !LINKS.has(key))
  if (words.some(isName) && words.every((word) => isName(word) || WORD_NAMES.has(word.key)))
    return 'name'
  const isJoined =
    !/\s/.test(value) && words.length <= 3 && !words.some(({ isUnknown }) => isUnknown)
  if (isJoined || words.length === 0 || (all.length === 1 && value.length <= 4)) return 'token'
  const isSpoken = ({ key }: Word): boolean => COLLOQUIAL.has(key) && key !== 'new'
  if (words.some((word) => isSpoken(word) || NAMES.has(word.key))) return 'remark'
  // A number beside one word may be an age or a postcode.
  if (words.length === 1 && /\d\d/.test(value)) return 'phrase'
  const terms = words.filter(({ key }) => isTermWord(key)).length
  // A pair such as "Normal delivery" is a term by one of its words.
  const isTerm = terms * 2 > words.length || (terms === 1 && all.length === 2)
  return isTerm && !words.some(isName) ? 'term' : 'phrase'
}
