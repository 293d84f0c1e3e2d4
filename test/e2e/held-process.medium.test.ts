// Goal: a whole process whose program computes other roots than the cluster tries once more from its own disk, then serves nothing and says why on both listeners, over restarts too, until an operator acts (DESIGN §5.6).
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { attestationSchema } from '../../primitives/certificate.ts'
import { encode } from '../../primitives/codec.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { loadConfig } from '../../node/config/config.ts'
import { Executor } from '../../node/chain/executor.ts'
import { readHold, releaseHold, writeHold } from '../../node/divergence/quarantine.ts'
import { readKeys } from '../../keystore/keys.ts'
import { NodeProcess } from '../../node/node-process.ts'
import { systemRandom } from '../../host/system.ts'
import { openLedger } from '../../state/ledger/open.ts'
import { nodeFileSystem, nodeTimers } from '../../state/fs/node-file-system.ts'
import type { Layer, TransactionStore } from '../../state/world/overlay.ts'
import { createCluster, FAST, lead, until } from '../helpers/cluster.ts'
import { testDirectory } from '../helpers/directory.ts'

t.setTimeout(290_000)
const SICK = 2

/** Another version of a contract, so to say: it writes other accounts. */
class WrongExecutor extends Executor {
  protected override store(layer: Layer): TransactionStore {
    const store = super.store(layer)
    return { ...store, put: (key, value) => store.put(key, key[0] === 2 && key[1] === 1 ? value.map((byte, i) => (i === value.length - 1 ? byte ^ 1 : byte)) : value) }
  }
}

t.test('it is tried again once, then held: nothing is served, node_info and readyz say what is wrong, and it stops in order', async (t) => {
  const cluster = await createCluster(testDirectory(t), 4)
  t.teardown(() => cluster.stop())
  await Promise.all([0, 1, 3].map((i) => cluster.startNode(i)))
  const leader = await lead(cluster, 0)
  const { config: path, folder, passphraseFile } = cluster.files.members[SICK]!
  const keys = await readKeys(`${folder}/node.json`, 'node', readFileSync(passphraseFile, 'utf8').trim())
  const failures: unknown[] = []
  const process = new NodeProcess({ config: { ...loadConfig(path), consensus: FAST }, genesis: cluster.files.genesis, keys }, silentLogger, (error) => { failures.push(error) }, WrongExecutor)
  t.teardown(() => process.stop())
  const { rpc, metrics } = await process.start()
  const first = process.node
  const ask = async (method: string): Promise<{ readonly result?: { readonly mode?: string }; readonly error?: { readonly data?: { readonly code?: string } } }> =>
    (await (await fetch(`${rpc}/rpc`, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify({ jsonrpc: '2.0', id: 1, method }) })).json()) as never
  t.match(await ask('chain_head'), { result: { committed: { height: Number } } }, 'at first it serves')
  const transaction = cluster.enrolment()
  await leader.parts.admission.admit(transaction.bytes)
  leader.parts.driver.kick()
  await until(() => process.node !== first)
  const again = process.node
  // The newest attestations are told again to who connects: then it hears once more that the others certify what it refuses, and is held.
  await until(() => process.node !== again && process.node.repairReason?.includes('BLOCK_CERTIFIED_ELSEWHERE') === true)
  t.match(process.node.repairReason, new RegExp(`height 1, transaction ${transaction.key}, key 0201`))
  const answer = await fetch(`${metrics}/readyz`, { headers: { connection: 'close' } })
  t.equal(answer.status, 503)
  t.match(await answer.text(), /BLOCK_CERTIFIED_ELSEWHERE: height 1/)
  // Between two nodes the listener is closed for a moment.
  let info: Awaited<ReturnType<typeof ask>> | undefined
  while (info === undefined) info = await ask('node_info').catch(() => undefined)
  t.match(info, { result: { mode: 'repair' } })
  t.match(await ask('chain_head'), { error: { data: { code: 'NODE_REPAIR' } } })
  t.same(failures, [])
  await process.stop()

  // A right program does not serve either: what is wrong was not looked at by anybody yet.
  const settings = { config: { ...loadConfig(path), consensus: FAST }, genesis: cluster.files.genesis, keys }
  const { dataDir } = settings.config
  const restarted = new NodeProcess(settings, silentLogger, (error) => { failures.push(error) })
  t.teardown(() => restarted.stop())
  const held = await restarted.start()
  t.match(restarted.heldFor, new RegExp(`BLOCK_CERTIFIED_ELSEWHERE: height 1, transaction ${transaction.key}, key 0201`))
  t.equal((await fetch(`${held.metrics}/readyz`, { headers: { connection: 'close' } })).status, 503)
  const shown = await (await fetch(`${held.metrics}/metrics`, { headers: { connection: 'close' } })).text()
  for (const line of ['stele_node_held 1', 'stele_node_repair_mode 0', 'stele_sync_in_progress 0']) t.match(shown, `\n${line}\n`)
  t.equal(restarted.node.mode, 'repair')
  t.throws(() => restarted.node.parts, { code: 'NODE_NOT_STARTED' }, 'nothing is opened that could vote, acknowledge or attest')
  await t.rejects(new NodeProcess(settings, silentLogger, t.error).start(), { code: 'LEDGER_LOCKED' }, 'the folder is its own all the same')
  await restarted.stop()

  t.match(releaseHold(dataDir), { code: 'BLOCK_CERTIFIED_ELSEWHERE', height: 1 })
  t.throws(() => releaseHold(dataDir), { code: 'HOLD_NONE' })
  t.ok(existsSync(join(dataDir, 'hold-1.json')), 'the note is kept')
  const mended = new NodeProcess(settings, silentLogger, (error) => { failures.push(error) })
  t.teardown(() => mended.stop())
  await mended.start()
  await until(() => mended.node.parts.finality.finalHeight === 1)
  t.equal(mended.heldFor, undefined, 'with the right program it goes on')
  await mended.stop()

  writeHold(dataDir, { v: 1, code: 'NODE_DIVERGED', height: 1, reason: 'NODE_DIVERGED: height 1', sinceMs: 1 })
  writeHold(dataDir, { v: 1, code: 'BLOCK_CERTIFIED_ELSEWHERE', height: 2, reason: 'a later one', sinceMs: 2 })
  t.match(readHold(dataDir), { code: 'NODE_DIVERGED', height: 1 }, 'the first difference is the one that counts')
  t.throws(() => releaseHold(dataDir), { code: 'HOLD_FORKED' }, 'a fork is not released')
  t.same(failures, [])
})

