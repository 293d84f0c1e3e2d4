/** Methods that the gateway carries out with the operator key for staff with a certified role. */
import { type Static, type TSchema } from 'typebox'
import { toHex } from '../../primitives/bytes.ts'
import type { Role } from '../../primitives/calls/attributes.ts'
import type { GatewayContext } from './context.ts'
import type { PortalApi } from './api.ts'
import { requireRole, type Signer } from './signatures.ts'

export const RECORDS_OFFICE: readonly Role[] = ['administrator', 'clerk']

/** The ledger shows only the institution, so the log must say who acted. */
export function admit(
  { logger }: GatewayContext,
  signer: Signer,
  method: string,
  roles: readonly Role[],
): void {
  requireRole(signer, roles)
  logger.info({ account: toHex(signer.account), method }, 'acting for a member of staff')
}

type Define = <S extends TSchema>(
  method: string,
  schema: S,
  answer: (params: Static<S>, signer: Signer) => Promise<object>,
) => void

/** Returns a function that adds a method for these roles. */
export const methodsFor =
  (roles: readonly Role[], api: PortalApi, context: GatewayContext): Define =>
  (method, schema, answer) =>
    api.signed(method, schema, async (params, signer) => {
      admit(context, signer, method, roles)
      return answer(params, signer)
    })
