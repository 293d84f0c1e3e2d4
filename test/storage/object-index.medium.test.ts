// Object logs that are long enough to have an index on disk.
import assert from 'node:assert/strict'
import { hash } from 'node:crypto'
import { cpSync, readFileSync, statSync, writeFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import * as fc from 'fast-check'
import t from 'tap'
import { ObjectLog } from '../../storage/object-log.ts'
import { HEADER_BYTES } from '../../storage/segment-format.ts'
import { testDirectory } from '../helpers/directory.ts'
import { bySize } from '../helpers/runner/size.ts'
import { filesBelow, filesWith } from '../vault/fixtures.ts'
import { flipByte } from '../vault/object-files.ts'

const keyOf = (n) => hash('sha256', String(n), 'buffer')
const range = (length, from = 0) => Array.from({ length }, (_, i) => from + i)
const put = (log, n, text = `<${n}>`) => log.put(keyOf(n), Buffer.from(text))
const textAt = (log, n) => log.get(keyOf(n)) && Buffer.from(log.get(keyOf(n))).toString()
const contents = (directory) =>
  Buffer.concat(filesBelow(directory).map((path) => readFileSync(path)))
const bytesRead = () => Number(/rchar: (\d+)/.exec(readFileSync('/proc/self/io', 'utf8'))[1])

/** Four objects fill a segment. `step` runs before each write and sync. */
async function open(directory, step = () => {}, options = { segmentBytes: 512 }) {
  const write = async (fd, at, bytes) => void (step(), writeSync(fd, bytes, 0, bytes.length, at))
  const log = new ObjectLog({ directory, ...options }, { write, sync: async () => step() })
  await log.start()
  return log
}

async function filled(t, count = 100) {
  const directory = join(testDirectory(t), 'log')
  const log = await open(directory)
  await Promise.all(range(count).map((n) => put(log, n)))
  return { directory, log }
}

t.setTimeout(0)
t.test('a start reads a bounded amount at two sizes', { timeout: 1_800_000 }, async (t) => {
  // A million patients have two million packs.
  const { batch, batches, options } = bySize({
    usual: { batch: 16, batches: 20, options: { segmentBytes: 2048 } },
    full: { batch: 1024, batches: 200, options: {} },
  })
  const directory = testDirectory(t)
  let log = await open(directory, undefined, options)
  let count = 0
  const reads = []
  for (const size of [batch * batches, 10 * batch * batches]) {
    const began = performance.now()
    const added = size - count
    for (; count < size; count += batch)
      await Promise.all(range(batch, count).map((n) => put(log, n)))
    const before = bytesRead()
    const stopped = performance.now()
    log = await open(directory, undefined, options)
    const started = performance.now()
    const reader = new ObjectLog({ directory })
    t.equal(textAt(reader, 0), '<0>')
    reads.push(bytesRead() - before)
    t.ok(
      range(160)
        .map((i) => (i * size) / 160)
        .every((n) => textAt(log, n) === `<${n}>`),
    )
    t.comment(
      `${size} objects: ${Math.round((1000 * (stopped - began)) / added)} µs a put,`,
      `start ${Math.round(started - stopped)} ms, ${reads.at(-1)} bytes read,`,
      `index ${statSync(join(directory, 'index.db')).size} bytes, memory ${process.memoryUsage.rss()}`,
    )
  }
  // Each object of the last two segments may cost a page of the index, once that outgrows its cache.
  t.ok(reads[1] <= reads[0] + 2 * batch * 4096, reads.join(' and '))
})

t.test(
  'after a kill at any step, each object is old or new, and nothing erased is left',
  async (t) => {
    const { directory } = await filled(t)
    const reader = new ObjectLog({ directory })
    const model = range(100).map((n) => `<${n}>`)
    const changes = fc.uniqueArray(fc.tuple(fc.nat(99), fc.boolean()), {
      selector: ([n]) => n,
      minLength: 1,
      maxLength: 4,
    })
    let kills = 0
    let marks = 100
    const groups = await fc.sample(changes, { seed: 93, numRuns: 60, plugins: [fc.unbiased()] })
    for (const [round, group] of groups.entries()) {
      let left = Infinity
      const log = await open(directory, () => assert.ok(left-- > 0))
      left = round % 20
      const wanted = group.map(([, isPut]) => (isPut ? `<${marks++}>` : undefined))
      const results = await Promise.allSettled(
        group.map(([n], i) => (wanted[i] ? put(log, n, wanted[i]) : log.delete(keyOf(n)))),
      )
      if (left < 0) kills++
      const next = await open(directory)
      for (const [i, [n]] of group.entries())
        if (results[i].status === 'fulfilled' || textAt(next, n) === wanted[i]) model[n] = wanted[i]
      for (const each of [next, reader])
        for (const [n] of group) assert.equal(textAt(each, n), model[n])
      const segments = filesBelow(directory).filter((path) => path.endsWith('.seg'))
      const found = segments.flatMap(
        (path) => readFileSync(path, 'latin1').match(/<\d+>(?=\0{9})/g) ?? [],
      )
      assert.deepEqual(found.sort(), model.filter(Boolean).sort())
    }
    t.ok(kills > 20 && kills < 60, `${kills} kills`)
    const live = range(100).filter((n) => model[n])
    const keys = await Array.fromAsync(reader.keys(), (key) => Buffer.from(key))
    t.same(keys, live.map(keyOf).sort(Buffer.compare))
    const bytes = contents(directory)
    t.same(
      range(100).filter((n) => bytes.includes(keyOf(n).subarray(2, 6))),
      live,
      'nor a hint',
    )
  },
)

t.test('a damaged index hides no object, and the next start builds another', async (t) => {
  const { directory, log } = await filled(t)
  const database = new DatabaseSync(join(directory, 'index.db'))
  const damage = database.prepare('UPDATE rows SET bytes = zeroblob(10) WHERE id = ?')
  damage.run(keyOf(3).readUInt16BE())
  database.close()
  t.throws(() => log.get(keyOf(3)), { code: 'VAULT_IO' })
  await t.rejects(log.delete(keyOf(3)), { code: 'VAULT_IO' })
  t.equal(textAt(new ObjectLog({ directory }), 3), '<3>')
  t.equal(textAt(await open(directory), 3), '<3>')
})

t.test('a copy of a running log does not trust its index', async (t) => {
  const { directory, log } = await filled(t)
  const { path } = log.stat(keyOf(3))
  const early = readFileSync(path)
  await log.delete(keyOf(3))
  const copy = `${directory}-copy`
  cpSync(directory, copy, { recursive: true })
  writeFileSync(path.replace(directory, copy), early)
  t.equal(await (await open(copy)).delete(keyOf(3)), true)
})

t.test('an indexed record that has lost both headers can still be erased', async (t) => {
  const { directory, log } = await filled(t)
  const { path, offset } = log.stat(keyOf(41))
  for (const at of [HEADER_BYTES, offset]) flipByte(path, at + 9)
  await (await open(directory)).delete(keyOf(41))
  t.same(filesWith(directory, '<41>'), [])
})

t.test('a listing beside the owner misses no object that moves just before its turn', async (t) => {
  const { directory, log } = await filled(t)
  const order = range(100).sort((a, b) => Buffer.compare(keyOf(a), keyOf(b)))
  const listed = []
  for await (const key of new ObjectLog({ directory }).keys()) {
    if (listed.push(Buffer.from(key)) > 5) continue
    await put(log, order[listed.length])
    // Any deletion takes the old hint out of the index.
    await log.delete(keyOf('absent'))
  }
  t.equal(listed.length, order.length)
})
