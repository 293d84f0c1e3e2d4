/** The core's part of `stele/portal`: the API that an institution serves beside its portal. */
export { callPortal, callPortalSigned, type PortalAddress } from '../gateway/call.ts'
export type {
  OwnDepartureNotice,
  HospitalContact,
  PortalInstitution,
  PortalSettings,
  SampleNode,
  SamplePerson,
} from '../gateway/settings.ts'
export { provenStanding, type Standing } from './standing.ts'
export type { Role } from '../../primitives/calls/attributes.ts'
export { errorCode } from '../../primitives/error.ts'
export { causeOf } from '../failed-call.ts'
export {
  cancelInvitation,
  createInvitation,
  listInvitations,
  previewInvitation,
  redeemInvitation,
  type Invitation,
  type InvitationPreview,
  type InvitationSecret,
  type InvitedPatient,
  type Invitee,
  type NewInvitation,
} from './invitations.ts'
export { parsePortalLink, portalLink, type PortalLink } from './links.ts'
export { qrBlocks } from './qr.ts'
export { attributeValues } from '../../primitives/calls/attributes.ts'
export { openGovernanceKey } from './governance-key.ts'
export * from './approvals.ts'
export * from './newcomers.ts'
export * from './officers-requests.ts'
export * from './recovery.ts'
export * from './locks.ts'
export * from './lock-history.ts'
export { parseWalletFile, sealWalletFile, type UnopenedWallet } from './wallet-files.ts'
export * from './clients.ts'
export {
  changeContacts,
  listHelpers,
  readHospitalFamily,
  awaitsConfirmation,
  readLockedHelpers,
  removeHelper,
  type Helper,
  type HelperTerms,
  type HospitalFamily,
} from './family/helpers.ts'
export * from './family/inviting.ts'
export * from './family/names.ts'
export * from './family/offering.ts'
export { hasOnlyKeys } from './family/only-keys.ts'
export type { HelperRole } from './family/terms.ts'
export * from './copies.ts'
export { isOfUnconfirmedOfficer } from '../../primitives/calls/explanations.ts'
export { COPY_PURPOSES, copyKindOf } from '../../primitives/calls/copies.ts'
export { spreadsheetLine } from '../audit/spreadsheet.ts'
export {
  forgetWard,
  syncWards,
  type Helped,
  type HelpedPerson,
  type WardLookup,
} from './family/wards.ts'
export * from './emergency-notes.ts'
export * from './feed.ts'
export { MEDICINES_CAUTION, SUMMARY_CAUTION } from '../emergency/caution.ts'
export * from '../health-links/index.ts'
export * from './finding/index.ts'
export * from './imports.ts'
export * from './mail-terms.ts'
export * from './mail.ts'
export * from './writing-terms.ts'
export * from './writing.ts'
export * from './outage-lookup.ts'
export { getOutageStatus } from '../outage/find.ts'
export * from './patient-lookup.ts'
export * from './patient-merges.ts'
export * from './erase-merged.ts'
export * from './proposals.ts'
export * from './purposes.ts'
export * from './staff.ts'
export * from './representatives.ts'
export { PERSON_KINDS } from '../../primitives/calls/persons.ts'
export { sharesConsents } from '../staff/people.ts'
export type { Specialty } from '../../primitives/calls/attributes.ts'
export { identityConflictOf } from '../emergency/identity-conflict.ts'
export * from './access-request-terms.ts'
export * from './access-requests.ts'
export * from './sharing/index.ts'
export * from '../paper/index.ts'
export * from '../apps/index.ts'
export * from '../features/index.ts'
export { MONITOR, NetworkMonitor, type NetworkView } from './network-monitor.ts'
export * from '../ledger/index.ts'
export { catchUpOwnIndex } from '../search/own-index.ts'
export { getBlockOutline, type TransactionOutline } from './block-outline.ts'
export { getUpkeep, type PackRisk, type Upkeep } from './upkeep.ts'
export { readAccountHistory } from './account-history.ts'
export type { StaffActNotice } from './staff-acts.ts'
export { noteTrailOpening } from '../audit/trail-opening.ts'
export { isOversight } from '../../primitives/calls/oversight.ts'
export { listOwnNotices, type OwnNotice } from './own-notices.ts'
export { lockBox, openBox } from './box.ts'
export { addNewestKey, removeOtherKeys, startRotation } from './key-rotation.ts'
export { getAccountRow } from '../actions/check-account.ts'
export { walletInForce } from './wallet-in-force.ts'
export { describeBrowser, mergeSignedIn, type SignedInDevice } from './signed-in.ts'
export { mergeWallets } from './merge-wallets.ts'
export { PASSPHRASE_COST, passphraseKey, type PassphraseCost } from './passphrase-key.ts'
export { newRecoveryCode, parseRecoveryCode } from './recovery-code.ts'
export {
  offerWallet,
  ownWalletCopy,
  putWalletCopy,
  recoverWallet,
  takeWallet,
  type CopyOwner,
  type WalletCopy,
} from './wallet-copies.ts'
export { watchNetwork, type NetworkState } from './network-watch.ts'
export { eraseConfirmed } from '../links/erase-confirmed.ts'
export { CARRYING_PROTOCOL } from '../../primitives/protocol.ts'
export { hasLinks } from '../links/has-links.ts'
export { explainErasures, type ExplainedErasure } from '../links/follow-ups.ts'
export { previewErasure, type ErasurePreview, type LinkedRecord } from '../links/preview-erasure.ts'
export {
  coverageOf,
  describeCoverage,
  describeStatement,
  KNOWN_TESTS,
  KNOWN_VACCINES,
  parseStatement,
  type Coverage,
} from './statement-words.ts'
export { listOpenings, saveOpening, sinceOf, type Opening } from '../news/openings.ts'
export { markPatients, type NewsStatus } from '../news/marks.ts'
export { listRecentCharts, type RecentChart } from '../news/recent.ts'
export type { SeenAccount } from '../news/seen.ts'
