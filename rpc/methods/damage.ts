/** Methods about packs that cannot be opened: for their readers, and for their custodian. */
import { Type } from 'typebox'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { auth, hash, transactionId } from '../schema.ts'
import { chartGaps, damagedPacks, type ChartGaps, type DamagedPacks } from '../shapes/damage.ts'
import { callerOf } from '../signed.ts'

export interface GapsPort {
  gaps(request: string, caller: Caller): Promise<ChartGaps>
}

export interface DamageQuery {
  readonly after?: string
  readonly pack?: string
}

export interface DamagePort {
  damage(query: DamageQuery, caller: Caller): Promise<DamagedPacks>
}

export const gaps = methodDefiner<{ readonly chart: GapsPort }>()({
  name: 'chart_gaps',
  summary: 'Names the entries that a permit opened, and says whose loss was accepted.',
  description:
    'For the requester, when a pack does not open. The packs and their slots come in the order of the decision.',
  params: { request: transactionId, auth },
  result: chartGaps,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RELEASE_REFUSED'],
  examples: [
    {
      name: 'one lost record',
      params: { request: SAMPLE.transaction, auth: SAMPLE.auth },
      result: { packs: [[{ record: SAMPLE.record, version: 1, accepted: true }]] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, { request }, context) => ports.chart.gaps(request, callerOf(context)),
})

export const damage = methodDefiner<{
  readonly custody: DamagePort
  readonly reads: ReadBarrier
}>()({
  name: 'custody_damage',
  summary: "Lists the caller's packs that lack shares or ciphertext, or whose loss was accepted.",
  description:
    "For institutions, at any node. Every voter looks at its disk. A response may be empty although `next` is not null. The caller's own node is never `awaited`, because a restore replaces it.",
  params: {
    auth,
    after: Type.Optional(hash('the `next` of the previous page')),
    pack: Type.Optional(hash('check only the pack from which readers get the entries of this one')),
    consistency,
  },
  result: damagedPacks,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    { name: 'no damage', params: { auth: SAMPLE.auth }, result: { items: [], next: null } },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: 30_000,
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.custody.damage(params, callerOf(context))
  },
})
