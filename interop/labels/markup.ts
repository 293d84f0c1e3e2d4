/** Turns HTML, XML, RTF and JSON into the text that a reader would see. Nothing is validated. */

/** Stands where formatting changes. It may lie inside a word (`H<b>IV</b>`) or between two. */
const SOFT_BREAK = '\uE000'
const INLINE_TAG =
  /^<\/?(?:a|b|i|u|s|em|strong|span|font|mark|small|sub|sup|abbr|wbr|content|w:\w+)[\s/>]/i
const TAG = /<\/?[A-Za-z][^<>]*>/g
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
  const pattern =
    /(?:;base64,|representation=["']B64["'][^<>]{0,200}>)([A-Za-z\d+/\s]+)|(?<![A-Za-z\d+/])([A-Za-z\d+/]{72}[A-Za-z\d+/\s]{72}[A-Za-z\d+/\s]*)/g
  for (const [, marked, bare] of text.matchAll(pattern)) yield (marked ?? bare!).replace(/\s+/g, '')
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
  return text.replace(
    /&(?:amp;)?(?:#(\d{1,7});?|#x([\da-f]{1,6});?|([a-z]{2,8});)/gi,
    (_, decimal?: string, hex?: string, name?: string) => {
      if (name === undefined)
        return String.fromCodePoint(
          Math.min(decimal === undefined ? parseInt(hex!, 16) : Number(decimal), 0x10ffff),
        )
      if (/^(?:shy|zwn?j)$/.test(name)) return ''
      if (name === 'szlig') return 'ß'
      return /^(.)(?:acute|grave|circ|uml|tilde|ring|cedil|caron)$/.exec(name)?.[1] ?? ' '
    },
  )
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
      if (word !== undefined)
        return /^(?:par|line|tab|cell|row|sect|page|bullet|e[mn]dash|[lr](?:dbl)?quote)$/.test(word)
          ? '\n'
          : SOFT_BREAK
      if (symbol !== undefined) return symbol === '-' ? '' : ' '
      return token === '{' || token === '}' ? SOFT_BREAK : ''
    },
  )
}
