/** The signed-in member of staff, and the gateway of their own institution. */
import { SteleError } from 'stele'
import type { PortalInstitution } from 'stele/portal'
import { useNetwork, useSession, type OwnAccount } from '../app/session.ts'
import { UserError } from '../ui/states.tsx'

export function useStaff(): OwnAccount & { readonly at: PortalInstitution } {
  const staff = useSession().staff!
  return { ...staff, at: useNetwork().institution(staff.member) }
}

/** The kit has its own words for these. */
const GENERAL = /^(?:CLIENT|RPC)_|^GATEWAY_(?:INTERNAL|UNAUTHENTICATED|FORBIDDEN)$/

/** Returns a handler that shows the gateway's reason for a refusal. */
export const explainWith =
  (sentence: (reason: string) => string) =>
  (error: unknown): never => {
    const hasReason = error instanceof SteleError && !error.retryable && !GENERAL.test(error.code)
    throw hasReason ? new UserError(sentence(error.message)) : error
  }
