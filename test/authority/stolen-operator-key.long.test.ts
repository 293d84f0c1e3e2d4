// What a thief gets with the operator key and a copy of the gateway's folder, and the runbook that ends it.
import { randomBytes } from 'node:crypto'
import { cpSync, globSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { startChild } from '../../cli/devnet/children.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { keysFromSeeds } from '../../client/account.ts'
import { breakGlass, extendBreakGlass } from '../../client/actions/emergency/break-glass.ts'
import * as sdk from '../../client/actions/index.ts'
import { resultOf } from '../../client/failed-call.ts'
import { loadCustodianConfig } from '../../custodian-api/config/config.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { callerKeys } from '../../gateway/auth/enrolled.ts'
import { deriveSecret } from '../../gateway/core/context.ts'
import { Store } from '../../gateway/core/store.ts'
import { gatewayKeyOf } from '../../gateway/gateway.ts'
import { startAfresh } from '../../gateway/start-afresh.ts'
import { claimAccount } from '../../institution/enrolment/unclaimed.ts'
import { openInstitution } from '../../institution/core/institution.ts'
import { readKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { READ_BACK_GROUP } from '../../primitives/calls/directives/directives.ts'
import { createSigner, ed25519KeyId } from '../../primitives/signature.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { DETAILS, startChartNetwork } from '../helpers/networks/chart-network.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { shortFolder } from '../helpers/custodian-door.ts'
import { eventually } from '../helpers/dev.ts'
import { servingNodes } from '../helpers/networks/serving-nodes.ts'

t.setTimeout(0)
const SLOW = { timeout: 600_000 }
const DENIED = { code: 'CLIENT_ACCESS_DENIED' }
const PLAIN = 'sprained ankle'
const SECRET = 'opioid dependence'

/** The blocks of commands in the runbook. */
const RUNBOOK = [
  ...readFileSync(new URL('../../docs/operators/runbooks.md', import.meta.url), 'utf8')
    .split('### A stolen operator key')[1]
    .split('\n#')[0]
    .matchAll(/```sh\n(.*?)```/gs),
].map(([, block]) => block.trim().split(/\n\s*/))

const directory = shortFolder(t)
const net = await startChartNetwork(t, 2, (_, count) => servingNodes()(directory, count))
const { cluster, clientOf } = net
const [{ folder, name, metrics }] = cluster.nodes
/** The thief's client. The hospital's commands sign with the same key. */
const [operator] = net.institutions
const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
const shell = new CommandLine(folder)
const services = []
const stopServices = () => Promise.all(services.splice(0).map((each) => each.stop()))
t.teardown(() => Promise.all([shell.stop(), stopServices()]))

const values = { MEMBER: '1', NAME: name, NODE: '1', CLIENT: 'ehr', HEIGHT: '1' }
/** Runs a line of the runbook in the hospital's folder, and returns its JSON. */
async function follow(line, more = {}) {
  const words = line.split(' ').map((word) => ({ ...values, ...more })[word] ?? word)
  const { code, stdout, stderr } = await shell.run(...words.slice(1), '--json')
  if (code !== 0) throw new Error(`${line}: ${stderr}`)
  return JSON.parse(stdout)
}

const [port] = await freePorts(1)
const gatewayFile = join(folder, 'gateway.yaml')
const tokens = { ehr: toHex(randomBytes(24)), ward: toHex(randomBytes(24)) }
const clients = Object.entries(tokens).map(([id, token]) => {
  writeFileSync(join(folder, id), token, { mode: 0o600 })
  const readBack = id === 'ehr'
  return { id, name: id, scopes: 'system/*.crus', role: 'physician', readBack, tokenFile: id }
})
const listener = { port, url: `http://127.0.0.1:${port}` }
const settings = { version: 1, custodian: 'custodian.yaml', fhir: listener, clients }
writeFileSync(gatewayFile, JSON.stringify(settings))
const config = loadGatewayConfig(gatewayFile)
const dataDir = config.file(config.dataDir)

async function startServices() {
  services.push(await startCustodian(folder))
  await gatewayKeyOf(config, passphrase, KEYSTORE_TEST_COST)
  services.push(await startChild('gateway', ['gateway', '--config', gatewayFile, '--json'], folder))
}

async function fhir(client, method, path, body) {
  const headers = {
    authorization: `Bearer ${tokens[client]}`,
    'content-type': 'application/fhir+json',
  }
  const request = { method, headers, body: JSON.stringify(body) }
  const response = await fetch(`${listener.url}/fhir/${path}`, request)
  return { status: response.status, text: await response.text() }
}

const newKeys = () => keysFromSeeds(randomBytes(32), randomBytes(32))
const cardOf = ({ signer, sealKeys }) => ({
  signKey: ed25519KeyId(signer.publicKey),
  sealKey: sealKeys.publicKey,
})
const secretsIn = (text) => [PLAIN, SECRET].filter((each) => text.includes(each))
const failureOf = (promise) => promise.then(() => 'OK', resultOf)

let subject, patient, physician, taken
const diagnoses = ({ resources }) =>
  secretsIn(resources.map(({ bytes }) => Buffer.from(bytes)).join())
const read = async (client) =>
  diagnoses(await sdk.readChart(client, { subject, purpose: 'TREAT', details: DETAILS }))
/** The account of a gateway's client, with the keys that follow from the stolen folder. */
const impersonated = {}

await t.test('a readBack client works once the governance key approves it', SLOW, async (t) => {
  await startServices()
  const identifier = [{ system: 'urn:example:mrn', value: '7' }]
  const store = (resource) =>
    fhir('ehr', 'PUT', `${resource.resourceType}/${resource.id}`, resource)
  const ana = { resourceType: 'Patient', id: 'ana', identifier }
  t.match(await store(ana), { status: 403, text: /stele identity read-back approve/ })
  await follow(RUNBOOK.at(-1)[0])
  t.equal((await store(ana)).status, 201)
  const system = 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality'
  for (const [text, code] of [
    [PLAIN, 'N'],
    [SECRET, 'V'],
  ]) {
    const about = { subject: { reference: 'Patient/ana' }, meta: { security: [{ system, code }] } }
    await store({ resourceType: 'Condition', id: code, code: { text }, ...about })
  }
  t.strictSame(secretsIn((await fhir('ehr', 'GET', 'Condition?patient=ana')).text), [PLAIN, SECRET])

  const desk = await openInstitution(
    loadCustodianConfig(join(folder, 'custodian.yaml')),
    passphrase,
  )
  const matches = await desk.door.searchPatients('urn:example:mrn|7').finally(desk.close)
  subject = matches[0].account
  const keys = newKeys()
  await claimAccount(operator, { account: subject, ...cardOf(keys) })
  patient = clientOf({ id: subject, ...keys })
  const ward = await fhir('ward', 'GET', `Condition?patient=${toHex(subject)}`)
  t.strictSame(secretsIn(ward.text), [])
})

await t.test("the gateway's folder holds its clients' keys, and no record", SLOW, async (t) => {
  const copy = join(directory, 'stolen')
  cpSync(dataDir, copy, { recursive: true })
  const stolenKey = await gatewayKeyOf({ dataDir: copy, file: (path) => path }, passphrase)
  const secret = (label) => deriveSecret(stolenKey, label)
  const stores = {}
  for (const path of globSync('*', { cwd: copy })) {
    if (!statSync(join(copy, path)).isDirectory()) continue
    const store = await Store.open({ directory: join(copy, path) }, secret(`store ${path}`))
    stores[path] = Object.fromEntries(await Array.fromAsync(store.entries()))
  }
  t.strictSame(secretsIn(JSON.stringify(stores)), [])
  for (const id of Object.keys(tokens)) {
    const { keys } = callerKeys(secret, `client ${id}`)
    impersonated[id] = clientOf({ id: fromHex(stores.callers[`client ${id}`].account), ...keys })
  }
  await t.rejects(read(impersonated.ward), DENIED)
  const before = (await sdk.listAudit(patient)).entries.length
  t.strictSame(await read(impersonated.ehr), [PLAIN, SECRET], 'what that client may read')
  const { entries } = await eventually(
    () => sdk.listAudit(patient),
    (trail) => trail.entries.length > before,
  )
  t.same(toHex(entries[0].decision.requester), toHex(impersonated.ehr.signer().id))
})

await t.test('the operator key opens a claimed chart to no other account', SLOW, async (t) => {
  physician = await net.enrol(1, 'clinician')
  const untilMs = Date.now() + DAY_MS
  const licence = { account: physician.id, attribute: 'licence', value: 'active', untilMs }
  await sdk.certifyAttribute(operator, licence)
  const { sign } = await readKeys(join(folder, 'operator.json'), 'operator', passphrase)
  for (const client of [physician.client, impersonated.ward]) {
    const account = client.signer().id
    const forged = sdk.approveReadBack(operator, { account, governanceKey: createSigner(sign) })
    await t.rejects(forged, { code: 'TX_PROOF_INVALID' })
  }
  for (const client of [physician.client, impersonated.ward, operator]) {
    const membership = { account: client.signer().id, group: READ_BACK_GROUP, untilMs }
    t.equal(await failureOf(sdk.addToGroup(operator, membership)), 'READ_BACK_NOT_APPROVED')
    await t.rejects(read(client), DENIED)
  }
  const again = claimAccount(operator, { account: subject, ...cardOf(newKeys()) })
  t.equal(await failureOf(again), 'ACCOUNT_CLAIMED')

  const emergency = { subjects: [subject], details: DETAILS }
  await breakGlass(physician.client, emergency)
  const opened = await extendBreakGlass(physician.client, emergency)
  t.strictSame(diagnoses(opened), [PLAIN], 'break-glass opens what it opens to any physician')
})

await t.test('claiming many unclaimed accounts raises an alarm', SLOW, async (t) => {
  const gauge = async (url, metric) => {
    const text = await (await fetch(`${url}/metrics`)).text()
    return Number(new RegExp(`^stele_account_${metric} (\\d+)$`, 'm').exec(text)[1])
  }
  const counted = (count) =>
    eventually(
      () => gauge(metrics, 'claims'),
      (claims) => claims === count,
    )
  async function take() {
    const keys = newKeys()
    const args = { sealKey: newKeys().sealKeys.publicKey }
    const send = (call, args) => sdk.sendAndWait(operator, { contract: 'identity', call, args })
    const { id } = await send('enrollUnclaimed', args)
    await send('claim', { account: id, ...cardOf(keys) })
    return clientOf({ id, ...keys })
  }
  // Ana's claim was the first.
  await Promise.all(Array.from({ length: 99 }, take))
  await counted(100)
  t.equal(await gauge(metrics, 'claims_alarm'), 0)
  taken = await take()
  await counted(101)
  t.equal(await gauge(metrics, 'claims_alarm'), 1)
  // A node that is slow to answer is shown as unreachable, without its own problems.
  const { nodes } = await eventually(
    () => net.institutions[1].call('cluster_status', {}),
    (status) => status.nodes[0].reachable,
  )
  t.match(nodes[0].problems.join(), /101 patient accounts were claimed/, 'other members see it')
  t.equal(await gauge(cluster.nodes[1].metrics, 'claims'), 0)
})

await t.test('the runbook shuts the thief out, and the hospital works again', SLOW, async (t) => {
  const [[list, withdraw], [card, propose], [vote], [erasures, undo], review, [approve]] = RUNBOOK
  await stopServices()
  // Without a custodian nobody completes the erasure, however slow this machine is.
  await sdk.erasePatient(operator, { subject })
  const { accounts } = await follow(list)
  t.match(accounts, [{ name: 'ehr', standing: /^approved$/, until: Date.UTC(9999, 11, 31) }])
  for (const { account } of accounts) await follow(withdraw, { ACCOUNT: account })

  await follow(card)
  const { proposal } = await follow(propose)
  const other = cluster.nodes[1].folder
  const files = ['custodian.yaml', 'governance.json'].map((file) => [file, join(other, file)])
  await follow(vote, { PROPOSAL: proposal, ...Object.fromEntries(files) })
  for (const file of ['operator.json', 'governance.json'])
    cpSync(join(folder, 'new-keys', file), join(folder, file))
  await eventually(() => follow(list), Boolean)
  await t.rejects(sdk.enrolAccount(operator, { kind: 'service', keys: newKeys() }))

  const waiting = (await follow(erasures)).erasures
  t.match(waiting, [{ subject: toHex(subject) }])
  await follow(undo, { ERASURE: waiting[0].id })
  await t.rejects(read(impersonated.ehr), DENIED, 'the withdrawal was enough')

  const [history, suspend, publish] = review
  const changes = await follow(history)
  const thieves = [physician.client, taken, ...Object.values(impersonated)]
  for (const client of thieves) {
    const account = toHex(client.signer().id)
    t.ok(changes.some((change) => change.account === account))
    await follow(suspend, { ACCOUNT: account })
    await t.rejects(read(client), { code: 'ACCOUNT_SUSPENDED' })
  }
  await follow(publish)

  renameSync(dataDir, join(directory, 'old-gateway'))
  await gatewayKeyOf(config, passphrase, KEYSTORE_TEST_COST)
  await startAfresh(config, passphrase)
  await startServices()
  await follow(approve)
  const chart = await fhir('ehr', 'GET', `Condition?patient=${toHex(subject)}`)
  t.strictSame(secretsIn(chart.text), [PLAIN, SECRET])
})
