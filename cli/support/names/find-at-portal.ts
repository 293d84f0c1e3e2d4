/** Finds a patient through the portal, for staff who cannot reach the custodian's socket. */
import { provenAccount } from '../../../client/charts/sources.ts'
import { lookUpPatients, type DeskPatient } from '../../../client/portal/patient-lookup.ts'
import { hasName } from '../../../custodian-api/patients/patient-identity.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { Lookup } from './lookup.ts'
import { portalsOf, type PortalOptions } from '../contexts/portal-addresses.ts'
import { say } from '../output.ts'
import { usage } from '../usage.ts'

const mergedWith = new Map<string, readonly Uint8Array[]>()

/** A name or a number means the person, with all of her merged accounts. A full id means one. */
export const accountsMeantBy = (account: Uint8Array): readonly Uint8Array[] =>
  mergedWith.get(account.join()) ?? [account]

/** If the portal fails, it warns and finds nobody, because the context may still know the name. */
export async function findAtPortal(text: string, lookup: Lookup): Promise<readonly DeskPatient[]> {
  const { client } = await lookup.person()
  const { kind, member } = await provenAccount(client, client.signer().id, {})
  if (kind === 'patient') return []
  try {
    const portals = await portalsOf(client, lookup.options as PortalOptions)
    const at = portals.find((each) => each.member === member)
    if (at?.portal === undefined) throw usage('the institution of this account has no portal')
    const { patients } = await lookUpPatients(client, at, text)
    for (const { account, accounts } of patients) {
      const ids = accounts.map((each) => fromHex(each.account))
      mergedWith.set(fromHex(account).join(), ids)
    }
    // "Ana Silva" must not be ambiguous because there is an Anabel Silva.
    const exact = patients.filter(({ name, otherNames, numbers }) =>
      [name, ...otherNames, ...numbers].some((each) => hasName(each, text)),
    )
    return exact.length > 0 ? exact : patients
  } catch (error) {
    if (!(error instanceof SteleError)) throw error
    say(`warning: the hospital's patients could not be searched: ${error.message} (${error.code})`)
    return []
  }
}
