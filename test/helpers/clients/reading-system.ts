// A system that reads only what patients grant, even at their own hospital.
import { findStaff } from '../../../client/actions/staff/get-directories.ts'
import { registerClient } from './fhir-clients.ts'

/** As `registerClient`, with the `account` that a consent names. */
export async function registerReader(net, member, name, scopes = 'system/*.rs') {
  const reader = await registerClient(net, member, { name, scopes, role: 'physician' })
  // Its first request makes its account.
  await net.fhir(member, 'GET', 'Patient/nobody', undefined, await reader.signIn())
  const [{ account }] = await findStaff(net.institution(member).client, name, { members: [member] })
  return { ...reader, account }
}
