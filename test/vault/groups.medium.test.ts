// Groups of small blobs under kills, damage and concurrent reads, and the work of a start.
import assert from 'node:assert/strict'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { toHex } from '../../primitives/bytes.ts'
import { indexBytes } from '../../vault/blobs/blob-file.ts'
import { CompleteBlobs } from '../../vault/blobs/complete-blobs.ts'
import { LocalBlobStore } from '../../vault/blobs/local-store.ts'
import { BLOB_STORE_DEFAULTS } from '../../vault/options.ts'
import { keyOf } from '../../vault/s3/bucket.ts'
import { S3Driver } from '../../vault/s3/driver.ts'
import { decodeTable, encodeGroup, TABLE_BYTES } from '../../vault/s3/group-format.ts'
import { testDirectory } from '../helpers/directory.ts'
import { keepingLogger } from '../helpers/log-lines.ts'
import { listed, PARTS } from './driver-cases.ts'
import { createClock, makeBlob } from './fixtures.ts'
import { MemoryBucket } from './memory-bucket.ts'

const FILE_BYTES = 64 + 48
let scenes = 0

/** A bucket as release 0.2.0 left it: one object for each blob. */
function scene(root, count) {
  const directory = join(root, String(scenes++))
  const bucket = new MemoryBucket()
  const blobs = Array.from({ length: count }, () => {
    const { ref, chunks, hashes } = makeBlob(0, 64)
    bucket.objects.set(keyOf(ref.blob), Buffer.concat([chunks[0], indexBytes(ref.size, hashes)]))
    return { id: ref.blob, chunk: chunks[0], ref, hashes }
  }).sort((a, b) => Buffer.compare(a.id, b.id))
  async function open(options = {}, parts = {}) {
    const driver = new S3Driver(bucket.open(root), directory)
    const store = new LocalBlobStore(
      { ...BLOB_STORE_DEFAULTS, directory, ...options },
      { ...PARTS, clock: createClock(), driver, ...parts },
    )
    await store.start()
    await store.counted
    const gather = (some = blobs) =>
      driver.groups.change(() => driver.groups.gather(some.map(({ id }) => id)))
    return Object.assign(store, { gather })
  }
  const reader = () => new CompleteBlobs(new S3Driver(bucket.open(root), directory), PARTS)
  return { directory, bucket, blobs, open, reader }
}

async function requireIntact(store, blobs) {
  const names = await listed(store)
  assert.deepEqual(names, [...new Set(names)].sort())
  for (const { id } of blobs) {
    assert.ok(names.includes(toHex(id)))
    assert.deepEqual(await store.verify(id), [])
  }
}

t.test('a table survives any one flipped byte', async (t) => {
  const member = fc.record(
    { blob: fc.uint8Array({ minLength: 32, maxLength: 32 }), content: fc.uint8Array() },
    { noNullPrototype: true },
  )
  const property = fc.property(
    fc.array(member),
    fc.nat(TABLE_BYTES - 1),
    fc.boolean(),
    (members, at, isLast) => {
      const bytes = new Uint8Array(encodeGroup(members, 7))
      bytes[isLast ? bytes.length - 1 - at : at] ^= 1
      const read = decodeTable(bytes).entries.map(({ blob, offset, length }) => ({
        blob,
        content: bytes.slice(offset, offset + length),
      }))
      assert.deepEqual(read, members)
    },
  )
  await t.resolves(fc.assert(property, { seed: 93 }))
})

for (const then of ['runs on', 'restarts', 'loses its disk', 'gets an old disk'])
  t.test(
    `a node fails at any write and ${then}: nothing is lost, nothing comes back`,
    { timeout: 120_000 },
    async (t) => {
      const root = testDirectory(t)
      let steps = 0
      for (let isDone = false; !isDone; steps++) {
        const { directory, bucket, blobs, open, reader } = scene(root, 3)
        let store = await open()
        await store.gather(blobs.slice(0, 1))
        cpSync(directory, `${directory}-old`, { recursive: true })
        await store.delete(blobs[0].id)
        bucket.stepsLeft = steps
        isDone = await store
          .gather()
          .then(() => store.delete(blobs[1].id))
          .catch((error) => assert.equal(error.code, 'VAULT_UNAVAILABLE'))
        bucket.stepsLeft = Infinity
        if (then !== 'runs on') await store.stop()
        if (then.endsWith('disk')) rmSync(directory, { recursive: true })
        if (then.includes('old')) cpSync(`${directory}-old`, directory, { recursive: true })
        await requireIntact(reader(), [blobs[2]])
        if (then !== 'runs on') store = await open()
        assert.equal(await store.has(blobs[0].id), false)
        for (const { id, chunk } of blobs) {
          await requireIntact(store, [blobs[2]])
          assert.equal(await store.has(id), bucket.holds(chunk))
          await store.delete(id)
          assert.ok(!bucket.holds(chunk) && !bucket.holds(id))
        }
        assert.deepEqual(bucket.keys(''), ['stele-vault'])
        await store.stop()
      }
      t.equal(steps, 13)
    },
  )

