// Kills a hospital's processes during grouped writes and compactions, and then checks every write.
// The seed fixes the writes and the delays of the kills, though not the machine's timing.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { globSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import t from 'tap'
import { chartOf } from '../../../bench/capacity/export.ts'
import { startCustodian } from '../../../cli/demo/start-custodian.ts'
import { startNode } from '../../../cli/devnet/dev-network.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { allReady } from '../../../cli/devnet/ready.ts'
import { erasePatient, getChartLog, grantConsent } from '../../../client/actions/index.ts'
import { decideHeldMessage } from '../../../client/portal/feed.ts'
import * as tables from '../../../contracts/charts/compaction-tables.ts'
import { progress } from '../../../contracts/charts/volumes/tables.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { itemsOf, textOf } from '../../../custodian-api/labels/items.ts'
import { CustodianKeys, openMasterKey } from '../../../custodian/stores/master-key.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { Store } from '../../../gateway/core/store.ts'
import { deriveSecret, gatewayKeyOf } from '../../../gateway/database/key.ts'
import { LOAD_LIMITS } from '../../../gateway/fhir/write/http/load.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { awaitIndex } from '../../../institution/ingest/flush-index.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { isBackupCopy, isStoredAsInternal } from '../../../primitives/calls/charts/chart-log.ts'
import { PACK_LIMITS } from '../../../primitives/calls/charts/pack-labels.ts'
import { poll } from '../../../primitives/async/retry.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { eventually } from '../../helpers/dev.ts'
import {
  newClerk,
  newNumber,
  pid,
  resultOf,
  sendAll,
  settledQueue,
} from '../../helpers/clients/feed.ts'
import { enrolPatient, observationsAt } from '../../helpers/scenes/gateway-patient.ts'
import { preload } from '../../helpers/preloads/preload.ts'
import { SeededRandom } from '../../helpers/raft-random.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'

const SEED = Number(process.env['STELE_TEST_SEED'] ?? 1)
const RANDOM_KILLS = bySize({ usual: 0, full: 20 })
const LONG = { timeout: bySize({ usual: 600_000, full: 3_600_000 }) }
/** The other files of the group leave this hospital little to compact or recover. */
const MEMBER = 3
/** The other members whose nodes may be killed, besides the fourth. */
const MORE_HOLDERS = bySize({ usual: [], full: [1, 2] })
const WRITERS = 16
/** The writes that the gateway admits at once, until its first crash. */
const ADMITTED = bySize({ usual: 32, full: LOAD_LIMITS.requests })
/** The entries in small packs that make a compaction due. */
const DUE_ENTRIES = bySize({ usual: 128, full: PACK_LIMITS.slots })
const SYSTEM = 'urn:example:crashes'

t.setTimeout(0)
const net = await startSampleNetwork(t)
const { network } = net
const { client, door } = net.institution(MEMBER)
const folder = net.folderOf(MEMBER)
const range = (length) => Array.from({ length }, (_, n) => n)
const proven = (work) => remoteState(client, 'linearizable').read(work)
const choices = new SeededRandom(SEED)
const faults = new SeededRandom(SEED)
const patients = await Promise.all(range(3).map(() => enrolPatient(net, MEMBER, 4096)))
const [port] = await freePorts(1)
await setYamlValue(net.gateway(MEMBER).config, ['mllp'], { port, client: 'development' })

function withPreload(name, start) {
  const end = preload(new URL(name, import.meta.url))
  return start().finally(end)
}

const kill = (child) => (child.process.kill('SIGKILL'), child.exited)
const stop = (child) => child.stop()
const custodian = () => network.custodians[MEMBER - 1]
const startCompactor = bySize({
  usual: () => withPreload('prompt-compaction.js', () => startCustodian(folder)),
  full: () => startCustodian(folder),
})

async function restartNode(id, end) {
  const { child, name } = network.nodes[id - 1]
  await end(child)
  network.nodes[id - 1] = await startNode(id, name, network.directory, undefined, true)
}

async function restartCustodian(end) {
  await end(custodian())
  network.custodians[MEMBER - 1] = await startCompactor()
}

const CRASHES = {
  gateway: () => net.restartGateway(MEMBER),
  node: () => restartNode(MEMBER, kill),
  holder: () => restartNode(faults.pick([...MORE_HOLDERS, 4]), kill),
  custodian: () => restartCustodian(kill),
}

