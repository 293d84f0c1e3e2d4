/** The page on which officers approve requests. */
import type { Route } from '../app/router.ts'
import { deskRoleOf } from '../desk/roles.ts'
import { menus } from '../text/staff-menus.ts'

export const routes: readonly Route[] = [
  {
    path: '/approvals',
    isFor: (session) => deskRoleOf(session) !== undefined,
    menu: { label: menus.approvals, icon: 'check', order: 236 },
    guide: 'docs/staff/family.md#recover-a-lost-wallet',
    load: () => import('./approvals.tsx'),
  },
]
