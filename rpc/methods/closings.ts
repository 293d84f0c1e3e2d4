/** The methods by which a gateway learns which records were withdrawn, erased or opened again. */
import { Type, type Static } from 'typebox'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, hash, record } from '../schema.ts'
import {
  chartClosings,
  subjectPlace,
  type ChartClosings,
  type SubjectPlace,
} from '../shapes/custody.ts'
import { callerOf } from '../signed.ts'

export interface ClosingsQuery {
  readonly after: number
  readonly from?: SubjectPlace
}

const closedRecords = record({ records: Type.Array(hash('record id')) })
export type ClosedRecords = Static<typeof closedRecords>

export interface ClosingsPort {
  closings(query: ClosingsQuery, caller: Caller): Promise<ChartClosings>
  closed(subject: string, records: readonly string[], caller: Caller): Promise<ClosedRecords>
}

const defineMethod = methodDefiner<{
  readonly custody: ClosingsPort
  readonly reads: ReadBarrier
}>()
const errors = [
  'RPC_UNAUTHENTICATED',
  'RPC_FORBIDDEN',
  'UPGRADE_VOTE_MISSING',
  ...FRESHNESS_ERRORS,
] as const

export const closings = defineMethod({
  name: 'custody_closings',
  summary: 'Lists the withdrawals, erasures and undos in the blocks above a height.',
  description:
    "For institutions. If the blocks are many or pruned, the node goes through all charts: pass `next` as `from` until it is null, and keep the first page's `height`.",
  params: {
    after: Type.Integer({ minimum: 0, description: 'block height' }),
    auth,
    from: Type.Optional(subjectPlace),
    consistency,
  },
  result: chartClosings,
  errors,
  examples: [
    {
      name: 'nothing was closed',
      params: { after: 1040, auth: SAMPLE.auth },
      result: { items: [], height: 1042, next: null },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: 30_000,
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.custody.closings(params, callerOf(context))
  },
})

export const closed = defineMethod({
  name: 'custody_closed',
  summary: 'Says which of these records of one chart are withdrawn or erased now.',
  description: "For institutions. A record's newest version decides.",
  params: {
    subject: accountId,
    records: Type.Array(hash('record id'), { maxItems: 512, description: 'the records to check' }),
    auth,
    consistency,
  },
  result: closedRecords,
  errors,
  examples: [
    {
      name: 'an erased record',
      params: { subject: SAMPLE.patient, records: [SAMPLE.record], auth: SAMPLE.auth },
      result: { records: [SAMPLE.record] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.custody.closed(params.subject, params.records, callerOf(context))
  },
})
