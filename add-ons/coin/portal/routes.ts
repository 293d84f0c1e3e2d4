/** Coins: a patient's own, and those of the institution. */
import { isPatient, type Route } from '../../../portal/app/router.ts'
import { text } from '../../../portal/text/add-ons/coin-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/coins',
    isFor: isPatient,
    feature: 'coin',
    menu: { label: text.coins, icon: 'coin', order: 52 },
    guide: 'docs/patients/add-ons.md',
    load: () => import('./own.tsx'),
  },
  {
    path: '/fees',
    isFor: ({ staff }) => staff?.role === 'administrator' || staff?.role === 'clerk',
    feature: 'coin',
    menu: { label: text.coins, icon: 'coin', order: 260 },
    guide: 'docs/add-ons/coin.md',
    load: () => import('./staff.tsx'),
  },
]
