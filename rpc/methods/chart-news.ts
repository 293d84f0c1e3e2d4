/** Methods that tell a reader what has arrived in a chart since a block. */
import { Type, type Static } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'
import { PURPOSES } from '../../primitives/calls/purposes.ts'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, hash, height, oneOf, record, transactionId } from '../schema.ts'
import { callerOf } from '../signed.ts'

const after = Type.Integer({
  minimum: 0,
  maximum: Number.MAX_SAFE_INTEGER,
  description: 'the height up to which the reader has seen the chart',
})

const askedChart = Type.Object({ subject: accountId, after, purpose: oneOf(PURPOSES) }, CLOSED)
export type AskedChart = Static<typeof askedChart>

const chartsWithNews = record({
  height,
  items: Type.Array(
    record({ subject: accountId, status: oneOf(['news', 'none', 'delayed', 'closed']) }),
    { description: 'in the order of `charts`' },
  ),
})
export type ChartsWithNews = Static<typeof chartsWithNews>

const newRecords = record({
  items: Type.Array(record({ record: hash('record id'), version: Type.Integer({ minimum: 1 }) }), {
    description: 'the 1,000 latest arrivals at most',
  }),
  count: Type.Integer({ minimum: 0, description: 'of all new records, up to 10,000' }),
  isCountCut: Type.Boolean({ description: 'there are more than `count`' }),
  height,
})
export type NewRecords = Static<typeof newRecords>

export interface ChartNewsQuery {
  readonly charts: readonly AskedChart[]
  readonly reader?: string
}

export interface ChartNewsPort {
  news(query: ChartNewsQuery, caller: Caller, signal: AbortSignal): Promise<ChartsWithNews>
  newRecords(
    request: string,
    after: number,
    caller: Caller,
    signal: AbortSignal,
  ): Promise<NewRecords>
}

const defineMethod = methodDefiner<{ readonly chart: ChartNewsPort; readonly reads: ReadBarrier }>()

const news = defineMethod({
  name: 'chart_news',
  summary: 'Tells which charts have new records that a reader may open.',
  description:
    'It opens nothing and makes no audit entry. Merged accounts count too. `closed` means that a ' +
    "request would be denied. `delayed` means that there is no news, but that the chart's keeper " +
    'has unapplied messages. The answer reflects every block up to `height`.',
  params: {
    charts: Type.Array(askedChart, { minItems: 1, maxItems: 128 }),
    auth,
    reader: Type.Optional(
      hash('for an institution: an account of its own, or any reader of charts that it keeps'),
    ),
    consistency,
  },
  result: chartsWithNews,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'a chart with news',
      params: {
        charts: [{ subject: SAMPLE.patient, after: 980, purpose: 'TREAT' }],
        auth: SAMPLE.auth,
      },
      result: { height: 1042, items: [{ subject: SAMPLE.patient, status: 'news' }] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: 30_000,
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.chart.news(params, callerOf(context), context.signal)
  },
})

const records = defineMethod({
  name: 'chart_newRecords',
  summary: 'Names the new records that the holder of a chart permit may open.',
  description:
    'For the requester of a permit to read bodies, while it holds. Every ground of the reader ' +
    "counts, for the permit's purpose and capacity. The answer reflects every block up to `height`.",
  params: { request: transactionId, after, auth },
  result: newRecords,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RELEASE_REFUSED'],
  examples: [
    {
      name: 'a corrected result',
      params: { request: SAMPLE.transaction, after: 980, auth: SAMPLE.auth },
      result: {
        items: [{ record: SAMPLE.record, version: 2 }],
        count: 1,
        isCountCut: false,
        height: 1042,
      },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: 30_000,
  handle: (ports, params, context) =>
    ports.chart.newRecords(params.request, params.after, callerOf(context), context.signal),
})

export const chartNewsMethods = [news, records] as const
