// What a write learns from a cached log, whose packs stay encoded, equals what the whole log says.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { followWith, sizeLogCache } from '../../client/charts/log-cache.ts'
import { compactRow, hasTagAt } from '../../client/charts/outlined-rows.ts'
import { readOutline } from '../../client/charts/row-outline.ts'
import { everTagged, newestTagged } from '../../institution/charts/log-index.ts'
import { TagTable } from '../../institution/charts/tag-table.ts'
import { TaggedChart } from '../../institution/charts/tagged-chart.ts'
import { toHex } from '../../primitives/bytes.ts'
import { foldChart, newestOf, tagsOf } from '../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../primitives/calls/charts/chart-row.ts'
import { idInChart, LABEL_KINDS } from '../../primitives/calls/charts/pack-labels.ts'
import { decode, encode } from '../../primitives/codec.ts'

const SEEDED = { seed: 1, numRuns: 100 }
const subject = new Uint8Array(32).fill(200)
/** Numbers that differ in one byte, at any of its 16 places. */
const itemOf = (n) => new Uint8Array(16).fill(7).with(n % 16, 8 + (n >> 4))
const TAGS = Array.from({ length: 6 }, (_, n) => itemOf(5 * n))

/** The padding moves the tags to positions that take one, two or three bytes. */
const anyLabels = fc
  .record({
    keys: fc.uniqueArray(fc.nat(19), { minLength: 1, maxLength: 18 }),
    lists: fc.array(fc.subarray([0, 1, 2, 3, 4, 5]), { minLength: 18, maxLength: 18 }),
    padding: fc.constantFrom(0, 0, 0, 10, 125, 253),
    kinds: fc.subarray([...LABEL_KINDS]),
  })
  .map(({ keys, lists, padding, kinds }) => ({
    kinds,
    tags: [...Array(padding).fill(itemOf(99)), ...TAGS],
    keys: keys.map(itemOf),
    flags: keys.map((key) => key % 4),
    indexes: keys.map((_, at) => lists[at].map((index) => padding + index)),
  }))

function rowOf(kind, labels, n) {
  const id = new Uint8Array(32).fill(n)
  const records = labels.keys.slice(0, 2).map((key) => idInChart(subject, key))
  const slots = labels.keys.map((_, at) => 3 * at)
  const value = {
    pack: { pack: id, root: id.with(0, 1), import: itemOf(n), slots, labels, originals: [] },
    relabel: labels,
    withdrawal: { records, reason: 'entered-in-error' },
    erasure: { records },
  }[kind]
  return { transaction: id, height: BigInt(n), timeMs: BigInt(n), change: { kind, value } }
}

/** Reads every field of a pack's row, since some are getters. */
function plainRow({ change, ...row }) {
  if (change.kind !== 'pack') return { ...row, change }
  const { pack, root, import: id, slots, originals } = change.value
  const { kinds, tags, keys, flags, indexes } = change.value.labels
  const labels = { kinds, tags, keys, flags, indexes }
  const value = { pack, root, import: id, slots, originals, labels }
  return { ...row, change: { kind: 'pack', value } }
}

const outcome = (read) => {
  try {
    return plainRow(read())
  } catch (error) {
    return error.code
  }
}

t.test('an outlined row equals the decoded one, and damaged bytes fail alike', async (t) => {
  const damages = fc.array(fc.tuple(fc.nat(), fc.nat(255)), { minLength: 10, maxLength: 10 })
  const property = fc.property(anyLabels, damages, (labels, damages) => {
    const row = rowOf('pack', labels, 1)
    const encoded = encode(chartRow, row)
    assert.ok(readOutline(encoded), 'the outline knows the format')
    assert.deepEqual(plainRow(compactRow(encoded)), row)
    for (const [where, byte] of damages) {
      const at = where % encoded.length
      for (const damaged of [encoded.with(at, byte), encoded.slice(0, at)])
        assert.deepEqual(
          outcome(() => compactRow(damaged)),
          outcome(() => decode(chartRow, damaged)),
        )
    }
  })
  await t.resolves(fc.assert(property, { ...SEEDED, numRuns: 60 }))
})

