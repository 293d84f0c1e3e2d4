/** Finds, declares and extends a clinician's emergency for one patient account. */
import { concatBytes, toHex } from '../../primitives/bytes.ts'
import { emergencyRow } from '../../primitives/calls/emergency.ts'
import type { emergencyEvents } from '../../primitives/calls/emergency.ts'
import { decode } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { transactionId } from '../../primitives/ids.ts'
import { REQUEST_TOLERANCE_MS } from '../../primitives/request.ts'
import { getStateProof } from '../actions/get-state-proof.ts'
import { sendAndWait } from '../actions/wait-for-receipt.ts'
import { signedOf } from '../charts/sources.ts'
import type { ChartOptions } from '../charts/types.ts'
import type { Client } from '../create-client.ts'
import { clientError } from '../errors.ts'
import { outageOf } from '../outage/marks.ts'
import type { Declaration } from './declared.ts'

export type { Declaration }

/** The keys of the tables `emergencies` and `newest`. */
const rowKey = (id: Uint8Array): Uint8Array => concatBytes(Uint8Array.of(9, 1), id)
const newestKey = (clinician: Uint8Array, subject: Uint8Array): Uint8Array =>
  concatBytes(Uint8Array.of(9, 2), clinician, subject)

/** One that is about to end counts as ended, because clocks differ and reading takes time. */
async function findOpen(
  client: Client,
  subject: Uint8Array,
  options: ChartOptions,
): Promise<{ readonly declaration: Declaration; readonly isReviewed: boolean } | undefined> {
  const signed = signedOf(options)
  const key = newestKey(client.signer(options.account).id, subject)
  const { value } = await getStateProof(client, { key }, signed)
  const id = value && decode(transactionId, value)
  const row = id && (await getStateProof(client, { key: rowKey(id) }, signed)).value
  if (id === undefined || row === undefined) return undefined
  const { until, reviewDueMs, full, reviews } = decode(emergencyRow, row)
  if (until <= client.nowMs() + REQUEST_TOLERANCE_MS) return undefined
  const times = { untilMs: Number(until), reviewDueMs: Number(reviewDueMs) }
  const declaration = { id, subject, ...times, full, isNew: false }
  return { declaration, isReviewed: reviews.length > 0 }
}

async function declare(
  client: Client,
  subject: Uint8Array,
  options: ChartOptions,
): Promise<Declaration> {
  const call = { contract: 'emergency', call: 'declare', args: { subject } } as const
  const { id, events } = await sendAndWait(client, call, { ...options, until: 'final' })
  const { until, reviewDueMs } = events[0]!.data as Infer<typeof emergencyEvents.declared>
  const times = { untilMs: Number(until), reviewDueMs: Number(reviewDueMs) }
  return { id, subject, ...times, full: false, isNew: true }
}

export async function firstStep(
  client: Client,
  subject: Uint8Array,
  options: ChartOptions,
): Promise<Declaration> {
  const outage = outageOf(client)
  if (outage !== undefined) return outage.declare(client, subject, false, options)
  const found = await findOpen(client, subject, options)
  return found?.declaration ?? declare(client, subject, options)
}

/** Returns the emergency that the ledger has open, and never declares one. */
export async function resumeStep(
  client: Client,
  subject: Uint8Array,
  options: ChartOptions,
): Promise<Declaration> {
  const isInOutage = outageOf(client) !== undefined
  const found = isInOutage ? undefined : await findOpen(client, subject, options)
  if (found === undefined)
    throw clientError('CLIENT_NO_EMERGENCY', { details: { subject: toHex(subject) } })
  return found.declaration
}

export async function secondStep(
  client: Client,
  subject: Uint8Array,
  options: ChartOptions,
): Promise<Declaration> {
  // The first step may have been taken on the ledger, before the outage.
  const outage = outageOf(client)
  if (outage !== undefined) return outage.declare(client, subject, true, options)
  const found = await findOpen(client, subject, options)
  if (found === undefined)
    throw clientError('CLIENT_NO_EMERGENCY', { details: { subject: toHex(subject) } })
  if (found.declaration.full) return found.declaration
  // A review covers only what had happened by then, so going further needs a new one.
  const declaration = found.isReviewed ? await declare(client, subject, options) : found.declaration
  const call = {
    contract: 'emergency',
    call: 'extend',
    args: { emergency: declaration.id },
  } as const
  await sendAndWait(client, call, { ...options, until: 'final' })
  return { ...declaration, full: true }
}
