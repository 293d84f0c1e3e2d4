// Goal: a part that was changed on its way is refused, counts against its sender and is asked of another; what was fetched is not fetched twice; an installation is put in place whole or not at all.
// Method: a real snapshot of a small world, served by functions in place of the network, some of which lie.
import { existsSync, mkdirSync, readFileSync, readdirSync, realpathSync, renameSync, rmSync, statSync, symlinkSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import t from 'tap'
import { encodeHeader } from '../../../primitives/block.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { SteleError } from '../../../primitives/error.ts'
import { MerkleAccumulator } from '../../../primitives/merkle.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import type { RequestHandler } from '../../../p2p/sync-server.ts'
import type { Ledger } from '../../../state/ledger/ledger.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { SnapshotFolder } from '../../../state/snapshot/folder.ts'
import { SnapshotInstall } from '../../../state/snapshot/install.ts'
import { writeSnapshot } from '../../../state/snapshot/write.ts'
import { openWorldState } from '../../../state/world/world-state.ts'
import { commitJoin, completeJoin } from '../../../node/snapshot/install.ts'
import { fetchParts } from '../../../node/sync/snapshot-fetch.ts'
import { pastOf } from '../../../node/sync/snapshot-join.ts'
import { SNAPSHOT_METHODS, chunkQuery, serveSnapshots } from '../../../node/sync/snapshot-server.ts'
import { chooser } from '../../helpers/choose.ts'

const CHAIN = new Uint8Array(32).fill(1)

async function makeSnapshot(path: string) {
  const choose = chooser(5)
  const random = (length: number): Uint8Array => Uint8Array.from({ length }, () => choose(256))
  const world = openWorldState(memoryDatabase(), { chain: CHAIN })
  const layer = world.newLayer()
  for (let i = 0; i < 400; i++) layer.store().put(random(20), random(60))
  layer.seal()
  const history = new MerkleAccumulator()
  history.append(random(32))
  const hash = random(32)
  const header = encodeHeader({ v: 1, chain: CHAIN, epoch: 0, height: 1n, term: 1, parent: hash, txRoot: hash, eventRoot: hash, historyRoot: history.root(), stateRoot: layer.root, memberSet: hash, parameters: hash, timeMs: 1n, proposer: 1, count: 1 })
  await world.flush([layer], { height: 1, appliedIndex: 2, blockHash: hash })
  const folder = new SnapshotFolder(path, CHAIN)
  const { rows, root, release } = world.hold()
  const head = { v: 1, chain: CHAIN, height: 1n, index: 2n, header, previous: { term: 1, noop: true }, change: false, peaks: [...history.peaks] }
  await writeSnapshot(folder, { view: rows, databaseBytes: 0, stateRoot: root, head, window: [], block: { data: Uint8Array.of(1), receipts: [] } }, { pace: async () => {}, chunkBytes: 2000 })
  release()
  return { folder, read: await folder.manifest(1), root }
}

type Answer = (node: number, chunk: number, bytes: Uint8Array) => Uint8Array | Promise<Uint8Array>

async function fetchWith({ folder, read }: Awaited<ReturnType<typeof makeSnapshot>>, directory: string, nodes: readonly number[], answer: Answer, database = memoryDatabase()) {
  const blamed: string[] = []
  const asked: string[] = []
  const install = await SnapshotInstall.open(database, read)
  const request = async (node: number, _method: string, body: Uint8Array): Promise<Uint8Array> => {
    const { chunk } = decode(chunkQuery, body)
    asked.push(`${node}/${chunk}`)
    return answer(node, chunk, await folder.parts(read).chunk(chunk, read.manifest.chunks[chunk]!))
  }
  const done = fetchParts(directory, read, install, { sync: { request }, nodes, logger: silentLogger, signal: new AbortController().signal, blame: (node, code) => blamed.push(`${node} ${code}`), onProgress: () => {} })
  await done.catch((error: unknown) => { throw Object.assign(error as object, { asked, blamed, database }) })
  await install.finish()
  return { blamed, asked, database }
}

t.test('parts come from several members, and not one that a liar changed is taken', async (t) => {
  const made = await makeSnapshot(t.testdir())
  const { chunks } = made.read.manifest
  t.ok(chunks.length > 10, `${chunks.length} parts`)
  const { blamed, asked, database } = await fetchWith(made, join(made.folder.path, 'parts'), [1, 2, 3], (node, _chunk, bytes) => (node === 2 ? bytes.map((byte, i) => (i === 40 ? byte ^ 1 : byte)) : bytes))
  t.same(openWorldState(database, { chain: CHAIN }).root, made.root)
  t.ok(blamed.length > 0)
  t.ok(blamed.every((text) => text === '2 SNAPSHOT_CHUNK_CORRUPT'), 'only the liar is blamed')
  t.ok(asked.some((text) => text.startsWith('1/')) && asked.some((text) => text.startsWith('3/')), 'both honest members were asked')
  t.ok(asked.filter((text) => text.startsWith('2/')).length <= 6, 'the liar is soon left alone')
})

t.test('the names of the parts are durable when the fetch ends, and so is that of their folder', async (t) => {
  const made = await makeSnapshot(t.testdir())
  const directory = join(made.folder.path, 'parts')
  const any = await open(made.folder.path, 'r')
  const handles = Object.getPrototypeOf(any) as FileHandle
  await any.close()
  /** By inode: how many names a folder had when it was synced last. */
  const synced = new Map<number, number>()
  const { sync } = handles
  t.teardown(() => { handles.sync = sync })
  handles.sync = async function (this: FileHandle) {
    const { ino } = await this.stat()
    for (const folder of [directory, made.folder.path]) if (statSync(folder).ino === ino) synced.set(ino, readdirSync(folder).length)
    return sync.call(this)
  }
  await fetchWith(made, directory, [1], (_node, _chunk, bytes) => bytes)
  for (const folder of [directory, made.folder.path]) t.equal(synced.get(statSync(folder).ino), readdirSync(folder).length, `all names in ${basename(folder)}`)
})

t.test('a member whose connection breaks for a moment is waited for', async (t) => {
  const made = await makeSnapshot(t.testdir())
  let broken = 4
  const { blamed, database } = await fetchWith(made, join(made.folder.path, 'parts'), [1], (_node, _chunk, bytes) => {
    if (broken-- > 0) throw new SteleError({ code: 'P2P_UNREACHABLE', message: 'no connection', retryable: true })
    return bytes
  })
  t.same(openWorldState(database, { chain: CHAIN }).root, made.root)
  t.same(blamed, [])
})

t.test('a database that is damaged here is not taken for a part that nobody serves', async (t) => {
  const made = await makeSnapshot(t.testdir())
  const database = memoryDatabase()
  const { write } = database
  let writes = 0
  database.write = (...batch) => (writes++ !== 3 ? write.apply(database, batch) : Promise.reject(new SteleError({ code: 'STATE_DAMAGED', message: 'a table is damaged' })))
  let underWay = 0
  const answer: Answer = async (node, _chunk, bytes) => {
    underWay++
    await delay(node === 1 ? 1 : 200)
    underWay--
    return bytes
  }
  const failed = await fetchWith(made, join(made.folder.path, 'parts'), [1, 2], answer, database).then(() => undefined, (error: unknown) => error as { code: string; asked: string[] })
  t.equal(failed?.code, 'STATE_DAMAGED')
  t.ok(failed!.asked.length < made.read.manifest.chunks.length / 2, 'the rest is not fetched first')
  t.equal(underWay, 0, 'and nothing is written any more once that is told')
})

t.test('a part that rots where it is kept is not served, and told there once', async (t) => {
  const { folder, read } = await makeSnapshot(t.testdir())
  const path = join(folder.of(1), '000001.part')
  writeFileSync(path, readFileSync(path).map((byte, i) => (i === 7 ? byte ^ 1 : byte)))
  await folder.writeProof(1, Uint8Array.of(1))
  const handlers = new Map<string, RequestHandler>()
  const told: unknown[] = []
  serveSnapshots({ handle: (method, handler) => { handlers.set(method, handler) } }, folder, () => undefined, { ...silentLogger, error: (fields) => told.push(fields) })
  const ask = async (chunk: number): Promise<unknown> => handlers.get(SNAPSHOT_METHODS.chunk)!(2, encode(chunkQuery, { height: 1n, chunk }), { signal: new AbortController().signal })
  for (let time = 0; time < 2; time++) await t.rejects(ask(1), { code: 'SNAPSHOT_CHUNK_CORRUPT' })
  t.match(told, [{ code: 'SNAPSHOT_CHUNK_CORRUPT', height: 1, chunk: 1 }])
  t.equal(told.length, 1)
  t.match(await ask(0), { length: read.manifest.chunks[0]!.bytes }, 'what is whole is served')
})

t.test('a fetch that was cut off goes on with what is there', async (t) => {
  const made = await makeSnapshot(t.testdir())
  const directory = join(made.folder.path, 'parts')
  const silent = new SteleError({ code: 'P2P_TIMED_OUT', message: 'gone' })
  let served = 0
  const failed = await fetchWith(made, directory, [1], (_node, _chunk, bytes) => {
    if (++served > 5) throw silent
    return bytes
  }).then(() => undefined, (error: unknown) => error as { code: string; database: ReturnType<typeof memoryDatabase> })
  t.equal(failed?.code, 'SNAPSHOT_UNAVAILABLE')
  // Two of the five files were damaged since; of the second the kernel gives nothing back (EIO).
  const [name, lost] = readdirSync(directory)
  writeFileSync(join(directory, name!), readFileSync(join(directory, name!)).subarray(1))
  rmSync(join(directory, lost!))
  if (existsSync('/proc/self/mem')) symlinkSync('/proc/self/mem', join(directory, lost!))
  const { asked, blamed, database } = await fetchWith(made, directory, [1], (_node, _chunk, bytes) => bytes, failed!.database)
  t.equal(asked.length, made.read.manifest.chunks.length - 3)
  t.same(blamed, [])
  t.same(openWorldState(database, { chain: CHAIN }).root, made.root)
})

t.test('a log of any length may be replaced by a snapshot', (t) => {
  // One more entry than a Map can hold.
  const last = 2 ** 24 + 1
  const ledger = { firstIndex: () => 1, lastIndex: () => last, term: (index: number) => index % 7, hardState: () => ({ term: 6, vote: 0, commit: last }), lastAttestation: () => undefined, recovered: { bootCounter: 1 }, heightAt: () => last }
  t.equal(pastOf(ledger as unknown as Ledger).term(last), last % 7)
  t.end()
})

t.test('a finished installation takes the place of what was there, whatever step a kill meets', async (t) => {
  const kinds = ['snapshots', 'state', 'ledger'] as const
  // Each step is what `completeJoin` may have come to before the kill.
  const steps: ((data: string) => void)[] = [
    (data) => mkdirSync(join(data, 'replaced-7')),
    ...kinds.flatMap((kind) => [(data: string) => renameSync(join(data, kind), join(data, 'replaced-7', kind)), (data: string) => renameSync(join(data, 'join', kind), join(data, kind))]),
  ]
  for (const keeps of [false, true]) for (let count = 0; count <= steps.length; count++) {
    const data = join(t.testdir(), String(count))
    const read = (folder: string) => kinds.map((kind) => readFileSync(join(data, folder, kind, 'content'), 'utf8'))
    for (const [folder, text] of [[data, 'old'], [join(data, 'join'), 'new']] as const) for (const kind of kinds) {
      mkdirSync(join(folder, kind), { recursive: true })
      writeFileSync(join(folder, kind, 'content'), text)
    }
    t.equal(await completeJoin(data), undefined, 'before the commit nothing moves')
    t.same(read('.'), ['old', 'old', 'old'])
    await commitJoin(data, 7, keeps)
    for (const step of steps.slice(0, count)) step(data)
    t.equal(await completeJoin(data), 7, `after ${count} steps`)
    t.same(read('.'), ['new', 'new', 'new'])
    if (keeps) t.same(read('replaced-7'), ['old', 'old', 'old'], 'what was there stays')
    t.same(readdirSync(data).sort(), ['ledger', ...(keeps ? ['replaced-7'] : []), 'snapshots', 'state'], 'and nothing else')
    t.equal(await completeJoin(data), undefined, 'once more does nothing')
  }
})

t.test('where a folder is a disk of its own nothing is put in place, and that is told before there is anything to', async (t) => {
  const data = join(realpathSync(t.testdir()), 'my data')
  for (const kind of ['snapshots', 'state', 'ledger']) for (const folder of [data, join(data, 'join')]) mkdirSync(join(folder, kind), { recursive: true })
  const mounts = `${data}.mounts`
  writeFileSync(mounts, `22 1 8:1 / / rw - ext4 /dev/sda1 rw\n36 22 8:17 / ${data.replaceAll(' ', '\\040')}/ledger rw,noatime shared:1 - ext4 /dev/sdb1 rw\n`)
  const split = { code: 'DATA_FOLDER_SPLIT', details: { mounted: ['ledger'] } }
  await t.rejects(completeJoin(data, mounts), split)
  await commitJoin(data, 7, false)
  await t.rejects(completeJoin(data, mounts), split)
  t.same(readdirSync(join(data, 'join')).sort(), ['commit', 'ledger', 'snapshots', 'state'], 'nothing was moved')
  writeFileSync(mounts, '22 1 8:1 / / rw - ext4 /dev/sda1 rw\n')
  t.equal(await completeJoin(data, mounts), 7, 'once that is put right it goes on')
})
