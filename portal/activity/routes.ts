/** The patient's audit trail. */
import { isPatient, type Route } from '../app/router.ts'
import { menu } from '../text/patient-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/activity',
    isFor: isPatient,
    menu: { label: menu.activity, icon: 'clock', order: 40 },
    load: () => import('./activity.tsx'),
  },
  { path: '/activity/entry', isFor: isPatient, load: () => import('./entry.tsx') },
]
