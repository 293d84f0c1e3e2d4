// A record is news if a version of it arrived unmarked, and the ledger would open it now. Nothing else is.
import assert from 'node:assert/strict'
import t from 'tap'
import { sourcesAt } from '../../../contracts/index.ts'
import { ChartNews } from '../../../node/api/charts/news.ts'
import { findNews } from '../../../node/charts/news.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { reopeningBytes } from '../../../primitives/calls/charts/charts.ts'
import { NO_NEWS_MARK } from '../../../primitives/calls/charts/no-news.ts'
import { Draw, times } from '../../fuzz/draw.ts'
import { sectionOf, signerOf } from '../../helpers/contract-world.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { ConsentWorld } from '../../helpers/worlds/consent-world.ts'

const NAMES = times(8, (at) => `record ${at}`)
const { signal } = new AbortController()

function scene({ isDivided = false } = {}) {
  const world = new ConsentWorld()
  const subject = world.patient.account
  if (isDivided) world.divide()
  const parent = world.enroll(1, 'patient', 'parent')
  world.send(world.patient, 'guardians', 'appoint', {
    seq: ++world.patient.seq,
    representative: parent.account,
    until: world.timeMs + DAY_MS,
  })
  const spent = { reads: 0 }
  const reader = { get: (...args) => (spent.reads++, world.reader.get(...args)) }
  const backlog = { sinceMs: undefined }
  const parts = {
    clock: { nowMs: () => Number(world.timeMs) },
    world: {
      view: () => world.state,
      get height() {
        return Number(world.height)
      },
    },
  }
  const node = new ChartNews(parts, { overdueSinceMs: () => backlog.sinceMs })
  const readers = [
    { actor: world.doctor, purpose: 'TREAT', capacity: 'self' },
    { actor: world.patient, purpose: 'PATRQT', capacity: 'self' },
    { actor: parent, purpose: 'PWATRNY', capacity: 'guardian' },
  ]
  return {
    world,
    subject,
    readers,
    spent,
    backlog,
    node,
    async named({ actor, purpose, capacity }, after) {
      const reading = { part: 'body', action: 'read', readerKey: new Uint8Array(32) }
      const use = { subject, requester: actor.account, purpose, capacity, ...reading }
      const query = { use, after, upTo: BigInt(world.height) }
      const sources = () => sourcesAt(reader, world.timeMs)
      const found = await Array.fromAsync(findNews(sources, query, async () => {}))
      return found.map(({ record }) => toHex(record))
    },
    async mark({ actor, purpose }, after) {
      const charts = [{ subject: toHex(subject), after: Number(after), purpose }]
      const { items } = await node.mark({ charts }, { account: toHex(actor.account) }, signal)
      return items[0].status
    },
  }
}

async function play(seed, reached) {
  const draw = new Draw(`news ${seed}`)
  const { world, subject, readers, named, mark } = scene({ isDivided: seed % 2 === 1 })
  const height = () => BigInt(world.height)
  const send = (call, args) => world.send(world.hospital, 'charts', call, { subject, ...args })
  /** The model: the height of each record's last arrival. */
  const arrivals = new Map()
  const withdrawals = []
  const opened = [0n]
  let consent = world.grant()

  const labelled = (name, tags = []) => ({ name, tags, confidentiality: draw.of('N', 'N', 'R') })
  function arrive(names, code) {
    if (code === 'OK') for (const name of names) arrivals.set(name, height())
    return code
  }
  const moves = {
    store: (name) => arrive([name], world.store([labelled(name), { name: 'own', internal: true }])),
    restate: (name) => world.store([labelled(name, [NO_NEWS_MARK])]),
    message: (name) =>
      arrive([name], world.store([labelled(name), labelled(`copy ${height()}`, [NO_NEWS_MARK])])),
    import(name) {
      const id = world.fresh(16)
      world.store([labelled(name)], { import: { id, part: 0, last: false } })
      // A reader who opens the chart now does not see the first pack yet.
      opened.push(height())
      const last = `last ${height()}`
      return arrive([name, last], world.store([last], { import: { id, part: 1, last: true } }))
    },
    relabel(name) {
      const labels = world.labels([labelled(name, draw.some([NO_NEWS_MARK], 0.5))])
      return send('relabel', { revision: world.revision, labels }).code
    },
    withdraw(name) {
      const { id, code } = send('withdraw', {
        records: [world.recordId(name)],
        reason: 'duplicate',
      })
      if (code === 'OK') withdrawals.push(id)
      return code
    },
    reopen() {
      if (withdrawals.length === 0) return 'none'
      const bytes = reopeningBytes(world.chain, subject, withdrawals)
      const signature = signerOf('governance 1').sign(bytes)
      return send('reopen', { withdrawals: withdrawals.splice(0), signature }).code
    },
    erase: (name) => send('erase', { records: [world.recordId(name)] }).code,
    compact: () => (world.compact() ? 'OK' : 'none'),
    share() {
      world.revoke(consent)
      consent = world.grant({ confidentialityMax: draw.of('N', 'R') })
      return 'OK'
    },
  }

  for (let step = 0; step < 24; step++) {
    const kind = step === 0 ? 'store' : draw.of(...Object.keys(moves))
    if (moves[kind](draw.of(...NAMES)) === 'OK') reached.add(kind)
    const reader = draw.of(...readers)
    const { actor, ...use } = reader
    const open = world.reads(actor, use)
    for (const after of [opened.at(-1), draw.of(...opened)]) {
      const expected = open.filter((name) => arrivals.get(name) > after)
      const where = `seed ${seed}, step ${step}: ${kind}`
      assert.deepEqual(
        (await named(reader, after)).sort(),
        expected.map((name) => toHex(world.recordId(name))).sort(),
        where,
      )
      assert.equal(await mark(reader, after), expected.length > 0 ? 'news' : 'none', where)
      reached.add(expected.length > 0 ? 'news' : 'no news')
    }
    if (draw.chance(0.4)) opened.push(height())
  }
  return Object.keys(moves)
}

