import t from 'tap'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { toHex } from '../../primitives/bytes.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { KeyStore } from '../../custodian/keys/key-store.ts'
import type { KeptVersion } from '../../custodian/keys/key-store.ts'
import { filesBelow, filesWith, random } from '../vault/fixtures.ts'

const masterKey = random.bytes(32)
const [subject, record] = [random.bytes(32), random.bytes(32)]
const [first, second] = [1, 2].map((version) => ({ subject, record, version })) as [KeptVersion, KeptVersion]
const makeEntry = (section: number) => ({ section, commitment: random.bytes(32), key: { key: random.bytes(32), salt: random.bytes(32), plaintextDigest: random.bytes(32) }, changedMs: section === 0 ? 5n : null })
const keys = [0, 1, 2].map(makeEntry)
const commitments = keys.map(({ commitment }) => [commitment])

async function openStore(directory: string, key = masterKey): Promise<KeyStore> {
  const store = new KeyStore(new EncryptedFiles({ directory }, key))
  await store.start()
  return store
}
const keyFiles = (directory: string) => filesBelow(join(directory, 'files'))

t.test('another master key is refused at the door', async (t) => {
  const directory = t.testdir({})
  await openStore(directory)
  await t.rejects(openStore(directory, random.bytes(32)), { code: 'KEY_STORE_WRONG_KEY' })
  t.throws(() => new EncryptedFiles({ directory }, random.bytes(16)), { code: 'KEY_STORE_WRONG_KEY' })
})

t.test('no key takes another\'s place, whichever attempt to register the version it is from; an unknown one is not found', async (t) => {
  const store = await openStore(t.testdir({}))
  await store.put(first, keys)
  await store.put(first, keys)
  const again = makeEntry(1)
  await store.put(first, [again])
  await t.rejects(store.get(second, 0), { code: 'KEY_STORE_NOT_FOUND', details: { record: toHex(record), version: 2 } })
  await t.rejects(store.get({ ...first, record: random.bytes(32) }, 0), { code: 'KEY_STORE_NOT_FOUND' })
  t.same([await store.get(first, 0), await store.get(first, 1)], [[keys[0]!], [keys[1]!, again]])
  await t.rejects(store.put(first, Array.from({ length: 1_021 }, () => makeEntry(1))), { code: 'KEY_STORE_CONFLICT' })
})

t.test('failed attempts without end keep nobody from the next one, and take no key of a version that is registered', async (t) => {
  const store = await openStore(t.testdir({}))
  const attempts = Array.from({ length: 513 }, () => [0, 1].map(makeEntry))
  await store.put(first, attempts.slice(0, 512).flat())
  await t.rejects(store.put(first, attempts[512]!, () => Promise.resolve(true)), { code: 'KEY_STORE_CONFLICT' })
  t.equal((await store.get(first, 1)).length, 512)
  await store.put(first, attempts[512]!, () => Promise.resolve(false))
  t.same(await store.get(first, 1), attempts.slice(256).map((attempt) => attempt[1]!), 'the newer half, and the new one')
})

t.test('keys of one patient are not given, nor added to, as another\'s', async (t) => {
  const store = await openStore(t.testdir({}))
  await store.put(first, keys.slice(0, 1))
  const stranger = { ...first, subject: random.bytes(32) }
  await t.rejects(store.get(stranger, 0), { code: 'KEY_STORE_OTHER_SUBJECT', details: { record: toHex(record), section: 0 } })
  await t.rejects(store.put(stranger, keys), { code: 'KEY_STORE_CONFLICT' })
  t.same(await Promise.all(commitments.map((each) => store.find(record, 1, each))), [keys[0], undefined, undefined])
})

t.test('every flipped byte of a key file is found', async (t) => {
  const directory = t.testdir({})
  const store = await openStore(directory)
  await store.put(first, keys.slice(0, 1))
  const path = keyFiles(directory)[0]!
  const good = readFileSync(path)
  for (let at = 0; at < good.length; at++) {
    writeFileSync(path, good.map((byte, i) => (i === at ? byte ^ 1 : byte)))
    await t.rejects(store.get(first, 0), { code: 'KEY_STORE_DAMAGED' }, `byte ${at}`)
  }
  for (const length of [0, 20, 40, good.length - 1]) {
    writeFileSync(path, good.subarray(0, length))
    await t.rejects(store.get(first, 0), { code: 'KEY_STORE_DAMAGED' }, `${length} bytes`)
  }
})

