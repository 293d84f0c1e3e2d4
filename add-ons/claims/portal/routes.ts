/** Insurance claims: a patient's bills, and the claims of a provider or payer. */
import { isPatient, type Route } from '../../../portal/app/router.ts'
import { text } from '../../../portal/text/add-ons/claim-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/bills',
    isFor: isPatient,
    feature: 'claims',
    menu: { label: text.bills, icon: 'inbox', order: 54 },
    guide: 'docs/patients/add-ons.md',
    load: () => import('./bills.tsx'),
  },
  {
    path: '/claims',
    isFor: ({ staff }) => ['administrator', 'clerk', 'payer'].includes(staff?.role ?? ''),
    feature: 'claims',
    menu: { label: text.claims, icon: 'inbox', order: 270 },
    guide: 'docs/add-ons/claims.md',
    load: () => import('./staff.tsx'),
  },
]
