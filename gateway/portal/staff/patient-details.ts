/** Tells staff who the institution's own patients are, by account, name or number. */
import { Type } from 'typebox'
import type { PortalApi } from '../../core/api.ts'
import type { GatewayContext } from '../../core/context.ts'
import { patientDetails } from '../../core/merges.ts'
import { OutageReading } from '../../core/outage-reading.ts'
import { findPatientAccount } from '../../core/own-patients.ts'
import { CLOSED, hex32 } from '../../core/schemas.ts'
import { requireRole } from '../../core/signatures.ts'
import { isPrivacyOfficer, RECORDS_OFFICE, requireSteward } from '../../core/staff-methods.ts'
import { lookUpPatients } from './patient-lookup.ts'

const search = Type.Object({ text: Type.String({ maxLength: 256 }) }, CLOSED)

export function servePatientDetails(api: PortalApi, context: GatewayContext): void {
  // In an outage, a privacy officer must find the patient whose chart she is asked to close.
  api.signed(
    'lookUpPatients',
    search,
    ({ text }, signer) =>
      context.service(OutageReading).during(async (now) => {
        if (!(await isPrivacyOfficer(now, signer)))
          requireRole(signer, ['privacy-officer', ...RECORDS_OFFICE])
        return lookUpPatients(now.institution, text)
      }),
    { servesOutage: true },
  )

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
