// Two gateways on one PostgreSQL serve one client in turn, while each and the database fail.
import { randomBytes } from 'node:crypto'
import { copyFileSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { chartOf } from '../../../bench/capacity/export.ts'
import { startChild } from '../../../cli/devnet/children.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { keysFromSeeds } from '../../../client/account.ts'
import { grantConsent } from '../../../client/actions/consent.ts'
import { createClient } from '../../../client/create-client.ts'
import { callPortal, callPortalSigned, signedMethod } from '../../../client/gateway/call.ts'
import { uploadSigned } from '../../../client/gateway/upload.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { poll } from '../../../primitives/async/retry.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { createAuthority } from '../../helpers/networks/certificates.ts'
import { eventually } from '../../helpers/dev.ts'
import { newNumber, pid, resultOf, sendAll } from '../../helpers/clients/feed.ts'
import { startPostgres } from '../../helpers/networks/postgres.ts'
import { startProduction } from '../../helpers/networks/production.ts'
import { startReceiver } from '../../helpers/clients/receiver.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { spawnStele } from '../../helpers/stele.ts'
import { addNoteAt } from './database-notes-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
/** A starved machine must not cause a takeover of its own. The full size has the default. */
const LEASE_SECONDS = bySize({ usual: 7, full: 3 })
const HOST = '127.0.0.1'
const directory = mkdtempSync(join(tmpdir(), 'stele-'))
process.once('exit', () => rmSync(directory, { recursive: true, force: true }))
const receiver = await startReceiver(t)

/** The second gateway reaches the custodian over mutual TLS. */
async function configure({ configOf, folderOf }) {
  const { ca, issue } = createAuthority(directory, 'link')
  const [port] = await freePorts(1)
  const own = configOf(1, 'custodian')
  const remote = join(folderOf(1), 'remote.yaml')
  copyFileSync(own, remote)
  const tls = { ...issue('custodian'), clientCa: ca }
  await setYamlValue(own, ['listen'], { host: HOST, port, tls, gateways: ['second'] })
  await setYamlValue(remote, ['remote'], {
    urls: [`https://${HOST}:${port}`],
    tls: { ca, ...issue('second', { hosts: ['second'] }) },
  })
  const [feed] = loadGatewayConfig(configOf(1, 'gateway')).clients
  await setYamlValue(
    configOf(1, 'gateway'),
    ['clients'],
    [{ ...feed, endpoints: [`${receiver.url}/`] }],
  )
}
const isHere = (_member, role) => role !== 'gateway'
const [net, postgres] = await Promise.all([
  startProduction(t, directory, { members: 1, configure, isHere }),
  startPostgres(t),
])
const site = net.site(1)
const { client: operator } = net.institution(1)

const gateways = []
t.teardown(() => Promise.all(gateways.map((each) => stop(each))))
async function start(gateway) {
  const args = ['gateway', '--config', gateway.config, '--json']
  gateway.child = await startChild(gateway.name, args, site.folder, { env: net.env, tied: true })
}
function stop({ child }, signal = 'SIGKILL') {
  child?.process.kill(signal)
  return child?.exited
}
async function probe({ admin }) {
  const response = await fetch(`http://${HOST}:${admin}/readyz?verbose`)
  return { status: response.status, text: await response.text() }
}
/** Waits until both are ready. The active one comes first. */
async function roles() {
  const isActive = ({ text }) => text.includes('this gateway')
  const probes = await eventually(
    () => Promise.all(gateways.map(probe)),
    (all) => all.every(({ status }) => status === 200) && all.filter(isActive).length === 1,
  )
  return isActive(probes[0]) ? gateways : gateways.toReversed()
}

const tokenUrl = new URL('/auth/token', site.fhir).href
const newAssertion = () => site.clientKeys.tokenForm('feed', tokenUrl, 'system/*.cruds')
let token
async function ask({ fhir: port }, path, { json, ...init } = {}) {
  const url = Object.assign(new URL(path, `${site.fhir}/`), { port })
  const headers = {
    ...(path !== tokenUrl && { authorization: `Bearer ${token}` }),
    ...(json && { 'content-type': 'application/fhir+json' }),
    ...init.headers,
  }
  const response = await fetch(url, { body: JSON.stringify(json), ...init, headers })
  const text = await response.text()
  const isJson = /[/+]json/.test(response.headers.get('content-type'))
  return {
    status: response.status,
    headers: response.headers,
    text,
    json: isJson && JSON.parse(text),
  }
}
/** As a client does, it repeats a request after a 503. */
async function succeed(...request) {
  const until = ({ status }) => status !== 503
  const answer = await poll(() => ask(...request), { until, attempts: 100, pauseMs: 500 })
  if (answer.status >= 300) throw new Error(`${answer.status} ${answer.text}`)
  return answer
}
/** Returns the request, whose assertion is now used. */
async function signIn(gateway) {
  const request = { method: 'POST', body: await newAssertion() }
  token = (await succeed(gateway, tokenUrl, request)).json.access_token
  return request
}
const portalOf = ({ portal }) => ({ member: 1, portal: `https://localhost:${portal}` })

const keys = keysFromSeeds(randomBytes(32), randomBytes(32))
const tagKey = randomBytes(32)
const card = { signKey: ed25519KeyId(keys.signer.publicKey), sealKey: keys.sealKeys.publicKey }
const { account } = await enrol(net.institution(1), 'patient', { ...card, tagKey })
await grantConsent(
  createClient({ chain: net.chain, transport: net.transport, account: { id: account, ...keys } }),
  { grantee: { member: 1 }, purposes: ['TREAT'], days: 2 },
  createTagDictionary(tagKey),
)
const SEARCH = `Observation?patient=${toHex(account)}`
const written = []
function write(gateway) {
  const id = `mark-${written.length}`
  written.push(id)
  const about = { code: { text: 'Weight' }, subject: { reference: `Patient/${toHex(account)}` } }
  const json = { resourceType: 'Observation', id, status: 'final', ...about, valueString: id }
  return succeed(gateway, `Observation/${id}`, { method: 'PUT', json })
}
const marksOf = (resources) => resources.flatMap(({ valueString }) => valueString ?? []).sort()
const heard = () => marksOf(receiver.accepted('/hook').map(({ body }) => JSON.parse(body)))
const allHeard = () => receiver.until(() => written.every((mark) => heard().includes(mark)))

/** Follows the links from `page`, at alternate gateways. */
async function readPages(page, turn = 0) {
  const next = page.json.link.find(({ relation }) => relation === 'next')?.url
  const rest = next ? await readPages(await succeed(gateways[turn % 2], next), turn + 1) : []
  return [...page.json.entry.map(({ resource }) => resource), ...rest]
}
const person = pid(newNumber(), 'Relay^Rita', '19700304')
const secondsSince = (startMs) => `${((performance.now() - startMs) / 1000).toFixed(2)} s`

t.test(
  'a folder moves into the database with its tokens, ids and subscriptions',
  LONG,
  async (t) => {
    await signIn(site.ports)
    const channel = {
      type: 'rest-hook',
      endpoint: `${receiver.url}/hook`,
      payload: 'application/fhir+json',
    }
    const terms = { status: 'requested', reason: 'Test', criteria: SEARCH, channel }
    await succeed(site.ports, 'Subscription', {
      method: 'POST',
      json: { resourceType: 'Subscription', ...terms },
    })
    await write(site.ports)
    await net.kill(1, 'gateway')

    for (const name of ['first', 'second']) {
      const [portal, fhir, mllp, admin] = await freePorts(4)
      const config = join(site.folder, `${name}.yaml`)
      const ports = { portal, fhir, mllp, admin }
      copyFileSync(net.configOf(1, 'gateway'), config)
      await setYamlValue(config, ['database'], {
        ...postgres.database,
        leaseSeconds: LEASE_SECONDS,
      })
      for (const [key, port] of Object.entries(ports))
        await setYamlValue(config, [key, 'port'], port)
      gateways.push({ name, config, ...ports })
    }
    await setYamlValue(gateways[1].config, ['custodian'], 'remote.yaml')
    await setYamlValue(gateways[1].config, ['dataDir'], 'unused')
    const moved = await spawnStele(['gateway', 'move', '--config', gateways[0].config])
    t.match(moved, { stdout: /copied and verified [1-9]/ })
    await Promise.all(gateways.map(start))

    for (const gateway of await roles()) {
      t.equal((await succeed(gateway, 'Observation/mark-0')).json.valueString, 'mark-0')
      await write(gateway)
    }
    await allHeard()
    t.same(
      heard().filter((mark) => mark !== 'mark-0'),
      ['mark-1', 'mark-2'],
      'only one gateway delivers',
    )
  },
)

for (const round of [1, 2])
  t.test(`the active gateway is killed, round ${round}`, LONG, async (t) => {
    const [active, standby] = await roles()
    const used = await signIn(active)
    const before = written.toSorted()
    const page = await succeed(standby, `${SEARCH}&_count=2`)
    const headers = operator.signedHeaders(signedMethod(1, 'feed.held'), {})
    const signedCall = (gateway) => callPortal(portalOf(gateway), 'feed.held', {}, { headers })
    await signedCall(active)
    const file = Buffer.from(resultOf(person, round))
    const [kickOff, upload] = await Promise.all([
      succeed(standby, '$export?_type=Observation', { headers: { prefer: 'respond-async' } }),
      uploadSigned(operator, portalOf(standby), 'startImport', file, {
        name: 'a.hl7',
        enrol: true,
      }),
    ])
    const bulk = await succeed(standby, '$import', {
      method: 'POST',
      headers: { 'content-type': 'application/fhir+ndjson', prefer: 'respond-async' },
      body: [...chartOf(round, 3).map((each) => JSON.stringify(each)), '{"broken'].join('\n'),
    })

    const killedMs = performance.now()
    await stop(active)
    await Promise.all([
      succeed(standby, 'Observation/mark-0').then(() =>
        t.comment(`read after ${secondsSince(killedMs)}`),
      ),
      write(standby).then(() => t.comment(`write after ${secondsSince(killedMs)}`)),
    ])
    t.match((await ask(standby, tokenUrl, used)).text, /used before/)
    await t.rejects(signedCall(standby), { code: 'GATEWAY_UNAUTHENTICATED' })
    await start(active)

    const earlier = (resources) => marksOf(resources).filter((mark) => mark !== written.at(-1))
    t.same(earlier(await readPages(page)), before, 'paging goes on')
    const manifest = await eventually(
      () => ask(active, kickOff.headers.get('content-location')),
      ({ status }) => status !== 202,
    )
    const lines = (await succeed(standby, manifest.json.output[0].url)).text.trim().split('\n')
    t.same(earlier(lines.map((line) => JSON.parse(line))), before, 'the export ends')
    const imported = await eventually(
      () => callPortalSigned(operator, portalOf(active), 'importStatus', upload),
      ({ result, error }) => Boolean(result ?? error),
    )
    t.equal(imported.error, undefined, 'the import ends')
    const report = await eventually(
      () => ask(active, bulk.headers.get('content-location')),
      ({ status }) => status !== 202,
    )
    const counts = report.json.parameter?.slice(0, 5).map(({ valueInteger }) => valueInteger)
    t.same(counts ?? report.text, [3, 0, 0, 1, 1], 'the bulk import ends')
    t.same(await sendAll(active.mllp, resultOf(person, 10 + round)), ['AA'])
    await allHeard()
  })

t.test('a gateway that froze during a write comes back as the standby', LONG, async (t) => {
  const [active, standby] = await roles()
  await signIn(standby)
  const caught = write(standby)
  await ask(standby, 'metadata')
  const frozenMs = performance.now()
  active.child.process.kill('SIGSTOP')
  await Promise.all([caught, write(standby)])
  t.comment(`write after ${secondsSince(frozenMs)}`)
  await allHeard()
  const whileFrozen = written.at(-1)
  active.child.process.kill('SIGCONT')
  await write(active)
  await allHeard()
  t.equal((await roles())[0], standby)
  t.same(
    heard().filter((mark) => mark === whileFrozen),
    [whileFrozen],
  )
})

t.test('the standby forwards an import to the active gateway', LONG, async (t) => {
  const lines = bySize({ usual: 50, full: 1000 })
  const linesOf = (id) => [
    { resourceType: 'Patient', id, identifier: [{ system: 'urn:example:import', value: id }] },
    ...Array.from({ length: lines - 1 }, (_, valueInteger) => ({
      ...{ resourceType: 'Observation', status: 'final', code: { text: 'Steps' }, valueInteger },
      subject: { reference: `Patient/${id}` },
    })),
  ]
  const [active, standby] = await roles()
  const { json } = await succeed(standby, '$import', {
    method: 'POST',
    headers: { 'content-type': 'application/fhir+ndjson' },
    body: linesOf('imported')
      .map((each) => JSON.stringify(each))
      .join('\n'),
  })
  t.same(
    json.parameter.slice(0, 5).map(({ valueInteger }) => valueInteger),
    [lines, 0, 0, 0, 1],
  )
  const log = () => readFileSync(join(site.folder, `${active.name}.log`), 'utf8')
  const entry = new RegExp(`"lines":${lines},.*`)
  t.match(await eventually(() => entry.exec(log())?.[0], Boolean), 'import is stored')
})

t.test('both outlive a crash of the database', LONG, async (t) => {
  await postgres.stop('SIGQUIT')
  for (const gateway of gateways) {
    const { status } = await eventually(
      () => probe(gateway),
      ({ text }) => /database cannot be used/.test(text),
    )
    t.equal(status, 503)
    t.match(await ask(gateway, SEARCH), { status: 503, text: /the database is not available/ })
    t.same(await sendAll(gateway.mllp, resultOf(person, 20)), ['AR GATEWAY_UNAVAILABLE'])
  }
  await postgres.start()
  const startedMs = performance.now()
  await write(gateways[0])
  t.comment(`write after ${secondsSince(startedMs)}`)
  for (const { mllp } of await roles()) t.same(await sendAll(mllp, resultOf(person, 20)), ['AA'])
  await allHeard()
  const stored = await readPages(await succeed(gateways[1], `${SEARCH}&_count=4`))
  t.same(marksOf(stored), written.toSorted(), 'nothing is lost or doubled')
  t.same([...new Set(stored.map(({ meta }) => meta.versionId))], ['1'])
})

t.test('both refuse writes while the database lacks its synchronous standby', LONG, async (t) => {
  const [active] = await roles()
  await signIn(active)
  await postgres.requireStandby('absent')
  const caught = write(active)
  const refused = await ask(active, tokenUrl, { method: 'POST', body: await newAssertion() })
  t.match(refused, { status: 503, text: /synchronous standby/ }, 'a write that had begun')
  for (const gateway of gateways) {
    const { status } = await eventually(
      () => probe(gateway),
      ({ text }) => /database.*synchronous_standby_names/.test(text),
    )
    t.equal(status, 503)
    t.match(await ask(gateway, SEARCH), { status: 503, text: /synchronous standby/ })
    t.same(await sendAll(gateway.mllp, resultOf(person, 21)), ['AR GATEWAY_UNAVAILABLE'])
  }
  t.equal(await Promise.race([caught, 'unacknowledged']), 'unacknowledged')
  const probes = await postgres.sql(
    `SELECT FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND query ~ 'stele probe'`,
  )
  t.equal(probes.length, 1, 'the probes use up no connections')

  await postgres.requireStandby('')
  await caught
  const stored = await readPages(await succeed((await roles())[0], SEARCH))
  t.same(marksOf(stored), written.toSorted(), 'nothing is lost or doubled')
})

t.test('a gateway that is stopped hands over', LONG, async (t) => {
  const [active, standby] = await roles()
  const checkNoteAt = await addNoteAt(t, { net, postgres, subject: account }, portalOf(active))
  await stop(active, 'SIGTERM')
  t.equal(active.child.process.exitCode, 0)
  t.equal((await write(standby)).status, 201)
  await checkNoteAt(portalOf(standby))
})

t.test('a mistake in its configuration stops a standby at its start', LONG, async (t) => {
  const stopped = gateways.find(({ child }) => child.process.exitCode === 0)
  const [feed] = loadGatewayConfig(stopped.config).clients
  await setYamlValue(stopped.config, ['clients'], [{ ...feed, endpoints: ['no URL'] }])
  await t.rejects(start(stopped), { details: { error: { code: 'CONFIG_INVALID' } } })
})

t.test('a full database refuses writes, and the probe says so', LONG, async (t) => {
  const gateway = gateways.find(({ child }) => child.process.exitCode === null)
  await postgres.sql(`CREATE FUNCTION full_disk() RETURNS trigger LANGUAGE plpgsql
    AS 'BEGIN RAISE disk_full; END'`)
  await postgres.sql('CREATE TRIGGER fail BEFORE INSERT ON stele_rows EXECUTE FUNCTION full_disk()')
  t.match(await ask(gateway, tokenUrl, { method: 'POST', body: await newAssertion() }), {
    status: 503,
  })
  t.match(await probe(gateway), { status: 503, text: /its disk is full/ })
  await postgres.sql('DROP TRIGGER fail ON stele_rows')
  t.equal((await write(gateway)).status, 201)
})
