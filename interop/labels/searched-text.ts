/**
 * Decides which part of a string element is searched for words. A record's page shows nearly every
 * element, so codes, numbers and URLs are searched too (docs/reference/records/labelling.md).
 */
import { wordsBesideName } from '../../clinical/person-display.ts'
import { asText, type JsonObject } from '../fhir/json.ts'
import { normaliseSystem } from './code-systems.ts'
import { displaysName, IDENTIFIER_KEY, mayAddClinic } from './elements.ts'
import { builtInTerms, withoutHexIds } from './words.ts'

/** The object that has a string as its member. */
export interface Holder {
  readonly object: JsonObject
  readonly key: string
  readonly path: string
  readonly resourceType: string
  readonly isAttachment: boolean
}

/** Strings that only link or describe data, and that no reader is shown as a record's content. */
const UNSHOWN_KEYS: ReadonlySet<string> = new Set([
  'resourceType',
  'id',
  'reference',
  'fullUrl',
  'versionId',
  'hash',
  'contentType',
])
const URL_KEYS: ReadonlySet<string> = new Set([
  'system',
  'url',
  'profile',
  'source',
  'valueUri',
  'valueUrl',
])
const NUMBER_KEYS: ReadonlySet<string> = new Set([
  'version',
  'linkId',
  'currency',
  'valueUuid',
  'valueId',
  'udi',
  'carrierHRF',
  'carrierAIDC',
  'lotNumber',
  'serialNumber',
  'distinctIdentifier',
  'subscriberId',
])

/** Matches the path of an element of `meta`, which is not shown. */
export const IN_META = /(?:^|\.)meta(?:\.|$)/
const IN_IDENTIFIER_TYPE = /(?:(?:^|\.)i|I)dentifier\.type(?:\.|$)/
const SCHEME_AND_HOST = /^[a-z][a-z\d+.-]*:\/\/[^/]*/i
const PHRASE = /\p{L}{2} \p{L}/u
const LETTERS_AND_DIGITS = /[\p{L}\p{N}]+/gu
const WORD_OR_DIGITS = /^(?:\p{L}[\p{Ll}\p{Lo}]+|\p{N}+)$/u
const LETTERS = /\p{L}+/gu
const LONG_WORD_OR_HIV = /^(?:\p{L}{4,}|hiv)$/iu
/** With digits between its letters, this is a random key such as "7K2M-9Q4Z-AIDS". */
const GROUPS_OF_FOUR = /^[A-Z\d]{4}(?:-[A-Z\d]{4}){2,}$/
const DIGITS_BETWEEN_LETTERS = /[A-Z]\d+[A-Z]/
/** The name of a test, such as "HIV1P24AG". About one random number in a million begins so. */
const HIV_WITH_TYPE = /^hiv[12]/i
const CAMEL_CASE_BREAK = /(?<=\p{Ll})(?=\p{Lu})/gu
/** A number that a person designed has few groups of letters, as "S26HIV0012" or "HIV1RNA" has. */
const DESIGNED_GROUPS_MAX = 2
/** So many letters spell a listed word in only a few of a million random numbers. */
const UNLIKELY_LETTERS_MIN = 5

let shortStems: readonly string[] | undefined

/** Returns the text to search for the member `name`, which is '' if there is none. */
export function searchedText(name: string, text: string, holder: Holder): string {
  const { object, key, path, isAttachment } = holder
  const isExtension = key === 'extension' || key === 'modifierExtension'
  if (name === 'id' && isExtension) return wordsInCode(text)
  // A resource's own `reference` is a URL of literature.
  if (name === 'reference' && 'resourceType' in object) return wordsInUrl(text)
  if (UNSHOWN_KEYS.has(name)) return ''
  // An attachment's data is decoded instead. SampledData, which has an `origin`, has only numbers.
  if (name === 'data') return isAttachment || 'origin' in object ? '' : text
  if (name === 'display') return wordsInDisplay(text, holder)
  if (name === 'code' && hasStandardSystem(object) && !hasSystemOfNames(object))
    return IN_META.test(path) ? '' : wordsInCode(text)
  if (name === 'value' && IDENTIFIER_KEY.test(key))
    return hasSystemOfNames(object) ? text : wordsInCode(text)
  if (NUMBER_KEYS.has(name)) return wordsInCode(text)
  // As the type of a number, PID means "patient id", and not pelvic inflammatory disease.
  if (!URL_KEYS.has(name))
    return IN_IDENTIFIER_TYPE.test(path) ? text.replace(/(?<![A-Za-z])PID(?![A-Za-z])/g, '0') : text
  // An identifier's system is the address of the organization that issued it.
  if (isAttachment || IDENTIFIER_KEY.test(key) || IN_META.test(path)) return ''
  return name === 'url' && isExtension ? wordsInExtensionName(text) : wordsInUrl(text)
}

