/**
 * Tells free text from a label, such as the name of a diagnosis, by one value alone. Neither the
 * column's name nor the value's frequency counts: a note can stand anywhere, and can be repeated.
 *
 * A label is a noun phrase of known words. A value is free text if it has the grammar of a note, if it
 * seems to name a person or a place, or if too little of it is understood to rule that out.
 * This is a heuristic, so it only raises a warning of `stele anonymize` and `stele dataset`.
 */
import {
  COLLOQUIAL,
  EPONYM_HEADS,
  INTRODUCERS,
  NAMES,
  NARRATIVE,
  TITLES,
  WORD_NAMES,
} from './note-words.ts'
import { isKnownWord } from './vocabulary.ts'
import { wordKey, wordsIn } from './words.ts'

/** Hardly any title in a code system is longer. The bounds also limit the work for one value. */
const LABEL_MAX = { characters: 500, words: 35 } as const
/** A colloquial note has so many words, so many distinct colloquial ones, and one in so many. */
const COLLOQUIAL_NOTE = { wordsMin: 4, countMin: 2, oneIn: 5 } as const
const UNKNOWN_WORDS_MIN = 3
/** A code, or a short category such as `entered-in-error`. */
const CODE = /^[A-Za-z\d]*(?:[-_](?:[a-z\d]+|[A-Z\d]+)){0,2}$/
const MONTH = 'jan|feb|march|apr|june?|july?|aug|sept?|oct|nov|dec'
const DAY_MONTH = `(?:${MONTH}|may|january|february|april|august|(?:septem|octo|novem|decem)ber)`
const STREET = 'street|road|avenue|lane|boulevard|terrace|crescent'

const ADDRESSES: readonly RegExp[] = [
  new RegExp(`\\b\\d+[a-z]?,? (?:\\p{L}+ ){1,3}(?:${STREET})\\b`, 'iu'),
  /\b\d+[a-z]?,? (?:\p{L}{3,} ){1,2}(?:st|rd|ave|blvd|ln|close|drive|court|way|place)\b/iu,
]

