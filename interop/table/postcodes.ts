/** Reads a column of postal codes: ZIP+4, lost leading zeros, and codes with letters. */
import { ambiguous, invalid } from './cells.ts'
import type { ParsedCells, Problem } from './cells.ts'
import { wordsOfName } from './text.ts'

/** Area, rest of the district, and the inward code if there is one. */
export const BRITISH_POSTCODE = /^([A-Z]{1,2})(\d[A-Z\d]??)(?: ?(\d[A-Z]{2}))?$/
const NAME =
  /(?:zip(?: ?codes?)?|post(?:al)? ?codes?|\bpostal|\bplz|postleitzahl)(?: (?:\d|cd|home|work|patient|res|residence))?$/
const LIKE_THE_OTHERS = 'a postcode like the others'
/** With or without its separator. It may have lost leading zeros. */
const ZIP_PLUS_FOUR = /^(\d{3,5})[- ]\d{4}$|^(\d{4,5})\d{4}$/

export const isPostcodeName = (name: string): boolean => NAME.test(wordsOfName(name))

export const isPostcodeLike = (text: string): boolean =>
  /^(?=.*\d)[a-z\d][a-z\d -]{1,10}(?:\.0)?$/i.test(text)

export interface PostcodeRules {
  /** The column's name, for the option that settles a problem. */
  readonly name: string
  /** `expected`: the command needs US ZIP codes. `declared`: the user says that they are. */
  readonly zip?: 'expected' | 'declared' | undefined
}

/**
 * Reads a column as ZIP codes, British postcodes, or codes of one length, whichever fits most rows.
 * `weights` says how many rows hold each text.
 */
export function readPostcodes(
  sourceTexts: readonly string[],
  weights: readonly number[],
  rules: PostcodeRules,
): ParsedCells {
  const texts = sourceTexts.map((text) =>
    text.normalize('NFKC').toUpperCase().replace(/\.0$/, '').replaceAll(/ +/g, ' '),
  )
  const rowsWith = (test: (text: string) => boolean): number =>
    texts.reduce((sum, text, at) => sum + (test(text) ? weights[at]! : 0), 0)
  const halfOfRows = rowsWith(() => true) / 2

  const isZip = (text: string): boolean => /^\d{5}(?:[- ]?\d{4})?$/.test(text)
  const zipRows = rowsWith(isZip)
  const otherRows = rowsWith((text) => !isZip(text) && !/^\d{3,4}$/.test(text))
  const hasFullZips = zipRows > 0
  const areMostlyZips = hasFullZips && zipRows >= otherRows
  if (rules.zip !== undefined || areMostlyZips) return readZips(texts, hasFullZips, rules)
  if (rowsWith((text) => BRITISH_POSTCODE.test(text)) > halfOfRows) return readBritish(texts)
  return readCodesOfOneLength(texts, weights)
}

function readBritish(texts: readonly string[]): ParsedCells {
  const notCode = invalid(LIKE_THE_OTHERS)
  const cells = texts.map((text) => {
    const [, area, district, inward] = BRITISH_POSTCODE.exec(text) ?? []
    if (area === undefined) return notCode
    return inward ? `${area}${district} ${inward}` : `${area}${district}`
  })
  return { type: 'postcode', cells, notes: ['British'] }
}

/** The length that most rows have. In a tie, the greater one. */
function commonLength(codes: readonly string[], weights: readonly number[]): number {
  const rows = new Map<number, number>()
  for (const [at, { length }] of codes.entries()) {
    rows.set(length, (rows.get(length) ?? 0) + weights[at]!)
  }
  const ranked = [...rows].map(([length, count]) => ({ length, count }))
  ranked.sort((a, b) => b.count - a.count || b.length - a.length)
  return ranked[0]?.length ?? 0
}

/** Accepts the codes of the usual length. A number that is one digit short gets a leading zero. */
function readCodesOfOneLength(texts: readonly string[], weights: readonly number[]): ParsedCells {
  const notCode = invalid(LIKE_THE_OTHERS)
  const haveOneLength = texts.every((text) => text.length === texts[0]!.length)
  const codes = haveOneLength ? texts : texts.map((text) => text.replaceAll(/[ -]/g, ''))
  const length = commonLength(codes, weights)
  const notes = new Set<string>()
  const cells = codes.map((code) => {
    if (code.length === length && isPostcodeLike(code)) return code
    const lacksLeadingZero = code.length === length - 1 && /^[1-9]\d*$/.test(code)
    if (!lacksLeadingZero) return notCode
    notes.add('leading zeros restored')
    return `0${code}`
  })
  return { type: 'postcode', cells, notes: [...notes] }
}

/** Cuts ZIP+4 codes to five digits, and restores lost leading zeros where that is certain. */
function readZips(
  texts: readonly string[],
  hasFullZips: boolean,
  rules: PostcodeRules,
): ParsedCells {
  const notes = new Set<string>()
  const rule = `if these are ZIP codes that lost their leading zeros, pass --type ${rules.name}=zip`
  const cells = texts.map((text): string | Problem => {
    const zipPlusFour = ZIP_PLUS_FOUR.exec(text)
    const code = zipPlusFour?.[1] ?? zipPlusFour?.[2] ?? text
    if (!/^\d{3,5}$/.test(code)) return invalid('a five-digit postcode or ZIP+4 code')
    if (zipPlusFour !== null) notes.add('ZIP+4 cut to five digits')
    if (code.length === 5) return code
    if (rules.zip !== 'declared' && zipPlusFour === null) {
      // Without a whole code beside it, three digits are a ZIP area and four may be foreign.
      if (code.length === 3 && !hasFullZips) return code
      const hasLostOneZero = code.length === 4 && hasFullZips && !code.startsWith('0')
      if (!hasLostOneZero) return ambiguous('a postcode has fewer than five digits', rule)
    }
    notes.add('leading zeros restored')
    return code.padStart(5, '0')
  })
  return { type: 'postcode', cells, notes: [...notes] }
}
