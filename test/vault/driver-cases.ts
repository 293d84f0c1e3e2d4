// What every storage driver must do. The short tier runs it on the disk, the S3 tier on both.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import type { Test } from 'tap'
import { S3Client } from '../../host/s3/client.ts'
import { toHex } from '../../primitives/bytes.ts'
import { noMetrics, silentLogger } from '../../primitives/ports.ts'
import { BLOB_LIMITS } from '../../privacy/blob.ts'
import { blobFileBytes } from '../../vault/blobs/blob-file.ts'
import { LocalBlobStore } from '../../vault/blobs/local-store.ts'
import { putSmallBlob } from '../../vault/blobs/put-small-blob.ts'
import { createVaultMetrics } from '../../vault/metrics.ts'
import { BLOB_STORE_DEFAULTS } from '../../vault/options.ts'
import { unlessAbsent } from '../../vault/s3/bucket.ts'
import { driverOf, preparePlace } from '../../vault/s3/placement.ts'
import type { VaultPlace } from '../../vault/s3/placement.ts'
import { createClock, filesBelow, makeBlob, putAll } from './fixtures.ts'

const HOUR_MS = 3_600_000
export const PARTS = { logger: silentLogger, metrics: createVaultMetrics(noMetrics) }

/** Opens a vault as a node does. */
export async function openVault(t: Test, place: VaultPlace, options = {}, clock = createClock()) {
  await preparePlace(place, PARTS)
  const store = new LocalBlobStore(
    { ...BLOB_STORE_DEFAULTS, directory: place.directory, ...options },
    { ...PARTS, clock, driver: driverOf(place, PARTS) },
  )
  await store.start()
  t.teardown(() => store.stop())
  return store
}

/** The stored bytes of a blob, without the driver. */
export function storedFile({ driver, directory, s3 }: VaultPlace, blob: Uint8Array) {
  const key = `blobs/${toHex(blob).slice(0, 2)}/${toHex(blob)}`
  const path = join(directory, key)
  const client = driver === 's3' ? new S3Client(s3!) : undefined
  const file = {
    async get() {
      if (client) return unlessAbsent(client.get(key))
      return existsSync(path) ? readFileSync(path) : undefined
    },
    async put(bytes: Uint8Array) {
      if (client) return client.put(key, bytes)
      mkdirSync(dirname(path), { recursive: true })
      writeFileSync(path, bytes)
    },
    remove: async () => (client ? client.delete(key) : rmSync(path)),
    async flip(at: number) {
      const bytes = (await file.get())!
      bytes[at < 0 ? bytes.length + at : at]! ^= 1
      await file.put(bytes)
    },
  }
  return file
}

export const listed = async (store, from?) => (await Array.fromAsync(store.list(from))).map(toHex)

