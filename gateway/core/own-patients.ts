/** Finds the institution's patients by name or identifier, and says who has joined. */
import { isInCareOf } from '../../client/charts/sources.ts'
import type { OwnPatient } from '../../client/portal/imports.ts'
import { provenAccounts } from '../../client/proven-rows.ts'
import { closedCharts, heads } from '../../contracts/charts/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import type { Institution } from '../../institution/core/institution.ts'
import { isUnclaimed } from '../../institution/enrolment/unclaimed.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'

/** Leaves out a patient who is being erased. The custodian knows her until that is final. */
export async function withoutErased<T extends { readonly account: Uint8Array }>(
  { client }: Institution,
  matches: readonly T[],
): Promise<T[]> {
  const areErased = await remoteState(client, 'linearizable').readEach(
    matches,
    (reader, { account }) =>
      reader.get(closedCharts, account) !== undefined ||
      reader.get(heads, account)?.erased === true,
  )
  return matches.filter((_, at) => !areErased[at])
}

export async function findOwnPatients(
  institution: Institution,
  text: string,
): Promise<OwnPatient[]> {
  const { client, custodian } = institution
  const matches = await custodian.searchPatients(text.trim().slice(0, 200).toWellFormed())
  return Promise.all(
    (await withoutErased(institution, matches)).map(async ({ account, name, birthDate }) => ({
      account: toHex(account),
      name,
      birthDate,
      hasJoined: !(await isUnclaimed(client, account)),
    })),
  )
}

async function findByIdentifier(
  custodian: Institution['custodian'],
  text: string,
): Promise<Uint8Array[]> {
  const accounts: Uint8Array[] = []
  for (const { account } of await custodian.searchPatients(text)) {
    const { identifiers } = await custodian.identity(account)
    const known = identifiers.flatMap(({ system, value }) => [value, `${system}|${value}`])
    if (known.some((each) => each.toLowerCase() === text.toLowerCase())) accounts.push(account)
  }
  return accounts
}

/** Finds a patient here by her account in hex, record number or SYSTEM|VALUE, if just one fits. */
export async function findPatientAccount(
  { client, custodian, member }: Institution,
  text: string,
): Promise<{ patient: string; hasWallet: boolean } | undefined> {
  const isAccount = /^[0-9a-f]{64}$/.test(text)
  const accounts = isAccount ? [fromHex(text)] : await findByIdentifier(custodian, text)
  if (accounts.length !== 1) return undefined
  const patient = toHex(accounts[0]!)
  const row = (await provenAccounts(client, accounts, {})).get(patient)
  if (row?.kind !== 'patient' || !(await isInCareOf(client, row, member))) return undefined
  return { patient, hasWallet: row.signKeys.length > 0 }
}
