// Whatever has happened to the index of candidates, it proposes every match.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { candidatesAnswer, checksumOf } from '../../custodian-api/messages/candidates.ts'
import { CandidateIndex } from '../../custodian/candidates/candidate-index.ts'
import { FactStore } from '../../custodian/candidates/fact-store.ts'
import { rank } from '../../custodian/candidates/rank.ts'
import { readingAhead } from '../../custodian/search/read-ahead.ts'
import { toHex, u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import { originalMark } from '../../primitives/calls/charts/link-tags.ts'
import { encode } from '../../primitives/codec.ts'
import { sha256 } from '../../primitives/hash.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { testDirectory } from '../helpers/directory.ts'

const subject = new Uint8Array(32)
let serial = 0

/** One row for each entry. Each tells the history up to it from any other. */
function logOf(chart) {
  const change = { kind: 'withdrawal', value: { records: [subject], reason: 'deleted-at-source' } }
  let history = ''
  const rows = chart.entries.map(({ original, state }) => {
    const before = (history += toHex(original) + state)
    return {
      get transaction() {
        return sha256(utf8Bytes(before))
      },
      height: 1n,
      timeMs: 1n,
      change,
    }
  })
  return { chart, head: { revision: rows.length }, rows }
}

function opened(entry) {
  const json = { resourceType: 'List', id: 'a', identifier: [{ value: entry.value }] }
  return { entry, descriptor: json, bytes: utf8Bytes(JSON.stringify(json)) }
}

/** One chart, and a custodian's index of it. An entry's `value` is its identifier. */
function createScene(directory) {
  const scene = {
    chart: { subject, entries: [] },
    opened: 0,
    logsRead: 0,
    add(count, isUnreadable = false) {
      const pack = { pack: u32Bytes(serial++) }
      for (let slot = 0; slot < count; slot++) {
        const original = u32Bytes(serial++)
        const entry = { original, pack, slot, version: 1, state: 'live', isUnreadable }
        const more = { history: [entry], labels: { flags: [0] }, at: 0, value: `v${serial % 7}` }
        scene.chart.entries.push(Object.assign(entry, more))
      }
    },
    restart() {
      scene.index?.close()
      scene.store = new FactStore(directory, new Uint8Array(32))
      scene.index = new CandidateIndex({
        store: scene.store,
        async logOf() {
          scene.logsRead++
          return logOf(scene.chart)
        },
        async rowsFrom(_, position) {
          const { head, rows } = logOf(scene.chart)
          return {
            head,
            rows: rows.slice(position).map((row) => toHex(encode(chartRow, { ...row }))),
          }
        },
        async *read(entries) {
          for (const entry of entries.filter(({ isUnreadable }) => !isUnreadable)) {
            scene.opened++
            yield opened(entry)
          }
          scene.afterRead?.()
        },
        erasuresApplied: async () => {},
      })
    },
    save() {
      scene.index.changed(subject)
      return scene.index.catchUp()
    },
    /** What the custodian does after a write. */
    write(count) {
      scene.add(count)
      scene.index.written(subject)
      return scene.index.catchUp()
    },
    /** The ledger has lost its last entries, and gets others. */
    recover(count) {
      scene.chart = { subject, entries: scene.chart.entries.slice(0, -count) }
      scene.add(count)
    },
    sql(statement) {
      const db = IndexDb.open(join(directory, 'search', 'candidates.db'), { version: 4 })
      const rows = db.all(statement)
      db.close()
      return rows
    },
    damage: () => scene.sql("UPDATE blocks SET facts = x'00' WHERE start = 0"),
    addUnreadable: () => scene.add(1, true),
    /** Withdraws an entry, or undoes that. */
    toggle(number) {
      const matches = scene.chart.entries.filter(({ value }) => value === 'v0')
      const entry = matches[number % matches.length]
      entry.state = entry.state === 'live' ? 'withdrawn' : 'live'
    },
    async check() {
      const question = { type: 'List', identifiers: [checksumOf('v0')] }
      const found = await scene.index.propose(subject, question)
      const due = scene.chart.entries.filter((each) => each.value === 'v0' || each.isUnreadable)
      assert.deepEqual(
        found.map(({ record }) => record),
        due.filter(({ state }) => state === 'live').map(({ original }) => original),
      )
    },
  }
  scene.restart()
  return scene
}

async function savedScene(t) {
  const directory = testDirectory(t)
  const scene = createScene(directory)
  scene.add(300)
  await scene.save()
  return [scene, join(directory, 'search')]
}

t.test('an index that is behind, damaged or of another history misses nothing', async (t) => {
  const [scene] = await savedScene(t)
  const names = ['add', 'addUnreadable', 'restart', 'save', 'write', 'recover', 'damage', 'check']
  const steps = fc.array(
    fc.tuple(fc.constantFrom(...names, 'toggle'), fc.integer({ min: 1, max: 270 })),
  )
  const property = fc.property(steps, async (list) => {
    scene.chart = { subject, entries: scene.chart.entries.slice(0, 200) }
    for (const [name, count] of list) await scene[name](count)
    await Promise.all([scene.check(), scene.save(), scene.check()])
    scene.restart()
    await scene.check()
  })
  await t.resolves(fc.assert(property, { seed: 123, numRuns: 30 }))
  scene.index.close()
})

t.test('an entry that did not open gets its facts once it does', async (t) => {
  const scene = createScene(testDirectory(t))
  scene.restart()
  t.teardown(() => scene.index.close())
  scene.add(3)
  scene.addUnreadable()
  const lacking = async () =>
    (await scene.index.candidatesIn(logOf(scene.chart))).filter(({ facts }) => !facts).length
  t.equal(await lacking(), 1)
  scene.chart.entries.at(-1).isUnreadable = false
  t.equal(await lacking(), 0)
})

t.test('after a restart, only the entries since the last save are opened', async (t) => {
  const [scene] = await savedScene(t)
  scene.add(2)
  scene.restart()
  await scene.check()
  t.equal(scene.opened, 302)
  scene.index.close()
})

t.test('a write to a chart that is not in memory reads only its last block', async (t) => {
  const [scene] = await savedScene(t)
  await scene.write(700)
  scene.restart()
  const blocksRead = t.capture(scene.store, 'get', scene.store.get)
  await scene.write(30)
  t.same([blocksRead().map(({ args }) => args[0].start), scene.opened], [[768, 1024], 1030])
  scene.logsRead = 0
  await scene.check()
  t.equal(scene.logsRead, 0, 'the new checkpoint holds')

  scene.afterRead = () => scene.index.erase([subject])
  await scene.write(1)
  t.same(scene.sql('SELECT start FROM blocks'), [], 'an erasure meanwhile leaves nothing')
  scene.index.close()
})

t.test('after a restart, the log is read only if the checkpoint does not hold', async (t) => {
  const [scene] = await savedScene(t)
  const expected = { restart: 0, toggle: 1, check: 0, add: 1, recover: 1, damage: 1 }
  for (const [name, count] of Object.entries(expected)) {
    await scene.save()
    scene.restart()
    scene.logsRead = 0
    await scene[name](9)
    await scene.check()
    t.equal(scene.logsRead, count, name)
  }
  scene.index.close()
})

t.test('what the search indexer has read is not opened again', async (t) => {
  const [scene] = await savedScene(t)
  scene.add(20)
  for (const entry of scene.chart.entries.slice(300)) scene.index.learner(subject)(opened(entry))
  await scene.check()
  t.equal(scene.opened, 300)
  scene.index.close()
})

t.test('the search indexer asks for 32 charts at once, and for each once', async (t) => {
  const names = Array.from({ length: 70 }, (_, n) => `chart ${n}`)
  const asked = []
  const read = readingAhead(names, async (name) => asked.push(name) && name)
  const counts = new Set()
  for (const name of names) {
    assert.equal(await read(name), name)
    counts.add(asked.length)
  }
  t.same([...counts], [32, 64, 70])
})

t.test('an answer sends each outline of a pack once, and loses no candidate', async () => {
  const outline = fc.option(
    fc.constantFrom('2020', null).map((date) => ({ date, elements: [], codes: [] })),
  )
  const lists = fc.array(fc.record({ version: fc.nat(1), position: fc.nat(1), outline }))
  const property = fc.property(lists, (list) => {
    const found = list.map((each, n) => ({ ...each, record: u32Bytes(n) }))
    const sent = candidatesAnswer.wrap(found)
    assert.equal(sent.value.length, new Set(list.map((each) => JSON.stringify(each))).size)
    assert.deepEqual(new Set(candidatesAnswer.unwrap(sent)), new Set(found))
  })
  await fc.assert(property, { seed: 123 })
})

t.test('a ranking lists the first, and counts each other match with its like', async () => {
  // The reader's rights name the first two tags, and not the third.
  const tags = [...[1, 2, 3].map((n) => new Uint8Array(16).fill(n)), originalMark(1)]
  const drawn = fc.record({
    timeMs: fc.option(fc.integer({ min: -3, max: 3 }), { nil: undefined }),
    flags: fc.nat(1),
    kinds: fc.subarray(['code']),
    indexes: fc.subarray([0, 1, 2, 3]),
  })
  const lists = fc.array(drawn, { maxLength: 80, size: 'max' })
  const likeness = ({ flags, kinds, indexes }) =>
    String([flags, kinds, indexes.filter((n) => n < 2)])
  const placeOf = ({ timeMs, entry }) => ({ timeMs: String(timeMs), record: entry.original })
  const property = fc.property(lists, fc.boolean(), fc.nat(5), (list, isDescending, offset) => {
    const matches = list.map((each, n) => {
      const labels = { kinds: each.kinds, tags, flags: [each.flags], indexes: [each.indexes] }
      return { ...each, outline: {}, entry: { original: Uint8Array.of(n), labels, at: 0 } }
    })
    const sorted = matches
      .filter(({ timeMs, indexes }) => timeMs !== undefined && !indexes.includes(3))
      .sort((a, b) => (isDescending ? b.timeMs - a.timeMs : a.timeMs - b.timeMs))
    const from = Math.min(offset, sorted.length)
    const after = from === 0 ? null : placeOf(sorted[from - 1])
    const ranking = { isDescending, elements: null, after, count: 3, tags: tags.slice(0, 2) }
    const { listed, first, hasMore, groups } = rank({ subject }, matches.toReversed(), ranking)
    const others = sorted.toSpliced(from, 3)
    assert.deepEqual(first, sorted.slice(from, from + 3).map(placeOf))
    assert.equal(hasMore, sorted.length > from + 3)
    assert.deepEqual(
      listed.toReversed(),
      matches.filter((each) => !others.includes(each)),
    )
    const counted = groups.flatMap(({ sample, count }) =>
      Array(count).fill(likeness(list[sample[0]])),
    )
    assert.deepEqual(counted.sort(), others.map(likeness).sort())
    assert.equal(groups.length, new Set(counted).size)
  })
  await fc.assert(property, { seed: 171 })
})

t.test('after a restart, a ranking lists every candidate, and has the log loaded', async (t) => {
  const [scene] = await savedScene(t)
  scene.restart()
  scene.logsRead = 0
  const ranking = { isDescending: true, elements: null, after: null, count: 3, tags: [] }
  const { candidates, ...rest } = await scene.index.rank(subject, { type: 'List' }, ranking)
  t.same(rest, { revision: 300, first: [], hasMore: false, groups: [] })
  t.same([candidates.flatMap(({ records }) => records).length, scene.logsRead], [300, 0])
  await scene.index.catchUp()
  t.equal(scene.logsRead, 1)
  scene.index.close()
})

t.test('an erasure reaches the disk, also while the chart is being read', async (t) => {
  const [scene, folder] = await savedScene(t)
  const onDisk = (bytes) =>
    readdirSync(folder).some((name) => readFileSync(join(folder, name)).includes(bytes))
  const salts = scene.sql('SELECT facts FROM blocks').map(({ facts }) => facts.slice(0, 32))
  t.same([salts.map(onDisk), onDisk('"List"')], [[true, true], false])
  scene.add(1)
  scene.afterRead = () => scene.index.erase([subject])
  await scene.save()
  t.same(scene.sql('SELECT * FROM checkpoints'), [])
  t.same([salts.map(onDisk), scene.sql('SELECT facts FROM blocks')], [[false, false], []])
  scene.index.close()
})
