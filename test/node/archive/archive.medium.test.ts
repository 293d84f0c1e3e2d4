// Goal: an archive proves every block in it, goes on where it was interrupted, and gives a node back what it has pruned.
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { join } from 'node:path'
import t from 'tap'
import { attesterOf, SampleChain } from '../../../docs/reference/spec/sample-chain.ts'
import { Head } from '../../../node/api/head.ts'
import { NodeTransactions } from '../../../node/api/transactions.ts'
import { archiveBlock, archiveEnd, archiveStart, encodeRecord } from '../../../node/archive/format.ts'
import { exportOffline } from '../../../node/archive/offline.ts'
import { archiveFolder, ArchiveShelf, importArchive } from '../../../node/archive/store.ts'
import { verifyArchive } from '../../../node/archive/verify.ts'
import { headerRules } from '../../../node/chain/chain-rules.ts'
import { LookupRows } from '../../../node/chain/lookup-rows.ts'
import { nextStep } from '../../../cli/support/next-step.ts'
import { openOffline } from '../../../node/chain/offline-stores.ts'
import { createOffline } from '../../../node/snapshot/offline.ts'
import { encodeProof } from '../../../node/snapshot/proof.ts'
import type { SnapshotProof } from '../../../node/snapshot/proof.ts'
import { snapshotBlock } from '../../../node/snapshot/restore.ts'
import { verifySnapshot } from '../../../node/snapshot/verify.ts'
import { keptFolder, snapshotsFolder } from '../../../node/snapshot/install.ts'
import { blockHashOf, decodeBlock, decodeHeader, encodeBlock, encodeHeader, headerSigningBytes } from '../../../primitives/block.ts'
import { attestationBytes } from '../../../primitives/certificate.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { sha256 } from '../../../primitives/hash.ts'
import { activationRoot } from '../../../primitives/member-history.ts'
import { memberSetHash } from '../../../primitives/member-set.ts'
import { merkleRoot } from '../../../primitives/merkle.ts'
import { createTransaction } from '../../../primitives/transaction.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { signedRecovery } from '../../../primitives/recovery.ts'
import { SnapshotFolder } from '../../../state/snapshot/folder.ts'
import { chunkName } from '../../../state/snapshot/parts.ts'
import { findHeight } from '../../../state/db/indexes.ts'
import { blockChunkSchema } from '../../../state/snapshot/format.ts'
import type { ReadManifest } from '../../../state/snapshot/format.ts'
import { ChangingChain, setOf } from '../../helpers/changing-chain.ts'
import { createCluster, until } from '../../helpers/cluster.ts'
import { testDirectory } from '../../helpers/directory.ts'

t.setTimeout(290_000)

/** Longer than a block takes on any machine: a transaction that expires first makes an empty block. */
const LIFETIME_MS = 3_000

