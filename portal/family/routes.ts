/** Who acts for the patient, and the link with which she invites a helper. */
import { isPatient, type Route } from '../app/router.ts'
import { menus } from '../text/staff-menus.ts'

export const routes: readonly Route[] = [
  {
    path: '/help',
    guide: 'docs/patients/emergency-and-family.md#emergency-contacts',
    load: () => import('./answer.tsx'),
  },
  {
    path: '/representatives',
    isFor: isPatient,
    menu: { label: menus.representatives, icon: 'people', order: 55 },
    guide: 'docs/patients/emergency-and-family.md#let-someone-act-for-you',
    load: () => import('./representatives.tsx'),
  },
]
