/** A patient's emergency card, choices and contacts. */
import { isPatient, type Route } from '../app/router.ts'
import { menus } from '../text/staff-menus.ts'

export const routes: readonly Route[] = [
  {
    path: '/emergency',
    forWard: true,
    isFor: isPatient,
    menu: { label: menus.emergency, icon: 'emergency', order: 50 },
    guide: 'docs/patients/emergency-and-family.md',
    load: () => import('./emergency.tsx'),
  },
  {
    path: '/emergency/event',
    forWard: true,
    isFor: isPatient,
    guide: 'docs/patients/emergency-and-family.md',
    load: () => import('./event.tsx'),
  },
  {
    path: '/emergency/card',
    forWard: true,
    isFor: isPatient,
    guide: 'docs/patients/emergency-and-family.md#your-emergency-card',
    load: () => import('./card.tsx'),
  },
  {
    path: '/emergency/contacts',
    isFor: isPatient,
    guide: 'docs/patients/emergency-and-family.md#emergency-contacts',
    load: () => import('./contacts.tsx'),
  },
  {
    path: '/emergency/helping',
    isFor: isPatient,
    guide: 'docs/patients/emergency-and-family.md#act-for-someone-else',
    load: () => import('./helping.tsx'),
  },
  {
    path: '/helping',
    isFor: ({ wallet }) =>
      wallet.wards.list().length > 0 || wallet.relations.some(({ acting }) => acting),
    menu: { label: menus.helping, icon: 'heart', order: 800 },
    guide: 'docs/patients/emergency-and-family.md#act-for-someone-else',
    load: () => import('./helping.tsx'),
  },
]
