/** Methods for institutions: repair of key shares, recovery of a custodian, and the gateway's feeds. */
import { Type } from 'typebox'
import { PURPOSES, type Purpose } from '../../primitives/calls/purposes.ts'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF } from '../samples.ts'
import { accountId, auth, hash, oneOf } from '../schema.ts'
import {
  changedCharts,
  custodyStatus,
  custodySubjects,
  packRepairs,
  readableCharts,
  subjectPlace,
} from '../shapes/custody.ts'
import type {
  ChangedCharts,
  CustodyStatus,
  CustodySubjects,
  PackRepairs,
  ReadableCharts,
  SubjectPlace,
} from '../shapes/custody.ts'
import { callerOf } from '../signed.ts'
import { closed, closings, type ClosingsPort } from './closings.ts'
import { compactable, type CompactionPort } from './compaction.ts'
import { wait, type CustodyWaitPort } from './custody-wait.ts'
import { damage, type DamagePort } from './damage.ts'

export interface ReadableQuery {
  readonly reader: string
  readonly purpose: Purpose
  readonly subject?: string
  readonly subjects?: readonly string[]
  readonly from?: SubjectPlace
  readonly changedAfter?: number
  readonly records?: readonly string[]
  readonly charts?: readonly { readonly subject: string; readonly records: readonly string[] }[]
  readonly versions?: readonly {
    readonly subject: string
    readonly record: string
    readonly version: number
  }[]
  readonly startsList?: boolean
}

export interface CustodyPort extends ClosingsPort, CompactionPort, CustodyWaitPort, DamagePort {
  readable(query: ReadableQuery, caller: Caller): Promise<ReadableCharts>
  changed(after: number, caller: Caller, until?: number): Promise<ChangedCharts>
  status(caller: Caller): Promise<CustodyStatus>
  repairs(skip: number, unless: string | undefined, caller: Caller): Promise<PackRepairs>
  subjects(from: SubjectPlace | undefined, caller: Caller): Promise<CustodySubjects>
}

