// Archiving changes no answer, whatever step a node has reached or was stopped at.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import t from 'tap'
import { nodeFiles } from '../../../node/backup/file-source.ts'
import { SealedRows } from '../../../node/trail/sealed-rows.ts'
import { ArchiveComparison } from '../../../node/verify/trail.ts'
import { toHex, u32Bytes } from '../../../primitives/bytes.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { openDatabase } from '../../../state/db/database.ts'
import { readPage } from '../../../state/db/indexes.ts'
import { rowKey, spaceEnd } from '../../../state/db/keyspace.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { filesBelow } from '../../vault/fixtures.ts'
import { openScene, rowsIn, snapshotRows, subjectOf } from './scene.ts'

t.setTimeout(0)
const times = (length, make) => Array.from({ length }, (_, i) => make(i))
const text = (value) =>
  JSON.stringify(value, function (key, each) {
    return this[key] instanceof Uint8Array ? toHex(this[key]) : each
  })
const blobsOf = ({ store }) => Array.fromAsync(store.list())
const trailOf = ({ trail }, i, limit = 500) =>
  readPage(trail.rows, {
    space: 'auditBySubject',
    owner: subjectOf(i),
    order: 'newest',
    atHeight: 1e9,
    limit,
  })
const served = async ({ trail }, made) =>
  text(
    await Promise.all(
      made.map(async ({ row }) => [
        await trail.rows.get(row.key),
        await trail.proof(row),
        await trail.details(row),
      ]),
    ),
  )
const expected = (made) => text(made.map(({ row, proof, sealed }) => [row.value, proof, sealed]))

/** The first `active` nodes hold a period that is due. */
async function due(t, count = 1, active = count) {
  const scene = await openScene(t, count)
  const at = scene.nodes.slice(0, active)
  const made = await scene.block([1, 2, 3, 1, 2, 3, 4], at)
  for (let i = 0; i < 2; i++) await scene.endPeriod(0n, at)
  return { ...scene, made, node: scene.nodes[0] }
}

for (const seed of times(bySize({ usual: 2, full: 30 }), String))
  t.test(`pages over archives equal pages without them, seed ${seed}`, async (t) => {
    let draws = 0
    const below = (n) => Buffer.from(bytes32(`${seed} ${draws++}`)).readUInt32BE() % n
    const {
      nodes: [node],
      block,
      endPeriod,
    } = await openScene(t, 1)
    const model = memoryDatabase()
    const note = (made) =>
      model.write(
        made.flatMap(({ rows }) => rows),
        {},
      )
    const found = []
    const wanted = []
    for (let period = 0; period < 5; period++) {
      for (let i = below(6); i > 0; i--)
        await note(await block(times(below(12), () => below(1 + below(8)))))
      await note(await endPeriod())
      const running = period === 4 || below(3) > 0 ? node.trail.archiver.run() : undefined
      for (let i = 0; i < 25; i++) {
        const [space, owner] =
          below(4) > 0
            ? ['auditBySubject', subjectOf(below(9))]
            : ['activityByCustodian', u32Bytes(below(3))]
        const query = {
          space,
          owner,
          order: ['newest', 'oldest'][below(2)],
          atHeight: below(30),
          limit: 1 + below(9),
        }
        for (let after; after !== null; after = wanted.at(-1).next) {
          found.push(await readPage(node.trail.rows, { ...query, after }))
          wanted.push(await readPage(model.view(), { ...query, after }))
          await new Promise(setImmediate)
        }
        if (i === 15) await running
      }
    }
    t.equal(text(found), text(wanted))
    t.ok(node.reads > 5, 'archives were read')
    const lastBelow = await node.trail.rows.descend(rowKey('auditBySubject'), 0)
    const walked = []
    for (let row; (row = await lastBelow(row?.key ?? spaceEnd('auditBySubject')));)
      walked.unshift(row)
    t.equal(text(walked), text(await rowsIn(model.view(), 'auditBySubject')))
  })

