/** Who can read the patient's records, and the steps to share them. */
import { isPatient, type Route } from '../app/router.ts'
import { menu } from '../text/patient-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/sharing',
    forWard: true,
    isFor: (session) => isPatient(session) || session.suspendedRelations.length > 0,
    menu: { label: menu.sharing, icon: 'people', order: 30 },
    guide: 'docs/patients/share.md',
    load: () => import('./sharing.tsx'),
  },
  {
    path: '/sharing/new',
    forWard: true,
    isFor: isPatient,
    guide: 'docs/patients/share.md',
    load: () => import('./steps.tsx'),
  },
  {
    path: '/sharing/refuse',
    forWard: true,
    isFor: isPatient,
    guide: 'docs/patients/share.md#refuse-a-person',
    load: () => import('./refuse.tsx'),
  },
]
