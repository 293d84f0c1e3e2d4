/** The signed-in member of staff, and their institution's gateway. */
import type { Client } from 'stele'
import { callPortal, errorCode, STUDY_FILE_CHARACTERS_MAX } from 'stele/portal'
import type { PortalInstitution, Study } from 'stele/portal'
import { useNetwork, useSession } from '../../../portal/app/session.ts'
import { text } from '../../../portal/text/staff/studies.ts'
import { UserError } from '../../../portal/ui/states.tsx'

export function useGateway(): { readonly client: Client; readonly at: PortalInstitution } {
  const { client, member } = useSession().staff!
  return { client, at: useNetwork().institution(member) }
}

/** The study as the gateway reads it, with its defaults. Nothing is stored or sent to a site. */
export async function checkStudy(at: PortalInstitution, file: string): Promise<Study> {
  if (file.length > STUDY_FILE_CHARACTERS_MAX) throw new UserError(text.form.fileTooLarge)
  const checked = await callPortal<{ text: string }>(at, 'study_check', { text: file, named: true })
  return JSON.parse(checked.text) as Study
}

export const isRefusal = (error: unknown): error is Error =>
  errorCode(error)?.startsWith('STUDY_') === true

export const asSentence = (message: string): string =>
  `${message.charAt(0).toUpperCase()}${message.slice(1)}.`

/** The gateway words these errors for researchers and stewards. */
export function explained(error: unknown, reword: (message: string) => string = String): never {
  throw isRefusal(error) ? new UserError(asSentence(reword(error.message))) : error
}