t.test('blocks are exported, verified with no node, and served again after they were pruned', async (t) => {
  const directory = testDirectory(t)
  const cluster = await createCluster(directory, 1, {
    parameters: { snapshotBlocks: 8, lifetimeMsMax: LIFETIME_MS, permitMsMax: LIFETIME_MS },
    config: { snapshots: { joinBehindBlocks: 1_000_000 }, prune: { keepBlocks: 12 }, ledger: { segmentBytes: 16_384 + 8_192 } },
  })
  t.teardown(() => cluster.stop())
  const grow = async (height: number): Promise<void> => {
    await cluster.leader()
    const { store, admission, driver, maker } = cluster.nodes[0]!.parts
    while (store.height < height) {
      const before = store.height
      await admission.admit(cluster.enrolment(0, LIFETIME_MS - 100).bytes)
      driver.kick()
      await until(() => store.height > before && maker.newestHeight >= 8 * Math.floor(store.height / 8))
    }
    await until(() => store.finalHeight === height)
  }
  await cluster.startNode(0)
  await grow(10)
  const { dataDir } = cluster.nodes[0]!.parts.config
  const block = cluster.nodes[0]!.parts.store.block(3)!
  const receipts = await cluster.nodes[0]!.parts.store.receipts(3)
  await cluster.stopNode(0)

  const rules = headerRules(cluster.files.genesis)
  const trust = { chain: rules.chain, trusted: rules.periods[0]! }
  const path = join(directory, 'first.archive')
  const run = (from?: number, to?: number) => exportOffline({ dataDir, rules, path, from, to, onProgress: () => {} })
  await t.rejects(run(1, 99), { code: 'ARCHIVE_RANGE_INVALID' })
  t.match(await run(), { from: 1, to: 10, resumedAt: 1 })
  await t.rejects(run(), { code: 'ARCHIVE_EXISTS' })
  t.match(await verifyArchive(path, trust), { from: 1, to: 10, blocks: 10, transactions: 10, certifiedBy: [1] })

  const whole = readFileSync(path)
  const refused = async (bytes: Uint8Array): Promise<string> => {
    writeFileSync(join(directory, 'bad.archive'), bytes)
    return verifyArchive(join(directory, 'bad.archive'), trust).then(() => 'accepted', ({ code }: { code: string }) => code)
  }
  for (let at = 0; at < whole.length; at += 331) {
    const flipped = Uint8Array.from(whole)
    flipped[at]! ^= 0x10
    t.match(await refused(flipped), /^(ARCHIVE|CERTIFICATE|PROOF|CODEC)_/, `byte ${at}`)
  }
  t.equal(await refused(whole.subarray(0, -100)), 'ARCHIVE_UNFINISHED')
  t.equal(await refused(Buffer.concat([whole, Uint8Array.of(0)])), 'ARCHIVE_INVALID', 'nothing follows the end')
  t.equal(await refused(archiveStart({ v: 2, chain: rules.chain, from: 1n, to: 10n })), 'ARCHIVE_VERSION_UNSUPPORTED')
  await t.rejects(verifyArchive(path, { ...trust, chain: new Uint8Array(32) }), { code: 'ARCHIVE_WRONG_CHAIN' })

  // Killed in the middle of a record: the next call goes on behind the last whole one, to the same bytes, also where the disk takes less at a time than it is given.
  const again = join(directory, 'again.archive')
  writeFileSync(`${again}.partial`, whole)
  truncateSync(`${again}.partial`, Math.floor(whole.length / 2))
  const file = await open(path)
  const files = Object.getPrototypeOf(file) as { write: (bytes: Uint8Array, from: number, length: number, at: number) => Promise<unknown> }
  await file.close()
  const { write } = files
  files.write = function (bytes, from, length, at) { return write.call(this, bytes, from, Math.min(length, 300), at) }
  const resumed = await exportOffline({ dataDir, rules, path: again, from: 1, to: 10, onProgress: () => {} }).finally(() => { files.write = write })
  t.ok(resumed.resumedAt > 1 && resumed.resumedAt < 10)
  t.same(readFileSync(again), whole)

  const folder = new SnapshotFolder(snapshotsFolder(dataDir), rules.chain)
  const kept = new SnapshotFolder(keptFolder(dataDir), rules.chain)
  t.equal(await createOffline({ dataDir, genesis: cluster.files.genesis, rules, folder, kept }), 10, 'a snapshot is made of a stopped node')
  t.match(await verifySnapshot(kept, 10, trust, { share: 1 }), { height: 10, certifiedBy: [1] })
  t.same(await folder.heights(), [8], 'and the node does not count it among its own')

  await t.rejects(importArchive(join(directory, 'bad.archive'), dataDir, trust, {}), { code: 'ARCHIVE_VERSION_UNSUPPORTED' })
  t.notOk(existsSync(archiveFolder(dataDir)), 'nothing of a refused archive is put anywhere')
  writeFileSync(archiveFolder(dataDir), 'in the way')
  await t.rejects(importArchive(path, dataDir, trust, {}), { code: 'OUTPUT_UNWRITABLE', details: { reason: 'EEXIST' } })
  rmSync(archiveFolder(dataDir))
  const unfinished = join(archiveFolder(dataDir), `${'1'.padStart(16, '0')}-${'10'.padStart(16, '0')}.archive.new`)
  mkdirSync(unfinished, { recursive: true })
  await t.rejects(importArchive(path, dataDir, trust, {}), { code: 'OUTPUT_UNWRITABLE', message: /nor its unfinished copy be removed/, details: { path: unfinished, failed: 'EISDIR' }, cause: AggregateError }, 'what is left behind is told')
  rmSync(archiveFolder(dataDir), { recursive: true })
  // Without its state a folder would pass for one where nothing is committed.
  renameSync(join(dataDir, 'state'), join(dataDir, 'aside'))
  await t.rejects(openOffline(dataDir, rules.chain), { code: 'STATE_MISSING' })
  mkdirSync(join(dataDir, 'state'))
  await t.rejects(openOffline(dataDir, rules.chain), { code: 'STATE_MISSING' }, 'nor with an empty one')
  t.match(nextStep('STATE_MISSING'), /is a backup, never start a node on it/, 'an old ledger under a number that votes would vote twice')
  rmSync(join(dataDir, 'state'), { recursive: true })
  renameSync(join(dataDir, 'aside'), join(dataDir, 'state'))
  await t.rejects(openOffline(join(directory, 'nowhere'), rules.chain), { code: 'LEDGER_MISSING' })
  t.notOk(existsSync(join(directory, 'nowhere')))
  await importArchive(path, dataDir, trust, {})
  await cluster.startNode(0)
  await grow(16)
  await new Promise((resolve) => setTimeout(resolve, LIFETIME_MS + 100))
  // More blocks are kept than lie between the newest two snapshots: the one to prune to stays until it is old enough.
  await grow(32)
  const { store } = cluster.nodes[0]!.parts
  await until(() => store.floor === 16 && cluster.nodes[0]!.parts.ledger.firstHeight() > 3)
  t.same(store.block(3)!.hash, block.hash, 'a pruned block is read from the archive')
  t.same(await store.receipts(3), receipts, 'and so are its receipts')
  t.ok(store.finality(3), 'which are proved by a later certificate')
  t.throws(() => store.block(12), { code: 'BLOCK_PRUNED' }, 'what is neither kept nor archived is not there')
  const { world, archives } = cluster.nodes[0]!.parts
  const ports = { world, store, chain: rules.chain, logger: silentLogger, signal: new AbortController().signal }
  const { tx } = decode(receiptSchema, receipts[0]!)
  await new LookupRows({ prunes: true }, { ...ports, archives: { ranges: () => [] } }).run()
  t.same([store.locate(tx), findHeight(world.rows(), block.hash)], [undefined, undefined], 'without the archive, its rows would have gone')
  await new LookupRows({ prunes: true }, { ...ports, archives }).run()
  t.same([store.locate(tx), findHeight(world.rows(), block.hash)], [{ height: 3, position: 0 }, 3], 'and the archive brings them back')
  const gate = new NodeTransactions(cluster.nodes[0]!, new Head(cluster.nodes[0]!))
  // The state shows whether an enrolment took effect, so these are other calls.
  const expiredCall = (agoMs: number): Uint8Array =>
    createTransaction({ ...cluster.enrolment(0, -agoMs).body, call: 'suspend' }, cluster.operators[0]!).bytes
  await t.rejects(gate.send(expiredCall(20 * LIFETIME_MS)), { code: 'BLOCK_PRUNED' }, 'a transaction that a pruned block may hold is not called expired')
  await until(() => Date.now() > Number(store.block(16)!.header.timeMs) + LIFETIME_MS + 20)
  await t.rejects(gate.send(expiredCall(10)), { code: /^TX_EXPIRED$/ }, 'one that only a kept block could hold is')
  await cluster.stopNode(0) // Pruning may be under way, and the folder goes with the test.
})

