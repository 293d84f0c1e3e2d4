/** The method by which an account lists and follows its notices. */
import { Type } from 'typebox'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF, SAMPLE_TIME_MS } from '../samples.ts'
import { auth, hexBytes, timeMs } from '../schema.ts'
import { notices } from '../shapes/notice.ts'
import type { Notices } from '../shapes/notice.ts'
import { callerOf } from '../signed.ts'

export interface NoticeQuery {
  readonly sinceMs: number
  readonly after: string | undefined
  readonly waitMs: number
  readonly skipUnreadable?: boolean | undefined
}

export interface NoticePort {
  list(query: NoticeQuery, caller: Caller, signal: AbortSignal): Promise<Notices>
}

export interface NoticePorts {
  readonly notice: NoticePort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<NoticePorts>()

const WAIT_MS_MAX = 25_000

const list = defineMethod({
  name: 'notice_list',
  summary: "Lists the caller's notices about emergencies, guardians and representatives.",
  description:
    'Returns up to 500 notices after `after`, or else from `sinceMs`, oldest first. Privacy officers and administrators also get those of their institution. A suspended patient may call this. If there is nothing new, the node waits up to `waitMs`. A node can leave notices out, so ask several.',
  params: {
    auth,
    sinceMs: Type.Optional(timeMs),
    after: Type.Optional(hexBytes(14, '`next` of the previous response')),
    waitMs: Type.Optional(Type.Integer({ minimum: 0, maximum: WAIT_MS_MAX })),
    consistency,
    skipUnreadable: Type.Optional(
      Type.Boolean({
        description: 'leave out archived notices that cannot be read, and do not fail',
      }),
    ),
  },
  result: notices,
  errors: [
    'RPC_UNAUTHENTICATED',
    'RPC_CURSOR_INVALID',
    'UPGRADE_VOTE_MISSING',
    'TRAIL_ARCHIVE_UNREADABLE',
    'VAULT_UNAVAILABLE',
    ...FRESHNESS_ERRORS,
  ],
  examples: [
    {
      name: 'a veto',
      params: { auth: SAMPLE.auth, sinceMs: SAMPLE_TIME_MS, waitMs: 20_000 },
      result: {
        items: [
          {
            transaction: SAMPLE.transaction,
            height: 1000,
            position: 0,
            timeMs: SAMPLE_TIME_MS,
            contract: 'guardians',
            name: 'vetoed',
            data: SAMPLE.bytes,
            asOfficer: false,
          },
        ],
        next: '0000000000000412ffffffffffff',
        more: false,
        asOf: SAMPLE_AS_OF,
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: WAIT_MS_MAX + 5_000,
  handle: async (ports, { sinceMs = 0, after, waitMs = 0, skipUnreadable, ...params }, context) => {
    await fresh(ports, params.consistency, context)
    return ports.notice.list(
      { sinceMs, after, waitMs, skipUnreadable },
      callerOf(context),
      context.signal,
    )
  },
})

export const noticeMethods = [list] as const
