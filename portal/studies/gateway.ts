/** The signed-in member of staff, and their institution's gateway. */
import type { Client } from 'stele'
import { errorCode, type PortalInstitution } from 'stele/portal'
import { useNetwork, useSession } from '../app/session.ts'
import { UserError } from '../ui/states.tsx'

export function useGateway(): { readonly client: Client; readonly at: PortalInstitution } {
  const { client, member } = useSession().staff!
  return { client, at: useNetwork().institution(member) }
}

/** The gateway words these errors for researchers and stewards. */
export function explained(error: unknown, reword: (message: string) => string = String): never {
  if (errorCode(error)?.startsWith('STUDY_') !== true) throw error
  const message = reword((error as Error).message)
  throw new UserError(`${message.charAt(0).toUpperCase()}${message.slice(1)}.`)
}
