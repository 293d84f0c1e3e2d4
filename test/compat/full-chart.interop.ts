// Release 0.2.0 fills a chart. The network is then upgraded, and that release's SDK stays in use.
import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import t from 'tap'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import * as sdk from '../../client/index.ts'
import { placeFinder } from '../../contracts/charts/placement.ts'
import { dealings } from '../../contracts/charts/tables.ts'
import { progress } from '../../contracts/charts/volumes/tables.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { bySize } from '../helpers/runner/size.ts'
import { hex, texts } from './fixture.ts'
import { weightOf } from './full/requests.ts'
import {
  CUSTODIAN_CONFIG,
  MEMBERS as ALL_MEMBERS,
  shortenVotes,
  Stele,
  waitUntil,
} from './network.ts'
import { importFrom, THIS_CHECKOUT } from './release.ts'
import { createReleasedNetwork, openReleasedHospital, PACK_ENTRIES } from './released-hospital.ts'
import { hasRelease, installRelease, RELEASE_ABSENT } from './released.ts'
import { SteleInSharedProcesses } from './shared-processes.ts'
import { NEWEST_PROTOCOL } from '../../primitives/protocol.ts'

/** With two members, each block and each read needs both nodes, whichever release they run. */
const MEMBERS = ALL_MEMBERS.slice(0, bySize({ usual: 2, full: 4 }))
const TIMEOUT = { timeout: 800_000 }
const GATEWAY_CONFIG = `${MEMBERS[0]}/gateway.yaml`
const details = { who: 'Dr Example', device: 'ward 3', reason: 'follow-up' }
const TREATMENT = { purpose: 'TREAT', details }
const IN_VOLUMES = { code: 'CLIENT_TX_FAILED', details: { result: 'CHART_IN_VOLUMES' } }

const idOf = (record: Uint8Array) => hex(record).slice(0, 32)
/** The gateway replaces a client's id, so those resources repeat it as an identifier. */
const idsIn = ({ resources }) =>
  resources
    .map(({ bytes }) => JSON.parse(Buffer.from(bytes)))
    .map(({ id, identifier }) => identifier?.[0].value ?? id)
    .sort()
const expectedIn = ({ ids }) => [...ids].sort()

/** Returns a function that sends a FHIR request. */
async function startGateway(stele: Stele, folder: string, nodes) {
  const [port] = await freePorts(1)
  const token = randomBytes(16).toString('hex')
  const client = { id: 'ward', name: 'Ward', scopes: 'system/*.cruds', role: 'physician' }
  const config = {
    version: 1,
    custodian: 'custodian.yaml',
    institutions: nodes.map(({ rpc }, at) => ({ member: at + 1, node: rpc })),
    fhir: { port, url: `http://127.0.0.1:${port}` },
    clients: [{ ...client, readBack: true, tokenFile: 'token' }],
  }
  writeFileSync(join(folder, MEMBERS[0], 'token'), token, { mode: 0o600 })
  writeFileSync(join(folder, GATEWAY_CONFIG), JSON.stringify(config))
  await stele.start('gateway', GATEWAY_CONFIG)
  const headers = { authorization: `Bearer ${token}`, 'content-type': 'application/fhir+json' }
  return async (method: string, path: string, body?: object) => {
    const url = `${config.fhir.url}/fhir/${path}`
    const response = await fetch(url, { method, headers, body: JSON.stringify(body) })
    const text = await response.text()
    assert.ok(response.ok, `${method} ${path}: ${response.status} ${text}`)
    return JSON.parse(text)
  }
}

t.setTimeout(0)
shortenVotes(40)
const options = { ...TIMEOUT, skip: !hasRelease() && RELEASE_ABSENT }

