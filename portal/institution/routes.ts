/** The screens with which staff run their institution. */
import type { Role } from 'stele/portal'
import type { Route } from '../app/router.ts'
import type { Session } from '../app/session.ts'
import { menus } from '../text/staff-menus.ts'

const hasRole =
  (...roles: readonly Role[]) =>
  ({ staff }: Session): boolean =>
    roles.some((role) => role === staff?.role)

export const routes: readonly Route[] = [
  {
    path: '/invite',
    isFor: hasRole('administrator', 'clerk'),
    menu: { label: menus.invite, icon: 'invite', order: 200 },
    guide: 'docs/staff/portal.md#portal-accounts',
    load: () => import('./invite.tsx'),
  },
  {
    path: '/import',
    isFor: hasRole('administrator', 'clerk'),
    menu: { label: menus.import, icon: 'upload', order: 210 },
    guide: 'docs/staff/portal.md#import',
    load: () => import('./import.tsx'),
  },
  {
    path: '/merges',
    isFor: hasRole('administrator', 'clerk'),
    menu: { label: menus.merges, icon: 'people', order: 245 },
    guide: 'docs/staff/merging.md',
    load: () => import('./merges.tsx'),
  },
  {
    path: '/staff',
    isFor: hasRole('administrator'),
    menu: { label: menus.staff, icon: 'people', order: 220 },
    guide: 'docs/staff/portal.md#staff',
    load: () => import('./staff.tsx'),
  },
  {
    path: '/clients',
    isFor: hasRole('administrator'),
    menu: { label: menus.clients, icon: 'key', order: 248 },
    guide: 'docs/operators/clients.md',
    load: () => import('./clients.tsx'),
  },
  {
    path: '/reviews',
    isFor: (session) => session.staff?.kind === 'auditor' || hasRole('privacy-officer')(session),
    menu: { label: menus.reviews, icon: 'shield', order: 230 },
    guide: 'docs/staff/emergency.md',
    load: () => import('./reviews.tsx'),
  },
  {
    path: '/proposals',
    isFor: hasRole('administrator'),
    menu: { label: menus.proposals, icon: 'vote', order: 240 },
    guide: 'docs/staff/portal.md#proposals',
    load: () => import('./proposals.tsx'),
  },
]
