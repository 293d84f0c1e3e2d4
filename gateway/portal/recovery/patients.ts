/** Finds the accounts that can be recovered, and makes the request for one. */
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { hasSameName, recordNumbers } from '../../../custodian-api/patients/patient-matching.ts'
import { readShownIdentity } from '../../../institution/identity/name-in-use.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { closedAmong } from '../../core/contract-calls.ts'
import { findPatientAccount } from '../../core/own-patients.ts'
import { Refusal } from '../../core/refusal.ts'
import type { RecoveryTerms } from '../../../client/portal/recovery.ts'
import type { NewRequest } from '../approvals/approval-kind.ts'
import { Approvals } from '../approvals/approvals.ts'

const NUMBERS_SHOWN = 3

/** Whether the account is that of a patient of this institution who has joined and is not erased. */
async function hasJoined(context: GatewayContext, patient: string): Promise<boolean> {
  const found = await findPatientAccount(context.institution, patient)
  return found?.hasWallet === true && (await closedAmong(context, [patient])).size === 0
}

export async function requireJoined(context: GatewayContext, patient: string): Promise<void> {
  if (!(await hasJoined(context, patient)))
    throw new Refusal(404, 'INVITATION_NOT_PATIENT', 'no such patient has joined this institution')
}

/** Lists the living patients who have joined, with this birth date and one of these names. */
export async function findNamesakes(
  context: GatewayContext,
  names: readonly string[],
  birthDate: string,
): Promise<string[]> {
  const { custodian } = context.institution
  const born = await custodian.findByName({
    names: [],
    born: [[{ from: birthDate, to: birthDate }]],
  })
  if (born === undefined)
    throw new Refusal(503, 'GATEWAY_UNAVAILABLE', 'the custodian must be upgraded first')
  const found = []
  for (const patient of born.map(toHex)) {
    const known = await custodian.identity(fromHex(patient))
    if (known.deceased || !hasSameName(known, toIdentity({ names }))) continue
    if (await hasJoined(context, patient)) found.push(patient)
  }
  return found
}

/**
 * Opens a request to recover an account. The approvers see the name on file, whatever name an
 * inviter or another member has given.
 */
export async function requestRecovery(
  context: GatewayContext,
  request: Pick<NewRequest, 'patient' | 'keys' | 'sentBy'>,
  given: Omit<RecoveryTerms, 'numbers'>,
): Promise<void> {
  const known = await readShownIdentity(context.institution.custodian, fromHex(request.patient))
  const numbers = recordNumbers(known)
    .slice(0, NUMBERS_SHOWN)
    .map(({ value }) => value)
  const terms: RecoveryTerms = { ...given, numbers }
  await context
    .service(Approvals)
    .add({ ...request, kind: 'recovery', name: known.names[0]!, terms })
}
