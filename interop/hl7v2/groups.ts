/**
 * Tells an OBX-4 that groups the lines of a report, as by specimen, from one that only counts the
 * lines of each text.
 */
import { outerGroupOf } from '../../clinical/sub-id.ts'
import type { Segment } from './message.ts'
import { textOf } from './observation-value.ts'

/** An OBX-3 that says what the other lines of its group are about. */
const SUBJECT_NAME =
  /\b(?:sites?|specimens?|source|part|tissue|organ|location|laterality|lesion)\b|&ANT\b|^(?:22633-2|31208-2|39111-0|66746-9)\b/i
const FINDING_NAME = /diagnos|descri|gross|microscop|comment|impression|finding/i

const groupOf = (obx: Segment): string => outerGroupOf(obx.get(4))
const codeOf = (obx: Segment): string => obx.raw(3).split('^', 1)[0] || obx.raw(3)
const namesSubject = (obx: Segment): boolean =>
  SUBJECT_NAME.test(obx.raw(3)) && !FINDING_NAME.test(obx.raw(3))

/**
 * Lists the groups of an order, or none unless several have lines of different codes. They are those
 * of the lines that name a subject, or of a code that returns after other codes.
 */
export function findGroups(segments: readonly Segment[]): Set<string> {
  const lines = segments.filter(groupOf)
  const isShared = (group: readonly Segment[]): boolean => new Set(group.map(codeOf)).size > 1
  const shared = new Set(
    [...Map.groupBy(lines, groupOf)].flatMap(([name, group]) => (isShared(group) ? [name] : [])),
  )
  const runStarts = lines.filter((obx, at) => at === 0 || codeOf(obx) !== codeOf(lines[at - 1]!))
  const evidence = [lines.filter(namesSubject), runStarts]
    .flatMap((candidates) => [...Map.groupBy(candidates, codeOf).values()])
    .map((ofCode) => [...new Set(ofCode.map(groupOf))])
  return new Set(
    evidence.filter((names) => names.filter((each) => shared.has(each)).length > 1).flat(),
  )
}

/** Whether each of these consecutive lines of one code is in a group, and none runs on into the next. */
export function isInGroups(run: readonly Segment[], groups: ReadonlySet<string>): boolean {
  return run.every((obx, at) => {
    if (!groups.has(groupOf(obx))) return false
    const last = run[at - 1]
    return !last || groupOf(last) === groupOf(obx) || !runsOn(run[0]!, last, obx)
  })
}

/** Whether a line completes the one before it: a heading, or a sentence that was wrapped. */
function runsOn(first: Segment, last: Segment, next: Segment): boolean {
  const before = textOf(last, 5).trim()
  if (/[:,]$/.test(before)) return true
  const isLowerCase = (obx: Segment): boolean => /^\s*[a-z]+\b/.test(textOf(obx, 5))
  return isLowerCase(next) && !isLowerCase(first) && /\w$/.test(before)
}

export const isSameGroup = (a: Segment, b: Segment): boolean => groupOf(a) === groupOf(b)

/** Gives the OBX-4 that the lines of one result share, or '' if it counts them. */
export function sharedSubId(lines: readonly Segment[]): string {
  const subIds = new Set(lines.map((obx) => obx.get(4)).filter(Boolean))
  if (subIds.size <= 1) return [...subIds].join()
  const groups = new Set([...subIds].map(outerGroupOf))
  return groups.size === 1 ? [...groups].join() : ''
}
