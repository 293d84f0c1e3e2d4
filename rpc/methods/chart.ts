/** Methods for storing and reading packs. The SDK's chart actions use them. */
import { Type } from 'typebox'
import { PAGE_LIMITS } from '../../primitives/calls/charts/chart-requests.ts'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF } from '../samples.ts'
import {
  accountId,
  auth,
  hash,
  hexUpTo,
  nodeNumber,
  oneOf,
  record,
  transactionId,
} from '../schema.ts'
import {
  chartChanges,
  erasureCount,
  erasureReceipts,
  chartOriginals,
  sealedShares,
  servedPacks,
  shareHolders,
  shareReceipts,
} from '../shapes/chart.ts'
import type {
  ChartChanges,
  ErasureCount,
  ErasureReceipts,
  ChartOriginals,
  SealedShares,
  ServedPacks,
  ShareHolders,
  ShareReceipts,
} from '../shapes/chart.ts'
import { callerOf } from '../signed.ts'
import { chartGroupMethods } from './chart-group.ts'
import type { ChartGroupPort } from './chart-group.ts'
import { chartReaderMethods } from './chart-reader.ts'
import type { ChartReaderPort } from './chart-reader.ts'

export interface DealParams {
  readonly subject: string
  readonly pack: string
  readonly number: number
  readonly shares: readonly { readonly node: number; readonly sealed: string }[]
}

export interface ChartPort extends ChartGroupPort, ChartReaderPort {
  changes(subject: string, from: number, caller: Caller, isPaged: boolean): Promise<ChartChanges>
  originals(subject: string, from: number, caller: Caller): Promise<ChartOriginals>
  holders(caller: Caller): Promise<ShareHolders>
  deal(params: DealParams, caller: Caller): Promise<ShareReceipts>
  shares(request: string, without: readonly number[], caller: Caller): Promise<SealedShares>
  entries(
    request: string,
    from: number,
    caller: Caller,
    encoding?: 'hex' | 'base64',
    isPartial?: boolean,
  ): Promise<ServedPacks>
  erasures(): Promise<ErasureCount>
  erasureReceipts(erasure: string, caller: Caller): Promise<ErasureReceipts>
}

