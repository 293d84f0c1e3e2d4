/** The requests of a group commit. `storeEntries` uses them. */
import { Type } from 'typebox'
import type { Static } from 'typebox'
import { ROUND_ITEMS_MAX } from '../../primitives/calls/charts/charts.ts'
import { GROUP_LIMITS } from '../../primitives/custody/group-limits.ts'
import type { Caller } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, hash, hexUpTo, nodeNumber, record } from '../schema.ts'
import { groupStatus, keptBoxes, stagedPacks, stagedRound } from '../shapes/chart-group.ts'
import type { GroupStatus, KeptBoxes, StagedPacks, StagedRound } from '../shapes/chart-group.ts'
import { callerOf } from '../signed.ts'

/** No pattern: decoding checks it in a fraction of the time. */
const base64 = (what: string) => Type.String({ description: `${what}, as base64` })

const offeredPack = record({
  subject: accountId,
  pack: hash('pack id'),
  shares: Type.Array(
    record({ node: nodeNumber, sealed: base64('sealed shares of dealing 1, up to 64 KiB') }),
    { minItems: 1, maxItems: 64 },
  ),
  blob: Type.Optional(base64('the ciphertext of a pack without files, up to 512 KiB')),
})
export type OfferedPack = Static<typeof offeredPack>

const offeredItem = record({
  subject: accountId,
  blob: base64('ciphertext of up to 512 KiB'),
  newcomer: Type.Optional(hexUpTo(256, 'the encoded enrolment, if the round makes the account')),
})

const offeredRound = record({
  items: Type.Array(offeredItem, {
    minItems: 1,
    maxItems: ROUND_ITEMS_MAX,
    description: 'up to 64 packs without files, of any patients',
  }),
  shares: Type.Array(record({ node: nodeNumber, sealed: base64('its shares of all items') }), {
    minItems: 1,
    maxItems: 64,
    description: 'one sealed message for each holder',
  }),
})
export type OfferedRound = Static<typeof offeredRound>

export interface ChartGroupPort {
  round(offered: OfferedRound, caller: Caller): Promise<StagedRound>
  stage(packs: readonly OfferedPack[], caller: Caller): Promise<StagedPacks>
  keep(offers: readonly string[], caller: Caller): Promise<KeptBoxes>
  commit(transactions: readonly string[], caller: Caller, signal: AbortSignal): Promise<GroupStatus>
}

const defineMethod = methodDefiner<{ readonly chart: ChartGroupPort }>()
const ONE_ROUND = { minItems: 1, maxItems: GROUP_LIMITS.packsMax } as const
const receipts = [{ node: 1, signature: SAMPLE.signature }]

const stage = defineMethod({
  name: 'chart_stage',
  summary:
    'Stores the key shares and small blobs of several new packs, with one message to each holder.',
  description:
    "For the node's own institution. Each pack succeeds or fails by itself. For one that lacks receipts, go on with `chart_deal` or `vault_commit`. Calling this again is harmless.",
  params: {
    packs: Type.Array(offeredPack, {
      ...ONE_ROUND,
      description: 'up to 32 packs, of any patients',
    }),
    auth,
  },
  result: stagedPacks,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'one pack and one holder',
      params: {
        packs: [
          {
            subject: SAMPLE.patient,
            pack: SAMPLE.record,
            shares: [{ node: 1, sealed: 'v8rV4Ov2' }],
            blob: 'KDM+SVRf',
          },
        ],
        auth: SAMPLE.auth,
      },
      result: { voters: [1], items: [{ shares: { receipts, refusals: [] }, copies: receipts }] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: GROUP_LIMITS.stageMsMax,
  handle: (ports, { packs }, context) => ports.chart.stage(packs, callerOf(context)),
})

const round = defineMethod({
  name: 'chart_round',
  summary: 'Stores the key shares and blobs of a round, for one receipt from each holder.',
  description:
    "For the node's own institution. The receipts go into `charts.registerRound`. If items are refused, call it again without them. Calling this again is harmless.",
  params: { ...offeredRound.properties, auth },
  result: stagedRound,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'one item and one holder',
      params: {
        items: [{ subject: SAMPLE.patient, blob: 'KDM+SVRf' }],
        shares: [{ node: 1, sealed: 'v8rV4Ov2' }],
        auth: SAMPLE.auth,
      },
      result: {
        member: 1,
        voters: [1],
        receipts: [{ node: 1, keepsBlobs: true, signature: SAMPLE.signature }],
        refused: [],
      },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: GROUP_LIMITS.stageMsMax,
  handle: (ports, offered, context) => ports.chart.round(offered, callerOf(context)),
})

const keep = defineMethod({
  name: 'chart_keep',
  summary: 'Has the holders of a dealing keep the sealed shares of a voter that gave no receipt.',
  description:
    "For the node's own institution. Call it before the dealing is registered. The keepers hand each box over when its voter returns. Calling this again is harmless.",
  params: {
    offers: Type.Array(base64('an encoded box with its pack and keepers, up to 112 KiB'), {
      ...ONE_ROUND,
      description: 'up to 32 boxes, of any packs',
    }),
    auth,
  },
  result: keptBoxes,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'node 3 is away',
      params: { offers: ['v8rV4Ov2'], auth: SAMPLE.auth },
      result: { items: [{ keepers: [1, 2, 4], refusals: [] }] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: GROUP_LIMITS.stageMsMax,
  handle: (ports, { offers }, context) => ports.chart.keep(offers, callerOf(context)),
})

const commit = defineMethod({
  name: 'chart_commit',
  summary: 'Submits several transactions together, and waits up to two seconds for their commit.',
  description:
    "For the node's own institution. They usually share a block, but each succeeds or fails by itself. Send one again with `tx_send` to wait longer, or to learn why it was refused.",
  params: {
    transactions: Type.Array(hexUpTo(64 * 1024, 'a signed transaction'), {
      ...ONE_ROUND,
      description: 'up to 32 signed transactions',
    }),
    auth,
  },
  result: groupStatus,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'a refused one',
      params: { transactions: [SAMPLE.bytes], auth: SAMPLE.auth },
      result: { items: [null] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, { transactions }, context) =>
    ports.chart.commit(transactions, callerOf(context), context.signal),
})

export const chartGroupMethods = [stage, round, keep, commit] as const
