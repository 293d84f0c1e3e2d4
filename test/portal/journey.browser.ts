// The whole story in the portal, with no terminal: an invitation, a passkey, an import, a consent,
// a read that the patient sees as it happens, a revocation and a refusal.
import t from 'tap'
import { buildManualIfChanged } from '../../host/portal-build.ts'
import { generatePatientBundle } from '../../interop/fhir/generator.ts'
import {
  checkScreen,
  DESKTOP,
  goTo,
  handOn,
  PHONE,
  see,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import { addPasskeyDevice, joinWithPasskey, press } from '../helpers/clients/portal-join.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'

t.setTimeout(0)
const NAME = 'Eva Lind'
const BORN = '1990-04-12'
const SYSTEM = 'urn:example:mrn'
const NUMBER = '5823'

const follow = (page, name) => page.getByRole('link', { name }).first().click()
const arrive = (page, name) => page.getByRole('heading', { name }).waitFor()

const guideLink = (page) => page.getByRole('contentinfo').getByRole('link')

/** Follows the screen's link to its guide, and checks that the new tab learns nothing of the portal's. */
async function readGuide(t, page, path, title) {
  const [tab] = await Promise.all([page.context().waitForEvent('page'), guideLink(page).click()])
  await tab.getByRole('heading', { name: title, level: 1 }).waitFor()
  t.equal(tab.url(), new URL(path, page.url()).href)
  const known = await tab.evaluate(() => [window.opener, document.referrer, sessionStorage.length])
  t.strictSame(known, [null, '', 0], 'the guide has no opener, referrer or session')
  await tab.close()
}

function chartFile() {
  const bundle = JSON.parse(Buffer.from(generatePatientBundle(7, 0)))
  const entry = bundle.entry.find(({ resource }) => resource.resourceType === 'Patient')
  const person = { name: [{ given: ['Eva'], family: 'Lind' }], birthDate: BORN }
  const identifier = [{ system: SYSTEM, value: NUMBER }]
  entry.resource = { resourceType: 'Patient', id: entry.resource.id, identifier, ...person }
  const subject = { reference: entry.fullUrl }
  bundle.entry.push({
    resource: { resourceType: 'Condition', id: 'c', subject, code: { text: 'Tennis elbow' } },
  })
  return {
    name: 'eva.json',
    mimeType: 'application/json',
    buffer: Buffer.from(JSON.stringify(bundle)),
  }
}

t.test(
  'a new patient shares her records, sees the read, and stops',
  { timeout: 800_000 },
  async (t) => {
    await buildManualIfChanged()
    const net = await startSampleNetwork(t, { members: 2 })
    const openDevice = await startBrowser(t)
    const [office, phone, ward] = await Promise.all([
      openDevice(net.gateway(1).portal, DESKTOP),
      openDevice(net.gateway(1).portal, PHONE, { serviceWorkers: 'allow' }),
      openDevice(net.gateway(2).portal, DESKTOP),
    ])
    await see(phone, 'Ana Silva')
    await checkScreen(t, phone, 'sign-in')
    await readGuide(t, phone, '/docs/patients/join.html', 'Join')

    await signInAs(office, 'Kim Adler')
    await follow(office, 'Invite')
    await press(office, 'Invite a patient')
    await office.getByLabel('Full name').fill(NAME)
    await office.getByLabel('Date of birth').fill(BORN)
    await office.getByLabel('Record number (optional)').fill(NUMBER)
    const kinds = office.getByLabel('Kind of number')
    t.match(await kinds.innerText(), 'Number like AAA-0000 (example mrn)')
    await kinds.selectOption('Another kind')
    await office.getByLabel('Who issues the number').fill(SYSTEM)
    await press(office, 'Make the invitation')
    const link = await office.getByLabel('Invitation link', { exact: true }).inputValue()

    await addPasskeyDevice(phone)
    await joinWithPasskey(phone, link, BORN)
    await see(phone, 'You are not sharing with anyone')

    await follow(office, 'Import')
    await office.getByLabel('File to import').setInputFiles(chartFile())
    await office.getByRole('button', { name: /^Import \d+ records/ }).click()
    await see(office, /\d+ records stored\./)
    await follow(phone, 'Records')
    await see(phone, 'Tennis elbow')

    await signInAs(ward, 'Dr Rao')
    await see(ward, 'Nobody is on this list yet')
    await follow(phone, 'Home')
    await follow(phone, 'Share my records')
    await phone.getByRole('searchbox').fill('adler')
    await readGuide(t, phone, '/docs/patients/share.html', 'Share your records')
    t.equal(await phone.getByRole('searchbox').inputValue(), 'adler', 'her work is still there')
    await phone.getByRole('button', { name: 'Kim Adler' }).click()
    await see(phone, 'rules do not let Kim Adler read')
    await press(phone, 'Back')
    await phone.getByRole('searchbox').fill('rao')
    await phone.getByRole('button', { name: 'Dr Rao' }).click()
    for (const step of ['What can they see?', 'Why are you sharing?', 'For how long?']) {
      await arrive(phone, step)
      await press(phone, 'Next')
    }
    await press(phone, 'Confirm and share')
    await arrive(phone, 'Your records are shared')
    await follow(phone, 'Home')
    await see(phone, 'Nobody else has asked for your records')

    await ward.getByRole('button', { name: NAME }).click()
    await see(ward, 'Purpose: treatment.')
    t.equal(await ward.getByLabel('Purpose').count(), 0)
    await press(ward, 'Open')
    await see(ward, 'Tennis elbow')
    await see(phone, /Dr Rao .*read \d+ records for treatment/)
    t.pass('the patient sees the read without touching her phone')

    await phone.getByRole('button', { name: 'Stop sharing with Dr Rao' }).click()
    await press(phone, 'Yes, stop sharing')
    await see(phone, 'You have stopped sharing with')
    await press(phone, 'Close')
    await arrive(ward, 'Your access has ended')
    await press(ward, 'Try to open it again')
    await press(ward, 'Open')
    await arrive(ward, 'You cannot open this chart')
    t.notMatch(await ward.locator('main').innerText(), 'Tennis elbow')
    await see(phone, 'and got nothing')
    await goTo(phone, '/more')
    await checkScreen(t, phone, 'more')
    await readGuide(t, phone, '/docs/patients/index.html', 'For patients')
    for (const [page, guide] of [
      [ward, 'docs/clinicians/portal.md'],
      [office, 'docs/staff/portal.md'],
    ]) {
      await goTo(page, '/more')
      await arrive(page, 'More')
      const address = await guideLink(page).getAttribute('href')
      t.equal(
        address,
        guide.replace('.md', '.html'),
        'one screen has a guide for each kind of user',
      )
    }

    const own = net.network.gateways.flatMap(({ portal }) => portal)
    const origins = [...own, ...net.network.nodes.map(({ rpc }) => rpc)]
    const urls = [office, phone, ward].flatMap((page) =>
      page.sent.flatMap((line) => /^http\S+/.exec(line) ?? []),
    )
    t.strictSame(
      urls.filter((url) => !origins.includes(new URL(url).origin)),
      [],
      'no other host is called',
    )
    t.notMatch(phone.sent.join('\n'), /Tennis|Lind\b/, 'her name and records are not sent in clear')
    t.strictSame(
      [office, phone, ward].flatMap((page) => page.faults),
      [],
    )

    await handOn(office, ward)

    const cached = await phone.evaluate(async () => {
      await navigator.serviceWorker.ready
      return (await (await caches.open('pages')).keys()).map(({ url }) => new URL(url).pathname)
    })
    t.ok(cached.includes('/'))
    t.strictSame(
      cached.filter((path) => !/^\/(?:assets\/.+|icon\.svg|manifest\.webmanifest)?$/.test(path)),
      [],
      "only the page's own files are cached",
    )
    await net.gateway(1).child.stop()
    await phone.reload()
    await see(phone, 'We cannot reach the service')
    await net.restartGateway(1)
    await press(phone, 'Try again')
    await press(phone, 'Unlock with passkey')
    await phone.getByRole('navigation').waitFor()
  },
)
