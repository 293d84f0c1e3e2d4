/** The page on which staff find a patient and act at her request. */
import type { Route } from '../app/router.ts'
import { menus } from '../text/staff-menus.ts'
import { deskRoleOf } from './roles.ts'

export const routes: readonly Route[] = [
  {
    path: '/desk',
    isFor: (session) => deskRoleOf(session) !== undefined,
    menu: { label: menus.desk, icon: 'search', order: 235 },
    guide: 'docs/staff/privacy-officer.md',
    load: () => import('./desk.tsx'),
  },
]
