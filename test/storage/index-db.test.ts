import { readFileSync, readdirSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { IndexDb } from '../../storage/index-db.ts'
import { testDirectory } from '../helpers/directory.ts'

const LAYOUT = { version: 1, schema: 'CREATE TABLE words (word TEXT)' }
const wordsOf = (index) => index.all('SELECT word FROM words').map(({ word }) => word)

function filled(path) {
  const index = IndexDb.open(path, LAYOUT)
  index.run('INSERT INTO words VALUES (?)', 'kestrel')
  return index
}

t.test('keeps whole transactions, until the version changes', async (t) => {
  const path = join(testDirectory(t), 'folder', 'index')
  const index = filled(path)
  const halfDone = () => {
    index.transaction(() => index.run('DELETE FROM words'))
    throw new Error('stopped')
  }
  t.throws(() => index.transaction(halfDone), /stopped/)
  index.close()
  t.equal(statSync(path).mode & 0o777, 0o600)
  const again = IndexDb.open(path, LAYOUT)
  t.same(wordsOf(again), ['kestrel'])
  again.close()
  t.same(wordsOf(IndexDb.open(path, { ...LAYOUT, version: 2 })), [])
})

t.test('a damaged file is emptied', async (t) => {
  const path = join(testDirectory(t), 'index')
  writeFileSync(path, 'no database '.repeat(500))
  filled(path).close()
  writeFileSync(path, readFileSync(path).fill(0xff, 4096))
  const damaged = IndexDb.open(path, LAYOUT)
  t.throws(() => wordsOf(damaged), { code: 'VAULT_IO', message: /restart/ })
  damaged.close()
  t.same(wordsOf(IndexDb.open(path, LAYOUT)), [])
})

t.test('after a sync, no file has a deleted row', async (t) => {
  const folder = testDirectory(t)
  const holders = () =>
    readdirSync(folder).filter((name) => readFileSync(join(folder, name)).includes('kestrel'))
  const index = filled(join(folder, 'index'))
  index.run('DELETE FROM words')
  t.not(holders().length, 0)
  index.sync()
  t.same(holders(), [])
})

t.test('a full disk has its own code', async (t) => {
  const index = filled(':memory:')
  index.get('PRAGMA max_page_count = 2')
  t.throws(() => index.run('INSERT INTO words VALUES (?)', 'x'.repeat(50_000)), {
    code: 'VAULT_DISK_FULL',
  })
})