t.test('news is what has arrived, among what the ledger opens', async (t) => {
  const reached = new Set()
  let kinds
  for (let seed = 0; seed < bySize({ usual: 6, full: 200 }); seed++)
    kinds = await play(seed, reached)
  t.same(reached, new Set([...kinds, 'news', 'no news']))
})

t.test('a mark says when the chart is closed, or may be incomplete', async (t) => {
  const { world, subject, readers, backlog, mark, named } = scene()
  const [doctor] = readers
  world.store(['a'])
  t.equal(await mark(doctor, 0n), 'closed')
  world.grant()
  const after = BigInt(world.height)
  world.store([{ name: 'closed', confidentiality: 'V' }])
  t.equal(await mark(doctor, after), 'none')
  backlog.sinceMs = 1
  t.equal(await mark(doctor, after), 'delayed')

  const record = world.fresh()
  const args = world.registration(subject, record, [sectionOf('d'), sectionOf('b')])
  world.call(world.hospital, 'records', 'register', args)
  t.same(await named(doctor, after), [toHex(record)], 'a format 1 record is news too')
  t.same(await named(doctor, BigInt(world.height)), [])
  const beforeRepack = BigInt(world.height)
  const originals = [{ record, latest: 1 }]
  t.equal(world.store([{ name: 'repacked', record, tags: [NO_NEWS_MARK] }], { originals }), 'OK')
  t.same(await named(doctor, beforeRepack), [], 'its repack is not')
  t.same(await named(doctor, after), [toHex(record)], 'and does not hide its arrival')

  world.send(world.doctor, 'emergency', 'declare', { subject })
  t.equal(await mark({ ...doctor, purpose: 'BTG' }, 0n), 'closed', 'an emergency gives no mark')
  world.send(world.patient, 'charts', 'eraseAll', { subject })
  t.equal(await mark(doctor, 0n), 'closed')
})

t.test('a repeated chart is walked once, and an account has few calls at once', async (t) => {
  const { world, subject, node } = scene()
  world.grant()
  world.store([{ name: 'closed', confidentiality: 'V' }])
  const { state } = world
  const get = t.capture(state, 'get', state.get)
  const chart = { subject: toHex(subject), after: 0, purpose: 'TREAT' }
  const ask = (count, { account } = world.doctor) =>
    node.mark({ charts: times(count, () => chart) }, { account: toHex(account) }, signal)
  await ask(1)
  const readsOfOne = get().length
  t.ok(readsOfOne > 0)
  t.equal((await ask(128)).items.length, 128)
  t.ok(get().length <= readsOfOne)

  const calls = Promise.allSettled(times(67, () => ask(1)))
  await t.resolves(ask(1, world.patient), 'another account has slots of its own')
  const refused = (await calls).flatMap(({ reason }) => reason?.code ?? [])
  t.same(refused, ['RPC_RATE_LIMITED'])
  await t.resolves(ask(1))
})

t.test('finding news costs no more in a long chart', async (t) => {
  async function readsAfter(messages) {
    const { world, readers, spent, named } = scene({ isDivided: true })
    world.grant()
    for (let at = 0; at < messages; at++) world.store([`result ${at}`])
    const after = BigInt(world.height)
    world.store(['new'])
    t.equal((await named(readers[0], after)).length, 1)
    return spent.reads
  }
  const short = await readsAfter(20)
  const long = await readsAfter(bySize({ usual: 200, full: 20_000 }))
  t.ok(long <= 2 * short, `${long} reads against ${short}`)
})
