/** The way of a message from MLLP or `$ingest`: convert it, then chart or hold each patient's part. */
import { awaitsSuccession } from '../../custodian-api/succession.ts'
import { toIdentity, type PatientIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { recordNumbersOf } from '../../institution/enrolment/claim.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { FeedOrder } from '../core/feed-order.ts'
import { withLocks } from '../core/locks.ts'
import { authorshipOf } from '../fhir/write/commit.ts'
import { NOTICES } from './notices.ts'
import { findOwners, numberKeys } from './patient-keys.ts'
import { allNumbersOf } from './queue-intake.ts'
import { throwIfOutage } from './queued-message.ts'
import { ReviewQueue, type About } from './review-queue.ts'
import { chartPart, type Charted, type Doubt, type Incoming } from './steps.ts'

export { admitToQueue, describeForQueue } from './queue-intake.ts'
export { partsOf, type Incoming } from './steps.ts'

export interface Outcome {
  readonly charted?: Charted
  readonly notice?: {
    readonly code: keyof typeof NOTICES
    readonly message: string
    readonly positions?: readonly string[]
  }
}

/** One patient's part of a message, as the review queue needs it. */
export interface SentPart {
  readonly bytes: Uint8Array
  /** Its record numbers. */
  readonly identity: PatientIdentity
  readonly about: Omit<About, 'keys' | 'accounts' | 'doubt'>
}

export const noticed = (code: keyof typeof NOTICES): Outcome => ({
  notice: { code, message: NOTICES[code] },
})

/** The warning that follows from the conversion alone. */
export function leftOutOf({ isCharted, uncharted: positions = [] }: Conversion): Outcome {
  if (!isCharted) return noticed('MESSAGE_NOT_CHARTED')
  if (positions.length === 0) return {}
  const code = 'MESSAGE_PARTLY_CHARTED'
  return { notice: { code, message: `${NOTICES[code]} ${positions.join(', ')}`, positions } }
}

export function outcomeOf(charted: Charted, part: Conversion): Outcome {
  if (charted.isPartlyMoved) return { charted, ...noticed('MESSAGE_PARTLY_MOVED') }
  if (charted.refused > 0) return { charted, ...noticed('MESSAGE_NOT_COLLECTED') }
  if (charted.closed > 0) return { charted, ...noticed('MESSAGE_PARTLY_CLOSED') }
  return { charted, ...leftOutOf(part) }
}

/** Chooses the one warning of a message from the outcomes of its parts. */
export function warningOf(outcomes: readonly Outcome[]): Outcome['notice'] {
  const notices = outcomes.flatMap(({ notice }) => notice ?? [])
  return notices.find(({ code }) => code === 'MESSAGE_HELD') ?? notices.at(-1)
}

export async function isBehindHeld(
  context: GatewayContext,
  identity: PatientIdentity,
): Promise<boolean> {
  const queue = context.service(ReviewQueue)
  if ((await queue.lines()).all.size === 0) return false
  const owners = await context.institution.door.findAccounts(identity)
  return (await queue.lines()).blocks([...numberKeys(identity), ...owners.map(toHex)])
}

/** Without a doubt, the review queue applies the part by itself as soon as it can. */
export async function holdPart(
  context: GatewayContext,
  { bytes, identity, about }: SentPart,
  { doubt, keepsFailing }: { doubt?: Doubt | undefined; keepsFailing?: boolean } = {},
): Promise<Outcome> {
  const { owners: accounts, merged } = await findOwners(context, identity).catch(
    (error: unknown) => {
      // Only an acknowledged message cannot go back to its sender. It is held by its numbers alone.
      if (about.receivedMs === undefined) throw error
      if (!keepsFailing) throwIfOutage(context, error)
      return { owners: [], merged: [] }
    },
  )
  const keys = [...numberKeys(identity), ...merged]
  const isHeld = await context.service(ReviewQueue).hold(bytes, { ...about, keys, doubt, accounts })
  return noticed(isHeld ? 'MESSAGE_HELD' : 'MESSAGE_SETTLED')
}

/** Charts or holds one part. No earlier message of its patient may still be queued. */
export function acceptPart(
  context: GatewayContext,
  sent: SentPart,
  part: Conversion,
  scopes: Caller['scopes'],
  onDoubt: 'hold' | 'refuse',
  admittedAt?: number,
): Promise<Outcome> {
  const { identity, about } = sent
  const hold = (doubt?: Doubt): Promise<Outcome> => holdPart(context, sent, { doubt })
  return withLocks(context.locks, numberKeys(identity), async (): Promise<Outcome> => {
    if (await isBehindHeld(context, identity)) return hold()
    const author = { ...about, scopes, admittedAt }
    const charted = await chartPart(context, part, author, identity).catch((error: unknown) => {
      if (onDoubt !== 'hold' || !awaitsSuccession(error)) throw error
      return 'later' as const
    })
    // A refusal would stop the sender's other patients too. The queue tries again by itself.
    if (charted === 'later') return hold()
    if (charted === 'erased') return noticed('MESSAGE_ERASED')
    if ('doubt' in charted)
      return onDoubt === 'hold' ? hold(charted.doubt) : Promise.reject(charted.refusal)
    return outcomeOf(charted, part)
  })
}

/** Yields each patient's outcome once the network has that part. Safe to repeat. */
export async function* accept(
  context: GatewayContext,
  caller: Caller,
  { bytes, parts, heading, client }: Incoming,
  onDoubt: 'hold' | 'refuse',
): AsyncGenerator<Outcome> {
  const by = authorshipOf(caller)
  const { grant, scopes } = caller
  const arrivedMs = context.institution.client.nowMs()
  await context
    .service(FeedOrder)
    .awaitQueued(() => ({ identities: parts.map((part) => toIdentity(allNumbersOf(part))) }))
  for (const [at, part] of parts.entries()) {
    const about = { heading, client, by, grant, arrivedMs, part: [at, parts.length] as const }
    yield await acceptPart(
      context,
      { bytes, identity: recordNumbersOf(part), about },
      part,
      scopes,
      onDoubt,
      caller.admittedAt,
    )
  }
}
