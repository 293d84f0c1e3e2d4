/** Which staff get the screens for documents and reports. */
import { mayAskForAccess as treatsPatients } from 'stele/portal'
import type { Session } from '../app/session.ts'

export const writesNotes = ({ staff }: Session): boolean => !!staff && treatsPatients(staff)

export const isOffice = ({ staff }: Session): boolean =>
  staff?.role === 'clerk' || staff?.role === 'administrator'

export const readsReports = (session: Session): boolean =>
  isOffice(session) ||
  session.staff?.kind === 'auditor' ||
  session.staff?.role === 'privacy-officer'