export interface ChartPorts {
  readonly chart: ChartPort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<ChartPorts>()

const NODES_MAX = 64
/** These methods wait for other nodes. */
const ASKING_MS_MAX = 15_000
const count = (description: string, maximum = 0xffff_ffff) =>
  Type.Integer({ minimum: 0, maximum, description })

const changes = defineMethod({
  name: 'chart_changes',
  summary:
    'Returns the log of a chart: its packs with their labels, and its withdrawals and erasures.',
  description:
    "For the subject, the institution that keeps the chart, and that institution's auditors and services. Readers never get labels. The rows of an incomplete import follow the first `revision` rows. Without `paged`, the answer has every row from `from` on, and more than 4 MiB of rows are refused.",
  params: {
    subject: accountId,
    auth,
    from: Type.Optional(count('first row; default: 0')),
    consistency,
    paged: Type.Optional(
      Type.Boolean({
        description:
          'stop after about 1 MiB; the page that reaches `revision` is the last, and has all rows of an incomplete import',
      }),
    ),
  },
  result: chartChanges,
  errors: [
    'RPC_NOT_FOUND',
    'RPC_RESPONSE_TOO_LARGE',
    'RPC_UNAUTHENTICATED',
    'UPGRADE_VOTE_MISSING',
    ...FRESHNESS_ERRORS,
  ],
  examples: [
    {
      name: 'one pack',
      params: { subject: SAMPLE.patient, auth: SAMPLE.auth },
      result: { head: SAMPLE.bytes, rows: [SAMPLE.bytes], originals: 0, asOf: SAMPLE_AS_OF },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.chart.changes(
      params.subject,
      params.from ?? 0,
      callerOf(context),
      params.paged === true,
    )
  },
})

const originals = defineMethod({
  name: 'chart_originals',
  summary: "Lists a subject's format 1 records with all their versions, oldest first.",
  description:
    'For the same callers as `chart_changes`, which tells how many there are. An importer uses it to find the records that a pack continues. One answer holds about 1,000 versions.',
  params: {
    subject: accountId,
    auth,
    from: Type.Optional(count('first record; default: 0')),
    consistency,
  },
  result: chartOriginals,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'one record',
      params: { subject: SAMPLE.patient, auth: SAMPLE.auth },
      result: {
        items: [
          {
            record: SAMPLE.record,
            state: 'live',
            current: 1,
            versions: [
              {
                registrar: SAMPLE.account,
                source: SAMPLE.tag,
                confidentiality: 'N',
                commitments: [SAMPLE.hash],
              },
            ],
          },
        ],
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.chart.originals(params.subject, params.from ?? 0, callerOf(context))
  },
})

const holders = defineMethod({
  name: 'chart_holders',
  summary: 'Returns the keys to which key shares are sealed, one for each voter that answers.',
  description:
    "For the node's own institution. Verify each signature against the member set before you use a key.",
  params: { auth },
  result: shareHolders,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'one of two is down',
      params: { auth: SAMPLE.auth },
      result: {
        voters: 2,
        items: [{ node: 1, key: SAMPLE.sealKey, signature: SAMPLE.signature }],
        refusals: [{ node: 2, code: 'UNREACHABLE' }],
      },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, _params, context) => ports.chart.holders(callerOf(context)),
})

const deal = defineMethod({
  name: 'chart_deal',
  summary: "Delivers sealed key shares to their holders, and returns the holders' receipts.",
  description:
    "For the node's own institution. A holder signs once its shares are on disk. Calling this again is harmless.",
  params: {
    subject: accountId,
    pack: hash('pack id'),
    number: count('number of the dealing, from 1'),
    shares: Type.Array(record({ node: nodeNumber, sealed: hexUpTo(64 * 1024, 'sealed shares') }), {
      minItems: 1,
      maxItems: NODES_MAX,
    }),
    auth,
  },
  result: shareReceipts,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'UPGRADE_VOTE_MISSING'],
  examples: [
    {
      name: 'one holder',
      params: {
        subject: SAMPLE.patient,
        pack: SAMPLE.record,
        number: 1,
        shares: [{ node: 1, sealed: SAMPLE.bytes }],
        auth: SAMPLE.auth,
      },
      result: { receipts: [{ node: 1, signature: SAMPLE.signature }], refusals: [] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: ASKING_MS_MAX,
  handle: (ports, params, context) => ports.chart.deal(params, callerOf(context)),
})

const shares = defineMethod({
  name: 'chart_shares',
  summary: 'Collects the key shares for a final permit from their holders.',
  description:
    "For the requester, after it has deposited the details of the request. Each holder checks the permit again and seals its shares to the request's reader key. The node returns as soon as it has enough answers.",
  params: {
    request: transactionId,
    auth,
    without: Type.Optional(
      Type.Array(nodeNumber, { maxItems: NODES_MAX, description: 'holders not to ask' }),
    ),
  },
  result: sealedShares,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', 'RELEASE_REFUSED'],
  examples: [
    {
      name: 'one pack',
      params: { request: SAMPLE.transaction, auth: SAMPLE.auth },
      result: { dealings: [SAMPLE.bytes], answers: [SAMPLE.bytes], refusals: [] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: ASKING_MS_MAX,
  handle: (ports, { request, without = [] }, context) =>
    ports.chart.shares(request, without, callerOf(context)),
})

const entries = defineMethod({
  name: 'chart_entries',
  summary: 'Returns the ciphertext of the entries that a final permit opened.',
  description:
    'For the requester. The packs come in the order of the decision, about 4 MiB at a time. Continue with `from` until you have them all.',
  params: {
    request: transactionId,
    auth,
    from: Type.Optional(count('first pack; default: 0', PAGE_LIMITS.packsMax)),
    encoding: Type.Optional(oneOf(['hex', 'base64'], 'of the result; default: `hex`')),
    partial: Type.Optional(
      Type.Boolean({ description: 'return an empty string for a pack that no member can serve' }),
    ),
  },
  result: servedPacks,
  errors: [
    'RPC_NOT_FOUND',
    'RPC_UNAUTHENTICATED',
    'RELEASE_REFUSED',
    'VAULT_NOT_FOUND',
    'PACK_DAMAGED',
  ],
  examples: [
    {
      name: 'one pack',
      params: { request: SAMPLE.transaction, auth: SAMPLE.auth },
      result: { packs: [SAMPLE.bytes] },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: ASKING_MS_MAX,
  handle: (ports, { request, from = 0, encoding, partial }, context) =>
    ports.chart.entries(request, from, callerOf(context), encoding, partial),
})

const erasures = defineMethod({
  name: 'chart_erasures',
  summary: 'Returns the length of the list of erasures, and its last entry.',
  description:
    'Custodians read this after each change, and then ask for state proofs of what is new.',
  params: { auth, consistency },
  result: erasureCount,
  errors: ['RPC_UNAUTHENTICATED', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'one erasure',
      params: { auth: SAMPLE.auth },
      result: { count: 1, last: SAMPLE.transaction, asOf: SAMPLE_AS_OF },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.chart.erasures()
  },
})

const receipts = defineMethod({
  name: 'chart_erasureReceipts',
  summary:
    'Asks the nodes whose confirmation of an erasure is not on the ledger for their receipts.',
  description:
    'For institutions, the subject, and the auditors and services of the institution that keeps the chart. Verify each signature against the member set.',
  params: { erasure: transactionId, auth },
  result: erasureReceipts,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED'],
  examples: [
    {
      name: 'one of two is down',
      params: { erasure: SAMPLE.transaction, auth: SAMPLE.auth },
      result: {
        receipts: [{ node: 1, signature: SAMPLE.signature }],
        refusals: [{ node: 2, code: 'UNREACHABLE' }],
        custodians: [1],
      },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  timeoutMs: ASKING_MS_MAX,
  handle: (ports, { erasure }, context) => ports.chart.erasureReceipts(erasure, callerOf(context)),
})

export const chartMethods = [
  changes,
  originals,
  holders,
  deal,
  ...chartGroupMethods,
  shares,
  entries,
  erasures,
  receipts,
  ...chartReaderMethods,
] as const
