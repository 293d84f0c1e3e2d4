// Old notices leave the database for the archive, are listed as before, and are never deleted.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { NodeFamily } from '../../../node/api/family/family.ts'
import { NodeNotices } from '../../../node/api/family/notices.ts'
import { lastHeightBefore } from '../../../node/api/family/notice-source.ts'
import { ArchiveComparison } from '../../../node/verify/trail.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { noticeMethods } from '../../../rpc/methods/notice.ts'
import { readPage } from '../../../state/db/indexes.ts'
import { heightOf } from '../../../state/db/trail-catalog.ts'
import { ConsentWorld } from '../../helpers/worlds/consent-world.ts'
import { openScene, rowsIn, snapshotRows, subjectOf } from './scene.ts'

const OWNERS = [1, 2, 3]
const textOf = (rows) => rows.map(({ key, value }) => toHex(key) + toHex(value))

async function listed({ trail }, owner, order = 'oldest') {
  const query = {
    space: 'noticeByAccount',
    owner: subjectOf(owner),
    order,
    atHeight: 1e9,
    limit: 4,
  }
  const values = []
  for (let after; after !== null;) {
    const page = await readPage(trail.rows, { ...query, after })
    values.push(...page.rows.map(({ value }) => toHex(value)))
    after = page.next
  }
  return values
}

async function assertListed(node, told) {
  for (const owner of OWNERS) {
    const values = told.filter((each) => each.owner === owner).map(({ value }) => toHex(value))
    assert.deepEqual(await listed(node, owner), values)
    assert.deepEqual(await listed(node, owner, 'newest'), values.toReversed())
  }
}

/** The codes of what `stele verify` finds, if a replay gives these rows. */
async function findings({ world }, rows) {
  const codes = []
  const archives = new ArchiveComparison(world.rows(), { find: ({ code }) => codes.push(code) })
  await archives.start()
  for (const row of rows) if (archives.covers(row.key)) archives.add(row)
  await archives.finish(true)
  return codes
}

t.test('whenever the members vote, every notice is listed and snapshots agree', async (t) => {
  const period = fc.record({
    owners: fc.array(fc.constantFrom(...OWNERS), { maxLength: 12 }),
    deletes: fc.boolean(),
  })
  const periods = fc.array(period, { minLength: 4, maxLength: 4 })
  async function holds(list, votedIn) {
    const { nodes, notify, endPeriod } = await openScene(t, 2, { partBytes: 400 })
    const [prompt, slow] = nodes
    const told = []
    const decided = []
    for (const [i, { owners, deletes }] of list.entries()) {
      told.push(...(await notify(owners)))
      const made = await endPeriod(deletes ? BigInt(i) : 0n, nodes, i >= votedIn)
      decided.push(...made.flatMap(({ rows }) => rows))
      // The slow node has built its archives, but has not cleared the rows of the newest yet.
      await prompt.trail.archiver.run()
      for (const node of nodes) await assertListed(node, told)
      assert.deepEqual(textOf(await snapshotRows(slow)), textOf(await snapshotRows(prompt)))
      await slow.trail.archiver.run()
    }
    const { horizon } = await prompt.trail.rows.catalog()
    const left = await rowsIn(prompt.world.rows(), 'noticeByAccount')
    assert.equal(left.length, told.filter(({ key }) => heightOf(key) >= horizon).length)
    assert.deepEqual(await findings(prompt, [...decided, ...told]), [])
  }
  await fc.assert(fc.property(periods, fc.nat(2), holds), { seed: 102, numRuns: 5 })
})

t.test('an archive from before protocol 6 leaves the notices where they are', async (t) => {
  const { nodes, notify, endPeriod } = await openScene(t, 1)
  const [node] = nodes
  const told = await notify(OWNERS)
  for (const hasNotices of [false, false, true]) await endPeriod(0n, nodes, hasNotices)
  await node.trail.archiver.run()
  t.equal((await rowsIn(node.world.rows(), 'noticeByAccount')).length, told.length)
  const inSnapshot = textOf(await snapshotRows(node))
  t.ok(textOf(told).every((row) => inSnapshot.includes(row)))
})

