/** Tells a new version of a text report from an addition that nothing marks as one. */
import { wordsOf } from '../../clinical/names.ts'

const HEADINGS = /^[a-z ]{3,40}:/gim
const VERDICT_HEADING = /\b(?:impressions?|conclusions?|diagnos[ie]s|interpretation)(?::|$)/im
/** Words that refer to an earlier text, or name the studies that follow one. */
const SEQUEL =
  /^(?:unchanged|remains?|above|original|additional|further|discussed|notified|immuno.*|molecular|mutat.*|fish|her2|receptors?)$/
/** So short a text is a value, such as "Not detected". */
const VALUE_WORDS_MAX = 3
/** A text that keeps this share of the old words is a new version, whatever it adds. */
const NEARLY_ALL = 0.9
/** This share is enough if nothing marks the text as a sequel. */
const MANY = 0.5

/** Whether the newer text is the older one with some words left out. */
function isShortened(newer: string, older: string): boolean {
  const words = wordsOf(newer)
  let foundCount = 0
  for (const word of wordsOf(older)) if (word === words[foundCount]) foundCount++
  return foundCount === words.length
}

/**
 * Whether the newer text is a new version of the older one, rather than an addition to it.
 * `isSection` says that OBX-3 names one part of the report for both.
 */
export function restates(newer: string, older: string, isSection: boolean): boolean {
  const words = new Set(wordsOf(newer))
  const old = new Set(wordsOf(older))
  const added = [...words].filter((word) => !old.has(word))
  const keptCount = words.size - added.length
  if (words.size === 0 || keptCount >= old.size * NEARLY_ALL) return true
  // A corrected report often says who was told of it, and still has each of its headings.
  const headings = older.match(HEADINGS) ?? []
  const hasHeadings = headings.length > 1 && headings.every((each) => newer.includes(each))
  if (hasHeadings && VERDICT_HEADING.test(newer)) return true
  if (added.some((word) => SEQUEL.test(word))) return false
  if (isSection || VERDICT_HEADING.test(newer)) return true
  if (VERDICT_HEADING.test(older)) return false
  if (Math.max(words.size, old.size) <= VALUE_WORDS_MAX) return true
  // Some of the old words in a new order make a new statement, and say nothing about the rest.
  if (added.length === 0 && !isShortened(newer, older)) return false
  return keptCount >= old.size * MANY || newer.startsWith(older.split('\n', 1)[0]!)
}
