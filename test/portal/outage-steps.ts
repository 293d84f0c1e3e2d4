// St Brigid loses the other hospitals. Its doctor breaks the glass, and its officer restricts reads.
import { readFileSync } from 'node:fs'
import { emergencyCardText, setEmergencyChoices } from '../../client/emergency/index.ts'
import { findPatientInOutage } from '../../main/sdk/portal.ts'
import { fromHex } from '../../primitives/bytes.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../helpers/clients/browser.ts'
import {
  addPasskeyDevice,
  keepRecoveryCode,
  press,
  unlockWithPasskey,
} from '../helpers/clients/portal-join.ts'
import { printedPages } from './chart/printed-pages.ts'
import { openWithCode } from './life/recovery-steps.ts'
import { submitSearch } from './find-steps.ts'

const LONG = { timeout: 600_000 }
const ST_BRIGID = 3
const NORA = { name: 'Nora Vik', birthDate: '1971-08-09', number: 'SB-4471' }
const OLAF = { name: 'Olaf Berg', birthDate: '1950-02-03', number: 'SB-9052' }
const OUT_OF_DATE =
  /This chart may be out of date since .+\d\. Other hospitals’ records are missing/
const read = (path) => readFileSync(path, 'utf8').trim()
const bannerOf = (page) => page.getByRole('banner').getByText('network is down')

/** Stores a patient with an allergy, and a result that only the second step opens. */
async function storePatient({ fhir }, { name, birthDate, number }) {
  const [given, family] = name.split(' ')
  const post = async (resource) =>
    (await fhir(ST_BRIGID, 'POST', resource.resourceType, resource)).json.id
  const id = await post({
    resourceType: 'Patient',
    identifier: [{ system: 'urn:test:st-brigid', value: number }],
    name: [{ given: [given], family }],
    birthDate,
  })
  const subject = { reference: `Patient/${id}` }
  const system = 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical'
  await post({
    resourceType: 'AllergyIntolerance',
    clinicalStatus: { coding: [{ system, code: 'active' }] },
    code: { text: 'Peanut' },
    patient: subject,
  })
  await post({
    resourceType: 'Observation',
    status: 'final',
    code: { coding: [{ system: 'http://loinc.org', code: '2823-3' }], text: 'Potassium' },
    effectiveDateTime: new Date().toISOString(),
    valueQuantity: { value: 4.1, unit: 'mmol/L' },
    subject,
  })
  return fromHex(id)
}

/** Fills in the form of emergency access, up to its confirmation. */
async function seek(page, way, fields) {
  await goTo(page, '/break-glass')
  await page.getByRole('radio', { name: way }).check()
  for (const [label, value] of Object.entries(fields)) {
    const field = page.getByLabel(label, { exact: true })
    await (label === 'Kind of number' ? field.selectOption(value) : field.fill(value))
  }
  await page.getByLabel('Why is this an emergency?').fill('Collapsed in the car park')
  await press(page, 'Continue')
}

const seekByNumber = (page, place) =>
  seek(page, 'Look up by number', {
    'Kind of number': `Record number at ${place}`,
    'Patient’s number': 'sb 4471',
  })

async function takeSecondStep(page) {
  await press(page, 'Open the full chart')
  await press(page.getByRole('dialog'), 'Open the full chart')
  await see(page, 'Potassium')
  await see(page, OUT_OF_DATE)
}

