/** What each observer can read from a naive hashed index, and from our segments. */
import { createHmac } from 'node:crypto'
import { toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { SEARCH_FIELDS } from '../../../primitives/calls/policy.ts'
import { bytes, decode, struct } from '../../../primitives/codec.ts'
import { hash, sha256 } from '../../../primitives/hash.ts'
import type { Random } from '../../../primitives/ports.ts'
import type { Group } from '../../../privacy/search/group.ts'
import { evaluate } from '../../../privacy/search/oprf.ts'
import { buildSegment, Segment, termInput, tokenOf } from '../../../privacy/search/segment.ts'
import { postingsOf } from './attacks.ts'
import type { Observation, PlainRecord } from './attacks.ts'

export const OBSERVERS = ['thief', 'earlierTokens', 'serving'] as const
export type Observer = (typeof OBSERVERS)[number]

/** `term` is only for the score. The attacks never see it. */
export type Views = Record<Observer, (Observation & { readonly term: string | undefined })[]>

/** HMAC(key, term) → record ids. Without the key, even a thief could hash every code and compare. */
export function naiveViews(
  records: readonly PlainRecord[],
  vocabulary: readonly string[],
  key: Uint8Array,
): Views {
  const tokenFor = (term: string): string => createHmac('sha256', key).update(term).digest('hex')
  const earlierTokens = new Map(vocabulary.map((term) => [tokenFor(term), term]))
  const index = new Map([...postingsOf(records)].map(([term, ids]) => [tokenFor(term), ids]))
  const look = (token: string): Views[Observer][number] => {
    const matches = index.get(token) ?? new Set<number>()
    return { term: earlierTokens.get(token), count: matches.size, matches }
  }
  return {
    thief: [...index.keys()].map(look),
    earlierTokens: [...earlierTokens.keys()].map(look),
    serving: vocabulary.map(tokenFor).map(look),
  }
}

export interface OurIndex {
  readonly group: Group
  readonly key: bigint
  /** The segment for which the earlier tokens were issued. */
  readonly earlierId: Uint8Array
  readonly id: Uint8Array
  readonly random: Pick<Random, 'bytes'>
}

const part = bytes({ max: 2 ** 26 })
const stored = struct({ subjects: part, items: part, directory: part, lists: part, padding: part })
const BYTES = { entry: 24, label: 16, posting: 22, tag: 16 }

export async function ourViews(
  records: readonly PlainRecord[],
  vocabulary: readonly string[],
  { group, key, earlierId, id, random }: OurIndex,
): Promise<Views> {
  const items = records.map((record) => ({
    subject: sha256(u32Bytes(record.id % 100)),
    key: sha256(u32Bytes(record.id)).subarray(0, 16),
    version: 1,
    terms: record.terms.map((value) => ({ field: 'code' as const, value })),
  }))
  const ids = new Map(items.map((item, i) => [toHex(item.key), records[i]!.id]))
  const outputOf = (_: string, input: Uint8Array): Uint8Array => evaluate(group, key, input)
  const data = await buildSegment(id, items, { outputOf, random })
  const segment = new Segment(data)
  const outputs = (secret: bigint, of: Uint8Array): Uint8Array[] =>
    vocabulary.map((term) => evaluate(group, secret, termInput(of, term)))
  const look = (output: Uint8Array, at: number): Views[Observer][number] => {
    const positions = [...segment.find('code', tokenOf(output, undefined)).keys()]
    const matches = new Set(positions.map((each) => ids.get(toHex(segment.item(each).key))!))
    return { term: vocabulary[at], count: matches.size, matches }
  }

  const issued = outputs(key, id)
  const labelOf = (output: Uint8Array): string => {
    const use = Uint8Array.of(0, SEARCH_FIELDS.indexOf('code'))
    return toHex(hash('search-list', use, output.subarray(0, 32)).subarray(0, BYTES.label))
  }
  const terms = new Map(issued.map((output, at) => [labelOf(output), vocabulary[at]]))
  // The thief computes tokens without the key, and reads the directory as if it were not masked.
  const guessed = outputs(1n, id).map(look)
  const lengths = directoryOf(data).map(({ label, length }) => ({
    term: terms.get(label),
    count: (length - BYTES.tag) / BYTES.posting,
    matches: new Set<number>(),
  }))
  return {
    thief: [...guessed, ...lengths],
    earlierTokens: outputs(key, earlierId).map(look),
    serving: issued.map(look),
  }
}

function directoryOf(data: Uint8Array): { label: string; length: number }[] {
  const directory = Buffer.from(
    decode(stored, data.subarray('stele/segment/v1'.length), { maxBytes: data.length }).directory,
  )
  return Array.from({ length: directory.length / BYTES.entry }, (_, i) => ({
    label: directory.toString('hex', i * BYTES.entry, i * BYTES.entry + BYTES.label),
    length: directory.readUInt32BE((i + 1) * BYTES.entry - 4),
  }))
}