t.test('the owner and another process read on while blobs are grouped and erased', async (t) => {
  const { blobs, open, reader } = scene(testDirectory(t), 12)
  const store = await open()
  const done = new AbortController()
  const reading = [store, reader()].map(async (each) => {
    while (!done.signal.aborted) await requireIntact(each, blobs.slice(10))
  })
  await store.gather()
  await Promise.all(blobs.slice(0, 10).map(({ id }) => store.delete(id)))
  done.abort()
  await t.resolves(Promise.all(reading))
})

t.test('damage to a group is repaired, and a lost group gets no receipt', async (t) => {
  const { bucket, blobs, open } = scene(testDirectory(t), 3)
  const store = await open()
  await store.gather()
  const group = () => bucket.keys('groups/')[0]
  const [{ id, chunk }] = blobs
  for (const at of [20, bucket.objects.get(group()).indexOf(chunk)])
    bucket.objects.get(group())[at] ^= 1
  t.same(await store.verify(id), [0])
  await store.repairChunk(id, 0, chunk)
  await requireIntact(store, blobs)
  bucket.objects.set(group(), bucket.objects.get(group()).subarray(0, TABLE_BYTES + 5))
  for (const each of blobs) {
    t.same(await store.verify(each.id), [-1])
    await store.repairHashes(each.ref, each.hashes)
    await store.repairChunk(each.id, 0, each.chunk)
  }
  await requireIntact(store, blobs)
  bucket.objects.get(group()).fill(0)
  await t.rejects(store.delete(id), { code: 'VAULT_IO', details: { object: group() } })
  const { objects } = bucket
  bucket.objects = new Map()
  await t.rejects(store.stat(id), { code: 'VAULT_UNAVAILABLE' })
  bucket.objects = objects
  objects.delete(group())
  t.equal(await store.stat(id), undefined)
})

t.test('a group whose write arrives late is found, so that its blobs can be removed', async (t) => {
  const { bucket, blobs, open } = scene(testDirectory(t), 3)
  const store = await open()
  await store.gather()
  const [key] = bucket.keys('groups/')
  const late = bucket.objects.get(key)
  await store.delete(blobs[0].id)
  bucket.objects.set(key, late)
  await store.tidy()
  for (const { id, chunk } of blobs)
    t.same([await store.delete(id), bucket.holds(chunk)], [true, false])
})

t.test(
  'a start and an erasure cost the same at four times the blobs',
  { timeout: 120_000 },
  async (t) => {
    const root = testDirectory(t)
    const work = []
    for (const groups of [2, 8]) {
      const { bucket, blobs, open } = scene(root, groups * 256 + 50)
      const first = await open()
      await first.tidy()
      t.same([bucket.keys('groups/').length, bucket.keys('blobs/').length], [groups, 50])
      await first.stop()
      bucket.work = 0
      const store = await open()
      t.equal(store.usedBytes, BigInt(blobs.length * FILE_BYTES))
      const start = bucket.work
      await store.delete(blobs[0].id)
      work.push([start, bucket.work - start])

      // The last store was not stopped, so it has not saved its count.
      const { logger, lines } = keepingLogger()
      const next = await open({ quotaBytes: store.usedBytes }, { logger })
      await next.recount()
      t.equal(next.usedBytes, store.usedBytes)
      t.match(lines, [{ phrase: /raise vault.bytesMax/ }])
    }
    t.same(work[1], work[0])
    t.equal(work[0][0], 1, 'a start reads only the mark of the owner')
  },
)
