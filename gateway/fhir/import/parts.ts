/** Divides the lines of one chart, if they are too many to hold in memory together. */
import { indexLines, type Line } from './lines.ts'

export interface PartLimits {
  readonly linesMax: number
  readonly bytesMax: number
}

export interface Parts<T> {
  readonly parts: readonly (readonly T[])[]
  /** With all that they refer to, they fit in no part. */
  readonly tooLarge: readonly T[]
}

/** Bounds the work on long chains of references, as a multiple of the lines and references. */
const STEPS_PER_ITEM = 16

const bytesOf = (lines: readonly Line[]): number =>
  lines.reduce((sum, { length }) => sum + length, 0)

/**
 * Each part has the Patient and everything that its lines refer to, so references resolve and labels
 * are inherited as in one request. A line that comes again in a later part is found unchanged.
 */
export function divideLines<T extends Line>(
  lines: readonly T[],
  { linesMax, bytesMax }: PartLimits,
): Parts<T> {
  if (lines.length <= linesMax && bytesOf(lines) <= bytesMax)
    return { parts: [lines], tooLarge: [] }
  const offering = indexLines(lines, 'offers')
  const patient = lines.find(({ kind }) => kind === 'patient')
  let steps = STEPS_PER_ITEM * lines.reduce((sum, { needs }) => sum + 1 + needs.length, 0)
  const newPart = () => ({ lines: new Set<T>(), bytes: 0 })
  const placed = new Set<T>()

  const add = (part: ReturnType<typeof newPart>, line: T): boolean => {
    const needed = new Set(part.lines.size === 0 && patient ? [patient, line] : [line])
    let { bytes } = part
    for (const each of needed) {
      bytes += each.length
      if (bytes > bytesMax || part.lines.size + needed.size > linesMax) return false
      for (const target of offering(each.needs)) {
        if (steps-- < 0) return false
        if (!part.lines.has(target)) needed.add(target)
      }
    }
    for (const each of needed) {
      part.lines.add(each)
      placed.add(each)
    }
    part.bytes = bytes
    return true
  }

  const parts = [newPart()]
  for (const line of lines) {
    if (steps < 0) break
    if (placed.has(line) || add(parts.at(-1)!, line)) continue
    const next = newPart()
    if (add(next, line)) parts.push(next)
  }
  return {
    parts: parts.map((part) => [...part.lines]),
    tooLarge: lines.filter((line) => !placed.has(line)),
  }
}
