// Further steps for a running `Clinic` whose first node has pruned, and has lost a proof.
import { NodeAudit } from '../../../node/api/audit.ts'
import { Head } from '../../../node/api/head.ts'
import { NodeMailbox } from '../../../node/api/vault.ts'
import { VaultService } from '../../../node/records/vault-service.ts'
import { verifyData } from '../../../node/verify/data.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import { until } from '../../helpers/cluster.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { rowsIn } from './scene.ts'

const PAGE = { atHeight: null, after: null, limit: 10, order: 'oldest' }

/**
 * Adds blocks up to `height`, and waits for the snapshot of every eighth. A node leaves a snapshot
 * out while it writes the one before, and a busy machine may cut eight blocks in that time.
 */
export async function growWithSnapshots(clinic, height) {
  const { store } = clinic.nodes[0].parts
  for (;;) {
    const due = 8 * Math.floor(store.height / 8)
    await until(() => clinic.nodes.every(({ parts }) => parts.maker.newestHeight === due))
    if (store.height >= height) return
    await clinic.enrol(1, 'clinician', 1)
  }
}

export async function archiveOnNodes(t, clinic, caller, [early, late]) {
  const { cluster } = clinic
  const vaults = []
  async function openVault(i) {
    vaults[i] = new VaultService(cluster.nodes[i], { attestation: bytes32('key') }, silentLogger)
    // The test decides when to archive.
    vaults[i].trail.background = []
    await vaults[i].start()
  }
  const { now } = Date
  t.teardown(async () => {
    Date.now = now
    for (const vault of vaults) await vault.stop()
  })
  for (const i of cluster.nodes.keys()) await openVault(i)
  for (const { id } of [early, late])
    for (const { mailbox } of vaults)
      await mailbox.put({
        request: id,
        section: 0,
        kind: 'details',
        sealed: id,
        origin: 2,
        untilMs: null,
      })
  async function shown(i) {
    const audit = new NodeAudit(
      cluster.nodes[i],
      vaults[i],
      new Head(cluster.nodes[i]),
      silentLogger,
    )
    const { items } = await audit.audit(caller.account, PAGE, caller)
    return {
      items: items.map((item) => ({ ...item, bundle: item.bundle !== null })),
      why: await audit.explain(toHex(early.id), caller),
      patients: await audit.patients({ sinceMs: 0 }, { ...caller, kind: 'auditor' }),
    }
  }
  const before = await shown(1)
  t.match(
    before.items,
    [early, late].map(({ id }) => ({ bundle: true, details: toHex(id) })),
  )
  const block = () => clinic.enrol(1, 'clinician', 1)

  Date.now = () => now() + 90 * DAY_MS
  await block()
  for (const { trail } of vaults) await trail.archiver.run()
  Date.now = () => now() + 180 * DAY_MS
  await block()
  for (const i of [1, 0]) await vaults[i].trail.archiver.run()
  const height = 8 * Math.floor(clinic.nodes[0].parts.store.height / 8 + 1)
  await growWithSnapshots(clinic, height)
  const each = (read) => Promise.all(clinic.nodes.map(({ parts }) => read(parts)))
  t.same(
    await each(async ({ world }) => (await rowsIn(world.rows(), 'auditBySubject')).length),
    [0, 0, 2],
  )
  const ids = await each(async ({ snapshots }) => toHex((await snapshots.manifest(height)).id))
  t.equal(new Set(ids).size, 1, 'all make the same snapshot, though one has not cleared its rows')
  for (const i of vaults.keys()) t.same(await shown(i), before)

  const mailbox = new NodeMailbox(cluster.nodes[0], vaults[0], {})
  const address = [toHex(late.id), 0, 'details', caller]
  t.equal((await mailbox.get(...address)).sealed, toHex(late.id))
  t.match(await mailbox.list(toHex(late.id), caller), [{ kind: /^details$/, size: 32 }])
  t.ok(await mailbox.delete(...address))
  while (vaults[0].office.waiting > 0) await vaults[0].office.retry()
  before.items[1].details = null
  for (const i of vaults.keys()) t.same(await shown(i), before, 'an erasure reaches every node')

  const folders = await each(({ config }) => config.dataDir)
  for (const i of vaults.keys()) await vaults[i].stop().then(() => cluster.stopNode(i))
  for (const dataDir of folders.slice(1)) {
    const report = await verifyData({
      dataDir,
      genesis: cluster.files.genesis,
      parts: ['chain', 'state'],
      threads: 0,
    })
    t.same([report.findings, report.state.height], [[], height])
  }
  rmSync(join(folders[1], 'state'), { recursive: true })
  await cluster.startNode(1)
  await openVault(1)
  await vaults[1].trail.archiver.run()
  t.same(await shown(1), before, 'a node that rebuilds its state alone finds its archives again')

  await cluster.startNode(0)
  await openVault(0)
  cluster.nodes[1].onCommitted(({ height, receipts }) => {
    for (const receipt of receipts) clinic.outcomes.set(toHex(receipt.tx), { height, receipt })
  })
  await cluster.leader()
  const [patient] = await clinic.patients(1)
  await clinic.run(clinic.grant(patient))
  await growWithSnapshots(clinic, height + 8)
  for (const name of ['vault', 'mailbox', 'trail', 'indexes'])
    rmSync(join(folders[2], name), { recursive: true })
  t.equal((await cluster.startNode(2, 'behind')).parts.store.floor, height + 8)
  await openVault(2)
  await until(() => cluster.nodes[2].parts.network.raft.reachable().length === 2)
  t.same(await shown(2), before, "a node that joins from a snapshot reads the others' archives")
  await vaults[2].inventory.complete(new AbortController().signal)
  const grantor = vaults[2].inventory.map.grantors.next('member 2', new Uint8Array(32), 0n)
  t.same(toHex(grantor), toHex(patient.account), 'and lists the consents from before the snapshot')
  await vaults[2].trail.archiver.run()
  for (const i of [0, 1]) await vaults[i].stop().then(() => cluster.stopNode(i))
  t.same(await shown(2), before, 'then it keeps its own copies')
}
