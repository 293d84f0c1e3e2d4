/** Why a request is outside what a hospital may read in an outage. */
import { SteleError } from '../../../primitives/error.ts'

const REASONS = {
  healthy: 'the network works, so read as usual',
  off: 'this hospital has not turned on reading in an outage',
  expired: 'reading has ended 72 hours after the outage began; the governance key can renew it',
  removed: 'this node has been removed from the network',
  unavailable: "this hospital's custodian or node cannot serve the read; see their logs",
  'other-chart': 'only the charts that this hospital keeps open in an outage',
  'other-reader': "only this hospital's read-back systems and break-glass read in an outage",
  unsigned: 'the reader has not signed this request just now, with a key that is final',
  ineligible: 'this account may not break the glass',
  restricted: 'a privacy officer has barred this reader',
  closed: 'a record was closed during the read; read again',
  busy: 'too many reads are waiting; read again',
} as const

export type Reason = keyof typeof REASONS

export const readRefused = (reason: Reason, details: { result?: string } = {}): SteleError =>
  new SteleError({
    code: 'OUTAGE_READ_REFUSED',
    message: REASONS[reason],
    details: { reason, ...details },
  })
