/** Reads what a clinician types to find a patient: a name, with or without a birth date, or a number. */
import { DAY_MS } from '../../../primitives/time.ts'
import { findBirthDate } from './birth-dates.ts'
import { FINDING_LIMITS, type SoughtTerms } from './terms.ts'

/** Text that can be read in several ways keeps all of them, and none is preferred. */
export interface PatientQuery extends SoughtTerms {
  /** A given name, a family name and a whole birth date, which other hospitals need. */
  readonly isWholeName: boolean
}

export type PatientQueryFault = 'too-short' | 'too-long' | 'bad-date' | 'date-alone'

/** Words that only announce the date. */
const BORN = /(?<=^|[ ,;(])(?:born(?: on)?|d\.?o\.?b\.?|nacid[oa](?: el)?):? ?$/i
/** Hospitals index a name also without its title, and many store none. */
const TITLE = /^(?:mrs?|ms|miss|dra?|sra?|srta)\.?$/i
/** Synthetic names, such as Abdul218, end in digits. */
const NAME_WORD = /^['’ʼ]?\p{L}[\p{L}\p{M}'’ʼ.·‐–-]*(?:(?<=[\p{Ll}\p{M}])\d+)?$/u
/** These scripts put no space between the family name and the given name. */
const UNSPACED = /[\p{sc=Han}\p{sc=Hangul}\p{sc=Hiragana}\p{sc=Katakana}]{2}/u
/** Dates that are written so can also be the end of a number, as in AB 19840602. */
const LIKE_NUMBER = /^[\d -]+$/
/** A lone vowel without a dot may be a whole name, such as the Korean O. */
const INITIAL = /^(?:(?:\p{L}\.)+|[b-df-hj-np-tv-xz])$/iu
/** What announces a number, as in MRN 106, NHS no. 943 476 5919 or #106. */
const LABEL =
  /^(?:(?:mrn|nhs|ssn|id|(?:medical )?record|chart|patient|hospital)(?: (?:number|no\.?|id))?[ :#]+|# ?)/i
/** Its first word has a digit, and no name follows. */
const BARE_NUMBER = /^[^ |]*\d[^ |]*(?: [\d-]+)*$/

/** Gives the number behind a label, if the text has one. */
export function withoutLabel(text: string): string | undefined {
  const bare = text.replace(LABEL, '')
  return bare !== text && BARE_NUMBER.test(bare) ? bare : undefined
}

const tokensOf = (text: string): string[] =>
  text.split(/[ ,;:()*^"]+/).filter((token) => /[\p{L}\p{N}]/u.test(token))

const isName = (tokens: readonly string[]): boolean =>
  tokens.length > 0 && tokens.every((token) => NAME_WORD.test(token))

const withoutTitle = (tokens: string[]): string[] =>
  tokens.length > 1 && TITLE.test(tokens[0]!) ? tokens.slice(1) : tokens

const byNumber = (number: string): PatientQuery => ({ number, birthDates: [], isWholeName: false })

/** A name with a date in no known form must not pass for a number that nobody has. */
function numberOrFault(text: string): PatientQuery | PatientQueryFault {
  const words = tokensOf(text).filter((token) => /^\p{L}{3,}$/u.test(token)).length
  const hasDayAndMonth = /(?:^| )\d{1,2}\/\d{1,2}\b/.test(text)
  return words > 1 || (words === 1 && hasDayAndMonth) ? 'bad-date' : byNumber(text)
}

/** One word may also be a number, such as mrn1001. */
function withoutDate(text: string): PatientQuery | PatientQueryFault {
  const tokens = tokensOf(text)
  if (!isName(tokens)) return numberOrFault(text)
  const name = withoutTitle(tokens).join(' ')
  return { ...(tokens.length === 1 && { number: name }), name, birthDates: [], isWholeName: false }
}

/** Drops a word that announces the date, unless it may be a name, as in Max Born. */
function nameAround(before: string, after: string): string[] {
  const all = tokensOf(`${before} ${after}`)
  const kept = tokensOf(`${before.replace(BORN, '')} ${after}`)
  const mayBeName = kept.length < 2 && /Born ?$/.test(before)
  return mayBeName ? all : kept
}

export function parsePatientQuery(typed: string, nowMs: number): PatientQuery | PatientQueryFault {
  const plain = typed
    .toWellFormed()
    .normalize('NFKC')
    .replaceAll(/\p{Cf}/gu, '')
  const text = plain.replaceAll(/[\s\p{Cc}]+/gu, ' ').trim()
  if (text.length > FINDING_LIMITS.charactersMax) return 'too-long'
  const value = text.slice(text.indexOf('|') + 1)
  if (!/\p{N}|\p{L}.*\p{L}/u.test(value)) return 'too-short'
  if (text.includes('|')) return byNumber(text.replace(/^\|/, ''))
  if (withoutLabel(text) !== undefined) return byNumber(text)

  // In some time zones it is tomorrow already.
  const date = findBirthDate(text, new Date(nowMs + DAY_MS).toISOString().slice(0, 10))
  if (date === undefined) return withoutDate(text)
  const { written, before, after, readings } = date
  const tokens = nameAround(before, after)
  if (tokens.length === 0)
    return readings.length === 0 || /^[\d ]+$/.test(written) ? byNumber(text) : 'date-alone'
  if (!isName(tokens)) return numberOrFault(text)
  const mayBeNumber = tokens.length === 1 && LIKE_NUMBER.test(written)
  if (readings.length === 0) return mayBeNumber ? byNumber(text) : 'bad-date'
  const words = withoutTitle(tokens)
  const name = words.join(' ')
  const wholeWords = words.filter((word) => !INITIAL.test(word))
  const isWholeName = (wholeWords.length > 1 || UNSPACED.test(name)) && readings[0]!.includes('-')
  return { ...(mayBeNumber && { number: text }), name, birthDates: readings, isWholeName }
}

/**
 * Whether the text is worth a lookup as a number. A word without a digit is not, and nor is one with
 * a year or a date, unless that is one run of digits, as in AB 19840602.
 */
export const isLikelyNumber = ({ number = '', birthDates }: PatientQuery): boolean =>
  (birthDates.length === 0 ? /[\p{N}|]/u : /\d{6}/).test(number)

/** Lists the numbers to seek. A label may be a part of the number, as in MRN-1001, so both are. */
export function numbersOf({ number }: PatientQuery): string[] {
  if (number === undefined) return []
  const bare = withoutLabel(number)
  return bare === undefined ? [number] : [number, bare]
}
