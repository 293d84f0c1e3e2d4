// The pharmacy's page: a case is received and unpacked, and packs are dispensed, all by scanning.
import { decertifyAttribute } from '../../../client/actions/identity.ts'
import * as drugs from '../../../main/sdk/portal.ts'
import {
  checkLayout,
  checkScreen,
  DESKTOP,
  handOn,
  PHONE,
  see,
  signInAs,
} from '../../helpers/clients/browser.ts'
import { epcisDocument } from '../../helpers/inputs/epcis.ts'
import { enrolPhysician } from '../../helpers/scenes/physician.ts'
import { checkDigit } from '../../../add-ons/drugs/interop/gs1/elements.ts'

const checked = (digits) => digits + checkDigit(digits)
const gtin = checked('0952100400002')
const SITE = checked('952100100007')
const [CASE, MIXED_CASE] = ['71', '72'].map((end) => checked(`095210040000000${end}`))
const REASON = 'The <i>seal</i> leaks.'

const printed = (serial) => `(01)${gtin}(21)${serial}`
const linkOf = (serial) => `https://id.gs1.org/01/${gtin}/21/${serial}`
const caseLink = (sscc) => `https://id.gs1.org/00/${sscc}`

/** Two cases go to the pharmacy, and G5 stays with its maker. A serial begins with its lot's letter. */
function shipment() {
  const made = (lot, expiry, serials) => ({
    type: 'ObjectEvent',
    action: 'ADD',
    bizStep: 'commissioning',
    epcList: serials.map(linkOf),
    ilmd: { 'cbvmda:lotNumber': lot, 'cbvmda:itemExpirationDate': expiry },
  })
  const packed = (sscc, serials) => ({
    type: 'AggregationEvent',
    action: 'ADD',
    bizStep: 'packing',
    parentID: caseLink(sscc),
    childEPCs: serials.map(linkOf),
  })
  const events = [
    made('G', '2060-12-31', ['G1', 'G2', 'G3', 'G4', 'G5']),
    made('R', '2060-12-31', ['R1', 'R2']),
    made('X', '2025-03-31', ['X1']),
    packed(CASE, ['G1', 'G2', 'G3', 'R1']),
    packed(MIXED_CASE, ['G4', 'R2']),
    {
      type: 'ObjectEvent',
      action: 'OBSERVE',
      bizStep: 'shipping',
      epcList: [CASE, MIXED_CASE].map(caseLink),
      destinationList: [{ type: 'location', destination: `https://id.gs1.org/414/${SITE}` }],
    },
  ]
  return epcisDocument(
    events.map((event, hour) => ({
      eventTime: `2025-03-03T0${hour}:00:00Z`,
      eventTimeZoneOffset: '+00:00',
      ...event,
    })),
    { cbvmda: 'urn:epcglobal:cbv:mda:' },
  )
}

const button = (page, name) => page.getByRole('button', { name })
const newest = (page) => page.getByRole('log').locator('section').first()
const outcome = (page, name) => newest(page).getByRole('heading', { name, exact: true }).waitFor()

/** Types as a scanner does: wherever the focus is, with Ctrl+] between the parts, and then Enter. */
async function type(page, ...parts) {
  for (const [at, part] of parts.entries()) {
    if (at > 0) await page.keyboard.press('Control+]')
    await page.keyboard.type(part)
  }
  await page.keyboard.press('Enter')
}

async function scan(page, code, title) {
  const parts = [code].flat()
  await type(page, ...parts)
  await newest(page).getByText(parts.join(' '), { exact: true }).waitFor()
  await outcome(page, title)
}

/** Runs in the page. Nothing may cover the outcome, and nobody has scrolled to it. */
function isStopInView() {
  const title = document.querySelector('[role=log] h2')
  const { left, bottom } = title.getBoundingClientRect()
  return document.elementFromPoint(left + 1, bottom - 1) === title
}

const isReady = (page) => page.locator('input:focus').waitFor()

async function openJob(page, name) {
  await button(page, 'Back').click()
  await button(page, name).click()
}

