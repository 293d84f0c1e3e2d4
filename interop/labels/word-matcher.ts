/** Finds whole words and phrases in text with a trie, in time linear in the text. */
import { compareConfidentiality, type Rule } from './verdict.ts'

export interface Term {
  /** Words; a final `*` matches any ending. */
  readonly text: string
  readonly matchCase: boolean
  /** Absent for a harmless phrase, which hides the terms inside it. */
  readonly rule?: Rule
}

export interface WordMatch {
  readonly term: string
  readonly rule: Rule
  /** The match and up to `CONTEXT_CHARS` characters on each side. */
  readonly context: () => string
}

interface TrieNode {
  readonly next: Map<number, TrieNode>
  /** Terms that end here if the word does. */
  whole?: Term[]
  /** Terms that end here however the word goes on. */
  stems?: Term[]
}

const CONTEXT_CHARS = 48
/** Words with one of these between them are no phrase, so they hide no term. */
const CLAUSE_BREAK = /[\n\r.,;:!?|()]/
/** The edge between two words, whatever separates them. */
const WORD_BREAK = 32
const SEPARATOR = 1
const LETTER = 2
const DIGIT = 3
const IDEOGRAPH = 4
/** The kind and the lower case of each UTF-16 code unit, filled on first use. */
const KINDS = new Uint8Array(0x10000)
const LOWER_CASE = new Uint16Array(0x10000)

/**
 * Whether a code unit is a separator, letter, digit or ideograph. A 0 in the table is not yet
 * filled.
 */
function kindOf(unit: number): number {
  return KINDS[unit] || cacheUnit(unit)
}

/** Fills both tables for a code unit, and returns its kind. */
function cacheUnit(unit: number): number {
  const character = String.fromCharCode(unit)
  const kind = classify(character)
  LOWER_CASE[unit] = character.toLowerCase().charCodeAt(0)
  KINDS[unit] = kind
  return kind
}

function classify(character: string): number {
  // These scripts do not separate words, so each character counts as one.
  if (/[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Thai}]/u.test(character)) return IDEOGRAPH
  if (/\p{L}/u.test(character)) return LETTER
  return /\p{N}/u.test(character) ? DIGIT : SEPARATOR
}

/** Removes accents and invisible characters such as soft hyphens, and unfolds ligatures. */
function foldAccents(text: string): string {
  return /[\u0080-\uffff]/.test(text) ? text.normalize('NFKD').replace(/[\p{M}\p{Cf}]/gu, '') : text
}

/**
 * Finds the end of a word. A word is a run of letters or a run of digits, so `HIV1` is the same as
 * `HIV-1`.
 */
function wordEnd(text: string, start: number): number {
  const kind = kindOf(text.charCodeAt(start))
  let end = start + 1
  if (kind !== IDEOGRAPH) while (end < text.length && kindOf(text.charCodeAt(end)) === kind) end++
  return end
}

/** Finds the start of the first word at or after `from`, or else the end of the text. */
function wordStart(text: string, from: number): number {
  let start = from
  while (start < text.length && kindOf(text.charCodeAt(start)) === SEPARATOR) start++
  return start
}

function wordsOf(text: string): string[] {
  const words: string[] = []
  for (let start = wordStart(text, 0); start < text.length;) {
    const end = wordEnd(text, start)
    words.push(text.slice(start, end))
    start = wordStart(text, end)
  }
  return words
}

/**
 * Whether the capitals of a term stand in the text as written. Its lower-case words match any case
 * unless it has no others.
 */
function hasCaseOf(term: Term, matched: string): boolean {
  const termWords = wordsOf(foldAccents(term.text))
  const textWords = wordsOf(matched)
  const isLower = (word: string): boolean => word === word.toLowerCase()
  const hasCapitals = !termWords.every(isLower)
  const matchesAnyCase = (word: string): boolean => hasCapitals && isLower(word)
  return termWords.every(
    (word, index) => matchesAnyCase(word) || textWords[index]!.startsWith(word),
  )
}

/** The start of the word after the one at `start`. */
const nextWord = (text: string, start: number): number => wordStart(text, wordEnd(text, start))

/** A match that was reported, and where it ends in the text. */
interface Reported {
  readonly end: number
  readonly rule: Rule
}

/** Whether a later match lies inside an earlier one, and asks for no higher level. */
function isCoveredBy(earlier: Reported, end: number, rule: Rule): boolean {
  return end <= earlier.end && compareConfidentiality(rule.level, earlier.rule.level) <= 0
}

export class WordMatcher {
  readonly #root: TrieNode = { next: new Map() }

  constructor(terms: Iterable<Term>) {
    for (const term of terms) {
      let node = this.#root
      const path = wordsOf(foldAccents(term.text)).join(' ')
      for (let index = 0; index < path.length; index++) {
        // `wordsOf` has filled the table for each letter. A blank may be missing from it.
        const unit = LOWER_CASE[path.charCodeAt(index)] || WORD_BREAK
        if (!node.next.has(unit)) node.next.set(unit, { next: new Map() })
        node = node.next.get(unit)!
      }
      const list = term.text.endsWith('*') ? 'stems' : 'whole'
      node[list] ??= []
      node[list].push(term)
    }
  }

  /**
   * Reports each term in the text. A term is left out if it lies inside a harmless phrase, or inside
   * an earlier term of at least its level: "alcohol abuse" is not also "abuse".
   */
  scan(source: string, report: (match: WordMatch) => void): void {
    const text = foldAccents(source)
    // Where the harmless phrases found so far end.
    let harmlessUntil = 0
    let lastReported: Reported | undefined
    for (let start = wordStart(text, 0); start < text.length; start = nextWord(text, start)) {
      const candidates = this.#termsAt(text, start)
      if (candidates.length === 0) continue
      // Terms that start at this word hide only later ones, and not each other.
      const earlier = lastReported
      const matches = candidates.filter(
        ({ term, end }) => !term.matchCase || hasCaseOf(term, text.slice(start, end)),
      )
      for (const { term, end } of matches) {
        const isHarmless = term.rule === undefined && !CLAUSE_BREAK.test(text.slice(start, end))
        if (isHarmless) harmlessUntil = Math.max(harmlessUntil, end)
      }
      for (const { term, end } of matches) {
        const { rule } = term
        if (rule === undefined || end <= harmlessUntil) continue
        if (earlier !== undefined && isCoveredBy(earlier, end, rule)) continue
        lastReported = { end, rule }
        report({
          term: term.text,
          rule,
          context: () => text.slice(Math.max(0, start - CONTEXT_CHARS), end + CONTEXT_CHARS),
        })
      }
    }
  }

  /** Finds the terms that start at `start`, each with its end, shortest first. */
  #termsAt(text: string, start: number): { term: Term; end: number }[] {
    const candidates: { term: Term; end: number }[] = []
    let node: TrieNode | undefined = this.#root
    let position = start
    while (position < text.length) {
      const end = wordEnd(text, position)
      for (; position < end; position++) {
        node = node.next.get(LOWER_CASE[text.charCodeAt(position)]!)
        if (node === undefined) return candidates
        if (node.stems) for (const term of node.stems) candidates.push({ term, end })
      }
      if (node.whole) for (const term of node.whole) candidates.push({ term, end })
      node = node.next.get(WORD_BREAK)
      if (node === undefined) return candidates
      position = wordStart(text, end)
    }
    return candidates
  }
}
