import { closeSync, mkdirSync, mkdtempSync, openSync, readdirSync, readFileSync } from 'node:fs'
import { renameSync, rmdirSync, statSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { LogRotation } from '../../host/log-rotation.ts'

const parent = t.testdir()
const read = (path) => readFileSync(path, 'utf8')

function openLog(t) {
  const folder = mkdtempSync(join(parent, 'log-'))
  const path = join(folder, 'x.log')
  const fd = openSync(path, 'a', 0o600)
  t.teardown(() => closeSync(fd))
  const rotation = new LogRotation(path, fd, { bytesMax: 20, olderFiles: 3 })
  const write = (line) => {
    rotation.rotateIfFull()
    writeSync(fd, line)
  }
  const files = () =>
    readdirSync(folder)
      .sort()
      .map((name) => join(folder, name))
  return { path, write, files }
}

t.test('the newest four files are kept, private, and without a gap', async (t) => {
  const property = fc.property(fc.array(fc.nat(30), { maxLength: 16, size: 'max' }), (lengths) => {
    const { write, files } = openLog(t)
    const expected = ['']
    for (const [n, length] of lengths.entries()) {
      const line = `${n}${'x'.repeat(length)}\n`
      write(line)
      if (expected[0].length >= 20) expected.unshift('')
      expected[0] += line
    }
    const isPrivate = files().every((path) => (statSync(path).mode & 0o077) === 0)
    return isPrivate && files().map(read).join() === expected.slice(0, 4).join()
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 30 }))
})

const FULL = `${'x'.repeat(20)}\n`

t.test('a failed rotation keeps all lines, and is repeated later', async (t) => {
  const { path, write, files } = openLog(t)
  mkdirSync(`${path}.new`)
  write(FULL)
  t.throws(() => write(''), /directory/)
  write(FULL)
  rmdirSync(`${path}.new`)
  write('last\n')
  t.strictSame(files().map(read), ['last\n', FULL + FULL])
})

t.test('a file that another program has moved is not emptied', async (t) => {
  const { path, write, files } = openLog(t)
  write(FULL)
  renameSync(path, `${path}.1`)
  writeFileSync(path, '')
  t.throws(() => write(''), /another program/)
  t.strictSame(files().map(read), ['', FULL])
})
