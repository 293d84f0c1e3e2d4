/** A patient's emergency card, choices and contacts. */
import { isPatient, type Route } from '../app/router.ts'
import { menus } from '../text/staff-menus.ts'

export const routes: readonly Route[] = [
  {
    path: '/emergency',
    forWard: true,
    isFor: isPatient,
    menu: { label: menus.emergency, icon: 'emergency', order: 50 },
    load: () => import('./emergency.tsx'),
  },
  { path: '/emergency/card', forWard: true, isFor: isPatient, load: () => import('./card.tsx') },
  { path: '/emergency/contacts', isFor: isPatient, load: () => import('./contacts.tsx') },
  { path: '/emergency/helping', isFor: isPatient, load: () => import('./helping.tsx') },
  {
    path: '/helping',
    isFor: ({ wallet }) =>
      wallet.wards.list().length > 0 || wallet.relations.some(({ acting }) => acting),
    menu: { label: menus.helping, icon: 'heart', order: 800 },
    load: () => import('./helping.tsx'),
  },
]
