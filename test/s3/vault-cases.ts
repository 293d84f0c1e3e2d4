// What only a vault in a bucket can meet: moves, the wrong bucket, versioning and outages.
import { randomBytes } from 'node:crypto'
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { S3Client } from '../../host/s3/client.ts'
import { S3Transport } from '../../host/s3/transport.ts'
import { BLOB_REPAIR_DEFAULTS, BlobRepair } from '../../node/records/repair-blobs.ts'
import { toHex } from '../../primitives/bytes.ts'
import { blobFileBytes } from '../../vault/blobs/blob-file.ts'
import { moveVault } from '../../vault/s3/move.ts'
import { claimPlace } from '../../vault/s3/placement.ts'
import { eventually } from '../helpers/dev.ts'
import { testDirectory } from '../helpers/directory.ts'
import type { Seaweed } from '../outside/seaweed.ts'
import { createCluster } from '../vault/cluster.ts'
import { listed, openVault, PARTS, storedFile } from '../vault/driver-cases.ts'
import { createStore, filesBelow, makeBlob, putAll, random } from '../vault/fixtures.ts'
import { groupCase } from './group-case.ts'

const slow = { timeout: 600_000 }
const ELSEWHERE = { code: 'VAULT_ELSEWHERE' }
const UNAVAILABLE = { code: 'VAULT_UNAVAILABLE', retryable: true }

export const newPlace = (t: Test, s3, driver = 's3') => ({
  driver,
  directory: join(testDirectory(t), randomBytes(8).toString('hex')),
  s3: { ...s3, prefix: randomBytes(8).toString('hex') },
  owner: 'node 1',
})

