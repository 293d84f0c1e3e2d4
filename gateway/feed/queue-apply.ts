/**
 * Charts queued messages under the rights and erasures that hold now, or holds them for staff.
 *
 * A held message waits in the review queue. A part is what a message says of one patient.
 */
import { toIdentity, type PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { claimOf } from '../../institution/enrolment/claim.ts'
import { hasUnappliedErasure, wasErasedSince } from '../../institution/tombstones/erased-since.ts'
import type { Conversion } from '../../interop/conversion.ts'
import type { Caller } from '../auth/caller.ts'
import { Availability } from '../core/availability.ts'
import type { GatewayContext } from '../core/context.ts'
import { withLocks } from '../core/locks.ts'
import { Refusal, refusalOf } from '../core/refusal.ts'
import { Faults } from './faults.ts'
import { chartedOutcome, noticeOutcome } from './outcomes.ts'
import { numberKeys } from './patient-keys.ts'
import { acceptPart, holdPart, hasEarlierHeldMessage, chooseWarning } from './pipeline.ts'
import type { Outcome, SentPart } from './pipeline.ts'
import { throwIfOutage, type QueuedMessage } from './queued-message.ts'
import { patientsChanged, ReviewQueue } from './review-queue.ts'
import { findTypeWithoutCreateScope, remainingScopes, requireScopes } from './rights.ts'
import { chartParts, convertToParts } from './convert-and-chart.ts'

/** How long a message is tried again before it is held, unless there is an outage. */
const FAILING_MS_MAX = 60_000

class UnappliedErasure extends Refusal {
  constructor() {
    super(503, 'CUSTODIAN_CATCHING_UP', 'the custodian is still applying an erasure')
  }
}

/**
 * Charts or holds at least the first message of a batch, or drops it if its patient was erased.
 * Returns one warning, or undefined, for each message that may now leave the queue. A message that
 * keeps failing outside an outage is held. It throws only if the queue must try again. Safe to
 * repeat.
 */
export async function applyBatch(
  context: GatewayContext,
  batch: readonly QueuedMessage[],
): Promise<Outcome['notice'][]> {
  try {
    await context.service(Availability).require('writes')
    return await chartOrHoldBatch(context, batch)
  } catch (error) {
    const parts = toSentParts(batch[0]!)
    const queue = context.service(ReviewQueue)
    // Behind a held message it would be held anyway, so it gets no time for further attempts.
    const isBehind = parts.every(({ identity }) => queue.blocks(numberKeys(identity)))
    const limitMs = isBehind ? 0 : FAILING_MS_MAX
    if (!(await context.service(Faults).hasLasted(batch[0]!, limitMs))) throw error
    const { code } = refusalOf(error, context.logger)
    context.logger.warn({ code }, 'a queued message keeps failing')
    return [chooseWarning(await dropOrHold(context, batch[0]!))]
  }
}

/** Holds each part of a message that keeps failing, unless its patient was erased. */
async function dropOrHold(context: GatewayContext, message: QueuedMessage): Promise<Outcome[]> {
  const outcomes: Outcome[] = []
  for (const [at, sent] of toSentParts(message).entries()) {
    const part = message.parts?.[at]
    const person = part ? claimOf(part) : sent.identity
    const dropped = await dropIfErased(context, person, message).catch(async (error: unknown) => {
      // The queue waits for an erasure, and through an outage that has begun meanwhile.
      if (error instanceof UnappliedErasure) throw error
      if (!(await context.service(Faults).hasLasted(message, 0))) throw error
      // The check may fail for the same reason as the message. Only a proven erasure drops one, so
      // it is held, and the review queue's sweeps repeat the check.
      const { code } = refusalOf(error, context.logger)
      context.logger.warn({ code }, 'a queued message could not be checked for an erasure')
      return undefined
    })
    outcomes.push(dropped ?? (await holdPart(context, sent, { keepsFailing: true })))
  }
  return outcomes
}

function toSentParts({ envelope, bytes }: QueuedMessage): SentPart[] {
  const { patients, batchKey: _batchKey, ...about } = envelope
  return patients.map(({ record }, at) => ({
    bytes,
    identity: toIdentity(record),
    about: { ...about, part: [at, patients.length] },
  }))
}

/** Charts several messages in one write if it can, and otherwise charts or holds the first. */
async function chartOrHoldBatch(
  context: GatewayContext,
  batch: readonly QueuedMessage[],
): Promise<Outcome['notice'][]> {
  const first = batch[0]!
  const { grant, by } = first.envelope
  const scopes = await rethrowOnlyOutage(
    context,
    remainingScopes(context, grant, by.writerAccount!),
  )
  if (scopes && batch.length > 1) {
    const outcomes = (await rethrowOnlyOutage(context, chartTogether(context, batch, scopes))) ?? []
    if (outcomes.length > 0) return outcomes.map(({ notice }) => notice)
  }
  return [chooseWarning(await chartOrHoldOne(context, first, scopes))]
}

/** Throws in an outage. For any other failure it logs the code and gives undefined. */
function rethrowOnlyOutage<T>(context: GatewayContext, step: Promise<T>): Promise<T | undefined> {
  return step.catch((error: unknown) => {
    const { code } = throwIfOutage(context, error)
    context.logger.warn({ code }, 'a queued message could not be applied')
    return undefined
  })
}

/**
 * Returns a message's parts, converted again if need be. The sender's scopes and settings may have
 * changed since the acknowledgement.
 */
async function convert(
  context: GatewayContext,
  { envelope, bytes, parts: cachedParts }: QueuedMessage,
  scopes: Caller['scopes'],
): Promise<readonly Conversion[]> {
  if (cachedParts && !findTypeWithoutCreateScope(scopes, cachedParts)) return cachedParts
  const parts = await convertToParts(context, bytes, envelope.client, scopes, { isHl7v2: true })
  if (parts.length !== envelope.patients.length) throw patientsChanged()
  requireScopes(scopes, parts)
  return parts
}

/**
 * Charts the first messages of a batch, up to one that needs more than a write. Returns `[]` if it
 * has charted none, and the caller then takes the first alone.
 */
async function chartTogether(
  context: GatewayContext,
  batch: readonly QueuedMessage[],
  scopes: Caller['scopes'],
): Promise<Outcome[]> {
  const { by, grant, receivedMs, patients } = batch[0]!.envelope
  const identity = toIdentity(patients[0]!.record)
  const parts: Conversion[] = []
  return withLocks(context.locks, numberKeys(identity), async () => {
    if (await hasEarlierHeldMessage(context, identity)) return []
    for (const message of batch) parts.push(...(await convert(context, message, scopes)))
    if (await wasErasedSince(context.institution, claimOf(parts[0]!), receivedMs)) return []
    const charted = await chartParts(context, parts, { by, grant, scopes, receivedMs }, identity)
    return charted.map((each, at) => chartedOutcome(each, parts[at]!))
  })
}

/**
 * Charts each part of one message, and holds those that fail. Without `scopes`, the sender has been
 * shut out. The review queue shows why a part has failed.
 */
async function chartOrHoldOne(
  context: GatewayContext,
  message: QueuedMessage,
  scopes: Caller['scopes'] | undefined,
): Promise<Outcome[]> {
  const parts = scopes
    ? await rethrowOnlyOutage(context, convert(context, message, scopes))
    : undefined
  const outcomes: Outcome[] = []
  for (const [at, sent] of toSentParts(message).entries()) {
    const part = parts?.[at]
    const person = part ? claimOf(part) : sent.identity
    /** Returns undefined if the part cannot be charted, and it is then held. */
    const tryToChart = async (): Promise<Outcome | undefined> => {
      if (await wasErasedSince(context.institution, person, message.envelope.receivedMs))
        return noticeOutcome('MESSAGE_ERASED')
      if (!scopes || !part) return undefined
      return acceptPart(context, sent, part, { scopes, onDoubt: 'hold' })
    }
    const outcome =
      (await rethrowOnlyOutage(context, tryToChart())) ??
      (await rethrowOnlyOutage(context, dropIfErased(context, person, message)))
    outcomes.push(outcome ?? (await holdPart(context, sent)))
  }
  return outcomes
}

/**
 * Gives the outcome of a failed part whose patient turns out to be erased. Holding it would copy
 * her data into the review queue, whose own erasure has a delay of days. Throws a retryable refusal
 * while the custodian has yet to apply the erasure.
 */
async function dropIfErased(
  { institution }: GatewayContext,
  person: PatientIdentity,
  { envelope }: QueuedMessage,
): Promise<Outcome | undefined> {
  // The custodian writes her tombstone before it forgets her account, so this order misses nothing.
  if (await hasUnappliedErasure(institution, person)) throw new UnappliedErasure()
  const isErased = await wasErasedSince(institution, person, envelope.receivedMs)
  return isErased ? noticeOutcome('MESSAGE_ERASED') : undefined
}
