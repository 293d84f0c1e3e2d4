import t from 'tap'
import { mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { open } from 'node:fs/promises'
import type { FileHandle } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { BLOB_LIMITS } from '../../../privacy/blob.ts'
import { createCluster } from '../cluster.ts'
import type { Vault } from '../cluster.ts'
import { filesBelow, makeBlob, putAll, random } from '../fixtures.ts'

const large = makeBlob(2, 100)
const small = makeBlob(0, 60)
const record = random.bytes(32)

const pathOf = (directory: string, blob: Uint8Array) => filesBelow(directory).find((name) => basename(name) === toHex(blob))!

function damage(directory: string, blob: Uint8Array, ...positions: number[]): void {
  const path = pathOf(directory, blob)
  const content = readFileSync(path)
  for (const at of positions) content[at]! ^= 0xff
  writeFileSync(path, content)
}

t.test('damaged chunks and hash lists are fetched from another member; what nobody has is named', async (t) => {
  const cluster = await createCluster(t.testdir({}), 3)
  t.teardown(() => cluster.stop())
  const [first] = cluster.vaults
  for (const blob of [large, small]) await putAll(first!.store, blob)
  await first!.replicator.replicate(record, 1, [large.ref])
  t.same(await first!.repair.scrub(), { blobs: 2, repaired: [], unrepaired: [] })

  damage(first!.directory, large.ref.blob, 5, BLOB_LIMITS.chunkBytes + 5, Number(large.ref.size) + 1)
  damage(first!.directory, small.ref.blob, 5)
  cluster.down.add(2)
  const report = await first!.repair.scrub()
  t.same(report.repaired.map(({ blob, index }) => [toHex(blob), index]), [-1, 0, 1].map((index) => [toHex(large.ref.blob), index]))
  t.match(report.unrepaired, [{ blob: small.ref.blob, index: 0, reason: 'VAULT_UNREPAIRED' }])
  t.same(await first!.store.verify(large.ref.blob), [])
  t.equal(await first!.store.has(large.ref.blob), true)
  await t.rejects(first!.store.getChunk(small.ref.blob, 0), { code: 'VAULT_DAMAGED' }, 'still never served')

  damage(first!.directory, large.ref.blob, 5)
  t.ok(Buffer.from(large.chunks[0]!).equals(await first!.reader.chunk(large.ref.blob, 0)), 'a reader gets the sound copy of another member')
})

t.test('a scrub in slices reads every blob once', async (t) => {
  const cluster = await createCluster(t.testdir({}), 1)
  t.teardown(() => cluster.stop())
  const [{ store, directory, repair }] = cluster.vaults as [Vault]
  const blobs = Array.from({ length: 12 }, (_, i) => makeBlob(0, 50 + i))
  for (const blob of blobs) {
    await putAll(store, blob)
    damage(directory, blob.ref.blob, 0)
  }
  const ids = blobs.map(({ ref }) => toHex(ref.blob)).sort()
  const first = await repair.scrub(undefined, undefined, undefined, 8)
  const second = await repair.scrub(undefined, undefined, first.next, 8)
  t.same([first.next, second.next], [fromHex(ids[8]!), undefined])
  t.same([first, second].map(({ unrepaired }) => unrepaired.map(({ blob }) => toHex(blob)).sort()), [ids.slice(0, 8), ids.slice(8)])
})

t.test('a copy that was damaged signs no receipt', async (t) => {
  const cluster = await createCluster(t.testdir({}), 2)
  t.teardown(() => cluster.stop())
  const [first, second] = cluster.vaults
  await putAll(first!.store, large)
  await first!.replicator.replicate(record, 1, [large.ref])
  damage(second!.directory, large.ref.blob, 9)
  t.same(await second!.store.verify(large.ref.blob), [0])
  await t.rejects(first!.replicator.replicate(record, 2, [large.ref]), { code: 'VAULT_TOO_FEW_COPIES', details: { failures: { 2: 'VAULT_DAMAGED' } } })
  t.equal((await second!.repair.scrub()).repaired.length, 1)
  t.equal((await first!.replicator.replicate(record, 2, [large.ref])).length, 2)
})

/** Bad sectors: as with a real disk the page around each can neither be read nor written in part. Returns how to end it. */
async function failPages(pages: readonly { readonly path: string; readonly at: number }[]): Promise<() => Promise<void>> {
  const bad = pages.map(({ path, at }) => ({ ino: statSync(path).ino, start: at - at % 4096 }))
  // Held open, so that no later file gets the number of one of these.
  const held = await Promise.all(pages.map(({ path }) => open(path)))
  const handles = Object.getPrototypeOf(held[0]) as Record<'read' | 'write', (...args: unknown[]) => Promise<unknown>>
  const { read, write } = handles
  const failing = (original: typeof read) => async function (this: FileHandle, ...args: unknown[]) {
    const [, , length, position] = args as [unknown, unknown, number, number]
    const { ino } = await this.stat()
    if (bad.some((page) => page.ino === ino && position < page.start + 4096 && position + length > page.start)) throw Object.assign(new Error('EIO: i/o error'), { code: 'EIO' })
    return original.apply(this, args)
  }
  Object.assign(handles, { read: failing(read), write: failing(write) })
  return async () => {
    Object.assign(handles, { read, write })
    for (const file of held) await file.close()
  }
}

t.test('what the disk cannot read comes from another member, is mended at another place, and keeps no other blob from being read back', async (t) => {
  const cluster = await createCluster(t.testdir({}), 3)
  t.teardown(() => cluster.stop())
  const [first] = cluster.vaults
  for (const blob of [large, small]) await putAll(first!.store, blob)
  await first!.replicator.replicate(record, 1, [large.ref, small.ref])
  mkdirSync(join(first!.directory, 'vault', 'blobs', '00', '0'.repeat(64)), { recursive: true })
  const paths = [large, small].map(({ ref }) => pathOf(first!.directory, ref.blob))
  t.teardown(await failPages([{ path: paths[0]!, at: BLOB_LIMITS.chunkBytes }, { path: paths[1]!, at: 0 }]))

  t.ok(Buffer.from(large.chunks[0]!).equals(await first!.reader.chunk(large.ref.blob, 0)))
  const { repaired, unrepaired } = await first!.repair.scrub()
  const placesOf = ({ ref }: typeof large) => repaired.filter(({ blob }) => toHex(blob) === toHex(ref.blob)).map(({ index }) => index)
  t.same([placesOf(large), placesOf(small)], [[0, 1], [-1, 0]], 'the page that two chunks share, and the one with the hashes')
  t.match(unrepaired, [{ index: -1, reason: 'EISDIR' }], 'what is no file is named')
  for (const { ref } of [large, small]) t.same(await first!.store.verify(ref.blob), [])
  t.same(filesBelow(join(first!.directory, 'vault', 'partial')), [])
})
