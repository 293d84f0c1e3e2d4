// Finds the patients that release 0.4.0 indexed, by the terms that it did not index.
import { eventually } from '../../helpers/dev.ts'
import type { Fixture } from '../full/open.ts'
import { TREATMENT } from '../protocol-3/requests.ts'
import { BIRTH_DATE } from './requests.ts'

export async function findByName(t, f: Fixture): Promise<void> {
  const { client } = await f.person('rao')
  async function accountsOf(name: string): Promise<string[]> {
    const person = { name: `Sam ${name}`, birthDate: BIRTH_DATE }
    const input = { person, emergency: true, hospitals: [1], details: TREATMENT.details }
    // A lookup uses no budget until the hospital has dealt its key of names.
    const { accounts } = await eventually(
      () => f.sdk.findPatient(client, input),
      ({ search }) => search !== null,
    )
    return accounts.map(({ subject }) => f.sdk.toHex(subject))
  }
  t.strictSame(await accountsOf('unclaimed'), [f.notes.accounts.unclaimed])
  t.strictSame(await accountsOf('opted-out'), [])
  t.strictSame(await accountsOf('refuses-rao'), [])
}
