/** The state of the `claims` contract. Only institutions can have it proven. */
import { claimCorrectionRow } from '../../primitives/calls/claim-corrections.ts'
import { insuranceClaimRow } from '../../primitives/calls/claims.ts'
import { u32, u64 } from '../../primitives/codec.ts'
import { hash32 } from '../../primitives/ids.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'

const contract = 'claims'

export const claims = defineTable({
  contract,
  name: 'claims',
  number: 1,
  key: [idPart],
  value: insuranceClaimRow,
})

/** (provider, fingerprint) → the newest claim for these services. */
export const fingerprints = defineTable({
  contract,
  name: 'fingerprints',
  number: 2,
  key: [u32Part, idPart],
  value: hash32,
})

/** member → of how many claims it is the provider or the payer. */
export const memberCounts = defineTable({
  contract,
  name: 'memberCounts',
  number: 3,
  key: [u32Part],
  value: u32,
})

/** (member, number from 1) → claim. */
export const memberClaims = defineTable({
  contract,
  name: 'memberClaims',
  number: 4,
  key: [u32Part, u32Part],
  value: hash32,
})

/** (claim, party) → how many disputes the party has relayed. Only version 2 counts them. */
export const relayed = defineTable({
  contract,
  name: 'relayed',
  number: 5,
  key: [idPart, u32Part],
  value: u32,
})

/** claim → its links to other versions, and what a correction made of its money. From version 3. */
export const corrections = defineTable({
  contract,
  name: 'corrections',
  number: 6,
  key: [idPart],
  value: claimCorrectionRow,
})

/** (provider, payer) → the overpayments that the provider still owes. From version 3. */
export const debts = defineTable({
  contract,
  name: 'debts',
  number: 7,
  key: [u32Part, u32Part],
  value: u64,
})
