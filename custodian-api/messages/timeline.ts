/** Asks for the versions of one type in all charts, in the order of their times (ADR 0127). */
import { decoded } from '../../interop/fhir/search.ts'
import {
  array,
  boolean,
  fixedBytes,
  optional,
  struct,
  text,
  u32,
  u64,
} from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { checksumOf } from './candidates.ts'

export const TIMELINE_LIMITS = {
  versions: 512,
  subjects: 5_000,
  terms: 20_000,
  /** A question about the newest versions may be as of a time this long ago. */
  pastMs: DAY_MS,
} as const

export interface ListField {
  readonly searchType: 'token' | 'date' | 'reference'
  readonly path: string
  /** The outline has this reference's display, which is all that HL7 v2 gives for a ward. */
  readonly hasText?: true
}

const status = { searchType: 'token', path: 'status' } as const
const actor = { searchType: 'reference', path: 'participant.actor', hasText: true } as const

/** By type and search parameter. A change needs a new layout in `timeline-store.ts`. */
export const WORKLISTS: ReadonlyMap<string, Readonly<Record<string, ListField>>> = new Map(
  Object.entries({
    Appointment: {
      status,
      date: { searchType: 'date', path: 'start' },
      practitioner: actor,
      location: actor,
    },
    Encounter: {
      status,
      class: { searchType: 'token', path: 'class' },
      date: { searchType: 'date', path: 'period' },
      location: { searchType: 'reference', path: 'location.location', hasText: true },
    },
    Task: {
      status,
      intent: { searchType: 'token', path: 'intent' },
      priority: { searchType: 'token', path: 'priority' },
      owner: { searchType: 'reference', path: 'owner' },
    },
  } as const),
)

export const valueTerm = ({ path }: ListField, value: string): string =>
  `${path} ${checksumOf(value)}`

/** It covers only the last part, which an id or identifier shares with every reference by it. */
export function referenceTerm(field: ListField, name: string): string {
  const plain = decoded(name).split('/_history/', 1)[0]!
  return valueTerm(field, plain.split(/[/:|=]/).at(-1)!)
}

/** The term of a report that is in force under this filler number. */
export const fillerTerm = (number: string): string =>
  `filler ${sha256Hex(utf8Bytes(number)).slice(0, 32)}`

/** A date is indexed by its first day, within spans of these many days. */
const SPANS = [4096, 256, 16, 1]
const DAYS = { firstMs: Date.UTC(1900, 0), count: 16 * 4096 } as const
/** A period that may last longer has the term `LONG` too. */
export const SHORT_MS = 7 * DAY_MS
export const LONG = 'long'

const dayOf = (timeMs: number): number =>
  Math.max(0, Math.min(DAYS.count - 1, Math.floor((timeMs - DAYS.firstMs) / DAY_MS)))
const spanTerm = (span: number, day: number): string => `days ${span} ${Math.floor(day / span)}`

export const termsOfDay = (timeMs: number): string[] =>
  SPANS.map((span) => spanTerm(span, dayOf(timeMs)))

/** About 100 terms at most, of which each day from the first to the last has one. */
export function termsOfDays(firstMs: number, lastMs: number): string[] {
  const terms: string[] = []
  const end = dayOf(lastMs) + 1
  for (let day = dayOf(firstMs); day < end;) {
    const span = SPANS.find((each) => day % each === 0 && day + each <= end)!
    terms.push(spanTerm(span, day))
    day += span
  }
  return terms
}

const id = fixedBytes(32)
const word = text({ max: 64 })
const terms = { max: TIMELINE_LIMITS.terms }
/** Orders the versions by time, and then by chart. It survives a rebuild and a compaction. */
const key = fixedBytes(24)

export const timelineRequest = struct({
  type: word,
  /** Every version, and not only those that were the newest at `asOfMs`. It takes no clauses. */
  isHistory: boolean,
  /** A version must have a term of each. */
  clauses: array(array(word, terms), terms),
  /** Only in these charts. */
  subjects: optional(array(id, { max: TIMELINE_LIMITS.subjects })),
  /** The block that the answer must cover, and its time. */
  height: u64,
  asOfMs: u64,
  /** Both are included. */
  fromMs: u64,
  toMs: u64,
  isDescending: boolean,
  after: optional(key),
  limit: u32,
})
export type TimelineQuestion = Infer<typeof timelineRequest>

const versions = { max: TIMELINE_LIMITS.versions }
const proposedVersion = struct({
  key,
  subject: id,
  record: id,
  version: u32,
  timeMs: u64,
  /** Of its content, rounded up to a power of two. */
  bytes: u32,
  /** The codes, date and names among its `WORKLISTS` fields, as JSON. Null if they are not known. */
  outline: optional(text({ max: 65_536 })),
  /** The custodian could not open it, so it may be of any type. */
  isUnopened: boolean,
  /** The chart's Patient records that take the place of this one, for a caller who may read one. */
  newer: array(struct({ record: id, version: u32 }), versions),
})
export type ProposedVersion = Infer<typeof proposedVersion>

/** It may be empty although `next` is not null. */
export const timelinePage = struct({
  versions: array(proposedVersion, versions),
  next: optional(key),
})
export type TimelinePage = Infer<typeof timelinePage>
