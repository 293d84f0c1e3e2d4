/** The character sets, delimiters and escape sequences of HL7 v2 (chapter 2). */
import { isUtf8 } from 'node:buffer'
import { malformed } from './split.ts'

export interface Delimiters {
  readonly field: string
  readonly component: string
  readonly repetition: string
  /** Empty if the message declares none. */
  readonly escape: string
  readonly subcomponent: string
}

export const STANDARD_DELIMITERS: Delimiters = {
  field: '|',
  component: '^',
  repetition: '~',
  escape: '\\',
  subcomponent: '&',
}

const DELIMITER_BY_ESCAPE = {
  F: 'field',
  S: 'component',
  R: 'repetition',
  E: 'escape',
  T: 'subcomponent',
} as const

/** Names of HL7 table 0211 that `TextDecoder` spells differently. */
const CHARSETS: ReadonlyMap<string, string> = new Map([
  ['GB 18030-2000', 'gb18030'],
  ['BIG-5', 'big5'],
  ['KS X 1001', 'euc-kr'],
  ['ISO IR87', 'iso-2022-jp'],
])

/** Reads MSH-1 and MSH-2. Undefined unless the text starts with MSH and distinct delimiters. */
export function delimitersOf(text: string): Delimiters | undefined {
  // A delimiter is any ASCII punctuation other than `_`.
  const field = /^MSH([!-/:-@[-^`{-~])/.exec(text)?.[1]
  const declared = field && text.slice(4, 11).split(field)[0]!
  if (!field || !declared || !/^[!-/:-@[-^`{-~]{2,5}$/.test(declared)) return undefined
  if (new Set(declared).size < declared.length) return undefined
  const [component, repetition, escape = '', subcomponent = ''] = declared
  return { field, component: component!, repetition: repetition!, escape, subcomponent }
}

/**
 * The label of the character set for `TextDecoder`. Valid UTF-8 wins over MSH-18, because files are
 * often converted without a change to the header. Throws `HL7_MALFORMED`.
 */
export function detectCharset(
  bytes: Uint8Array,
  declared: string,
): { readonly charset: string; readonly isGuess: boolean } {
  const name = declared.toUpperCase()
  // ISO-2022-JP has only 7-bit bytes and would pass for UTF-8, so its escape byte is tested first.
  if (name.includes('ISO IR87') && bytes.includes(0x1b)) {
    return { charset: 'iso-2022-jp', isGuess: false }
  }
  if (isUtf8(bytes)) return { charset: 'utf-8', isGuess: false }
  // The bytes are not the ASCII or Unicode that MSH-18 states or implies, so guess.
  if (/^$|ASCII|UNICODE|UTF/.test(name)) return { charset: 'windows-1252', isGuess: true }
  const label = CHARSETS.get(name) ?? name.replace(/^8859\//, 'iso-8859-')
  try {
    return { charset: new TextDecoder(label).encoding, isGuess: false }
  } catch {
    throw malformed('the character set in MSH-18 is not supported; convert the message to UTF-8')
  }
}

/**
 * Returns a function that replaces escape sequences. An unknown sequence stays as it is: senders
 * often leave a backslash unescaped.
 */
export function createUnescape(delimiters: Delimiters, charset: string): (text: string) => string {
  const { escape } = delimiters
  if (escape === '') return (text) => text
  // The sequences are a delimiter or a highlight, bytes in hexadecimal, or a formatting command.
  const body = String.raw`[FSRETHNP]|X(?:[\dA-Fa-f]{2}){1,999}|\.(?:br|sp|ce|fi|nf|in|ti|sk) ?[+-]?\d{0,3}`
  const pattern = new RegExp(`\\${escape}(${body})\\${escape}`, 'g')
  const decoder = new TextDecoder(charset)
  const replace = (code: string): string => {
    if (Object.hasOwn(DELIMITER_BY_ESCAPE, code))
      return delimiters[DELIMITER_BY_ESCAPE[code as keyof typeof DELIMITER_BY_ESCAPE]]
    if (code.startsWith('X')) {
      const bytes = Buffer.from(code.slice(1), 'hex')
      return charset === 'utf-8' && !isUtf8(bytes)
        ? bytes.toString('latin1')
        : decoder.decode(bytes)
    }
    if (/^\.(?:br|sp|ce)/.test(code)) return '\n'
    if (code === 'P') return '#'
    return code.startsWith('.sk') ? ' ' : ''
  }
  // `text.replace` would hold every match at once, in many times the memory of the text, so the
  // result is built in batches.
  return (text) => {
    if (!text.includes(escape)) return text
    const pieces: string[] = []
    let done = ''
    let from = 0
    for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
      pieces.push(text.slice(from, match.index), replace(match[1]!))
      from = pattern.lastIndex
      if (pieces.length >= 4096) done += pieces.splice(0).join('')
    }
    return done + pieces.join('') + text.slice(from)
  }
}

/** Escapes text for a message with the standard delimiters. */
export function escapeText(text: string): string {
  return text.replace(/[|^~\\&\p{Cc}]/gu, (character) => {
    const name = Object.entries(DELIMITER_BY_ESCAPE).find(
      ([, key]) => STANDARD_DELIMITERS[key] === character,
    )
    const code = name?.[0] ?? `X${Buffer.from(character).toString('hex').toUpperCase()}`
    return `\\${code}\\`
  })
}
