/** Methods that tell which accounts an institution has merged. */
import { Type } from 'typebox'
import { PURPOSES, type Purpose } from '../../primitives/calls/purposes.ts'
import { consistency, fresh, FRESHNESS_ERRORS, minHeight } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE } from '../samples.ts'
import { accountId, auth, oneOf } from '../schema.ts'
import { mergedAccounts, mergeStatus } from '../shapes/merge.ts'
import type { MergedAccounts, MergeStatus } from '../shapes/merge.ts'
import { callerOf } from '../signed.ts'

export interface MergePort {
  accounts(subject: string, purpose: Purpose, caller: Caller): Promise<MergedAccounts>
  status(subject: string, from: number, caller: Caller): Promise<MergeStatus>
}

export interface MergePorts {
  readonly merge: MergePort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<MergePorts>()
const sample = { subject: SAMPLE.patient, auth: SAMPLE.auth }

const accounts = defineMethod({
  name: 'merge_accounts',
  summary: 'Lists the accounts that are merged with a patient account.',
  description:
    'A reader gets only those that it may open for `purpose` (default `TREAT`). To anyone else, every account is alone.',
  params: {
    subject: accountId,
    auth,
    purpose: Type.Optional(oneOf(PURPOSES)),
    consistency,
    minHeight,
  },
  result: mergedAccounts,
  errors: ['RPC_UNAUTHENTICATED', ...FRESHNESS_ERRORS],
  examples: [{ name: 'merged', params: sample, result: { merged: [SAMPLE.hash, SAMPLE.patient] } }],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context, params.minHeight)
    return ports.merge.accounts(params.subject, params.purpose ?? 'TREAT', callerOf(context))
  },
})

const from = Type.Optional(Type.Integer({ minimum: 0, description: 'where `history` starts' }))
const alone = { revision: 0, questions: [], inherited: 0, kept: 0, changes: 0, history: [] }

const status = defineMethod({
  name: 'merge_status',
  summary: "Returns the history of an account's merges, and what waits for the patient.",
  params: { subject: accountId, auth, from, consistency },
  result: mergeStatus,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', ...FRESHNESS_ERRORS],
  examples: [{ name: 'never merged', params: sample, result: alone }],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.merge.status(params.subject, params.from ?? 0, callerOf(context))
  },
})

export const mergeMethods = [accounts, status] as const
