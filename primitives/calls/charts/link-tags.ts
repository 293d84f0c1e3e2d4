/**
 * The tags that link the entries of a chart (docs/reference/spec/links.md). They have the size of
 * any other tag, so released readers parse a linked log. They mean something from protocol 4 on.
 */
import { concatBytes, u32Bytes, utf8Bytes } from '../../bytes.ts'
import type { Labelled } from '../directives/condition-bits.ts'

/** The letter that follows `stele` in each kind of link tag. */
const LETTERS = { original: 'O', file: 'F', drug: 'D', citation: 'C' } as const
export type LinkKind = keyof typeof LETTERS

const PREFIX = 'stele'
const VALUE_AT = PREFIX.length + 1
const VALUE_BYTES = 10

/** The different citations that one row of a log may have. The index writes a row for each. */
export const CITATIONS_PER_ROW_MAX = 512

/** Takes the first ten bytes of `value`. */
export const linkTag = (kind: LinkKind, value: Uint8Array): Uint8Array =>
  concatBytes(utf8Bytes(PREFIX + LETTERS[kind]), value.subarray(0, VALUE_BYTES))

/**
 * Says that so many records were made from an entry. `listed` are those of their keys that are among
 * its tags. Their checksum keeps another of its tags from passing for such a key.
 */
export function originalMark(count: number, listed: readonly Uint8Array[] = []): Uint8Array {
  const checksum = new Uint8Array(VALUE_BYTES - 4)
  for (const key of listed) checksum.forEach((byte, at) => (checksum[at] = byte ^ key[at]!))
  return linkTag('original', concatBytes(checksum, u32Bytes(count)))
}

/** Reads the count of an `originalMark`. A `subarray` would give the tag a buffer of its own. */
function countIn(mark: Uint8Array): number {
  let count = 0
  for (let at = mark.length - 4; at < mark.length; at++) count = count * 256 + mark[at]!
  return count
}

/** With no kind, whether it is a link tag of any. */
export function isLinkTag(tag: Uint8Array, kind?: LinkKind): boolean {
  for (let at = 0; at < PREFIX.length; at++) if (tag[at] !== PREFIX.charCodeAt(at)) return false
  const letter = tag[PREFIX.length]
  if (kind !== undefined) return letter === LETTERS[kind].charCodeAt(0)
  return Object.values(LETTERS).some((each) => letter === each.charCodeAt(0))
}

export const tagsIn = ({ labels, at }: Labelled): Uint8Array[] =>
  labels.indexes[at]!.map((index) => labels.tags[index]!)

/** On which other records an entry depends. */
export interface Marks {
  /** How many records were made from it. */
  readonly madeCount: number
  /** For a file or a drug: each tag by which a record may cite it. */
  readonly citedBy: readonly Uint8Array[]
  /** It is a file, which stays closed to others until a record cites it. A drug does not. */
  readonly needsCiter: boolean
}

/** Undefined for an entry that depends on no other, as most do. */
export const marksOf = ({ labels: { tags, indexes }, at }: Labelled): Marks | undefined =>
  marksIn(tags, indexes[at]!)

/** The marks among the tags at these indexes; by default, among all. */
export function marksIn(
  tags: readonly Uint8Array[],
  indexes: readonly number[] = [...tags.keys()],
): Marks | undefined {
  let marks: { madeCount: number; citedBy: Uint8Array[]; needsCiter: boolean } | undefined
  // The lists of the state are frozen, and V8 walks those much faster by index than with `of`.
  for (let i = 0; i < indexes.length; i++) {
    const tag = tags[indexes[i]!]!
    if (!isLinkTag(tag) || isLinkTag(tag, 'citation')) continue
    marks ??= { madeCount: 0, citedBy: [], needsCiter: false }
    if (isLinkTag(tag, 'original')) {
      marks.madeCount += countIn(tag)
    } else {
      marks.citedBy.push(linkTag('citation', tag.subarray(VALUE_AT)))
      marks.needsCiter ||= isLinkTag(tag, 'file')
    }
  }
  return marks
}
