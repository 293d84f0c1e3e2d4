/** A message that is acknowledged before it is charted, and the form in which members store it. */
import { causeOf } from '../../client/failed-call.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { awaitsSuccession } from '../../custodian-api/succession.ts'
import type { Conversion } from '../../interop/conversion.ts'
import type { GatewayContext } from '../core/context.ts'
import { refusalOf, type Refusal } from '../core/refusal.ts'
import { asRefusal } from '../fhir/write/shared/refusals.ts'
import type { HeldDescriptor } from './review-queue.ts'

export type Numbers = Pick<PatientIdentity, 'identifiers' | 'sourceIds'>

/**
 * Who sent a queued message, when, and about whom. Stored with the message, so later releases must
 * go on reading these fields.
 */
export interface Envelope extends Pick<HeldDescriptor, 'heading' | 'client' | 'by' | 'grant'> {
  readonly receivedMs: number
  /** For each part, its record numbers, and all numbers by which its patient may be found. */
  readonly patients: readonly { readonly record: Numbers; readonly all: Numbers }[]
  /** Consecutive messages of a patient share a write if they have the same key. */
  readonly batchKey?: string | undefined
}

export interface QueuedMessage {
  readonly envelope: Envelope
  readonly bytes: Uint8Array
  /** The converted message. If it is absent, `bytes` are converted again. */
  readonly parts?: readonly Conversion[] | undefined
}

/** One line of JSON, and then the message as it was sent. */
export const encodeQueued = ({ envelope, bytes }: QueuedMessage): Uint8Array =>
  Buffer.concat([Buffer.from(`${JSON.stringify(envelope)}\n`), bytes])

export function decodeQueued(stored: Uint8Array): QueuedMessage {
  const end = stored.indexOf(0x0a)
  const envelope = JSON.parse(new TextDecoder().decode(stored.subarray(0, end))) as Envelope
  return { envelope, bytes: stored.subarray(end + 1) }
}

/** Throws if the queue should wait and try again. Otherwise the fault is this message's or patient's. */
export function throwIfOutage({ signal, logger }: GatewayContext, error: unknown): Refusal {
  signal.throwIfAborted()
  const refusal = asRefusal(error) ?? refusalOf(error, logger)
  const isOfOneChart = awaitsSuccession(error) || causeOf(error) === 'NOT_CUSTODIAN'
  if (refusal.retryable && !isOfOneChart) throw refusal
  return refusal
}
