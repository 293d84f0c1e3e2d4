/** The method by which a custodian learns which packs to compact. */
import { Type, type Static } from 'typebox'
import type { Caller } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, record } from '../schema.ts'
import { callerOf } from '../signed.ts'

const whole = (description: string) => Type.Integer({ minimum: 0, description })

const result = record({
  changes: whole("steps of the caller's compactions that the node has seen since its start"),
  due: Type.Union([
    record({ subject: accountId, positions: Type.Array(whole("position in the chart's log")) }),
    Type.Null(),
  ]),
})
export type Compactable = Static<typeof result>

export interface CompactionPort {
  compactable(caller: Caller): Promise<Compactable>
}

export const compactable = methodDefiner<{ readonly custody: CompactionPort }>()({
  name: 'custody_compactable',
  summary: 'Hands out the small packs of one chart that are due for compaction.',
  description:
    "For the custodian of the node's own institution. Packs that are not moved are offered again after ten minutes.",
  params: { auth },
  result,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'eight packs that fill one',
      params: { auth: SAMPLE.auth },
      result: { changes: 2, due: { subject: SAMPLE.patient, positions: [0, 2, 3, 4, 5, 6, 7, 8] } },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, _params, context) => ports.custody.compactable(callerOf(context)),
})
