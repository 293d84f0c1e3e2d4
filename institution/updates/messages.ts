/** What a writer and its custodian tell each other about an update. */
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { Conversion } from '../../interop/conversion.ts'
import type { LabellerOptions } from '../../interop/labels/labeller.ts'
import type { Sender } from '../../interop/senders.ts'
import { invariant } from '../../primitives/assert.ts'
import { toBase64 } from '../../primitives/bytes.ts'
import type { SteleErrorInit } from '../../primitives/error.ts'
import type { ImportRun } from '../writes/import-run.ts'
import type { StoredRecord } from '../writes/record-import.ts'
import type { RecordScope } from '../charts/record-lookup.ts'

/** What a writer signs with the operator key, because the custodian will use that key for it. */
export const updateAuthorizationBytes = (subject: Uint8Array): Uint8Array =>
  Buffer.concat([Buffer.from('stele/custodian-update/v1\0'), subject])

export interface UpdateRequest {
  /** The signature of `updateAuthorizationBytes`. It crosses only the socket. */
  readonly pass: Uint8Array
  readonly operation: string
  readonly input: unknown
  readonly source: RecordScope['source']
  readonly by: Authorship | undefined
  readonly indexSoon: boolean
  /** Lists can be large, so the options are sent only if the custodian does not know their digest. */
  readonly labeller: string | LabellerOptions
}

/** All that a writer is told about a version. Its labels are on the ledger anyway. */
export interface Outline {
  readonly subject: Uint8Array
  readonly name: string
  readonly resourceType: string
  /** Its confidentiality level and topics, as the bits of `packLevel`. */
  readonly level: number
}

/**
 * The custodian's answer. Nothing here may hold or quote stored content: no audit entry records it.
 */
export interface UpdateResponse extends Pick<
  ImportRun,
  'stillOpen' | 'skipped' | 'placed' | 'relabelled' | 'refused'
> {
  readonly offered: readonly Outline[]
  readonly stored: readonly (readonly [Outline, StoredRecord])[]
  readonly result?: unknown
  readonly error?: SteleErrorInit
}

/** The answer to a digest that the custodian does not know. The writer then sends the options. */
export const UNKNOWN_LABELLER = 'unknown labeller'

export interface SentConversion extends Conversion {
  /** The least level of each resource type, from a labeller that is a program's own code. */
  readonly floors?: ReadonlyMap<string, number>
  /** The account that it names, if it follows its visit to another. */
  readonly movedFrom?: Uint8Array
}

export interface AuthoredUpdate {
  readonly conversion: Conversion
  readonly by: Authorship
}

/** A message, and those that wait behind it. A custodian of an earlier release ignores the latter. */
export interface OfferedMessages extends SentConversion {
  readonly following?: readonly AuthoredUpdate[]
}

export interface AppliedMessage {
  /** New record versions. */
  readonly stored: number
  readonly warnings: readonly string[]
}

/** The warnings if only the first message was applied, or else the outcomes of the first few. */
export type AppliedMessages = string[] | { readonly together: readonly AppliedMessage[] }

/**
 * Makes a conversion small enough to send. The sender's tables have thousands of rows, and only the
 * converter needs them.
 */
export function withoutTables(conversion: Conversion): Conversion {
  const { codes: _codes, units: _units, ...sender }: Sender = conversion.sender
  return { ...conversion, sender }
}

/** Encodes a request or a response as JSON that can also hold bytes, maps and sets. */
export const encodeMessage = (message: unknown): Uint8Array =>
  Buffer.from(JSON.stringify(toJson(message)))

/**
 * Replaces what JSON cannot hold. A replacer would get a Buffer only after its `toJSON` has listed
 * every byte.
 */
function toJson(value: unknown): unknown {
  invariant(typeof value !== 'function', 'a message holds only data')
  // The details of an error may hold one.
  if (typeof value === 'bigint') return String(value)
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(toJson)
  if (value instanceof Uint8Array) return { $bytes: toBase64(value) }
  if (value instanceof Map) return { $map: toJson([...value]) }
  if (value instanceof Set) return { $set: toJson([...value]) }
  const members: Record<string, unknown> = { ...value }
  for (const key of Object.keys(members)) members[key] = toJson(members[key])
  return members
}

const decoder = new TextDecoder()

/** Decodes what `encodeMessage` wrote. */
export const decodeMessage = (bytes: Uint8Array): unknown =>
  revive(JSON.parse(decoder.decode(bytes)))

/** Undoes `toJson` in freshly parsed JSON. A reviver would make parsing several times slower. */
function revive(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(revive)
  const members = value as Record<string, unknown>
  for (const key of Object.keys(members)) members[key] = revive(members[key])
  const { $bytes, $map, $set } = members
  if (typeof $bytes === 'string') return new Uint8Array(Buffer.from($bytes, 'base64'))
  if (Array.isArray($map)) return new Map($map)
  return Array.isArray($set) ? new Set($set) : members
}
