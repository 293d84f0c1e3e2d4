/** Parses one message into segments that give unescaped values and remember which were read. */
import { Hl7Context, Hl7Message, type Hl7Segment } from '@medplum/core'
import { SteleError } from '../../primitives/error.ts'
import { createBudget, type Spend } from '../conversion.ts'
import { senderOf, type Sender, type Senders } from '../senders.ts'
import { readHeader, type Header } from './ack.ts'
import { createUnescape, delimitersOf, detectCharset, type Delimiters } from './encoding.ts'
import { CLEARED } from './json.ts'
import { malformed } from './split.ts'

export const MESSAGE_LIMITS = {
  messageBytesMax: 32 * 1024 * 1024,
  segmentCountMax: 20_000,
  delimiterCountMax: 1_000_000,
  patientCountMax: 100,
  /** The length of a mapped field, apart from OBX-5 and NTE-3. */
  fieldLengthMax: 16 * 1024,
  /** The repetitions of an OBX-5 that is not text. */
  repetitionCountMax: 1000,
  /** The length of the sender's name, which goes into every identifier that has no authority. */
  facilityLengthMax: 1024,
} as const

/** One repetition of a field. Positions count from 1; an absent or null (`""`) part is empty. */
export interface Value {
  /**
   * Reads a subcomponent, by default the first. But an `&` between spaces is text, and then cuts
   * nothing.
   */
  (component?: number, subcomponent?: number): string
  /** For a name or a text: components `from` to `to`, with every delimiter in and between them. */
  readonly whole: (from: number, to?: number) => string
  /** All from this component on, with the white space around it. */
  readonly rest: (from: number) => string
  /** The components as they were sent. Looking at them does not count as reading them. */
  readonly parts: readonly string[]
  /**
   * Reads the whole value with its indentation, and with any delimiter that the sender failed to
   * escape.
   */
  readonly text: () => string
  readonly sender: Sender
}

export interface Message {
  readonly header: Header
  readonly sender: Sender
  readonly segments: readonly Segment[]
  readonly charset: string
  readonly warnings: readonly string[]
  /** Shared by all patients of the message. */
  readonly spend: Spend
}

interface Syntax {
  readonly sender: Sender
  readonly component: string
  readonly subcomponent: string
  readonly unescape: (text: string) => string
}

// oxlint-disable-next-line no-control-regex -- FHIR strings must not hold these
const CONTROL_CHARACTERS = /[\u0000-\u0008\u000b\u000c\u000e-\u001f]/g

/** A mask has one bit for each component that was read. Components past this share the last. */
const COMPONENTS_MAX = 30
const bitOf = (component: number): number => 1 << Math.min(component - 1, COMPONENTS_MAX)
const bitsBetween = (from: number, to: number): number => 2 * bitOf(to) - bitOf(from)
const hasContent = (part: string): boolean => /[^\s^&]/.test(part) && part.trim() !== '""'

/**
 * One segment. It notes what the mappings read, so that the rest can be reported as not charted.
 */
export class Segment {
  readonly name: string
  readonly source: string
  readonly #parsed: Hl7Segment
  readonly #syntax: Syntax
  /** For each field that was read, and each repetition, a mask of the components read in full. */
  readonly #readMasks = new Map<number, number[]>()

  constructor(source: string, parsed: Hl7Segment, syntax: Syntax) {
    this.name = source.slice(0, 3)
    this.source = source
    this.#parsed = parsed
    this.#syntax = syntax
  }