const placeOf = ({ position, slot, version, state }) => `${position} ${slot} ${version} ${state}`
const has = (entry, tag) => tagsOf(entry).some((each) => toHex(each) === toHex(tag))

/** The questions that the update rules ask about the records with one tag. */
function questionsOf(log, tag) {
  const chart = new TaggedChart({ log }, {}, () => tag)
  return {
    current: chart.ofType('Observation').map(placeOf).sort(),
    hasClosed: chart.hasClosed('Observation', 'key'),
    isRetired: chart.isRetired('Observation/1', []),
    merged: log.chart.entries.map((entry) => chart.isMerged(entry)),
  }
}

t.test('a write gets the same answers from a cached, an evicted and a whole log', async (t) => {
  const kind = fc.constantFrom('pack', 'pack', 'pack', 'relabel', 'withdrawal', 'erasure')
  const steps = fc.array(fc.tuple(kind, anyLabels), { maxLength: 10 })
  const property = fc.property(steps, async (steps) => {
    const rows = []
    const encoded = []
    const keeping = {}
    const evicting = {}
    for (const [at, [kind, labels]] of steps.entries()) {
      rows.push(rowOf(kind, labels, at + 1))
      encoded.push(toHex(encode(chartRow, rows.at(-1))))
      const head = { revision: rows.length, bytes: 0 }
      const fetch = async (from) => ({ head, rows: encoded.slice(from) })
      const whole = { head, rows, chart: foldChart(subject, rows) }
      sizeLogCache(evicting, 1e6)
      const cached = await followWith(keeping, subject, fetch)
      const fresh = await followWith(evicting, subject, fetch)
      for (const tag of TAGS) {
        const hasOrHad = (entry) =>
          has(entry, tag) ||
          has({ labels: entry.pack.labels, at: entry.pack.slots.indexOf(entry.slot) }, tag)
        const expected = whole.chart.entries.filter(hasOrHad)
        assert.deepEqual(everTagged(fresh, tag).map(placeOf).sort(), expected.map(placeOf).sort())
        assert.deepEqual(questionsOf(fresh, tag), questionsOf(whole, tag))
        assert.equal(
          questionsOf(fresh, tag).hasClosed,
          expected.some((entry) => newestOf(entry).state !== 'live'),
        )
        // A cached index also remembers a tag that one relabelling gave and the next took away.
        const listed = everTagged(cached, tag).filter(hasOrHad).map(placeOf)
        assert.deepEqual(new Set(listed), new Set(expected.map(placeOf)))
        const newest = newestTagged(cached, tag)
        const live = whole.chart.entries.filter((each) => each.state === 'live' && has(each, tag))
        assert.ok(newest ? live.map(placeOf).includes(placeOf(newest)) : live.length === 0)
        assert.deepEqual(
          cached.chart.entries.map(({ labels, at }) => hasTagAt(labels, at, tag)),
          whole.chart.entries.map((entry) => has(entry, tag)),
        )
      }
    }
  })
  await t.resolves(fc.assert(property, { ...SEEDED, numRuns: 30 }))
})

t.test('the table of tags equals a map of lists, however it grows', async (t) => {
  const additions = fc.array(fc.nat(700), { maxLength: 1500, size: 'max' })
  const property = fc.property(additions, fc.nat(1500), (additions, after) => {
    const table = new TagTable()
    for (const [value, n] of additions.entries()) {
      table.add(Uint8Array.of(0, ...itemOf(n)), 1, value)
      table.valuesOf(itemOf(1000 + n))
    }
    const expected = Map.groupBy([...additions.keys()].slice(after), (value) => additions[value])
    for (let n = 0; n <= 700; n++)
      assert.deepEqual(table.valuesOf(itemOf(n), after), expected.get(n) ?? [])
  })
  await t.resolves(fc.assert(property, { ...SEEDED, numRuns: 20 }))
})
