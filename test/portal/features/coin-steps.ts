// Coins on the sample network: an administrator confirms Ben's fee, and Ben pays and takes a voucher.
import { readFileSync } from 'node:fs'
import { addVolunteers } from '../../../add-ons/studies/cli/volunteers.ts'
import { grantConsent } from '../../../client/actions/consent.ts'
import * as api from '../../../main/sdk/portal.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../../helpers/clients/browser.ts'
import { eventually } from '../../helpers/dev.ts'

const STUDY = {
  name: 'thanks',
  title: 'Ages of <b>our</b> patients',
  description: 'We count patients by sex.',
  sites: [1],
  columns: [{ name: 'sex', kind: 'sex' }],
  privacy: { k: 2 },
  reward: { coins: 1000 },
}

const press = (page, name) => page.getByRole('button', { name, exact: true }).click()

/** The table holds Ben and at most four volunteers, so each gets the cap of 100 coins. */
async function runStudy(network) {
  const at = (member) => ({ member, portal: network.gateway(member).portal })
  const people = ['ben', 'lindqvist', 'weber'].map((name) => network.person(name))
  const [ben, { client: researcher }, { client: steward }] = await Promise.all(people)
  const use = { purposes: ['HRESCH'], actions: ['export'], classes: ['research'], days: 30 }
  await addVolunteers(network.network.directory, 1)
  await grantConsent(ben.client, { grantee: { member: 1 }, ...use }, ben.wallet.tags(0))
  const purchase = { buyer: 4, amount: 1000, reference: 'grant for thanks' }
  await api.confirmPurchase(network.institution(1).client, purchase)
  await api.requestStudy(researcher, at(4), { text: JSON.stringify(STUDY) })
  await eventually(
    () => api.decideStudy(steward, at(1), { study: 'thanks', approve: true }),
    Boolean,
  )
  await eventually(
    () => api.listVouchers(ben.client, at(1)),
    (vouchers) => vouchers.length > 0,
    600_000,
  )
}

/** `network` is from `startSampleNetwork`, and `openDevice` from `startBrowser`. */
export async function coinSteps(t, network, openDevice) {
  const { portal } = network.gateway(1)
  const [phone, office] = await Promise.all([openDevice(portal), openDevice(portal, DESKTOP)])
  await Promise.all([
    signInAs(phone, 'Ben', '/more'),
    signInAs(office, 'Adler', '/more'),
    runStudy(network),
  ])
  await goTo(phone, '/coins')
  await see(phone, 'You have no coins yet')
  await phone.getByText('Show my address').click()
  const address = await phone.getByText(/^coin-/).textContent()
  await see(phone, STUDY.title)
  await checkScreen(t, phone, 'coins-new')

  await goTo(office, '/fees')
  await office.getByLabel('Coin address').fill(address.slice(0, -1))
  await press(office, 'Confirm')
  await see(office, 'Check it for a typo')
  await office.getByLabel('Coin address').fill(address)
  await press(office, 'Confirm')
  await see(office, 'The fee is confirmed')
  await press(office, 'Confirm')
  await see(office, 'confirmed before')
  await checkScreen(t, office, 'coins-staff')

  await press(phone, 'Take 100 coins')
  await see(phone, 'You have 8,100 coins')
  const pay = async (amount) => {
    await phone.getByLabel('How many coins?').fill(amount)
    await press(phone, 'Pay')
    await press(phone, 'Yes, pay')
  }
  await phone.getByLabel('Who do you pay?').selectOption({ index: 1 })
  await pay('9000')
  await see(phone, 'There are not enough coins')
  await pay('100')
  await see(phone, 'You have 8,000 coins')
  await phone.getByLabel('After my visit').check()
  await pay('900')
  await see(phone, '900 coins for Lakeside Clinic')
  await checkScreen(t, phone, 'coins-held')
  await press(phone, 'I had my visit, pay now')
  await see(phone, 'Held coins paid')

  const [file] = await Promise.all([phone.waitForEvent('download'), press(phone, 'Download')])
  const rows = readFileSync(await file.path(), 'utf8')
    .trim()
    .split('\r\n')
    .slice(1)
  t.same(
    rows.map((row) => row.split(',').slice(1, 6).join()),
    [
      'fee,,8000,8000,8000',
      'payment,City Hospital,100,100,8100',
      'payment,Lakeside Clinic,100,-100,8000',
      'hold,Lakeside Clinic,900,-900,7100',
      'release,Lakeside Clinic,900,0,7100',
    ],
  )
  await handOn(phone, office)
}