interface Archived { readonly data: Uint8Array; readonly receipts: readonly Uint8Array[] }

/** An archive as an export writes it. */
function archiveOf(chain: Uint8Array, from: number, blocks: readonly Archived[], proof: SnapshotProof): Uint8Array {
  const payloads = blocks.map((block, i) => encode(archiveBlock, { height: BigInt(from + i), ...block }))
  const end = encode(archiveEnd, { proof: encodeProof(proof), digest: new Uint8Array(createHash('sha256').update(Buffer.concat(payloads)).digest()) })
  return Buffer.concat([archiveStart({ v: 1, chain, from: BigInt(from), to: BigInt(from + blocks.length - 1) }), ...[...payloads, end].map(encodeRecord)])
}

t.test('blocks that change who takes part are archived and stand in snapshots like all others', async (t) => {
  const sample = new ChangingChain(4, [[4, setOf(1, 2, 3)]])
  const { chain, first } = sample
  const directory = testDirectory(t)
  const recovery = sample.recovery(4, 3)
  if (recovery.kind !== 'recovery') throw new Error('a recovery')
  const { set } = recovery.value.statement
  const statement = encode(signedRecovery, recovery.value)
  const activation = decodeHeader(sample.block(4).header)
  const opening = { ...activation, epoch: 1, height: 5n, parent: sample.hashes[4]!, count: 1, txRoot: merkleRoot([statement]), eventRoot: activationRoot(set), memberSet: memberSetHash(chain, set) }
  for (const [kind, header, transactions, links] of [['activation', activation, [], []], ['recovery', opening, [statement], [recovery]]] as const) {
    const bytes = encodeHeader(header)
    const { epoch, height, term, stateRoot, memberSet } = header
    const content = { v: 1, epoch, height, term, stateRoot, memberSet, block: blockHashOf(chain, bytes) }
    const certificate = { content, signatures: [1, 2, 3].map((node) => ({ node, signature: attesterOf(node).sign(attestationBytes(chain, content)) })) }
    const block = { data: encodeBlock({ header: bytes, signature: attesterOf(1).sign(headerSigningBytes(chain, bytes)), transactions: [...transactions] }), receipts: [] }
    const path = join(directory, kind)
    writeFileSync(path, archiveOf(chain, Number(height), [block], { finality: { certificate, descendant: null }, links: [...links] }))
    t.match(await verifyArchive(path, { chain, trusted: { from: 1n, set: first } }), { blocks: 1, transactions: 0 }, kind)

    const part = encode(blockChunkSchema, block)
    writeFileSync(join(directory, chunkName(0)), part)
    const read = { header, manifest: { header: bytes, chunks: [{ kind: 'block', bytes: part.length, hash: sha256(part) }] } } as unknown as ReadManifest
    t.same(await snapshotBlock(directory, read), block)
  }
})