t.test('one that commits another block than it attested to is held at once, so that no service starts it again to sign more', async (t) => {
  const { files, enrolment } = await createCluster(testDirectory(t), 1)
  const { config: path, folder, passphraseFile } = files.members[0]!
  const config = { ...loadConfig(path), consensus: FAST }
  const opened = await openLedger({ directory: join(config.dataDir, 'ledger'), chainId: files.chain }, { fileSystem: nodeFileSystem, timers: nodeTimers, logger: silentLogger, random: systemRandom, failed: (error) => { throw error } })
  if (opened.status !== 'normal') throw new Error('a new ledger is sound')
  const other = new Uint8Array(32)
  await opened.ledger.append({ attestation: { epoch: 0, height: 1, bytes: encode(attestationSchema, { content: { v: 1, epoch: 0, height: 1n, term: 1, block: other, stateRoot: other, memberSet: other }, node: 1, signature: new Uint8Array(64) }) } })
  await opened.ledger.close()

  const settings = { config, genesis: files.genesis, keys: await readKeys(`${folder}/node.json`, 'node', readFileSync(passphraseFile, 'utf8').trim()) }
  const failures: unknown[] = []
  const start = async (): Promise<NodeProcess> => {
    const process = new NodeProcess(settings, silentLogger, (error) => { failures.push(error) })
    t.teardown(() => process.stop())
    await process.start()
    return process
  }
  const process = await start()
  await until(() => process.node.parts.driver.status.role === 'leader')
  await process.node.parts.admission.admit(enrolment().bytes)
  process.node.parts.driver.kick()
  await until(() => process.heldFor !== undefined || failures.length > 0)
  t.match(process.heldFor, /^ATTESTATION_CONFLICT: height 1/)
  await process.stop()
  t.match((await start()).heldFor, /^ATTESTATION_CONFLICT: height 1/)
  t.throws(() => releaseHold(config.dataDir), { code: 'HOLD_FORKED' })
  t.same(failures, [])
})
