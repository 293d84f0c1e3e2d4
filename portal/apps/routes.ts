/** Where a SMART application sends a person for her approval. */
import { isAnyone, type Route } from '../app/router.ts'

export const routes: readonly Route[] = [
  {
    path: '/connect',
    isFor: isAnyone,
    guide: (session) => (session?.staff ? 'docs/staff/apps.md' : 'docs/patients/apps.md'),
    load: () => import('./connect.tsx'),
  },
]
