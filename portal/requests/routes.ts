/** Requests for access: the clinician asks, and the patient answers. */
import { isPatient, type Route } from '../app/router.ts'
import { isClinician } from '../clinician/roles.ts'
import { menu } from '../text/patient-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/ask',
    isFor: isClinician,
    menu: { label: menu.ask, icon: 'invite', order: 120 },
    guide: 'docs/clinicians/portal.md#ask-for-access',
    load: () => import('./ask.tsx'),
  },
  {
    path: '/home/requests',
    forWard: true,
    isFor: isPatient,
    guide: 'docs/patients/share.md#when-someone-asks',
    load: () => import('./requests.tsx'),
  },
]
