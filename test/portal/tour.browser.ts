// A newcomer takes the tour of the sample portal: on a phone in English, and then again on a desktop
// in Spanish. She runs its commands in a shell, as they are printed.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { promisify } from 'node:util'
import t from 'tap'
import { listPatientConsents } from '../../client/index.ts'
import {
  checkLayout,
  checkScreen,
  DESKTOP,
  goTo,
  PHONE,
  see,
  signInAs,
  startBrowser,
} from '../helpers/clients/browser.ts'
import { startOwnNetwork } from '../helpers/networks/sample-network.ts'
import { ServiceHosts } from '../helpers/networks/service-hosts.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const TOUR_SCRIPT = /assets\/tour-/

// The tour needs Ana untouched, and leaves a node that it has started itself, so no group shares this.
const net = await startOwnNetwork(t, { hosts: new ServiceHosts(['node 4']) })
const openDevice = await startBrowser(t)
const { portal } = net.gateway(1)
const { NODE_OPTIONS: _preloads, ...env } = process.env

const press = (page, name) => page.getByRole('main').getByRole('button', { name }).first().click()
const follow = (page, name) => page.getByRole('main').getByRole('link', { name }).first().click()
const arrive = (page, name) => page.getByRole('heading', { name }).first().waitFor()
const says = (page, words) => page.locator('.tour').getByText(words).waitFor()
const command = (page) => page.locator('.tour code').innerText()
const runCommand = async (page) =>
  promisify(execFile)('sh', ['-c', await command(page)], { cwd: '/' })

/** The block of Ana's consent. */
let consentHeight

async function openBlock(page, height) {
  await page.getByLabel('Block height or transaction id').fill(String(height))
  await press(page, 'Find')
}

async function openAnasChart(page) {
  // The welcome screen shows while Dr Rao is signed in, and has a button for Ana too.
  await arrive(page, 'My patients')
  await press(page, 'Ana Silva')
  await page.getByRole('button', { name: 'Open', exact: true }).click()
}

await t.test('the first go, on a phone', LONG, async (t) => {
  const page = await openDevice(portal, PHONE, {})
  const check = (name, ids) => checkScreen(t, page, `tour-${name}`, ids)
  await see(page, 'Ana Silva')
  await check('0-welcome')
  await see(page, /goes into a ledger.*To see a failure/)
  t.match(
    await page.getByRole('link', { name: 'See the network' }).getAttribute('href'),
    '/network',
  )
  await press(page, 'Take the five-minute tour')
  await says(page, 'You will share records as Ana')
  t.match(page.sent.join(), TOUR_SCRIPT)
  await check('0-introduction')

  await press(page, 'Begin as Ana')
  await says(page, 'Choose “Share my records”')
  await check('1-share')
  await follow(page, 'Share my records')
  await page.getByRole('searchbox').fill('Rao')
  await press(page, 'Dr Rao')
  for (const question of ['What can they see?', 'Why are you sharing?', 'For how long?']) {
    await arrive(page, question)
    await press(page, 'Next')
  }
  await press(page, 'Confirm and share')
  await says(page, 'Ana’s consent is in the ledger')
  await arrive(page, 'Your records are shared')
  await checkLayout(t, page, 'tour-1-shared')

  await press(page, 'Continue as Dr Rao')
  await says(page, 'You are Dr Rao')
  await checkLayout(t, page, 'tour-2-read')
  // The tour goes on after a lock.
  await page.getByRole('button', { name: 'Lock' }).click()
  await press(page, 'Continue as Dr Rao')
  await openAnasChart(page)
  await says(page, 'This is Ana’s chart')
  await see(page, 'penicillin')
  await check('2-chart')
  await page.reload()

  await press(page, 'Continue as Ana')
  await says(page, 'Open the newest one by Dr Rao')
  await see(page, /Dr Rao.* read \d+ records/)
  await checkLayout(t, page, 'tour-3-activity')
  await follow(page, /Dr Rao.* read \d+ records/)
  await says(page, 'Now choose “Open block”')
  await checkLayout(t, page, 'tour-4-entry')
  await press(page, /^Open block \d+/)
  await says(page, 'This block of the ledger holds the read')
  await see(page, /^\d requests? to read records$/)
  await arrive(page, /^Block \d+$/)
  await check('4-block', await page.locator('dd code').allInnerTexts())

  await t.test('a block shows its consents to Ana, a visitor and an administrator', async (t) => {
    const { client, id } = await net.person('ana')
    const [{ changedAt }] = await listPatientConsents(client, {
      account: client.signer(),
      patient: id,
      member: 1,
    })
    const visitor = await openDevice(`${portal}/#/network`, DESKTOP, {})
    const administrator = await openDevice(portal, DESKTOP, {})
    await signInAs(administrator, 'Kim Adler')
    t.notMatch(administrator.sent.join(), TOUR_SCRIPT, 'whoever only picks a person loads no tour')
    await goTo(administrator, '/network')
    consentHeight = changedAt
    for (const each of [page, visitor, administrator]) {
      await openBlock(each, consentHeight)
      await see(each, /^\d consents? or refusals?$/)
    }
    t.match(administrator.sent.join(), '/api/blockOutline')
    const outline = await (await fetch(`${portal}/sample-blocks/${consentHeight}`)).text()
    t.notMatch(outline, /[0-9a-f]{16}/, 'the outline has no id')
    for (const height of ['0', 'x', '999999'])
      t.equal((await fetch(`${portal}/sample-blocks/${height}`)).status, 404, height)
    for (const each of [visitor, administrator]) await each.context().close()
  })

  await press(page, 'Continue as Dr Rao')
  await says(page, 'run this in a new terminal')
  await check('5-command')
  await follow(page, 'Open the Network page')
  await see(page, 'All 4 nodes are working.')
  await runCommand(page)
  await net.network.nodes[3].child.exited
  await says(page, 'is down, and the other nodes go on')
  await see(page, '3 of 4 nodes are working.')
  await checkLayout(t, page, 'tour-5-network')
  await press(page, 'Read the chart again')
  await openAnasChart(page)
  await says(page, 'The chart opened with a node down')
  await see(page, 'penicillin')
  await check('5-end')

  const node = spawn('sh', ['-c', `exec ${await command(page)}`], {
    cwd: '/',
    env,
    stdio: 'ignore',
  })
  const exited = once(node, 'exit')
  t.parent.teardown(() => node.kill() && exited)
  await says(page, 'All nodes are running again')
  await press(page, 'Finish the tour')
  await see(page, 'Take the five-minute tour')
  t.equal(await page.locator('.tour').count(), 0)
  await page.context().close()
})

