/** Opens a chart from Find a patient in one step, because its purpose is known already. */
import type { Purpose } from 'stele/portal'
import { navigate } from '../app/router.ts'
import { resetChart } from './open-chart.ts'
import type { PatientAccount } from './target.ts'

export function openFound(accounts: readonly PatientAccount[], purpose: Purpose): void {
  resetChart({ target: { accounts }, use: { purpose, reason: '' }, state: 'linked' })
  navigate('/find/chart')
}
