/** The messages on the custodian's socket, derived from the table of requests. */
import { DISK_FULL_CODES } from '../host/disk-full.ts'
import { invariant } from '../primitives/assert.ts'
import { decode, encode, struct, text, variant } from '../primitives/codec.ts'
import type { Infer, Schema } from '../primitives/codec.ts'
import { SteleError } from '../primitives/error.ts'
import type { Definition } from './requests/define-request.ts'
import { PATIENTS_LOST, TOMBSTONES_DAMAGED } from './errors.ts'
import { REQUESTS } from './requests.ts'
import { BODY_BYTES_MAX, TIMEOUT_MS } from './requests/limits.ts'

const refused = struct({ code: text({ max: 64 }), message: text({ max: 256 }) })
export type Refusal = Infer<typeof refused>

export type Requests = typeof REQUESTS
export type RequestName = keyof Requests
export type RequestValue<Name extends RequestName> = Infer<Requests[Name]['request']>
export type RequestResult<Name extends RequestName> = ReturnType<Requests[Name]['answer']['unwrap']>
export type DoorRequest = {
  [Name in RequestName]: { kind: Name; value: RequestValue<Name> }
}[RequestName]
export type DoorAnswer =
  | ReturnType<Requests[RequestName]['answer']['wrap']>
  | { kind: 'refused'; value: Refusal }

type AnyMethod = 'custom' | ((...args: unknown[]) => unknown)
type AnyRow = Definition<unknown, unknown, DoorAnswer, AnyMethod, unknown>

/** The table for code that treats all rows alike. The codec checks the values in place of types. */
export const ROWS = REQUESTS as unknown as Readonly<Record<RequestName, AnyRow>>

const requests: Record<string, Schema<unknown>> = {}
const answers: Record<string, Schema<unknown>> = { refused }
for (const [name, { request, answer }] of Object.entries(ROWS)) {
  requests[name] = request
  for (const [tag, schema] of Object.entries(answer.tags)) {
    answers[tag] ??= schema
    invariant(answers[tag] === schema, 'answers that share a tag share its schema')
  }
}

/** What the importer asks of its custodian. Bytes in the canonical codec, one request a POST. */
export const doorRequest = variant(requests) as Schema<DoorRequest>
export const doorAnswer = variant(answers) as Schema<DoorAnswer>

export function timeoutOf({ kind, value }: DoorRequest): number {
  const { timeoutMs = TIMEOUT_MS.usual } = ROWS[kind]
  return typeof timeoutMs === 'number' ? timeoutMs : timeoutMs(value)
}

export function encodeRequest(request: DoorRequest): Uint8Array {
  const body = encode(doorRequest, request)
  if (body.length <= BODY_BYTES_MAX) return body
  // Only labels can be this large. The custodian would cut such a request off.
  throw new SteleError({
    code: 'PATIENT_FILE_FULL',
    message: 'one import has too many resources for one account',
    details: { bytesMax: BODY_BYTES_MAX },
  })
}

/** Throws if the answer is a refusal. `socket` names the custodian in the error. */
export function decodeAnswer(body: Uint8Array, socket: string): DoorAnswer {
  const answer = decode(doorAnswer, body, { maxBytes: BODY_BYTES_MAX })
  if (answer.kind !== 'refused') return answer
  const { code, message } = answer.value
  // To callers, a custodian that is still starting is the same as one that is not running yet.
  if (code === 'CUSTODIAN_CATCHING_UP') {
    const reasons = new Map([
      [PATIENTS_LOST, 'CUSTODIAN_KEYS_MISSING'],
      [TOMBSTONES_DAMAGED, 'KEY_STORE_DAMAGED'],
    ])
    const details = { socket, reason: reasons.get(message) ?? code }
    throw new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message, details, retryable: true })
  }
  if (code === 'CUSTODIAN_LEAVING') throw new SteleError({ code, message })
  throw new SteleError({
    code: 'CUSTODIAN_REFUSED',
    message: 'the custodian refused',
    details: { code, text: message },
    retryable: DISK_FULL_CODES.includes(code),
  })
}

/** A custodian of an earlier release cannot decode the requests that came later. */
export const isUnknownRequest = (error: unknown): boolean =>
  error instanceof SteleError &&
  error.code === 'CUSTODIAN_REFUSED' &&
  String(error.details['code']).startsWith('CODEC_')
