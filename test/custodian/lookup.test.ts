// A lookup agrees with its files after failed writes, restarts, restores and interrupted builds.
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { IndexedFiles } from '../../custodian/lookup/indexed-files.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { testDirectory } from '../helpers/directory.ts'

const KEY = new Uint8Array(32).fill(7)
const bytes = (text) => new TextEncoder().encode(text)
const text = (value) => new TextDecoder().decode(value)
const idsOf = async (rows) => (await Array.fromAsync(rows, ({ id }) => text(id))).sort()

async function open(directory, { signal, onIndexed } = {}) {
  const describe = (value) => {
    onIndexed?.()
    return { terms: [text(value)], note: text(value) }
  }
  const store = new IndexedFiles({ directory, signal }, { name: 'store', describe }, KEY)
  await store.start()
  return store
}

/** Writes as a release without lookups does. */
async function writeReleased(directory, ids) {
  const files = new EncryptedFiles({ directory: join(directory, 'store') }, KEY)
  await files.start()
  await Promise.all(ids.map((id) => files.put(bytes(id), bytes('Reyes'))))
}

t.test('it finds what the files hold, wherever a change was cut off', async (t) => {
  const directory = testDirectory(t)
  let store = await open(directory)
  let fault = 'none'
  for (const method of ['put', 'delete']) {
    const real = EncryptedFiles.prototype[method]
    t.capture(EncryptedFiles.prototype, method, async function (...args) {
      if (fault !== 'before') await real.apply(this, args)
      if (fault !== 'none') throw Object.assign(new Error('full'), { code: 'ENOSPC' })
    })
  }
  const step = fc.tuple(
    fc.constantFrom(...'abc'),
    fc.constantFrom('x', 'y', null),
    fc.constantFrom('none', 'before', 'after'),
    fc.nat(3),
  )
  const model = new Map()
  const found = []
  const expected = []
  for (const [id, value, failing, dice] of await fc.sample(step, { seed: 45, numRuns: 80 })) {
    fault = failing
    await Promise.allSettled([value ? store.put(bytes(id), bytes(value)) : store.delete(bytes(id))])
    if (fault !== 'before') model.set(id, value)
    if (dice === 0) store.stop()
    if (dice === 0) store = await open(directory)
    if (dice === 1) await store.purge()
    found.push(await idsOf(store.find(['x'])))
    expected.push([...'abc'].filter((each) => model.get(each) === 'x'))
  }
  t.same(found, expected)
})

t.test('a build resumes, takes writes meanwhile, and gives no short answer', async (t) => {
  const directory = testDirectory(t)
  const stop = new AbortController()
  const ids = Array.from({ length: 300 }, (_, i) => `p${i}`).sort()
  await writeReleased(directory, ids)
  let indexed = 0
  const onIndexed = () => ++indexed === 150 && stop.abort()
  const first = await open(directory, { signal: stop.signal, onIndexed })
  await t.rejects(idsOf(first.find(['Reyes'])), { code: 'CUSTODIAN_CATCHING_UP' })
  first.stop()

  const second = await open(directory, { onIndexed })
  const { entries } = EncryptedFiles.prototype
  const deleted = []
  t.capture(EncryptedFiles.prototype, 'entries', async function* (...args) {
    for await (const entry of entries.apply(this, args)) {
      if (deleted.length < 3 && deleted.push(text(entry.id))) await second.delete(entry.id)
      yield entry
    }
  })
  const found = await idsOf(second.find(['Reyes']))
  t.same(
    found,
    ids.filter((id) => !deleted.includes(id)),
  )
  t.same([indexed, await idsOf(second.flagged())], [297, found])
})

t.test('it is rebuilt after an older release has run, and in a copy', async (t) => {
  const root = testDirectory(t)
  const directory = join(root, 'live')
  const copy = join(root, 'copy')
  const store = await open(directory)
  store.stop()
  await writeReleased(directory, ['a'])
  await store.start()
  t.same(await idsOf(store.find(['Reyes'])), ['a'])
  const save = (name) =>
    cpSync(join(directory, name), join(copy, name), { recursive: true, preserveTimestamps: true })
  save('lookups')
  await store.put(bytes('b'), bytes('Reyes'))
  save('store')
  t.same(await idsOf((await open(copy)).find(['Reyes'])), ['a', 'b'])
})

t.test('a file that a build cannot open fails searches until it is gone', async (t) => {
  const directory = testDirectory(t)
  await writeReleased(directory, ['a', 'b'])
  const files = join(directory, 'store', 'files')
  const path = join(
    files,
    readdirSync(files, { recursive: true }).find((name) => name.length > 2),
  )
  writeFileSync(path, 'damaged')
  const store = await open(directory)
  const errors = []
  const rest = await idsOf(store.find(['Reyes'], (error) => errors.push(error)))
  t.same([rest.length, errors.length], [1, 1])
  await t.rejects(idsOf(store.find(['Reyes'])), { code: 'KEY_STORE_DAMAGED' })
  rmSync(path)
  t.same(await idsOf(store.find(['Reyes'])), rest)
})

t.test('no name is on disk, and after a purge even a copy of its row does not open', async (t) => {
  const directory = testDirectory(t)
  const store = await open(directory)
  const path = join(directory, 'lookups', 'store.db')
  await store.put(bytes('account'), bytes('Reyes'))
  store.stop()
  const before = readFileSync(path)
  t.notMatch(before.toString('latin1'), /Reyes|account/)
  await store.start()
  await store.delete(bytes('account'))
  await store.purge()
  store.stop()
  writeFileSync(path, before)
  await store.start()
  await t.rejects(idsOf(store.find(['Reyes'])), /damaged/)
  store.stop()
  t.same(await idsOf((await open(directory)).find(['Reyes'])), [], 'a restart rebuilds it')
})

t.test('a flag that is raised during its check stays, and a round resumes', async (t) => {
  const store = await open(testDirectory(t))
  for (const id of [...'abc'].map(bytes)) {
    await store.put(id, id)
    await store.unflagIf(id, () => store.flag(bytes('c')).then(() => true))
  }
  t.same(await idsOf(store.flagged()), ['c'])
  store.flagNext(1)
  store.stop()
  await store.start()
  store.flagNext(1)
  t.same(await idsOf(store.flagged()), [...'abc'])
})
