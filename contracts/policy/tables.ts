/** The tables of the `policy` contract. */
import { certifiedRow, policyProposalRow, policyVersionRow } from '../../primitives/calls/policy.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'

const contract = 'policy'

/** Single leaf: the policy in force, so that a decision needs one read. Absent for the default. */
export const current = defineTable({
  contract,
  name: 'current',
  number: 1,
  key: [],
  value: policyVersionRow,
})

/** Version → the policy. Never deleted, because explanations cite old versions. */
export const versions = defineTable({
  contract,
  name: 'versions',
  number: 2,
  key: [u32Part],
  value: policyVersionRow,
})

/** Account → the declared attributes that its institution has certified. */
export const certified = defineTable({
  contract,
  name: 'certified',
  number: 3,
  key: [idPart],
  value: certifiedRow,
})

/** Member → its latest proposal. One row each, so that no member can block the others. */
export const proposals = defineTable({
  contract,
  name: 'proposals',
  number: 4,
  key: [u32Part],
  value: policyProposalRow,
})
