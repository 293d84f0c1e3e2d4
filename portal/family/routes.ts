/** Who acts for the patient, and the link with which she invites a helper. */
import { isPatient, type Route } from '../app/router.ts'
import { menus } from '../text/staff-menus.ts'

export const routes: readonly Route[] = [
  { path: '/help', load: () => import('./answer.tsx') },
  {
    path: '/representatives',
    isFor: isPatient,
    menu: { label: menus.representatives, icon: 'people', order: 55 },
    load: () => import('./representatives.tsx'),
  },
]