const NOTE_PATTERNS: readonly RegExp[] = [
  // A second sentence, or a whole one. A short word before a full stop may be an abbreviation.
  /(?:\p{L}{7}|(?<!\p{L})\p{Ll}{4,})[.!?] \p{Lu}\p{L}* \p{L}/u,
  /\S \S+ (?:\p{Ll}{4,}|\p{Lu}{4,}|\p{L}{6,})[.!]$/u,
  /[。！？।؟]/u,
  // The phrases of a history.
  /\b(?:pt|patient) (?:is|has|states|reports|reported|lives|will|feels)\b/i,
  /\b(?:lives|works|resides|teaches) (?:at|in|on|near|for|as|next)\b/i,
  /\b(?:last|next|this) (?:night|week|weekend|morning|evening)\b/i,
  /\b(?:for|x) ?(?:a|an|two|three|several|\d{1,2}) (?:days?|weeks?|months?)$/i,
  /\b(?:his (?!bundle)\p{L}|i(?: am| have|['’]m)\b|will (?:be|call|come|see|return)\b)/iu,
  /\b(?:seen|sent|found|discussed|reviewed|signed) (?:by|with|at)\b/i,
  // A street address.
  ...ADDRESSES,
  new RegExp(`\\b(?:on|at|in|off) (?!an? |the |public |local )\\p{L}+ (?:${STREET})\\b`, 'iu'),
  /(?:stra(?:ss|ß)e|str\.|weg|gasse|platz|straat|gatan) \d|\b(?:calle|avenida|rua|rue de|po box) /i,
  // A town with its postcode, in the United States, Britain or Canada.
  /\p{L}{3},? [A-Z]{2},? \d{5}(?:-\d{4})?(?![\d.]| ?(?:[Uu][Nn]|IU|iu|[Mm][GLgl]))/u,
  /\b[A-Z]{1,2}\d[A-Z\d]? \d(?!MG|ML|HR)[A-Z]{2}$|\b[A-Z]\d[A-Z] \d[A-Z]\d\b/,
  // The number of a chart, a room or a telephone, a day, or an age over 89.
  /\b(?:mrn|chart|record|acct|account|policy|id|number|no|nr|tel|ext|zip|ref)[ .:#]+[a-z]*-?\d{3}/i,
  /\b(?:room|bed|apt|flat) #?\d|\b(?:on|since|dob) \d{1,2}\/\d|[a-z] \d{3}-\d{4}$/i,
  new RegExp(`\\b\\d\\d?(?:st|nd|rd|th)? (?:of )?${DAY_MONTH}\\b`, 'i'),
  new RegExp(`\\b${DAY_MONTH} \\d\\d?(?:st|nd|rd|th)?\\b`, 'i'),
  /\b(?:9\d|1[01]\d)[ -]?(?:y\/?o|years?[ -]old)|\baged? (?:9[1-9]|1[01]\d)\b/i,
  /^(?:(?:9\d|10\d) ?(?:y|yrs?)?[ /]?(?:[mf]|male|female)|[mf]\/(?:9\d|10\d)),? \p{L}/iu,
  // Scripts without blanks: a long run, or the particles, titles and verbs of a sentence.
  /[\p{sc=Han}\p{sc=Hiragana}，、,]{13}|[\p{sc=Thai}\p{sc=Lao}\p{sc=Khmer}\p{sc=Myanmar}]{22}/u,
  /[她我了在由陪送昨今]|先生|女士|医生|醫生|女儿|儿子|邻居|丈夫|妻子|来院|家住|さん|[をはでへ]|が(?!ん)|した|ます/u,
]

interface Word {
  readonly key: string
  readonly isLower: boolean
  /** An initial capital, then lower case. */
  readonly isCapitalised: boolean
  /** The word is in no vocabulary. Numbers, codes and abbreviations do not count. */
  readonly isUnknown: boolean
}

function readWords(text: string): Word[] {
  const hasLower = /\p{Ll}/u.test(text)
  return wordsIn(text.replaceAll(/['’]s\b|\b[od]['’]/gi, '')).map((word) => {
    const key = wordKey(word)
    // A word with a digit, of one or two letters, or without a vowel.
    const isCode = /\d|^[a-z]{1,2}$|^[b-df-hj-np-tv-xz]+$/.test(key)
    const isAcronym = hasLower && /^[A-Z]{3,4}$/.test(word)
    return {
      key,
      isLower: /^\p{Ll}/u.test(word),
      isCapitalised: /^\p{Lu}\p{Ll}/u.test(word),
      isUnknown: NAMES.has(key) || !(isCode || isAcronym || isKnownWord(key)),
    }
  })
}

/** A name typed in lower case. The endings are those of participles and of Latin terms. */
const isLowerCaseName = (word: Word | undefined): boolean =>
  word?.isLower === true && word.isUnknown && !/(?:ing|ed|um|us|ae|ii|is|al)$/.test(word.key)

/** Verbs that follow a person's name in a note. */
const VERB_AFTER_NAME = /^(?:is|has|will|lives|reports|states|informed|aware|notified)$/

/** Whether a word is unknown or doubles as a name. A writer who uses capitals gives it one. */
function mayBeName(word: Word | undefined, usesCase: boolean): boolean {
  if (word === undefined || (usesCase && word.isLower)) return false
  return word.isUnknown || WORD_NAMES.has(word.key)
}

/** Whether a word is a name because of the title before it, as in "Dr Brown". */
function isNameAfterTitle(word: Word, previousWord: Word | undefined): boolean {
  if (previousWord === undefined || !TITLES.has(previousWord.key)) return false
  const isAddressed =
    previousWord.isCapitalised && word.isCapitalised && previousWord.key.length <= 3
  return isAddressed || word.isUnknown || WORD_NAMES.has(word.key)
}

/**
 * Whether a noun such as "disease" follows within three words, with only possible names between.
 */
function startsEponym(words: readonly Word[], at: number, usesCase: boolean): boolean {
  const noun = words
    .slice(at + 1, at + 4)
    .find((each) => EPONYM_HEADS.has(each.key) || !mayBeName(each, usesCase))
  return noun !== undefined && EPONYM_HEADS.has(noun.key)
}

/** Whether the words before a possible name show that it is one. */
function isIntroducedAsName(words: readonly Word[], at: number): boolean {
  const word = words[at]!
  const previousWord = words[at - 1]
  if (previousWord === undefined) return false
  if (INTRODUCERS.has(previousWord.key))
    return word.isUnknown || (word.isCapitalised && previousWord.isLower)
  if (!word.isUnknown || !word.isCapitalised) return false
  // A capital in mid-sentence marks a proper noun. An initial or a given name may come first.
  const preceding = previousWord.isLower ? previousWord : words[at - 2]
  if (preceding?.isLower !== true) return false
  return preceding.key.length > 3 || INTRODUCERS.has(preceding.key)
}

/**
 * Whether the word at this position seems to name a person or a place. A title or two listed names
 * always show one. Weaker signs do not count in an eponym, such as "Graves disease".
 */
function isNameAt(words: readonly Word[], at: number): boolean {
  const word = words[at]!
  const nextWord = words[at + 1]
  if (isNameAfterTitle(word, words[at - 1])) return true
  if (NAMES.has(word.key) && NAMES.has(nextWord?.key ?? '')) return true

  const usesCase = words.some(({ isCapitalised }) => isCapitalised)
  if (startsEponym(words, at, usesCase)) return false
  if (NAMES.has(word.key)) return true
  if (isLowerCaseName(word) && isLowerCaseName(nextWord)) return true

  if (!mayBeName(word, usesCase)) return false
  const isBeforeVerb = nextWord !== undefined && VERB_AFTER_NAME.test(nextWord.key)
  return mayBeName(nextWord, usesCase) || isBeforeVerb || isIntroducedAsName(words, at)
}

/**
 * Whether one value is free text: by its length, a note's phrases, a name, or too many colloquial
 * or unknown words.
 */
function isNote(text: string): boolean {
  if (CODE.test(text)) return false
  if (text.length > LABEL_MAX.characters) return true
  if (NOTE_PATTERNS.some((pattern) => pattern.test(text))) return true
  if (wordsIn(text).length < 2) return false
  // RxNorm ends a product's name with its brand in brackets.
  const words = readWords(text.replace(/(\d (?:MG|UNT|MEQ)\b.*)\[[^\]]{1,50}\]$/, '$1'))
  const longWords = words.filter(({ key }) => /^\D{3}/.test(key))
  if (longWords.length > LABEL_MAX.words) return true
  if (words.some(({ key }, at) => NARRATIVE.has(key) || isNameAt(words, at))) return true
  return endsInSignature(text, words) || isColloquial(words) || isMostlyUnknown(words)
}

/** Whether a value ends in an unknown, capitalised word, as "Asthma - Hansen" does. */
function endsInSignature(text: string, words: readonly Word[]): boolean {
  // A brand in parentheses does not end the value, so it does not count.
  return words.at(-1)?.isUnknown === true && /\P{L}\p{Lu}\p{Ll}{3,}$/u.test(text)
}

/** Whether colloquial words are several, and a fair share of all. A long title of ICD has a few. */
function isColloquial(words: readonly Word[]): boolean {
  const { wordsMin, countMin, oneIn } = COLLOQUIAL_NOTE
  if (words.length < wordsMin) return false
  const colloquialKeys = new Set(words.map(({ key }) => key).filter((key) => COLLOQUIAL.has(key)))
  return colloquialKeys.size >= Math.max(countMin, words.length / oneIn)
}

/** Whether unknown words are several, and at least half of all. */
function isMostlyUnknown(words: readonly Word[]): boolean {
  const unknownCount = words.filter(({ isUnknown }) => isUnknown).length
  return unknownCount >= UNKNOWN_WORDS_MIN && unknownCount * 2 >= words.length
}

/** Whether values hold a name or a street with marks between its words, as in `Smith;John`. */
function hasJoinedName(values: readonly string[]): boolean {
  const text = values
    .filter((value) => !value.includes(' '))
    .join(' ')
    .replaceAll(/[-_]+/g, ' ')
  if (!text.includes(' ')) return false
  if (ADDRESSES.some((pattern) => pattern.test(text))) return true
  const words = readWords(text)
  return words.slice(1).some((word, at) => isFullName([words[at]!, word]))
}

/**
 * Whether two possible names are a full one: one is a listed name, or both are unknown and
 * capitalised.
 */
function isFullName(pair: readonly Word[]): boolean {
  if (!pair.every(({ key, isUnknown }) => isUnknown || WORD_NAMES.has(key))) return false
  if (pair.some(({ key }) => NAMES.has(key))) return true
  return pair.every(({ isCapitalised, isUnknown }) => isCapitalised && isUnknown)
}

/** A cell may list several values, separated by `|` or `;`. It is free text if any of them is. */
export function isFreeText(cell: string): boolean {
  if (!/\p{L}/u.test(cell)) return false
  const plain = cell.normalize('NFKC').replaceAll(/\p{Cf}/gu, '')
  const values = plain.split(/[|;]/).map((value) => value.replaceAll(/\s+/g, ' ').trim())
  return values.some(isNote) || hasJoinedName(values)
}
