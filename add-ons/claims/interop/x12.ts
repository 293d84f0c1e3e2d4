/** Splits X12 text into segments and transaction sets, and checks the envelopes. */
import { invalid, refusal, type ClaimPosition, type Warn } from './errors.ts'
import type { Cents } from './model.ts'
import { parseCents } from './values.ts'

export class Segment {
  readonly tag: string
  /** In the file, from 1. */
  readonly position: number
  readonly elements: readonly string[]
  /** The component separator of the interchange. */
  readonly separator: string

  constructor(elements: readonly string[], position: number, separator: string) {
    this.tag = elements[0] ?? ''
    this.position = position
    this.elements = elements
    this.separator = separator
  }

  place(index?: number): ClaimPosition {
    const place = { segment: this.tag, position: this.position }
    if (index === undefined) return place
    return { ...place, element: this.tag + String(index).padStart(2, '0') }
  }

  text(index: number): string {
    return this.elements[index] ?? ''
  }

  required(index: number): string {
    if (this.text(index) === '') throw invalid(this.place(index), 'is missing')
    return this.text(index)
  }

  cents(index: number): Cents {
    return parseCents(this.text(index), this.place(index))
  }

  /** A composite that starts with a code. The character after that code is its separator. */
  components(index: number, warn: Warn): string[] {
    const used = /^\w+([:>^<\\|])/.exec(this.text(index))?.[1] ?? this.separator
    if (used !== this.separator)
      warn(this.place(index), 'uses another component separator than ISA16 declares')
    const parts = this.text(index).split(used)
    return parts.map((part) => part.trim())
  }
}

/** A loop: the segment that opens it, and those that follow. */
export type Loop = readonly [Segment, ...Segment[]]

/** The segments before the first with `tag`, and the loops that each such segment opens. */
export function loopsOf(segments: readonly Segment[], tag: string): [Segment[], Loop[]] {
  const head: Segment[] = []
  const loops: [Segment, ...Segment[]][] = []
  for (const segment of segments) {
    if (segment.tag === tag) loops.push([segment])
    else (loops.at(-1) ?? head).push(segment)
  }
  return [head, loops]
}

export const all = (segments: readonly Segment[], tag: string, qualifier?: string): Segment[] =>
  segments.filter((each) => each.tag === tag && each.text(1) === (qualifier ?? each.text(1)))

export const find = (
  segments: readonly Segment[],
  tag: string,
  qualifier?: string,
): Segment | undefined => all(segments, tag, qualifier)[0]

/** The one such segment of a loop. */
export function one(loop: readonly Segment[], tag: string, qualifier?: string): Segment {
  const [found, second] = all(loop, tag, qualifier)
  if (second !== undefined) throw invalid(second.place(), 'appears twice in its loop')
  if (found !== undefined) return found
  const name = qualifier === undefined ? tag : `${tag}*${qualifier}`
  throw invalid(loop[0]!.place(), `lacks its ${name} segment`)
}

/** Refuses segments that belong to a later loop, since their amounts would be overlooked. */
export function forbid(segments: readonly Segment[], ...tags: readonly string[]): void {
  const stray = segments.find(({ tag }) => tags.includes(tag))
  if (stray !== undefined) throw invalid(stray.place(), 'is outside the loop that it belongs to')
}

/** Counts separators instead of columns: editors trim the padding of an ISA, and wrap lines. */
function delimitersOf(text: string, position: number): [string, string, RegExp] {
  const element = text.replaceAll(/[\r\n]/g, '')[3] ?? ''
  const rest = text.split(element).slice(16).join(element)
  const [, component = '', mark] = /^[\r\n]*([^\w\s])\s*([^\w\s])?/.exec(rest) ?? []
  const isDistinct = new Set([element, component, mark]).size === 3
  if (/[\w ]/.test(element) || component === '' || !isDistinct) {
    const rule = 'must have 16 elements and three different delimiters'
    throw refusal('CLAIM_FILE_ENVELOPE', { segment: 'ISA', position }, rule)
  }
  const end = mark && `\\u${mark.charCodeAt(0).toString(16).padStart(4, '0')}`
  return [element, component, new RegExp(`[^${end ?? '\\r\\n'}]*`, 'y')]
}

