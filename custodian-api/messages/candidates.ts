/** Asks which records of one chart may fit a search (ADR 0123). */
import { crc32 } from 'node:zlib'
import { array, fixedBytes, optional, struct, text, u32 } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { SEARCH_LIMITS, searchFields } from '../../privacy/keeper-kinds.ts'

export const CANDIDATE_LIMITS = { records: 100_000, ...SEARCH_LIMITS } as const
/** The elements of a resource whose identifiers the index has. */
export const IDENTIFIER_ELEMENTS: readonly string[] = ['identifier', 'masterIdentifier']

/** Two values with one checksum only make a further candidate. */
export const checksumOf = (value: string): number => crc32(value)
/** It covers only the last part, which an id shares with every form of a reference to it. */
export const nameChecksumOf = (name: string): number => checksumOf(name.split(/[/:]/).at(-1)!)

const anyText = text({ max: CANDIDATE_LIMITS.textBytes })
const some = { max: CANDIDATE_LIMITS.values }

export const questionFields = { subject: fixedBytes(32), ...searchFields }
export const candidatesRequest = struct(questionFields)
export type Question = Partial<Omit<Infer<typeof candidatesRequest>, 'subject'>>

/** These fields of a descriptor, with only the codes that were asked for. */
const outline = struct({
  date: optional(anyText),
  elements: array(anyText, some),
  codes: array(struct({ system: anyText, code: anyText }), some),
})
export type Outline = Infer<typeof outline>

export interface Candidate {
  readonly record: Uint8Array
  readonly version: number
  /** Of its pack in the log. A decision covers only so many packs. */
  readonly position: number
  /** Null unless the descriptor is known and states the type that was asked for. */
  readonly outline: Outline | null
}

const all = { max: CANDIDATE_LIMITS.records }
/** The results of one panel have the same outline, so each outline is sent once. */
const groups = array(
  struct({
    outline: optional(outline),
    version: u32,
    position: u32,
    records: array(fixedBytes(32), all),
  }),
  all,
)
export interface Message {
  readonly kind: 'proposedRecords'
  readonly value: Infer<typeof groups> | null
}

/** In the order of their packs. Candidates that are alike get the same `outline` object. */
export const candidatesAnswer = {
  tags: { proposedRecords: optional(groups) },
  wrap(found: Candidate[] | undefined): Message {
    if (found === undefined) return { kind: 'proposedRecords', value: null }
    const alike = Map.groupBy(found, (each) =>
      JSON.stringify([each.position, each.version, each.outline]),
    )
    const value = [...alike.values()].map((list) => {
      const { record: _, ...shared } = list[0]!
      return { ...shared, records: list.map(({ record }) => record) }
    })
    return { kind: 'proposedRecords', value }
  },
  unwrap: ({ value }: Message): Candidate[] | undefined =>
    value?.flatMap(({ records, ...shared }) => records.map((record) => ({ ...shared, record }))),
}
