// Drug tracing on the sample network: systems use the SDK, the patient and the pharmacy the portal.
import { readFileSync } from 'node:fs'
import { captureEvents, dispenseDrug, recallLot } from '../../../main/sdk/portal.ts'
import { registerProduct, setReorderLevel } from '../../../main/sdk/portal.ts'
import {
  checkScreen,
  DESKTOP,
  goTo,
  handOn,
  optionalMenuItems,
  signInAs,
} from '../../helpers/clients/browser.ts'

const gtin = '09521004000014'
const REASON = 'Some vials have <b>glass</b> in them.'

const see = (page, words) => page.getByText(words).first().waitFor()

async function check(page, label, code, answer) {
  await page.getByLabel(label).fill(code)
  await page.getByRole('button', { name: 'Check', exact: true }).click()
  await see(page, answer)
}

/** `network` is from `startSampleNetwork`, and `openDevice` from `startBrowser`. */
export async function drugSteps(t, network, openDevice) {
  const call = async (name, member, action, params) =>
    action(
      (await network.person(name)).client,
      { member, portal: network.gateway(member).portal },
      params,
    )
  await call('lindqvist', 4, registerProduct, { gtin, name: 'Insulin 10 ml' })
  for (const [name, member, file] of [
    ['lindqvist', 4, '1-manufacturer'],
    ['castellano', 3, '2-wholesaler'],
    ['adler', 1, '3-pharmacy'],
  ]) {
    const url = new URL(`../../../examples/drugs/${file}.jsonld`, import.meta.url)
    await call(name, member, captureEvents, { document: readFileSync(url, 'utf8') })
  }
  const code = `https://id.gs1.org/01/${gtin}/10/LOT-A/21/A1`
  const dispensing = { code, patient: 'MRN-1001' }
  for (const name of ['weber', 'ben', 'rao'])
    await t.rejects(call(name, 1, dispenseDrug, dispensing), { code: 'GATEWAY_FORBIDDEN' })
  await call('adler', 1, dispenseDrug, dispensing)
  await call('adler', 1, setReorderLevel, { site: '9521001000000', gtin, level: 1 })

  const [phone, office] = await Promise.all([
    openDevice(network.gateway(1).portal),
    openDevice(network.gateway(1).portal, DESKTOP),
  ])
  await Promise.all([
    signInAs(phone, 'Ana Silva', '/medicines'),
    signInAs(office, 'Adler', '/more'),
  ])
  await see(phone, 'None of the medicines')
  t.same(await optionalMenuItems(phone), ['#/proofs', '#/coins', '#/bills', '#/medicines'])
  await check(phone, 'Code on the box', 'aspirin', 'We could not read that code')
  await check(phone, 'Code on the box', `(01)${gtin}(10)LOT-X(21)A1`, 'This may be a fake')
  await check(phone, 'Code on the box', code, 'Your pharmacy gave this box to you')

  await call('lindqvist', 4, recallLot, { gtin, lot: 'LOT-A', reason: REASON })
  await goTo(phone, '/home')
  await phone.getByRole('link', { name: 'One of your medicines is recalled' }).click()
  await see(phone, REASON)
  await check(phone, 'Code on the box', code, 'This medicine is recalled')
  await checkScreen(t, phone, 'medicines')

  await goTo(office, '/drugs')
  await office.getByRole('row', { name: 'Ana Silva MRN-1001' }).waitFor()
  await office.getByRole('row', { name: 'Insulin 10 ml 9521001000000 1 1 1 Reorder' }).waitFor()
  await check(office, 'DataMatrix', `(01)${gtin}(21)B1`, 'Genuine.')
  t.equal(await office.getByRole('row', { name: 'Only for its trading partners' }).count(), 5)
  await checkScreen(t, office, 'drugs')
  await handOn(phone, office)
}
