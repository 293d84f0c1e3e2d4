/**
 * Methods by which a gateway learns from its own node whether what it keeps may still be served.
 * In the RPC's released names, a read session is called `visit`.
 */
import { Type } from 'typebox'
import { PAGE_LIMITS } from '../../primitives/calls/charts/chart-requests.ts'
import { PURPOSES } from '../../primitives/calls/purposes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { ROW_LIMITS } from '../../primitives/rows/row-limits.ts'
import { fresh, FRESHNESS_ERRORS, minHeight } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import {
  accountId,
  auth,
  hexBytes,
  hexUpTo,
  oneOf,
  record,
  recordId,
  transactionId,
} from '../schema.ts'
import { visitLinks, visitRows, visitState, visitVersions } from '../shapes/visit.ts'
import type { VisitLinks, VisitRows, VisitState, VisitVersions } from '../shapes/visit.ts'
import { callerOf } from '../signed.ts'

export interface ReadSessionQuestion {
  readonly reader: string
  readonly subject: string
  readonly purpose: Purpose
  readonly visit?: string
  readonly seen?: number
  readonly older?: boolean
  readonly tags?: boolean
  readonly pages?: boolean
  readonly records?: readonly string[]
}

export interface LinksQuestion {
  readonly subject: string
  readonly versions: readonly { readonly record: string; readonly version: number }[]
}

export interface RowsQuestion {
  readonly keys: readonly string[]
  readonly charts?: readonly { readonly subject: string; readonly from: number }[]
  readonly readBack?: readonly string[]
}

export interface VisitPort {
  check(question: ReadSessionQuestion, caller: Caller): Promise<VisitState>
  add(request: string, visit: string | undefined, caller: Caller): Promise<VisitVersions>
  links(question: LinksQuestion, caller: Caller): Promise<VisitLinks>
  rows(question: RowsQuestion, caller: Caller): Promise<VisitRows>
}

export interface VisitPorts {
  readonly visit: VisitPort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<VisitPorts>()

const SESSION = SAMPLE.hash.slice(0, 32)
const visit = Type.Optional(hexBytes(16, 'the `visit` of the last `visit_check`'))

const check = defineMethod({
  name: 'visit_check',
  summary: "Tells whether a reader's rights to a chart are unchanged, and which records changed.",
  description:
    "For the node's own institution; linearizable, unless `minHeight` is reached. If the answer names another read session than the call, or none, discard everything that was kept. `changed` has the records that the reader may open now, and those of `visit_add` and `records` that have closed. `versions` is absent unless the call's read session holds and can watch `records`.",
  params: {
    reader: accountId,
    subject: accountId,
    purpose: oneOf(PURPOSES),
    auth,
    visit,
    minHeight,
    seen: Type.Optional(Type.Integer({ minimum: 0, description: 'the last `count`' })),
    older: Type.Optional(Type.Boolean({ description: 'list the permitted format 1 records' })),
    records: Type.Optional(
      Type.Array(recordId, {
        maxItems: PAGE_LIMITS.entriesMax,
        description: 'judge these packed records, and watch the permitted ones',
      }),
    ),
    tags: Type.Optional(Type.Boolean({ description: 'return `tags`, if the read session holds' })),
    pages: Type.Optional(Type.Boolean({ description: 'return `pages`, if it holds' })),
  },
  result: visitState,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'one new record',
      params: {
        reader: SAMPLE.hash,
        subject: SAMPLE.patient,
        purpose: 'TREAT',
        auth: SAMPLE.auth,
        visit: SESSION,
        seen: 0,
      },
      result: { visit: SESSION, count: 1, changed: [SAMPLE.record], divided: false, older: [] },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, 'linearizable', context, params.minHeight)
    return ports.visit.check(params, callerOf(context))
  },
})

const add = defineMethod({
  name: 'visit_add',
  summary: 'Adds the records of a final permit to a read session, and tells when they were stored.',
  description:
    "For the node's own institution. It checks the permit again, as a holder of key shares does, and lists each version with the block time at which it became visible.",
  params: { request: transactionId, auth, visit },
  result: visitVersions,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', 'RELEASE_REFUSED'],
  examples: [
    {
      name: 'one record',
      params: { request: SAMPLE.transaction, auth: SAMPLE.auth, visit: SESSION },
      result: {
        kept: true,
        items: [{ record: SAMPLE.record, version: 1, timeMs: 1_790_000_000_000 }],
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, params, context) =>
    ports.visit.add(params.request, params.visit, callerOf(context)),
})

const links = defineMethod({
  name: 'visit_links',
  summary: 'Lists the records that were made from some versions, and the records that cite them.',
  description:
    "For the node's own institution, whose gateway applies a token's scopes to them. `items` follows the order of `versions`, and may end early. An item is null if the version or one of its records is not found. `citers` has the live versions, and is null if nothing has ever cited the record.",
  params: {
    subject: accountId,
    versions: Type.Array(record({ record: recordId, version: Type.Integer({ minimum: 1 }) }), {
      minItems: 1,
      maxItems: 512,
    }),
    auth,
  },
  result: visitLinks,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'],
  examples: [
    {
      name: 'a message with one result',
      params: {
        subject: SAMPLE.patient,
        versions: [{ record: SAMPLE.record, version: 1 }],
        auth: SAMPLE.auth,
      },
      result: {
        items: [
          { made: [{ subject: SAMPLE.patient, record: SAMPLE.hash, version: 1 }], citers: null },
        ],
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, params, context) => ports.visit.links(params, callerOf(context)),
})

const rows = defineMethod({
  name: 'visit_rows',
  summary: 'Returns the current state rows and chart logs for a round of requests, without proofs.',
  description:
    "For the node's own institution; always linearizable. A gateway compares `values` with the rows that it has proven about its callers. `charts` has what `chart_changes` would answer, in the order asked. An item is null if the institution does not keep the chart, if its rows exceed 128 KiB, or if the answer has reached 1 MiB.",
  params: {
    keys: Type.Array(hexUpTo(512, 'state key'), {
      maxItems: ROW_LIMITS.questions * ROW_LIMITS.keysEach,
    }),
    auth,
    charts: Type.Optional(
      Type.Array(
        record({ subject: accountId, from: Type.Integer({ minimum: 0, maximum: 0xffff_ffff }) }),
        {
          maxItems: ROW_LIMITS.questions,
          description: 'charts, each with the first row to return',
        },
      ),
    ),
    readBack: Type.Optional(
      Type.Array(accountId, {
        maxItems: ROW_LIMITS.questions,
        description: 'accounts whose read-back approval to check',
      }),
    ),
  },
  result: visitRows,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'an absent row',
      params: { keys: [SAMPLE.hash], auth: SAMPLE.auth },
      result: { values: [null], height: 12 },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, 'linearizable', context)
    return ports.visit.rows(params, callerOf(context))
  },
})

export const visitMethods = [check, add, links, rows] as const
