/** The patient's first screen. */
import { isPatient, type Route } from '../app/router.ts'
import { menu } from '../text/patient-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/home',
    forWard: true,
    isFor: isPatient,
    menu: { label: menu.home, icon: 'home', order: 10 },
    guide: 'docs/patients/README.md',
    load: () => import('./home.tsx'),
  },
]
