/** The method by which a custodian waits for work, instead of polling for it. */
import { Type, type Static } from 'typebox'
import type { Caller } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { auth, record } from '../schema.ts'
import { callerOf } from '../signed.ts'

const WAIT_MS_MAX = 25_000

const cursor = (description: string) => Type.String({ maxLength: 64, description })

const result = record({
  cursor: Type.Union([cursor('changes with each event, and at a restart'), Type.Null()]),
})
export type CustodyCursor = Static<typeof result>

export interface WaitQuery {
  readonly after: string | undefined
  readonly waitMs: number
}

export interface CustodyWaitPort {
  wait(query: WaitQuery, caller: Caller, signal: AbortSignal): Promise<CustodyCursor>
}

export const wait = methodDefiner<{ readonly custody: CustodyWaitPort }>()({
  name: 'custody_wait',
  summary: 'Waits until the node may have new work for its custodian.',
  description:
    "For the node's own institution. If `after` is the current cursor, the call waits up to `waitMs` for an event: a block is applied or becomes final, the leader changes, a tag key is requested, or packs need repair. A node without a leader may be missing blocks, so it returns null at once.",
  params: {
    auth,
    after: Type.Optional(cursor('the cursor of the last response')),
    waitMs: Type.Optional(Type.Integer({ minimum: 0, maximum: WAIT_MS_MAX })),
  },
  result,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'a block arrives',
      params: { auth: SAMPLE.auth, after: '5f0c2a9e41d7b386-17', waitMs: 10_000 },
      result: { cursor: '5f0c2a9e41d7b386-18' },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: WAIT_MS_MAX + 5_000,
  handle: (ports, { after, waitMs = 0 }, context) =>
    ports.custody.wait({ after, waitMs }, callerOf(context), context.signal),
})
