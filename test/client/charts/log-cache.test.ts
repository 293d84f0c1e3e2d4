import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { erasePatient } from '../../../client/actions/erasure/erase.ts'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { followChartLog, followWith } from '../../../client/charts/log-cache.ts'
import { fetchRows } from '../../../client/charts/log-pages.ts'
import { SizedCache } from '../../../client/charts/sized-cache.ts'
import { heads } from '../../../contracts/charts/tables.ts'
import { bytesOf as costOfRow } from '../../../contracts/charts/volumes/advance.ts'
import { newestTagged } from '../../../institution/charts/log-index.ts'
import { listRows } from '../../../node/api/charts/chart-rows.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { announcingChanges, undoingChange } from '../../../primitives/calls/charts/announcements.ts'
import {
  chartHead,
  flagsOf,
  foldChart,
  tagsOf,
} from '../../../primitives/calls/charts/chart-log.ts'
import { chartRow } from '../../../primitives/calls/charts/chart-row.ts'
import { idInChart } from '../../../primitives/calls/charts/pack-labels.ts'
import { encode } from '../../../primitives/codec.ts'

const bytes = (length, n) => new Uint8Array(length).fill(n)
const subject = bytes(32, 200)
const idsOf = (keys) => keys.map((key) => idInChart(subject, bytes(16, key)))
const labelsOf = (keys, n) => ({
  kinds: ['type'],
  tags: [bytes(16, n)],
  keys: keys.map((key) => bytes(16, key)),
  flags: keys.map(() => n % 4),
  indexes: keys.map(() => [0]),
})
const packOf = (keys, n, id = n) => ({
  kind: 'pack',
  value: {
    pack: bytes(32, n),
    root: bytes(32, n),
    import: bytes(16, id),
    slots: keys.map((_, i) => i),
    labels: labelsOf(keys, n),
    originals: [],
  },
})
const rowOf = (change, n, transaction = bytes(32, n)) => ({
  transaction,
  height: BigInt(n),
  timeMs: BigInt(n),
  change,
})

/** A client whose node holds `rows` and `pending`, and answers in tiny pages. */
function ledger() {
  const node = { rows: [], pending: [], served: 0 }
  const head = () => ({
    revision: node.rows.length,
    bytes: 0,
    erased: false,
    pending:
      node.pending.length === 0
        ? null
        : { import: bytes(16, 0), packs: node.pending.map(() => subject), bytes: 0 },
  })
  const reader = {
    get: (table, _, at) => (table === heads ? head() : [...node.rows, ...node.pending][at]),
  }
  const client = {
    async callSigned(_, { from = 0, paged = false }) {
      const rows = listRows(reader, subject, from, paged, { page: 400, whole: 1200 })
      node.served += rows.length
      return { head: toHex(encode(chartHead, head())), rows, originals: 0 }
    },
  }
  return { node, client }
}

t.test('an erasure is signed before any row is fetched', async (t) => {
  const { node, client } = ledger()
  node.rows.push(rowOf(packOf([1], 1), 1))
  // The transaction is the first thing that needs the chain.
  const signing = {
    ...client,
    signer: () => ({ id: subject }),
    get chain() {
      throw new Error('signing')
    },
  }
  await t.rejects(erasePatient(signing), { message: 'signing' })
  t.equal(node.served, 0)
})

const plain = ({ entries, histories, waiting, isClosed, lastErasure }) => ({
  entries: entries.map((each) => [
    each.key,
    each.version,
    each.pack.root,
    each.position,
    each.slot,
    each.changedAt,
    each.state,
    each.reason,
    each.history.length,
    flagsOf(each),
    tagsOf(each),
  ]),
  records: [...histories.keys()],
  waiting,
  isClosed,
  lastErasure,
})

function play(node, { kind, keys, pick }, n) {
  const closings = node.rows.filter(({ change }) => change.kind === 'withdrawal')
  const earlier = closings[pick % closings.length]?.transaction ?? bytes(32, 255)
  const some = pick === 0 ? [] : idsOf(keys)
  if (kind === 'pending') return node.pending.push(rowOf(packOf(keys, n, 0), n))
  const pending = node.pending.splice(0)
  if (kind === 'recover') return node.rows.splice(-1 - pick)
  if (kind === 'complete') return node.rows.push(...pending, rowOf(packOf(keys, n, 0), n))
  const changes = {
    pack: packOf(keys, n),
    relabel: { kind: 'relabel', value: labelsOf(keys, n) },
    withdraw: { kind: 'withdrawal', value: { records: idsOf(keys), reason: 'entered-in-error' } },
    announce: announcingChanges(bytes(32, n), some)[0],
    undo: undoingChange(bytes(32, n), [earlier]),
    erase: { kind: 'erasure', value: { records: some } },
  }
  return node.rows.push(rowOf(changes[kind], n, kind === 'erase' ? earlier : undefined))
}

