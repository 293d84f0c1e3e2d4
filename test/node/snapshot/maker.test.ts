import { existsSync, mkdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { SnapshotMaker } from '../../../node/snapshot/maker.ts'
import type { SnapshotMakerPorts } from '../../../node/snapshot/maker.ts'
import { encodeProof } from '../../../node/snapshot/proof.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { SnapshotFolder } from '../../../state/snapshot/folder.ts'
import { until } from '../../helpers/cluster.ts'

t.test('while nothing becomes final only the newest snapshots stay: each is the whole state once more', async (t) => {
  const folder = new SnapshotFolder(t.testdir({}), new Uint8Array(32))
  for (const height of [100, 200, 300, 400]) {
    mkdirSync(folder.of(height))
    writeFileSync(join(folder.of(height), 'manifest'), 'x')
  }
  const nothingIsFinal = { floor: 1, finality: () => undefined }
  const maker = new SnapshotMaker({ folder, ledger: { lastHeight: () => 400 }, store: nothingIsFinal, rules: {}, logger: silentLogger, prunes: false, prune: () => t.fail('certified'), onFailure: (error: unknown) => t.fail(String(error)) } as unknown as SnapshotMakerPorts)
  await maker.start()
  await maker.stop()
  t.same(await folder.heights(), [300, 400])
  t.equal(maker.newestHeight, 0, 'and none is offered to others')
})

t.test('a proof that the disk has lost is made again, and the newest snapshot stays the newest', { skip: !existsSync('/proc/self/mem') }, async (t) => {
  const folder = new SnapshotFolder(t.testdir({}), new Uint8Array(32))
  const hash = new Uint8Array(32)
  const finality = { certificate: { content: { v: 1, epoch: 0, height: 200n, term: 1, block: hash, stateRoot: hash, memberSet: hash }, signatures: [{ node: 1, signature: new Uint8Array(64) }] }, descendant: null }
  for (const height of [100, 200]) {
    mkdirSync(folder.of(height))
    writeFileSync(join(folder.of(height), 'manifest'), 'x')
    await folder.writeProof(height, encodeProof({ finality, links: [] }))
  }
  rmSync(join(folder.of(100), 'proof'))
  // The kernel answers a read at its beginning with EIO.
  symlinkSync('/proc/self/mem', join(folder.of(100), 'proof'))
  const pruned = Promise.withResolvers<void>()
  const store = { floor: 1, finality: () => finality, memberSetLinks: () => [] }
  const maker = new SnapshotMaker({ folder, ledger: { lastHeight: () => 200 }, store, rules: { periods: [{ from: 1n }] }, logger: silentLogger, prunes: true, prune: () => { pruned.resolve(); return pruned.promise }, onFailure: (error: unknown) => t.fail(String(error)) } as unknown as SnapshotMakerPorts)
  await maker.start()
  await pruned.promise
  await maker.stop()
  t.same(await folder.proof(100), await folder.proof(200))
  t.equal(maker.newestHeight, 200)
})

t.test('a snapshot that a node fetches stays while it asks for parts, one for each node', async (t) => {
  const folder = new SnapshotFolder(t.testdir({}), new Uint8Array(32))
  const hash = new Uint8Array(32)
  const finality = { certificate: { content: { v: 1, epoch: 0, height: 500n, term: 1, block: hash, stateRoot: hash, memberSet: hash }, signatures: [{ node: 1, signature: new Uint8Array(64) }] }, descendant: null }
  for (const height of [100, 200, 300, 400, 500, 600, 700]) {
    mkdirSync(folder.of(height))
    writeFileSync(join(folder.of(height), 'manifest'), 'x')
    if (height !== 500) await folder.writeProof(height, encodeProof({ finality, links: [] }))
  }
  const store = { floor: 1, finality: () => finality, memberSetLinks: () => [] }
  const maker = new SnapshotMaker({ folder, ledger: { lastHeight: () => 500 }, store, rules: { periods: [{ from: 1n }] }, logger: silentLogger, prunes: false, prune: () => Promise.resolve(), onFailure: (error: unknown) => t.fail(String(error)) } as unknown as SnapshotMakerPorts)
  for (const height of [100, 200]) maker.fetchedBy(2, height)
  await maker.start()
  await until(() => maker.newestHeight === 500)
  await maker.stop()
  t.same(await folder.heights(), [200, 400, 500], 'and those of blocks that the ledger has lost go')
})

t.test('a snapshot for which the disk has no room is left out, and told; what is here may have aged enough to prune upon', async (t) => {
  const folder = new SnapshotFolder(t.testdir({}), new Uint8Array(32))
  const warnings: unknown[] = []
  let released = 0
  const leaveOut = async (writtenSince?: number): Promise<void> => {
    const pruned = Promise.withResolvers<void>()
    const world = { hold: () => ({ rows: { get: () => undefined }, release: () => { released++ } }), sizeBytes: () => Promise.resolve(7) }
    const maker = new SnapshotMaker({
      folder, world, window: { content: () => ({ minutes: [], claims: [] }) }, ledger: { entry: () => ({}), term: () => 1, isNoop: () => false }, rules: {}, logger: { ...silentLogger, warn: (fields: unknown) => warnings.push(fields) },
      hasRoom: () => Promise.resolve(false), store: { floor: 200 }, prunes: true, prune: () => { pruned.resolve(); return pruned.promise }, onFailure: (error: unknown) => t.fail(String(error)),
    } as unknown as SnapshotMakerPorts)
    if (writtenSince !== undefined) maker.written.beginAt(writtenSince)
    // Height 0 has no history to read.
    maker.reached({ height: 0, index: 2, header: { timeMs: 1n } } as unknown as Parameters<typeof maker.reached>[0])
    await pruned.promise
    await maker.stop()
  }
  await leaveOut()
  for (const height of [100, 200]) {
    mkdirSync(folder.of(height))
    writeFileSync(join(folder.of(height), 'manifest'), 'x')
  }
  await leaveOut(200)
  t.same(await folder.heights(), [200], 'and what no kept block goes on from makes room')
  await leaveOut(100)
  t.same(warnings, [{ height: 0, bytes: 7 }, { height: 0, bytes: 1 }, { height: 0, bytes: 2 }], 'one that builds upon another needs half')
  t.equal(released, 3)
})

t.test('a node that lost the snapshots which prove the members of the past goes on, and serves none while nobody tells it', async (t) => {
  const folder = new SnapshotFolder(t.testdir({}), new Uint8Array(32))
  mkdirSync(folder.of(200))
  writeFileSync(join(folder.of(200), 'manifest'), 'x')
  const warnings: unknown[] = []
  let asked = 0
  const store = {
    floor: 100, finality: () => ({ certificate: { content: { height: 200n } }, descendant: null }),
    memberSetLinks: () => { throw new SteleError({ code: 'BLOCK_PRUNED', message: 'the change of members at 50 is not kept' }) },
  }
  const maker = new SnapshotMaker({
    folder, ledger: { lastHeight: () => 200 }, store, rules: { periods: [{ from: 1n }, { from: 51n }] }, prunes: true, logger: { ...silentLogger, warn: (fields: unknown) => warnings.push(fields) }, prune: () => t.fail('certified'),
    onFailure: (error: unknown) => t.fail(String(error)), askLinks: () => { asked++; return Promise.resolve(undefined) },
  } as unknown as SnapshotMakerPorts)
  await maker.start()
  await until(() => warnings.length > 0)
  maker.certify()
  await maker.stop()
  t.match(warnings, [{ height: 200, code: 'SNAPSHOT_INVALID' }, { height: 200, code: 'BLOCK_PRUNED' }])
  t.equal(asked, 1, 'others are not asked with every certificate')
  t.same(await folder.heights(), [200])
  t.equal(maker.newestHeight, 0)
})

t.test('the room for a snapshot includes the scratch database that the last one needed', async (t) => {
  const asked: number[] = []
  const hold = (openScratch) => ({ rows: { get: () => undefined }, release: async () => (await openScratch()).close() })
  const maker = new SnapshotMaker({
    folder: new SnapshotFolder(t.testdir({}), new Uint8Array(32)), world: { hold, sizeBytes: () => Promise.resolve(7) },
    window: { content: () => ({ minutes: [], claims: [] }) }, ledger: { entry: () => ({}), term: () => 1, isNoop: () => false }, rules: {}, logger: silentLogger,
    hasRoom: (bytes: number) => { asked.push(bytes); return Promise.resolve(false) }, store: { floor: 1 }, prune: () => Promise.resolve(), onFailure: (error: unknown) => t.fail(String(error)),
  } as unknown as SnapshotMakerPorts)
  await until(() => {
    if (asked.length >= 2) return true
    maker.reached({ height: 0, index: 2, header: { timeMs: 1n } } as unknown as Parameters<typeof maker.reached>[0])
    return false
  })
  await maker.stop()
  t.equal(asked[0], 7)
  t.ok(asked[1]! > 7)
})
