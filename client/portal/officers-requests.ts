/** Finds the officers' open requests in a contact's notices. */
import { equalBytes } from '../../primitives/bytes.ts'
import { nextSteps } from '../notices/next-steps.ts'
import type { Notice } from '../notices/notice.ts'

export interface OfficersRequest {
  readonly petition: Uint8Array
  readonly subject: Uint8Array
}

/** `notices` are those of one account, oldest first. A request is open while the patient could veto it. */
export function findOfficersRequests(notices: readonly Notice[], nowMs: number): OfficersRequest[] {
  const asPatients = notices
    .filter(({ account, subject }) => !equalBytes(account, subject))
    .map((notice) => ({ ...notice, account: notice.subject }))
  return [...nextSteps(asPatients, nowMs).keys()].flatMap(({ kind, event, subject }) =>
    (kind === 'guardians.approved' || kind === 'guardians.nominated') && event.by === 'officers'
      ? [{ petition: event.petition, subject }]
      : [],
  )
}
