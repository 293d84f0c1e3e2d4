// Compaction on four nodes and a custodian. The search of the disks has every real key.
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { startChild } from '../../../cli/devnet/children.ts'
import * as sdk from '../../../client/actions/index.ts'
import { dealKeys, findHolders } from '../../../client/packs/deal-keys.ts'
import { compactions, moves } from '../../../contracts/charts/compaction-tables.ts'
import { dealings } from '../../../contracts/charts/tables.ts'
import { compact } from '../../../custodian/compaction/compact.ts'
import { Compactor } from '../../../custodian/compaction/compactor.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { itemsOf, textOf } from '../../../custodian-api/labels/items.ts'
import { CustodianKeys, masterKeyOf } from '../../../custodian/stores/master-key.ts'
import { keysToDeal } from '../../../custodian/keys/proven-keys.ts'
import { findEntries } from '../../../institution/charts/read-entries.ts'
import { CustodianDoorClient } from '../../../custodian-api/socket-client.ts'
import { remoteState } from '../../../datasets/remote-state.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { systemRandom as random } from '../../../host/system.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importChart } from '../../../institution/ingest/fhir-import.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { verifyData } from '../../../node/verify/data.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { silentLogger as logger } from '../../../primitives/ports.ts'
import { combineKeys } from '../../../privacy/packs/key-shares.ts'
import { descriptorKeyOf } from '../../../privacy/packs/pack-format.ts'
import { shareStoreKey } from '../../../privacy/packs/share-messages.ts'
import { ShareStore } from '../../../vault/shares/share-store.ts'
import { DETAILS, startChartNetwork } from '../../helpers/networks/chart-network.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { shortFolder } from '../../helpers/custodian-door.ts'
import { startCustodianHere } from '../../helpers/networks/custodian-here.ts'
import { eventually } from '../../helpers/dev.ts'
import { watchRemnants } from '../../helpers/checks/remnants.ts'
import { startServingNodes } from '../../helpers/networks/serving-nodes.ts'
import { hurryTasks, shortenRecoveryDelay } from '../../helpers/time/short-waits.ts'

t.setTimeout(590_000)
shortenRecoveryDelay(t)
hurryTasks(t, /^small packs/)

const folder = join(shortFolder(t), 'network')
const start = (_directory, count) =>
  startServingNodes(folder, count, { apart: [0], parameters: { permitMsMax: 20_000 } })
const { cluster, institutions, enrol } = await startChartNetwork(t, 4, start)
let [hospital] = institutions
const { signal } = new AbortController()
const passphraseOf = (node) => readFileSync(join(node.folder, 'passphrase'), 'utf8').trim()
const proven = (work) => remoteState(hospital, 'linearizable').read(work)

const path = join(cluster.nodes[0].folder, 'custodian.yaml')
const config = loadCustodianConfig(path)
const masterKey = await masterKeyOf(config, passphraseOf(cluster.nodes[0]), KEYSTORE_TEST_COST)
const door = new CustodianDoorClient({ socket: config.socket })
const startCustodian = () =>
  startChild('custodian', ['custodian', '--config', path, '--json'], dirname(path))
let custodian = await startCustodian()
const killCustodian = () => (custodian.process.kill('SIGKILL'), custodian.exited)
const line = new CommandLine(dirname(path))
t.teardown(() => Promise.all([door.close(), custodian.stop(), line.stop()]))

const disks = await Promise.all(
  cluster.nodes.map(async (node) => {
    const { dataDir, keystore } = loadConfig(join(node.folder, 'config.yaml'))
    const { attestation } = await readKeys(keystore, 'node', passphraseOf(node))
    const directory = join(dataDir, 'shares', readdirSync(join(dataDir, 'shares'))[0])
    const shares = () => new ShareStore({ directory }, shareStoreKey(attestation))
    return { dataDir, shares, watch: () => watchRemnants(directory, node.folder) }
  }),
)

/** Every key that was made, also those that the custodian has destroyed since. */
const made = new Map()
const packs = { getIntact: async (pack) => made.get(toHex(pack)) }
const parts = { client: hospital, packs, signal, member: 1, masterKey, directory: config.dataDir }