if (DUE_ENTRIES < PACK_LIMITS.slots)
  t.teardown(preload(new URL(`small-loads.js?entries=${DUE_ENTRIES}`, import.meta.url)))
// These move into processes of their own, which have the preloaded modules.
await Promise.all([restartNode(MEMBER, stop), restartCustodian(stop)])
for (const id of MORE_HOLDERS) await restartNode(id, stop)
assert.ok(await allReady(network.nodes, LONG.timeout))
await withPreload(`few-writes.js?requests=${ADMITTED}`, CRASHES.gateway)

/** What was acknowledged, as `lineOf` gives it. */
const written = []
const lineOf = ({ subject, valueInteger, meta }) =>
  `${subject.reference} value ${valueInteger} version ${meta?.versionId ?? 1}`

let serial = 0
const observation = ({ id }, code = 'pulse') => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: SYSTEM, code }] },
  subject: { reference: `Patient/${id}` },
  valueInteger: serial++,
})

/** Repeats a request after a lost answer, a 429 or a 503. Any other refusal fails the test. */
async function send(method, path, body, givesUp = () => false) {
  for (; ; await sleep(200)) {
    const answer = await net.fhir(MEMBER, method, path, body).catch((error) => {
      if (!/^(ECONN|EPIPE|UND_ERR_)/.test(error.cause?.code)) throw error
    })
    if (answer === undefined) continue
    if (answer.status < 300) return true
    assert.ok([429, 503].includes(answer.status), answer.text)
    assert.match(answer.headers.get('retry-after'), /^[1-9]\d*$/)
    if (givesUp(answer)) return false
  }
}

async function put(resource, givesUp) {
  const id = `crashes-${resource.valueInteger}`
  const isStored = await send('PUT', `Observation/${id}`, { ...resource, id }, givesUp)
  if (isStored) written.push(lineOf(resource))
  return isStored
}

async function transact(resources) {
  const request = { method: 'POST', url: 'Observation' }
  const entry = resources.map((resource) => {
    return { fullUrl: `urn:uuid:${randomUUID()}`, resource, request }
  })
  await send('POST', '', { resourceType: 'Bundle', type: 'transaction', entry })
  written.push(...resources.map(lineOf))
}

/** Kills these processes at `moment`. Resolves when each interrupted write is acknowledged. */
async function crashWhileWriting(names, moment) {
  const over = new AbortController()
  const write = async (writer) => {
    while (!over.signal.aborted) {
      if (writer === 0) await transact(patients.map((each) => observation(each)))
      else await put(observation(choices.pick(patients)))
    }
  }
  const crash = async () => {
    await moment().finally(() => over.abort())
    await Promise.all(names.map((name) => CRASHES[name]()))
  }
  await Promise.all([crash(), ...range(WRITERS).map(write)])
  assert.ok(await allReady(network.nodes, LONG.timeout))
}

async function amongWrites() {
  const count = written.length + 2 * WRITERS
  await eventually(async () => written.length >= count, Boolean)
  await sleep(faults.below(100))
}

const countIn = (reader) => reader.get(tables.compactionQueues, MEMBER)?.count ?? 0
const compactions = () =>
  proven((reader) =>
    range(countIn(reader)).map((at) =>
      reader.get(tables.compactions, reader.get(tables.compactionList, MEMBER, at)),
    ),
  )
const withoutPlans = () =>
  eventually(compactions, (all) => all.every(({ state }) => state !== 'planned'))

/** Small packs with enough entries for a compaction. */
async function fill(patient) {
  for (const _ of range(8)) await transact(range(DUE_ENTRIES / 8).map(() => observation(patient)))
}

async function crashInCompaction(names, delayMs = 0) {
  const before = await proven(countIn)
  const isPlanned = async () => (await remoteState(client).read(countIn)) > before
  const moment = () => eventually(isPlanned, Boolean).then(() => sleep(delayMs))
  await Promise.all([fill(faults.pick(patients)), crashWhileWriting(names, moment)])
}

await put(observation(patients[0], 'first'))

await t.test('overload is refused while the admitted writes still wait', LONG, async (t) => {
  const isOverload = ({ text }) => text.includes('too many writes')
  custodian().process.kill('SIGSTOP')
  const flood = range(ADMITTED + 1).map(() => put(observation(patients[0]), isOverload))
  t.equal(await Promise.race(flood).finally(() => custodian().process.kill('SIGCONT')), false)
  t.ok((await Promise.all(flood)).includes(true))
})

