/** Clinical trials: a patient's own, and those of a researcher's or clinician's institution. */
import { mayAskForAccess as hasClinicalRole } from 'stele/portal'
import { isPatient, type Route } from '../../../portal/app/router.ts'
import { text } from '../../../portal/text/add-ons/trial-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/trials',
    isFor: isPatient,
    menu: { label: text.trials, icon: 'pill', order: 46 },
    guide: 'docs/patients/add-ons.md',
    load: () => import('./own.tsx'),
  },
  {
    path: '/trial-reports',
    isFor: ({ staff }) =>
      staff !== undefined && (staff.role === 'researcher' || hasClinicalRole(staff)),
    isTranslated: true,
    menu: { label: text.trials, icon: 'pill', order: 175 },
    guide: 'docs/add-ons/trials.md#at-a-site-in-the-portal',
    load: () => import('./staff.tsx'),
  },
]
