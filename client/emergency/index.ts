/** The entry `stele/emergency`: break-glass, the card and notices, so that other apps stay smaller. */
import '../../primitives/platform/require-node.ts'

export * from '../actions/emergency/break-glass.ts'
export * from '../actions/emergency/emergency-choices.ts'
export * from '../actions/emergency/emergency-reviews.ts'
export * from '../actions/emergency/past-reviews.ts'
export * from '../actions/family/notices.ts'
export type { NoticeStep } from '../notices/next-steps.ts'
export type { Notice, NoticeEvent } from '../notices/notice.ts'
export { CARD_WARNING, emergencyCardBlocks, emergencyCardSvg } from './card-image.ts'
export {
  CARD_ACCOUNTS_MAX,
  emergencyCardText,
  parseEmergencyCard,
  type EmergencyCard,
} from './card.ts'
export { EMERGENCY_CAUTION, HISTORY_CAUTION, outageCaution } from './caution.ts'
export type { IdentityConflict } from './identity-conflict.ts'
export { getEmergencyKeeper } from './keeper.ts'
export { emergencyRequestFilter } from './requests.ts'
