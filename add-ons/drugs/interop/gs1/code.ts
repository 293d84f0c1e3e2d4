/** Reads the code on a pack: a GS1 element string, its bracketed form, or a Digital Link. */
import { SteleError } from '../../../../primitives/error.ts'
import { checkElement, expiryDate, leadingAi, predefinedLength } from './elements.ts'
import { refuseCode, refuseElement } from './errors.ts'

/** A code has a GTIN of 14 digits, an SSCC, or both. `expiry` is YYYY-MM-DD. */
export type Gs1Code = {
  readonly gtin?: string
  readonly serial?: string
  readonly lot?: string
  readonly expiry?: string
  readonly sscc?: string
}

type Element = readonly [ai: string, value: string]

export const CODE_LENGTH_MAX = 2048
const FIELDS = { gtin: '01', serial: '21', lot: '10', expiry: '17', sscc: '00' }
export const GS = '\u001d'
/** What scanners and people write for the group separator. */
const STAND_INS = /[<[{](?:GS|FNC1)[>\]}]|\\x1d|\\u001d|\\035|~d029|[␝↔^~| \t]/gi
/** The names that early Digital Links use for AIs. */
const NAMES = new Map(
  Object.entries({ gtin: '01', sscc: '00', ser: '21', lot: '10', exp: '17', cpv: '22' }),
)

/** Without the identifier of the barcode's kind, which some scanners put first. */
export const withoutSymbology = (text: string): string =>
  text.trim().replace(/^\](?:d[12]|Q[13]|C1|e0|J1)/, '')

/** `nowMs` decides the century of the expiry date. Throws `GS1_CODE_INVALID` or `GS1_CHECK_DIGIT`. */
export function parseGs1Code(text: string, nowMs: number = Date.now()): Gs1Code {
  if (text.length > CODE_LENGTH_MAX) refuseCode(`a code has at most ${CODE_LENGTH_MAX} characters`)
  const code = withoutSymbology(text)
  const split = /^https?:\/\//i.test(code) ? ofLink : code.startsWith('(') ? ofBrackets : ofString
  const values = new Map<string, string>()
  for (const [ai, value] of split(code)) {
    checkElement(ai, value)
    if ((values.get(ai) ?? value) !== value) refuseElement(ai, 'has two different values')
    values.set(ai, value)
  }
  if (!values.has('01') && (values.has('21') || !values.has('00')))
    refuseElement('01', 'is missing, so the code names no product')
  if (values.has('17')) values.set('17', expiryDate(values.get('17')!, nowMs))
  const present = Object.entries(FIELDS).filter(([, ai]) => values.has(ai))
  return Object.fromEntries(present.map(([field, ai]) => [field, values.get(ai)]))
}

/** Undefined if `parseGs1Code` refuses the text. */
export function maybeGs1Code(text: string, nowMs: number = Date.now()): Gs1Code | undefined {
  try {
    return parseGs1Code(text, nowMs)
  } catch (error) {
    if (error instanceof SteleError) return undefined
    throw error
  }
}

function* ofString(code: string): Generator<Element> {
  // `<GS>` is also a possible part of a serial number, so real separators take precedence.
  for (let rest of (code.includes(GS) ? code : code.replace(STAND_INS, GS)).split(GS)) {
    while (rest !== '') {
      const ai = leadingAi(rest)
      if (ai === undefined && /^\d\d/.test(rest))
        refuseElement(rest.slice(0, 2), 'is not one that GS1 defines')
      if (ai === undefined) refuseCode('expected an application identifier, such as 01 for a GTIN')
      const end = ai.length + (predefinedLength(ai) ?? rest.length)
      yield [ai, rest.slice(ai.length, end)]
      rest = rest.slice(end)
    }
  }
}

function* ofBrackets(code: string): Generator<Element> {
  const [before, ...parts] = code.replaceAll(GS, '').split(/(?<!\\)\((\d{2,4})\)/)
  if (before !== '') refuseCode('expected an application identifier, such as (01) for a GTIN')
  for (let at = 0; at < parts.length; at += 2) {
    const ai = parts[at]!
    const value = parts[at + 1]!.trim().replaceAll('\\(', '(')
    // Labels print long numbers in groups.
    yield [ai, predefinedLength(ai) === undefined ? value : value.replaceAll(/\s/g, '')]
  }
}

function* ofLink(link: string): Generator<Element> {
  // `URL` would drop a serial number of dots, and read + in a query as a space.
  const [, path, query] = /^[^/]*\/\/[^/?#]*([^?#]*)\??([^#]*)/.exec(link)!
  const segments = path!.replace(/\/$/, '').split('/')
  const pairs = query!.split('&').map((pair) => pair.split(/=(.*)/s))
  // Any path may precede the key, so read from the end.
  for (let key = ''; !/^(0[01]|gtin|sscc)$/.test(key);) {
    if (segments.length < 3) refuseElement('01', 'is missing, so the link names no product')
    pairs.push(segments.splice(-2))
    key = pairs.at(-1)![0]!
  }
  for (const [name = '', encoded = ''] of pairs) {
    const ai = NAMES.get(name) ?? name
    if (!/^\d{2,4}$/.test(ai)) continue
    const value = decode(ai, encoded)
    yield [ai, ai === '01' && /^(\d{8}|\d{12,13})$/.test(value) ? value.padStart(14, '0') : value]
  }
}

function decode(ai: string, value: string): string {
  try {
    return decodeURIComponent(value)
  } catch {
    return refuseElement(ai, 'has a % that is not percent-encoding; write it as %25')
  }
}
