/** The screens of the frame itself. */
import { isClinician } from '../clinician/roles.ts'
import type { Guide } from '../ui/guide-link.tsx'
import { isAnyone, type Route } from './router.ts'
import type { Session } from './session.ts'

/** Chooses the page that introduces all the screens of this kind of user. */
function findOverview(session: Session | undefined): Guide {
  if (!session?.staff) return 'docs/patients/README.md'
  if (session.staff.kind === 'researcher') return 'docs/researchers/README.md'
  return isClinician(session) ? 'docs/clinicians/portal.md' : 'docs/staff/portal.md'
}

export const routes: readonly Route[] = [
  {
    path: '/more',
    forWard: true,
    isFor: isAnyone,
    guide: findOverview,
    load: () => import('./more.tsx'),
  },
]
