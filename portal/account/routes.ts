/** The screens for joining, recovery and the account. */
import { isAnyone, type Route } from '../app/router.ts'
import { text } from '../text/account.ts'
import { watchForLinks } from './link.ts'
import { currentVault } from './vault.ts'

watchForLinks()

const hasVault: Route['isFor'] = ({ sample }) => sample === undefined

export const routes: readonly Route[] = [
  { path: '/join', load: () => import('./join.tsx') },
  { path: '/wallet-file', load: () => import('./open-file.tsx') },
  { path: '/device', load: () => import('./new-device.tsx') },
  { path: '/recover', load: () => import('./recover.tsx') },
  {
    path: '/account/recovery',
    isFor: () => Boolean(currentVault()?.keyring.recoveries?.length),
    menu: { label: text.gettingBack, icon: 'key', order: 800 },
    load: () => import('../recovery/status.tsx'),
  },
  {
    path: '/account',
    isFor: isAnyone,
    menu: { label: text.account, icon: 'person', order: 900 },
    load: () => import('./account.tsx'),
  },
  { path: '/account/device', isFor: hasVault, load: () => import('./add-device.tsx') },
  { path: '/account/shut-out', isFor: hasVault, load: () => import('./shut-out.tsx') },
  { path: '/account/file', isFor: hasVault, load: () => import('./save-file.tsx') },
  { path: '/account/lock', isFor: hasVault, load: () => import('./change-lock.tsx') },
  { path: '/account/code', isFor: hasVault, load: () => import('./recovery-code.tsx') },
]
