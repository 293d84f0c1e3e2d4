/** A segment in parts, and its head, which says where a term occurs (docs/reference/spec/search.md#parts). */
import { concatBytes, equalBytes, u32Bytes } from '../../primitives/bytes.ts'
import { segmentId } from '../../primitives/calls/search.ts'
import { array, decode, encode, struct, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { hash } from '../../primitives/hash.ts'
import { accountId } from '../../primitives/ids.ts'
import { chunkCount } from '../blob.ts'
import { buildSegment, damaged, HEAD_MARK, noise, padded, search } from './segment.ts'
import { tablesOf, viewOf } from './segment.ts'
import type { IndexedItem, SegmentSources } from './segment.ts'

/** A search reads one shard of the head for each term. */
const SHARDS = 16
const PRINT_BYTES = 4
/** A part whose filter would pass either limit gets none, and every search reads it. */
const FILTER_BYTES_MAX = { part: 256 * 1024, head: 60 * 1024 * 1024 } as const
const LIST_AT = HEAD_MARK.length + 4

const span = struct({ at: u32, length: u32 })
export type Span = Infer<typeof span>

const partEntry = struct({
  id: segmentId,
  first: accountId,
  last: accountId,
  /** Where its tables are in its blob. */
  subjects: span,
  items: span,
  directory: span,
  lists: span,
  /** The bytes of its filter in each shard. */
  width: u32,
})
export type PartEntry = Infer<typeof partEntry>
const partList = array(partEntry, { max: 32_768 })

export interface Part extends Omit<PartEntry, 'width'> {
  /** Its shards, joined. */
  readonly filter: Uint8Array
}

/** Throws `SEARCH_SEGMENT_DAMAGED` beyond the end of the blob. */
export type ReadSpan = (span: Span) => Promise<Uint8Array>

/** Each part has its own keys, so a rewritten part encrypts nothing under a used key. */
export const partKey = (part: Uint8Array, key: Uint8Array): Uint8Array =>
  hash('search-list', Uint8Array.of(2), part, key)
/** It differs in each part, so that a head does not show which parts share a term. */
const printOf = (part: Uint8Array, key: Uint8Array): number =>
  viewOf(hash('search-list', Uint8Array.of(3), part, key)).getUint32(0)
const shardOf = (key: Uint8Array): number => hash('search-list', Uint8Array.of(4), key)[0]! % SHARDS

export const beginsHead = (chunk: Uint8Array): boolean =>
  equalBytes(chunk.subarray(0, HEAD_MARK.length), HEAD_MARK)

/** `items` are ascending by account, and there is at least one. */
export async function buildPart(
  segment: Uint8Array,
  items: readonly IndexedItem[],
  sources: SegmentSources,
): Promise<{ readonly part: Part; readonly bytes: Uint8Array }> {
  const id = sources.random.bytes(16)
  const shards = Array.from({ length: SHARDS }, (): number[] => [])
  const outputOf: SegmentSources['outputOf'] = (field, input) => {
    const output = sources.outputOf(field, input)
    const key = output.subarray(0, 32)
    shards[shardOf(key)]!.push(printOf(id, key))
    return concatBytes(partKey(id, key), output.subarray(32))
  }
  const bytes = await buildSegment(segment, items, { ...sources, outputOf })
  const tables = tablesOf(bytes)
  const spanOf = ({ byteOffset, length }: Uint8Array): Span => ({
    at: byteOffset - bytes.byteOffset,
    length,
  })
  const part = {
    id,
    first: Uint8Array.from(items[0]!.subject),
    last: Uint8Array.from(items.at(-1)!.subject),
    subjects: spanOf(tables.subjects),
    items: spanOf(tables.items),
    directory: spanOf(tables.directory),
    lists: spanOf(tables.lists),
    filter: filterOf(shards, sources.random),
  }
  return { part, bytes }
}

/** Fills all shards to one length with random fingerprints, and sorts each. */
function filterOf(shards: readonly number[][], random: SegmentSources['random']): Uint8Array {
  const count = padded(Math.max(...shards.map(({ length }) => length)), 8)
  if (SHARDS * count * PRINT_BYTES > FILTER_BYTES_MAX.part) return new Uint8Array(0)
  const filter = noise(SHARDS * count * PRINT_BYTES, random)
  for (const [n, prints] of shards.entries()) {
    const view = viewOf(filter.subarray(n * count * PRINT_BYTES))
    Uint32Array.from({ length: count }, (_, i) => prints[i] ?? view.getUint32(i * PRINT_BYTES))
      .sort()
      .forEach((print, i) => view.setUint32(i * PRINT_BYTES, print))
  }
  return filter
}

export function buildHead(parts: readonly Part[]): Uint8Array {
  const entries = parts.map(({ filter: { length }, ...entry }) => ({
    ...entry,
    width: length * parts.length > FILTER_BYTES_MAX.head ? 0 : length / SHARDS,
  }))
  const list = encode(partList, entries)
  const shards = Array.from({ length: SHARDS }, (_, n) =>
    concatBytes(
      ...entries.map(({ width }, i) => parts[i]!.filter.subarray(n * width, (n + 1) * width)),
    ),
  )
  const head = concatBytes(HEAD_MARK, u32Bytes(list.length), list, ...shards)
  return chunkCount(BigInt(head.length)) === 0 ? concatBytes(head, new Uint8Array(16)) : head
}

export class Head {
  /** Ascending by account. A large chart goes on in the next part. */
  readonly parts: readonly PartEntry[]
  readonly #read: ReadSpan
  readonly #shardsAt: number

  private constructor(read: ReadSpan, list: Uint8Array) {
    this.parts = decode(partList, list)
    this.#read = read
    this.#shardsAt = LIST_AT + list.length
  }

  /** Throws CODEC_* and what `read` throws. */
  static async open(read: ReadSpan): Promise<Head> {
    const start = await read({ at: 0, length: LIST_AT })
    if (!beginsHead(start)) throw damaged()
    const length = viewOf(start).getUint32(HEAD_MARK.length)
    return new Head(read, await read({ at: LIST_AT, length }))
  }

  /** For each part, whether it may have the term with this token key. */
  async mayHave(key: Uint8Array): Promise<boolean[]> {
    return (await this.#shard(shardOf(key))).map((prints, i) => {
      const view = viewOf(prints)
      const print = printOf(this.parts[i]!.id, key)
      const count = Math.floor(prints.length / PRINT_BYTES)
      const found = search(count, (n) => view.getUint32(n * PRINT_BYTES) - print)
      return count === 0 || found !== undefined
    })
  }

  /** The parts as `buildHead` takes them. */
  async withFilters(): Promise<Part[]> {
    const shards = await Promise.all(Array.from({ length: SHARDS }, (_, n) => this.#shard(n)))
    return this.parts.map((entry, i) => ({
      ...entry,
      filter: concatBytes(...shards.map((shard) => shard[i]!)),
    }))
  }

  /** By part. */
  async #shard(n: number): Promise<Uint8Array[]> {
    const length = this.parts.reduce((sum, { width }) => sum + width, 0)
    const shard = await this.#read({ at: this.#shardsAt + n * length, length })
    let at = 0
    return this.parts.map(({ width }) => shard.subarray(at, (at += width)))
  }
}
