// A patient prints, saves and links her summary, and a doctor without an account opens it.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { parseHealthLink } from '../../../main/sdk/portal.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { checkScreen, DESKTOP, goTo, handOn, see, signInAs } from '../../helpers/clients/browser.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'

const press = (page, name) => page.getByRole('button', { name, exact: true }).click()
const RESTRICTED = { system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }

async function savedBy(page) {
  const [file] = await Promise.all([page.waitForEvent('download'), press(page, 'Save as a file')])
  return readFileSync(await file.path(), 'utf8')
}

/** `net` is from `startSampleNetwork`, and `openDevice` from `startBrowser`. */
export async function linkSteps(t, net, openDevice) {
  const { portal } = net.gateway(1)
  const stored = await net.fhir(1, 'POST', 'MedicationStatement', {
    resourceType: 'MedicationStatement',
    meta: { security: [RESTRICTED] },
    status: 'active',
    subject: { reference: `Patient/${toHex((await net.person('ana')).id)}` },
    medicationCodeableConcept: { text: 'Clozapine' },
  })
  t.equal(stored.status, 201)
  const phone = await openDevice(portal)
  await signInAs(phone, 'Ana Silva', '/sharing')
  await phone.getByRole('link', { name: 'Give your summary to any doctor' }).click()
  await see(phone, 'These sensitive records are left out')
  await see(phone, 'Clozapine')
  await checkScreen(t, phone, 'link-choices')
  await phone.emulateMedia({ media: 'print' })
  const paper = await phone.locator('body').innerText()
  await phone.emulateMedia({ media: 'screen' })
  t.notMatch(paper, /^Back$/m, 'the paper has no controls')
  for (const copy of [paper, await savedBy(phone)]) {
    t.match(copy, /Ana Silva[^]*penicillin/)
    t.notMatch(copy, /Clozapine|sensitive/i, 'nothing tells of what is left out')
  }

  await phone.getByLabel('Include my sensitive records').check()
  await press(phone, 'Make a link')
  await phone.getByLabel('Passcode').fill('blue door')
  await press(phone, 'Make the link')
  const link = await phone.getByLabel('Link', { exact: true }).inputValue()
  await checkScreen(t, phone, 'link-code')
  await press(phone, 'Close')

  // Options give the doctor a browser that has never loaded the portal.
  const desk = await openDevice(link, DESKTOP, {})
  async function open(passcode, outcome) {
    await desk.getByLabel('Your name and workplace').fill('Dr Ito, Osaka')
    await desk.getByLabel('Passcode').fill(passcode)
    await press(desk, 'Open')
    await see(desk, outcome)
  }
  await open('red door', 'Tries left: 9')
  await checkScreen(t, desk, 'viewer-form')
  await open('blue door', 'The patient supplied this summary')
  await see(desk, 'Clozapine')
  await checkScreen(t, desk, 'viewer-summary')
  t.match(await savedBy(desk), 'Clozapine')
  await t.rejects(
    desk.evaluate(() => indexedDB.open('any')),
    /SecurityError/,
    'the viewer cannot reach a wallet',
  )
  const { key, url } = parseHealthLink(link)
  t.notMatch(
    [...phone.sent, ...desk.sent, desk.url()].join(),
    new RegExp(`${key}|shlink|Clozapine`),
  )

  await goTo(phone, '/activity')
  await see(phone, '“Dr Ito, Osaka” opened your summary')
  await checkScreen(t, phone, 'link-activity')
  await phone.getByRole('link', { name: 'Your links' }).click()
  await press(phone, 'Show the code')
  t.equal(await phone.getByLabel('Link', { exact: true }).inputValue(), link)
  await press(phone, 'Close')
  await press(phone, 'Stop this link')
  await see(phone, 'You stopped it.')
  await desk.goto(link)
  await open('blue door', 'This link no longer works')
  const log = readFileSync(join(net.folderOf(1), 'gateway.log'), 'utf8')
  t.notMatch(log, new RegExp(`${url.slice(-43)}|Osaka|blue door`))

  const example = corpusPath('health-links')
  const options = { skip: !example && CORPUS_ABSENT, timeout: 300_000 }
  await t.test("the specification's example opens from a local copy", options, async (t) => {
    const path = (ending) => join(example, `IPS_IG-bundle-01-${ending}`)
    const { shlinkBare } = JSON.parse(readFileSync(path('shl-details.json'), 'utf8'))
    await desk.route(/^https:/, (route) => route.abort())
    await desk.getByLabel('Link', { exact: true }).fill(shlinkBare)
    await desk.getByText('I have a copy').click()
    await desk.getByLabel('Encrypted file').setInputFiles(path('enc.txt'))
    await press(desk, 'Open')
    await see(desk, 'Martha DeLarosa')
    t.match(await desk.locator('.summary').innerText(), /penicillin[^]*anastrozole/i)
    await checkScreen(t, desk, 'viewer-example')
  })
  await Promise.all([handOn(phone), desk.context().close()])
}
