// The versions of stored values: old ones are migrated, and newer ones are left alone.
import fs, { readdir, writeFile } from 'node:fs/promises'
import { syncBuiltinESMExports } from 'node:module'
import { join } from 'node:path'
import t from 'tap'
import { Store } from '../../gateway/core/store.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { sha256 } from '../../primitives/hash.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'

const KEY = new Uint8Array(32)
const TOO_NEW = { code: 'GATEWAY_STORE_TOO_NEW', details: { version: 2, known: 1 } }
const MIGRATIONS = [(name) => ({ name }), ({ name }) => ({ names: [name] })]
/** Some look like a value with a version. */
const SHAPES = [null, 0, false, '', 'v2\n["a",1]', [], ['a', 1, 2], { version: 9, value: 1 }]

const open = (directory, version = 1, valueBytesMax) =>
  Store.open({ directory, valueBytesMax, migrations: MIGRATIONS.slice(0, version - 1) }, KEY)

/** Reads and writes as release 0.2.0 does. */
async function released(directory, valueBytesMax) {
  const files = new EncryptedFiles({ directory, valueBytesMax }, KEY)
  await files.start()
  const idOf = (key) => sha256(utf8Bytes(key))
  return {
    put: (key, value) => files.put(idOf(key), utf8Bytes(JSON.stringify([key, value]))),
    get: async (key) => JSON.parse(new TextDecoder().decode(await files.get(idOf(key))))[1],
  }
}

t.test('version 1 is the format of release 0.2.0, in both directions', async (t) => {
  const directory = t.testdir()
  const old = await released(directory)
  const store = await open(directory)
  for (const value of SHAPES) {
    await old.put('v2\n', value)
    t.strictSame(await store.get('v2\n'), value)
    await store.put('new', value)
    t.strictSame(await old.get('new'), value)
  }
  await (await open(directory, 2)).put('new', { name: 'ana' })
  await t.rejects(old.get('new'), SyntaxError, 'that release cannot misread a later version')
})

t.test(
  'a value goes through the migrations that it lacks, and reading writes nothing',
  async (t) => {
    const directory = t.testdir()
    await (await open(directory, 1)).put('a', 'ana')
    await (await open(directory, 2)).put('b', { name: 'ben' })
    const store = await open(directory, 3)
    await store.put('c', { names: ['cy'] })
    t.strictSame(await store.get('a'), { names: ['ana'] })
    t.strictSame(Object.fromEntries(await Array.fromAsync(store.entries())), {
      a: { names: ['ana'] },
      b: { names: ['ben'] },
      c: { names: ['cy'] },
    })
    t.equal(await (await open(directory, 1)).get('a'), 'ana')
  },
)

t.test('a newer value is not read, overwritten or swept, whatever its size', async (t) => {
  const directory = t.testdir()
  const newer = await open(directory, 2)
  const value = { name: 'x'.repeat(1000) }
  await newer.put('new', value)
  const store = await open(directory, 1, 100)
  for (const key of 'abcdefgh') await store.put(key, 'old')
  await t.rejects(store.get('new'), TOO_NEW)
  await t.rejects(store.put('new', 'old'), TOO_NEW)
  await t.rejects(store.delete('new'), TOO_NEW)
  const sweep = async () => {
    for await (const [key] of store.entries()) await store.delete(key)
  }
  await t.rejects(sweep(), TOO_NEW)
  t.strictSame(await Array.fromAsync(newer.entries()), [['new', value]], 'all others are swept')
})

t.test('the size limit is that of release 0.2.0 in every version', async (t) => {
  const directory = t.testdir()
  const fits = 'é'.repeat(46)
  for (const store of [
    await released(directory, 100),
    await open(directory, 1, 100),
    await open(directory, 2, 100),
  ]) {
    await store.put('k', fits)
    await t.rejects(store.put('k', `${fits}x`), { code: 'CODEC_VALUE_INVALID' })
    t.equal(await store.get('k'), fits)
  }
})

t.test('calls on one key take effect in their order', async (t) => {
  const store = await open(t.testdir())
  const calls = [store.put('k', 1), store.get('k'), store.delete('k'), store.get('k')]
  t.strictSame(await Promise.all(calls), [undefined, 1, undefined, undefined])
})

t.test('a damaged value can still be deleted', async (t) => {
  const directory = t.testdir()
  const store = await open(directory)
  await store.put('k', 1)
  const found = await readdir(join(directory, 'files'), { recursive: true, withFileTypes: true })
  const file = found.find((each) => each.isFile())
  await writeFile(join(file.parentPath, file.name), 'damaged')
  await t.rejects(store.get('k'), { code: 'KEY_STORE_DAMAGED' })
  await store.delete('k')
  t.equal(await store.get('k'), undefined)
})

t.test('a bad sector stops no write or deletion, but a passing fault does', async (t) => {
  const store = await open(t.testdir())
  const { readFile } = fs
  async function whileReadsFail(code, work) {
    fs.readFile = () => Promise.reject(Object.assign(new Error('read failed'), { code }))
    syncBuiltinESMExports()
    try {
      await work()
    } finally {
      fs.readFile = readFile
      syncBuiltinESMExports()
    }
  }
  await store.put('k', 1)
  await whileReadsFail('EMFILE', () => t.rejects(store.delete('k'), { code: 'VAULT_IO' }))
  await whileReadsFail('EIO', () => store.put('k', 2))
  t.equal(await store.get('k'), 2)
  await whileReadsFail('EIO', () => store.delete('k'))
  t.equal(await store.get('k'), undefined)
})
