/** The patient's audit trail. */
import { isPatient, type Route } from '../app/router.ts'
import { menu } from '../text/patient-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/activity',
    forWard: true,
    isFor: isPatient,
    menu: { label: menu.activity, icon: 'clock', order: 40 },
    guide: 'docs/patients/who-read.md',
    load: () => import('./activity.tsx'),
  },
  {
    path: '/activity/entry',
    forWard: true,
    isFor: isPatient,
    guide: 'docs/patients/who-read.md',
    load: () => import('./entry.tsx'),
  },
]
