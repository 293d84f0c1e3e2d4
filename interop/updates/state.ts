/** What a record remembers of the messages that made it. It is kept in an extension of `meta`. */
import { textAt } from '../../clinical/json.ts'
import { sha256Hex } from '../../primitives/hash.ts'
import { asObject, asText, valuesAt } from '../fhir/json.ts'
import { canonical } from './elements.ts'
import type { Resource } from './view.ts'

export const UPDATE_URI = 'urn:stele:update'

type Optional<T> = { [Key in keyof T]?: T[Key] | undefined }

/**
 * In what capacity a message speaks about a record. It follows from the message, not from its sender.
 * - `action`: it does what only an owner does, such as stopping a drug or moving a patient.
 * - `statement`: it describes the record, as both its owner and another sender may.
 * - `notice`: the filler of an order reports a step of its own.
 * - `copy`: it repeats or answers what another department said.
 */
export type Role = 'action' | 'statement' | 'notice' | 'copy'

/**
 * The values that a message gives for each fact. An empty list takes back what the sender said, and
 * no list says nothing.
 */
export type Stated = Readonly<Record<string, readonly string[] | undefined>>

/** What orders the versions of a record: a version's status, sender, and times in milliseconds. */
export type Stamp = Optional<{
  /** The status, as a value of `RANK`. */
  rank: number
  /** When the patient moved (EVN-6). */
  occurred: number
  /** When the source made the version, such as OBR-22. */
  recorded: number
  /** When the message was sent (MSH-7). */
  sent: number
  /** Read from a record that has no state, and may not show when it was recorded. */
  isInferred: boolean
  /** A digest of MSH-3 and MSH-4. Documents, FHIR writes and earlier releases leave neither of these. */
  by: string
  role: Role
}>

/** A value that one sender has given for a fact, with the stamp of the last time that it did. */
export type Claim = Stamp & {
  readonly fact: string
  readonly value: string
  /** When the sender first recorded it, and first sent it. */
  readonly firstMs: number
  readonly firstSentMs: number
  /** The sender has since said otherwise. */
  readonly isDropped?: boolean | undefined
}

/** Stored as JSON with each record, so later releases must go on reading these fields. */
export type State = Optional<{
  /** The fields that each version last set or cleared. Any other field holds a default. */
  written: [Stamp, string[]][]
  /** What has happened to a visit. See visits.ts. */
  facts: Resource
  claims: Claim[]
  /** The last cancellation of a report or an immunization. */
  cancelled: Stamp
  /** A digest of the name of its last sender. */
  sender: string
  /** A digest of the name that is the same in all of its sender's messages about it. */
  name: string
  /** A digest of a result's OBX-4, or of a report's OBR-26. */
  subId: string
  /** A digest that stands for a result's report. */
  group: string
  /** A digest that stands for the result that this one contradicts, and is kept beside. */
  rival: string
  /** Digests of the keys that it lost when a FHIR write changed its code or time. */
  formerKeys: string
  /** The time of the FHIR document that it is an entry of. */
  documentMs: number
  /** OBX-1. */
  setId: number
  /** Its message left out earlier OBX segments, and kept the numbering. */
  keepsSetIds: boolean
  /** Its value is running text. */
  isProse: boolean
  /** For a report's text: `whole`, `excerpt` or `addendum`. */
  text: string
  /** The text is about one of several OBX-4 groups, such as specimens. */
  isGrouped: boolean
  /** When an organism was last reported under another name. */
  formerNameMs: number
  /** When it was first reported under its present name after that, unless that is its value's time. */
  namedMs: number
  /** The id of the organism whose place a susceptibility names, but to which it does not belong. */
  parent: string
  /** The key under which a parent that arrives later finds this result. */
  awaits: string
  /** The status of a susceptibility before it was withdrawn because its organism was changed. */
  statusBefore: string
  /** The message of a susceptibility did not say which organism had its number. */
  presumesOrganism: boolean
  /** It came in an order or an ADT message, and no report has it. */
  isQuote: boolean
  /** A digest of the sender and the visit of an undated vital sign. See vital-sign-timelines.ts. */
  timeline: string
  /** The report was final, whatever it is now. */
  wasFinal: boolean
  /** The id of the report of a result that follows from another result. */
  report: string
  /** A correction left its time as it was, so that is no time of reporting. */
  keepsTime: boolean
  /** It was first stored without a state, as its results may still be. */
  isInherited: boolean
  /** It has ended only because its visit has, and returns if that reopens. See visit-ends.ts. */
  isEndedByVisit: boolean
  /** Its originals no longer give it, so no message continues it. */
  isSuperseded: boolean
}>

const isFlat = (value: unknown): boolean =>
  asObject(value) !== undefined && Object.values(value!).every((each) => typeof each !== 'object')

/** Whether parsed JSON has the shape of a `State`. */
function isWellFormed(state: Resource): boolean {
  const { written = [], facts = {}, cancelled = {}, claims = [], ...rest } = state
  const isClaim = (each: Claim): boolean => isFlat(each) && typeof each.value === 'string'
  if (!Array.isArray(claims) || !claims.every(isClaim)) return false
  const isRow = (row: unknown): boolean =>
    Array.isArray(row) && isFlat(row[0]) && Array.isArray(row[1]) && row[1].every(asText)
  return [facts, cancelled, rest].every(isFlat) && Array.isArray(written) && written.every(isRow)
}

const isState = (extension: unknown): boolean => textAt(extension, 'url') === UPDATE_URI

/**
 * Caches the parsed state of each extension. The rules ask for a state many times, and never change
 * one.
 */
const parsed = new WeakMap<object, State | undefined>()

/**
 * Reads a record's state. A FHIR client can write the extension too, so one that is not well formed
 * counts as absent.
 */
export function stateOf(resource: Resource | undefined): State | undefined {
  const extension = valuesAt(resource, 'meta.extension').find(isState) as object | undefined
  if (extension === undefined) return undefined
  if (!parsed.has(extension)) parsed.set(extension, parseState(textAt(extension, 'valueString')))
  return parsed.get(extension)
}

function parseState(text: string): State | undefined {
  try {
    const state = asObject(text && JSON.parse(text))
    return state && isWellFormed(state) ? state : undefined
  } catch (error) {
    if (error instanceof SyntaxError) return undefined
    throw error
  }
}

/** Returns the resource with this state in the place of any that it had. */
export function withState(resource: Resource, state: State): Resource {
  const others = valuesAt(resource, 'meta.extension').filter((each) => !isState(each))
  const extension = { url: UPDATE_URI, valueString: canonical(state) }
  return { ...resource, meta: { ...asObject(resource['meta']), extension: [...others, extension] } }
}

/** Hashes text into decimal digits, in which the labeller can find no sensitive word. */
export const digestOf = (text: string): string =>
  BigInt(`0x${sha256Hex(Buffer.from(text)).slice(0, 20)}`).toString()
