/**
 * Tells the lines of a text report, which are joined, from separate results that share a code. A
 * run is a sequence of consecutive OBX segments that have text, and the same code and time.
 */
import type { Hints } from '../conversion.ts'
import type { Service } from './categories.ts'
import { findGroups, isInGroups, isSameGroup } from './groups.ts'
import { cutBefore, type Segment } from './message.ts'
import { TEXT_TYPES, textOf, valueType } from './observation-value.ts'

/** An OBX, and the segments after it up to the next OBX. */
export type ObxLine = readonly [obx: Segment, ...rest: Segment[]]

/** The lines that make one record. */
export interface ResultLines {
  readonly lines: readonly ObxLine[]
  readonly text?: Hints['text']
  readonly grouping?: Hints['grouping']
}

/** An OBX-3 that names a narrative, or has the suffix of a section. */
const PROSE_NAME =
  /report|text|narrative|impression|finding|conclusion|interpret|descri|comment|note|&[A-Z]{3}\b/i
/** An OBX-3 whose lines are usually separate findings. */
const LIST_NAME = /\borg\b|organism|isolate|bacteri|fung|\bcult|identif|antibod|variant|allele/i
const ORGANISM = /cocc|bacill|bacter|monas|\bcoli\b|klebsiella|proteus|candida|\bCFU\b/i
/** A heading, the end of a sentence, or many words. */
const PROSE_LINE = /^[A-Z][A-Z ]{3,40}:|:$| \w{3,40}\.(?: |$)|^(?:\S+ +){7}/m
const ADDENDUM_NAME = /addend|supplement(?:al|ary) report|&ADT\b/i
/** A heading after at most three lines of titles. A sentence before it would be the report. */
const ADDENDUM_START =
  /^(?:.*[^.\s]\s*\n){0,3}\W*(?!see )(?:\w+ ){0,2}(?:addendum|supplement(?:al|ary) (?:report|diagnosis))(?! will | to follow| pending)/i
/** So much of a text shows what kind it is. */
const OPENING_LENGTH = 300

export const firstObx = (lines: readonly ObxLine[]): Segment => lines[0]![0]
const statusOf = ([obx]: ObxLine): string => obx.get(11).toUpperCase()
const isProse = ([obx]: ObxLine): boolean => /^(?:TX|FT)$/.test(valueType(obx))
const openingOf = (text: string): string => text.trim().slice(0, OPENING_LENGTH)

/** Groups the OBX segments of one order, or those outside any, by the record that they make. */
export function resultsIn(
  segments: readonly Segment[],
  service: Service | undefined,
): ResultLines[] {
  const [, ...groups] = cutBefore(segments, ({ name }) => name === 'OBX')
  const lines = groups.map(([obx, ...rest]): ObxLine => [obx!, ...rest])
  const [first] = lines[0] ?? []
  // A set id or a sub-id above 1 shows that earlier lines were left out.
  const isExcerpt = [1, 4].some((field) => Number(first?.get(field)) > 1)
  const kind = isExcerpt ? 'excerpt' : 'whole'
  const [, ...runs] = cutBefore(lines, (line, last) => !last || !mayContinue(last, line))
  const groupNames = findGroups(lines.map(([obx]) => obx))
  return runs.flatMap((run) => {
    if (!isText(firstObx(run))) return { lines: run }
    return joinTexts(run, service, kind).flatMap((each) => cutByGroup(each, groupNames))
  })
}

/** Gives each group, such as a specimen, its own part of a report's text. */
function cutByGroup(result: ResultLines, groups: ReadonlySet<string>): ResultLines[] {
  const segments = result.lines.map(([obx]) => obx)
  if (!result.text || !isInGroups(segments, groups)) return [result]
  const [, ...parts] = cutBefore(result.lines, ([obx], last) => !last || !isSameGroup(last[0], obx))
  return parts.map((lines, at) => ({ ...result, lines, grouping: at === 0 ? 'first' : 'further' }))
}

