/** Tells a privacy officer which of the institution's own patients a review is about. */
import { Type } from 'typebox'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { patientDetails } from '../../core/merges.ts'
import { findPatientAccount } from '../../core/own-patients.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import { requireSteward } from '../../core/staff-methods.ts'

export function servePatientDetails(api: PortalApi, context: GatewayContext): void {
  api.signed(
    'patientDetails',
    Type.Object({ account: hex32 }, CLOSED),
    async ({ account }, signer) => {
      await requireSteward(context, signer)
      const isOwn = (await findPatientAccount(context.institution, account)) !== undefined
      return { patient: isOwn ? await patientDetails(context, account) : null }
    },
  )
}