await t.test(`writes and compactions go on after kill -9 (seed ${SEED})`, LONG, async (t) => {
  await crashWhileWriting(['gateway', 'holder'], amongWrites)
  // A kill may come too late to leave a compaction half made.
  do await crashInCompaction(['custodian', 'node'])
  while (!(await withoutPlans()).some(({ state }) => state === 'undone'))

  for (const _ of range(RANDOM_KILLS)) {
    const names = [...new Set(range(2).map(() => faults.pick(Object.keys(CRASHES))))]
    t.comment(`killing: ${names}`)
    if (faults.chance(0.3)) await crashInCompaction(names, faults.below(200))
    else await crashWhileWriting(names, amongWrites)
  }

  const { length } = await compactions()
  await fill(patients[0])
  const isMade = ({ subject, activation }) => activation && toHex(subject) === patients[0].id
  await eventually(compactions, (all) => all.slice(length).some(isMade))
  const undone = (await withoutPlans()).filter(({ state }) => state === 'undone')
  t.notOk(
    undone.some(({ activation }) => activation),
    'only half-made ones were undone',
  )
  for (const { subject } of patients)
    t.ok((await proven((reader) => reader.get(progress, subject))).volumes > 1, 'several volumes')
  t.comment(`${written.length} writes; ${(await compactions()).map(({ state }) => state)}`)
})

await t.test('another hospital reads and finds each acknowledged write once', LONG, async (t) => {
  const linesAt = async (path) => (await observationsAt(net, 2, path)).map(lineOf)
  const charts = await Promise.all(patients.map(({ id }) => linesAt(`Patient/${id}/$everything`)))
  t.same(charts.flat().sort(), written.sort())
  await eventually(() => awaitIndex(door), Boolean)
  const found = await linesAt(`Observation?code=${SYSTEM}|pulse,${SYSTEM}|first&_count=1000`)
  t.same(found.sort(), written)
})

await t.test(
  'a study reads compacted charts from the first volume to the last',
  LONG,
  async (t) => {
    const terms = { purposes: ['HRESCH'], actions: ['export'], classes: ['research'], days: 2 }
    const grantee = { member: MEMBER }
    await Promise.all([
      put(observation(patients[0], 'last')),
      ...patients.map((each) => grantConsent(each.client, { grantee, ...terms }, each.tags)),
    ])
    const has = (name) => ({ name, kind: 'presence', codes: [`${SYSTEM}|${name}`] })
    const columns = [{ name: 'sex', kind: 'sex' }, ...['first', 'pulse', 'last'].map(has)]
    const about = { name: 'pulse', title: 'Pulse', description: 'Pulse', sites: [MEMBER] }
    const asked = {
      study: JSON.stringify({ ...about, columns }),
      request: null,
      since: null,
      until: '2100-01-01',
      accounts: patients.map(({ subject }) => subject),
    }
    const { unreadable, cohort } = await eventually(
      () => door.studyRows(asked),
      ({ consenting }) => consenting === patients.length,
    )
    t.equal(unreadable, 0)
    const rows = cohort.map(({ row }) => `${row.slice(1)}`)
    t.same(rows.sort(), ['no,yes,no', 'no,yes,no', 'yes,yes,yes'])
  },
)

async function startImport(body) {
  const headers = { 'content-type': 'application/fhir+ndjson', prefer: 'respond-async' }
  const started = await net.fhir(MEMBER, 'POST', '$import', body, headers)
  assert.equal(started.status, 202, started.text)
  return started.headers.get('content-location')
}
const until = (ask) => poll(ask, { until: Boolean, pauseMs: 10 })
const endOf = (job) =>
  poll(() => net.fhir(MEMBER, 'GET', job), { until: ({ status }) => status !== 202, pauseMs: 250 })
const countsOf = ({ json, text }) =>
  json.parameter?.slice(0, 5).map(({ valueInteger }) => valueInteger) ?? text
const filesOf = (store) => globSync(join(folder, 'gateway', store, 'files/*/*'))
const ndjsonOf = (resources) => resources.map((each) => JSON.stringify(each)).join('\n')

/** As if the kill had come between a batch's commit and the note of its results. */
async function loseOneResult() {
  const config = loadGatewayConfig(net.gateway(MEMBER).config)
  const key = await gatewayKeyOf(config, readFileSync(config.file('passphrase'), 'utf8').trim())
  const directory = join(folder, 'gateway/bulk-import-journal')
  const journal = await Store.open({ directory }, deriveSecret(key, 'store bulk-import-journal'))
  const [name, entry] = (await Array.fromAsync(journal.entries())).find(([, { end }]) => end)
  await journal.put(name, { ...entry, end: undefined })
}

