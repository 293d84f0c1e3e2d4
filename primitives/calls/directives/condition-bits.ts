/**
 * Finds which conditions of a patient's rules an entry meets. The conditions are indexed by tag, so
 * the work follows the entry's own tags and not the size of the directives.
 */
import { bytesToText } from '../../bytes.ts'
import { memoize } from '../../collections/memoize.ts'
import type { Condition, Rule } from './directives.ts'
import { decodeFlags, LABEL_KINDS } from '../charts/pack-labels.ts'
import type { LabelKind, PackLabels } from '../charts/pack-labels.ts'

/** The labels of one entry: item `at` of the lists in `labels`. */
export interface Labelled {
  readonly labels: PackLabels
  readonly at: number
}

/** A rule's conditions fit in a byte: this bit for its labels, then one for each filter. */
export const LABELS_BIT = 1

export const filterBits = ({ filters }: Rule): number => ((1 << filters.length) - 1) << 1

const kindBits = (kinds: readonly LabelKind[]): number =>
  kinds.reduce((bits, kind) => bits | (1 << LABEL_KINDS.indexOf(kind)), 0)

interface Placed {
  readonly condition: Condition
  readonly kinds: number
  /** The byte for "meets it". The next byte is for "may meet it". */
  readonly byte: number
  readonly bit: number
}

function placed(rules: readonly Rule[]): Placed[] {
  return rules.flatMap(({ labels, filters }, position) =>
    [labels, ...filters].flatMap((condition, i) =>
      condition === null
        ? []
        : [{ condition, kinds: kindBits(condition.kinds), byte: 2 * position, bit: 1 << i }],
    ),
  )
}

/** For each tag, the words that it changes: a position, then its bits, and so on. */
function wordsByTag(conditions: readonly Placed[]): Map<string, number[]> {
  const byTag = new Map<string, number[]>()
  const word = new Int32Array(1)
  const wordBytes = new Uint8Array(word.buffer)
  const add = (tags: readonly Uint8Array[], byte: number, bit: number): void => {
    word[0] = 0
    wordBytes[byte & 3] = bit
    for (const tag of tags.map(bytesToText)) {
      const changes = byTag.get(tag) ?? []
      byTag.set(tag, changes)
      if (changes.at(-2) === byte >> 2) changes.push(changes.pop()! | word[0])
      else changes.push(byte >> 2, word[0])
    }
  }
  for (const { condition, byte, bit } of conditions) {
    add(condition.tags, byte, bit)
    add(condition.doubtful, byte + 1, bit)
  }
  return byTag
}

/**
 * The returned function gives two bytes for each rule: the conditions that the entry meets, and
 * those that it may meet. Its next call overwrites the result.
 */
export function conditionBits(rules: readonly Rule[]): (entry: Labelled) => Uint8Array {
  const conditions = placed(rules)
  const wordCount = (rules.length + 1) >> 1
  const words = new Int32Array(wordCount)
  const bytes = new Uint8Array(words.buffer)
  if (conditions.length === 0) return () => bytes
  const byTag = wordsByTag(conditions)

  /** `byteFor` returns the byte in which a condition's bit is set, if in any. */
  const collect = (byteFor: (each: Placed) => number | undefined): Int32Array => {
    const found = new Uint8Array(bytes.length)
    for (const each of conditions) {
      const byte = byteFor(each)
      if (byte !== undefined) found[byte] = found[byte]! | each.bit
    }
    return new Int32Array(found.buffer)
  }
  const byFlags = memoize((flags: number) => {
    const { class: coarse, confidentiality } = decodeFlags(flags)
    return collect(({ condition: { levels, classes }, byte }) => {
      if (levels.includes(confidentiality) || classes.includes(coarse)) return byte
      return coarse === undefined && classes.length > 0 ? byte + 1 : undefined
    })
  })
  const byKinds = memoize((lookedFor: number) =>
    collect(({ kinds, byte }) => ((kinds & ~lookedFor) === 0 ? undefined : byte + 1)),
  )
  const byPack = memoize(({ kinds, tags }: PackLabels) => ({
    unknown: byKinds(kindBits(kinds)),
    tagWords: byTag.size === 0 ? [] : tags.map((tag) => byTag.get(bytesToText(tag))),
  }))

  return ({ labels, at }) => {
    const { unknown, tagWords } = byPack(labels)
    const flagged = byFlags(labels.flags[at]!)
    for (let i = 0; i < wordCount; i++) words[i] = unknown[i]! | flagged[i]!
    for (const index of labels.indexes[at]!) {
      const changes = tagWords[index]
      if (changes === undefined) continue
      for (let i = 0; i < changes.length; i += 2)
        words[changes[i]!] = words[changes[i]!]! | changes[i + 1]!
    }
    return bytes
  }
}
