/** The state of the `guardians` contract. */
import { familyRow, petitionRow } from '../../primitives/calls/guardians.ts'
import { keyChangeRow } from '../../primitives/calls/key-changes.ts'
import { u64 } from '../../primitives/codec.ts'
import { defineTable, idPart } from '../runtime/table.ts'

/** patient → guardians, representatives and what is in progress. */
export const families = defineTable({
  contract: 'guardians',
  name: 'families',
  number: 1,
  key: [idPart],
  value: familyRow,
})

/** transaction → petition. */
export const petitions = defineTable({
  contract: 'guardians',
  name: 'petitions',
  number: 2,
  key: [idPart],
  value: petitionRow,
})

/** account → the last time that it lost a key. */
export const keyChanges = defineTable({
  contract: 'guardians',
  name: 'keyChanges',
  number: 3,
  key: [idPart],
  value: keyChangeRow,
})

/** (petition, approver) → the height of the approval. Approvals under protocol 2 have none. */
export const approvalHeights = defineTable({
  contract: 'guardians',
  name: 'approvalHeights',
  number: 4,
  key: [idPart, idPart],
  value: u64,
})
