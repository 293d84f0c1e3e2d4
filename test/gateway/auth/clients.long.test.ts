// `stele client` at a running gateway: read-back needs the governance key, and a removal ends everything.
import { globSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { once } from 'node:events'
import { join } from 'node:path'
import t from 'tap'
import { parse } from 'yaml'
import { listReadBack } from '../../../client/actions/staff/read-back.ts'
import { governanceSigner } from '../../../cli/commands/member/member.ts'
import { describeAlerts, describeAudit, listAlerts, listAudit } from '../../../client/index.ts'
import * as portal from '../../../main/sdk/portal.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { newClientKeys, registerClient, signInSystem } from '../../helpers/clients/fhir-clients.ts'
import { enrolPatient } from '../../helpers/scenes/gateway-patient.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const FORBIDDEN = { code: 'GATEWAY_FORBIDDEN' }
const GOVERNANCE = ['--governance', 'governance.json']

const net = await startSampleNetwork(t, { members: 1 })
const folder = net.folderOf(1)
const config = join(folder, 'custodian.yaml')
const { client: operator } = net.institution(1)
const at = { member: 1, portal: net.gateway(1).portal }
const patient = await enrolPatient(net, 1, null)
const line = new CommandLine(folder)
t.teardown(() => line.stop())

async function stele(...args) {
  const { code, stdout, stderr } = await line.run(...args, '--config', config, '--json')
  if (code !== 0) throw new Error(stdout + stderr)
  return JSON.parse(stdout)
}
const read = async (headers) =>
  (await net.fhir(1, 'GET', `Patient/${patient.id}`, undefined, headers)).status

await t.test('only the governance key gives read-back, or new keys for it', LONG, async (t) => {
  const first = await newClientKeys()
  const second = await newClientKeys()
  writeFileSync(join(folder, 'first.json'), JSON.stringify(first.keys))
  writeFileSync(join(folder, 'second.json'), JSON.stringify(second.keys))
  const signIn = (keys) => signInSystem(net.gateway(1), 'archive', keys)
  const add =
    'client add archive --name Archive --scopes system/*.rs --role physician --keys first.json --read-back'.split(
      ' ',
    )
  await t.rejects(stele(...add), /needs --governance/)
  const { settings, account } = await stele(...add, ...GOVERNANCE)
  t.match(await stele(...add, ...GOVERNANCE), { revision: 1 })
  t.equal(await read(await signIn(first)), 200)

  const swap = { settings: { ...settings, keys: second.keys }, revision: 1 }
  const save = (params) => portal.callPortalSigned(operator, at, 'client_save', params)
  const key = await governanceSigner({ config, governance: join(folder, 'governance.json') })
  const approve = (params, by = key) =>
    toHex(by.sign(portal.fhirClientApproval(net.chain.id, 1, params)))
  await t.rejects(save(swap), FORBIDDEN)
  await t.rejects(save({ settings: { ...settings, id: 'copy' }, revision: 0 }), FORBIDDEN)
  for (const approval of [
    approve(swap, operator.signer().signer),
    approve({ settings, revision: 1 }),
    approve({ ...swap, revision: 0 }),
  ])
    await t.rejects(save({ ...swap, approval }), FORBIDDEN)
  await t.rejects(
    save({ ...swap, settings: { ...swap.settings, readBack: false } }),
    /readBack cannot be changed/,
  )

  await stele('client', 'change', 'archive', '--keys', 'second.json', ...GOVERNANCE)
  await t.rejects(signIn(first), /invalid_client/)
  const headers = await signIn(second)
  t.equal(await read(headers), 200)
  await stele('client', 'remove', 'archive')
  t.equal(await read(headers), 401)
  t.match(await listReadBack(operator, { account: fromHex(account) }), {
    items: [{ standing: 'withdrawn' }],
  })
  await t.rejects(stele(...add, ...GOVERNANCE), /never used again/)
})

await t.test("approving only a client's account gives no read-back", LONG, async (t) => {
  const { id, signIn } = await registerClient(net, 1, { role: 'physician' })
  const headers = await signIn()
  t.equal(await read(headers), 404)
  const { account } = await stele('client', 'show', id)
  await stele('identity', 'read-back', 'approve', '--account', account, ...GOVERNANCE)
  t.equal(await read(headers), 403)
  await stele('identity', 'group', 'remove', 'urn:stele:read-back', '--account', account)
  t.equal(await read(headers), 404)
})

await t.test('a removal deletes subscriptions and exports before it answers', LONG, async (t) => {
  const receiver = createServer((_request, response) => response.end())
  await once(receiver.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => receiver.close())
  const endpoint = `http://127.0.0.1:${receiver.address().port}/hook`
  const { signIn, remove } = await registerClient(net, 1, { endpoints: [endpoint] })
  const headers = await signIn()
  const files = () =>
    new Set(globSync('gateway/{subscriptions,exports}/files/*/*', { cwd: folder }))
  const before = files()
  const subscription = {
    resourceType: 'Subscription',
    status: 'requested',
    reason: 'Results',
    criteria: `Observation?patient=${patient.id}`,
    channel: { type: 'rest-hook', endpoint },
  }
  t.equal((await net.fhir(1, 'POST', 'Subscription', subscription, headers)).status, 201)
  const started = await net.fhir(1, 'GET', 'Patient/$export', undefined, {
    ...headers,
    prefer: 'respond-async',
  })
  t.equal(started.status, 202)
  t.equal(files().difference(before).size, 2)
  await remove()
  t.equal(files().difference(before).size, 0)
})

await t.test('a secret is shown once, and a change keeps the other settings', LONG, async (t) => {
  const add =
    'client add diary --name Diary --scopes patient/*.rs --secret --redirect-uri diary://a --redirect-uri diary://b --origin https://diary.example'.split(
      ' ',
    )
  const { secret, ...added } = await stele(...add)
  t.match(secret, /^[0-9a-f]{64}$/)
  t.strictSame(await stele(...add), added)
  const { origins: _, ...others } = added.settings
  t.strictSame((await stele('client', 'change', 'diary', '--no-origin')).settings, others)
  t.match(
    (await line.run('client', 'show', 'diary', '--config', config)).stdout,
    /changed +\w{64} +origins/,
  )
  await stele('client', 'remove', 'diary')
  t.match((await line.run('client', 'list', '--config', config)).stdout, /diary +Diary +removed/)
})

await t.test(
  'a new key alerts the officer and shows in trails, however it came',
  LONG,
  async (t) => {
    const { client: officer } = await net.person('weber')
    const [first, second, third] = await Promise.all([1, 2, 3].map(newClientKeys))
    const setOf = (...pairs) => ({ keys: pairs.flatMap(({ keys }) => keys.keys) })
    const signIn = (id, pair) => signInSystem(net.gateway(1), id, pair)
    const accountOf = async (id) =>
      (await portal.listFhirClients(operator, at)).find(({ settings }) => settings.id === id)
        .account
    async function alertsOn(id) {
      const account = await accountOf(id)
      const { alerts } = await listAlerts(officer)
      return alerts.filter(
        ({ kind, requester }) => kind === 'new-client-key' && requester === account,
      )
    }
    const count = async (id) => (await alertsOn(id)).length

    const { id, settings } = await registerClient(net, 1, { role: 'physician', keys: third.keys })
    let revision = 1
    async function change(changes) {
      await portal.saveFhirClient(operator, at, {
        settings: { ...settings, ...changes },
        revision: revision++,
      })
      return count(id)
    }
    await change({ keys: first.keys })
    await read(await signIn(id, first))
    t.equal(await count(id), 0, 'a client without an account held no consent')
    t.equal(await change({ keys: setOf(first, second) }), 1)
    await read(await signIn(id, second))
    const account = await accountOf(id)
    const { entries } = await listAudit(officer, { subject: fromHex(patient.id) })
    const own = entries
      .filter(({ decision }) => toHex(decision.requester) === account)
      .sort((a, b) => a.height - b.height)
    const trail = (await describeAudit(officer, own)).entries
    t.notMatch(trail[0].sentence, 'new key')
    t.match(trail.at(-1).sentence, /This system got a new key on \d{4}-/)
    t.match(
      (await describeAlerts(officer, await alertsOn(id))).alerts[0].sentence,
      /^Test client.* got a new key/,
    )
    t.equal(await change({ keys: second.keys, name: 'Renamed' }), 1, 'a key less is no new key')
    t.equal(await change({ keys: first.keys }), 2, 'a removed key comes back')
    const application = { keys: undefined, scopes: 'patient/*.rs', redirectUris: ['diary://a'] }
    t.equal(await change({ ...application, secretDigest: 'ab'.repeat(32) }), 3)
    t.equal(await change(application), 4, 'it needs no secret any more')

    let served = first.keys
    const server = createServer((_request, response) =>
      response.setHeader('cache-control', 'no-store').end(JSON.stringify(served)),
    )
    await once(server.listen(0, '127.0.0.1'), 'listening')
    t.teardown(() => server.close().closeAllConnections())
    const configure = (keys) =>
      net.restartGateway(1, {
        clients: [
          ...configured,
          { id: 'rotating', name: 'Rotating', scopes: 'system/*.cruds', keys },
        ],
      })
    const { clients: configured } = parse(readFileSync(net.gateway(1).config, 'utf8'))
    const use = (pair) => signIn('rotating', pair).then(() => count('rotating'))
    const file = join(folder, 'rotating.json')
    writeFileSync(file, JSON.stringify(first.keys))
    await configure(file)
    t.equal(await use(first), 0)
    writeFileSync(file, JSON.stringify(setOf(first, second)))
    t.same([await use(first), await use(second)], [1, 1], 'a key file')
    await configure(`http://127.0.0.1:${server.address().port}/keys`)
    t.equal(await use(first), 2, 'an address in the configuration')
    served = setOf(first, third)
    t.same([await use(third), await use(first), await use(third)], [3, 3, 3], 'a key server')
    t.equal(await count(id), 4, 'a restart repeats nothing')
  },
)