await t.test('a second go, on a desktop and in Spanish', LONG, async (t) => {
  const page = await openDevice(portal, DESKTOP, { locale: 'es' })
  const check = (name, ids) => checkLayout(t, page, `tour-es-${name}`, ids)
  async function begin() {
    await press(page, 'Hacer el recorrido')
    await press(page, 'Empezar como Ana')
    await says(page, 'Ana ya comparte sus registros')
  }
  await begin()
  await page.getByRole('button', { name: 'Salir', exact: true }).click()
  await begin()
  await press(page, 'Seguir como Dr Rao')
  await says(page, 'Usted es Dr Rao')
  await goTo(page, '/account')
  await follow(page, 'Ir a la pantalla de este paso')
  await openAnasChart(page)
  await says(page, 'Este es el historial de Ana')
  await check('2-chart')
  await press(page, 'Seguir como Ana')
  await follow(page, /Dr Rao.* leyó/)
  await press(page, /^Abrir el bloque \d+/)
  await see(page, /^\d solicitud(es)? para leer registros$/)
  await check('4-block', await page.locator('dd code').allInnerTexts())
  await press(page, 'Seguir como Dr Rao')
  await says(page, 'ejecute esto en otra terminal')
  await runCommand(page)
  await says(page, 'el nodo se detuvo')
  await follow(page, 'Abrir la página de la red')
  await see(page, '3 of 4 nodes are working.')
  await check('5-network')
  await press(page, 'Leer otra vez el historial')
  await openAnasChart(page)
  await says(page, 'El historial se abrió con un nodo detenido')
  t.strictSame(page.faults, [])
  await page.context().close()
})

await t.test('no portal offers to stop its own node', async (t) => {
  for (const member of [1, 2, 3]) {
    const nodes = await (await fetch(`${net.gateway(member).portal}/sample-nodes`)).json()
    t.same(
      nodes.map((node) => node.member),
      [1, 2, 3, 4].filter((each) => each !== member),
    )
  }
})

await t.test('a gateway without sample people has no tour', LONG, async (t) => {
  await net.reopenGateway(1, { portal: { port: Number(new URL(portal).port), url: portal } })
  t.equal((await fetch(`${portal}/sample-nodes`)).status, 404)
  const page = await openDevice(portal, PHONE, {})
  await page.evaluate(() => sessionStorage.setItem('tour', 'share'))
  await page.reload()
  await arrive(page, 'New here?')
  t.notMatch(await page.locator('body').innerText(), /tour/i)
  t.notMatch(page.sent.join(), TOUR_SCRIPT)

  t.equal((await fetch(`${portal}/sample-blocks/${consentHeight}`)).status, 404)
  await goTo(page, '/network')
  await openBlock(page, consentHeight)
  await see(page, /^\d transactions?, of a kind that is not shown here$/)
  t.notMatch(page.sent.join(), '/sample')
})
