/** Checks what the signer of a request is to one of this institution's patients. */
import { oversees } from '../../../contracts/guardians/oversight.ts'
import { familyOf, isGuardian, mayRepresent } from '../../../contracts/guardians/read.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { closedAmong } from '../../core/contract-calls.ts'
import { findPatientAccount } from '../../core/own-patients.ts'
import { forbidden } from '../../core/refusal.ts'
import type { Signer } from '../../core/signatures.ts'

/** A representative is `restricted` if a refusal names him. */
export type Position = 'patient' | 'representative' | 'restricted' | 'contact' | 'none'

/** It sees every block that was committed before the call, so a dismissal counts at once. */
export async function findPosition(
  { institution, signal }: GatewayContext,
  { account }: Signer,
  patient: string,
): Promise<Position> {
  if ((await findPatientAccount(institution, patient)) === undefined) return 'none'
  if (toHex(account) === patient) return 'patient'
  const subject = fromHex(patient)
  const nowMs = BigInt(institution.client.nowMs())
  return remoteState(institution.client, 'linearizable', { signal }).read((reader): Position => {
    if (oversees(reader, subject, account, nowMs)) return 'representative'
    if (mayRepresent(reader, subject, account, nowMs)) return 'restricted'
    return isGuardian(familyOf(reader, subject), account) ? 'contact' : 'none'
  })
}

/** Returns the signer's account in hex. An account that only acts for others has no tag key. */
export async function requireOwnChart(context: GatewayContext, signer: Signer): Promise<string> {
  const patient = toHex(signer.account)
  const hasChart =
    signer.isOwn &&
    signer.kind === 'patient' &&
    (await context.institution.door.tagKey(signer.account)) !== undefined &&
    (await closedAmong(context, [patient])).size === 0
  if (!hasChart) throw forbidden('only a patient with a chart at this institution may do that')
  return patient
}