t.test('a failure before or after any write loses nothing, and changes no snapshot', async (t) => {
  const {
    nodes: [steady, node],
    made,
    cluster,
  } = await due(t, 2)
  cluster.down.add(1)
  await steady.trail.archiver.run()
  const snapshot = text(await snapshotRows(steady))
  const seen = new Set()
  const failOnce = (step) => {
    if (seen.size < seen.add(step).size) throw new Error('killed')
  }
  for (const [owner, name] of [
    [node.world, 'amend'],
    [node.store, 'append'],
    [node.mailbox, 'forget'],
  ]) {
    const real = owner[name].bind(owner)
    owner[name] = async (...args) => {
      const step = `${name} ${args[0].size ?? text(args[0])}`
      failOnce(`before ${step}`)
      const result = await real(...args)
      failOnce(`after ${step}`)
      return result
    }
  }
  for (let error; (error = await node.trail.archiver.run().catch((each) => each));) {
    await node.restart()
    t.same([error.message, await served(node, made)], ['killed', expected(made)])
    if ((await node.trail.rows.catalog()).horizon > 0)
      t.equal(text(await snapshotRows(node)), snapshot)
  }
  t.ok(seen.size > 40)
  for (const space of ['auditBySubject', 'explanationByRequest', 'savedProof'])
    t.equal((await rowsIn(node.world.rows(), space)).length, 2, `only recent rows of ${space}`)
  t.notOk((await Promise.all(made.map((each) => node.mailbox.get(each)))).some(Boolean))
  t.ok(
    (await blobsOf(steady)).every((blob) => steady.trail.names(blob)),
    'none is an orphan',
  )
  const disk = Buffer.concat(filesBelow(node.directory).map((path) => readFileSync(path)))
  t.notOk(
    [subjectOf(1), made[0].request, made[0].sealed, made[0].proof].some((each) =>
      disk.includes(each),
    ),
  )
})

t.test('rows stay while a period is not final, or a snapshot is written', async (t) => {
  const { node, made } = await due(t)
  node.chain.finalHeight = 2
  await node.trail.archiver.run()
  node.chain.finalHeight = 3
  const held = node.world.hold()
  const running = node.trail.archiver.run()
  await Promise.race([running, new Promise((resolve) => setTimeout(resolve, 300))])
  t.ok(held.rows.get(made[0].row.key))
  held.release()
  await running
  t.notOk(node.world.rows().get(made[0].row.key))
})

t.test('a node that joins reads the archives of others, then keeps its own', async (t) => {
  const {
    nodes: [first, second, joiner],
    made,
    cluster,
    clock,
  } = await due(t, 3, 2)
  const [erased, rare, ...rest] = made
  await second.mailbox.forget(rare)
  for (const { trail } of [second, first]) await trail.archiver.run()
  await second.trail.erase(erased)
  await joiner.world.amend(await snapshotRows(first))
  // These stand-ins prove nothing, so a node refuses them from another.
  const unproven = [{ ...erased, sealed: undefined }, rare, ...rest].map((each) => ({
    ...each,
    proof: undefined,
  }))
  t.equal(await served(joiner, made), expected(unproven))
  cluster.down.add(1)
  await joiner.trail.archiver.run()
  t.equal(await joiner.trail.details(rare.row), undefined)
  cluster.down.clear()
  clock.advance(DAY_MS)
  await joiner.trail.archiver.run()
  cluster.down.add(1).add(2)
  await joiner.restart()
  t.equal(await served(joiner, made), expected(unproven))
})

t.test('a learner copies the archives once it votes, or restarts, without waiting', async (t) => {
  const { node, nodes, cluster } = await due(t, 3, 1)
  await node.trail.archiver.run()
  const [promoted, restarted] = nodes.slice(1)
  cluster.down.add(1)
  for (const learner of [promoted, restarted]) {
    await learner.world.amend(await snapshotRows(node))
    await learner.trail.archiver.run()
  }
  cluster.down.clear()
  const { reads } = promoted
  await promoted.trail.archiver.run()
  t.equal(promoted.reads, reads, 'while nothing changes, it waits')
  promoted.rules.periods.push({ from: 2n ** 40n })
  await restarted.restart()
  for (const { trail } of [promoted, restarted]) await trail.archiver.run()
  cluster.down.add(1).add(2).add(3)
  for (const each of [promoted, restarted]) {
    await each.restart()
    t.equal(text(await trailOf(each, 1)), text(await trailOf(node, 1)))
  }
})

t.test('a lost archive is an error until another member replaces it', async (t) => {
  const { node, nodes, made, cluster, clock } = await due(t, 2)
  for (const { trail } of nodes) await trail.archiver.run()
  const whole = text(await trailOf(node, 1))
  node.fault = 'VAULT_UNAVAILABLE'
  for (const asked of [() => node.trail.details(made[0].row), () => node.trail.erase(made[0])])
    await t.rejects(asked, { code: node.fault })
  node.fault = undefined
  for (const blob of await blobsOf(node)) await node.store.delete(blob)
  for (const isAlone of [true, false]) {
    cluster.down.add(2)
    await node.restart()
    await t.rejects(trailOf(node, 1), { code: 'TRAIL_ARCHIVE_UNREADABLE' })
    if (!isAlone) cluster.down.clear()
    clock.advance(7 * DAY_MS)
    await node.trail.archiver.run()
  }
  cluster.down.add(2)
  await node.restart()
  t.equal(text(await trailOf(node, 1)), whole)
  t.equal(text(await node.trail.details(made[0].row)), text(made[0].sealed))
})