/**
 * Whether a value is really text. Many laboratories send their numbers as text, and only the unit
 * shows it.
 */
function isText(obx: Segment): boolean {
  if (!TEXT_TYPES.has(valueType(obx))) return false
  const isNumberWithUnit = obx.get(6) !== '' && /^[<>=\s]*-?[\d.]/.test(obx.raw(5))
  return !isNumberWithUnit
}

/**
 * Whether two consecutive lines belong to one run. The second may omit the time, or OBX-3's end.
 */
function mayContinue([last]: ObxLine, [next]: ObxLine): boolean {
  const isSameTime = !next.raw(14) || !last.raw(14) || next.raw(14) === last.raw(14)
  // Some senders name the report only in its first line.
  const isSameCode =
    `${last.raw(3)}^`.startsWith(`${next.raw(3)}^`) || (!next.raw(3) && isProse([next]))
  return isText(last) && isText(next) && isSameCode && isSameTime
}

/**
 * Joins consecutive texts of one code and time into a report and its addenda, or into separate
 * results.
 */
function joinTexts(
  run: readonly ObxLine[],
  service: Service | undefined,
  kind: Hints['text'],
): ResultLines[] {
  if (!isReport(run, service)) {
    // In a list, only TX or FT lines with the same type, OBX-4 and status make one result.
    const [, ...results] = cutBefore(run, (line, last) => {
      const isSame = [2, 4, 11].every((field) => line[0].raw(field) === last?.[0].raw(field))
      return !(isSame && isProse(line))
    })
    return results.map((lines) => ({ lines }))
  }
  // A correction may repeat the lines that it deletes, so those are left out unless all are
  // deleted.
  const undeletedLines = run.filter((line) => !/^[DW]$/.test(statusOf(line)))
  for (const [obx] of run.slice(1)) obx.markRead(3)
  // The status B marks appended lines, so the text is cut where that status begins or ends.
  const [, ...parts] = cutBefore(
    undeletedLines.length > 0 ? undeletedLines : run,
    (line, last) => !last || (statusOf(line) === 'B') !== (statusOf(last) === 'B'),
  )
  return parts.map((lines) => ({ lines, text: isAddendum(lines) ? 'addendum' : kind }))
}

/** Joins the values of these lines into one text. */
export function joinedText(lines: readonly ObxLine[]): string {
  return lines
    .map(([obx]) => textOf(obx, 5))
    .join('\n')
    .trim()
}

/** Guesses whether the lines are one narrative, rather than a list of results such as organisms. */
function isReport(run: readonly ObxLine[], service: Service | undefined): boolean {
  const { isStudy, isCulture } = service ?? {}
  const name = firstObx(run).raw(3)
  const texts = run.map(([obx]) => openingOf(textOf(obx, 5)))
  if (ADDENDUM_NAME.test(name) || ADDENDUM_START.test(texts[0]!)) return true
  const hasOnlyNumbers = texts.every((text) => /^[\d\s./<>+-]+$/.test(text))
  if (hasOnlyNumbers) return false
  // No list has a blank line in its middle, or a sentence that goes on in the next line.
  const isWrapped = /^[A-Z]/.test(texts[0]!) && texts.some((text) => /^[a-z]+\b.*\.$/.test(text))
  if (isWrapped || texts.slice(1, -1).includes('')) return true
  const isList = isCulture || LIST_NAME.test(name) || texts.every((text) => ORGANISM.test(text))
  if (isList && !isStudy) return /report|narrative/i.test(name)
  if (isStudy || run.some(isProse) || PROSE_NAME.test(name)) return true
  return texts.some((text) => PROSE_LINE.test(text))
}

/** Whether the status, the name or the opening words of a text mark it as an addendum. */
export function isAddendum(lines: readonly ObxLine[]): boolean {
  const first = lines[0]!
  if (statusOf(first) === 'B' || ADDENDUM_NAME.test(first[0].raw(3))) return true
  return ADDENDUM_START.test(openingOf(joinedText(lines)).replace(/\s*\n\s*/g, '\n'))
}
