/** The way of a message from MLLP or `$ingest`: convert it, then chart or hold each patient's part. */
import { awaitsSuccession } from '../../custodian-api/succession.ts'
import { mergedAccounts } from '../../client/actions/merges.ts'
import type { MessageHeading } from '../../client/portal/feed.ts'
import { recordNumbersOf } from '../../institution/enrolment/claim.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { toHex } from '../../primitives/bytes.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { Caller } from '../auth/caller.ts'
import type { GatewayContext } from '../core/context.ts'
import { enrolmentLocks, withLocks } from '../core/locks.ts'
import { authorshipOf } from '../fhir/write/commit.ts'
import { ReviewQueue } from './review-queue.ts'
import { chartPart, type Charted, type Doubt } from './steps.ts'

export { partsOf } from './steps.ts'

/** Why an accepted message is not in the chart. At most 80 characters, which MSA-3 can hold. */
const NOTICES = {
  MESSAGE_HELD: 'held for review, and not charted until staff have confirmed the patient',
  MESSAGE_SETTLED: 'not charted again: it was held before, and has been applied or discarded',
  MESSAGE_ERASED: "not stored: the patient's records were erased, and this shows no new care",
  MESSAGE_PARTLY_CLOSED: 'not charted in full: some of its records were withdrawn or erased',
  MESSAGE_NOT_CHARTED: 'kept as a document, but its content is not charted',
  MESSAGE_PARTLY_CHARTED: 'not charted in full: only the original has',
  MESSAGE_PARTLY_MOVED: 'the visit may not have moved in full: check both charts',
  MESSAGE_NOT_COLLECTED:
    'not charted in full: the patient has forbidden the collection of some data',
} as const

export interface Outcome {
  readonly charted?: Charted
  readonly notice?: {
    readonly code: keyof typeof NOTICES
    readonly message: string
    readonly positions?: readonly string[]
  }
}

export interface Incoming {
  readonly bytes: Uint8Array
  readonly heading: MessageHeading
  /** The id in `clients`, unless a person sent it. */
  readonly client: string | undefined
  readonly parts: readonly Conversion[]
}

const noticed = (code: keyof typeof NOTICES): Outcome => ({
  notice: { code, message: NOTICES[code] },
})

function leftOutOf({ isCharted, uncharted: positions = [] }: Conversion): Outcome {
  if (!isCharted) return noticed('MESSAGE_NOT_CHARTED')
  if (positions.length === 0) return {}
  const code = 'MESSAGE_PARTLY_CHARTED'
  return { notice: { code, message: `${NOTICES[code]} ${positions.join(', ')}`, positions } }
}

/** Yields each patient's outcome once the network has that part. Safe to repeat. */
export async function* accept(
  context: GatewayContext,
  caller: Caller,
  { bytes, parts, heading, client: from }: Incoming,
  onDoubt: 'hold' | 'refuse',
): AsyncGenerator<Outcome> {
  const { client, door: custodian } = context.institution
  const queue = context.service(ReviewQueue)
  const by = authorshipOf(caller)
  const { grant, scopes } = caller
  for (const [at, part] of parts.entries()) {
    const identity = recordNumbersOf(part)
    const numbers = enrolmentLocks(identity).map((key) =>
      toHex(sha256(Buffer.from(key))).slice(0, 32),
    )
    const hold = async (doubt?: Doubt): Promise<Outcome> => {
      const owners = await custodian.findAccounts(identity)
      const merged = await Promise.all(owners.map((each) => mergedAccounts(client, each)))
      const keys = [...numbers, ...merged.flatMap(({ accounts }) => accounts.map(toHex))]
      const about = { heading, client: from, by, keys, doubt, accounts: owners.map(toHex) }
      const isHeld = await queue.hold(bytes, { ...about, grant, part: [at, parts.length] })
      return noticed(isHeld ? 'MESSAGE_HELD' : 'MESSAGE_SETTLED')
    }
    yield await withLocks(context.locks, numbers, async (): Promise<Outcome> => {
      if ((await queue.lines()).all.size > 0) {
        const keys = [...numbers, ...(await custodian.findAccounts(identity)).map(toHex)]
        if ((await queue.lines()).blocks(keys)) return hold()
      }
      const charted = await chartPart(context, part, { by, grant, scopes }, identity).catch(
        (error: unknown) => {
          if (onDoubt !== 'hold' || !awaitsSuccession(error)) throw error
          return 'later' as const
        },
      )
      // A refusal would stop the sender's other patients too. The queue tries again by itself.
      if (charted === 'later') return hold()
      if (charted === 'erased') return noticed('MESSAGE_ERASED')
      if ('doubt' in charted)
        return onDoubt === 'hold' ? hold(charted.doubt) : Promise.reject(charted.refusal)
      if (charted.isPartlyMoved) return { charted, ...noticed('MESSAGE_PARTLY_MOVED') }
      if (charted.refused > 0) return { charted, ...noticed('MESSAGE_NOT_COLLECTED') }
      if (charted.closed > 0) return { charted, ...noticed('MESSAGE_PARTLY_CLOSED') }
      return { charted, ...leftOutOf(part) }
    })
  }
}