await t.test('a bulk import continues after a kill of the gateway', LONG, async (t) => {
  // Enough for the import to outlast its first checkpoint.
  const { count, size } = bySize({
    usual: { count: 10, size: 10 },
    full: { count: 1000, size: 50 },
  })
  const charts = range(count).map((n) => {
    const chart = chartOf(n, 3)
    return [...chart, ...range(size - 3).map(() => ({ ...chart[2], id: randomUUID() }))]
  })
  const body = range(size)
    .flatMap((at) => charts.map((chart) => JSON.stringify(chart[at])))
    .join('\n')
  const checkpoints = () => filesOf('import-checkpoints')

  const job = await startImport(body)
  await until(async () => checkpoints().length > 0)
  await kill(net.gateway(MEMBER).child)
  await loseOneResult()
  await net.restartGateway(MEMBER)
  const progress = async () => (await net.fhir(MEMBER, 'GET', job)).headers.get('x-progress')
  await until(async () => (await progress()) !== 'sorting by patient')
  await custodian().stop()
  t.equal(custodian().process.exitCode, 0, 'a custodian stops in the middle')
  network.custodians[MEMBER - 1] = await startCustodian(folder)
  t.same(countsOf(await endOf(job)), [size * count, 0, 0, 0, count], 'as without the kill')
  t.same(checkpoints(), [])
  await until(async () => filesOf('bulk-import-bodies').length === 0)

  const stored = async ([{ identifier }, , { id }]) => {
    const accounts = await door.findAccounts(toIdentity({ identifiers: identifier }))
    const { entries } = (await getChartLog(client, accounts[0])).chart
    const { status: byAlias } = await net.fhir(MEMBER, 'GET', `Observation/${id}`)
    return [accounts.length, entries.filter((entry) => !isStoredAsInternal(entry)).length, byAlias]
  }
  const found = []
  await forEachBounded(charts, 10, async (chart) => void found.push(await stored(chart)))
  t.strictSame(
    found,
    charts.map(() => [1, size, 200]),
    'each patient and each record once',
  )
})

await t.test('a new bulk import continues a cancelled one', LONG, async (t) => {
  const count = bySize({ usual: 10, full: 30 })
  const body = ndjsonOf(range(count).flatMap((n) => chartOf(2000 + n, 3)))
  const job = await startImport(body)
  await until(async () => filesOf('import-checkpoints').length > 0)
  t.equal((await net.fhir(MEMBER, 'DELETE', job)).status, 202)
  t.equal((await net.fhir(MEMBER, 'GET', job)).status, 404)
  await until(async () => filesOf('bulk-import-bodies').length === 0)
  const report = await endOf(await startImport(body))
  t.match(report.text, 'this continued an earlier import')
  const [created, updated, unchanged, refused] = countsOf(report)
  t.same([created + unchanged, updated, refused], [3 * count, 0, 0])
})

await t.test('a resumed import has no lost scope, and no erased patient', LONG, async (t) => {
  const erased = await enrolPatient(net, MEMBER, null)
  const identityOf = (value) => toIdentity({ identifiers: [{ system: SYSTEM, value }] })
  await door.claimIdentity(erased.subject, identityOf('erased'), 'add')
  // Without dates, so that her tombstone would take them for new care.
  const linesOf = (id) => {
    const about = { subject: { reference: `Patient/${id}` }, code: { text: 'Cough' } }
    return [
      { resourceType: 'Patient', id, identifier: [{ system: SYSTEM, value: id }] },
      { resourceType: 'Observation', status: 'final', ...about },
      { resourceType: 'Condition', ...about },
    ]
  }
  // She comes by her record number, and by her account's id. The third patient is new.
  const body = ndjsonOf(['erased', erased.id, 'ab'.repeat(32)].flatMap(linesOf))
  const { child, config } = net.gateway(MEMBER)
  // A frozen custodian keeps the import from storing anything before the kill.
  custodian().process.kill('SIGSTOP')
  const job = await startImport(body).finally(() => {
    child.process.kill('SIGKILL')
    custodian().process.kill('SIGCONT')
  })
  await erasePatient(erased.client)
  await until(async () => (await door.findAccounts(identityOf('erased'))).length === 0)
  const { clients } = loadGatewayConfig(config)
  const scopes = 'system/Patient.cruds system/Observation.cruds'
  await net.restartGateway(MEMBER, {
    clients: clients.map((each) => (each.tokenFile ? { ...each, scopes } : each)),
  })

  t.same(countsOf(await endOf(job)), [2, 0, 0, 7, 1])
  t.same(await door.findAccounts(identityOf('erased')), [])
  const { text } = await eventually(
    () => endOf(job),
    (report) => report.text.includes('line 1: the text was deleted'),
  )
  t.notMatch(text, 'Patient/erased')
  await net.restartGateway(MEMBER, { clients })
  t.equal((await endOf(job)).text, text, 'the report outlasts a restart')
})