export async function vaultCases(t: Test, seaweed: Seaweed): Promise<void> {
  const blobs = [makeBlob(1, 99), ...Array.from({ length: 9 }, () => makeBlob(0, 99))]
  const names = blobs.map(({ ref }) => toHex(ref.blob)).sort()
  const move = (place, to, more = {}) =>
    moveVault(place, { to, deleteSource: false, ...more }, PARTS)
  async function filledDisk(t) {
    const disk = newPlace(t, seaweed.config, 'disk')
    const store = await createStore(disk.directory)
    for (const blob of blobs) await putAll(store, blob)
    await store.stop()
    return { disk, s3: { ...disk, driver: 's3' } }
  }

  await t.test('a move resumes, and the node starts only where the blobs are', slow, async (t) => {
    const { disk, s3 } = await filledDisk(t)
    await t.rejects(openVault(t, s3), ELSEWHERE)
    const onProgress = (_step, done) => {
      if (done === 2) throw new Error('interrupted')
    }
    await t.rejects(move(disk, 's3', { deleteSource: true, onProgress }))
    await t.rejects(openVault(t, s3), ELSEWHERE, 'half a move')
    const resumed = await move(disk, 's3')
    t.ok(resumed.skipped >= 2 && resumed.copied > 0)
    t.equal(resumed.skipped + resumed.copied, 10)
    t.equal(filesBelow(join(disk.directory, 'blobs')).length, 10, 'the source stays')
    await t.rejects(openVault(t, disk), ELSEWHERE, 'the old copy would go stale')

    const store = await openVault(t, s3)
    t.strictSame(await listed(store), names)
    await store.delete(Buffer.from(names[0], 'hex'))
    await store.stop()
    await storedFile(s3, Buffer.from(names[1], 'hex')).flip(3)
    t.match(await move(s3, 's3', { deleteSource: true }), { copied: 1, deleted: 10 })
    t.strictSame(filesBelow(join(disk.directory, 'blobs')), [])

    t.match(await move(s3, 'disk', { deleteSource: true }), { copied: 9, deleted: 9 })
    t.strictSame(await Array.fromAsync(new S3Client(s3.s3).list('blobs/')), [])
    t.strictSame(await listed(await openVault(t, disk)), names.slice(1), 'the erased one is gone')
  })

  await t.test('small blobs are grouped', slow, (t) => groupCase(t, newPlace(t, seaweed.config)))

  await t.test('a damaged blob stops a move before anything is deleted', slow, async (t) => {
    const { disk } = await filledDisk(t)
    const { blob } = blobs[3].ref
    await storedFile(disk, blob).flip(3)
    await t.rejects(move(disk, 's3', { deleteSource: true }), {
      code: 'VAULT_MOVE_DAMAGED',
      details: { count: 1, blobs: [toHex(blob)] },
    })
    t.strictSame(await listed(await openVault(t, disk)), names)
  })

  await t.test('a bucket belongs to one node, and outlives its disk', slow, async (t) => {
    const place = newPlace(t, seaweed.config)
    const first = await openVault(t, place)
    await putAll(first, blobs[1])
    const wrongPrefix = { ...place, s3: { ...place.s3, prefix: 'typo' } }
    await t.rejects(openVault(t, wrongPrefix), { code: 'VAULT_NOT_OWNED' })
    await t.rejects(move(wrongPrefix, 'disk'), { code: 'VAULT_NOT_OWNED' })
    rmSync(join(place.directory, 'driver.json'))
    await t.rejects(openVault(t, { ...place, driver: 'disk' }), ELSEWHERE)
    const successor = { ...place, directory: `${place.directory}-new`, owner: 'node 5' }
    await t.rejects(openVault(t, successor), { code: 'VAULT_NOT_OWNED' })
    await claimPlace(successor, PARTS)
    t.equal(await (await openVault(t, successor)).has(blobs[1].ref.blob), true)
  })

  await t.test('a store that comes up empty has not lost or erased anything', slow, async (t) => {
    const place = newPlace(t, seaweed.config)
    const store = await openVault(t, place)
    await putAll(store, blobs[1])
    const client = new S3Client(place.s3)
    for (const { key } of await Array.fromAsync(client.list())) await client.delete(key)
    await t.rejects(store.stat(blobs[1].ref.blob), UNAVAILABLE)
    await t.rejects(listed(store), UNAVAILABLE)
  })

  await t.test('a bucket that keeps versions cannot erase', slow, async (t) => {
    const place = newPlace(t, await seaweed.bucket('versioned'))
    const store = await openVault(t, place)
    await putAll(store, blobs[1])
    const body = Buffer.from(
      '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>',
    )
    await new S3Transport(place.s3, {}).send({ method: 'PUT', query: { versioning: '' }, body })
    await t.rejects(store.delete(blobs[1].ref.blob), { details: { reason: 'VAULT_VERSIONED' } })
    await t.rejects(openVault(t, place), { code: 'VAULT_VERSIONED' })
  })

  await t.test('replication and repair, and an outage of the store', slow, async (t) => {
    const places = [1, 2].map(() => newPlace(t, seaweed.config))
    const open = (folder, node) => (node < 3 ? openVault(t, places[node - 1]) : createStore(folder))
    const cluster = await createCluster(testDirectory(t), 3, undefined, {}, open)
    t.teardown(() => cluster.stop())
    const [first, second, onDisk] = cluster.vaults
    const [shared, own, late] = blobs
    const replicate = (vault, { ref }) => vault.replicator.replicate(random.bytes(32), 1, [ref])
    await putAll(first.store, shared)
    t.equal((await replicate(first, shared)).length, 3)
    await storedFile(places[1], shared.ref.blob).flip(5)
    t.match(await second.repair.scrub(), {
      blobs: 1,
      repaired: [{ index: 0 }],
      unrepaired: { length: 0 },
    })
    t.strictSame(await second.store.verify(shared.ref.blob), [])
    await putAll(first.store, own)
    await first.store.begin(late.ref, late.hashes)
    await first.store.putChunk(late.ref.blob, 0, late.chunks[0])

    await seaweed.kill()
    for (const method of ['has', 'stat', 'verify', 'delete', 'renew'])
      await t.rejects(first.store[method](own.ref.blob), UNAVAILABLE, method)
    await t.rejects(first.store.finish(late.ref.blob), UNAVAILABLE)
    await putAll(onDisk.store, late)
    await t.rejects(replicate(onDisk, late), { code: 'VAULT_TOO_FEW_COPIES' }, 'no receipts')
    const clock = { monotonicMs: () => performance.now() }
    for (const vault of [first, onDisk]) {
      const reads = new BlobRepair(BLOB_REPAIR_DEFAULTS, { ...vault, ...PARTS, clock })
      t.ok(Buffer.from(shared.chunks[0]).equals(await reads.chunk(shared.ref.blob, 0)))
      await t.rejects(reads.chunk(own.ref.blob, 0), UNAVAILABLE, 'not "not found"')
    }
    const startedMeanwhile = await openVault(t, places[1])

    await seaweed.restart()
    await eventually(
      () => first.store.verify(own.ref.blob),
      (damaged) => damaged.length === 0,
    )
    t.same(await first.store.finish(late.ref.blob), late.ref, 'the upload goes on')
    await startedMeanwhile.counted
    t.equal(startedMeanwhile.usedBytes, blobFileBytes(shared.ref.size))
    t.equal((await eventually(() => replicate(onDisk, late), Boolean)).length, 3)
  })
}
