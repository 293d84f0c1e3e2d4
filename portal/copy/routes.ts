/** The patient's copy of all her records. */
import { isPatient, type Route } from '../app/router.ts'

export const routes: readonly Route[] = [
  {
    path: '/records/copy',
    isFor: isPatient,
    forWard: true,
    guide: 'docs/patients/copy.md',
    load: () => import('./own-copy.tsx'),
  },
]
