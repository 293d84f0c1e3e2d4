/** Methods for guardians and representatives, and for the patients whom they act for. */
import { Type } from 'typebox'
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF } from '../samples.ts'
import { accountId, auth, hash, hexBytes, hexUpTo, memberNumber } from '../schema.ts'
import {
  inheritedAppointments,
  petitionList,
  tagKeyAnswer,
  tagKeyRequests,
  tagKeyTaken,
  wardList,
} from '../shapes/family.ts'
import type {
  InheritedAppointments,
  PetitionList,
  TagKeyAnswer,
  TagKeyRequests,
  TagKeyTaken,
  WardList,
} from '../shapes/family.ts'
import { callerOf } from '../signed.ts'

export interface InheritedQuery {
  readonly departed: number
  readonly withEnded?: boolean | undefined
  readonly after?: string | undefined
}

export interface FamilyPort {
  petitions(subject: string, caller: Caller): Promise<PetitionList>
  wards(caller: Caller): Promise<WardList>
  inherited(query: InheritedQuery, caller: Caller): Promise<InheritedAppointments>
  tagKey(subject: string, sealKey: string, caller: Caller): Promise<TagKeyAnswer>
  tagKeyRequests(caller: Caller): Promise<TagKeyRequests>
  tagKeyAnswer(delivery: string, caller: Caller): Promise<TagKeyTaken>
}

export interface FamilyPorts {
  readonly family: FamilyPort
  readonly reads: ReadBarrier
}

const defineMethod = methodDefiner<FamilyPorts>()

const petitions = defineMethod({
  name: 'family_petitions',
  summary: "Lists the petitions for access to a patient's account, or for its keys.",
  description:
    "For the patient, even if suspended, for the patient's guardians and representatives, and for the officers and auditors of the patient's institution. Returns the newest 16 open petitions and the newest 4 closed ones. `getFamily` asks every node, and proves each petition.",
  params: { subject: accountId, auth, consistency },
  result: petitionList,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_NOT_FOUND', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'one petition',
      params: { subject: SAMPLE.patient, auth: SAMPLE.auth },
      result: { items: [SAMPLE.consent], asOf: SAMPLE_AS_OF },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.family.petitions(params.subject, callerOf(context))
  },
})

const wards = defineMethod({
  name: 'family_wards',
  summary: 'Lists the patient accounts of which the caller is a guardian or representative now.',
  description: 'Returns at most 256. `listWards` proves each.',
  params: { auth, consistency },
  result: wardList,
  errors: ['RPC_UNAUTHENTICATED', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'one patient',
      params: { auth: SAMPLE.auth },
      result: { items: [SAMPLE.patient], asOf: SAMPLE_AS_OF },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.family.wards(callerOf(context))
  },
})

const inherited = defineMethod({
  name: 'family_inherited',
  summary: "Lists the appointments that a departed member's staff made, and that are in force.",
  description:
    "For the institution that now keeps that member's charts, which may also name itself. A page can be empty although more follow.",
  params: {
    departed: memberNumber,
    withEnded: Type.Optional(Type.Boolean({ description: 'also list those that have ended' })),
    after: Type.Optional(hexBytes(14, '`next` of the previous response')),
    auth,
    consistency,
  },
  result: inheritedAppointments,
  errors: [
    'RPC_UNAUTHENTICATED',
    'RPC_FORBIDDEN',
    'TRAIL_ARCHIVE_UNREADABLE',
    'VAULT_UNAVAILABLE',
    ...FRESHNESS_ERRORS,
  ],
  examples: [
    { name: 'none', params: { departed: 3, auth: SAMPLE.auth }, result: { items: [], next: null } },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.family.inherited(params, callerOf(context))
  },
})

const tagKey = defineMethod({
  name: 'family_tagKey',
  summary: "Asks the custodian for a patient's tag key.",
  description:
    'For the patient and their representatives. Repeat the call until the answer is there. `fetchTagKey` does so, and verifies it.',
  params: { subject: accountId, sealKey: hash('a seal key of the caller'), auth, consistency },
  result: tagKeyAnswer,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_NOT_FOUND', 'UPGRADE_VOTE_MISSING', ...FRESHNESS_ERRORS],
  examples: [
    {
      name: 'the first call',
      params: { subject: SAMPLE.patient, sealKey: SAMPLE.block, auth: SAMPLE.auth },
      result: { delivery: null },
    },
  ],
  access: 'signed',
  rateClass: 'read',
  handle: async (ports, params, context) => {
    await fresh(ports, params.consistency, context)
    return ports.family.tagKey(params.subject, params.sealKey, callerOf(context))
  },
})

const requests = defineMethod({
  name: 'family_tagKeyRequests',
  summary: 'Lists the unanswered requests for tag keys.',
  description:
    'For the custodian of the institution that runs this node. Any other caller gets an empty list.',
  params: { auth },
  result: tagKeyRequests,
  errors: ['RPC_UNAUTHENTICATED', 'UPGRADE_VOTE_MISSING'],
  examples: [{ name: 'none', params: { auth: SAMPLE.auth }, result: { items: [] } }],
  access: 'signed',
  rateClass: 'read',
  handle: (ports, _, context) => ports.family.tagKeyRequests(callerOf(context)),
})

const answer = defineMethod({
  name: 'family_tagKeyAnswer',
  summary: 'Answers a request for a tag key.',
  description: 'For the custodian of the institution that runs this node.',
  params: { delivery: hexUpTo(512, 'the signed and sealed key'), auth },
  result: tagKeyTaken,
  errors: ['RPC_UNAUTHENTICATED', 'RPC_FORBIDDEN'],
  examples: [
    {
      name: 'in time',
      params: { delivery: SAMPLE.bytes, auth: SAMPLE.auth },
      result: { taken: true },
    },
  ],
  access: 'signed',
  rateClass: 'write',
  handle: (ports, { delivery }, context) => ports.family.tagKeyAnswer(delivery, callerOf(context)),
})

export const familyMethods = [petitions, wards, inherited, tagKey, requests, answer] as const
