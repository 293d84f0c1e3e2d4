/** Opens a chart that was found, or a recent one, in one step, because its purpose is known already. */
import type { Purpose } from 'stele/portal'
import { href, navigate } from '../app/router.ts'
import { resetChart } from './open-chart.ts'
import type { PatientAccount, RequestedPatient } from './target.ts'

export function openFound(
  accounts: readonly PatientAccount[],
  purpose: Purpose,
  link?: RequestedPatient['link'],
): void {
  resetChart({ target: { accounts, link }, use: { purpose, reason: '' }, state: 'linked' })
  // Back leads to the screen from which she came.
  navigate(location.hash === href('/patients') ? '/patients/chart' : '/find/chart')
}