t.test('an erasure rewrites the archive, and a backup has proofs but no details', async (t) => {
  const { node, made } = await due(t)
  await node.trail.archiver.run()
  const before = (await blobsOf(node)).map(toHex)
  t.same([await node.trail.erase(made[0]), await node.trail.erase(made[0])], [true, false])
  const after = (await blobsOf(node)).map(toHex)
  t.same([after.length, before.filter((blob) => !after.includes(blob)).length], [before.length, 1])
  node.mailbox.isDeleted = async () => false
  t.equal(await served(node, made), expected(made.with(0, { ...made[0], sealed: undefined })))

  for await (const { value } of nodeFiles(node.directory)) {
    mkdirSync(dirname(join(node.directory, value.path)), { recursive: true })
    writeFileSync(join(node.directory, value.path), value.data, { flag: 'a' })
  }
  await node.restart(join(node.directory, 'data'))
  t.equal(await served(node, made), expected(made.map((each) => ({ ...each, sealed: undefined }))))
})

t.test('a rebuilt state confirms no erasure until it finds the archived details', async (t) => {
  const { node, made } = await due(t)
  await node.trail.archiver.run()
  for (const space of ['trailBuilt', 'trailPart', 'trailBlob', 'meta'])
    await node.world.amend((await rowsIn(node.world.rows(), space)).map(({ key }) => ({ key })))
  await node.world.amend(made.flatMap(({ rows }) => rows))
  await t.rejects(node.trail.erase(made[0]), { code: 'VAULT_BUSY', retryable: true })
  await node.trail.archiver.run()
  t.equal(await node.trail.erase(made[0]), true)
})

t.test('a deleted period leaves nothing, also on a node that had not archived it', async (t) => {
  const { node, nodes, made, endPeriod } = await due(t, 2)
  await node.trail.archiver.run()
  await endPeriod(1n)
  const snapshot = text(await snapshotRows(node))
  for (const { trail } of nodes) await trail.archiver.run()
  for (const each of nodes) {
    t.equal((await each.trail.rows.catalog()).deleted.endMs, 1)
    t.equal(await served(each, made), text(made.map(() => [null, null, null])))
    t.equal((await trailOf(each, 0)).rows.length, 3)
    t.equal((await blobsOf(each)).length, 8, 'three parts of two periods, and two annexes')
    t.equal(text(await snapshotRows(each)), snapshot)
  }
})

t.test('verification finds a row or a blob that the archive lacks', async (t) => {
  const { node, made } = await due(t)
  await node.trail.archiver.run()
  const check = async (replayed, hasBlobs) => {
    const codes = new Set()
    const archives = new ArchiveComparison(node.world.rows(), {
      find: ({ code }) => codes.add(code),
    })
    await archives.start()
    for (const row of replayed.flatMap(({ rows }) => rows))
      if (archives.covers(row.key)) archives.add(row)
    await archives.finish(true, () => hasBlobs)
    return [...codes]
  }
  t.same(await check(made, true), [])
  t.same(await check(made.slice(1), true), ['INDEX_DAMAGED'])
  t.same(await check(made, false), ['VAULT_NOT_FOUND'])
  const sealed = new SealedRows(node.store, node.reader)
  const ref = await sealed.put([{ key: subjectOf(0), value: new Uint8Array(1_200_000) }])
  t.equal((await sealed.get(ref))[0].value.length, 1_200_000, 'a blob may have several chunks')
  await t.rejects(sealed.get({ ...ref, key: subjectOf(0) }), { code: 'TRAIL_ARCHIVE_UNREADABLE' })
})

for (const patients of bySize({ usual: [100, 1_000], full: [20_000, 200_000] }))
  t.test(
    `a trail opens one part of a period with ${patients} patients`,
    { timeout: 0 },
    async (t) => {
      const {
        nodes: [node],
        block,
        endPeriod,
      } = await openScene(t, 1, {}, openDatabase)
      for (let at = 1; at < patients; at += 100) await block(times(100, (i) => at + i))
      for (let i = 0; i < 2; i++) await endPeriod()
      const bytes = async () =>
        (await snapshotRows(node)).reduce(
          (sum, { key, value }) => sum + key.length + value.length,
          0,
        )
      const before = await bytes()
      const startMs = performance.now()
      await node.trail.archiver.run()
      const rate = Math.round((1000 * patients) / (performance.now() - startMs))
      t.comment(
        `index rows: ${before} bytes before, ${await bytes()} after; ${rate} entries a second`,
      )
      t.ok((await bytes()) < 2_000 + before / 100)
      t.same(
        [(await trailOf(node, 0, 1)).rows.length, node.reads],
        [1, 0],
        'recent entries need none',
      )
      t.same([(await trailOf(node, 50)).rows.length, node.reads], [1, 1])
    },
  )