/** A patient with `count` packs. The content of each record is its id. */
async function chartOf(count, length) {
  const { id: subject, client } = await enrol(1, 'patient')
  const keepPack = (keys) => (made.set(toHex(keys.pack), keys), door.keepPack(keys))
  const labels = {
    class: 'clinical',
    confidentiality: 'N',
    summary: false,
    internal: false,
    tags: [],
  }
  for (let revision = 0; revision < count; revision++) {
    const entries = Array.from({ length }, () => idInChart(subject, random.bytes(16))).map(
      (record) => ({ ...labels, record, version: 1, descriptor: utf8Bytes('{}'), content: record }),
    )
    await sdk.storeEntries(
      hospital,
      { subject, custodian: 1, revision, kinds: [], entries },
      { keepPack },
    )
  }
  const { entries } = (await sdk.getChartLog(hospital, subject)).chart
  const left = new Set(entries.map(({ key }) => toHex(idInChart(subject, key))))
  return {
    subject,
    entries,
    compaction: () =>
      proven((reader) => {
        const pack = reader.get(moves, entries[0].pack.pack)?.pack
        return pack ? { pack, ...reader.get(compactions, pack) } : {}
      }),
    /** Resolves when all nodes have signed for it. */
    async erase(at) {
      const record = idInChart(subject, entries[at].key)
      left.delete(toHex(record))
      const args = { subject, records: [record] }
      const { id } = await sdk.sendAndWait(client, { contract: 'charts', call: 'erase', args })
      const ask = () => hospital.callSigned('chart_erasureReceipts', { erasure: toHex(id) })
      await eventually(ask, ({ refusals }) => refusals.length === 0)
    },
    async readsWhole(t, packCount) {
      const decision = await sdk.requestChart(client, {
        subject,
        purpose: 'PATRQT',
        details: DETAILS,
      })
      const opened = (await sdk.openChartPage(client, decision)).entries
      t.same(opened.map(({ body }) => toHex(body.content.value)).sort(), [...left].sort())
      t.equal(new Set(opened.map(({ pack }) => toHex(pack))).size, packCount)
    },
  }
}

/** A chart of 640 Observations in small packs and tiny volumes. */
async function importedChart() {
  const { id: subject, client, tags } = await enrol(1, 'patient')
  const terms = { purposes: ['HRESCH'], actions: ['export'], classes: ['research'], days: 2 }
  await sdk.grantConsent(client, { grantee: { member: 1 }, ...terms }, tags)
  const route = { subject, tagKey: random.bytes(32) }
  await door.keepRelation(subject, route.tagKey)
  const file = join(dirname(path), 'write.ndjson')
  const labeller = createLabeller()
  const write = (from, length, status = 'final') => {
    const common = { resourceType: 'Observation', status, subject: { reference: 'Patient/1' } }
    common.code = { coding: [{ system: 'urn:example', code: `from${from}` }] }
    const lines = Array.from({ length }, (_, i) => JSON.stringify({ ...common, id: `${from + i}` }))
    writeFileSync(file, lines.join('\n'))
    return withImportPlan([file], { labeller }, (plan) =>
      importChart({ client: hospital, door, member: 1 }, route, plan.allResources(), {
        source: IMPORTER,
      }),
    )
  }
  for (let from = 0; from < 640; from += 64) await write(from, 64)
  const args = { subject, volumeBytes: 4096 }
  await sdk.sendAndWait(hospital, { contract: 'charts', call: 'advanceIndex', args })
  const [{ pack }] = (await sdk.getChartLog(hospital, subject)).chart.entries
  const stateOf = (reader) => reader.get(compactions, reader.get(moves, pack.pack).pack).state
  return { subject, write, compactionState: () => proven(stateOf) }
}

const keyOf = ({ pack, slot }) =>
  made.get(toHex(pack.pack)).entries.find((each) => each.slot === slot).key

/** In how many packs the shares on any three disks give a key of each entry. */
async function copiesOf(...entries) {
  const held = await Promise.all(disks.map(({ shares }) => Array.fromAsync(shares().all())))
  const sets = held.flat().flatMap((each) => each.sets.map(({ set }) => set))
  const keys = new Map(sets.map(({ pack }) => [toHex(pack), new Set()]))
  for (const all of Map.groupBy(sets, ({ pack, number }) => toHex(pack) + number).values()) {
    for (const three of disks
      .map((_, i) => all.toSpliced(i, 1))
      .filter(({ length }) => length === 3)) {
      for (const part of ['descriptor', 'body']) {
        const joined = await combineKeys(three.map((set) => ({ x: set.x, ...set[part] })))
        for (const key of joined) keys.get(toHex(all[0].pack)).add(toHex(key))
      }
    }
  }
  const opens = (found, key) => found.has(toHex(key)) || found.has(toHex(descriptorKeyOf(key)))
  return entries.map(
    (entry) => [...keys.values()].filter((found) => opens(found, keyOf(entry))).length,
  )
}

const [halfMade, foreign, byHand] = await Promise.all([1, 2, 3].map(() => chartOf(3, 2)))
// Both are compacted at the start, so that their delays pass together.
const imported = await importedChart()
await eventually(imported.compactionState, (state) => ['active', 'final'].includes(state))
const full = await chartOf(8, 64)

