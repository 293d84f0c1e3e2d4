/** The screens of clinicians. A researcher gets only the search, and what it finds. */
import { isAnyone, type Route } from '../app/router.ts'
import { text } from '../text/chart/chart-menu.ts'
import { LINK_PATH, watchForChartLinks } from './arrived-link.ts'
import { isClinician, mayBreakGlass, maySearch, readsCharts } from './roles.ts'

watchForChartLinks()

export const routes: readonly Route[] = [
  {
    path: '/patients',
    isFor: readsCharts,
    menu: { label: text.patients, icon: 'people', order: 100 },
    guide: 'docs/clinicians/portal.md',
    load: () => import('./patients.tsx'),
  },
  {
    path: '/find',
    isFor: isClinician,
    menu: { label: text.find, icon: 'person', order: 110 },
    guide: 'docs/clinicians/portal.md#find-a-patient',
    load: () => import('./find.tsx'),
  },
  {
    path: '/search',
    isFor: maySearch,
    menu: { label: text.search, icon: 'search', order: 115 },
    guide: 'docs/clinicians/search.md',
    load: () => import('./search.tsx'),
  },
  {
    path: '/break-glass',
    isFor: mayBreakGlass,
    menu: { label: text.breakGlass, icon: 'emergency', order: 130 },
    guide: 'docs/clinicians/emergency.md',
    load: () => import('./break-glass.tsx'),
  },
  {
    path: '/patients/chart',
    isFor: readsCharts,
    guide: 'docs/clinicians/portal.md#the-chart',
    load: () => import('./chart.tsx'),
  },
  {
    path: '/find/chart',
    isFor: isClinician,
    guide: 'docs/clinicians/portal.md#the-chart',
    load: () => import('./chart.tsx'),
  },
  {
    path: '/search/chart',
    isFor: maySearch,
    guide: 'docs/clinicians/portal.md#the-chart',
    load: () => import('./chart.tsx'),
  },
  {
    path: '/break-glass/chart',
    isFor: isClinician,
    guide: 'docs/clinicians/emergency.md',
    load: () => import('./emergency-chart.tsx'),
  },
  {
    path: LINK_PATH,
    isFor: isClinician,
    guide: 'docs/clinicians/portal.md',
    load: () => import('./link.tsx'),
  },
  {
    path: LINK_PATH,
    forWard: true,
    isFor: isAnyone,
    guide: 'docs/clinicians/portal.md',
    load: () => import('./link-for-others.tsx'),
  },
]
