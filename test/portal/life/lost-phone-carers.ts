// A carer without a chart loses his phone. One hospital locks him and tells the other, and the
// patient who chose him confirms him again.
import { toHex } from '../../../client/index.ts'
import * as sdk from '../../../main/sdk/portal.ts'
import { afterPass } from './background.ts'
import { chooseCarer, readFamilies, reads } from './lost-phone-scene.ts'
import { confirmAddress } from './mail-messages.ts'
import { addressOf, joinedPatient } from './recovery-scene.ts'

const PATIENT = { name: 'Wanda Petrak', birthDate: '1941-10-02' }
const CARER = { name: 'Osvaldo Brankov', birthDate: '1972-04-18' }
const NICKNAME = 'Ossie'
const ADDRESS = 'wanda@lost-phone.example'
const { signal } = new AbortController()

export async function lockCarers(t, { net, smtp, weber, haas }): Promise<void> {
  const [city, lakeside] = [1, 2].map((member) => addressOf(net, member))
  const patient = await joinedPatient(net, PATIENT, [1, 2])
  const carer = await chooseCarer(net, patient, CARER, NICKNAME)
  const accounts = carer.map(({ client }) => toHex(client.signer().id))
  const oldPhoneReads = () =>
    Promise.all(carer.map((each, at) => reads(each, { account: toHex(patient.ids[at]) })))
  const lockedHelpers = async () =>
    (await readFamilies(net, patient)).flatMap((each) => each.lockedHelpers)
  await confirmAddress({ client: patient.clients[0], at: city }, smtp, ADDRESS)
  t.same(await oldPhoneReads(), [true, true])

  const acting = { positions: [{ ward: { name: PATIENT.name } }] }
  t.match(await sdk.listActingAccounts(weber.client, city, { text: 'brankov' }), [
    { account: accounts[0], ...acting },
  ])
  await sdk.setActingAccountLocked(weber.client, city, { account: accounts[0], isLocked: true })
  t.same(await sdk.reportLostPhone(weber.client, city, { account: accounts[0], members: [2] }), [])

  const findReport = async () =>
    (await sdk.listLostPhoneReports(haas.client, lakeside)).find(
      ({ account }) => account === accounts[1],
    )
  t.match(await afterPass(findReport, Boolean), { name: CARER.name, acting })
  t.same(await oldPhoneReads(), [false, true], "another member's word locks nothing")
  await sdk.setActingAccountLocked(haas.client, lakeside, { account: accounts[1], isLocked: true })
  t.equal(await findReport(), undefined)
  t.same(await oldPhoneReads(), [false, false])

  await smtp.next(ADDRESS, /Someone who helps you is locked out/)
  const { entries } = await sdk.readLockHistory(patient.clients[0], city, [patient.ids[0]], signal)
  t.match(entries, [{ action: 'helperLocked', actor: 'Jo Weber', helperName: NICKNAME }])
  t.same(await lockedHelpers(), accounts)

  await chooseCarer(net, patient, CARER, NICKNAME, accounts)
  t.same(await lockedHelpers(), [])
  t.same(await oldPhoneReads(), [false, false])
  const found = await sdk.listActingAccounts(weber.client, city, { text: PATIENT.name })
  t.same(
    found.map(({ name, isLocked }) => [name, isLocked]),
    [[CARER.name, false]],
    'only his new account has a position',
  )
}
