/** Methods with which a custodian keeps its institution's search index. */
import { Type } from 'typebox'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, hash, hexUpTo, nodeNumber, record } from '../schema.ts'
import { shareReceipts } from '../shapes/chart.ts'
import type { ShareReceipts } from '../shapes/chart.ts'
import { keptBox } from '../shapes/chart-group.ts'
import type { KeptBox } from '../shapes/chart-group.ts'
import { indexChanges, indexCharts, indexPacks, indexState } from '../shapes/search-index.ts'
import type { IndexChanges, IndexCharts, IndexPacks, IndexState } from '../shapes/search-index.ts'
import { callerOf } from '../signed.ts'

export interface SealedKeyShares {
  readonly node: number
  readonly sealed: string
}

export interface IndexPort {
  state(survey: boolean, caller: Caller): Promise<IndexState>
  deal(dealing: string, shares: readonly SealedKeyShares[], caller: Caller): Promise<ShareReceipts>
  keep(dealing: string, shares: readonly SealedKeyShares[], caller: Caller): Promise<KeptBox>
  charts(subjects: readonly string[], caller: Caller): Promise<IndexCharts>
  changes(after: number | undefined, caller: Caller): Promise<IndexChanges>
  packs(packs: readonly string[], caller: Caller): Promise<IndexPacks>
}

export interface IndexPorts {
  readonly index: IndexPort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<IndexPorts>()

const errors = ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING'] as const
const FOR_WHOM = "For the custodian of the node's own institution."
const batch = { minItems: 1, maxItems: 1_000 }

const state = defineMethod({
  name: 'index_state',
  summary: "Returns the caller's search index, and who holds shares of its keys.",
  description: `${FOR_WHOM} \`row\` is null before the first dealing.`,
  params: {
    auth,
    survey: Type.Optional(Type.Boolean({ description: 'ask every voter; default: false' })),
    consistency,
  },
  result: indexState,
  errors: [...errors, ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'node 4 has lost its shares',
      params: { auth: SAMPLE.auth, survey: true },
      result: {
        row: SAMPLE.bytes,
        voters: [1, 2, 3, 4],
        answering: [1, 2, 3, 4],
        holding: [1, 2, 3],
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.index.state(params.survey === true, callerOf(context))
  },
})

const dealParams = {
  dealing: hexUpTo(32 * 1024, 'the encoded dealing'),
  shares: Type.Array(record({ node: nodeNumber, sealed: hexUpTo(512, 'sealed shares') }), {
    minItems: 1,
    maxItems: 64,
  }),
  auth,
}

const deal = defineMethod({
  name: 'index_deal',
  summary: "Delivers sealed shares of the search keys, and returns the holders' receipts.",
  description: `${FOR_WHOM} A holder signs once its shares match the commitments and are on disk.`,
  params: dealParams,
  result: shareReceipts,
  errors,
  examples: [
    {
      name: 'one holder',
      params: {
        dealing: SAMPLE.bytes,
        shares: [{ node: 1, sealed: SAMPLE.bytes }],
        auth: SAMPLE.auth,
      },
      result: { receipts: [{ node: 1, signature: SAMPLE.signature }], refusals: [] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: 15_000,
  handle: (ports, params, context) =>
    ports.index.deal(params.dealing, params.shares, callerOf(context)),
})

const keep = defineMethod({
  name: 'index_keep',
  summary:
    'Has the holders of the search keys keep the sealed shares of the voters that gave no receipt.',
  description: `${FOR_WHOM} Such a voter fetches its shares when a search needs them.`,
  params: dealParams,
  result: keptBox,
  errors,
  examples: [
    {
      name: 'node 3 is away',
      params: {
        dealing: SAMPLE.bytes,
        shares: [{ node: 3, sealed: SAMPLE.bytes }],
        auth: SAMPLE.auth,
      },
      result: { keepers: [1, 2, 4], refusals: [] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: 15_000,
  handle: (ports, params, context) =>
    ports.index.keep(params.dealing, params.shares, callerOf(context)),
})

const changes = defineMethod({
  name: 'index_changes',
  summary: "Lists the caller's patients whose charts changed in the next 256 blocks.",
  description: `${FOR_WHOM} \`subjects\` is null without \`after\`, or if the node does not have those blocks.`,
  params: {
    after: Type.Optional(Type.Integer({ minimum: 0, description: 'a height' })),
    auth,
    consistency,
  },
  result: indexChanges,
  errors: [...errors, ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'nothing has changed',
      params: { after: 40, auth: SAMPLE.auth },
      result: { subjects: [], height: 42, newest: 42, inherited: 0 },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.index.changes(params.after, callerOf(context))
  },
})

const charts = defineMethod({
  name: 'index_charts',
  summary: "Returns the revisions of patients' charts.",
  description: `${FOR_WHOM} An item is null unless the caller keeps that patient's chart and it is not erased.`,
  params: { auth, subjects: Type.Array(accountId, batch), consistency },
  result: indexCharts,
  errors: [...errors, ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'one chart',
      params: { auth: SAMPLE.auth, subjects: [SAMPLE.patient] },
      result: { items: [{ revision: 3, originals: 0 }] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.index.charts(params.subjects, callerOf(context))
  },
})

const packs = defineMethod({
  name: 'index_packs',
  summary: 'Returns the blobs of packs.',
  description: `${FOR_WHOM} An item is null unless the pack is in a chart that the caller keeps.`,
  params: { auth, packs: Type.Array(hash('pack id'), batch) },
  result: indexPacks,
  errors,
  examples: [
    {
      name: 'one pack',
      params: { auth: SAMPLE.auth, packs: [SAMPLE.record] },
      result: { items: [{ blob: SAMPLE.transaction, size: 4096 }] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, params, context) => ports.index.packs(params.packs, callerOf(context)),
})

export const indexMethods = [state, deal, keep, changes, charts, packs] as const
