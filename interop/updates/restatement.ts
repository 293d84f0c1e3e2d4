/** Tells a new version of a text report from an addition that nothing marks as one. */
import { wordsOf } from '../../clinical/names.ts'

const HEADINGS = /^[a-z ]{3,40}:/gim
const CONCLUSION_HEADING = /\b(?:impressions?|conclusions?|diagnos[ie]s|interpretation)(?::|$)/im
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
 * `isSection` says that OBX-3 names one part of the report for both. The first rule that applies
 * decides, so the strongest evidence comes first.
 */
export function restates(newer: string, older: string, isSection: boolean): boolean {
  const words = new Set(wordsOf(newer))
  const old = new Set(wordsOf(older))
  const added = [...words].filter((word) => !old.has(word))
  const keptCount = words.size - added.length

  // It is empty, or repeats the whole text. A correction may then even say who was told of it.
  if (words.size === 0 || keptCount >= old.size * NEARLY_ALL) return true
  if (repeatsHeadings(newer, older) && CONCLUSION_HEADING.test(newer)) return true

  // It says that it follows an earlier text.
  if (added.some((word) => SEQUEL.test(word))) return false

  // A section or a conclusion replaces the old one, and a text without a conclusion replaces none.
  if (isSection || CONCLUSION_HEADING.test(newer)) return true
  if (CONCLUSION_HEADING.test(older)) return false

  // Only the words are left to tell.
  const areValues = Math.max(words.size, old.size) <= VALUE_WORDS_MAX
  if (areValues) return true
  // Some of the old words in a new order make a new statement, and say nothing about the rest.
  const onlyReordersWords = added.length === 0 && !isShortened(newer, older)
  if (onlyReordersWords) return false
  const repeatsFirstLine = newer.startsWith(older.split('\n', 1)[0]!)
  return keptCount >= old.size * MANY || repeatsFirstLine
}

/** Whether the older text has several headings, and the newer one has each of them. */
function repeatsHeadings(newer: string, older: string): boolean {
  const headings = older.match(HEADINGS) ?? []
  return headings.length > 1 && headings.every((each) => newer.includes(each))
}