function* segmentsOf(text: string): Generator<Segment> {
  let delimiters: ReturnType<typeof delimitersOf> | undefined
  // Between segments: white space, the byte order marks of joined files, and padding.
  const gap = /[\s\p{Cc}]*/uy
  for (let at = 0, position = 1; ; at += 1) {
    gap.lastIndex = at
    at += gap.exec(text)?.[0].length ?? 0
    if (at >= text.length) return
    if (delimiters === undefined || /^ISA\W/.test(text.slice(at, at + 4)))
      delimiters = delimitersOf(text.slice(at, at + 256), position)
    const [element, component, body] = delimiters
    body.lastIndex = at
    const [raw] = body.exec(text)!
    at += raw.length
    if (raw === '') continue
    const parts = raw.replaceAll(/[\r\n]/g, '').split(element)
    const elements = parts.map((part) => part.trim())
    if (!/^[A-Z][A-Z0-9]{1,2}$/.test(elements[0]!))
      throw invalid({ segment: 'the text', position }, 'does not start with a segment id')
    yield new Segment(elements, position++, component)
  }
}

/** From the outside in. `control` is the element of the header with the control number. */
const ENVELOPES = [
  { header: 'ISA', trailer: 'IEA', control: 13, holds: 'groups' },
  { header: 'GS', trailer: 'GE', control: 6, holds: 'transaction sets' },
  { header: 'ST', trailer: 'SE', control: 2, holds: 'segments' },
] as const

const unpadded = (text: string): string => text.replace(/^0+(?=.)/, '')

/**
 * Gives each transaction set, from its ST to before its SE, to the reader that `readerOf` chooses
 * by the ST and the version.
 */
export function readSets(
  text: string,
  readerOf: (header: Segment, version: string) => (set: Loop) => void,
): void {
  const refuse = (place: ClaimPosition, rule: string): Error =>
    refusal('CLAIM_FILE_ENVELOPE', place, rule)
  const open: { segments: [Segment, ...Segment[]]; read?: (set: Loop) => void }[] = []
  for (const segment of segmentsOf(text)) {
    const current = ENVELOPES[open.length - 1]
    const inner = ENVELOPES[open.length]
    const { tag } = segment
    if (tag === inner?.header) {
      const parent = open.at(-1)?.segments
      parent?.push(segment)
      const reader = tag === 'ST' && {
        read: readerOf(segment, segment.text(3) || parent![0].text(8)),
      }
      open.push({ segments: [segment], ...reader })
    } else if (tag === current?.trailer) {
      const { segments, read } = open.pop()!
      const count = segments.length + (tag === 'SE' ? 1 : -1)
      if (unpadded(segment.text(1)) !== String(count))
        throw refuse(segment.place(1), `must be ${count}, the number of ${current.holds}`)
      if (unpadded(segment.text(2)) !== unpadded(segments[0].text(current.control)))
        throw refuse(segment.place(2), `differs from the control number of its ${current.header}`)
      read?.(segments)
    } else if (!inner && !ENVELOPES.some((each) => tag === each.header || tag === each.trailer)) {
      open.at(-1)!.segments.push(segment)
    } else if (tag !== 'TA1') {
      const expected = [inner?.header, current?.trailer].filter(Boolean).join(' or ')
      throw refuse(segment.place(), `is where ${expected} must be`)
    }
  }
  const unclosed = open.at(-1)?.segments[0]
  if (unclosed !== undefined)
    throw refuse(
      unclosed.place(),
      `has no ${ENVELOPES[open.length - 1]!.trailer}; the file is cut off`,
    )
}
