/** Methods that the gateway carries out with the operator key for staff with a certified role. */
import { type Static, type TSchema } from 'typebox'
import type { Role } from '../../primitives/calls/attributes.ts'
import type { PortalApi } from './api.ts'
import { requireRole, type Signer } from './signatures.ts'

export const RECORDS_OFFICE: readonly Role[] = ['administrator', 'clerk']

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