t.test('the custodian compacts by itself, and an erasure takes both copies', async (t) => {
  await eventually(full.compaction, ({ state }) => state === 'active')
  await killCustodian()
  await full.readsWhole(t, 1)
  await full.erase(0)
  t.same(await copiesOf(full.entries[0], full.entries[1]), [0, 2])
})

t.test('an erasure covers a half-made copy, and shares that come late', async (t) => {
  const { subject, entries } = halfMade
  const pack = idInChart(subject, random.bytes(16))
  const args = { subject, pack, positions: [0, 1], slots: [7, 5, 3, 1] }
  await sdk.sendAndWait(hospital, { contract: 'charts', call: 'planCompaction', args })
  const [keys] = await keysToDeal(remoteState(hospital, 'linearizable'), packs, [pack])
  await halfMade.erase(0)
  await dealKeys(hospital, keys, 1, await findHolders(hospital))
  t.same(await copiesOf(entries[0], entries[1]), [0, 2])
  await halfMade.erase(2)
  t.same(await copiesOf(entries[2], entries[3]), [0, 2])
  await halfMade.readsWhole(t, 3)
})

t.test('an operator lists and undoes, and an erasure covers the undone copy', async (t) => {
  const { subject, entries } = byHand
  const lost = toHex(entries[4].pack.pack)
  const getIntact = async (pack) => {
    const held = await packs.getIntact(pack)
    return toHex(pack) === lost ? { ...held, entries: held.entries.slice(1) } : held
  }
  t.equal(
    await compact(
      { ...parts, packs: { getIntact }, masterKey: random.bytes(32) },
      subject,
      [0, 1, 2],
    ),
    2,
    'a pack that lacks a key stays',
  )
  await byHand.readsWhole(t, 2)
  const pack = toHex((await byHand.compaction()).pack)
  const custody = (...args) => line.run('custody', ...args, '--config', path)
  t.match((await custody('compactions')).stdout, `${pack}  active`)
  t.match((await custody('undo-compaction', '--pack', pack)).stdout, 'is undone')
  await byHand.erase(0)
  t.same(await copiesOf(entries[0], entries[1]), [0, 1])
  await byHand.readsWhole(t, 3)
})

t.test(
  'a custodian undoes what was left half made, and reports what it did not make',
  async (t) => {
    t.equal(await compact({ ...parts, masterKey: random.bytes(32) }, foreign.subject, [0, 1, 2]), 3)
    const foundAfterStart = async () => {
      const compactor = new Compactor(parts, {
        signal: new AbortController().signal,
        client: hospital,
        packs,
        logger,
        erasuresApplied: async () => {},
      })
      await compactor.pass()
      return compactor.foreign
    }
    t.equal(await foundAfterStart(), 2, 'also the one that was undone while it was down')
    t.equal(await foundAfterStart(), 0)
    for (const chart of [halfMade, foreign]) t.equal((await chart.compaction()).state, 'undone')
    await foreign.readsWhole(t, 3)
  },
)

t.test('after the delay, the compacted pack alone is repaired, read and erased', async (t) => {
  const { pack } = await full.compaction()
  const [keys] = await keysToDeal(remoteState(hospital, 'linearizable'), packs, [pack])
  const useless = {
    ...keys,
    entries: keys.entries.map((each) => ({ ...each, key: random.bytes(32) })),
  }
  const number = (await proven((reader) => reader.get(dealings, pack))).current.number + 1
  const dealing = await dealKeys(hospital, useless, number, await findHolders(hospital))
  await sdk.sendAndWait(hospital, {
    contract: 'charts',
    call: 'deal',
    args: { dealings: [{ pack, dealing }] },
  })
  custodian = await startCustodian()
  await eventually(full.compaction, ({ state }) => state === 'final')
  await eventually(
    () => proven((reader) => reader.get(dealings, pack)),
    ({ current }) => current.number > number,
  )

  const remnants = await Promise.all([
    ...disks.map(({ watch }) => watch()),
    watchRemnants(join(config.dataDir, 'packs'), dirname(path)),
  ])
  await full.erase(1)
  for (const count of remnants) await eventually(count, ({ gone, left }) => gone > 0 && left === 0)
  await full.readsWhole(t, 1)
  const three = full.entries.slice(0, 3)
  t.same(await copiesOf(...three), [0, 0, 1])
  const atCustodian = async () => {
    const own = new CustodianKeys({ directory: config.dataDir }, masterKey).packs
    const found = await Array.fromAsync(findEntries({ ...parts, packs: own }, three))
    return found.map(({ open }) => toHex(open().body.content.value))
  }
  t.same(await eventually(atCustodian, ({ length }) => length < 2), [
    toHex(idInChart(full.subject, three[2].key)),
  ])
})

