import { Type } from 'typebox'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF, SAMPLE_TIME_MS } from '../samples.ts'
import { accountId, auth } from '../schema.ts'
import { account, members } from '../shapes/identity.ts'
import { readBackAccounts, type ReadBackAccounts } from '../shapes/read-back.ts'
import { callerOf } from '../signed.ts'
import type { Account, Members } from '../shapes/identity.ts'
import type { Caller, ReadBarrier } from '../ports.ts'

export interface IdentityReader {
  account(id: string, caller: Caller): Promise<Account>
  members(): Promise<Members>
  readBack(account: string | undefined, caller: Caller): Promise<ReadBackAccounts>
}

/** What the methods of this namespace need from the node. */
export interface IdentityPorts {
  readonly identity: IdentityReader
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<IdentityPorts>()

const identityAccount = defineMethod({
  name: 'identity_account',
  summary: 'Returns the kind, keys and certified attributes of an account.',
  params: { account: accountId, auth, consistency },
  result: account,
  errors: ['RPC_NOT_FOUND', 'RPC_UNAUTHENTICATED', ...FRESHNESS_ERRORS],
  examples: [{
    name: 'a clinician', params: { account: SAMPLE.clinician, auth: SAMPLE.auth },
    result: {
      id: SAMPLE.clinician, kind: 'clinician', member: 2, suspended: false, enrolledAt: 17, signKeys: [{ key: SAMPLE.key, from: 17 }], sealKeys: [{ key: SAMPLE.sealKey, from: 17 }],
      attributes: [{ attribute: 'role', value: 1, until: SAMPLE_TIME_MS }], asOf: SAMPLE_AS_OF,
    },
  }],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.identity.account(params.account, callerOf(context))
  },
})

const identityMembers = defineMethod({
  name: 'identity_members',
  summary: 'Lists the member institutions with their nodes and public keys.',
  params: {},
  result: members,
  errors: [],
  examples: [{
    name: 'members', params: {},
    result: { items: [{ member: 1, name: 'hospital-a', account: SAMPLE.account, operatorKey: SAMPLE.key, nodes: [{ node: 1, attestationKey: SAMPLE.key, peer: null, voter: true }], sealKey: SAMPLE.sealKey, status: 'active', attributes: [] }], asOf: SAMPLE_AS_OF },
  }],
  access: 'public',
  rateClass: 'read',
  handle: (ports) => ports.identity.members(),
})

const identityReadBack = defineMethod({
  name: 'identity_readBack',
  summary: 'Lists the read-back accounts of the calling institution, or shows one of its accounts.',
  params: { account: Type.Optional(accountId), auth, consistency },
  result: readBackAccounts,
  errors: ['RPC_FORBIDDEN', 'RPC_UNAUTHENTICATED', ...FRESHNESS_ERRORS],
  examples: [{
    name: 'one approved system', params: { auth: SAMPLE.auth },
    result: {
      protocol: 3, carriesOver: false, staged: [], more: false, asOf: SAMPLE_AS_OF,
      items: [{ account: SAMPLE.account, kind: 'service', suspended: false, enrolledAt: 17, standing: 'approved', until: SAMPLE_TIME_MS, signKeys: 1, newestKey: 18, nextApproval: 2 }],
    },
  }],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.identity.readBack(params.account, callerOf(context))
  },
})

export const identityMethods = [identityAccount, identityMembers, identityReadBack] as const
