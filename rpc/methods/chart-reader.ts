/** Methods that tell a reader what it may open of a chart. `readChart` uses them. */
import { Type } from 'typebox'
import { PURPOSES } from '../../primitives/calls/purposes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, hash, oneOf, transactionId } from '../schema.ts'
import { chartAccess, chartRecords } from '../shapes/chart-reader.ts'
import type { ChartAccess, ChartRecords } from '../shapes/chart-reader.ts'
import { callerOf } from '../signed.ts'
import { chartNewsMethods, type ChartNewsPort } from './chart-news.ts'
import { chartOrdinary, type OrdinaryPort } from './chart-ordinary.ts'
import { gaps, type GapsPort } from './damage.ts'

export interface ChartReaderPort extends GapsPort, ChartNewsPort, OrdinaryPort {
  access(subject: string, purpose: Purpose, caller: Caller): Promise<ChartAccess>
  records(request: string, after: string | undefined, caller: Caller): Promise<ChartRecords>
}

const defineMethod = methodDefiner<{
  readonly chart: ChartReaderPort
  readonly reads: ReadBarrier
}>()

const access = defineMethod({
  name: 'chart_access',
  summary: 'Returns the actions for which a chart request by the caller would be permitted now.',
  description:
    'The answer depends on consents and policy alone, not on what the chart holds. It lets a reader avoid a denial in the audit trail.',
  params: { subject: accountId, purpose: oneOf(PURPOSES), auth, consistency },
  result: chartAccess,
  errors: ['RPC_UNAUTHENTICATED', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'a usual consent',
      params: { subject: SAMPLE.patient, purpose: 'TREAT', auth: SAMPLE.auth },
      result: { actions: ['query', 'read'] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.chart.access(params.subject, params.purpose, callerOf(context))
  },
})

const records = defineMethod({
  name: 'chart_records',
  summary: 'Lists the format 1 records that the holder of a chart permit may open.',
  description:
    "For the requester, while the permit holds. A search hit's permit lists nothing. Records " +
    "come by id, 2,000 at a time, for the permit's action and purpose. Those that were repacked, " +
    'withdrawn or erased are left out. Each needs an `access.request` of its own.',
  params: {
    request: transactionId,
    auth,
    after: Type.Optional(hash('the `next` of the previous page')),
  },
  result: chartRecords,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RELEASE_REFUSED'],
  examples: [
    {
      name: 'one record',
      params: { request: SAMPLE.transaction, auth: SAMPLE.auth },
      result: {
        items: [{ record: SAMPLE.record, version: 1, sections: [0, 1], member: 1 }],
        next: null,
      },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: 30_000,
  handle: (ports, { request, after }, context) =>
    ports.chart.records(request, after, callerOf(context)),
})

export const chartReaderMethods = [
  access,
  records,
  gaps,
  ...chartNewsMethods,
  chartOrdinary,
] as const
