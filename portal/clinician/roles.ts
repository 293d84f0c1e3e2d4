/** Who gets the clinician's screens, by what the policy allowed them at sign-in. */
import { mayAskForAccess as hasClinicalRole, purposeCovers } from 'stele/portal'
import { SHARING_PURPOSES, type Purpose } from 'stele/portal'
import type { Session } from '../app/session.ts'

/** If the policy could not be asked, the menu hides nothing. Each screen asks again. */
const mayReadFor = ({ purposes }: Session, wanted: Purpose): boolean =>
  purposes?.some((each) => purposeCovers(wanted, each)) ?? true

/** A clinician whom the policy refuses keeps the screens, which then say why. */
export const isClinician = (session: Session): boolean =>
  session.staff?.kind === 'clinician' &&
  (hasClinicalRole(session.staff) || mayReadFor(session, 'TREAT'))

export const readsCharts = (session: Session): boolean =>
  session.staff?.kind === 'clinician' &&
  (isClinician(session) || SHARING_PURPOSES.some((each) => mayReadFor(session, each)))

export const maySearch = (session: Session): boolean =>
  readsCharts(session) || session.staff?.kind === 'researcher'

export const mayBreakGlass = (session: Session): boolean =>
  isClinician(session) && mayReadFor(session, 'BTG')
