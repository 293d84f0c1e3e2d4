/** The state of the network. It needs no session, unless every node demands its token. */
import type { Route } from '../app/router.ts'
import { menus } from '../text/staff-menus.ts'

const screen: Route = {
  path: '/network',
  guide: 'docs/staff/portal.md#network',
  load: () => import('./network.tsx'),
}

export const routes: readonly Route[] = [
  {
    ...screen,
    isFor: ({ staff }) => staff !== undefined,
    menu: { label: menus.network, icon: 'server', order: 300 },
  },
  screen,
]
