// An administrator adds, changes and removes a client of the FHIR API, in Chromium.
import { createHash } from 'node:crypto'
import t from 'tap'
import { listFhirClients } from '../../main/sdk/portal.ts'
import {
  checkScreen,
  DESKTOP,
  handOn,
  see,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import { newClientKeys, signInSystem } from '../helpers/clients/fhir-clients.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'

t.setTimeout(0)

await t.test('an administrator manages a client', { timeout: 900_000 }, async (t) => {
  const { gateway, institution } = await startSampleNetwork(t, { members: 2 })
  const at = { member: 1, portal: gateway(1).portal }
  const page = await (await startBrowser(t))(at.portal, DESKTOP)
  await signInAs(page, 'Kim Adler', '/clients')
  const id = 'ward-board'
  const pair = await newClientKeys()
  const click = (name, within = page) => within.getByRole('button', { name, exact: true }).click()
  const field = (label) => page.getByLabel(label, { exact: true })
  const row = page.getByRole('button', { name: id })

  await click('Add a client')
  await field('Client id').fill(id)
  await field('Name').fill('Ward board')
  await field('Scopes').fill('system/*.rs')
  await field('Public keys').fill(JSON.stringify({ ...pair.keys.keys[0], d: 'AA' }))
  await click('Save')
  await see(page, /must not hold a private key/)
  await field('Public keys').fill(JSON.stringify(pair.keys))
  await click('Save')
  await row.click()
  await t.resolves(signInSystem(gateway(1), id, pair, 'system/*.rs'))
  await see(page, 'Added by Kim Adler')
  await checkScreen(t, page, 'client')

  await field('A new secret').check()
  await field('Redirect addresses').fill('https://board.example/back')
  await click('Save')
  const secret = await field('Secret').inputValue()
  const all = await listFhirClients(institution(1).client, at)
  const { settings } = all.find((each) => each.settings.id === id)
  t.equal(settings.secretDigest, createHash('sha256').update(secret).digest('hex'))
  await row.waitFor()
  await checkScreen(t, page, 'clients')

  await row.click()
  await click('Remove')
  await click('Remove', page.getByRole('dialog'))
  await row.getByText('Removed').waitFor()
  t.equal(await field('Secret').count(), 0)
  await handOn(page)
})
