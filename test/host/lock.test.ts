import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import t from 'tap'
import { takeLock } from '../../host/lock.ts'
import { testDirectory } from '../helpers/directory.ts'

const HOLDER = `
  const { takeLock } = await import(${JSON.stringify(new URL('../../host/lock.ts', import.meta.url).href)})
  await takeLock(process.argv[1])
  process.stdout.write('held')
  setInterval(() => {}, 1000)
`

t.test('a second process is refused with the pid of the first, and gets the lock once the first was killed', async (t) => {
  const path = `${testDirectory(t)}/lock`
  const holder = spawn(process.execPath, ['--input-type=module', '-e', HOLDER, path], { stdio: ['ignore', 'pipe', 'inherit'] })
  t.teardown(() => holder.kill('SIGKILL'))
  await once(holder.stdout, 'data')
  await t.rejects(takeLock(path), { code: 'LEDGER_LOCKED', details: { pid: holder.pid } })
  holder.kill('SIGKILL')
  await once(holder, 'exit')
  const release = await takeLock(path)
  await t.rejects(takeLock(path), { code: 'LEDGER_LOCKED', details: { pid: process.pid } }, 'also within one process')
  await release()
  await release()
  await (await takeLock(path))()
})

t.test('a lock file into which something else was written is named, and left as it is', async (t) => {
  const path = `${testDirectory(t)}/lock`
  writeFileSync(path, 'x'.repeat(4096))
  await t.rejects(takeLock(path), { code: 'LEDGER_LOCK_FAILED', details: { path, reason: /not a database/ } })
  t.equal(readFileSync(path, 'utf8').length, 4096)
})

t.test('a directory that cannot be written is told as such, not as locked', async (t) => {
  await t.rejects(takeLock(`${testDirectory(t)}/none/lock`), { code: 'LEDGER_LOCK_FAILED' })
})

t.test('a lock whose holder cannot be noted is refused by name, and not kept', async (t) => {
  const path = `${testDirectory(t)}/lock`
  mkdirSync(`${path}.pid`)
  await t.rejects(takeLock(path), { code: 'LEDGER_LOCK_FAILED', details: { path: `${path}.pid` } })
  rmdirSync(`${path}.pid`)
  await (await takeLock(path))()
})
