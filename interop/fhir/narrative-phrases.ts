/** Replaces phrases in a narrative's XHTML, whatever their case, spacing, escapes and markup. */

interface Word {
  readonly folded: string
  readonly start: number
  readonly end: number
}

/** A node in the trie of phrases, with one edge for each next word. `last` is set where a phrase ends. */
interface TrieNode {
  readonly next: Map<string, TrieNode>
  last?: { readonly phrase: string; readonly replacement: string }
}

const TAG = /<\/?[A-Za-z][^<>]*>/g
/** A tag, a named entity, a numeric entity, or one character. */
const TOKEN = /<\/?[A-Za-z][^<>]*>|&[A-Za-z]+;|&#(x[\da-fA-F]{1,5}|\d{1,6});|[^]/gu
const LETTER = /^[\p{L}\p{M}\p{N}]$/u
/** These scripts put no space between words. */
const UNSPACED = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}]/u
const TEXT_ATTRIBUTE = /(\s(?:title|alt|summary|abbr)\s*=\s*)(?:"([^"]*)"|'([^']*)')/g
/** Bounds the work for each word of a narrative. A longer phrase is known by its start. */
const PHRASE_WORDS_MAX = 100

const escapeXml = (text: string): string => text.replaceAll('&', '&amp;').replaceAll('<', '&lt;')

/**
 * Finds the words outside tags, in lower case, with their positions. Numeric entities are decoded.
 */
function splitWords(html: string): Word[] {
  const words: { text: string; start: number; end: number }[] = []
  // A letter at this position continues the last word.
  let continuesAt: number | undefined
  for (const { 0: token, 1: code, index: start } of html.matchAll(TOKEN)) {
    const character = code === undefined ? token : String.fromCodePoint(Number(`0${code}`))
    if (!LETTER.test(character)) continue
    const standsAlone = UNSPACED.test(character)
    if (standsAlone || start !== continuesAt) words.push({ text: '', start, end: start })
    const word = words.at(-1)!
    word.text += character
    word.end = start + token.length
    continuesAt = standsAlone ? undefined : word.end
  }
  return words.map(({ text, ...span }) => ({ ...span, folded: text.normalize().toLowerCase() }))
}

const foldedWords = (text: string): string[] =>
  splitWords(escapeXml(text)).map(({ folded }) => folded)

/** Whether a plain text has the words of a phrase, in their order. */
export const hasPhrase = (text: string, phrase: string): boolean =>
  ` ${foldedWords(text).join(' ')} `.includes(` ${foldedWords(phrase).join(' ')} `)

function buildTrie(replacements: ReadonlyMap<string, string>): TrieNode {
  const root: TrieNode = { next: new Map() }
  for (const [phrase, replacement] of replacements) {
    // A bare number or letter names nothing, and in a narrative it may be a dose.
    if (!/\p{L}/u.test(phrase) || /^\w$/.test(phrase)) continue
    let node = root
    for (const word of foldedWords(phrase).slice(0, PHRASE_WORDS_MAX)) {
      if (!node.next.has(word)) node.next.set(word, { next: new Map() })
      node = node.next.get(word)!
    }
    node.last = { phrase, replacement }
  }
  return root
}

/** Finds the longest phrase that starts at the word `first`, and where it ends in the text. */
function longestPhraseAt(
  words: readonly Word[],
  first: number,
  root: TrieNode,
): (TrieNode['last'] & { readonly end: number }) | undefined {
  let longest: ReturnType<typeof longestPhraseAt>
  let node: TrieNode | undefined = root
  for (let at = first; node !== undefined && at < words.length; at++) {
    node = node.next.get(words[at]!.folded)
    if (node?.last !== undefined) longest = { ...node.last, end: words[at]!.end }
  }
  return longest
}

/** Replaces the phrases outside tags, from left to right and without overlap. */
function replaceInText(html: string, root: TrieNode): string {
  const words = splitWords(html)
  let result = ''
  let copiedUntil = 0
  for (const [first, { start }] of words.entries()) {
    if (start < copiedUntil) continue
    const longest = longestPhraseAt(words, first, root)
    if (longest === undefined) continue
    const { phrase, replacement, end } = longest
    // The tags within the phrase stay, so that the XHTML stays well formed.
    const tags = html.slice(start, end).match(TAG) ?? []
    result += html.slice(copiedUntil, start) + replacement + tags.join('')
    // A match ends with its last word, so the phrase's closing bracket is skipped here.
    const endsInBracket = phrase.endsWith(')') && html[end] === ')'
    copiedUntil = endsInBracket ? end + 1 : end
  }
  return result + html.slice(copiedUntil)
}

/** Returns a function that replaces each phrase, also in tooltips. The longest phrase wins. */
export function phraseReplacer(
  replacements: ReadonlyMap<string, string>,
): (html: string) => string {
  const root = buildTrie(replacements)
  const inAttribute = (_: string, name: string, double?: string, single = ''): string => {
    const quote = double === undefined ? "'" : '"'
    return name + quote + replaceInText(double ?? single, root) + quote
  }
  return (html) =>
    replaceInText(html, root).replace(TAG, (tag) => tag.replace(TEXT_ATTRIBUTE, inAttribute))
}