t.test('an archive whose blocks their proposers did not sign is refused', async (t) => {
  const sample = new SampleChain()
  const { chain, set, blocks } = sample
  const path = join(testDirectory(t), 'sample.archive')
  const archived = blocks.map(({ envelope, receipts }) => ({ data: envelope, receipts }))
  const check = (changed: readonly Archived[]): Promise<unknown> => {
    writeFileSync(path, archiveOf(chain, 1, changed, { finality: sample.finality(5), links: [] }))
    return verifyArchive(path, { chain, trusted: { from: 1n, set } })
  }
  t.match(await check(archived), { blocks: 5, transactions: 12 })
  const forged = encodeBlock({ ...decodeBlock(archived[2]!.data), signature: new Uint8Array(64).fill(7) })
  await t.rejects(check(archived.with(2, { ...archived[2]!, data: forged })), { code: 'ARCHIVE_INVALID', details: { rule: 'the proposer signed the header', height: 3 } })
})

t.test('what a recovery gave up is not served from an archive, whenever that came', async (t) => {
  const sample = new SampleChain()
  const { chain, set, blocks, genesis } = sample
  const dataDir = testDirectory(t)
  const path = join(dataDir, 'sample.archive')
  writeFileSync(path, archiveOf(chain, 1, blocks.map(({ envelope, receipts }) => ({ data: envelope, receipts })), { finality: sample.finality(5), links: [] }))
  await importArchive(path, dataDir, { chain, trusted: { from: 1n, set } }, {})
  const rules = headerRules(genesis)
  const shelf = await ArchiveShelf.open(dataDir, rules, silentLogger)
  const served = (): readonly number[] => [1, 2, 3, 4, 5, 6].filter((height) => shelf.block(height) !== undefined)
  t.same(served(), [1, 2, 3, 4, 5])
  rules.know([...rules.periods, { from: 4n, set: { ...set, epoch: 1 } }])
  t.same(served(), [1, 2, 3])
  shelf.close()
})
