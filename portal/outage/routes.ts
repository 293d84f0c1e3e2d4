/** The privacy officer's screen for reading in an outage. */
import type { Route } from '../app/router.ts'
import { deskRoleOf } from '../desk/roles.ts'
import { menus } from '../text/staff-menus.ts'

export const routes: readonly Route[] = [
  {
    path: '/outage',
    isFor: (session) => deskRoleOf(session) === 'privacy-officer',
    menu: { label: menus.outage, icon: 'lock', order: 238 },
    guide: 'docs/staff/privacy-officer.md#when-the-network-is-down',
    load: () => import('./restrictions.tsx'),
  },
]