/** `frozen` are the members whose nodes stop for a while. Each needs a process of its own. */
export async function outageSteps(t, { net, openDevice, frozen }) {
  const { portal } = net.gateway(ST_BRIGID)
  const at = { member: ST_BRIGID, portal }
  const [ana, rao, castellano, quinn] = await Promise.all(
    ['ana', 'rao', 'castellano', 'quinn'].map(net.person),
  )
  const anaHere = { account: ana.wallet.account(1) }
  const find = (identifier, { client } = castellano) =>
    findPatientInOutage(client, at, { identifier })
  const signal = (name) => {
    for (const member of frozen) net.network.nodes[member - 1].child.process.kill(name)
  }
  const seekByCard = (page, accounts) =>
    seek(page, 'Emergency card', {
      'Text of the card': emergencyCardText({ chain: net.chain.id, accounts }),
    })
  async function openWithFile() {
    const { wallet, passphraseFile } = net.network.people.find(({ name }) => name === 'castellano')
    const page = await openDevice(`${portal}/#/wallet-file`, DESKTOP)
    await addPasskeyDevice(page)
    await page.getByLabel('Wallet file', { exact: true }).setInputFiles(wallet)
    await page.getByLabel('The file’s passphrase').fill(read(passphraseFile))
    await press(page, 'Continue')
    await press(page, 'Use a passkey')
    return page
  }

  const nora = await storePatient(net, NORA)
  const olaf = await storePatient(net, OLAF)
  const doctor = await openWithFile()
  const code = await keepRecoveryCode(doctor)
  await seekByCard(doctor, [olaf])
  await press(doctor, 'Open the summary')
  await see(doctor, 'Peanut')

  await t.test('Home says that her hospital can read in an outage', LONG, async (t) => {
    const phone = await openDevice(portal)
    await signInAs(phone, 'Ana Silva')
    await see(phone, /St Brigid Hospital.* can still read the chart.+ You will see each such read/)
    await checkScreen(t, phone, 'outage-home')
    await handOn(phone)
  })
  await t.rejects(find(NORA.number), { code: 'OUTAGE_READ_REFUSED' }, 'no lookup while all is well')

  await setEmergencyChoices(ana.client, { optedOut: true }, anaHere)
  t.teardown(() => signal('SIGCONT'))
  signal('SIGSTOP')

  await t.test('a page that was open goes on, and shows an allergy', LONG, async (t) => {
    await see(doctor, /You can still read the charts that St Brigid Hospital keeps/)
    await takeSecondStep(doctor)
    await goTo(doctor, '/break-glass')
    await see(doctor, /Olaf Berg.+, at St Brigid Hospital/)
    await see(doctor, /only the charts that St Brigid Hospital keeps can be found/)
    await checkScreen(t, doctor, 'outage-break-glass')
    await seek(doctor, 'Look up by name', {
      'Patient’s full name': 'vik, nora',
      'Date of birth': NORA.birthDate,
    })
    await see(doctor, 'When the network is back, the patient and the privacy officer will be told')
    await press(doctor, 'Open the summary')
    await see(doctor, 'Peanut')
    await see(doctor, OUT_OF_DATE)
    await checkScreen(t, doctor, 'outage-summary')
    t.equal(await doctor.getByText('Potassium').count(), 0, 'the first step opens no result')
    t.equal(await doctor.getByRole('main').getByRole('link', { name: 'Add a note' }).count(), 0)
    const [sheet] = await printedPages(doctor)
    t.match(sheet, /Printed .{1,60} This chart may be out of date since/, 'in the page’s header')
  })

  await t.test('the lookup gives no more than the usual one', LONG, async (t) => {
    t.strictSame(await find(NORA.number), [nora])
    t.strictSame(await find('SB-447'), [], 'a part of a number')
    t.strictSame(await find('Vik'), [], 'a name without a birth date')
    t.strictSame(await find('MRN-1002'), [], 'a patient who has opted out')
    t.strictSame(await find('MRN-1003'), [], 'a patient of another hospital')
    for (const other of [rao, quinn, ana])
      await t.rejects(find(NORA.number, other), { code: 'GATEWAY_FORBIDDEN' })
  })

  await t.test('she loads the portal afresh, and takes both steps', LONG, async (t) => {
    await net.reopenGateway(ST_BRIGID)
    await doctor.goto(portal)
    await see(doctor, 'Staff: sign in to see what you can still do.')
    await unlockWithPasskey(doctor)
    await doctor.getByRole('link', { name: 'Use emergency access' }).waitFor()
    await submitSearch(doctor, 'MRN-1002')
    const problem = doctor.locator('form').getByRole('alert')
    await problem.getByText('this cannot be done right now').waitFor()

    await seekByCard(doctor, [ana.id, anaHere.account.id])
    await see(doctor, 'This opens the patient’s summary at St Brigid Hospital.')
    await see(doctor, 'Charts at City Hospital cannot be opened until the network is back.')
    await checkScreen(t, doctor, 'outage-confirm')
    await press(doctor, 'Open the summary')
    await see(doctor, 'The chart stays closed.')
    await press(doctor, 'Cancel')
    await seekByNumber(doctor, 'City Hospital')
    await doctor.getByRole('alert').getByText('Charts at City Hospital cannot be opened').waitFor()

    await seekByNumber(doctor, 'St Brigid Hospital')
    await press(doctor, 'Open the summary')
    await takeSecondStep(doctor)
    await checkScreen(t, doctor, 'outage-full-chart')
  })

  await t.test('she signs in on other devices, by each way', LONG, async (t) => {
    async function findsHerWay(page) {
      await page.getByRole('link', { name: 'Use emergency access' }).click()
      await see(page, 'Which patient')
      t.strictSame(page.faults, [])
      await handOn(page)
    }
    await findsHerWay(await openWithCode(openDevice, at, code))
    await findsHerWay(await openWithFile())
    await goTo(doctor, '/account/device')
    await press(doctor, 'Unlock with passkey')
    const tablet = await openDevice(await doctor.locator('.device-link').innerText())
    await addPasskeyDevice(tablet)
    await press(tablet, 'Continue')
    await press(tablet, 'Use a passkey')
    await findsHerWay(tablet)
  })

  const officer = await openDevice(portal, DESKTOP)
  async function lift(name) {
    await press(officer, `Lift the restriction on ${name}`)
    await press(officer.getByRole('dialog'), 'Lift')
    await officer.getByRole('dialog').waitFor({ state: 'detached' })
  }

  await t.test('an officer bars a reader, and closes a chart', LONG, async (t) => {
    await signInAs(officer, 'Sam Novak')
    await officer.getByRole('link', { name: 'See the restrictions' }).click()
    await see(officer, /Reading has been open since/)
    await officer.getByLabel('Name of the member of staff').fill('castellano')
    await press(officer, 'Find the reader')
    await press(officer, /Dr Castellano/)
    await press(officer, 'Bar the reader')
    await see(officer, 'Reader barred')
    await t.rejects(find(NORA.number), { code: 'OUTAGE_READ_REFUSED' })
    await lift('Dr Castellano')

    await seekByNumber(doctor, 'St Brigid Hospital')
    await doctor.getByRole('dialog').waitFor()
    await officer.getByLabel('Patient’s name or record number').fill('vik')
    await press(officer, 'Find the patient')
    await press(officer, /Nora Vik/)
    await press(officer, 'Close the chart')
    await see(officer, /Chart closed · .+ SB-4471/)
    await see(officer, 'record each patient’s choice at the patient desk')
    await checkScreen(t, officer, 'outage-restrictions')
    t.strictSame(await find(NORA.number), [], 'a closed chart is not found')
    await press(doctor, 'Open the summary')
    await doctor.getByRole('dialog').getByRole('alert').getByText('stays closed').waitFor()
    await press(doctor, 'Cancel')
  })

  await t.test('the network returns', LONG, async (t) => {
    signal('SIGCONT')
    for (const page of [officer, doctor]) await bannerOf(page).waitFor({ state: 'detached' })
    await goTo(officer, '/reviews')
    await see(officer, 'One restriction holds only in an outage.')
    await see(officer, 'This was used during a network outage.')
    await officer.getByRole('main').getByRole('link', { name: 'See the restrictions' }).click()
    await officer.getByRole('link', { name: 'Open the patient desk' }).waitFor()
    await lift(NORA.name)
    await see(officer, 'No chart is closed, and no reader is barred')

    await goTo(doctor, '/break-glass/chart')
    await see(doctor, OUT_OF_DATE)
    await doctor.getByRole('link', { name: 'Open it again' }).click()
    await doctor.getByLabel('Why is this an emergency?').fill('Still unconscious')
    await press(doctor, 'Continue')
    await press(doctor, 'Open the summary')
    await see(doctor, 'Peanut')
    t.equal(await doctor.getByText(OUT_OF_DATE).count(), 0)
    await setEmergencyChoices(ana.client, { optedOut: false }, anaHere)
    for (const page of [officer, doctor]) {
      t.strictSame(page.faults, [])
      await page.context().close()
    }
  })
}
