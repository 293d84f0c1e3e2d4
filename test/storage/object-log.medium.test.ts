import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { once } from 'node:events'
import {
  mkdirSync,
  readFileSync,
  readlinkSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs'
import assert from 'node:assert/strict'
import { basename, join } from 'node:path'
import { createInterface } from 'node:readline'
import * as fc from 'fast-check'
import t from 'tap'
import { ObjectLog } from '../../storage/object-log.ts'
import { HEADER_BYTES, SLOTS, TABLE_BYTES } from '../../storage/segment-format.ts'
import { testDirectory } from '../helpers/directory.ts'
import { bySize } from '../helpers/runner/size.ts'
import { filesBelow, filesWith } from '../vault/fixtures.ts'
import { flipByte } from '../vault/object-files.ts'

const SECTOR = 512
const hash = (text) => createHash('sha256').update(String(text)).digest()
/** Keys 2n and 2n + 1 differ only in their last byte. */
const keyOf = (n) => Buffer.concat([hash(n >> 1), Buffer.of(n & 1)])
const valueOf = (mark, bytes = 200) => Buffer.alloc(bytes, mark)
const textAt = (log, n) => {
  const value = log.get(keyOf(n))
  return value && Buffer.from(value).toString()
}
const range = (length) => Array.from({ length }, (_, i) => i)
const failure = (code) => Object.assign(new Error(code), { code })
const quickDisk = {
  write: async (fd, at, bytes) => void writeSync(fd, bytes, 0, bytes.length, at),
  sync: async () => {},
}

async function open(directory, disk = {}, options = {}) {
  const log = new ObjectLog({ directory, ...options }, { ...quickDisk, ...disk })
  await log.start()
  return log
}
const fill = (log, count) =>
  Promise.all(range(count).map((n) => log.put(keyOf(n), valueOf(`<${n}>`))))
const intact = (log, count) =>
  range(count).filter((n) => textAt(log, n) === String(valueOf(`<${n}>`)))

t.test('concurrent puts share one sync for each file, and are listed in order', async (t) => {
  const directory = testDirectory(t)
  let syncs = 0
  await fill(await open(directory, { sync: async () => void syncs++ }), SLOTS + 10)
  t.same([syncs, filesBelow(directory).length], [2, 2])
  const log = await open(directory)
  t.equal(intact(log, SLOTS + 10).length, SLOTS + 10)
  const keys = range(SLOTS + 10)
    .map(keyOf)
    .sort(Buffer.compare)
  t.ok(Buffer.concat(await Array.fromAsync(log.keys(keys[7]))).equals(Buffer.concat(keys.slice(7))))
  t.equal(log.keysWith(hash(3)).length, 2)
})

t.test('the space of erased objects is reclaimed, while a reader lists the others', async (t) => {
  const directory = testDirectory(t)
  const log = await open(directory, {}, { segmentBytes: 3_200 })
  await fill(log, 100)
  log.touch(keyOf(0), 77)
  t.equal(filesBelow(directory).length, 10)
  const reader = new ObjectLog({ directory })
  const listing = reader.keys()
  const seen = [(await listing.next()).value]
  for (const n of range(100)) if (n % 10 !== 0) await log.delete(keyOf(n))
  seen.push(...(await Array.fromAsync(listing)))
  t.equal(seen.filter((key) => log.stat(key)).length, 10)
  t.ok(filesBelow(directory).length <= 3)
  t.equal(intact(reader, 100).length, 10)
  t.equal(reader.stat(keyOf(0)).timeMs, 77)
  t.notOk(
    filesBelow(directory).some((path) => readFileSync(path).includes(keyOf(1))),
    'nor a key',
  )
  await t.rejects(reader.delete(keyOf(0)), { code: 'VAULT_STOPPED' })
})

t.test('damage costs only the objects that it hits, and they can still be erased', async (t) => {
  const directory = testDirectory(t)
  const first = await open(directory)
  await fill(first, 3)
  const { path, offset } = first.stat(keyOf(1))
  const good = readFileSync(path)
  const cases = [
    ...range(HEADER_BYTES).map((i) => [() => flipByte(path, HEADER_BYTES + i), [0, 1, 2]]),
    [() => flipByte(path, offset + 9), [0, 1, 2]],
    [() => writeFileSync(path, Buffer.from(good).fill(1, 0, TABLE_BYTES)), [0, 1, 2]],
    [() => flipByte(path, offset + HEADER_BYTES), [0, 2]],
    [() => [HEADER_BYTES, offset].forEach((at) => flipByte(path, at + 9)), [0, 2]],
    [() => truncateSync(path, offset + 100), [0]],
  ]
  for (const [damage, left] of cases) {
    writeFileSync(path, good)
    damage()
    const before = [intact(first, 3), intact(new ObjectLog({ directory }), 3)]
    const log = await open(directory)
    t.same([...before, intact(log, 3)], [left, left, left])
    await log.delete(keyOf(1))
    t.same(filesWith(directory, '<1><1>'), [])
  }
  const log = await open(directory)
  rmSync(path)
  await fill(log, 2)
  t.same(intact(log, 3), [0, 1], 'a removed file stops no write')
})

t.test('a full disk refuses puts, allows deletions, and leaves nothing behind', async (t) => {
  const directory = testDirectory(t)
  let limit = Infinity
  const write = async (fd, at, bytes) => {
    await quickDisk.write(fd, at, bytes.subarray(0, Math.max(0, limit - at)))
    if (at + bytes.length > limit) throw failure('ENOSPC')
  }
  const log = await open(directory, { write })
  await fill(log, 3)
  limit = statSync(filesBelow(directory)[0]).size + 400
  const refused = [0, 1].map((n) =>
    t.rejects(log.put(keyOf(n), valueOf('<new>')), { code: 'VAULT_DISK_FULL' }),
  )
  t.equal(await log.delete(keyOf(0)), true)
  await Promise.all(refused)
  t.same(filesWith(directory, '<new>'), [])
  limit = Infinity
  await log.put(keyOf(3), valueOf('<3>'))
  t.same(intact(await open(directory), 4), [1, 2, 3])
})

t.test('an erasure that failed does not look done, and the next change finishes it', async (t) => {
  const directory = testDirectory(t)
  let fails = 0
  const write = (...args) =>
    fails-- > 0 ? Promise.reject(failure('EIO')) : quickDisk.write(...args)
  const log = await open(directory, { write })
  await fill(log, 4)
  fails = 2
  await t.rejects(log.delete(keyOf(0)), { code: 'VAULT_IO' })
  t.throws(() => log.stat(keyOf(0)), { code: 'VAULT_IO' })
  await t.rejects(Array.fromAsync(log.keys()), { code: 'VAULT_IO' })
  t.ok(log.get(keyOf(2)))
  fails = 1 // A bad page: the write succeeds on a copy of the file.
  await log.put(keyOf(4), valueOf('<4>'))
  t.same([intact(log, 5), filesWith(directory, '<0><0>')], [[1, 2, 3, 4], []])
})

t.test('a second writer is noticed before it loses an object', async (t) => {
  const directory = testDirectory(t)
  const first = await open(directory)
  await fill(first, 1)
  await fill(await open(directory), 2)
  await t.rejects(first.put(keyOf(5), valueOf('x')), { code: 'VAULT_IO' })
  t.same(intact(await open(directory), 2), [0, 1])
})

/** Before each write and sync, `onImage` gets the files as a kill or a power cut could leave them. */
function crashingDisk(directory, seed, onImage) {
  const synced = new Map()
  let draws = 0
  const draw = (bound) => hash(`${seed} ${draws++}`).readUInt32BE() % bound
  function torn(path) {
    const now = readFileSync(path)
    const old = synced.get(basename(path)) ?? Buffer.alloc(0)
    const bytes = Buffer.alloc(
      draw(2) ? now.length : old.length + draw(now.length - old.length + 1),
    )
    old.copy(bytes)
    for (let at = 0; at < bytes.length; at += SECTOR) {
      const sector = now.subarray(at, at + SECTOR)
      if (!sector.equals(bytes.subarray(at, at + SECTOR)) && draw(2)) sector.copy(bytes, at)
    }
    return bytes
  }
  function crash() {
    const read = draw(4) === 0 ? readFileSync : torn
    onImage(filesBelow(directory).map((path) => [basename(path), read(path)]))
  }
  return {
    crash,
    write: (...args) => (crash(), quickDisk.write(...args)),
    async sync(fd) {
      crash()
      const path = readlinkSync(`/proc/self/fd/${fd}`)
      synced.set(basename(path), readFileSync(path))
    },
  }
}

const marksIn = (text) => new Set(text.match(/<mark \d+>/g))

/** Each key has its value from `before` or `after`, and no file holds a piece of any other. */
async function checkImage(directory, { files, before, after }) {
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(directory)
  for (const [name, bytes] of files) writeFileSync(join(directory, name), bytes)
  const onDisk = () =>
    marksIn(
      filesBelow(directory)
        .map((path) => readFileSync(path, 'latin1'))
        .join(),
    )
  assert.ok(onDisk().isSubsetOf(marksIn([before, after].join())), 'erased before any recovery')
  function valuesOf(log) {
    const found = before.map((_, n) => textAt(log, n))
    for (const [n, text] of found.entries()) assert.ok(text === before[n] || text === after[n])
    return found
  }
  valuesOf(new ObjectLog({ directory }))
  const opened = await open(directory)
  assert.deepEqual(onDisk(), marksIn(valuesOf(opened).join()))
  await opened.put(keyOf(0), valueOf('<mark 0>'))
  await Promise.all(before.map((_, n) => opened.delete(keyOf(n))))
  assert.equal(onDisk().size, 0)
}

t.test(
  'a crash at any step loses nothing acknowledged, and keeps nothing erased',
  { timeout: 600_000 },
  async (t) => {
    const root = testDirectory(t)
    const change = fc.tuple(fc.nat(5), fc.option(fc.integer({ min: 20, max: 1_500 }), { freq: 3 }))
    const group = fc.uniqueArray(change, { selector: ([n]) => n, minLength: 1, maxLength: 5 })
    let runs = 0
    let checked = 0
    const property = fc.property(
      fc.array(group, { minLength: 4, maxLength: 8 }),
      fc.nat(),
      async (groups, seed) => {
        const directory = join(root, String(runs++))
        const images = []
        let before = Array.from({ length: 6 })
        let after = before
        let marks = 0
        const disk = crashingDisk(directory, seed, (files) => images.push({ files, before, after }))
        const log = await open(directory, disk, { segmentBytes: 2_500 })
        for (const changes of groups) {
          after = [...before]
          for (const [n, bytes] of changes)
            after[n] = bytes === null ? undefined : String(valueOf(`<mark ${++marks}>`, bytes))
          await Promise.all(
            changes.map(([n]) =>
              after[n] ? log.put(keyOf(n), Buffer.from(after[n])) : log.delete(keyOf(n)),
            ),
          )
          before = after
          disk.crash()
        }
        for (const image of images) await checkImage(join(root, 'image'), image)
        checked += images.length
      },
    )
    await fc.assert(property, {
      seed: 57,
      numRuns: bySize({ usual: 6, full: 200 }),
      endOnFailure: true,
    })
    t.ok(checked > 200, `${checked} crashes`)
  },
)

t.test('another process reads while the owner writes, and takes over after kill -9', async (t) => {
  const directory = testDirectory(t)
  const script = `
    import { ObjectLog } from '${new URL('../../storage/object-log.ts', import.meta.url)}'
    const log = new ObjectLog({ directory: process.argv[1], segmentBytes: 20_000 })
    await log.start()
    const keys = process.argv.slice(2).map((key) => Buffer.from(key, 'hex'))
    for (let round = 0; ; round++) {
      await Promise.all(keys.map((key) => log.put(key, Buffer.from(('<' + round + '>').repeat(200)))))
      console.log(String(round))
    }`
  const keys = range(8).map((n) => keyOf(n).toString('hex'))
  const child = spawn(process.execPath, ['--input-type=module', '-e', script, directory, ...keys], {
    env: {},
  })
  t.teardown(() => child.kill('SIGKILL'))
  const exited = once(child, 'exit')
  let acknowledged
  const isCurrent = (log) =>
    range(8).every((n) => Number(/^(<(\d+)>)\1{199}$/.exec(textAt(log, n))?.[2]) >= acknowledged)
  const reader = new ObjectLog({ directory })
  for await (const line of createInterface(child.stdout)) {
    acknowledged = Number(line)
    assert.ok(isCurrent(reader))
    assert.equal((await Array.fromAsync(reader.keys())).length, 8)
    if (acknowledged === 40) child.kill('SIGKILL')
  }
  t.same(await exited, [null, 'SIGKILL'])
  t.same(filesWith(directory, `<${acknowledged - 1}>`.repeat(3)), [])
  t.ok(isCurrent(await open(directory)))
})
