// A custodian's erasures on a chain in memory, with a real key store. The state stands in for proofs.
import { readdirSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { erasureList, erasures, packs, rows } from '../../contracts/charts/tables.ts'
import { destroyAbandoned } from '../../custodian/erasure/destroy-keys.ts'
import { ErasureFollower } from '../../custodian/erasure/erasure-follower.ts'
import { CustodianKeys } from '../../custodian/stores/master-key.ts'
import { NO_IDENTITY, toIdentity } from '../../custodian-api/patients/patient-identity.ts'
import { RemoteState } from '../../datasets/remote-state.ts'
import { listEnd } from '../../node/charts/erasure-state.ts'
import { toHex } from '../../primitives/bytes.ts'
import { erasureKeys } from '../../primitives/calls/erasures.ts'
import { firstHalf, idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../primitives/error.ts'
import { silentLogger as logger } from '../../primitives/ports.ts'
import { ChartWorld, DAY_MS } from '../helpers/worlds/chart-world.ts'
import { bytes32, sectionOf } from '../helpers/contract-world.ts'
import { testDirectory } from '../helpers/directory.ts'
import { toRemnants } from '../../custodian-api/labels/remnants.ts'

async function scene(t) {
  const world = new ChartWorld()
  const directory = testDirectory(t)
  const subject = world.patient.account
  const keys = new CustodianKeys({ directory }, bytes32('master'))
  await keys.start()
  const state = {
    values: async (asked) => asked.map((key) => world.state.get(key)),
    rows: () =>
      new RemoteState(async (asked, onProven) =>
        asked.forEach((key) => onProven(key, world.state.get(key), world)),
      ),
    absentAtMs: async (key) => (world.state.get(key) ? undefined : Number(world.timeMs)),
  }
  const honest = async () => {
    const { count, last } = listEnd(world.reader)
    return { count, last: last && toHex(last) }
  }
  const follower = (callSigned = honest, signal = new AbortController().signal) =>
    new ErasureFollower(
      { directory, member: 1, pollMs: 5 },
      { client: { chain: { id: world.chain }, callSigned }, keys, logger, state, signal },
    )
  async function keepPack(count) {
    const pack = idInChart(subject, world.fresh(16))
    const entry = (_, slot) => ({ slot, key: world.fresh(), note: world.fresh(8) })
    const entries = Array.from({ length: count }, entry)
    await keys.packs.put({ subject, pack, entries }, Number(world.timeMs))
    return pack
  }
  async function store(names) {
    const pack = await keepPack(names.length)
    t.equal(world.store(names, { pack }), 'OK')
    return pack
  }
  function keepVersion(record, version, owner = subject) {
    const key = { key: world.fresh(), salt: world.fresh(), plaintextDigest: world.fresh() }
    const entry = { section: 0, commitment: world.fresh(), key, changedMs: null }
    return keys.sections.put({ subject: owner, record, version }, [entry])
  }
  async function register(record, version) {
    await keepVersion(record, version)
    const args = world.registration(subject, record, [sectionOf('s')], { version })
    args.provenance = { ...args.provenance, activity: 'import' }
    t.equal(world.call(world.hospital, 'records', 'register', args).code, 'OK')
  }
  function erase(...records) {
    const { code } = records.length
      ? world.call(world.patient, 'charts', 'erase', { subject, records })
      : world.call(world.patient, 'charts', 'eraseAll', { subject })
    t.equal(code, 'OK')
  }
  const slots = async (pack) => (await keys.packs.get(pack))?.entries.map(({ slot }) => slot)
  const versions = async () =>
    (await Array.fromAsync(keys.sections.all())).map(({ record }) => toHex(record))
  const tools = { keepPack, store, keepVersion, register, erase, slots, versions }
  return { world, subject, keys, state, follower, ...tools }
}

t.test('the state keys are those of the tables', async (t) => {
  const id = bytes32('id')
  t.same(erasureKeys.chartRow(id, 3), rows.keyOf(id, 3))
  t.same(erasureKeys.pack(id), packs.keyOf(id))
  t.same(erasureKeys.erasure(id), erasures.keyOf(id))
  t.same(erasureKeys.listed(3), erasureList.keyOf(3))
})

t.test('a repacked record loses its keys in both formats, and of failed attempts', async (t) => {
  const { world, follower, keepPack, register, keepVersion, erase, slots, versions } =
    await scene(t)
  const old = bytes32('old')
  const other = bytes32('other')
  await register(old, 1)
  await register(old, 2)
  await keepVersion(old, 3)
  await register(other, 1)
  const pack = await keepPack(2)
  t.equal(
    world.store([{ name: 'old', record: old }, 'b'], {
      pack,
      originals: [{ record: old, latest: 2 }],
    }),
    'OK',
  )
  erase(old)
  await follower().applyNew()
  t.same(await slots(pack), [1])
  t.same(await versions(), [toHex(other)])
})

t.test('the patient file keeps only a remnant of an erased resource', async (t) => {
  const { world, subject, keys, follower, store, erase } = await scene(t)
  await store(['Encounter/1', 'Condition/2'])
  const resource = (name) => ({
    source: 'ward',
    name,
    citedAs: [name],
    cites: [],
    storedAt: 'R',
    keys: [firstHalf(world.recordId(name))],
  })
  const verdict = (name) => ({ name, confidentiality: 'R', sensitivities: ['PSY'] })
  await keys.patients.rememberLabels(subject, {
    verdicts: ['Encounter/1', 'labelled Encounter/1', 'Condition/2'].map(verdict),
    resources: ['Encounter/1', 'Condition/2'].map(resource),
  })
  erase(world.recordId('Encounter/1'))
  await follower().applyNew()
  const left = toRemnants({
    verdicts: ['Encounter/1', 'labelled Encounter/1'].map(verdict),
    resources: [resource('Encounter/1')],
  })
  t.same((await keys.patients.read(subject)).labels, {
    verdicts: [verdict('Condition/2'), ...left.verdicts],
    resources: [resource('Condition/2'), ...left.resources],
  })
})

t.test('erasing a patient takes everything of theirs, and nothing of another', async (t) => {
  const { subject, keys, follower, store, keepPack, keepVersion, erase, slots, versions } =
    await scene(t)
  const twin = bytes32('twin')
  const identity = toIdentity({ identifiers: [{ system: 'urn:mrn', value: '17' }] })
  for (const account of [subject, twin]) {
    await keys.putTagKey(account, bytes32('tags'))
    await keys.patients.claim(account, identity, 'confirm')
    await keepVersion(account, 1, account)
  }
  const held = [await store(['a']), await keepPack(1)]
  erase()
  await follower().applyNew()
  t.same(await Promise.all(held.map(slots)), [undefined, undefined])
  t.same(await versions(), [toHex(twin)])
  t.same([await keys.tagKey(subject), await keys.tagKey(twin)], [undefined, bytes32('tags')])
  t.same((await keys.patients.read(subject)).identity, NO_IDENTITY)
  t.same(await keys.patients.find(identity), [twin])
  await t.rejects(keys.requireNotErased(subject), { code: /^CHART_ERASED$/ })
  await t.resolves(keys.requireNotErased(twin))
})

t.test('an erasure that the node only claims destroys nothing', async (t) => {
  const { follower, store, slots } = await scene(t)
  const pack = await store(['a'])
  const custodian = follower(async () => ({ count: 1, last: toHex(bytes32('made up')) }))
  await t.rejects(custodian.applyNew(), { code: 'CUSTODIAN_ERASURE_UNPROVEN' })
  t.same(await slots(pack), [0])
  await t.rejects(custodian.applied(0), { code: 'CUSTODIAN_CATCHING_UP' })
})

t.test('`applied` waits for a node that is up to date, and ends with a stop', async (t) => {
  const { world, follower, store, erase, slots } = await scene(t)
  const pack = await store(['a', 'b'])
  erase(world.recordId('a'))
  const stop = new AbortController()
  const behind = follower(async (_, { consistency }) => {
    if (consistency === 'local') return { count: 0, last: null }
    throw new SteleError({ code: 'NO_LEADER', message: 'cut off', retryable: true })
  }, stop.signal)
  await t.rejects(behind.applyNew(), { code: 'NO_LEADER' })
  await Promise.all([t.rejects(behind.applied(), { retryable: true }), stop.abort()])
  const custodian = follower()
  const slotsThen = custodian.applied().then(() => slots(pack))
  await custodian.applyNew()
  t.same(await slotsThen, [1])
})

t.test('a list that a recovery has replaced is worked through from its start', async (t) => {
  const { world, follower, store, erase, slots } = await scene(t)
  const pack = await store(['a', 'b', 'c'])
  const before = new Map(world.state.entries)
  const custodian = follower()
  erase(world.recordId('a'))
  await custodian.applyNew()
  world.state.entries.clear()
  for (const [key, value] of before) world.state.entries.set(key, value)
  erase(world.recordId('b'))
  await custodian.applyNew()
  t.same(await slots(pack), [2])
})

t.test('an erasure takes the keys of earlier interrupted imports, not of later ones', async (t) => {
  const { world, follower, store, keepPack, erase, slots } = await scene(t)
  const held = [await store(['a', 'b']), await keepPack(1)]
  world.block([], 3_600_000n)
  erase(world.recordId('a'))
  held.push(await keepPack(1))
  await follower().applyNew()
  t.same(await Promise.all(held.map(slots)), [[1], undefined, [0]])
})

t.test('keys of an unregistered pack go when a block a day later lacks the pack', async (t) => {
  const { world, keys, state, store, keepPack, slots } = await scene(t)
  const held = [await store(['a']), await keepPack(1)]
  const parts = { keys, state, logger, signal: new AbortController().signal }
  const later = Number(world.timeMs + DAY_MS)
  t.equal(await destroyAbandoned(parts, later), 0, 'the proof is of an older block')
  world.block([], DAY_MS)
  t.equal(await destroyAbandoned(parts, later - 1), 0)
  t.equal(await destroyAbandoned(parts, later), 1)
  t.same(await Promise.all(held.map(slots)), [[0], undefined])
})

t.test("work that began before a patient's erasure leaves no label log", async (t) => {
  const { world, keys, follower, store, erase } = await scene(t)
  const subject = world.patient.account
  const { labels } = keys.patients
  const verdicts = [{ name: 'Condition/1', confidentiality: 'R', sensitivities: [] }]
  await store(['a'])
  const { epoch, unsaved } = await labels.read(subject, (state) => state)
  erase()
  await follower().applyNew()
  const mark = { digest: 'd', revision: 1, copies: [] }
  for (const lateWork of [
    () => labels.backedUp(subject, { epoch, unsaved, memosFrom: 0 }, mark),
    () => labels.add(subject, { verdicts, resources: [] }, 'unsaved'),
    () => labels.clear(subject),
  ])
    await t.rejects(lateWork, { code: /^CHART_ERASED$/ })
  t.same(readdirSync(join(keys.directory, 'labels', 'files')), [])
})
