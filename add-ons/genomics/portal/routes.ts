/** A patient's limits on research with their genome. */
import { isPatient, type Route } from '../../../portal/app/router.ts'
import { menu } from '../../../portal/text/patient-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/genome',
    isFor: isPatient,
    menu: { label: menu.genome, icon: 'genome', order: 47 },
    guide: 'docs/patients/add-ons.md',
    load: () => import('./genome.tsx'),
  },
]