/** Drops the name of a person or an organization from a `display`. */
function wordsInDisplay(text: string, { resourceType, key, object }: Holder): string {
  if (!displaysName(resourceType, key, object)) return text
  return mayAddClinic(resourceType, key, object) ? wordsBesideName(text) : ''
}

/** Whether a coding's system is no local one, whose codes are often words: `hiv-viral-load`. */
function hasStandardSystem(coding: JsonObject): boolean {
  const system = asText(coding['system'])
  return (
    system !== undefined &&
    !normaliseSystem(system).startsWith('local:') &&
    !/category|specialty|service/i.test(system)
  )
}

/** Whether a code or an identifier is a name, as under `medication-name`. The summary shows it as one. */
const hasSystemOfNames = (object: JsonObject): boolean =>
  /name$/i.test(asText(object['system']) ?? '')

/**
 * Keeps the words of a code or a number, and drops its short abbreviations other than HIV. They
 * occur by chance, as in the number "PID-4711" or the hash "9cd4e".
 */
function wordsInCode(text: string): string {
  const code = withoutHexIds(text)
  if (!/\p{L}/u.test(code)) return ''
  if (PHRASE.test(code)) return code
  const isRandomKey = GROUPS_OF_FOUR.test(code) && DIGITS_BETWEEN_LETTERS.test(code)
  return code.replace(LETTERS_AND_DIGITS, (run) => {
    // A random number spells a short word too often, so only long ones count, such as a drug's name.
    if (isRandomKey || looksRandom(run)) return wordsInRun(run, cannotMatchByChance)
    return WORD_OR_DIGITS.test(run) ? run : wordsInRun(run, (word) => LONG_WORD_OR_HIV.test(word))
  })
}

/** Keeps the groups of letters that count, among the letters and digits between two separators. */
const wordsInRun = (run: string, counts: (word: string) => boolean): string =>
  (run.match(LETTERS) ?? []).filter(counts).join(' ') || '0'

const looksRandom = (run: string): boolean =>
  !HIV_WITH_TYPE.test(run) && (run.match(LETTERS)?.length ?? 0) > DESIGNED_GROUPS_MAX

/** Whether a word is long, and begins with no short term that matches any ending, such as `ssri*`. */
function cannotMatchByChance(word: string): boolean {
  if (word.length < UNLIKELY_LETTERS_MIN) return false
  shortStems ??= builtInTerms()
    .filter(({ text }) => text.endsWith('*') && text.length <= UNLIKELY_LETTERS_MIN)
    .map(({ text }) => text.slice(0, -1))
  const lowerCase = word.toLowerCase()
  return !shortStems.some((stem) => lowerCase.startsWith(stem))
}

/** Keeps the words after the host, which is the address of an organization. */
function wordsInUrl(url: string): string {
  if (/^data:/i.test(url)) return ''
  const path = url.replace(SCHEME_AND_HOST, '')
  const withBreaks = path.replace(LETTERS_AND_DIGITS, (run) => {
    const broken = run.replace(CAMEL_CASE_BREAK, '-')
    // The parts no longer look random, so the short ones are dropped here.
    return looksRandom(run) ? wordsInRun(broken, cannotMatchByChance).replaceAll(' ', '-') : broken
  })
  return wordsInEither(path, withBreaks)
}

const wordsInEither = (code: string, withBreaks: string): string =>
  withBreaks === code ? wordsInCode(code) : `${wordsInCode(code)}\n${wordsInCode(withBreaks)}`

/** An extension is shown under the last part of its URL, such as "Hiv status" for `hivStatus`. That is never random. */
function wordsInExtensionName(url: string): string {
  const name = url.split(/[/:#]/).at(-1)!
  return wordsInEither(name, name.replace(CAMEL_CASE_BREAK, '-'))
}
