/** Requests for access: the clinician asks, and the patient answers. */
import { isPatient, type Route } from '../app/router.ts'
import { isClinician } from '../clinician/roles.ts'
import { menu } from '../text/patient-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/ask',
    isFor: isClinician,
    menu: { label: menu.ask, icon: 'invite', order: 120 },
    load: () => import('./ask.tsx'),
  },
  { path: '/home/requests', forWard: true, isFor: isPatient, load: () => import('./requests.tsx') },
]
