/** The screens for joining, recovery and the account. */
import { isAnyone, type Route } from '../app/router.ts'
import { text } from '../text/account.ts'
import { watchForLinks } from './link.ts'
import { currentVault } from './vault.ts'

watchForLinks()

const hasVault: Route['isFor'] = ({ sample }) => sample === undefined

export const routes: readonly Route[] = [
  { path: '/join', guide: 'docs/patients/join.md', load: () => import('./join.tsx') },
  {
    path: '/wallet-file',
    guide: 'docs/patients/join.md#wallet-files',
    load: () => import('./open-file.tsx'),
  },
  {
    path: '/device',
    guide: 'docs/patients/join.md#add-a-hospital-or-a-device',
    load: () => import('./new-device.tsx'),
  },
  {
    path: '/recover',
    guide: 'docs/patients/join.md#if-you-lose-something',
    load: () => import('./recover.tsx'),
  },
  {
    path: '/account/recovery',
    isFor: () => Boolean(currentVault()?.keyring.recoveries?.length),
    menu: { label: text.gettingBack, icon: 'key', order: 800 },
    guide: 'docs/patients/join.md#get-back-in',
    load: () => import('../recovery/status.tsx'),
  },
  {
    path: '/account',
    isFor: isAnyone,
    menu: { label: text.account, icon: 'person', order: 900 },
    guide: (session) =>
      session?.staff ? 'docs/staff/portal.md#your-account' : 'docs/patients/join.md',
    load: () => import('./account.tsx'),
  },
  {
    path: '/account/device',
    isFor: hasVault,
    guide: 'docs/patients/join.md#add-a-hospital-or-a-device',
    load: () => import('./add-device.tsx'),
  },
  {
    path: '/account/shut-out',
    isFor: hasVault,
    guide: 'docs/patients/join.md#shut-out-a-lost-device',
    load: () => import('./shut-out.tsx'),
  },
  {
    path: '/account/file',
    isFor: hasVault,
    guide: 'docs/patients/join.md#wallet-files',
    load: () => import('./save-file.tsx'),
  },
  {
    path: '/account/lock',
    isFor: hasVault,
    guide: 'docs/patients/join.md',
    load: () => import('./change-lock.tsx'),
  },
  {
    path: '/account/code',
    isFor: hasVault,
    guide: 'docs/patients/join.md#if-you-lose-something',
    load: () => import('./recovery-code.tsx'),
  },
]
