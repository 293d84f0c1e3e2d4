/** The method that tells a patient which of the records that she holds are ordinary. */
import { Type, type Static } from 'typebox'
import { CLOSED } from '../../primitives/closed-object.ts'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, hash, oneOf, record } from '../schema.ts'
import { callerOf } from '../signed.ts'

const heldRecord = Type.Object(
  {
    record: hash('record id'),
    version: Type.Integer({ minimum: 1, maximum: 0xffff_ffff }),
    section: Type.Integer({ minimum: 0, maximum: 255, description: '1 for a packed record' }),
  },
  CLOSED,
)

const ordinaryAnswer = record({
  ordinary: Type.Array(Type.Boolean(), { description: 'in the order of `records`' }),
})
export type OrdinaryAnswer = Static<typeof ordinaryAnswer>

export interface OrdinaryQuery {
  readonly subject: string
  readonly purpose: 'PATRQT' | 'PWATRNY'
  readonly records: readonly Static<typeof heldRecord>[]
}

export interface OrdinaryPort {
  ordinary(query: OrdinaryQuery, caller: Caller, signal: AbortSignal): Promise<OrdinaryAnswer>
}

const defineMethod = methodDefiner<{ readonly chart: OrdinaryPort; readonly reads: ReadBarrier }>()

export const chartOrdinary = defineMethod({
  name: 'chart_ordinary',
  summary: 'Tells a patient or her representative which of some records are ordinary now.',
  description:
    'It opens nothing and makes no audit entry. A record is ordinary if the caller may read it, ' +
    'and its present level is N or lower, as is that of the records on which it depends. A ' +
    'sensitive, a withheld and an unknown record all give `false`.',
  params: {
    subject: accountId,
    purpose: oneOf(['PATRQT', 'PWATRNY']),
    records: Type.Array(heldRecord, { minItems: 1, maxItems: 1024 }),
    auth,
    consistency,
  },
  result: ordinaryAnswer,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'an ordinary record',
      params: {
        subject: SAMPLE.patient,
        purpose: 'PATRQT',
        records: [{ record: SAMPLE.record, version: 1, section: 1 }],
        auth: SAMPLE.auth,
      },
      result: { ordinary: [true] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: 30_000,
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.chart.ordinary(params, callerOf(context), context.signal)
  },
})
