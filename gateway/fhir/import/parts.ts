/** Divides the lines of one chart, if they are too many to hold in memory together. */
import { indexLines, type Line } from './lines.ts'

export interface PartLimits {
  readonly linesMax: number
  readonly bytesMax: number
}

export interface Parts<T> {
  readonly parts: readonly (readonly T[])[]
  /** The lines that fit in no part together with all that they refer to. */
  readonly tooLarge: readonly T[]
}

interface Part<T> {
  readonly lines: Set<T>
  bytes: number
}

/** Bounds the work on long chains of references, as a multiple of the lines and references. */
const STEPS_PER_ITEM = 16

const totalBytes = (lines: readonly Line[]): number =>
  lines.reduce((sum, { length }) => sum + length, 0)

/**
 * Divides lines into parts within the limits. Each part has the Patient and everything that its
 * lines refer to, so references resolve and labels are inherited as in one request. A line that
 * comes again in a later part is found unchanged.
 */
export function divideLines<T extends Line>(
  lines: readonly T[],
  { linesMax, bytesMax }: PartLimits,
): Parts<T> {
  if (lines.length <= linesMax && totalBytes(lines) <= bytesMax)
    return { parts: [lines], tooLarge: [] }
  // A line `offers` the names by which it can be cited, and `needs` those that it cites.
  const findCitedLines = indexLines(lines, 'offers')
  const patient = lines.find(({ kind }) => kind === 'patient')
  let stepsLeft = STEPS_PER_ITEM * lines.reduce((sum, { needs }) => sum + 1 + needs.length, 0)
  const newPart = (): Part<T> => ({ lines: new Set(), bytes: 0 })

  /** Returns the lines that a part needs in order to take `line`, or undefined if they do not fit. */
  const findAddition = (part: Part<T>, line: T): T[] | undefined => {
    const needed = new Set(part.lines.size === 0 && patient ? [patient, line] : [line])
    let { bytes } = part
    // The loop also visits what it adds, so it follows chains of references.
    for (const each of needed) {
      bytes += each.length
      if (bytes > bytesMax || part.lines.size + needed.size > linesMax) return undefined
      for (const target of findCitedLines(each.needs)) {
        if (stepsLeft < 0) return undefined
        stepsLeft--
        if (!part.lines.has(target)) needed.add(target)
      }
    }
    return [...needed]
  }

  const parts = [newPart()]
  const assignedLines = new Set<T>()
  for (const line of lines) {
    // Once the steps are used up, all lines that are in no part yet count as too large.
    if (stepsLeft < 0) break
    if (assignedLines.has(line)) continue
    // Try the last part, and then a new one. A line that fits neither is too large.
    let part = parts.at(-1)!
    let addition = findAddition(part, line)
    if (addition === undefined) {
      part = newPart()
      addition = findAddition(part, line)
      if (addition === undefined) continue
      parts.push(part)
    }
    for (const each of addition) {
      part.lines.add(each)
      assignedLines.add(each)
    }
    part.bytes += totalBytes(addition)
  }
  return {
    parts: parts.map((part) => [...part.lines]),
    tooLarge: lines.filter((line) => !assignedLines.has(line)),
  }
}
