/** A patient's devices, and the alerts that reach a carer. */
import type { ProofKind } from '../../../portal/app/add-on.ts'
import { isPatient, type Route } from '../../../portal/app/router.ts'
import { text } from '../../../portal/text/add-ons/device-menu.ts'

export const routes: readonly Route[] = [
  {
    path: '/devices',
    isFor: isPatient,
    menu: { label: text.devices, icon: 'watch', order: 60 },
    guide: 'docs/patients/devices.md',
    load: () => import('./devices.tsx'),
  },
  {
    path: '/device-alerts',
    isFor: ({ staff }) =>
      staff?.kind === 'clinician' &&
      !['administrator', 'clerk', 'payer', 'privacy-officer'].includes(staff.role ?? 'clerk'),
    menu: { label: text.alerts, icon: 'pulse', order: 125 },
    guide: 'docs/add-ons/devices.md#alerts',
    load: () => import('./alerts.tsx'),
  },
]

export const proofKind: ProofKind = {
  pattern: /"sourceHash"/,
  check: async (network, json) => (await import('./proof.tsx')).checkPointProofs(network, json),
}
