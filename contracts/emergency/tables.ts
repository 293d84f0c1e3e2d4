/** The state of the `emergency` contract. */
import { EMERGENCY_LIMITS, emergencyRow } from '../../primitives/calls/emergency.ts'
import type { Emergency } from '../../primitives/calls/emergency.ts'
import { outageSwitch } from '../../primitives/calls/outages.ts'
import { array, fixedBytes, struct, u64 } from '../../primitives/codec.ts'
import { defineTable, idPart, u32Part } from '../runtime/table.ts'
import type { Reader } from '../runtime/table.ts'

const contract = 'emergency'
const id = fixedBytes(32)

/** transaction → emergency. */
export const emergencies = defineTable({
  contract,
  name: 'emergencies',
  number: 1,
  key: [idPart],
  value: emergencyRow,
})

/** (clinician, patient) → the newest emergency. */
export const newest = defineTable({
  contract,
  name: 'newest',
  number: 2,
  key: [idPart, idPart],
  value: id,
})

/** clinician → the emergencies that have no review yet, oldest first. */
export const unreviewed = defineTable({
  contract,
  name: 'unreviewed',
  number: 3,
  key: [idPart],
  value: array(struct({ emergency: id, dueMs: u64 }), { max: EMERGENCY_LIMITS.unreviewedMax }),
})

/** (clinician, patient) → the block time until which a review bars the clinician. */
export const bars = defineTable({
  contract,
  name: 'bars',
  number: 4,
  key: [idPart, idPart],
  value: u64,
})

/** member → whether it reads its own charts in an outage. */
export const outageSwitches = defineTable({
  contract,
  name: 'outageSwitches',
  number: 7,
  key: [u32Part],
  value: outageSwitch,
})

/** The emergency under which the clinician can read the patient's chart at this time. */
export function openEmergency(
  reader: Reader,
  clinician: Uint8Array,
  subject: Uint8Array,
  timeMs: bigint,
): (Emergency & { readonly id: Uint8Array }) | undefined {
  const found = reader.get(newest, clinician, subject)
  const row = found && reader.get(emergencies, found)
  return row !== undefined && timeMs < row.until ? { ...row, id: found! } : undefined
}
