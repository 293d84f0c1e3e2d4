/** Proofs about records: the patient makes one, and anyone checks it. */
import { isPatient, type Route } from '../../../portal/app/router.ts'
import { text } from '../../../portal/text/add-ons/proof-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/proofs',
    isFor: isPatient,
    feature: 'credentials',
    menu: { label: text.proofs, icon: 'check', order: 48 },
    guide: 'docs/patients/add-ons.md',
    load: () => import('./make.tsx'),
  },
  { path: '/check', guide: 'docs/add-ons/record-proofs.md', load: () => import('./check.tsx') },
]
