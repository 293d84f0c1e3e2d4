/** The screen of the interface team and the records office. */
import type { Route } from '../app/router.ts'
import { menus } from '../text/staff-menus.ts'

export const routes: readonly Route[] = [
  {
    path: '/feed',
    isFor: ({ staff }) => staff?.role === 'administrator' || staff?.role === 'clerk',
    menu: { label: menus.feed, icon: 'inbox', order: 245 },
    guide: 'docs/staff/feed.md',
    load: () => import('./feed.tsx'),
  },
]
