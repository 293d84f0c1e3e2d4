// Whatever has happened to the index of candidates, it proposes every match.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { checksumOf } from '../../custodian-api/messages/candidates.ts'
import { CandidateIndex } from '../../custodian/candidates/candidate-index.ts'
import { FactStore } from '../../custodian/candidates/fact-store.ts'
import { u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { IndexDb } from '../../storage/index-db.ts'
import { testDirectory } from '../helpers/directory.ts'

const subject = new Uint8Array(32)
let serial = 0

/** One chart, and a custodian's index of it. An entry's `value` is its identifier. */
function createScene(directory) {
  const scene = {
    chart: { subject, entries: [] },
    opened: 0,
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
        logOf: async () => ({ chart: scene.chart, head: {} }),
        async *read(entries) {
          for (const entry of entries.filter(({ isUnreadable }) => !isUnreadable)) {
            const json = { resourceType: 'List', id: 'a', identifier: [{ value: entry.value }] }
            scene.opened++
            yield { entry, descriptor: json, bytes: utf8Bytes(JSON.stringify(json)) }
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
    /** The ledger has lost its last entries, and gets others. */
    recover(count) {
      scene.chart = { subject, entries: scene.chart.entries.slice(0, -count) }
      scene.add(count)
    },
    sql(statement) {
      const db = IndexDb.open(join(directory, 'search', 'candidates.db'), { version: 1 })
      const rows = db.all(statement)
      db.close()
      return rows
    },
    damage: () => scene.sql("UPDATE blocks SET facts = x'00' WHERE start = 0"),
    addUnreadable: () => scene.add(1, true),
    async check() {
      const question = { type: 'List', identifiers: [checksumOf('v0')] }
      const found = await scene.index.propose(subject, question)
      const due = scene.chart.entries.filter((each) => each.value === 'v0' || each.isUnreadable)
      assert.deepEqual(
        found.map(({ record }) => record),
        due.map(({ original }) => original),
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
  const names = ['add', 'addUnreadable', 'restart', 'save', 'recover', 'damage', 'check']
  const steps = fc.array(fc.tuple(fc.constantFrom(...names), fc.integer({ min: 1, max: 270 })))
  const property = fc.asyncProperty(steps, async (list) => {
    scene.chart = { subject, entries: scene.chart.entries.slice(0, 200) }
    for (const [name, count] of list) await scene[name](count)
    await Promise.all([scene.check(), scene.save(), scene.check()])
  })
  await t.resolves(fc.assert(property, { seed: 123, numRuns: 30 }))
  scene.index.close()
})

t.test('after a restart, only the entries since the last save are opened', async (t) => {
  const [scene] = await savedScene(t)
  scene.add(2)
  scene.restart()
  await scene.check()
  t.equal(scene.opened, 302)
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
  t.same([salts.map(onDisk), scene.sql('SELECT facts FROM blocks')], [[false, false], []])
  scene.index.close()
})
