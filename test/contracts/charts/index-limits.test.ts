// An indexed chart where it meets other features at their limits.
import t from 'tap'
import { backlogBytes } from '../../../contracts/charts/volumes/advance.ts'
import { CLOSINGS_MAX } from '../../../contracts/charts/volumes/tables.ts'
import { erasureDecisionBytes, reopeningBytes } from '../../../primitives/calls/charts/charts.ts'
import { openedEvent, PAGE_LIMITS } from '../../../primitives/calls/charts/chart-requests.ts'
import { foundEvent } from '../../../primitives/calls/search.ts'
import { decode } from '../../../primitives/codec.ts'
import { times } from '../../fuzz/draw.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { bytes32, sectionOf, signerOf } from '../../helpers/contract-world.ts'
import { SearchWorld } from '../../helpers/worlds/search-world.ts'

const governance = signerOf('governance 1')

function scene(isDivided = true) {
  const world = new ChartWorld()
  const subject = world.patient.account
  if (isDivided) world.divide(500_000)
  world.grant()
  function send(call, args) {
    const { code, tx } = world.call(world.hospital, 'charts', call, args)
    if (code !== 'OK') throw new Error(`${call}: ${code}`)
    return tx
  }
  const withdraw = (records) => send('withdraw', { subject, records, reason: 'duplicate' })
  function reopen(withdrawals) {
    const signature = governance.sign(reopeningBytes(world.chain, subject, withdrawals))
    send('reopen', { subject, withdrawals, signature })
  }
  return { world, subject, send, withdraw, reopen }
}

for (const isDivided of [false, true]) {
  t.test(
    `any number of withdrawals can be undone, ${isDivided ? 'with' : 'without'} an index`,
    async (t) => {
      const { world, subject, withdraw, reopen } = scene(isDivided)
      const record = bytes32('a record of format 1')
      const first = world.registration(subject, record, [sectionOf('d'), sectionOf('b')])
      world.call(world.hospital, 'records', 'register', first)
      const ids = times(CLOSINGS_MAX + 4, () => {
        const id = withdraw([record])
        world.store([{ record }], { originals: [{ record, latest: 1 }] })
        return id
      })
      const open = () =>
        [1, 2, 3, 4].filter(
          (version) => world.askOne(record, { version }).decision.decision === 'permit',
        )
      t.same(open(), [])
      reopen(ids.slice(3))
      t.same(open(), [4])
      reopen(ids.slice(1, 3))
      t.same(open(), [2, 3, 4])
      reopen(ids.slice(0, 1))
      t.same(open(), [1, 2, 3, 4])
    },
  )
}

t.test('calls that no limit stops leave no backlog for every read to pay for', async (t) => {
  const { world, subject, send, withdraw, reopen } = scene()
  const backlog = () => backlogBytes(world.reader, subject)
  const [completed, hastened, withdrawn] = times(3, (pack) => {
    const names = times(256, (i) => `${pack} ${i}`)
    world.store(names)
    return names.map((name) => world.recordId(name))
  })
  const [due, erasure] = [completed, hastened].map((records) => send('erase', { subject, records }))
  reopen([withdraw(withdrawn)])
  t.equal(backlog(), 0, 'reopen')
  const signature = governance.sign(erasureDecisionBytes(world.chain, erasure, 'skip-delay'))
  send('decideErasure', { erasure, decision: 'skip-delay', signature })
  t.equal(backlog(), 0, 'decideErasure')
  world.block([], 20_000n)
  send('completeErasure', { erasure: due })
  t.equal(backlog(), 0, 'completeErasure')
})

t.test('the keys of a hit follow its slots after a compaction', async (t) => {
  const world = new SearchWorld()
  world.grant()
  for (const name of 'abc') world.store([name])
  world.compact([0, 2])
  const hit = world.handle(world.search(), [...'abc'])
  const args = { ...hit, readerKey: world.fresh(), detailsHash: world.fresh() }
  const { events } = world.call(world.doctor, 'access', 'requestHit', args)
  t.same(
    decode(openedEvent, events[1].data).packs.map(({ slots }) => slots),
    [[510, 511], [0]],
  )
  t.same(
    decode(foundEvent, events[2].data).keys,
    [...'cab'].map((name) => world.recordId(name).subarray(0, 16)),
  )
})

t.test('hits that an undone compaction has scattered are refused, not cut short', async (t) => {
  const world = new SearchWorld()
  world.grant()
  const names = times(PAGE_LIMITS.packsMax + 1, String)
  for (const name of names) world.store([name])
  const pack = world.compact([0, 1])
  const hit = world.handle(world.search(), names)
  const disclose = () => {
    const args = { ...hit, readerKey: world.fresh(), detailsHash: world.fresh() }
    return world.call(world.doctor, 'access', 'requestHit', args).code
  }
  t.equal(disclose(), 'OK')
  t.equal(world.call(world.hospital, 'charts', 'undoCompaction', { pack }).code, 'OK')
  t.equal(disclose(), 'HIT_OUTDATED')
})

t.test('what fitted one decision, as a handle does, still fits after a compaction', async (t) => {
  const { world } = scene()
  const names = times(PAGE_LIMITS.packsMax + 2, String)
  for (const name of names) world.store([name])
  world.compact([0, PAGE_LIMITS.packsMax])
  const hits = names.slice(0, PAGE_LIMITS.packsMax)
  const keys = hits.map((name) => world.recordId(name).subarray(0, 16))
  t.same(world.named(world.ask(world.doctor, { selection: { keys } }), names), hits)
  t.same(
    [...world.pages()].flatMap((page) => world.named(page, names)),
    names,
    'and a full page goes on',
  )
})

t.test('named records that are unchanged or closed cost no reading of their packs', async (t) => {
  const { world, withdraw } = scene()
  // Together these rows cost more than a block.
  const large = world.labels([{ name: 'a', tags: times(2816, String) }, 'b'])
  const records = times(80, (pack) => {
    const pair = [`a${pack}`, `b${pack}`]
    world.store(pair, { labels: { ...large, keys: world.labels(pair).keys } })
    return pair.map((name) => world.recordId(name))
  }).flat()
  const keys = records.map((record) => record.subarray(0, 16))
  const ask = (changedAfter) => world.ask(world.doctor, { selection: { keys, changedAfter } })
  t.equal(ask(world.height - 1n).entries.length, 2)
  withdraw(records.slice(0, -1))
  t.equal(ask(0n).entries.length, 1)
})
