/** Proofs about records: the patient makes one, and anyone checks it. */
import { isPatient, type Route } from '../../../portal/app/router.ts'
import { text } from '../../../portal/text/add-ons/proof-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/proofs',
    isFor: isPatient,
    feature: 'credentials',
    menu: { label: text.proofs, icon: 'check', order: 48 },
    load: () => import('./make.tsx'),
  },
  { path: '/check', load: () => import('./check.tsx') },
]
