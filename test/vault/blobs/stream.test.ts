import t from 'tap'
import { spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { toHex } from '../../../primitives/bytes.ts'
import { BLOB_LIMITS } from '../../../privacy/blob.ts'
import { collectBytes, openSection } from '../../../privacy/decrypt-section.ts'
import { encryptSection } from '../../../privacy/encrypt-section.ts'
import { createSectionSecret } from '../../../privacy/section-format.ts'
import type { BlobStore } from '../../../vault/ports.ts'
import { putSection } from '../../../bench/put-section.ts'
import { createStore, filesBelow, filesWith, makeBlob, random } from '../fixtures.ts'

const MIB = 1024 * 1024
const place = { record: random.bytes(32), version: 1, section: 0 }

async function* repeated(piece: Uint8Array, times: number): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < times; i++) yield piece
}
async function* chunksOf(store: BlobStore, blob: Uint8Array, count: number): AsyncGenerator<Uint8Array> {
  for (let i = 0; i < count; i++) yield await store.getChunk(blob, i)
}

t.test('64 MiB go through encryption, vault and decryption in bounded memory', async (t) => {
  const store = await createStore(t.testdir({}))
  t.teardown(() => store.stop())
  const piece = new Uint8Array(randomBytes(MIB / 4))
  const before = process.memoryUsage.rss()
  let peak = before
  const stage = await store.stage()
  const encryption = encryptSection(place, createSectionSecret(random), repeated(piece, 256))
  for await (const chunk of encryption.chunks) {
    await stage.append(chunk)
    peak = Math.max(peak, process.memoryUsage.rss())
  }
  const sealed = encryption.result()
  t.same(await stage.finish(), { blob: sealed.blob, size: sealed.size }, 'writer and vault name the blob alike')
  const opened = await openSection(place, sealed, sealed.sectionKey, await store.chunkHashes(sealed.blob))
  let length = 0
  for await (const plain of opened.decrypt(chunksOf(store, sealed.blob, opened.chunkCount))) {
    length += plain.length
    peak = Math.max(peak, process.memoryUsage.rss())
  }
  t.equal(length, 64 * MIB)
  t.comment(`peak above start: ${Math.round((peak - before) / MIB)} MiB`)
  // Held whole it would be 128 MiB at least; what remains above a few chunks is garbage not yet collected (bench/vault.ts: the same at 512 MiB).
  t.ok(peak - before < 112 * MIB)
})

t.test('no plaintext, key or record id reaches the disk', async (t) => {
  const directory = t.testdir({})
  const store = await createStore(directory)
  t.teardown(() => store.stop())
  const canary = 'canary-Lovelace-1815-12-10'
  const section = await putSection(store, encryptSection(place, createSectionSecret(random), [Buffer.from(`${canary} `.repeat(50_000))]))
  const { blob, sectionKey } = section
  writeFileSync(join(directory, 'planted'), Buffer.from(`x ${canary} x`))
  t.equal(filesWith(directory, canary).length, 1, 'the search finds a planted canary')
  t.ok(filesBelow(directory).some((path) => path.endsWith(toHex(blob))))
  t.notOk(filesBelow(directory).some((path) => path.includes(toHex(place.record)) || path.includes(toHex(sectionKey.key))))
  const opened = await openSection(place, section, sectionKey, await store.chunkHashes(blob))
  t.equal(Buffer.from(await collectBytes(opened.decrypt(chunksOf(store, blob, opened.chunkCount)), 2 * MIB)).toString(), `${canary} `.repeat(50_000))
})

t.test('a source that fails in the middle leaves nothing in the vault', async (t) => {
  const directory = t.testdir({})
  const store = await createStore(directory)
  t.teardown(() => store.stop())
  async function* failing(): AsyncGenerator<Uint8Array> {
    yield new Uint8Array(2 * MIB)
    throw new Error('the scanner was unplugged')
  }
  await t.rejects(putSection(store, encryptSection(place, createSectionSecret(random), failing())), { message: 'the scanner was unplugged' })
  t.same(filesBelow(directory), [])
  t.equal(store.usedBytes, 0n)
})

t.test('a put killed with SIGKILL goes on where it was, and the blob is whole', async (t) => {
  const directory = t.testdir({})
  const blob = makeBlob(6, 1_000)
  writeFileSync(join(directory, 'content'), Buffer.concat(blob.chunks))
  const script = `
    import { readFileSync } from 'node:fs'
    import { silentLogger } from ${JSON.stringify(new URL('../../../primitives/ports.ts', import.meta.url).href)}
    import { LocalBlobStore } from ${JSON.stringify(new URL('../../../vault/blobs/local-store.ts', import.meta.url).href)}
    import { BLOB_STORE_DEFAULTS } from ${JSON.stringify(new URL('../../../vault/options.ts', import.meta.url).href)}
    const store = new LocalBlobStore({ ...BLOB_STORE_DEFAULTS, directory: ${JSON.stringify(join(directory, 'vault'))} }, { clock: { nowMs: () => Date.now() }, logger: silentLogger, freeBytes: async () => 2n ** 40n })
    await store.start()
    const content = new Uint8Array(readFileSync(${JSON.stringify(join(directory, 'content'))}))
    const blob = Uint8Array.from(Buffer.from('${toHex(blob.ref.blob)}', 'hex'))
    await store.begin({ blob, size: BigInt(content.length) })
    for (let i = 0; ; i = (i + 1) % 4) {
      await store.putChunk(blob, i, content.subarray(i * ${BLOB_LIMITS.chunkBytes}, (i + 1) * ${BLOB_LIMITS.chunkBytes}))
      process.stdout.write(i + '\\n')
    }`
  const child = spawn(process.execPath, ['--input-type=module-typescript', '-e', script], { stdio: ['ignore', 'pipe', 'inherit'] })
  child.stdout.setEncoding('utf8').on('data', (text: string) => { if (text.includes('3')) child.kill('SIGKILL') })
  await once(child, 'close')
  const store = await createStore(join(directory, 'vault'))
  t.teardown(() => store.stop())
  const { missing } = await store.begin(blob.ref)
  t.same(missing, [{ first: 4, last: 6 }], 'what was acknowledged is there')
  for (const index of [4, 5, 6]) await store.putChunk(blob.ref.blob, index, blob.chunks[index]!)
  t.same(await store.finish(blob.ref.blob), blob.ref)
  t.same(await store.verify(blob.ref.blob), [])
})