export async function driverCases(t: Test, newPlace: (t: Test) => VaultPlace): Promise<void> {
  const small = makeBlob(0, 300)
  const large = makeBlob(2, 500)
  const { blob } = large.ref
  const test = (name: string, run: (t: Test, place: VaultPlace) => Promise<void>) =>
    t.test(name, { timeout: 300_000 }, (t) => run(t, newPlace(t)))

  await test('a blob is stored only when finished, and survives a restart', async (t, place) => {
    const before = await openVault(t, place)
    await before.begin(large.ref, large.hashes)
    await before.putChunk(blob, 1, large.chunks[1]!)
    await t.rejects(before.finish(blob), { code: 'VAULT_INCOMPLETE' })
    await t.rejects(before.getChunk(blob, 1), { code: 'VAULT_NOT_FOUND' })
    t.equal(await storedFile(place, blob).get(), undefined)
    await putAll(before, large)
    await putSmallBlob(before, small.chunks[0]!)
    t.strictSame(filesBelow(join(place.directory, 'partial')), [])
    await before.stop()

    const store = await openVault(t, place)
    t.match(await store.stat(blob), { complete: true, size: large.ref.size, chunkCount: 3 })
    for (const [i, chunk] of large.chunks.entries())
      t.ok(Buffer.from(chunk).equals(await store.getChunk(blob, i)))
    t.strictSame(await store.getChunk(small.ref.blob, 0), small.chunks[0])
    t.same(await store.finish(blob), large.ref)
  })

  await test('a listing is in byte order and includes its start', async (t, place) => {
    const store = await openVault(t, place)
    const blobs = Array.from({ length: 8 }, () => makeBlob(0, 20))
    for (const each of blobs) await putSmallBlob(store, each.chunks[0]!)
    const names = blobs.map(({ ref }) => toHex(ref.blob)).sort()
    t.strictSame(await listed(store), names)
    t.strictSame(await listed(store, Buffer.from(names[3]!, 'hex')), names.slice(3))
  })

  await test('damage is never served, and is repaired', async (t, place) => {
    const store = await openVault(t, place)
    await putAll(store, large)
    const file = storedFile(place, blob)
    const intact = Buffer.from((await file.get())!)
    await file.flip(BLOB_LIMITS.chunkBytes + 5)
    await t.rejects(store.getChunk(blob, 1), { code: 'VAULT_DAMAGED', details: { index: 1 } })
    t.equal(await store.has(blob), false)
    await t.rejects(store.repairChunk(blob, 1, large.chunks[0]!), { code: 'VAULT_CHUNK_REFUSED' })
    await store.repairChunk(blob, 1, large.chunks[1]!)
    t.ok(intact.equals((await file.get())!))

    const cases = [
      [intact.subarray(0, BLOB_LIMITS.chunkBytes + 9), [1, 2]],
      [Buffer.concat([intact, Buffer.alloc(99)]), []],
      [Buffer.alloc(0), [0, 1, 2]],
    ] as const
    for (const [bytes, lost] of cases) {
      await file.put(bytes)
      t.strictSame(await store.verify(blob), [-1], `a file of ${bytes.length} bytes`)
      await store.repairHashes(large.ref, large.hashes)
      t.strictSame(await store.verify(blob), lost)
      for (const i of lost) await store.repairChunk(blob, i, large.chunks[i]!)
      t.ok(intact.equals((await file.get())!))
    }
    t.equal(await store.has(blob), true)
  })

  await test('the file of another blob is damage; a removed file is absent', async (t, place) => {
    const store = await openVault(t, place)
    await putAll(store, small)
    await storedFile(place, blob).put((await storedFile(place, small.ref.blob).get())!)
    await t.rejects(store.getChunk(blob, 0), { code: 'VAULT_DAMAGED' })
    await storedFile(place, small.ref.blob).remove()
    await t.rejects(store.getChunk(small.ref.blob, 0), { code: 'VAULT_NOT_FOUND' })
    await t.rejects(store.renew(small.ref.blob), { code: 'VAULT_NOT_FOUND' })
    t.equal(await store.stat(small.ref.blob), undefined)
  })

  await test('the quota counts blobs of earlier runs; deletion frees them', async (t, place) => {
    const before = await openVault(t, place)
    await putAll(before, small)
    await before.stop()
    const store = await openVault(t, place, { quotaBytes: 600n })
    await store.counted
    t.equal(await store.room(), 600n - blobFileBytes(small.ref.size))
    const next = makeBlob(0, 300).chunks[0]!
    await t.rejects(putSmallBlob(store, next), { code: 'VAULT_QUOTA' })
    t.equal(await store.delete(small.ref.blob), true)
    t.equal(await store.delete(small.ref.blob), false)
    t.equal(await storedFile(place, small.ref.blob).get(), undefined)
    t.equal(store.usedBytes, 0n)
    await putSmallBlob(store, next)
  })

  await test('a renewal protects an old blob, also over a restart', async (t, place) => {
    const clock = createClock()
    const before = await openVault(t, place, {}, clock)
    for (const each of [small, large]) await putAll(before, each)
    t.equal(await before.deleteOlder(blob, clock.nowMs() - HOUR_MS), false)
    clock.advance(30 * HOUR_MS)
    await before.renew(blob)
    await before.stop()
    const store = await openVault(t, place, {}, clock)
    t.equal(await store.deleteOlder(blob, clock.nowMs() - 24 * HOUR_MS), false)
    t.equal(await store.deleteOlder(small.ref.blob, clock.nowMs() - 24 * HOUR_MS), true)
    t.equal(await store.deleteOlder(blob, clock.nowMs() + HOUR_MS), true)
    t.strictSame(await listed(store), [])
  })
}
