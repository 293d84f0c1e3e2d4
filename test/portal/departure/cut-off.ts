// A member is removed at once and without a successor, while its node is away and never hears of it.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import { startNode } from '../../../cli/devnet/dev-network.ts'
import { http } from '../../../client/index.ts'
import { createInvitation, parseRecoveryCode, recoverWallet } from '../../../client/portal/index.ts'
import { checkScreen, PHONE, see } from '../../helpers/clients/browser.ts'
import {
  addPasskeyDevice,
  joinWithPasskey,
  keepRecoveryCode,
  press,
} from '../../helpers/clients/portal-join.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { eventually } from '../../helpers/dev.ts'
import { settingsOf } from './own-portal.ts'

const REMOVED = 4
const SUCCESSOR = 1
const PASSPHRASE = 'a long walk by the sea'

export async function testCutOff(t, { net, openDevice, portalOf, membership }) {
  const cli = new CommandLine(net.network.directory)
  t.teardown(() => cli.stop())
  async function govern(member, ...args) {
    const [config, key] = ['custodian.yaml', 'governance.json'].map((name) =>
      join(net.folderOf(member), name),
    )
    const { code, stderr } = await cli.run(...args, '--config', config, '--governance', key)
    assert.equal(code, 0, stderr)
  }
  const { portal } = portalOf(REMOVED)
  const identifier = { system: 'urn:example:mrn', value: randomUUID() }
  const invitee = { kind: 'patient', name: 'Una Reed', birthDate: '1966-02-03', identifier }
  const { client } = net.institution(REMOVED)
  const { link } = await createInvitation(client, portalOf(REMOVED), invitee)
  const page = await openDevice(portal, PHONE, { serviceWorkers: 'block' })
  await addPasskeyDevice(page)
  await joinWithPasskey(page, link, invitee.birthDate)
  await page.goto('about:blank')

  const { nodes, gateways, directory } = net.network
  const { id, name, child } = nodes[REMOVED - 1]
  await Promise.all([child.stop(), gateways[REMOVED - 1].child.stopService()])
  await govern(SUCCESSOR, 'member', 'propose', 'remove', '--member', String(REMOVED), '--now')
  const { open: proposal } = await membership()
  for (const member of [2, 3]) await govern(member, 'member', 'vote', proposal)
  await eventually(membership, ({ voters, underWay }) => voters.length === 3 && underWay === null)
  const stale = await startNode(id, name, directory, undefined, undefined, net.launch)
  t.teardown(() => stale.child.stop())

  // The page loads before its gateway has found out, and the nodes refuse it as in production.
  const before = { ...(await settingsOf(net, SUCCESSOR)), member: REMOVED }
  await page.route('**/settings.json', (route) => route.fulfill({ json: before }), { times: 1 })
  await page.routeWebSocket(/\/ws$/, (socket) =>
    page.url().startsWith(portal) ? undefined : socket.connectToServer(),
  )
  await net.reopenGateway(REMOVED)
  await page.goto(portal)
  await see(page, 'We cannot tell you yet who keeps your records')
  await checkScreen(t, page, 'left-no-successor')
  const own = await http(stale.rpc).request('cluster_membership', {})
  t.ok(own.members[REMOVED - 1].active, 'its own node still counts it as a member')
  t.match(await net.fhir(REMOVED, 'GET', 'Patient?name=Reed'), {
    status: 503,
    text: /left the network, and no successor is known yet/,
  })

  const succession = ['--departed', String(REMOVED), '--successor', String(SUCCESSOR)]
  for (const member of [SUCCESSOR, 2])
    await govern(member, 'custody', 'vote-successor', ...succession)
  await eventually(
    () => settingsOf(net, REMOVED),
    ({ left }) => left.successor !== undefined,
  )
  await page.reload()
  await see(page, 'may not work at City Hospital')
  await press(page, 'Unlock with passkey')
  for (const at of [0, 1]) await page.locator('input[type=password]').nth(at).fill(PASSPHRASE)
  t.equal(await page.locator('.recovery-code').count(), 0, 'her code did not pass')
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    press(page, 'Save the file'),
  ])
  await checkScreen(t, page, 'left-file')

  await eventually(membership, ({ successions }) => successions.length === 0)
  await eventually(
    () => settingsOf(net, SUCCESSOR),
    ({ departed }) => departed !== undefined,
  )
  await page.getByRole('link', { name: 'Go to City Hospital' }).click()
  await page.getByRole('link', { name: 'I have a wallet file' }).click()
  await page.getByLabel('Wallet file', { exact: true }).setInputFiles(await download.path())
  await page.getByLabel('The file’s passphrase').fill(PASSPHRASE)
  await press(page, 'Continue')
  await press(page, 'Use a passkey')
  const code = parseRecoveryCode(await keepRecoveryCode(page))
  const { client: anyone } = net.institution(SUCCESSOR)
  const { name: holder } = await recoverWallet(anyone, portalOf(SUCCESSOR), code)
  t.equal(holder, invitee.name, 'she is in at the successor, with a new code')
  await page.context().close()
  await Promise.all([stale.child.stop(), net.network.custodians[REMOVED - 1].stop()])
  await gateways[REMOVED - 1].child.stop()
}
