// Four nodes and two custodians that hold the records of two patients. The scene remembers every
// key that it made, so that it can search the members' disks for the keys of a record.
import { randomBytes } from 'node:crypto'
import { cpSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { startChild } from '../../../cli/devnet/children.ts'
import {
  getChartLog,
  getStateProof,
  grantConsent,
  registerRecord,
  storeEntries,
} from '../../../client/actions/index.ts'
import { createWallet } from '../../../client/wallet.ts'
import { packs } from '../../../contracts/charts/tables.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { CustodianKeys, masterKeyOf } from '../../../custodian/stores/master-key.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { CustodianDoorClient } from '../../../custodian-api/socket-client.ts'
import { cardOf, readCard } from '../../../institution/enrolment/card-file.ts'
import { enrolPatient } from '../../../institution/enrolment/enrolment.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import { readKeys } from '../../../keystore/keys.ts'
import { saveWallet } from '../../../keystore/wallet-store.ts'
import { loadConfig } from '../../../node/config/config.ts'
import { toHex, utf8Bytes } from '../../../primitives/bytes.ts'
import { firstHalf, idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { decode } from '../../../primitives/codec.ts'
import { combineKeys } from '../../../privacy/packs/key-shares.ts'
import { descriptorKeyOf } from '../../../privacy/packs/pack-format.ts'
import { shareStoreKey } from '../../../privacy/packs/share-messages.ts'
import { DiskDriver } from '../../../vault/blobs/disk-driver.ts'
import { ShareStore } from '../../../vault/shares/share-store.ts'
import { DETAILS, startChartNetwork } from '../../helpers/networks/chart-network.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { startCustodianHere } from '../../helpers/networks/custodian-here.ts'
import { eventually } from '../../helpers/dev.ts'
import { servingNodes } from '../../helpers/networks/serving-nodes.ts'

export const random = (length) => new Uint8Array(randomBytes(length))
const passphraseOf = (node) => readFileSync(join(node.folder, 'passphrase'), 'utf8').trim()

export const entryOf = (owner, content) => ({
  record: idInChart(owner, random(16)),
  version: 1,
  descriptor: utf8Bytes('entry'),
  content,
  class: 'clinical',
  confidentiality: 'N',
  summary: false,
  internal: false,
  tags: [random(16)],
})

export const EVERYWHERE = ['custodian 1', ...[1, 2, 3, 4].map((node) => `nodes without ${node}`)]

export const driverAt = ({ dataDir }) => new DiskDriver(join(dataDir, 'vault', 'blobs'))

export const remembered = (name, { record }) => ({
  source: 'ward',
  name,
  citedAs: [name],
  cites: [],
  storedAt: 'N',
  keys: [firstHalf(record)],
})

export const copy = (from, to) =>
  cpSync(from, to, { recursive: true, filter: (path) => !path.endsWith('.sock') })

export async function startErasureScene(t) {
  const start = servingNodes()
  const { cluster, chain, institutions, clientOf, enrol } = await startChartNetwork(t, 4, start)
  const [hospital, clinic] = institutions
  const folder = dirname(cluster.genesis)

  async function custodianAt(node) {
    const path = join(node.folder, 'custodian.yaml')
    const config = loadCustodianConfig(path)
    const masterKey = await masterKeyOf(config, passphraseOf(node), KEYSTORE_TEST_COST)
    const door = new CustodianDoorClient({ socket: config.socket })
    let running
    const custodian = {
      path,
      door,
      dataDir: config.dataDir,
      keys: new CustodianKeys({ directory: config.dataDir }, masterKey),
      async start() {
        running = await startCustodianHere(node.folder)
      },
      stop: () => running.stop(),
      async killAsItStarts() {
        const args = ['custodian', '--config', path, '--json']
        const child = await startChild('custodian', args, node.folder)
        child.process.kill('SIGKILL')
        await child.exited
      },
    }
    await custodian.start()
    t.teardown(() => (door.close(), custodian.stop()))
    return custodian
  }
  const custodians = await Promise.all(cluster.nodes.slice(0, 2).map(custodianAt))
  const [own] = custodians

  const disks = await Promise.all(
    cluster.nodes.map(async (node) => {
      const { dataDir, keystore } = loadConfig(join(node.folder, 'config.yaml'))
      const { attestation } = await readKeys(keystore, 'node', passphraseOf(node))
      const directory = join(dataDir, 'shares', readdirSync(join(dataDir, 'shares'))[0])
      return { dataDir, shares: new ShareStore({ directory }, shareStoreKey(attestation)) }
    }),
  )

  const wallet = createWallet({ chain: chain.id })
  wallet.addRelation(1)
  writeFileSync(join(folder, 'ana.card'), cardOf(wallet, 0))
  const ana = toIdentity({ identifiers: [{ system: 'urn:mrn', value: '17' }], names: ['Ana Lima'] })
  const desk = { member: 1, client: hospital, custodian: own.door, door: own.door }
  const card = await readCard(join(folder, 'ana.card'))
  const { account: subject } = await enrolPatient(desk, card, ana, false)
  wallet.setAccount(0, subject, { checked: true })
  await saveWallet(join(folder, 'ana.json'), wallet, 'secret', { cost: KEYSTORE_TEST_COST })
  const patient = clientOf(wallet.account(0))
  const tags = wallet.tags(0)
  const asked = { subject, purpose: 'TREAT', details: DETAILS }

  const line = new CommandLine(folder, { STELE_PASSPHRASE: 'secret' })
  t.teardown(() => line.stop())
  const nodes = ['--genesis', cluster.genesis, '--rpc', ...cluster.nodes.map(({ rpc }) => rpc)]
  const asPatient = (...args) => line.run(...args, '--wallet', 'ana.json', ...nodes)
  const asHospital = (...args) =>
    line.run(...args, '--config', own.path, '--subject', toHex(subject))

  /** Every key that was ever made, by record. */
  const made = new Map()
  // The custodian may store packs of its own, which the counts leave out.
  const madePacks = new Set()
  const madeBlobs = new Set()
  const note = (record, key) => made.set(toHex(record), [...(made.get(toHex(record)) ?? []), key])

  async function store(owner, entries) {
    const { revision } = (await getChartLog(hospital, owner)).head
    const given = []
    const keepPack = (keys) => (given.push(keys), own.door.keepPack(keys))
    const input = { subject: owner, custodian: 1, revision, kinds: [], entries }
    const [{ pack: id }] = await storeEntries(hospital, input, { keepPack })
    const { value } = await eventually(
      () => getStateProof(hospital, { key: packs.keyOf(id) }),
      (fact) => fact.value !== undefined,
    )
    const row = decode(packs.value, value)
    madePacks.add(toHex(id))
    for (const { blob } of [row, ...row.files]) madeBlobs.add(toHex(blob))
    for (const { pack, slot, key } of (await getChartLog(hospital, owner)).chart.entries) {
      const keys = given.find((each) => toHex(each.pack) === toHex(pack.pack))?.entries
      if (keys) note(idInChart(owner, key), keys.find((each) => each.slot === slot).key)
    }
  }

  async function storeFormatOne(client, member, more = {}) {
    const source = { system: 'urn:test', value: 'ward' }
    const input = {
      subject,
      tags,
      descriptor: utf8Bytes('old'),
      sections: [{ plaintext: random(99), class: 'clinical', confidentiality: 'N', meanings: [] }],
      custodians: [member],
      provenance: { activity: 'import', author: source, source, recordedAtMs: Date.now() },
      ...more,
    }
    const keep = (entry) => {
      for (const { blob } of entry.sections) madeBlobs.add(toHex(blob))
      for (const { key } of entry.keys) note(entry.record, key)
      return custodians[member - 1].door.keep(entry)
    }
    return (await registerRecord(client, input, { keep })).record
  }

  /** Where a key of the record is found: at a custodian, or by joining the shares of three nodes. */
  async function search(record) {
    const wanted = made.get(toHex(record)).flatMap((key) => [key, descriptorKeyOf(key)].map(toHex))
    const places = new Set()
    const look = (place, keys) =>
      keys.some((key) => wanted.includes(toHex(key))) && places.add(place)
    for (const [i, { keys }] of custodians.entries()) {
      const found = []
      for await (const { entries } of keys.packs.all()) found.push(...entries.map(({ key }) => key))
      for await (const kept of keys.sections.all()) {
        for (const section of [0, 1]) {
          found.push(...(await keys.sections.get(kept, section)).map(({ key }) => key.key))
        }
      }
      look(`custodian ${i + 1}`, found)
    }
    const sets = await Promise.all(
      disks.map(async ({ shares }) => (await Array.fromAsync(shares.all())).flatMap((e) => e.sets)),
    )
    for (const left of disks.keys()) {
      const three = sets.filter((_, i) => i !== left).flat()
      const dealings = Map.groupBy(three, ({ set }) => `${toHex(set.pack)} ${set.number}`).values()
      for (const held of dealings.filter(({ length }) => length === 3)) {
        for (const part of ['descriptor', 'body']) {
          const points = held.map(({ set }) => ({ x: set.x, shares: set[part].shares }))
          look(`nodes without ${left + 1}`, await combineKeys(points))
        }
      }
    }
    return [...places].sort()
  }

  /** For each node, of how many entries it has a share. */
  const liveShares = () =>
    Promise.all(
      disks.map(async ({ shares }) => {
        const sets = (await Array.fromAsync(shares.all())).flatMap((each) => each.sets)
        const live = sets
          .filter(({ set }) => madePacks.has(toHex(set.pack)))
          .flatMap(({ set: { pack, slots, erased: gone } }) =>
            slots.filter((slot) => !gone.includes(slot)).map((slot) => `${toHex(pack)} ${slot}`),
          )
        return new Set(live).size
      }),
    )

  async function blobs() {
    const lists = await Promise.all(disks.map((disk) => Array.fromAsync(driverAt(disk).list())))
    return new Set(
      lists
        .flat()
        .map(({ blob }) => toHex(blob))
        .filter((name) => madeBlobs.has(name)),
    )
  }

  const stranger = await enrol(1, 'patient')
  const strangers = entryOf(stranger.id, random(50))
  await store(stranger.id, [strangers])
  const strangersBlobs = await blobs()
  const secret = entryOf(subject, random(200))
  const kept = entryOf(subject, random(300))
  const scan = entryOf(subject, random(1_100_000))
  await store(subject, [secret, kept, scan])
  await store(subject, [{ ...secret, version: 2, content: random(210) }])
  const old = await storeFormatOne(hospital, 1)
  await storeFormatOne(hospital, 1, { record: old, version: 2 })
  const oldKept = await storeFormatOne(hospital, 1)
  const writing = { grantee: { member: 2 }, purposes: ['TREAT'], actions: ['write'], days: 30 }
  await grantConsent(patient, writing, tags)
  const foreign = await storeFormatOne(clinic, 2)

  await own.door.rememberLabels(subject, {
    verdicts: [{ name: 'Condition/1', confidentiality: 'R', sensitivities: ['HIV'] }],
    resources: [remembered('Condition/1', secret), remembered('Observation/2', kept)],
  })
  const erased = [secret.record, scan.record, old, foreign]
  const backup = join(folder, 'backup')

  return {
    cluster,
    hospital,
    clinic,
    folder,
    custodians,
    own,
    disks,
    desk,
    card,
    subject,
    patient,
    asked,
    line,
    asPatient,
    asHospital,
    store,
    search,
    liveShares,
    blobs,
    strangers,
    strangersBlobs,
    secret,
    kept,
    scan,
    old,
    oldKept,
    foreign,
    erased,
    backup,
  }
}
