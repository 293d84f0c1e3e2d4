/** The summary for a doctor outside the network. Sharing leads to it. */
import { isPatient, type Route } from '../app/router.ts'

export const routes: readonly Route[] = [
  {
    path: '/sharing/summary',
    isFor: isPatient,
    guide: 'docs/patients/any-doctor.md',
    load: () => import('./give.tsx'),
  },
]
