// Goal: a node that has pruned blocks still lists all that it knows, and says from where on it can prove it.
// Method: decisions and registrations through real blocks, the pruner itself, and the ports that answer callers.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { NodeAudit } from '../../../node/api/audit.ts'
import { Head } from '../../../node/api/head.ts'
import { NodeReaders } from '../../../node/api/readers.ts'
import { NodeTransactions } from '../../../node/api/transactions.ts'
import { refuseIfMaybePruned } from '../../../node/api/pruned-lookups.ts'
import { LookupRows } from '../../../node/chain/lookup-rows.ts'
import { savedProofKey } from '../../../node/chain/saved-proofs.ts'
import { pruneBlocks } from '../../../node/snapshot/pruner.ts'
import type { VaultService } from '../../../node/records/vault-service.ts'
import { Clinic } from '../../helpers/clinic.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { liveTrail } from '../../helpers/worlds/live-trail.ts'
import { archiveOnNodes, growWithSnapshots } from '../trail/on-nodes.ts'

t.setTimeout(290_000)

const PAGE = { atHeight: null, after: null, limit: 10, order: 'oldest' } as const
const noDetails = (parts) => ({ trail: liveTrail(parts, { get: () => Promise.reject(new SteleError({ code: 'VAULT_NOT_FOUND', message: 'no details were delivered' })) }) }) as unknown as VaultService

t.test('lists reach below what was pruned, without what only the blocks told', async (t) => {
  const clinic = await Clinic.open(testDirectory(t), 3, { parameters: { snapshotBlocks: 8 } })
  t.teardown(() => clinic.cluster.stop())
  const [patient] = await clinic.patients(1)
  const reader = await clinic.physician()
  const early = clinic.request(reader, patient!)
  await clinic.run(clinic.grant(patient!), early)
  const node = clinic.nodes[0]!
  const { parts } = node
  const grow = (height: number): Promise<void> => growWithSnapshots(clinic, height)
  await grow(17)
  const late = clinic.request(reader, patient!)
  await clinic.run(late)
  await grow(20)

  const head = new Head(node)
  const caller = { account: toHex(patient!.account), kind: 'patient', member: 1 } as const
  const list = async () => ({
    audit: await new NodeAudit(node, noDetails(parts), head, silentLogger).audit(caller.account, PAGE, caller),
    records: await new NodeReaders(node, head).list(caller.account, PAGE, caller),
    history: await new NodeReaders(node, head).history(toHex(patient!.record), PAGE, caller),
  })
  const before = await list()
  t.same(before.audit.items.map(({ decision }) => decision.request), [early, late].map(({ id }) => toHex(id)))
  t.notOk(before.audit.items.some(({ timeMs, bundle, final }) => timeMs === null || bundle === null || !final), 'with all blocks every entry has its time and proof')
  t.match([before.audit.firstHeight, before.records.firstHeight, before.history.items[0]?.receipts.length], [1, 1, 3])

  const ports = { folder: parts.snapshots, ledger: parts.ledger, world: parts.world, store: parts.store, rules: parts.rules, logger: silentLogger, signal: new AbortController().signal }
  const part = join(parts.snapshots.of(8), '000000', '000000.part')
  const rotten = readFileSync(part)
  rotten[100]! ^= 1
  writeFileSync(part, rotten)
  t.equal(await pruneBlocks({ keepBlocks: 10, lifetimeMsMax: 0 }, ports), undefined, 'nothing is pruned upon a snapshot that rots')
  t.same(await parts.snapshots.heights(), [16], 'which makes way for the next')
  t.equal(parts.store.block(15)?.height, 15)
  t.equal(await pruneBlocks({ keepBlocks: 2, lifetimeMsMax: 0 }, ports), 16)
  t.throws(() => parts.store.block(15), { code: 'BLOCK_PRUNED' }, 'not even a block that was read a moment ago is served')
  await grow(21)
  const after = await list()
  t.match(after, { audit: { firstHeight: 16, next: null }, records: { firstHeight: 16 }, history: { firstHeight: 16 } })
  t.same(after.audit.items[1], before.audit.items[1], 'what stands in a kept block is told as before')
  t.same(after.audit.items[0], before.audit.items[0], 'the proof of a pruned decision was saved')
  await parts.world.amend([{ key: savedProofKey(before.audit.items[0]), value: undefined }])
  t.same((await list()).audit.items[0], { ...before.audit.items[0], timeMs: null, bundle: null }, 'without it, as after a join, the decision itself is left')
  const registration = { registeredBy: null, receipts: [], bundle: null }
  t.same(after.records.items, [{ ...before.records.items[0], ...registration }])
  t.same(after.history.items, [{ ...before.history.items[0], ...registration }])

  const told: unknown[] = []
  const feed = new NodeAudit(node, noDetails(parts), head, { ...silentLogger, warn: (fields) => told.push(fields) })
  const permitsAfter = async (height: number) => (await feed.permits({ after: { height, position: 0 }, limit: 10, waitMs: 0 }, { ...caller, kind: 'service' }, new AbortController().signal)).items.map(({ decision }) => decision.request)
  t.same(await permitsAfter(0), [toHex(late.id)], 'a custodian gets the permits that can be proved')
  t.same(told, [{ requests: [toHex(early.id)], firstHeight: 16 }], 'and the node tells of one that is in force and cannot')
  t.same(await permitsAfter(15), [toHex(late.id)])
  t.equal(told.length, 1)

  // As after a restart: only the index names it still. Whoever waited for it is told, and nothing is left that could throw when the call ends.
  parts.book.forget(early.key)
  const call = new AbortController()
  await t.rejects(new NodeTransactions(node, head).wait(early.key, 'final', 60_000, call.signal), { code: 'BLOCK_PRUNED' })
  call.abort()
  await new Promise((resolve) => setImmediate(resolve))
  t.equal(parts.store.floor, 16, 'the process goes on')

  const gate = new NodeTransactions(node, head)
  await new LookupRows({ prunes: true }, { ...ports, archives: parts.archives, chain: parts.rules.chain }).run()
  t.has(await gate.status(early.key), { status: 'unknown', firstHeight: 16 }, 'without its row, the node says what it lacks')
  await t.rejects(gate.receipt(early.key), { code: 'RPC_NOT_FOUND', details: { firstHeight: 16 } })
  t.equal((await gate.receipt(late.key)).status, 'final')
  t.same((await list()).audit.items[1], before.audit.items[1])
  t.equal((await parts.admission.admit(early.bytes)).known, true, 'the replay window still holds it')
  const resend = (id, call) => () => refuseIfMaybePruned(parts, { id, body: { contract: 'identity', call, validUntil: 1n } })
  for (const call of ['enroll', 'enrollUnclaimed']) {
    t.doesNotThrow(resend(early.id, call), 'an enrolment that made no account has simply expired')
    t.throws(resend(patient!.account, call), { code: 'BLOCK_PRUNED' })
  }
  t.throws(resend(early.id, 'suspend'), { code: 'BLOCK_PRUNED' })
  await t.test('half a year later, the trail is archived', { timeout: 200_000 }, (t) => archiveOnNodes(t, clinic, caller, [early, late]))
})
