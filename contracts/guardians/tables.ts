/** The state of the `guardians` contract. */
import { familyRow, petitionRow } from '../../primitives/calls/guardians.ts'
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
