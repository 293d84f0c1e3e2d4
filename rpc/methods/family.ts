/** Methods for guardians and representatives, and for the patients whom they act for. */
import { consistency, fresh, FRESHNESS_ERRORS } from '../consistency.ts'
import type { Caller, ReadBarrier } from '../ports.ts'
import { methodDefiner } from '../registry.ts'
import { SAMPLE, SAMPLE_AS_OF } from '../samples.ts'
import { accountId, auth } from '../schema.ts'
import { petitionList, wardList } from '../shapes/family.ts'
import type { PetitionList, WardList } from '../shapes/family.ts'
import { callerOf } from '../signed.ts'

export interface FamilyPort {
  petitions(subject: string, caller: Caller): Promise<PetitionList>
  wards(caller: Caller): Promise<WardList>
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

export const familyMethods = [petitions, wards] as const
