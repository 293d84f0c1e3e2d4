// The stores that use an object log, beside the files that earlier releases wrote.
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { blobItems } from '../../node/backup/blob-source.ts'
import { checkVault, openVault } from '../../node/verify/vault.ts'
import { toHex } from '../../primitives/bytes.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { putSmallBlob } from '../../vault/blobs/put-small-blob.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { Mailbox } from '../../vault/mailbox/mailbox.ts'
import { MAILBOX_DEFAULTS } from '../../vault/options.ts'
import { testDirectory } from '../helpers/directory.ts'
import { listed } from './driver-cases.ts'
import {
  createClock,
  createStore,
  filesBelow,
  filesWith,
  makeBlob,
  putAll,
  random,
} from './fixtures.ts'
import { flipByte, objectsIn } from './object-files.ts'

const holds = (folder, bytes) =>
  filesBelow(folder).some((path) => readFileSync(path).includes(bytes))

t.test('secrets are replaced and destroyed in a file, in the log, and in both', async (t) => {
  const directory = testDirectory(t)
  const key = random.bytes(32)
  const [earlier, store] = [false, true].map(
    (appended) => new EncryptedFiles({ directory, appended }, key),
  )
  const ids = [1, 2, 3].map((n) => Uint8Array.of(n))
  await store.start()
  for (const id of ids.slice(1)) await store.put(id, Buffer.from('log'))
  for (const id of ids.slice(0, 2)) await earlier.put(id, Buffer.from('file'))
  const values = async () =>
    (
      await Array.fromAsync(store.entries(), ({ id, value }) => `${id} ${Buffer.from(value)}`)
    ).sort()
  t.same(await values(), ['1 file', '2 file', '3 log'])
  for (const [change, copies, left] of [
    [(id) => store.put(id, Buffer.from('new')), 4, ['1 new', '2 new', '3 new']],
    [async (id) => t.equal(await store.delete(id), true), 3, []],
  ]) {
    const stored = filesBelow(join(directory, 'files')).map((path) => readFileSync(path))
    stored.push(...(await objectsIn(directory)).map(({ value }) => value))
    const found = () => stored.filter((bytes) => holds(directory, bytes.subarray(0, 16))).length
    t.equal(found(), copies)
    for (const id of ids) await change(id)
    t.same([found(), await values()], [0, left])
  }
})

t.test('details in a file of release 0.2.0 are served and deleted', async (t) => {
  const directory = testDirectory(t)
  const address = { request: new Uint8Array(32), section: 0, kind: 'details' }
  mkdirSync(join(directory, 'kept/000'), { recursive: true })
  writeFileSync(
    join(directory, `kept/000/${toHex(address.request)}.0.details`),
    'haZvcmlnaW4CpnNlYWxlZMQGY2FuYXJ5pXN0YXRlpWVudHJ5qHN0b3JlZEF00wAAAAAAAAABpXVudGlswOFrziDEdt82+t3gLiXCFt/CtHp+r1ZuiqtdFc4RO6Fd',
    'base64',
  )
  const mailbox = new Mailbox(
    { ...MAILBOX_DEFAULTS, directory },
    { clock: createClock(), logger: silentLogger },
  )
  await mailbox.start()
  t.teardown(() => mailbox.stop())
  const [entry] = await mailbox.list(address.request)
  t.equal(Buffer.from(entry.sealed).toString(), 'canary')
  t.equal(await mailbox.delete(address), true)
  t.same(filesWith(directory, 'canary'), [])
  await t.rejects(mailbox.put(entry), { code: 'MAILBOX_DELETED' })

  await mailbox.put({ ...entry, section: 1 })
  const [tombstone] = filesBelow(join(directory, 'kept'))
  writeFileSync(tombstone.replace('.0.details', '.1.details'), readFileSync(tombstone))
  t.same(await mailbox.list(address.request), [])
  t.same(filesWith(directory, 'canary'), [], 'a deletion during a rollback reaches the log')
})

t.test('small blobs are listed, backed up, verified, repaired and erased like files', async (t) => {
  const dataDir = testDirectory(t)
  const clock = createClock()
  const directory = join(dataDir, 'vault')
  const first = await createStore(directory, {}, clock)
  const blobs = Array.from({ length: 12 }, () => makeBlob(0, 100))
  for (const each of blobs.slice(6)) await putAll(first, each)
  await Promise.all(blobs.map(({ chunks }) => putSmallBlob(first, chunks[0])))
  t.equal(filesBelow(directory).length, 6 + 1)
  const [{ ref, chunks, hashes }, other] = blobs
  await t.rejects(putSmallBlob(first, chunks[0], other.ref), { code: 'VAULT_INPUT_INVALID' })
  await t.rejects(putSmallBlob(first, new Uint8Array(3)), { code: 'VAULT_INPUT_INVALID' })
  clock.advance(1_000)
  await first.renew(ref.blob)
  await first.stop()

  const store = await createStore(directory, {}, clock)
  t.teardown(() => store.stop())
  t.equal(store.usedBytes, first.usedBytes)
  const names = blobs.map((each) => toHex(each.ref.blob)).sort()
  t.same(await listed(store), names)
  const items = await Array.fromAsync(blobItems({ directory }, () => t.fail('damaged')))
  t.same(
    items.filter(({ kind }) => kind === 'blob').map(({ value }) => toHex(value)),
    names,
  )

  const { path, at } = (await objectsIn(directory)).find(
    ({ key }) => toHex(key) === toHex(ref.blob),
  )
  for (const place of [0, 101]) flipByte(path, at + place)
  const findings = []
  const journal = { find: (finding) => findings.push(finding), progress() {} }
  const vault = await openVault(dataDir, undefined, journal)
  await checkVault(dataDir, vault, journal)
  t.same(
    [vault.count, vault.has(other.ref.blob), findings.map(({ file }) => file)],
    [12, true, [path]],
  )
  await store.repairHashes(ref, hashes)
  await t.rejects(store.getChunk(ref.blob, 0), { code: 'VAULT_DAMAGED' })
  await store.repairChunk(ref.blob, 0, chunks[0])
  t.same(await store.verify(ref.blob), [])

  t.equal(await store.deleteOlder(ref.blob, clock.nowMs()), false)
  t.equal(await store.deleteOlder(other.ref.blob, clock.nowMs()), true)
  t.equal(vault.has(other.ref.blob), false)
  t.ok(holds(directory, chunks[0].subarray(1)))
  await store.delete(ref.blob)
  t.notOk(holds(directory, chunks[0].subarray(1)))
})