await t.test('the custodian recovers right after acknowledged writes', LONG, async (t) => {
  const path = join(folder, 'custodian.yaml')
  const { keystore, passphraseFile, dataDir } = loadCustodianConfig(path)
  const masterKey = await openMasterKey(keystore, readFileSync(passphraseFile, 'utf8').trim())
  const knowledgeOf = async ({ subject }) => {
    const store = new CustodianKeys({ directory: dataDir }, masterKey)
    const { entries } = (await getChartLog(client, subject)).chart
    const keys = []
    const records = entries.filter((entry) => !isBackupCopy(entry))
    for (const [{ pack }, logged] of Map.groupBy(records, (entry) => entry.pack)) {
      const held = (await store.packs.get(pack)).entries
      assert.equal(held.length, logged.length, 'each entry has its key')
      keys.push(...held.map(({ slot, key, note }) => `${slot} ${toHex(key)} ${toHex(note)}`))
    }
    const { identity, labels } = await store.patients.read(subject)
    const tagKey = await store.tagKey(subject)
    return { keys, tagKey, identity, labels: itemsOf(labels).map(textOf).sort() }
  }

  const clerk = [
    await newClerk(net.institution(MEMBER)),
    { member: MEMBER, portal: net.gateway(MEMBER).portal },
  ]
  const number = newNumber()
  const [first, ...held] = ['19610203', '19160203', '19610203'].map((born, at) =>
    resultOf(pid(number, 'Ferris^Una', born), at + 1),
  )
  t.same(await sendAll(port, first), ['AA'])
  const account = toHex((await door.searchPatients(number.split('^')[0]))[0].account)
  const file = ({ id }) => decideHeldMessage(...clerk, id, { choice: 'patient', account })
  const areHeld = async () =>
    t.same(await sendAll(port, ...held), ['AA MESSAGE_HELD', 'AA MESSAGE_HELD'])
  await areHeld()

  const { id } = patients[1]
  const identifier = [{ system: SYSTEM, value: 'latest' }]
  const system = 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality'
  const meta = { security: [{ system, code: 'R' }] }
  await Promise.all([
    send('PUT', `Patient/${id}`, { resourceType: 'Patient', id, identifier }),
    ...range(8).map(() => put({ ...observation(patients[2]), meta })),
  ])
  await kill(custodian())
  const before = await Promise.all(patients.map(knowledgeOf))
  t.match(JSON.stringify(before[1].identity), /latest/i)
  t.match(before[2].labels.join(), '"R"')
  await kill(net.gateway(MEMBER).child)
  for (const lost of [dataDir, join(folder, 'gateway')]) rmSync(lost, { recursive: true })

  const line = new CommandLine(folder)
  t.teardown(() => line.stop())
  const governance = ['--governance', join(folder, 'governance.json')]
  const run = await line.run('custody', 'recover', '--config', path, ...governance, '--json')
  t.match(JSON.parse(run.stdout), { state: /^complete$/ })
  assert.deepEqual(await Promise.all(patients.map(knowledgeOf)), before)

  network.custodians[MEMBER - 1] = await startCustodian(folder, undefined, net.launch)
  await net.restartGateway(MEMBER)
  await areHeld()
  const queue = await settledQueue(...clerk)
  t.match(queue, { total: 2, items: [{ controlId: '2', behind: 1 }] }, 'a resend is recognized')
  await file(queue.items[0])
  t.equal((await settledQueue(...clerk)).total, 0)
  const results = await observationsAt(net, MEMBER, `Observation?patient=${account}`)
  t.same(results.map(({ valueQuantity }) => valueQuantity.value).sort(), [1, 2, 3])
})
