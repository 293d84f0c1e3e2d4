/**
 * Divides the entries of an import into packs, and writes their labels as the ledger holds them.
 *
 * An entry is one version of a record. Its labels are its flags, such as its level, and its tags.
 */
import { bytesToText, compareBytes } from '../../primitives/bytes.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import { TAG_BYTES, TAGS_PER_SECTION } from '../../primitives/calls/labels.ts'
import { isLinkTag } from '../../primitives/calls/charts/link-tags.ts'
import { encodeFlags, firstHalf, PACK_LIMITS } from '../../primitives/calls/charts/pack-labels.ts'
import type {
  EntryFlags,
  LabelKind,
  PackLabels,
} from '../../primitives/calls/charts/pack-labels.ts'
import type { Random } from '../../primitives/ports.ts'
import type { ByteStream } from '../../privacy/encrypt-section.ts'
import { PACK_BYTES } from '../../privacy/packs/pack-format.ts'
import { clientError } from '../errors.ts'

export interface EntryLabels extends EntryFlags {
  /** From `idInChart`, or the id of a format 1 record. */
  readonly record: Uint8Array
  /** From the patient's tag dictionary. None is ever left out. */
  readonly tags: readonly Uint8Array[]
}

/** One version of one record. */
export interface EntryInput extends EntryLabels {
  /** One above the record's highest version so far, in either format. */
  readonly version: number
  /** The record's earlier versions are all in format 1. */
  readonly continues?: boolean
  /** What the verb `query` opens. */
  readonly descriptor: Uint8Array
  readonly content: Uint8Array | ByteStream
  /** Up to 128 bytes by which the importer recognises this version. Readers of the body see it. */
  readonly note?: Uint8Array
}

/** The arguments of a transaction have 60 KiB. The rest is for receipts of up to 64 members. */
const LABEL_BYTES_MAX = 43 * 1024
/** Encoded sizes, at most. */
const BYTES = { entry: 26, tag: 18, index: 3, original: 54, file: 64 } as const
/** A citation counts as this much longer, so that no pack has more than the ledger takes. */
const CITATION_BYTES = 70

/** Whether the content goes into the pack's blob. Otherwise it gets a blob of its own. */
export const isInline = (content: EntryInput['content']): content is Uint8Array =>
  content instanceof Uint8Array && content.length <= PACK_BYTES.inlineMax

/** A pack that is being filled, with the sizes that count against its limits. */
class PackDraft {
  readonly entries: EntryInput[] = []
  readonly #keys = new Set<string>()
  readonly #tags = new Set<string>()
  #labelBytes = 0
  #blobBytes = 0
  #files = 0

  /** Adds the entry if there is room. Two versions of one record never share a pack. */
  tryAdd(entry: EntryInput): boolean {
    const key = bytesToText(firstHalf(entry.record))
    const newTags = new Set(entry.tags.map(bytesToText).filter((tag) => !this.#tags.has(tag)))
    const citations = entry.tags.filter(
      (tag) => isLinkTag(tag, 'citation') && newTags.has(bytesToText(tag)),
    )
    const inline = isInline(entry.content) ? entry.content : undefined
    const files = this.#files + (inline === undefined ? 1 : 0)
    const blobBytes =
      this.#blobBytes + PACK_BYTES.entryOverhead + entry.descriptor.length + (inline?.length ?? 0)
    const labelBytes =
      this.#labelBytes +
      BYTES.entry +
      BYTES.tag * newTags.size +
      CITATION_BYTES * citations.length +
      BYTES.index * entry.tags.length +
      (entry.continues === true ? BYTES.original : 0) +
      (inline === undefined ? BYTES.file : 0)
    const fits =
      this.entries.length < PACK_LIMITS.slots &&
      files <= PACK_LIMITS.filesMax &&
      blobBytes <= PACK_BYTES.blobMax &&
      labelBytes <= LABEL_BYTES_MAX
    if (!fits || this.#keys.has(key)) return false
    this.entries.push(entry)
    this.#keys.add(key)
    for (const tag of newTags) this.#tags.add(tag)
    this.#files = files
    this.#blobBytes = blobBytes
    this.#labelBytes = labelBytes
    return true
  }
}

const invalidRecordError = (field: string, rule: string): Error =>
  clientError('CLIENT_RECORD_INVALID', { details: { field, rule } })

/**
 * Divides the entries of one import into packs. The same entries always give the same packs, in
 * their order. Throws `CLIENT_RECORD_INVALID`.
 */
export function planPacks(entries: readonly EntryInput[]): EntryInput[][] {
  const packs = divideEntries(entries)
  if (packs.length <= CHART_LIMITS.importPacksMax) return packs
  throw invalidRecordError(
    'entries',
    `must fit in ${CHART_LIMITS.importPacksMax} packs; these need ${packs.length}`,
  )
}

/** Divides labels so that each part fits in one `relabel` call. */
export function divideLabels(entries: readonly EntryLabels[]): EntryLabels[][] {
  const empty = new Uint8Array(0)
  return divideEntries(
    entries.map((each) => ({ ...each, version: 0, descriptor: empty, content: empty })),
  )
}

/** As `planPacks`, for any number of packs. */
export function divideEntries(entries: readonly EntryInput[]): EntryInput[][] {
  const drafts: PackDraft[] = []
  entries.forEach((entry, i) => {
    if (entry.descriptor.length > PACK_BYTES.descriptorMax) {
      throw invalidRecordError(
        `entries[${i}].descriptor`,
        `must be at most ${PACK_BYTES.descriptorMax} bytes`,
      )
    }
    const wasAdded = drafts.at(-1)?.tryAdd(entry)
    if (wasAdded) return
    const draft = new PackDraft()
    const fitsAlone = draft.tryAdd(entry)
    if (!fitsAlone) throw invalidRecordError(`entries[${i}].tags`, 'must be at most 2000')
    drafts.push(draft)
  })
  return drafts.map((draft) => draft.entries)
}

/**
 * Builds a pack's labels: a sorted list of tags, padded with random ones, and each entry's indexes
 * in it.
 */
export function packLabelsOf(
  entries: readonly EntryLabels[],
  kinds: readonly LabelKind[],
  random: Pick<Random, 'bytes'>,
): PackLabels {
  const allTags = entries.flatMap((entry) => entry.tags)
  const tags = [...new Map(allTags.map((tag) => [bytesToText(tag), tag])).values()]
  while (tags.length % TAGS_PER_SECTION.step !== 0) tags.push(random.bytes(TAG_BYTES))
  tags.sort(compareBytes)
  const positions = new Map(tags.map((tag, i) => [bytesToText(tag), i]))
  const indexesOf = (entry: EntryLabels): number[] =>
    [...new Set(entry.tags.map((tag) => positions.get(bytesToText(tag))!))].sort((a, b) => a - b)
  return {
    kinds: [...new Set(kinds)],
    tags,
    keys: entries.map(({ record }) => firstHalf(record)),
    flags: entries.map(encodeFlags),
    indexes: entries.map(indexesOf),
  }
}
