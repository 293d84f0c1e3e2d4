/**
 * The public actions of the SDK. Each value exported here is a function whose first parameter is the
 * client. `stele` exports it, and `steleActions` binds it.
 */
export * from './check-account.ts'
export * from './audit/describe-audit.ts'
export * from './consent-everywhere.ts'
export * from './consent-names.ts'
export * from './directives.ts'
export * from './audit/export-audit.ts'
export * from './find-institutions.ts'
export * from './get-cluster-status.ts'
export * from './staff/get-directories.ts'
export * from './get-head.ts'
export * from './identity.ts'
export * from './on-demand.ts'
export * from './patient-consents.ts'
export * from './read-chart.ts'
export * from './request-chart.ts'
export * from './search.ts'
export * from './get-chart-log.ts'
export * from './watch-chart.ts'

// These files also export names that are internal to Stele, so their actions are listed.
export { amendConsent, grantConsent, listConsents, revokeConsent } from './consent.ts'
export { getStateProof } from './get-state-proof.ts'
export { listAudit, verifyAuditEntry } from './list-audit.ts'
export { listRecordHistory, listRecords } from './list-records.ts'
export { readPermitted, readRecord } from './read-record.ts'
export { requestAccess } from './request-access.ts'
export { cancelTransaction, sendRawTransaction, sendTransaction } from './send-transaction.ts'
export { sendAndWait, waitForReceipt } from './wait-for-receipt.ts'
export { watchAudit, watchHeaders, watchStatus } from './watch.ts'
