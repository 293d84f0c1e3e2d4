/** The tables of refusals that follow a patient to a new account. They are empty before protocol 5. */
import { carriedAs } from '../../primitives/calls/directives/directives.ts'
import { fixedBytes, type Infer } from '../../primitives/codec.ts'
import { defineTable, idPart, type Reader } from '../runtime/table.ts'
import type { ListedDirective } from './directives.ts'

const contract = 'consent'

/** consent id → how the institution carried its first version over. */
export const carried = defineTable({
  contract,
  name: 'carried',
  number: 15,
  key: [idPart],
  value: carriedAs,
})

/** (patient, keyed hash of a former refusal's id) → its copy. The row outlasts the copy's revocation. */
export const origins = defineTable({
  contract,
  name: 'origins',
  number: 16,
  key: [idPart, idPart],
  value: fixedBytes(32),
})

/** Undefined for a version that the patient or a representative has signed. */
export const howCarried = (
  reader: Reader,
  { id, version }: ListedDirective,
): Infer<typeof carriedAs> | undefined => (version === 1 ? reader.get(carried, id) : undefined)
