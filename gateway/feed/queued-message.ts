/** A message that is acknowledged before it is charted, and the form in which members store it. */
import { causeOf } from '../../client/failed-call.ts'
import type { PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { awaitsSuccession } from '../../custodian-api/succession.ts'
import type { Conversion } from '../../interop/conversion.ts'
import type { GatewayContext } from '../core/context.ts'
import { refusalOf, type Refusal } from '../core/refusal.ts'
import { translateWriteError } from '../fhir/write/shared/refusals.ts'
import type { HeldDescriptor } from './review-queue.ts'

/** A patient's identifiers, such as her record numbers, and the ids that sources gave her. */
export type Numbers = Pick<PatientIdentity, 'identifiers' | 'sourceIds'>

/**
 * Who sent a queued message, when, and about whom. Stored with the message, so later releases must
 * go on reading these fields.
 */
export interface Envelope extends Pick<HeldDescriptor, 'heading' | 'client' | 'by' | 'grant'> {
  readonly receivedMs: number
  /**
   * One entry for each part, which is what the message says of one patient: her record numbers, and
   * all identifiers by which she may be found.
   */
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

/**
 * Throws if the error is an outage, so that the queue waits and tries again. Otherwise the fault is
 * this message's or its patient's, and the refusal for it is returned.
 */
export function throwIfOutage({ signal, logger }: GatewayContext, error: unknown): Refusal {
  signal.throwIfAborted()
  const refusal = translateWriteError(error) ?? refusalOf(error, logger)
  const isOfOneChart = awaitsSuccession(error) || causeOf(error) === 'NOT_CUSTODIAN'
  if (refusal.retryable && !isOfOneChart) throw refusal
  return refusal
}
