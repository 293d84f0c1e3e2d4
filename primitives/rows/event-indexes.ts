/**
 * The indexes that contracts fill from their events, with the first byte of their database keys.
 *
 * A row's key is owner ‖ height ‖ position ‖ ordinal, and the owner has one fixed length in each
 * index. Snapshots carry these rows in the order of this table, because the state alone cannot
 * rebuild them. Add a new index at the end, with a byte above all those in `KEYSPACE`
 * (state/db/keyspace.ts). A byte is never reused.
 */
export const EVENT_INDEXES = {
  /** subject account (32) → encoded decision event. */
  auditBySubject: 0x14,
  /** requester account (32) → encoded decision event. */
  auditByRequester: 0x15,
  /** record id (32) → version (4). */
  recordVersion: 0x16,
  /** consent id (32) → transaction id (32) of each change. */
  consentChange: 0x18,
  /** custodian member (4) → encoded decision event of each permit on a record that it keeps. */
  permitByCustodian: 0x1a,
  /** request (32) → encoded `opened` event: the packed entries that its decision opened. */
  openedByRequest: 0x1d,
  /** request (32) → encoded explanation of its decision. */
  explanationByRequest: 0x1e,
  /** account (32) → encoded notice. An institution's account lists those for its privacy officers. */
  noticeByAccount: 0x1f,
  /** custodian member (4) → each decision on one of its patients, and each break-glass, in short. */
  activityByCustodian: 0x20,
  /** member (4) → encoded `searched` event of each search by its accounts or of its index. */
  searchByMember: 0x21,
  /** request (32) → encoded `outageMark`, for a read that was made during an outage. */
  outageByRequest: 0x27,
} as const

export type EventIndex = keyof typeof EVENT_INDEXES