t.test('a study reads a compacted chart of volumes', async (t) => {
  await eventually(imported.compactionState, (state) => state === 'final')
  const has = (name) => ({ name, kind: 'presence', codes: [`urn:example|${name}`] })
  const columns = [{ name: 'sex', kind: 'sex' }, ...['from0', 'from576', 'absent'].map(has)]
  const study = JSON.stringify({ name: 'a', title: 'A', description: 'A', sites: [1], columns })
  const asked = { study, request: null, since: null, until: '2100-01-01' }
  const { unreadable, cohort } = await door.studyRows({ ...asked, accounts: [imported.subject] })
  t.same([unreadable, cohort[0].row.slice(1)], [0, ['yes', 'yes', 'no']])
})

t.test('a recovery brings back the keys and labels of a compacted chart of volumes', async (t) => {
  const { subject, write } = imported
  await write(0, 1, 'amended')
  await killCustodian()

  const knowledge = async () => {
    const keys = new CustodianKeys({ directory: config.dataDir }, masterKey)
    const { chart } = await sdk.getChartLog(hospital, subject)
    const logged = [...new Set(chart.entries.map((entry) => entry.pack))]
    const held = await Promise.all(logged.map((each) => keys.packs.get(each.pack)))
    return {
      keys: held.flatMap((each) =>
        each.entries.map(({ slot, key, note }) => `${slot} ${toHex(key)} ${toHex(note)}`),
      ),
      labels: itemsOf(await keys.patients.labels.all(subject))
        .map(textOf)
        .sort(),
    }
  }
  const before = await knowledge()
  t.same([before.labels.length, before.keys.length], [640, 642], 'one correction and one backup')
  rmSync(config.dataDir, { recursive: true })
  const governance = ['--governance', join(dirname(path), 'governance.json')]
  const recover = ['custody', 'recover', '--config', path, ...governance, '--json']
  const recovers = async (what) => {
    t.match(JSON.parse((await line.run(...recover)).stdout), { state: /^complete$/ })
    t.same(await knowledge(), before, what)
  }
  await recovers('a lost folder')
  const logs = join(config.dataDir, 'labels', 'files')
  for (const log of readdirSync(logs).map((name) => join(logs, name)))
    writeFileSync(log, readFileSync(log).fill(1, 8, 24))
  await recovers('a damaged label log')
})

t.test('a successor takes over a final compaction, and undoes an open one', async (t) => {
  const fileOf = (member, name) => join(cluster.nodes[member - 1].folder, name)
  const stele = async (...args) => {
    const { code, stdout, stderr } = await line.run(...args, '--json')
    if (code !== 0) throw new Error(stdout + stderr)
    return JSON.parse(stdout.trim().split('\n').at(-1))
  }
  const govern = (member, ...args) => {
    const own = fileOf(member, 'custodian.yaml')
    const key = fileOf(member, 'governance.json')
    return stele(...args, '--config', own, '--governance', key)
  }
  t.equal(await compact(parts, byHand.subject, [0, 1, 2]), 3)
  const { proposal } = await govern(2, 'member', 'propose', 'remove', '--member', '1', '--now')
  for (const member of [3, 4]) {
    await cluster.catchUp()
    await govern(member, 'member', 'vote', proposal)
  }
  await eventually(
    () => stele('member', 'wait', '--rpc', cluster.nodes[1].rpc),
    ({ voters }) => voters.length === 3,
  )
  await cluster.kill(0)
  hospital = institutions[1]
  for (const member of [2, 3, 4]) {
    await cluster.catchUp()
    const vote = ['vote-successor', '--departed', '1', '--successor', '2']
    if ((await govern(member, 'custody', ...vote)).decided) break
  }
  await cluster.catchUp()
  const own = fileOf(2, 'custodian.yaml')
  await masterKeyOf(loadCustodianConfig(own), passphraseOf(cluster.nodes[1]), KEYSTORE_TEST_COST)
  const report = await govern(2, 'custody', 'recover')
  t.match(report, { state: /^complete$/ })

  custodian = await startCustodianHere(dirname(own))
  await eventually(byHand.compaction, ({ state }) => state === 'undone')
  await eventually(
    () => hospital.callSigned('custody_status', { consistency: 'linearizable' }),
    ({ groups }) => groups.length > 0 && groups.every(({ holders }) => `${holders}` === '2,3,4'),
  )
  await byHand.readsWhole(t, 3)
  await full.erase(2)
  await full.readsWhole(t, 1)
})

t.test("a node's data verifies", async (t) => {
  await cluster.stop()
  const genesis = readGenesis(cluster.genesis)
  t.same((await verifyData({ dataDir: disks[1].dataDir, genesis, threads: 0 })).findings, [])
})
