/** A patient's records, and their erasure. */
import { isPatient, type Route } from '../app/router.ts'
import { text } from '../text/chart/chart-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/records',
    forWard: true,
    isFor: isPatient,
    menu: { label: text.records, icon: 'record', order: 20 },
    guide: 'docs/patients/README.md#home-and-records',
    load: () => import('./records.tsx'),
  },
  {
    path: '/records/one',
    forWard: true,
    isFor: isPatient,
    guide: 'docs/patients/README.md#home-and-records',
    load: () => import('./records.tsx'),
  },
  {
    path: '/erase',
    isFor: isPatient,
    menu: { label: text.erase, icon: 'trash', order: 70 },
    guide: 'docs/patients/erase.md',
    load: () => import('./erase.tsx'),
  },
]