t.test('a followed log equals the whole log, folded at once', async (t) => {
  const step = fc.record({
    kind: fc.constantFrom(
      ...'pack pack pending complete relabel withdraw announce undo erase recover'.split(' '),
    ),
    keys: fc.uniqueArray(fc.nat(5), { minLength: 1, maxLength: 3 }),
    pick: fc.nat(3),
    callers: fc.nat(2),
  })
  const property = fc.property(fc.array(step, { maxLength: 40, size: 'max' }), async (steps) => {
    const { node, client } = ledger()
    for (const [i, each] of steps.entries()) {
      play(node, each, i + 1)
      const calls = Array.from({ length: each.callers }, () => followChartLog(client, subject))
      for (const log of await Promise.all(calls)) {
        const { chart, rows } = log
        for (let n = 1; n <= i + 1; n++) {
          const tagged = chart.entries.filter(
            (entry) => entry.state === 'live' && tagsOf(entry)[0][0] === n,
          )
          const found = newestTagged(log, bytes(16, n))
          assert.ok(found === undefined ? tagged.length === 0 : tagged.includes(found))
        }
        assert.deepEqual(plain(chart), plain(foldChart(subject, node.rows)))
        assert.deepEqual(
          rows.map((row) => row.height),
          [...node.rows, ...node.pending].map((row) => row.height),
        )
      }
    }
    assert.deepEqual((await getChartLog(client, subject)).rows, [...node.rows, ...node.pending])
  })
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 150 }))
})

t.test('a long log that is folded in slices equals one folded at once', async (t) => {
  const { node } = ledger()
  const ballast = (n) => {
    const { value } = packOf([9], n)
    const tags = Array.from({ length: 2000 }, () => bytes(16, n))
    return rowOf({ kind: 'pack', value: { ...value, labels: { ...value.labels, tags } } }, n)
  }
  for (const [at, kind] of ['pack', 'withdraw', 'undo', 'pending'].entries()) {
    for (let n = 0; n < 10; n++) node.rows.push(ballast(100 + 10 * at + n))
    play(node, { kind, keys: [1], pick: 1 }, at + 1)
    const all = [...node.rows, ...node.pending]
    const head = { revision: node.rows.length, bytes: 1e6 }
    const encoded = all.map((row) => toHex(encode(chartRow, row)))
    const fetch = async (from) => ({ head, rows: encoded.slice(from) })
    const client = {}
    for (const turn of ['first', 'next']) {
      const { chart, rows } = await followWith(client, subject, fetch)
      assert.deepEqual(plain(chart), plain(foldChart(subject, node.rows)))
      t.equal(rows.length, all.length, `${kind}, ${turn} reading`)
    }
  }
})

t.test('overlapping reads ask at once, and a late answer never takes the log back', async (t) => {
  const { node, client } = ledger()
  const grow = (n) => node.rows.push(rowOf(packOf([n], n), n))
  grow(1)
  await followChartLog(client, subject)
  const gate = Promise.withResolvers()
  const slow = followWith(client, subject, async (from) => {
    await gate.promise
    return fetchRows(client, subject, from, {})
  })
  const overtaken = followChartLog(client, subject)
  t.equal(node.served, 2, 'the second asks while the first waits')
  grow(2)
  const current = followChartLog(client, subject)
  gate.resolve()
  for (const { head, chart } of await Promise.all([slow, overtaken, current]))
    t.same([head.revision, plain(chart)], [2, plain(foldChart(subject, node.rows))])
  t.equal(node.served, 7, 'only the overtaken read asks again')
})

t.test('a long log is fetched once, and never in part', async (t) => {
  const { node, client } = ledger()
  for (let n = 1; n <= 50; n++) node.rows.push(rowOf(packOf([n], n), n))
  await t.rejects(client.callSigned('chart_changes', {}), { code: 'RPC_RESPONSE_TOO_LARGE' })
  const before = await followChartLog(client, subject)
  node.rows.push(rowOf(packOf([1], 51), 51))
  const after = await followChartLog(client, subject)
  t.equal(node.served, 52, 'the new row and the one before it')
  t.equal(after.chart, before.chart, 'nothing is folded again')
  t.same(
    [before.head.revision, after.head.revision],
    [50, 51],
    'an earlier plan keeps its revision',
  )
})

t.test('the node lists rows undecoded, and reads none of a log that is too long', async (t) => {
  const row = rowOf(packOf([1], 1), 1)
  const encoded = encode(chartRow, row)
  let reads = 0
  const reader = {
    get: (table) => (table === heads ? { revision: 2, bytes: 2 * costOfRow(row) } : assert.fail()),
    getEncoded: () => ++reads && encoded,
  }
  const listWithin = (whole) => listRows(reader, subject, 0, false, { page: 1, whole })
  t.throws(() => listWithin(2 * encoded.length - 1), { code: 'RPC_RESPONSE_TOO_LARGE' })
  t.equal(reads, 0)
  t.strictSame(listWithin(2 * encoded.length), [toHex(encoded), toHex(encoded)])
})

t.test('the cache keeps what was set last, within its size', async (t) => {
  const cache = new SizedCache(10)
  const keptAfter = (key, size) => {
    cache.set(key, key, size)
    return ['a', 'b', 'c'].map((each) => cache.get(each)).join('')
  }
  t.same([keptAfter('a', 4), keptAfter('b', 4), keptAfter('a', 6)], ['a', 'ab', 'ab'])
  t.same([keptAfter('c', 1), keptAfter('b', 11), keptAfter('b', 10)], ['ac', '', 'b'])
})
