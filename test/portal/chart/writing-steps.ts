// A note, a scan, a patient's own document, and a report with its answer, on the sample network.
import { grantConsentEverywhere } from '../../../client/index.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../../helpers/clients/browser.ts'

const NOTE = 'Rash on the <b>left</b> arm.\nCream, 25 µg.'
const PNG = Buffer.from(
  'iVBORw0KGgoAAAANSUhEUgAAAAEAAAABCAYAAAAfFcSJAAAADUlEQVR42mP8z8BQDwAEhQGAhKmMIQAAAABJRU5ErkJggg==',
  'base64',
)

const button = (page, name) => page.getByRole('button', { name, exact: true })
const press = (page, name) => button(page, name).first().click()
const field = (page, name) => page.getByLabel(name, { exact: true })
const attach = (page, name, buffer) =>
  field(page, 'Files or photos').setInputFiles({ name, buffer, mimeType: 'image/png' })

/** `network` is from `startSampleNetwork`, and `openDevice` from `startBrowser`. */
export async function writingSteps(t, network, openDevice) {
  const ana = await network.person('ana')
  async function open(name, member, path, viewport) {
    const page = await openDevice(network.gateway(member).portal, viewport)
    await signInAs(page, name, path)
    return page
  }
  async function startNote(person, name, member) {
    const choices = {
      grantee: { account: (await network.person(person)).id },
      purposes: ['TREAT'],
      days: 2,
    }
    const holder = { name: 'Ana Silva', birthDate: '1984-06-02' }
    await grantConsentEverywhere(ana.client, ana.wallet, choices, { holder })
    const page = await open(name, member, '/patients', DESKTOP)
    await press(page, /Ana Silva/)
    await press(page, 'Open')
    await page.getByRole('link', { name: 'Add a note' }).click()
    return page
  }
  const stranger = await startNote('rao', 'Dr Rao', 2)
  await see(stranger, 'names no patient of Lakeside Clinic')
  await handOn(stranger)

  const doctor = await startNote('castellano', 'Dr Castellano', 3)
  await field(doctor, 'Title').fill('Skin check')
  await field(doctor, 'Text').fill(NOTE)
  // The gateway stores the note, but its answer is lost.
  await doctor.evaluate(() => {
    const { fetch } = window
    window.fetch = async (url, request) => {
      const response = await fetch(url, request)
      if (!String(url).endsWith('/document_add')) return response
      window.fetch = fetch
      throw new TypeError('Failed to fetch')
    }
  })
  await press(doctor, 'Save in the chart of Ana Silva')
  await see(doctor, 'We cannot reach the service')
  await checkScreen(t, doctor, 'write-note')
  await goTo(doctor, '/patients/chart')
  await doctor.getByRole('link', { name: 'Add a note' }).waitFor()
  await goTo(doctor, '/write')
  await see(doctor, 'Not saved yet')
  await press(doctor, /^Ana Silva/)
  t.equal(
    await field(doctor, 'Text').inputValue(),
    NOTE,
    'the draft outlives an error and its screen',
  )
  await press(doctor, 'Save in the chart of Ana Silva')
  await see(doctor, 'The document is saved.')

  const office = await open('Kim Adler', 1, '/write', DESKTOP)
  await field(office, 'Name or record number').fill('Silva')
  await field(office, 'Date of birth').fill('1984-06-02')
  await press(office, 'Find')
  await see(office, 'MRN-1001')
  await checkScreen(t, office, 'write-find')
  await press(office, /^Ana Silva/)
  await field(office, 'Title').fill('Misfiled referral')
  await attach(office, 'page.png', PNG)
  await press(office, 'Save in the chart of Ana Silva')
  await see(office, 'It is marked as sensitive')
  await press(office, 'Withdraw')
  await field(office, 'Wrong patient').check()
  await checkScreen(t, office, 'write-withdraw')
  await press(office.getByRole('dialog'), 'Withdraw')
  await see(office, 'The document is withdrawn.')
  await handOn(office)

  const phone = await open('Ana Silva', 1, '/upload')
  await field(phone, 'Title').fill('Letter from Lisbon')
  await field(phone, 'St Brigid Hospital').check()
  await attach(phone, 'image.png', PNG)
  await attach(phone, 'setup.png', Buffer.from('MZ\0\0'))
  await press(phone, 'Add to my records')
  await see(phone, 'Save it as a PDF')
  await checkScreen(t, phone, 'upload')
  await press(phone, 'Remove setup.png')
  await press(phone, 'Add to my records')
  await phone.getByRole('link', { name: 'See my records' }).click()
  await press(phone, 'Documents')
  t.match(await button(phone, /Letter from Lisbon/).innerText(), /From the patient/)
  t.equal(await button(phone, /Skin check/).count(), 1, 'the second try made no second note')
  t.equal(await button(phone, /Misfiled referral/).count(), 0)

  await press(phone, /Skin check/)
  await see(phone, 'Rash on the <b>left</b> arm.')
  await see(phone, 'Dr Castellano')
  await press(phone, 'Report a mistake')
  await field(phone, 'What should it say?').fill('It was my right arm.')
  await checkScreen(t, phone, 'report')
  await press(phone, 'Send report')
  await see(phone, 'Your report is sent.')

  const officer = await open('Sam Novak', 3, '/reports', DESKTOP)
  await see(officer, 'It was my right arm.')
  await field(officer, 'The hospital agrees').check()
  await field(officer, 'Answer to the patient').fill('The doctor will write it again.')
  await checkScreen(t, officer, 'reports')
  await press(officer, 'Send answer')
  await see(officer, 'Sam Novak answered')

  await goTo(doctor, '/patients/chart')
  await press(doctor, 'Refresh')
  await press(doctor, 'Documents')
  await press(doctor, /Skin check/)
  await press(doctor, 'Withdraw')
  await press(doctor.getByRole('dialog'), 'Withdraw')
  await see(doctor, 'The document is withdrawn.')

  await phone.getByRole('link', { name: 'See my reports' }).click()
  await see(phone, 'The doctor will write it again.')
  await checkScreen(t, phone, 'corrections')
  await handOn(doctor, phone, officer)
}