  /**
   * The repetitions of a field, empty ones included. It marks the field as read, and throws
   * `HL7_TOO_LARGE` if the field is too long. Each repetition is made on demand, to save memory.
   */
  lines(field: number): Iterable<Value> {
    if (!this.#readMasks.has(field) && !['OBX-5', 'NTE-3'].includes(`${this.name}-${field}`)) {
      requireWithinLimit('fieldLengthMax', this.#parsed.getField(field)?.toString().length ?? 0)
    }
    if (!this.#readMasks.has(field)) this.#readMasks.set(field, [])
    return this.#repetitions(field, this.#readMasks.get(field))
  }

  /** A field as it was sent, to compare. This does not count as reading it. */
  raw(field: number): string {
    return this.#parsed.getField(field)?.toString() ?? ''
  }

  /** Counts a field as read, because the chart has what it says from elsewhere. */
  markRead(field: number): void {
    for (const value of this.lines(field)) value.text()
  }

  /** The repetitions of a field that are not empty. */
  all(field: number): Value[] {
    return [...this.lines(field)].filter(isFilled)
  }

  /** The first repetition that is not empty, or else an empty value. */
  first(field: number): Value {
    return firstFilled(this.lines(field)) ?? this.#wrapRepetition([])
  }

  /** One component of the first repetition that is not empty, or ''. */
  get(field: number, component = 1): string {
    return this.first(field)(component)
  }

  /** Returns `CLEARED` if the field holds only `""`, by which HL7 deletes a stored value. */
  cleared(field: number): typeof CLEARED | undefined {
    const hasNull = this.#parsed.getField(field)?.components[0]?.[0]?.trim() === '""'
    const isEmpty = (value: Value): boolean => !/[^\s^&"]/.test(value.text())
    return hasNull && [...this.#repetitions(field)].every(isEmpty) ? CLEARED : undefined
  }

  /** Every value of the segment. This does not count as reading them. */
  *values(): Generator<Value> {
    for (let field = 1; field < this.#parsed.fields.length; field++) yield* this.#repetitions(field)
  }

  /** The filled fields that no mapping read, or the segment's name if it read none. */
  unread(): string[] {
    if (this.#readMasks.size === 0) return [this.name]
    // Field 1 is a sequence number.
    return this.#parsed.fields.flatMap((_, field) =>
      field > 1 && !this.#readMasks.has(field) && firstFilled(this.#repetitions(field))
        ? `${this.name}-${field}`
        : [],
    )
  }

  /** The positions of the filled components of these fields that no mapping read in full. */
  unreadComponents(fields: readonly number[]): string[] {
    const found = new Set<string>()
    for (const field of fields) {
      this.#parsed.getField(field)?.components.forEach((parts, repetition) => {
        const mask = this.#readMasks.get(field)?.[repetition] ?? 0
        const at = parts.findIndex((part, i) => !(mask & bitOf(i + 1)) && hasContent(part))
        // If no component was read, the whole field is named, and otherwise the first unread one.
        if (at >= 0) found.add(`${this.name}-${field}${mask === 0 ? '' : `.${at + 1}`}`)
      })
    }
    return [...found]
  }

  /** Yields the repetitions of a field. Without `masks`, reading them is not recorded. */
  *#repetitions(field: number, masks?: number[]): Generator<Value> {
    let repetition = 0
    for (const parts of this.#parsed.getField(field)?.components ?? [])
      yield this.#wrapRepetition(parts, masks, repetition++)
  }

  /** Wraps one repetition. Reading a component sets its bit in `masks`, if that is given. */
  #wrapRepetition(parts: readonly string[], masks?: number[], repetition = 0): Value {
    const { component, subcomponent, unescape, sender } = this.#syntax
    const clean = (text = ''): string =>
      text.trim() === '""' ? '' : unescape(text).replace(CONTROL_CHARACTERS, ' ')
    // Returns the text of some components, and notes them as read.
    const readAndMark = (from: number, to: number): string => {
      if (masks) masks[repetition] = (masks[repetition] ?? 0) | bitsBetween(from, to)
      return clean(from === to ? parts[from - 1] : parts.slice(from - 1, to).join(component))
    }
    const whole = (from: number, to = from): string => {
      if (!parts[from - 1] && to <= from) return ''
      const text = readAndMark(from, to).trim()
      return text.replace(/&{1,9}$/, '')
    }
    const read = (at = 1, sub?: number): string => {
      const part = parts[at - 1] ?? ''
      const cut = subcomponent === '' ? -1 : part.indexOf(subcomponent)
      const position = sub ?? 1
      // A component without a delimiter is its own first subcomponent, and has no other.
      if (cut < 0) return part && position === 1 ? readAndMark(at, at).trim() : ''
      const isBetweenSpaces = part[cut - 1] === ' ' && part[cut + 1] === ' '
      if (sub === undefined && isBetweenSpaces) return whole(at)
      // Only a mapping that asks for a later subcomponent knows that there are several, so only
      // then does the component count as read in full.
      if (position > 1) readAndMark(at, at)
      return clean(part.split(subcomponent, position)[position - 1]).trim()
    }
    const rest = (from: number): string => readAndMark(from, Infinity)
    return Object.assign(read, { sender, parts, whole, rest, text: () => rest(1).trimEnd() })
  }
}

function firstFilled(values: Iterable<Value>): Value | undefined {
  for (const value of values) if (isFilled(value)) return value
  return undefined
}

/** Whether a repetition has more than delimiters, white space and `""`. */
export function isFilled(value: Value): boolean {
  return value.parts.some(hasContent)
}

/** Parses a message as `splitMessages` gives it. Throws `HL7_MALFORMED` or `HL7_TOO_LARGE`. */
export function parseMessage(bytes: Uint8Array, senders?: Senders, client?: string): Message {
  const header = readHeader(bytes)
  if (header === undefined) throw malformed('MSH-1 and MSH-2 must hold distinct delimiters')
  if (!/^[A-Z\d]{3}$/.test(header.type)) throw malformed('MSH-9 must hold the message type')
  const { charset, isGuess } = detectCharset(bytes, header.charset)
  const warnings = new Set<string>()
  if (isGuess) warnings.add('the text is not UTF-8, so it was read as Windows-1252; set MSH-18')
  const text = new TextDecoder(charset).decode(bytes)
  const delimiters = delimitersOf(text)
  if (delimiters === undefined) throw malformed('a message must start with an MSH segment')
  const { field, component, repetition, escape, subcomponent } = delimiters
  requireFewEnoughDelimiters(text, delimiters)
  const { lines, hasContinuedLine } = splitSegments(text, field)
  if (hasContinuedLine)
    warnings.add('a line that is not a segment was read as part of the OBX or NTE before it')
  requireWithinLimit('segmentCountMax', lines.length)
  const context = new Hl7Context('\r', field, component, repetition, escape, subcomponent)
  const { sendingApplication: application, sendingFacility: facility } = header
  const sender = senderOf(senders, { application, facility, client })
  const syntax = { sender, component, subcomponent, unescape: createUnescape(delimiters, charset) }
  const { segments: parsed } = new Hl7Message([...lines], context)
  const segments = parsed.map((segment, at) => new Segment(lines[at]!, segment, syntax))
  const spend = createBudget(bytes.length, 'HL7_TOO_LARGE')
  return { header, sender, segments, charset, warnings: [...warnings], spend }
}

function requireFewEnoughDelimiters(
  text: string,
  { field, component, repetition }: Delimiters,
): void {
  let count = 0
  for (const _ of text.matchAll(new RegExp(`[\\${field}\\${component}\\${repetition}\r\n]`, 'g'))) {
    count++
    requireWithinLimit('delimiterCountMax', count)
  }
}

/** Splits a message into segments. A line without a segment name may continue an OBX or an NTE. */
function splitSegments(
  text: string,
  field: string,
): { lines: string[]; hasContinuedLine: boolean } {
  const lines: string[] = []
  let mayContinue = false
  let hasContinuedLine = false
  for (const line of text.split(/[\r\n]+/)) {
    const start = line.trimStart()
    if (start === '') continue
    if (/^[A-Z][A-Z\d]{2}/.test(start) && (start[3] ?? field) === field) {
      lines.push(start)
      mayContinue = /^(?:OBX|NTE)/.test(start)
    } else if (mayContinue) {
      lines[lines.length - 1] += `\n${line}`
      hasContinuedLine = true
    } else throw malformed(`segment ${lines.length + 1} does not start with a segment name`)
  }
  return { lines, hasContinuedLine }
}

/** Throws `HL7_TOO_LARGE` if `count` exceeds the named limit. */
export function requireWithinLimit(name: keyof typeof MESSAGE_LIMITS, count: number): void {
  if (count <= MESSAGE_LIMITS[name]) return
  const message = 'the HL7 v2 message is larger than the limit'
  throw new SteleError({
    code: 'HL7_TOO_LARGE',
    message,
    details: { [name]: MESSAGE_LIMITS[name] },
  })
}

/**
 * Cuts a list before each item for which `starts` holds. The first group has what precedes the
 * first cut.
 */
export function cutBefore<T>(
  items: readonly T[],
  starts: (item: T, previous: T | undefined) => boolean,
): [T[], ...T[][]] {
  const groups: [T[], ...T[][]] = [[]]
  for (const [at, item] of items.entries()) {
    if (starts(item, items[at - 1])) groups.push([])
    groups.at(-1)!.push(item)
  }
  return groups
}

/**
 * Splits a message into its orders. Each starts at an ORC, or at a `main` segment such as OBR that
 * has no ORC of its own. The first group has the segments before any order.
 */
export function cutOrders(segments: readonly Segment[], main: string): [Segment[], ...Segment[][]] {
  let isAwaitingMain = false
  return cutBefore(segments, ({ name }) => {
    const starts = name === 'ORC' || (name === main && !isAwaitingMain)
    if (name === 'ORC' || name === main) isAwaitingMain = name === 'ORC'
    return starts
  })
}

/** Lists the segments of one type, such as OBX. */
export function named(segments: readonly Segment[], name: string): Segment[] {
  return segments.filter((segment) => segment.name === name)
}
