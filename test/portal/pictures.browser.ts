// The README's story on an untouched sample network. `npm run docs:pictures` takes the manual's
// pictures from these screens, so each step asserts what the picture's alt text says.
import t from 'tap'
import {
  checkLayout,
  DESKTOP,
  goTo,
  handOn,
  see,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import { press } from '../helpers/clients/portal-join.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { button, heading, shown, tab } from './records-page.ts'

t.setTimeout(0)

/**
 * Moves the mouse away first, because it changes the colour of the row under it. Axe sees these
 * screens in patient.browser.ts, records.browser.ts and staff.browser.ts.
 */
async function takePicture(t, page, name) {
  await page.mouse.move(0, 0)
  await checkLayout(t, page, name)
}

t.test('the screens that the manual shows', { timeout: 800_000 }, async (t) => {
  const net = await startSampleNetwork(t)
  const openDevice = await startBrowser(t)
  const [phone, ward] = await Promise.all([
    openDevice(net.gateway(1).portal),
    openDevice(net.gateway(2).portal, DESKTOP),
  ])

  await signInAs(phone, 'Ana Silva')
  await see(phone, 'Some of your records disagree')
  await see(phone, 'You are not sharing with anyone')
  t.match(await shown(phone), /Share my records[^]*penicillin[^]*medicines[^]*Health problems/)
  await takePicture(t, phone, 'patient-home')

  await phone.getByRole('link', { name: 'Share my records' }).first().click()
  await phone.getByRole('searchbox').fill('rao')
  await button(phone, 'Dr Rao').click()
  for (const step of ['What can they see?', 'Why are you sharing?', 'For how long?']) {
    await heading(phone, step).waitFor()
    await press(phone, 'Next')
  }
  await see(phone, 'Dr Rao can read all kinds of record.')
  await takePicture(t, phone, 'patient-share')
  t.match(await shown(phone), 'Sensitive topics stay closed.')
  await press(phone, 'Confirm and share')
  await heading(phone, 'Your records are shared').waitFor()

  await goTo(phone, '/sharing')
  await button(phone, 'Stop sharing with Dr Rao').waitFor()
  await takePicture(t, phone, 'patient-sharing')

  await signInAs(ward, 'Dr Rao')
  await button(ward, 'Ana Silva').click()
  await press(ward, 'Open')
  await see(ward, 'Current dosages differ')
  await takePicture(t, ward, 'clinician-chart')
  const summary = await shown(ward)
  for (const words of ['St Brigid Hospital', 'pacemaker', 'penicillin', 'Asthma', 'Thyrotropin'])
    t.match(summary, words)
  t.notMatch(summary, /depress|immunodeficiency/i, 'her sensitive topics stay hidden')
  await tab(ward, 'Results')
  await see(ward, '(TSH) over time')
  await see(ward, 'The shaded band is the usual range')
  await takePicture(t, ward, 'clinician-results')

  await goTo(phone, '/activity')
  const reads = phone.getByRole('link', { name: /Dr Rao .*read \d+ records for treatment/ })
  for (const hospital of ['City Hospital', 'St Brigid Hospital'])
    await reads.filter({ hasText: hospital }).getByText('Entry proven genuine').waitFor()
  await takePicture(t, phone, 'patient-activity')

  await goTo(phone, '/emergency')
  await phone.getByLabel('Allow emergency access').waitFor()
  await takePicture(t, phone, 'patient-emergency')
  t.match(await shown(phone), /My emergency card[^]*My emergency contacts[^]*People I help/)

  await goTo(ward, '/break-glass')
  await ward.getByLabel('Look up by number').check()
  await ward.getByLabel('Patient’s number').fill('MRN-1001')
  await ward.getByLabel('Why is this an emergency?').fill('unconscious after a fall')
  await press(ward, 'Continue')
  await press(ward, 'Open the summary')
  await heading(ward, 'Ana Silva').waitFor()
  await takePicture(t, ward, 'clinician-emergency')
  t.match(await shown(ward), /\d left[^]*may be incomplete[^]*penicillin/)
  t.equal(await button(ward, 'Open the full chart').count(), 1)
  await handOn(phone, ward)
})
