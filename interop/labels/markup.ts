/** Turns HTML, XML, RTF and JSON into the text that a reader would see. Nothing is validated. */

/** Stands where formatting changes. It may lie inside a word (`H<b>IV</b>`) or between two. */
const SOFT_BREAK = '\uE000'
const INLINE_TAG =
  /^<\/?(?:a|b|i|u|s|em|strong|span|font|mark|small|sub|sup|abbr|wbr|content|w:\w+)[\s/>]/i
const TAG = /<\/?[A-Za-z][^<>]*>/g
/** Base64 after the mark of a `data:` URL or of CDA, or else a bare run of 144 characters or more. */
const EMBEDDED_BASE64 =
  /(?:;base64,|representation=["']B64["'][^<>]{0,200}>)([A-Za-z\d+/\s]+)|(?<![A-Za-z\d+/])([A-Za-z\d+/]{72}[A-Za-z\d+/\s]{72}[A-Za-z\d+/\s]*)/g
/** A decimal, hexadecimal or named character entity, which may have been escaped twice. */
const ENTITY = /&(?:amp;)?(?:#(\d{1,7});?|#x([\da-f]{1,6});?|([a-z]{2,8});)/gi
const INVISIBLE_ENTITY = /^(?:shy|zwn?j)$/
const ACCENTED_ENTITY = /^(.)(?:acute|grave|circ|uml|tilde|ring|cedil|caron)$/
/** The control words of RTF that stand between two words. */
const RTF_SEPARATOR = /^(?:par|line|tab|cell|row|sect|page|bullet|e[mn]dash|[lr](?:dbl)?quote)$/
/** A byte in hex, a Unicode escape, a control word, a control symbol, a brace or a line break. */
const RTF_TOKEN =
  /\\'([\da-f]{2})|\\u(-?\d{1,5}) ?(?:\\'[\da-f]{2}|\?)?|\\([a-z]{1,32})(?:-?\d{1,10})? ?|\\([^a-z])|[{}\r\n]/gi

/**
 * Returns the texts to search: the visible text, with and without breaks at its formatting, and the
 * tags. The format is told from the content, since declared types are often wrong.
 */
export function searchableTexts(source: string): string[] {
  if (/^\s*\{\\rtf/.test(source)) return withAndWithoutBreaks(rtfToText(source))
  const text = source.includes('\\') ? unescapeBackslashes(source) : source
  // The tags are searched too: they hold CDA's display names, and plain text may have angle brackets.
  const tags: string[] = []
  const visible = text.replace(TAG, (tag) => {
    tags.push(tag)
    return INLINE_TAG.test(tag) ? SOFT_BREAK : '\n'
  })
  return [
    ...withAndWithoutBreaks(decodeEntities(visible)),
    ...(tags.length > 0 ? [decodeEntities(tags.join('\n'))] : []),
  ]
}

/** The codes in XML attributes, as CDA writes them. */
export function* codesInXml(text: string): Generator<{ system: string; code: string }> {
  if (!text.includes('codeSystem')) return
  for (const [tag] of text.matchAll(TAG)) {
    const system = /\scodeSystem\s*=\s*["']([^"']+)/.exec(tag)?.[1]
    const code = /\scode\s*=\s*["']([^"']+)/.exec(tag)?.[1]
    if (system !== undefined && code !== undefined) yield { system, code }
  }
}

/** Base64 inside text: a picture in HTML or RTF, the body of a CDA document, a part of a mail. */
export function* embeddedBase64(text: string): Generator<string> {
  for (const [, marked, bare] of text.matchAll(EMBEDDED_BASE64))
    yield (marked ?? bare!).replace(/\s+/g, '')
}

function withAndWithoutBreaks(text: string): string[] {
  return text.includes(SOFT_BREAK)
    ? [text.replaceAll(SOFT_BREAK, ''), text.replaceAll(SOFT_BREAK, ' ')]
    : [text]
}

/**
 * Decodes character entities. Word matching ignores accents and punctuation, so a named entity is
 * its base letter, nothing or a space.
 */
function decodeEntities(text: string): string {
  return text.replace(ENTITY, (_, decimal?: string, hex?: string, name?: string) => {
    if (name === undefined) {
      const codePoint = decimal === undefined ? parseInt(hex!, 16) : Number(decimal)
      return String.fromCodePoint(Math.min(codePoint, 0x10ffff))
    }
    if (INVISIBLE_ENTITY.test(name)) return ''
    if (name === 'szlig') return 'ß'
    return ACCENTED_ENTITY.exec(name)?.[1] ?? ' '
  })
}

/** Decodes JSON's escapes. Without this, the `\n` before a word would become its first letter. */
function unescapeBackslashes(text: string): string {
  return text.replace(/\\(?:u([\dA-Fa-f]{4})|[nrt])/g, (escape, hex?: string) =>
    hex === undefined ? `\n${escape[1]}${SOFT_BREAK}` : String.fromCharCode(parseInt(hex, 16)),
  )
}

function rtfToText(rtf: string): string {
  return rtf.replace(
    RTF_TOKEN,
    (token, hex?: string, unit?: string, word?: string, symbol?: string) => {
      if (hex !== undefined) return String.fromCharCode(parseInt(hex, 16))
      if (unit !== undefined) return String.fromCharCode(Number(unit))
      if (word !== undefined) return RTF_SEPARATOR.test(word) ? '\n' : SOFT_BREAK
      if (symbol !== undefined) return symbol === '-' ? '' : ' '
      return token === '{' || token === '}' ? SOFT_BREAK : ''
    },
  )
}
