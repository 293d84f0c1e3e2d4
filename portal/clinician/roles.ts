/** Who gets the clinician's screens. The ledger decides what they may read. */
import type { Session } from '../app/session.ts'

const OFFICE: readonly (string | undefined)[] = [
  'administrator',
  'clerk',
  'payer',
  'privacy-officer',
]

export const maySearch = ({ staff }: Session): boolean =>
  (staff?.kind === 'clinician' || staff?.kind === 'researcher') && !OFFICE.includes(staff.role)

export const isClinician = (session: Session): boolean =>
  maySearch(session) && session.staff?.kind === 'clinician' && session.staff.role !== 'researcher'