async function choosePatient(page, name) {
  await button(page, 'Find the patient').click()
  await button(page, name).click()
  await isReady(page)
}

/** Checks who may find a patient, and by what. */
export async function lookupSteps(t, network) {
  const at = { member: 1, portal: network.gateway(1).portal }
  const { id, client } = await enrolPhysician(network, 1)
  const find = async (patient, more) =>
    (await drugs.findDrugPatients(client, at, { patient, ...more })).patients
  const [ben] = await find('MRN-1003')
  t.equal(ben.name, 'Ben Okafor')
  t.strictSame(await find(ben.account), [], 'an account from the ledger gives no name')
  const born = { born: ben.birthDate }
  t.strictSame(await find('Oka', born), [ben])
  t.strictSame(await find(ben.account.slice(0, 12), born), [], 'nor does its start')
  await decertifyAttribute(network.institution(1).client, { account: id, attribute: 'licence' })
  await t.rejects(find('MRN-1003'), { code: 'GATEWAY_FORBIDDEN', message: /no active licence/ })
}

/** `network` is from `startSampleNetwork`, and `openDevice` from `startBrowser`. */
export async function pharmacySteps(t, network, openDevice) {
  const as = async (name, member) => {
    const { client } = await network.person(name)
    const at = { member, portal: network.gateway(member).portal }
    return (action, params) => action(client, at, params)
  }
  const maker = await as('lindqvist', 4)
  const pharmacy = await as('adler', 1)
  const stock = async () =>
    (await pharmacy(drugs.listStock)).stock
      .filter((line) => line.gtin === gtin)
      .map(({ site, usable, blocked }) => [site, usable, blocked])
  const stepsOf = async (code) =>
    (await pharmacy(drugs.traceDrug, { code })).events.map(({ step }) => step).join(' ')
  await maker(drugs.registerProduct, { gtin, name: 'Amoxicillin 500 mg' })
  await maker(drugs.captureEvents, { document: shipment().toString() })

  const page = await openDevice(network.gateway(1).portal, DESKTOP)
  await signInAs(page, 'Adler', '/more')
  await page.getByRole('link', { name: 'Pharmacy' }).first().click()
  await button(page, 'Unpack a case').waitFor()
  await checkScreen(t, page, 'pharmacy')
  await button(page, 'Unpack a case').click()
  await isReady(page)
  await scan(page, `(00)${CASE}`, 'This has not been received yet')

  await openJob(page, 'Receive a delivery')
  await isReady(page)
  await type(page, 'aspirin')
  await see(page, 'That code could not be read')
  await scan(page, printed('G1'), 'This is still inside a case')
  await scan(page, `]C100${CASE}`, 'Received')
  await see(page, '3 × Amoxicillin 500 mg')
  await checkScreen(t, page, 'pharmacy-receive')
  await scan(page, `(00)${CASE}`, 'Already received')
  t.strictSame(await stock(), [[SITE, 4, 0]], 'the case is at the site to which it was shipped')

  await openJob(page, 'Unpack a case')
  await isReady(page)
  await scan(page, `00${CASE}`, 'Unpacked')
  await checkScreen(t, page, 'pharmacy-unpack')
  await scan(page, caseLink(CASE), 'Already unpacked')

  await openJob(page, 'Dispense to a patient')
  await page.getByLabel('Record number or name').fill('Okafor')
  await button(page, 'Find the patient').click()
  await see(page, 'also enter the date of birth')
  await page.getByLabel('Date of birth').fill('1957-11-23')
  await button(page, 'Find the patient').click()
  await button(page, /Ben Okafor.*1957.*MRN-1003/).waitFor()
  await checkScreen(t, page, 'pharmacy-patient')
  await choosePatient(page, 'Ben Okafor')
  await scan(page, [`]d201${gtin}21G1`, '1760123110G'], 'Dispense this pack to Ben Okafor?')
  await checkScreen(t, page, 'pharmacy-confirm')
  // The Enter that ends the next scan must not press this button.
  await button(page, 'Dispense to Ben Okafor').focus()
  await scan(page, printed('G9'), 'Stop: this code is unknown')
  t.strictSame(await stock(), [[SITE, 4, 0]], 'a scan alone dispenses nothing')
  await button(page, 'Dispense to Ben Okafor').click()
  await see(page, 'Dispensed to Ben Okafor')
  await scan(page, linkOf('G1'), 'Already dispensed to Ben Okafor')
  t.equal(await stepsOf(printed('G1')), 'commission pack ship receive unpack dispense')
  const ben = await as('ben', 1)
  t.equal((await ben(drugs.verifyDrug, { code: printed('G1') })).isYours, true)

  await button(page, 'Another patient').click()
  await page.getByLabel('Record number or name').fill('MRN-1001')
  await choosePatient(page, 'Ana Silva')
  t.equal(await page.getByText('Okafor').count(), 0, "Ben's scans have gone")
  await scan(page, printed('G1'), 'Stop: this pack was already dispensed')
  await scan(page, printed('G5'), 'Stop: your pharmacy does not hold this')
  await scan(page, printed('X1'), 'Stop: this pack has expired')
  await scan(page, `(01)${gtin}(10)R(21)G2`, 'Stop: this may be a fake')
  await scan(page, `(00)${CASE}`, 'This is a case, not a pack')
  // The recall comes between the scan and its confirmation.
  await scan(page, printed('R1'), 'Dispense this pack to Ana Silva?')
  await maker(drugs.recallLot, { gtin, lot: 'R', reason: REASON })
  await button(page, 'Dispense to Ana Silva').click()
  await outcome(page, 'Stop: this pack is recalled')
  await scan(page, linkOf('R1'), 'Stop: this pack is recalled')
  await see(page, REASON)
  t.equal(await button(page, 'Dispense to').count(), 0, 'no stopped pack can be confirmed')
  await checkScreen(t, page, 'pharmacy-stopped')
  t.strictSame(await stock(), [[SITE, 2, 1]], 'no stopped pack was dispensed')

  const mixed = { code: `(00)${MIXED_CASE}` }
  await openJob(page, 'Receive a delivery')
  await isReady(page)
  await scan(page, mixed.code, 'Stop: this case has a recall')
  await checkScreen(t, page, 'pharmacy-recalled-case')
  await t.rejects(pharmacy(drugs.receiveDrug, mixed), { details: { verdict: 'recalled' } })
  const clinic = await as('rao', 2)
  await t.rejects(clinic(drugs.receiveDrug, { ...mixed, isSetAside: true }), {
    code: 'DRUG_NOT_HOLDER',
  })
  t.equal(await stepsOf(mixed.code), 'pack ship')
  await button(page, 'Receive it to set it aside').click()
  await button(page, 'Unpack it now').click()
  await button(page, 'Unpack it to sort the packs').click()
  await outcome(page, 'Unpacked, to be sorted')
  t.strictSame(await stock(), [[SITE, 3, 2]])

  const twice = await Promise.all(
    [1, 2].map(() => pharmacy(drugs.dispenseDrug, { code: printed('G4'), patient: 'MRN-1003' })),
  )
  t.strictSame(twice.map(({ isNew }) => isNew).sort(), [false, true], 'two scans at once')
  await handOn(page)

  const phone = await openDevice(network.gateway(1).portal, PHONE, { locale: 'es-ES' })
  await signInAs(phone, 'Adler', '/pharmacy')
  await button(phone, 'Dispensar a un paciente').click()
  await phone.getByLabel('Número de historia o nombre').fill('MRN-1001')
  await button(phone, 'Buscar al paciente').click()
  await button(phone, 'Ana Silva').click()
  await isReady(phone)
  await scan(phone, printed('R2'), 'Alto: este envase fue retirado del mercado')
  await phone.waitForFunction(isStopInView)
  await checkLayout(t, phone, 'pharmacy-spanish')
  await phone.context().close()
}