t.test('a crash at any write loses no notice, and a node that joins gets them', async (t) => {
  const { nodes, notify, endPeriod } = await openScene(t, 2, { partBytes: 400 })
  const [node, joiner] = nodes
  const told = await notify([...OWNERS, ...OWNERS, ...OWNERS], [node])
  for (const deleteUpToMs of [0n, 1n]) await endPeriod(deleteUpToMs, [node], true)
  const amend = node.world.amend.bind(node.world)
  node.world.amend = async (operations) => {
    await amend(operations)
    throw new Error('killed')
  }
  let crashes = 0
  while (await node.trail.archiver.run().catch(({ message }) => message === 'killed')) {
    crashes++
    await node.restart()
    await assertListed(node, told)
  }
  t.ok(crashes > 8)
  t.same(await rowsIn(node.world.rows(), 'noticeByAccount'), [])
  t.same(await findings(node, told), [])
  t.same(await findings(node, told.slice(1)), ['INDEX_DAMAGED'])
  t.ok((await Array.fromAsync(node.store.list())).every((blob) => node.trail.names(blob)))

  await joiner.world.amend(await snapshotRows(node))
  await assertListed(joiner, told)
  await joiner.trail.archiver.run()
  const kept = await Array.fromAsync(joiner.store.list())
  t.ok(kept.length >= 2 && kept.every((blob) => joiner.trail.names(blob)))
})

t.test('an archive that cannot be read fails a list of old notices, and no other', async (t) => {
  const { nodes, notify, endPeriod } = await openScene(t, 1)
  const [node] = nodes
  await notify([1])
  for (let i = 0; i < 2; i++) await endPeriod(0n, nodes, true)
  const [recent] = await notify([1])
  await node.trail.archiver.run()
  node.fault = 'VAULT_UNAVAILABLE'
  await t.rejects(listed(node, 1), { code: node.fault })
  // The first period ends at time 1.
  const skipped = await lastHeightBefore(node.trail.rows, 1)
  const after = `${skipped.toString(16).padStart(16, '0')}${'f'.repeat(12)}`
  const query = { space: 'noticeByAccount', owner: subjectOf(1), order: 'oldest', atHeight: 1e9 }
  const { rows } = await readPage(node.trail.rows, { ...query, after, limit: 9 })
  t.same(
    rows.map(({ value }) => toHex(value)),
    [toHex(recent.value)],
  )
  t.equal(await lastHeightBefore(node.trail.rows, 0), 0)
})

t.test('a reader that skips unreadable parts gives the other rows, and says so', async (t) => {
  const { nodes, notify, endPeriod } = await openScene(t, 1)
  const [node] = nodes
  const [old] = await notify([1])
  for (let i = 0; i < 2; i++) await endPeriod(0n, nodes, true)
  const [recent] = await notify([1])
  await node.trail.archiver.run()
  for (const fault of ['VAULT_UNAVAILABLE', 'VAULT_NOT_FOUND', undefined]) {
    node.fault = fault
    const rows = node.trail.rows.skippingUnreadable()
    t.same(
      await listed({ trail: { rows } }, 1, 'newest'),
      (fault ? [recent] : [recent, old]).map(({ value }) => toHex(value)),
    )
    t.equal(rows.isIncomplete, fault !== undefined)
  }
})

t.test('a snapshot under way does not hold up a round that removes nothing', async (t) => {
  const { nodes, notify, endPeriod } = await openScene(t, 1)
  const [{ trail, world }] = nodes
  await notify([1])
  for (let i = 0; i < 2; i++) await endPeriod(0n, nodes, true)
  await trail.archiver.run()
  const held = world.hold()
  t.equal(await trail.archiver.renew(), true)
  await held.release()
})

t.test('the methods that read notices go on without an unreadable part', async (t) => {
  const { nodes, notify, endPeriod, clock } = await openScene(t, 1)
  const [node] = nodes
  await notify([1])
  for (let i = 0; i < 2; i++) await endPeriod(0n, nodes, true)
  await node.trail.archiver.run()
  node.fault = 'VAULT_UNAVAILABLE'
  const chain = new ConsentWorld()
  const world = { height: 100, view: () => chain.state }
  const served = {
    parts: { world, clock, executor: { tip: { height: 100, timeMs: chain.timeMs } } },
  }
  const caller = { account: toHex(subjectOf(1)), kind: 'patient', member: 1 }
  const ports = { notice: new NodeNotices(served, node.trail.rows, {}) }
  const list = (params) =>
    noticeMethods[0].handle(ports, params, { caller, signal: new AbortController().signal })
  await t.rejects(list({}), { code: node.fault })
  t.has(await list({ skipUnreadable: true }), { incomplete: true })
  const family = new NodeFamily(served, undefined, node.trail.rows, {})
  t.has(await family.wards(caller), { incomplete: true })
})
