/** Methods that the gateway carries out with the operator key for staff with a certified role. */
import { type Static, type TSchema } from 'typebox'
import { actsAsAuditor } from '../../contracts/identity/auditors.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Role } from '../../primitives/calls/attributes.ts'
import type { PortalApi } from './api.ts'
import type { GatewayContext } from './context.ts'
import { hasRole, requireRole, type Signer } from './signatures.ts'

export const RECORDS_OFFICE: readonly Role[] = ['administrator', 'clerk']

/** A privacy officer has the certified role, or an auditor's account whose role has not ended. */
export async function isPrivacyOfficer(
  { institution: { client }, signal }: GatewayContext,
  signer: Signer,
): Promise<boolean> {
  if (hasRole(signer, ['privacy-officer'])) return true
  return (
    signer.isOwn &&
    remoteState(client, 'final', { signal }).read((reader) =>
      actsAsAuditor(reader, signer.account, signer, BigInt(client.nowMs())),
    )
  )
}

/** Throws unless the signer is a steward: a privacy officer or an administrator. */
export async function requireSteward(context: GatewayContext, signer: Signer): Promise<void> {
  if (!(await isPrivacyOfficer(context, signer)))
    requireRole(signer, ['privacy-officer', 'administrator'])
}

type Define = <S extends TSchema>(
  method: string,
  schema: S,
  answer: (params: Static<S>, signer: Signer) => Promise<object>,
) => void

/** Returns a function that adds a method for these roles. */
export const methodsFor =
  (roles: readonly Role[], api: PortalApi): Define =>
  (method, schema, answer) =>
    api.signed(method, schema, async (params, signer) => {
      requireRole(signer, roles)
      return answer(params, signer)
    })