t.test('a key file put in the place of another does not open', async (t) => {
  const directory = t.testdir({})
  const store = await openStore(directory)
  await store.put(first, keys)
  const path = keyFiles(directory)[0]!
  await store.put(second, keys)
  renameSync(path, keyFiles(directory).find((other) => other !== path)!)
  await t.rejects(store.get(second, 0), { code: 'KEY_STORE_DAMAGED' })
})

t.test('deleting a section leaves the others; deleting a version leaves nothing; neither comes back after a restart', async (t) => {
  const directory = t.testdir({})
  const store = await openStore(directory)
  await store.put(first, keys)
  t.equal(await store.delete(record, 1, 7), false)
  t.equal(await store.delete(record, 1, 1), true)
  t.same(await Promise.all(commitments.map((each) => store.find(record, 1, each))), [keys[0], undefined, keys[2]])
  await t.rejects(store.get(first, 1), { code: 'KEY_STORE_NOT_FOUND' })
  t.equal(await store.delete(record, 1), true)
  t.equal(await store.delete(record, 1), false)
  t.same(keyFiles(directory), [])
  t.equal(await (await openStore(directory)).find(record, 1, commitments.flat()), undefined)
})

t.test('a destruction that a crash interrupted is finished at the next start', async (t) => {
  const directory = t.testdir({})
  const store = await openStore(directory)
  await store.put(first, keys)
  mkdirSync(join(directory, 'shred'), { recursive: true })
  renameSync(keyFiles(directory)[0]!, join(directory, 'shred', 'doomed'))
  await openStore(directory)
  t.same(filesBelow(directory).map((path) => path.slice(directory.length + 1)), ['check'])
})

t.test('neither keys nor record ids are readable on disk', async (t) => {
  const directory = t.testdir({})
  const files = new EncryptedFiles({ directory }, masterKey)
  await files.start()
  await files.put(Buffer.from('relation of canary-patient'), Buffer.from('canary-tag-key-bytes'))
  await new KeyStore(files).put(first, keys)
  writeFileSync(join(directory, 'planted'), 'xx canary-planted xx')
  t.equal(filesWith(directory, 'canary-planted').length, 1, 'the search finds a planted canary')
  for (const canary of ['canary-patient', 'canary-tag-key-bytes']) t.same(filesWith(directory, canary), [])
  for (const path of filesBelow(directory)) {
    t.notOk(path.includes(toHex(record)), 'no record id in a name')
    t.notOk(readFileSync(path).includes(Buffer.from(keys[0]!.key.key)), 'no key in a file')
  }
  const found = []
  for await (const { id } of files.entries()) found.push(Buffer.from(id).toString())
  t.ok(found.includes('relation of canary-patient'), 'who holds the master key can list')
})

t.test('every key reported as kept before a kill -9 is there afterwards', async (t) => {
  const directory = t.testdir({})
  const script = `
    import { EncryptedFiles } from ${JSON.stringify(new URL('../../storage/encrypted-files.ts', import.meta.url).href)}
    const files = new EncryptedFiles({ directory: ${JSON.stringify(directory)} }, new Uint8Array(32).fill(5))
    await files.start()
    for (let i = 0; ; i++) {
      await files.put(Uint8Array.of(i >> 8, i), new Uint8Array(100).fill(i))
      process.stdout.write(i + '\\n')
    }`
  const child = spawn(process.execPath, ['--input-type=module-typescript', '-e', script], { stdio: ['ignore', 'pipe', 'inherit'] })
  let printed = ''
  child.stdout.setEncoding('utf8').on('data', (text: string) => {
    printed += text
    if (printed.split('\n').length > 60) child.kill('SIGKILL')
  })
  await once(child, 'close')
  const acknowledged = printed.split('\n').slice(0, -1).map(Number)
  t.ok(acknowledged.length >= 60)
  const files = new EncryptedFiles({ directory }, new Uint8Array(32).fill(5))
  await files.start()
  for (const i of acknowledged) t.equal((await files.get(Uint8Array.of(i >> 8, i)))?.[0], i)
  t.same(filesBelow(join(directory, 'temporary')), [], 'no half-written file is left')
})
