/** Drug tracing: a patient's medicines, and the staff's pharmacy, packs, stock and recalls. */
import { hasDrugRole } from 'stele/portal'
import { isPatient, type Route } from '../../../portal/app/router.ts'
import { text } from '../../../portal/text/add-ons/drug-menu.ts'
import type { PortalAddOn } from '../../../portal/app/add-on.ts'

export const routes: readonly Route[] = [
  {
    path: '/medicines',
    isFor: isPatient,
    feature: 'drugs',
    menu: { label: text.medicines, icon: 'pill', order: 56 },
    guide: 'docs/patients/add-ons.md',
    load: () => import('./own.tsx'),
  },
  {
    path: '/pharmacy',
    isFor: ({ staff }) => hasDrugRole('handle', staff?.role),
    isTranslated: true,
    feature: 'drugs',
    menu: { label: text.pharmacy, icon: 'inbox', order: 279 },
    guide: 'docs/add-ons/drugs.md#receive-unpack-and-dispense',
    load: () => import('./pharmacy/pharmacy.tsx'),
  },
  {
    path: '/drugs',
    isFor: ({ staff }) => hasDrugRole('handle', staff?.role),
    feature: 'drugs',
    menu: { label: text.drugs, icon: 'pill', order: 280 },
    guide: 'docs/add-ons/drugs.md',
    load: () => import('./staff.tsx'),
  },
]

export const loadWarnings: NonNullable<PortalAddOn['loadWarnings']> = async (network, session) =>
  (await import('./recalls.ts')).loadRecallWarnings(network, session)
