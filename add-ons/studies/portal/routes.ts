/** Studies, for patients, researchers and stewards. */
import { isPatient, type Route } from '../../../portal/app/router.ts'
import type { Session } from '../../../portal/app/session.ts'
import { menus } from '../../../portal/text/add-ons/study-menus.ts'

const isResearcher = ({ staff }: Session): boolean =>
  staff?.role === 'researcher' || staff?.role === 'public-health-officer'

const isSteward = ({ staff }: Session): boolean =>
  staff?.kind === 'auditor' || staff?.role === 'privacy-officer' || staff?.role === 'administrator'

export const routes: readonly Route[] = [
  {
    path: '/research',
    isFor: isPatient,
    menu: { label: menus.research, icon: 'flask', order: 45 },
    guide: 'docs/patients/share.md#take-part-in-research',
    load: () => import('./research.tsx'),
  },
  {
    path: '/studies',
    isFor: isResearcher,
    menu: { label: menus.studies, icon: 'flask', order: 150 },
    guide: 'docs/researchers/studies.md',
    load: () => import('./studies.tsx'),
  },
  {
    path: '/catalogue',
    isFor: isResearcher,
    menu: { label: menus.catalogue, icon: 'record', order: 155 },
    guide: 'docs/researchers/studies.md',
    load: () => import('./catalogue.tsx'),
  },
  {
    path: '/study-approvals',
    isFor: isSteward,
    menu: { label: menus.approvals, icon: 'flask', order: 235 },
    guide: 'docs/researchers/studies.md',
    load: () => import('./approvals.tsx'),
  },
]