export interface CustodyPorts {
  readonly custody: CustodyPort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<CustodyPorts>()

const errors = [
  'RPC_UNAUTHENTICATED',
  'RPC_FORBIDDEN',
  'UPGRADE_VOTE_MISSING',
  ...FRESHNESS_ERRORS,
] as const
const holding = { threshold: 3, holders: [1, 2, 3], live: [1, 2, 3] }

const status = defineMethod({
  name: 'custody_status',
  summary: 'Returns who holds the key shares of all packs, and the recoveries and successors.',
  description:
    'For institutions. The node asks every voter which shares it has lost. Packs with the same custodian and holders form one group.',
  params: { auth, consistency },
  result: custodyStatus,
  errors,
  examples: [
    {
      name: 'node 4 is back',
      params: { auth: SAMPLE.auth },
      result: {
        voters: [1, 2, 3, 4],
        answering: [1, 2, 3, 4],
        checking: [],
        groups: [{ custodian: 1, packs: 12, ...holding, repairable: true, atRisk: true }],
        members: [
          { member: 1, present: true, custodianRunning: false, successor: null, recovery: null },
        ],
        asOf: SAMPLE_AS_OF,
      },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.custody.status(callerOf(context))
  },
})

const repairs = defineMethod({
  name: 'custody_repairs',
  summary: "Lists the caller's packs whose keys should be dealt again.",
  description:
    "For the custodian of the node's own institution. A response has at most 512 packs. A pack leaves the list when it is repaired.",
  params: {
    auth,
    skip: Type.Optional(Type.Integer({ minimum: 0, description: 'packs to skip; default: 0' })),
    unless: Type.Optional(hash('list nothing if `state` still has this value')),
    consistency,
  },
  result: packRepairs,
  errors,
  examples: [
    {
      name: 'one pack',
      params: { auth: SAMPLE.auth },
      result: {
        state: SAMPLE.transaction,
        items: [{ subject: SAMPLE.patient, pack: SAMPLE.record, number: 1, ...holding }],
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.custody.repairs(params.skip ?? 0, params.unless, callerOf(context))
  },
})

const subjects = defineMethod({
  name: 'custody_subjects',
  summary: 'Lists the accounts whose charts the caller keeps.',
  description:
    'For institutions. It includes the charts of departed members whose successor the caller is. A response has at most 1,000 accounts; pass `next` as `from` to continue.',
  params: { auth, from: Type.Optional(subjectPlace), consistency },
  result: custodySubjects,
  errors,
  examples: [
    {
      name: 'one chart',
      params: { auth: SAMPLE.auth },
      result: { total: 1, items: [SAMPLE.patient], next: null },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.custody.subjects(params.from, callerOf(context))
  },
})

const height = (description: string) => Type.Integer({ minimum: 0, description })

const readable = defineMethod({
  name: 'custody_readable',
  summary: "Lists the patients whose charts one of the caller's accounts may read now.",
  description:
    'For institutions, whose own node holds the same facts. It opens nothing and makes no audit entry, so a gateway can avoid denials. A response may be empty although `next` is not null. A patient who has only format 1 records is found only as `subject`.',
  params: {
    reader: accountId,
    purpose: oneOf(PURPOSES),
    auth,
    subject: Type.Optional(hash('only this patient')),
    from: Type.Optional(subjectPlace),
    changedAfter: Type.Optional(
      height('list the permitted records that changed above this height; 0 lists all'),
    ),
    consistency,
    records: Type.Optional(
      Type.Array(hash('record id'), { maxItems: 512, description: 'list only these records' }),
    ),
    subjects: Type.Optional(
      Type.Array(accountId, { maxItems: 512, description: 'only these patients, without records' }),
    ),
    charts: Type.Optional(
      Type.Array(
        Type.Object(
          { subject: accountId, records: Type.Array(hash('record id'), { maxItems: 512 }) },
          { additionalProperties: false },
        ),
        { maxItems: 64, description: 'list only these records of these patients' },
      ),
    ),
    versions: Type.Optional(
      Type.Array(
        Type.Object(
          { subject: accountId, record: hash('record id'), version: Type.Integer({ minimum: 1 }) },
          { additionalProperties: false },
        ),
        {
          maxItems: 512,
          description: 'list only these packed versions, and the newest of their records',
        },
      ),
    ),
    startsList: Type.Optional(Type.Boolean({ description: 'add `list` to the result' })),
  },
  result: readableCharts,
  errors,
  examples: [
    {
      name: 'one new record',
      params: { reader: SAMPLE.clinician, purpose: 'TREAT', changedAfter: 900, auth: SAMPLE.auth },
      result: {
        items: [
          {
            subject: SAMPLE.patient,
            records: [{ record: SAMPLE.record, version: 1, height: 912 }],
          },
        ],
        next: null,
        asOf: SAMPLE_AS_OF,
      },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  timeoutMs: 30_000,
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.custody.readable(params, callerOf(context))
  },
})

const changed = defineMethod({
  name: 'custody_changed',
  summary: 'Lists the accounts whose charts changed in the blocks above a height.',
  description:
    'For institutions. `subjects` is null if these blocks are more than 256, or are pruned: any chart may have changed.',
  params: {
    after: height('block height'),
    auth,
    consistency,
    until: Type.Optional(height('the last block to look at; default: the newest')),
  },
  result: changedCharts,
  errors,
  examples: [
    {
      name: 'one chart',
      params: { after: 1040, auth: SAMPLE.auth },
      result: { subjects: [SAMPLE.patient], height: 1042 },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.custody.changed(params.after, callerOf(context), params.until)
  },
})

export const custodyMethods = [
  status,
  repairs,
  compactable,
  subjects,
  readable,
  changed,
  closings,
  closed,
  wait,
  damage,
] as const
