/** The method by which a privacy officer lists and follows alerts. */
import { Type } from 'typebox'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF, SAMPLE_TIME_MS } from '../samples.ts'
import { auth, height, timeMs } from '../schema.ts'
import { alerts } from '../shapes/alert.ts'
import type { Alerts } from '../shapes/alert.ts'
import { callerOf } from '../signed.ts'

export interface AlertQuery {
  readonly sinceMs?: number | undefined
  readonly afterHeight?: number | undefined
  readonly waitMs: number
}

export interface AlertPort {
  list(query: AlertQuery, caller: Caller, signal: AbortSignal): Promise<Alerts>
}

export interface AlertPorts {
  readonly alert: AlertPort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<AlertPorts>()

const WAIT_MS_MAX = 25_000

const list = defineMethod({
  name: 'alert_list',
  summary: "Lists the alerts about access to the patients of the caller's institution.",
  description:
    'For auditors. Returns the alerts after `afterHeight`, or else from `sinceMs`, or else from now, oldest first. A response covers at most one day and may be empty; continue from its `height`, at any node. If there is nothing new, the node waits up to `waitMs`. docs/staff/audit.md gives the thresholds.',
  params: {
    auth,
    sinceMs: Type.Optional(timeMs),
    afterHeight: Type.Optional(height),
    waitMs: Type.Optional(Type.Integer({ minimum: 0, maximum: WAIT_MS_MAX })),
    consistency,
  },
  result: alerts,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'follow',
      params: { auth: SAMPLE.auth, afterHeight: 990, waitMs: 20_000 },
      result: {
        items: [
          {
            kind: 'repeated-denials',
            height: 1000,
            position: 0,
            timeMs: SAMPLE_TIME_MS,
            sinceMs: SAMPLE_TIME_MS - 60_000,
            requester: SAMPLE.clinician,
            count: 10,
            patients: [SAMPLE.patient],
          },
        ],
        height: SAMPLE_AS_OF.height,
        more: false,
        asOf: SAMPLE_AS_OF,
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: WAIT_MS_MAX + 5_000,
  handle: async (ports, { sinceMs, afterHeight, waitMs = 0, ...params }, context) => {
    await fresh(ports, params.consistency, context)
    return ports.alert.list({ sinceMs, afterHeight, waitMs }, callerOf(context), context.signal)
  },
})

export const alertMethods = [list] as const
