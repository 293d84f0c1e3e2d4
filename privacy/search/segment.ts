/** An index segment: the encrypted posting lists of a set of records (docs/reference/spec/search.md). */
import {
  bytesToText,
  compareBytes,
  concatBytes,
  equalBytes,
  utf8Bytes,
} from '../../primitives/bytes.ts'
import type { IndexField } from '../../primitives/calls/search.ts'
import { INDEX_FIELDS, SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import { decryptOnce, encryptOnce } from '../../primitives/cipher.ts'
import { bytes, decode, encode, struct } from '../../primitives/codec.ts'
import { hash } from '../../primitives/hash.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import type { Random } from '../../primitives/ports.ts'
import { chunkCount } from '../blob.ts'
import { bucketsOf, DATE_TAG_BYTES, dateTag, RANGE_TAGS } from './dates.ts'
import { searchError } from './errors.ts'

/** `value` is in the canonical form of its field. */
export interface Term {
  readonly field: IndexField
  readonly value: string
}

/** The entry key of the item that stands for the patient, and carries the identifiers. */
export const PATIENT_KEY: Uint8Array = new Uint8Array(16)

/** One version of a record, or a patient. */
export interface Item {
  readonly subject: Uint8Array
  readonly key: Uint8Array
  readonly version: number
}

export interface IndexedItem extends Item {
  readonly terms: readonly Term[]
  /** A FHIR date or time. */
  readonly date?: string | undefined
  /** For a patient who is recorded as dead. */
  readonly flagged?: boolean
}

/** What the searcher gives the nodes for one term and one segment. */
export interface Token {
  readonly key: Uint8Array
  /** `RANGE_TAGS` date tags, joined. A posting must have one. Null: any date, or none. */
  readonly dates: Uint8Array | null
}

const BYTES = { subject: 32, item: 24, label: 16, entry: 24, posting: 22 } as const
const FLAG = 0x8000_0000
/** A term takes about a third of a millisecond. */
const TERMS_PER_PAUSE = 32
const ITEMS_PER_PAUSE = 2048

const part = bytes({ max: SEARCH_LIMITS.segmentBytesMax })
/** Lets a vault tell a segment from other blobs, which begin with random bytes. */
const MARK = /* @__PURE__ */ utf8Bytes('stele/segment/v1')
export const HEAD_MARK: Uint8Array = /* @__PURE__ */ utf8Bytes('stele/segment/v2')
const segmentSchema = /* @__PURE__ */ (() =>
  struct({
    subjects: part,
    items: part,
    directory: part,
    lists: part,
    /** The last chunk of a blob has at least 16 bytes. */
    padding: bytes({ max: 16 }),
  }))()

export const beginsSegment = (chunk: Uint8Array): boolean =>
  [MARK, HEAD_MARK].some((mark) => equalBytes(chunk.subarray(0, mark.length), mark))

export const viewOf = (data: Uint8Array): DataView =>
  new DataView(data.buffer, data.byteOffset, data.length)

/** The OPRF input. It names the segment, so its output opens no other, and none made later. */
export const termInput = (segment: Uint8Array, value: string): Uint8Array =>
  concatBytes(segment, utf8Bytes(value))

/** `cover`: from `coverOf`. */
export function tokenOf(output: Uint8Array, cover: readonly string[] | undefined): Token {
  const key = output.slice(0, 32)
  if (cover === undefined) return { key, dates: null }
  const dateKey = output.subarray(32)
  const tags = Array.from({ length: RANGE_TAGS }, (_, i) =>
    dateTag(dateKey, cover[i] ?? `pad ${i}`),
  )
  return { key, dates: concatBytes(...tags.sort(compareBytes)) }
}

function keysOf(field: IndexField, key: Uint8Array): { mask: Uint8Array; list: Uint8Array } {
  const derive = (use: number): Uint8Array =>
    hash('search-list', Uint8Array.of(use, INDEX_FIELDS.indexOf(field)), key)
  return { mask: derive(0), list: derive(1) }
}

/** Rounds up to one of eight steps between powers of two. */
export function padded(count: number, least: number): number {
  const step = Math.max(least, 2 ** Math.floor(Math.log2(Math.max(1, count)) - 3))
  return Math.max(1, Math.ceil(count / step)) * step
}

/** Random sources limit the size of one call. */
export function noise(length: number, random: Pick<Random, 'bytes'>): Uint8Array {
  return encryptOnce(random.bytes(32), new Uint8Array(length)).subarray(0, length)
}

async function postingList(
  items: readonly IndexedItem[],
  positions: readonly number[],
  dateKey: Uint8Array,
  { bucketsOn, pause }: Pick<SegmentSources, 'pause'> & { bucketsOn: typeof bucketsOf },
): Promise<Uint8Array> {
  const list = new Uint8Array(positions.length * BYTES.posting)
  const view = viewOf(list)
  const tagOf = memoize((bucket: string) => dateTag(dateKey, bucket))
  /** Date → where the list already has its tags. */
  const tagged = new Map<string | undefined, number>()
  for (let i = 0; i < positions.length; i++) {
    const { flagged, date } = items[positions[i]!]!
    const at = i * BYTES.posting + 4
    view.setUint32(at - 4, positions[i]! + (flagged === true ? FLAG : 0))
    const earlier = tagged.get(date)
    if (earlier !== undefined) list.copyWithin(at, earlier, earlier + 3 * DATE_TAG_BYTES)
    else {
      const buckets = bucketsOn(date)
      for (let n = 0; n < 3; n++)
        list.set(tagOf(buckets[n] ?? `none ${n}`), at + n * DATE_TAG_BYTES)
      tagged.set(date, at)
    }
    if ((i + 1) % ITEMS_PER_PAUSE === 0) await pause?.()
  }
  return list
}

function itemTables(items: readonly Item[]): { subjects: Uint8Array; items: Uint8Array } {
  const table = new Uint8Array(items.length * BYTES.item)
  const view = viewOf(table)
  const positions = new Map<string, number>()
  for (const { subject } of items) {
    const name = bytesToText(subject)
    if (!positions.has(name)) positions.set(name, positions.size)
  }
  const subjects = new Uint8Array(positions.size * BYTES.subject)
  items.forEach(({ subject, key, version }, i) => {
    const position = positions.get(bytesToText(subject))!
    subjects.set(subject, position * BYTES.subject)
    view.setUint32(i * BYTES.item, position)
    view.setUint32(i * BYTES.item + 4, version)
    table.set(key, i * BYTES.item + 8)
  })
  return { subjects, items: table }
}

export interface SegmentSources {
  /** The OPRF output under the field's key. */
  readonly outputOf: (field: IndexField, input: Uint8Array) => Uint8Array
  readonly random: Pick<Random, 'bytes'>
  /** Lets the caller do other work during a long build. */
  readonly pause?: () => Promise<void>
}

/** `id` has 16 random bytes, and must never be used for other content. */
export async function buildSegment(
  id: Uint8Array,
  given: readonly IndexedItem[],
  { outputOf, random, pause }: SegmentSources,
): Promise<Uint8Array> {
  const items = [...given].sort(
    (a, b) => compareBytes(a.subject, b.subject) || compareBytes(a.key, b.key),
  )
  const byField = new Map(INDEX_FIELDS.map((field) => [field, new Map<string, number[]>()]))
  const distinct: (Term & { positions: number[] })[] = []
  for (const [position, { terms }] of items.entries()) {
    for (const { field, value } of terms) {
      const byValue = byField.get(field)!
      let positions = byValue.get(value)
      if (positions === undefined) {
        byValue.set(value, (positions = []))
        distinct.push({ field, value, positions })
      }
      if (positions.at(-1) !== position) positions.push(position)
    }
    if ((position + 1) % ITEMS_PER_PAUSE === 0) await pause?.()
  }

  const helpers = { bucketsOn: memoize(bucketsOf), ...(pause && { pause }) }
  const sealed: { mask: Uint8Array; list: Uint8Array }[] = []
  for (const { field, value, positions } of distinct) {
    const output = outputOf(field, termInput(id, value))
    const { mask, list } = keysOf(field, output.subarray(0, 32))
    sealed.push({
      mask,
      list: encryptOnce(list, await postingList(items, positions, output.subarray(32), helpers)),
    })
    if (sealed.length % TERMS_PER_PAUSE === 0) await pause?.()
  }
  // The order of the lists is secret, and unrelated to that of the directory.
  sealed.sort((a, b) => compareBytes(a.mask.subarray(BYTES.entry), b.mask.subarray(BYTES.entry)))

  const total = sealed.reduce((sum, { list }) => sum + list.length, 0)
  const lists = noise(padded(total, 4096), random)
  let offset = 0
  const entries = sealed.map(({ mask, list }) => {
    const entry = mask.slice(0, BYTES.entry)
    const view = viewOf(entry)
    view.setUint32(BYTES.label, view.getUint32(BYTES.label) ^ offset)
    view.setUint32(BYTES.label + 4, view.getUint32(BYTES.label + 4) ^ list.length)
    lists.set(list, offset)
    offset += list.length
    return entry as Uint8Array
  })
  const directory = noise(padded(entries.length, 64) * BYTES.entry, random)
  for (let at = entries.length * BYTES.entry; at < directory.length; at += BYTES.entry)
    entries.push(directory.slice(at, at + BYTES.entry))
  entries.sort(compareBytes).forEach((entry, i) => directory.set(entry, i * BYTES.entry))
  const parts = { ...itemTables(items), directory, lists }
  const withPadding = (length: number): Uint8Array =>
    concatBytes(MARK, encode(segmentSchema, { ...parts, padding: new Uint8Array(length) }))
  const blob = withPadding(0)
  return chunkCount(BigInt(blob.length)) === 0 ? withPadding(16) : blob
}

export const damaged = (): Error =>
  searchError('SEARCH_SEGMENT_DAMAGED', 'an index segment is malformed')

type Tables = Record<'subjects' | 'items' | 'directory', Uint8Array>

/** Views of `data`. Throws CODEC_* or `SEARCH_SEGMENT_DAMAGED`. */
export function tablesOf(data: Uint8Array): Tables & { lists: Uint8Array } {
  if (!equalBytes(data.subarray(0, MARK.length), MARK)) throw damaged()
  const limits = { maxBytes: SEARCH_LIMITS.segmentBytesMax, share: true }
  return decode(segmentSchema, data.subarray(MARK.length), limits)
}

/** A segment or a part without its lists. Its methods throw `SEARCH_SEGMENT_DAMAGED`. */
export class SegmentTables {
  readonly #parts: Tables
  readonly #items: DataView
  readonly size: number

  constructor(tables: Tables) {
    this.#parts = tables
    const { items, directory } = tables
    if (items.length % BYTES.item !== 0 || directory.length % BYTES.entry !== 0) throw damaged()
    this.#items = viewOf(items)
    this.size = items.length / BYTES.item
  }

  item(position: number): Item {
    if (position >= this.size) throw damaged()
    const at = position * BYTES.item
    const first = this.#items.getUint32(at) * BYTES.subject
    const subject = this.#parts.subjects.subarray(first, first + BYTES.subject)
    if (subject.length !== BYTES.subject) throw damaged()
    const key = this.#parts.items.subarray(at + 8, at + BYTES.item)
    return { subject, key, version: this.#items.getUint32(at + 4) }
  }

  has(subject: Uint8Array, key: Uint8Array): boolean {
    const compare = (position: number): number => {
      const item = this.item(position)
      return compareBytes(item.subject, subject) || compareBytes(item.key, key)
    }
    return search(this.size, compare) !== undefined
  }

  /** Where the term's list is among the lists, and its key. */
  locate(
    field: IndexField,
    key: Uint8Array,
  ): { at: number; length: number; key: Uint8Array } | undefined {
    const { directory } = this.#parts
    const { mask, list } = keysOf(field, key)
    const label = mask.subarray(0, BYTES.label)
    const entryAt = (i: number): Uint8Array => directory.subarray(i * BYTES.entry)
    const position = search(directory.length / BYTES.entry, (i) =>
      compareBytes(entryAt(i).subarray(0, BYTES.label), label),
    )
    if (position === undefined) return undefined
    const unmask = (at: number): number =>
      (viewOf(entryAt(position)).getUint32(at) ^ viewOf(mask).getUint32(at)) >>> 0
    return { at: unmask(BYTES.label), length: unmask(BYTES.label + 4), key: list }
  }
}

/** A whole segment without parts. */
export class Segment extends SegmentTables {
  readonly #lists: Uint8Array

  /** Throws as `tablesOf`. */
  constructor(data: Uint8Array) {
    const tables = tablesOf(data)
    super(tables)
    this.#lists = tables.lists
  }

  /** The positions of the items with this term, each with its flag. Empty for a wrong token. */
  find(field: IndexField, { key, dates }: Token): Map<number, boolean> {
    const list = this.locate(field, key)
    if (list === undefined) return new Map()
    return postingsIn(this.#lists.subarray(list.at, list.at + list.length), list.key, dates)
  }
}

/** Opens one list. Throws `SEARCH_SEGMENT_DAMAGED`. */
export function postingsIn(
  sealed: Uint8Array,
  key: Uint8Array,
  dates: Token['dates'],
): Map<number, boolean> {
  let list: Uint8Array
  try {
    list = decryptOnce(key, sealed)
  } catch {
    throw damaged()
  }
  const found = new Map<number, boolean>()
  const wanted = new Set<number>()
  for (let at = 0; at < (dates?.length ?? 0); at += DATE_TAG_BYTES) wanted.add(tagAt(dates!, at))
  const view = viewOf(list)
  for (let at = 0; at + BYTES.posting <= list.length; at += BYTES.posting) {
    const isInRange =
      dates === null || [0, 1, 2].some((i) => wanted.has(tagAt(list, at + 4 + i * DATE_TAG_BYTES)))
    const value = view.getUint32(at)
    if (isInRange) found.set(value % FLAG, value >= FLAG)
  }
  return found
}

function tagAt(data: Uint8Array, at: number): number {
  let value = 0
  for (let i = 0; i < DATE_TAG_BYTES; i++) value = value * 256 + data[at + i]!
  return value
}

/** Binary search. `compare` is negative for positions before the one wanted. */
export function search(count: number, compare: (position: number) => number): number | undefined {
  for (let low = 0, high = count; low < high;) {
    const middle = (low + high) >>> 1
    const order = compare(middle)
    if (order === 0) return middle
    if (order < 0) low = middle + 1
    else high = middle
  }
  return undefined
}
