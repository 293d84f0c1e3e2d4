/**
 * compact-rows.ts for Node, where services write to long charts. Most of a pack's row is tags, and
 * making an array of each would be most of what a first write costs. So this reads only an outline
 * of the row, and finds tags in its bytes. A page does without, to keep its script small.
 */
import { invariant } from '../../primitives/assert.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import type { ChartEntry, PackChange } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import type { PackLabels } from '../../primitives/calls/charts/pack-labels.ts'
import { compactRow as decodeRow, decodePack, textToBytes } from './compact-rows.ts'
import { ITEM_BYTES, ITEM_STEP, readIndexes, readOutline } from './row-outline.ts'
import type { PackOutline } from './row-outline.ts'

/** Takes a tag that lies in `bytes` from `offset` on. */
export type TagVisitor = (bytes: Uint8Array, offset: number) => void

const NO_ORIGINALS: PackChange['originals'] = []
/** Nearly all packs have the same kinds, so each shares the list of the one before it if it can. */
let lastKinds: PackLabels['kinds'] = []

class OutlinedLabels implements PackLabels {
  readonly flags: PackLabels['flags']
  readonly kinds: PackLabels['kinds']
  readonly #row: Uint8Array
  readonly #keysOffset: number
  readonly #tagsOffset: number
  /** Where each entry's list of positions in `tags` begins. */
  readonly #indexOffsets: readonly number[]

  constructor(row: Uint8Array, { flags, kinds, keys, tags, indexes }: PackOutline['labels']) {
    const hasLastKinds =
      kinds.length === lastKinds.length && kinds.every((kind, at) => kind === lastKinds[at])
    if (!hasLastKinds) lastKinds = kinds
    this.flags = flags
    this.kinds = lastKinds
    this.#row = row
    this.#keysOffset = keys.offset
    this.#tagsOffset = tags.offset
    this.#indexOffsets = indexes.offsets
  }

  get keys() {
    return this.flags.map((_, at) => {
      const offset = this.#keysOffset + at * ITEM_STEP
      return this.#row.slice(offset, offset + ITEM_BYTES)
    })
  }
  get tags() {
    return decodePack(this.#row).labels.tags
  }
  get indexes() {
    return decodePack(this.#row).labels.indexes
  }

  visitTags(at: number, visit: TagVisitor): void {
    const cursor = { bytes: this.#row, at: this.#indexOffsets[at]!, shared: undefined }
    const end = readIndexes(cursor, (index) =>
      visit(this.#row, this.#tagsOffset + index * ITEM_STEP),
    )
    invariant(end >= 0, 'the outline has read this list before')
  }
}

class OutlinedPack implements PackChange {
  readonly pack: Uint8Array
  readonly import: Uint8Array
  readonly slots: PackChange['slots']
  readonly originals: PackChange['originals']
  readonly labels: PackLabels
  readonly #row: Uint8Array

  constructor(row: Uint8Array, outline: PackOutline) {
    this.pack = outline.pack
    this.import = outline.import
    this.slots = outline.slots
    this.originals = outline.originals.length === 0 ? NO_ORIGINALS : outline.originals
    this.labels = new OutlinedLabels(row, outline.labels)
    this.#row = row
  }

  get root() {
    return decodePack(this.#row).root
  }
}

/** Decodes a row of a chart's log. A pack's tags are decoded only when they are read as a list. */
export function compactRow(encoded: Uint8Array): ChartRow {
  const outline = readOutline(encoded)
  if (outline === undefined) return decodeRow(encoded)
  const { transaction, height, timeMs, change } = outline
  const value = new OutlinedPack(encoded, change.value)
  return { transaction, height, timeMs, change: { kind: 'pack', value } }
}

/** Names each field, which makes an entry several times as fast as copying unknown ones. */
class NamedEntry implements ChartEntry {
  readonly original: ChartEntry['original']
  readonly version: number
  readonly pack: PackChange
  readonly position: number
  readonly slot: number
  labels: PackLabels
  at: number
  changedAt: bigint
  state: ChartEntry['state']
  readonly history: ChartEntry[]
  readonly #name: string

  constructor(entry: ChartEntry, name: string) {
    this.original = entry.original
    this.version = entry.version
    this.pack = entry.pack
    this.position = entry.position
    this.slot = entry.slot
    this.labels = entry.labels
    this.at = entry.at
    this.changedAt = entry.changedAt
    this.state = entry.state
    this.history = entry.history
    this.#name = name
  }

  get key() {
    return textToBytes(this.#name)
  }
}

/** Copies a new entry without its key's bytes. `name` is the key as text. */
export const compactEntry = (entry: ChartEntry, name: string): ChartEntry =>
  new NamedEntry(entry, name)

/** Visits the tags of item `at` of any labels, without decoding a pack. */
export function visitTags(labels: PackLabels, at: number, visit: TagVisitor): void {
  if (labels instanceof OutlinedLabels) return labels.visitTags(at, visit)
  const { tags, indexes } = labels
  for (const index of indexes[at]!) visit(tags[index]!, 0)
}

/** Whether item `at` of any labels has the tag. It decodes no pack. */
export function hasTagAt(labels: PackLabels, at: number, tag: Uint8Array): boolean {
  let isFound = false
  visitTags(labels, at, (bytes, offset) => {
    isFound ||=
      bytes[offset] === tag[0] && equalBytes(bytes.subarray(offset, offset + ITEM_BYTES), tag)
  })
  return isFound
}