t.test('a chart that 4deff9f4 has filled', options, async (t) => {
  const checkout = await installRelease('4deff9f4')
  const folder = mkdtempSync(join(tmpdir(), 'stele-full-'))
  const before = new Stele(checkout, folder)
  const after = new SteleInSharedProcesses(folder)
  let released
  let transport
  t.teardown(async () => {
    await Promise.all([released?.close(), transport?.close(), before.stop(), after.stop()])
    rmSync(folder, { recursive: true })
  })
  await createReleasedNetwork(checkout, folder, MEMBERS)
  for (const name of MEMBERS) before.configure(`${name}/config.yaml`, { 'consensus.tickMs': 300 })
  const nodes = await before.startNetwork({ members: MEMBERS })
  released = await openReleasedHospital(checkout, folder)
  const { old, hospital, doctor, door } = released
  transport = sdk.http(nodes[0].rpc)
  const chain = sdk.chainFromGenesis(readGenesis(join(folder, 'genesis.json')))
  const today = (client) => sdk.createClient({ transport, chain, account: client.signer() })
  const proven = (work) => remoteState(today(hospital), 'linearizable').read(work)

  // The released importer refuses by itself above 2 MB, so it needs a smaller chart too.
  const [full, partial] = await Promise.all(['full', 'partial'].map(released.newChart))
  const [records] = await Promise.all([full.fill(), partial.store(16 * PACK_ENTRIES)])
  const { subject } = full
  const asked = { subject, ...TREATMENT }
  await t.rejects(full.importResource(weightOf('full', 'refused', 60)), {
    code: 'IMPORT_CHART_FULL',
  })

  async function replaceNode(at: number, from: Stele, to: Stele): Promise<void> {
    const config = `${MEMBERS[at]}/config.yaml`
    await from.stop([config])
    const { metrics } = await to.start('start', config)
    await waitUntil('the node to be ready', async () => {
      const response = await fetch(`${metrics}/readyz`)
      await response.text()
      return response.ok
    })
  }
  await before.stop([CUSTODIAN_CONFIG])
  await replaceNode(0, before, after)
  await after.start('custodian', CUSTODIAN_CONFIG)
  const fhir = await startGateway(after, folder, nodes)

  async function throughGateway(t, chart, id: string): Promise<void> {
    const patient = hex(chart.subject)
    for (const value of [60, 61]) {
      const written = { ...weightOf(patient, id, value, id), identifier: [{ value: id }] }
      await fhir('PUT', `Observation/${id}`, written)
      const { entry } = await fhir('GET', `Observation?patient=${patient}&code=${id}`)
      const values = entry.map(({ resource }) => resource.valueQuantity.value)
      t.strictSame(values, [value], 'the gateway finds what it wrote')
    }
    chart.ids.add(id)
  }
  async function throughImporter(chart, id: string): Promise<void> {
    const put = ['record', 'put', '--config', CUSTODIAN_CONFIG, '--subject', hex(chart.subject)]
    await after.run(...put, '--fhir', chart.fileOf(weightOf(chart.name, id, 60)))
    chart.ids.add(id)
  }
  async function readsWhole(t, library, client, chart): Promise<void> {
    const read = await library.readChart(client, { ...asked, subject: chart.subject })
    t.strictSame([idsIn(read), read.missing], [expectedIn(chart), []], 'every record is read')
  }

  await t.test('on protocol 2, new and old software work together', TIMEOUT, async (t) => {
    await throughGateway(t, partial, 'among-old-nodes')
    const oldNode = sdk.http(nodes[1].rpc)
    t.teardown(() => oldNode.close())
    const reader = sdk.createClient({ transport: oldNode, chain, account: doctor.signer() })
    await readsWhole(t, sdk, reader, partial)

    const { pack } = (await old.getChartLog(hospital, partial.subject)).chart.entries.at(-1).pack
    const dealt = () => proven((reader) => reader.get(dealings, pack).current.number)
    const first = await dealt()
    await replaceNode(0, after, before)
    await waitUntil(
      'new shares for the node that was rolled back',
      async () => (await dealt()) > first,
    )
    await waitUntil('the repair of the other packs', async () => {
      const { checking, groups } = await hospital.callSigned('custody_status', {})
      return checking.length === 0 && groups.every(({ live }) => live.length === MEMBERS.length)
    })
    await throughGateway(t, partial, 'rolled-back')
    await readsWhole(t, old, doctor, partial)

    for (const at of MEMBERS.keys()) await replaceNode(at, before, after)
    await throughGateway(t, partial, 'among-new-nodes')
    await throughImporter(partial, 'new-importer')
    await partial.importResource(weightOf('partial', 'old-importer', 60))
    await readsWhole(t, old, doctor, partial)
    await t.rejects(throughGateway(t, full, 'refused'), { message: /stele member upgrade/ })
    t.has(await hospital.call('node_info', {}), { protocol: 2 })
  })

  const votes = MEMBERS.slice(0, 3).map((name, at) => {
    after.configure(`${name}/custodian.yaml`, { rpc: nodes[at].rpc })
    const keys = ['--config', `${name}/custodian.yaml`, '--governance', `${name}/governance.json`]
    // The commands wait for each other, so only one can run in the shared process.
    const stele = at === 0 ? after : new Stele(THIS_CHECKOUT, folder)
    return stele.json('member', 'upgrade', '--wait', '--confirm-all', ...keys)
  })
  for (const vote of await Promise.all(votes))
    t.has(vote, { state: 'active', protocol: NEWEST_PROTOCOL })

  async function closeTwo(t, library, institution, patient): Promise<void> {
    const withdrawn = records.shift()
    const erased = records.shift()
    const reason = 'wrong-patient'
    await library.withdrawRecords(institution, { subject, records: [withdrawn], reason })
    const { erasures } = await library.eraseRecords(patient, [erased])
    const status = await library.getErasureStatus(patient, erasures[0].id, { waitMs: 120_000 })
    t.ok(status.complete, 'every member has erased the record')
    for (const record of [withdrawn, erased]) full.ids.delete(idOf(record))
  }

  await t.test('after the vote it takes withdrawals, erasures and writes', TIMEOUT, async (t) => {
    await closeTwo(t, old, hospital, full.patient)
    await throughGateway(t, full, 'after-the-vote')
    await throughImporter(full, 'imported')
    await closeTwo(t, sdk, today(hospital), today(full.patient))
  })

  /** Each way to list a chart or to read named records, none of which depends on volumes. */
  async function listsAndFinds(t): Promise<void> {
    const listed = await old.listRecords(full.patient)
    const live = listed.filter(({ state }) => state === undefined)
    t.equal(new Set(live.map(({ record }) => record)).size, full.ids.size, 'listRecords')
    const [record] = records
    t.equal((await old.listRecordHistory(full.patient, record)).length, 1, 'listRecordHistory')
    const one = await old.readRecord(doctor, { ...asked, record, sections: [1], action: 'read' })
    t.equal(JSON.parse(texts(one.sections)[0]).id, idOf(record), 'readRecord')
    // One of each pack, which takes more than one decision.
    const named = records.filter((_, at) => at % PACK_ENTRIES === 0)
    const hits = named.map((each) => ({ subject, record: each }))
    const fetched = await old.fetchHits(doctor, { ...TREATMENT, hits })
    t.strictSame(idsIn(fetched), named.map(idOf).sort(), 'fetchHits')
    t.ok(fetched.requests.length > 1)
  }

  await t.test('the old SDK reads and writes compacted volumes', TIMEOUT, async (t) => {
    // The first page of the full chart ends in its second compacted pack.
    for (const [chart, at] of [
      [partial, 8],
      [full, 8],
      [full, 24],
    ]) {
      const { entries } = (await sdk.getChartLog(today(hospital), chart.subject)).chart
      const entry = entries[at * PACK_ENTRIES]
      await waitUntil('a compaction', () =>
        proven((reader) => hex(placeFinder(reader)(entry).pack) !== hex(entry.pack.pack)),
      )
    }
    await partial.importResource(weightOf('partial', 'old-importer', 61))
    await partial.importResource(weightOf('partial', 'compacted', 60))
    await full.store(1)
    for (const chart of [partial, full]) {
      t.ok((await proven((reader) => reader.get(progress, chart.subject))).volumes > 1)
      await readsWhole(t, old, doctor, chart)
    }
    const { entries } = await old.listAudit(full.patient)
    const reads = entries.filter(
      ({ decision }) => hex(decision.requester) === hex(doctor.signer().id),
    )
    const described = (await old.describeAudit(full.patient, reads)).entries
    const counted = described.reduce((sum, { count }) => sum + count, 0)
    t.equal(counted, full.ids.size, 'the trail counts every record that was read')
    await listsAndFinds(t)
  })

  await t.test('above 2.2 MB the old SDK gets everything or a refusal', TIMEOUT, async (t) => {
    const page = await old.requestChart(doctor, asked)
    await full.store(5 * PACK_ENTRIES)
    const { readDeviceSeries } = await importFrom(checkout, 'client/portal/index.js')
    const { breakGlass, extendBreakGlass } = await importFrom(checkout, 'client/emergency/index.js')
    const emergency = { subjects: [subject], details }
    const refused = {
      readChart: () => old.readChart(doctor, asked),
      descriptors: () => old.readChart(doctor, { ...asked, action: 'query' }),
      filtered: () => old.readChart(doctor, { ...asked, types: ['Patient'] }),
      'by the patient': () => old.readChart(full.patient, { ...asked, purpose: 'PATRQT' }),
      'the next page': () => old.requestChart(doctor, { ...asked, after: page.next }),
      changes: () => old.requestChart(doctor, { ...asked, changedAfter: page.receipt.height }),
      readDeviceSeries: () => readDeviceSeries(doctor, asked),
      breakGlass: () => breakGlass(doctor, emergency),
      extendBreakGlass: () => extendBreakGlass(doctor, emergency),
    }
    for (const [name, read] of Object.entries(refused)) await t.rejects(read(), IN_VOLUMES, name)
    const accounts = [{ subject }, { subject: partial.subject }]
    const merged = await old.readMergedChart(doctor, { ...TREATMENT, accounts })
    t.strictSame(idsIn(merged), expectedIn(partial))
    t.match(merged.failed, [{ subject, error: IN_VOLUMES }], 'readMergedChart')

    const { head, rows } = await old.getChartLog(hospital, subject)
    t.equal(rows.length, head.revision, 'getChartLog')
    t.equal((await old.listErasures(full.patient)).length, 2, 'listErasures')
    await door.index('flush')
    const found = await old.search(doctor, { ...TREATMENT, where: [{ code: 'loinc|29463-7' }] })
    t.strictSame(
      [found.complete, found.hits.map(({ descriptor }) => descriptor.id).sort()],
      [true, ['compacted', 'imported', 'new-importer', 'old-importer']],
      'search',
    )
  })

  await t.test('above 4 MiB the old SDK is refused the log too', TIMEOUT, async (t) => {
    const socket = old.webSocket(`${nodes[0].rpc.replace('http', 'ws')}/ws`)
    t.teardown(() => socket.close())
    const watcher = old.createClient({
      transport: socket,
      chain: doctor.chain,
      account: doctor.signer(),
    })
    const { promise: changed, resolve: onEvent, reject: onError } = Promise.withResolvers()
    const watch = await old.watchChart(watcher, asked, { onEvent, onError })
    await full.store(24 * PACK_ENTRIES)
    t.strictSame(await changed, { subject: hex(subject) }, 'watchChart')
    await watch.close()
    await full.store(24 * PACK_ENTRIES)

    const tooLarge = { code: 'RPC_RESPONSE_TOO_LARGE' }
    await t.rejects(old.getChartLog(hospital, subject), tooLarge)
    await t.rejects(old.eraseRecords(full.patient, [records[0]]), tooLarge)
    const { entries } = await old.listAudit(full.patient)
    const { gaps } = await old.describeAudit(full.patient, entries)
    t.match(gaps, [{ missing: 'records', error: tooLarge }], 'describeAudit')
    await listsAndFinds(t)
    await readsWhole(t, sdk, today(doctor), full)
  })
})
