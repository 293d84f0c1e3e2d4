// A node's erasure worker on a chain in memory, with a real share store, vault and mailbox.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { dealings } from '../../../contracts/charts/tables.ts'
import { Tasks } from '../../../host/tasks.ts'
import { ErasureWorker } from '../../../node/charts/erasure-worker.ts'
import { ShareCheck } from '../../../node/charts/share-check.ts'
import { RecordCopies } from '../../../node/records/record-copies.ts'
import { erasureReceiptBytes } from '../../../primitives/calls/charts/charts.ts'
import { storageReceiptBytes } from '../../../primitives/calls/index.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { verify } from '../../../primitives/signature.ts'
import { rootsOf, splitKeys } from '../../../privacy/packs/key-shares.ts'
import { LocalBlobStore } from '../../../vault/blobs/local-store.ts'
import { Mailbox } from '../../../vault/mailbox/mailbox.ts'
import { BLOB_STORE_DEFAULTS, MAILBOX_DEFAULTS } from '../../../vault/options.ts'
import { ShareStore } from '../../../vault/shares/share-store.ts'
import { ChartWorld, DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { bytes32, sectionOf, signerOf } from '../../helpers/contract-world.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { followedChain } from '../../helpers/worlds/followed-chain.ts'
import { flipByte, objectsIn } from '../../vault/object-files.ts'
import { makeBlob, putAll, random } from '../../vault/fixtures.ts'

async function scene(t) {
  const world = new ChartWorld()
  const folder = testDirectory(t)
  const logger = silentLogger
  const subject = world.patient.account
  const clock = { aheadMs: 0n, nowMs: () => Number(world.timeMs + clock.aheadMs) }
  const directory = join(folder, 'shares', '0'.repeat(16))
  const shares = new ShareStore({ directory }, bytes32('store'))
  const store = new LocalBlobStore(
    { ...BLOB_STORE_DEFAULTS, directory: join(folder, 'vault') },
    { clock, logger },
  )
  const mailbox = new Mailbox(
    { ...MAILBOX_DEFAULTS, directory: join(folder, 'mailbox') },
    { clock, logger },
  )
  await Promise.all([shares.start(), store.start(), mailbox.start()])
  t.teardown(() => Promise.all([store.stop(), mailbox.stop()]))

  const chain = followedChain(world)
  const inventory = chain.open()
  const { signal } = new AbortController()
  const check = new ShareCheck({ node: 1, inventory, store: shares, logger })
  await inventory.complete(signal)
  await check.round(signal)
  await shares.completeIndex(async () => {}, t.error)

  function withCopies(use) {
    const nodes = () => [1, 2, 3].map((node) => ({ node, member: node }))
    const reader = { hashes: () => Promise.reject(new Error('no other member has it')) }
    const ports = { world: chain.world, store, reader, self: 1, nodes, copies: () => 3, logger }
    return use(new RecordCopies({ ...ports, inventory, timeMs: clock.nowMs }))
  }
  const ledger = { reader: () => world.reader, catchUp: async () => {}, whenFinal: async () => {} }
  const parts = {
    ledger,
    shares,
    inventory,
    notes: { async removeEnded() {} },
    blobs: { removeErased: (...args) => withCopies((copies) => copies.removeErased(...args)) },
    mailbox,
    // In these tests a request has the id of the record that it asks for.
    recordOf: (request) => request,
    cache: { clear() {} },
    signer: signerOf('node 1'),
    clock,
    logger,
  }
  const worker = (changes = {}) =>
    new ErasureWorker({ directory, node: 1, chain: world.chain }, { ...parts, signal, ...changes })

  async function blob() {
    const made = makeBlob(0, 100)
    await putAll(store, made)
    return made.ref
  }
  /** Stores one more share set of a pack. With `root`, the ledger knows the set by it. */
  async function hold(pack, count, number, root) {
    const keys = Array.from({ length: count }, (_, slot) => ({ slot, key: random.bytes(32) }))
    const [set] = await splitKeys({ pack, number, threshold: 3 }, keys, 4, random)
    const roots = { ...rootsOf(set), ...(root && { root }) }
    const held = { set, roots, storedAtMs: BigInt(clock.nowMs()) }
    await shares.update(pack, (old) => ({ subject, sets: [...(old?.sets ?? []), held] }))
    return pack
  }
  async function pack(names, fileSlots = []) {
    const id = idInChart(subject, random.bytes(16))
    const main = await blob()
    const files = await Promise.all(fileSlots.map(async (slot) => ({ slot, ...(await blob()) })))
    const message = storageReceiptBytes(world.chain, id, 1, [main, ...files])
    const receipts = [1, 2, 3].map((node) => ({
      node,
      signature: signerOf(`node ${node}`).sign(message),
    }))
    t.equal(world.store(names, { pack: id, ...main, files, receipts }), 'OK')
    await hold(id, names.length, 1, world.reader.get(dealings, id).current.holders[0].root)
    return { id, blob: main.blob, files: files.map((file) => file.blob) }
  }
  async function dealAgain(id, count, number) {
    const dealing = world.dealing(id, number)
    await hold(id, count, number, dealing.holders[0].root)
    const args = { dealings: [{ pack: id, dealing }] }
    t.equal(world.call(world.hospital, 'charts', 'deal', args).code, 'OK')
  }
  function formatOne(name, ref) {
    const args = world.registration(subject, bytes32(name), [sectionOf(name, [], ref)])
    t.equal(world.call(world.hospital, 'records', 'register', args).code, 'OK')
    return args.record
  }
  function erase(...records) {
    const { code, tx } = records.length
      ? world.call(world.patient, 'charts', 'erase', { subject, records })
      : world.call(world.patient, 'charts', 'eraseAll', { subject })
    t.equal(code, 'OK')
    return tx
  }
  const erasedSlots = async (id) => (await shares.get(id))?.sets.map(({ set }) => set.erased)
  const unregistered = () => hold(idInChart(subject, random.bytes(16)), 1, 1)
  const tools = { blob, hold, pack, dealAgain, formatOne, erase, erasedSlots, unregistered }
  return { ...parts, ...tools, world, directory, store, worker, withCopies, check }
}

t.test('shares go in every dealing, a file with its entry, a blob with the last', async (t) => {
  const { world, worker, pack, hold, dealAgain, erase, erasedSlots, store } = await scene(t)
  const { id, blob, files } = await pack(['a', 'b', 'c'], [1, 2])
  await dealAgain(id, 3, 2)
  await hold(id, 3, 3)
  const node = worker()
  const present = () => Promise.all([blob, ...files].map((each) => store.has(each)))
  erase(world.recordId('b'))
  await node.applyNew()
  t.same(await erasedSlots(id), [[1], [1], [1]])
  t.same(await present(), [true, false, true])
  erase(world.recordId('a'), world.recordId('c'))
  await node.applyNew()
  t.equal(await erasedSlots(id), undefined)
  t.same(await present(), [false, false, false])
})

t.test('a version stored after the erasure keeps its shares', async (t) => {
  const { world, worker, pack, erase, erasedSlots } = await scene(t)
  const before = await pack(['a'])
  erase(world.recordId('a'))
  const after = await pack(['a'])
  await worker().applyNew()
  t.same([await erasedSlots(before.id), await erasedSlots(after.id)], [undefined, [[]]])
})

t.test('format 1 loses its blobs and sealed keys, but not what another record names', async (t) => {
  const { worker, blob, formatOne, erase, store, mailbox, clock, withCopies } = await scene(t)
  const own = await blob()
  const shared = await blob()
  const records = [formatOne('a', own), formatOne('b', shared), formatOne('c', shared)]
  const addresses = records.map((request) => ({ request, section: 0, kind: 'key' }))
  for (const address of addresses) {
    const untilMs = clock.nowMs() + 60_000
    await mailbox.put({ ...address, sealed: random.bytes(176), origin: 1, untilMs })
  }
  erase(records[0], records[1])
  await worker().applyNew()
  t.same([await store.has(own.blob), await store.has(shared.blob)], [false, true])
  const entries = await Promise.all(addresses.map((address) => mailbox.get(address)))
  t.same(entries.map(Boolean), [false, false, true])
  erase()
  await worker().applyNew()
  t.equal(await store.has(shared.blob), false)
  t.same(
    await withCopies((copies) => copies.complete(new AbortController().signal, async () => {})),
    { fetched: 0, missing: 0 },
    'repair does not look for erased blobs',
  )
})

t.test('nothing is destroyed or signed before the erasure is final', async (t) => {
  const { world, worker, pack, erase, erasedSlots, ledger, signer } = await scene(t)
  const { id } = await pack(['a', 'b'])
  const erasure = erase(world.recordId('a'))
  const final = Promise.withResolvers()
  const node = worker({ ledger: { ...ledger, whenFinal: () => final.promise } })
  const applying = node.applyNew()
  t.same(await Promise.all([node.receipt(erasure), node.receipt(bytes32('unknown'))]), [
    undefined,
    undefined,
  ])
  t.same(await erasedSlots(id), [[]])
  final.resolve()
  await applying
  const message = erasureReceiptBytes(world.chain, erasure)
  t.ok(verify(signer.publicKey, message, await node.receipt(erasure)))
})

t.test('a pass that breaks off is repeated after a restart, a finished one is not', async (t) => {
  const { world, worker, pack, erase, store, blobs, directory } = await scene(t)
  const { blob } = await pack(['a'])
  const erasure = erase(world.recordId('a'))
  await t.rejects(worker({ blobs: { removeErased: () => Promise.reject(new Error()) } }).applyNew())
  async function passesOfRestart() {
    let passes = 0
    const removeErased = (...args) => (passes++, blobs.removeErased(...args))
    const tasks = new Tasks(silentLogger)
    const node = worker({ blobs: { removeErased }, signal: tasks.signal })
    await node.open()
    tasks.repeat(...node.background)
    while ((await node.receipt(erasure)) === undefined);
    await tasks.stop()
    return passes
  }
  t.equal(await passesOfRestart(), 1)
  t.equal(await store.has(blob), false)
  t.equal(await passesOfRestart(), 0)
  writeFileSync(join(directory, 'erasures'), 'damaged')
  t.equal(await passesOfRestart(), 1)
})

t.test('a damaged share file of an erased entry is deleted, and stops nothing', async (t) => {
  const { world, worker, pack, erase, directory } = await scene(t)
  await pack(['a', 'b'])
  await pack(['c'])
  for (const { path, at } of await objectsIn(directory)) flipByte(path, at)
  erase(world.recordId('a'))
  await worker().applyNew()
  t.equal((await objectsIn(directory)).length, 1)
})

t.test(
  'an erasure takes the shares of earlier interrupted imports, not of later ones',
  async (t) => {
    const { world, worker, pack, erase, erasedSlots, unregistered } = await scene(t)
    await pack(['a', 'b'])
    const earlier = await unregistered()
    world.block([], 3_600_000n)
    erase(world.recordId('a'))
    const later = await unregistered()
    await worker().applyNew()
    t.same([await erasedSlots(earlier), await erasedSlots(later)], [undefined, [[]]])
    erase()
    await worker().applyNew()
    t.equal(await erasedSlots(later), undefined)
  },
)

t.test('a replaced dealing goes when its permits have ended, an attempt after a day', async (t) => {
  const { worker, pack, hold, dealAgain, unregistered, shares, clock, ledger } = await scene(t)
  const { id } = await pack(['a'])
  await dealAgain(id, 1, 2)
  await hold(id, 1, 3)
  const abandoned = await unregistered()
  const numbers = async () => (await shares.get(id)).sets.map(({ set }) => set.number)
  await worker().cleanUp()
  t.same(await numbers(), [1, 2, 3])
  clock.aheadMs = 300_001n
  await worker().cleanUp()
  t.same(await numbers(), [2, 3])
  clock.aheadMs = DAY_MS + 1n
  for (const step of ['catchUp', 'whenFinal']) {
    const unsure = { ...ledger, [step]: () => Promise.reject(new Error(step)) }
    await t.rejects(worker({ ledger: unsure }).cleanUp(), { message: step })
  }
  t.ok(await shares.get(abandoned), 'not on the word of a state that is behind or not final')
  await worker().cleanUp()
  t.same([await numbers(), await shares.get(abandoned)], [[2], undefined])
})

t.test('both copies of a compaction are kept and repaired until it is final', async (t) => {
  const { world, worker, pack, hold, erase, erasedSlots, store, withCopies, check } = await scene(t)
  const old = await pack(['a'])
  await pack(['b'])
  const id = world.compact()
  await hold(id, 2, 1, world.reader.get(dealings, id).current.holders[0].root)
  await store.delete(old.blob)
  const { signal } = new AbortController()
  const facts = async () => {
    await check.round(signal)
    await worker().cleanUp()
    const { missing } = await withCopies((copies) => copies.complete(signal, async () => {}))
    return [await erasedSlots(old.id), await erasedSlots(id), missing]
  }
  world.block([], 2n * DAY_MS)
  t.same(await facts(), [[[]], [[]], 2], 'repair looks for the old blob and the new one')
  t.equal(world.call(world.hospital, 'charts', 'completeCompaction', { pack: id }).code, 'OK')
  t.same(await facts(), [undefined, [[]], 1])
  erase()
  await worker().applyNew()
  t.same(await facts(), [undefined, undefined, 0])
})

t.test('the folders of earlier keys go only if the ledger names the present key', async (t) => {
  const { worker, directory } = await scene(t)
  const earlier = join(directory, '..', 'f'.repeat(16))
  mkdirSync(earlier)
  await worker({ signer: signerOf('another key') }).cleanUp()
  t.ok(existsSync(earlier))
  await worker().cleanUp()
  t.same([existsSync(earlier), existsSync(directory)], [false, true])
})
