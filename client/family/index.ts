/** The entry `stele/family`: guardians, representatives and recovery, so that other apps stay smaller. */
import '../../primitives/platform/require-node.ts'

export * from '../actions/family/family-everywhere.ts'
export * from '../actions/fetch-tag-key.ts'
export * from '../actions/family/finish-recovery.ts'
export * from '../actions/family/get-family.ts'
export * from '../actions/family/guardians.ts'
export * from '../actions/family/key-review.ts'
export * from '../actions/family/list-wallet-wards.ts'
export * from '../actions/family/overrule-veto.ts'
export * from '../actions/family/petitions.ts'
export * from '../actions/family/staff-appointments.ts'
export type { AppointmentLevel } from '../../primitives/calls/guardians.ts'
export { fingerprintOf, parseFingerprint, publicKeysOf, type PublicKeys } from './fingerprint.ts'
export {
  createKeyRequest,
  formatKeyRequest,
  parseKeyRequest,
  type RequestedKeys,
} from './key-request.ts'
