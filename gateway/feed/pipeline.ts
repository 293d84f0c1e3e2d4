/**
 * Charts a converted message from MLLP or `$ingest`, or holds it for staff. A message has one part
 * for each patient. `accept` takes the parts in order, and `acceptPart` shows the steps of each.
 */
import { awaitsSuccession } from '../../custodian-api/succession.ts'
import { toIdentity, type PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { recordNumbersOf } from '../../institution/enrolment/claim.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { FeedOrder } from '../core/feed-order.ts'
import { withLocks } from '../core/locks.ts'
import { authorshipOf } from '../fhir/write/shared/authorship.ts'
import { chartedOutcome, noticeOutcome, type Outcome } from './outcomes.ts'
import { findOwners, numberKeys } from './patient-keys.ts'
import { allNumbersOf } from './queue-intake.ts'
import { throwIfOutage } from './queued-message.ts'
import { ReviewQueue, type HeldDescriptor } from './review-queue.ts'
import { chartPart, type ChartResult, type Doubt, type Incoming } from './convert-and-chart.ts'

export { admitToQueue, describeForQueue } from './queue-intake.ts'
export { conversionOutcome, chooseWarning, type Outcome } from './outcomes.ts'
export { convertToParts, type Incoming } from './convert-and-chart.ts'

/** One patient's part of a message, as the review queue needs it. */
export interface SentPart {
  readonly bytes: Uint8Array
  /** Its record numbers. */
  readonly identity: PatientIdentity
  readonly about: Omit<HeldDescriptor, 'keys' | 'accounts' | 'doubt'>
}

interface Acceptance extends Pick<Caller, 'scopes' | 'admittedAt'> {
  /** What to do if it is not certain who the patient is. */
  readonly onDoubt: 'hold' | 'refuse'
}

/**
 * Accepts a message, and yields each patient's outcome once the network has that part. Safe to
 * repeat.
 */
export async function* accept(
  context: GatewayContext,
  caller: Caller,
  { bytes, parts, heading, client }: Incoming,
  onDoubt: 'hold' | 'refuse',
): AsyncGenerator<Outcome> {
  const by = authorshipOf(caller)
  const { grant, scopes, admittedAt } = caller
  const arrivedMs = context.institution.client.nowMs()
  // The message must not overtake those of its patients that are still queued.
  await context
    .service(FeedOrder)
    .awaitQueued(() => ({ identities: parts.map((part) => toIdentity(allNumbersOf(part))) }))
  for (const [at, part] of parts.entries()) {
    const about = { heading, client, by, grant, arrivedMs, part: [at, parts.length] as const }
    const sent = { bytes, identity: recordNumbersOf(part), about }
    yield await acceptPart(context, sent, part, { scopes, admittedAt, onDoubt })
  }
}

/** Charts or holds one part. No earlier message of its patient may still be queued. */
export function acceptPart(
  context: GatewayContext,
  sent: SentPart,
  part: Conversion,
  { scopes, admittedAt, onDoubt }: Acceptance,
): Promise<Outcome> {
  const { identity, about } = sent
  return withLocks(context.locks, numberKeys(identity), async (): Promise<Outcome> => {
    if (await hasEarlierHeldMessage(context, identity)) return holdPart(context, sent)

    let result: ChartResult
    try {
      result = await chartPart(context, part, { ...about, scopes, admittedAt }, identity)
    } catch (error) {
      if (onDoubt !== 'hold' || !awaitsSuccession(error)) throw error
      // This chart waits for a new custodian. A refusal would stop the sender's other patients too,
      // so the part is held, and the review queue tries again by itself.
      return holdPart(context, sent)
    }

    if (result.kind === 'charted') return chartedOutcome(result.charted, part)
    if (result.kind === 'erased') return noticeOutcome('MESSAGE_ERASED')
    if (onDoubt === 'refuse') throw result.refusal
    return holdPart(context, sent, { doubt: result.doubt })
  })
}

/** Whether an earlier message of this patient is held, which a new one must not overtake. */
export async function hasEarlierHeldMessage(
  context: GatewayContext,
  identity: PatientIdentity,
): Promise<boolean> {
  const queue = context.service(ReviewQueue)
  if ((await queue.order()).all.size === 0) return false
  const owners = await context.institution.custodian.findAccounts(identity)
  return (await queue.order()).blocks([...numberKeys(identity), ...owners.map(toHex)])
}

/**
 * Puts a part into the review queue. Unless it has a `doubt`, that queue applies it as soon as it
 * can.
 */
export async function holdPart(
  context: GatewayContext,
  { bytes, identity, about }: SentPart,
  { doubt, keepsFailing }: { doubt?: Doubt | undefined; keepsFailing?: boolean } = {},
): Promise<Outcome> {
  const { owners: accounts, merged } = await findOwners(context, identity).catch(
    (error: unknown) => {
      // A message without `receivedMs` is not acknowledged yet, so its sender gets the error. Any
      // other cannot go back, and is held under its record numbers alone.
      if (about.receivedMs === undefined) throw error
      if (!keepsFailing) throwIfOutage(context, error)
      return { owners: [], merged: [] }
    },
  )
  const keys = [...numberKeys(identity), ...merged]
  const isHeld = await context.service(ReviewQueue).hold(bytes, { ...about, keys, doubt, accounts })
  // `hold` returns false for a resent message that has left the review queue already.
  return noticeOutcome(isHeld ? 'MESSAGE_HELD' : 'MESSAGE_SETTLED')
}
