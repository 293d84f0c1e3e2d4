// The e-mail about news: the setting, the quiet day, and that warnings go first.
import * as fc from 'fast-check'
import t from 'tap'
import { ServerPause } from '../../gateway/mail/server-pause.ts'
import { DAY_MS } from '../../primitives/time.ts'
import { eventually } from '../helpers/dev.ts'
import { newsScene, owner } from './mail-news-scene.ts'

t.setTimeout(0)
const SLOW = { timeout: 300_000 }
const SEED = Number(process.env.STELE_TEST_SEED ?? 1)
const HOUR_MS = 3_600_000

t.test('it is off until she asks, follows her address, and ends with it', SLOW, async (t) => {
  const { gateway, arrive, after } = await newsScene(t)
  const { choices, addresses } = gateway
  const ana = owner('ana')
  await t.rejects(choices.setNews(ana, true), { code: 'GATEWAY_NOT_FOUND' })
  await gateway.setAddress('ana', 'ana@mail.example')
  await arrive('ana')
  t.equal(await after(0), 0, 'an address of an earlier release gets none')

  const confirm = async (address) => {
    await gateway.codes.send(ana, { address, language: 'es', portal: 1 })
    await choices.confirm(ana, (await gateway.codes.pending(ana)).code)
  }
  await choices.setNews(ana, true)
  await choices.setNews(ana, false, 5)
  await t.rejects(choices.setNews(ana, false, Date.now() + DAY_MS), { code: 'GATEWAY_BAD_REQUEST' })
  await confirm('new@mail.example')
  t.has(await addresses.findForNews('ana'), { mailbox: { address: 'new@mail.example' } })
  await choices.remove(ana)
  await confirm('third@mail.example')
  t.equal(await addresses.findForNews('ana'), undefined, 'a removal has turned it off')
})

t.test('news of the quiet day is told later, unless it has been closed', SLOW, async (t) => {
  const world = await newsScene(t)
  const { arrive, after, records, server } = world
  await world.subscribe('ana')
  await arrive('ana')
  t.equal(await after(0), 1)
  t.equal(server.received[0].subject, 'There is something new in the portal')
  await arrive('ana')
  t.equal(await after(HOUR_MS), 1)
  world.restart()
  t.equal(await after(23 * HOUR_MS - 1), 1)
  t.equal(await after(1), 2)

  await arrive('ana')
  t.equal(await after(HOUR_MS), 2)
  records.at(-1).isClosed = true
  t.equal(await after(DAY_MS), 2)
  await arrive('ana')
  world.seenHeight = records.length
  t.equal(await after(DAY_MS), 2, 'she has seen it in the portal meanwhile')
  await arrive('ana')
  await world.gateway.choices.setNews(owner('ana'), false)
  t.equal(await after(DAY_MS), 2, 'she has turned it off meanwhile')
})

t.test('after a recovery, an address gets no news until she has reviewed it', SLOW, async (t) => {
  const world = await newsScene(t)
  await world.subscribe('ana')
  await world.arrive('ana')
  world.presentKey = 'recovered'
  t.equal(await world.after(0), 0)
  await world.gateway.choices.reconfirmAddress(
    { account: 'ana', key: 'recovered' },
    'ana@mail.example',
  )
  await world.arrive('ana')
  t.equal(await world.after(0), 1)
})

t.test('two accounts with one address share one message', SLOW, async (t) => {
  const { subscribe, arrive, after } = await newsScene(t)
  for (const account of ['own', 'helper']) {
    await subscribe(account, 'ana@mail.example')
    await arrive(account)
  }
  t.equal(await after(0), 1)
  t.equal(await after(DAY_MS), 1)
})

t.test('whatever fails, messages are a day apart, and no news is lost', SLOW, async (t) => {
  const world = await newsScene(t)
  const { server, records } = world
  await world.subscribe('ana')
  const step = fc.record({
    mode: fc.constantFrom('accept', 'accept', 'busy', 'silent'),
    hours: fc.constantFrom(0, 1, 7, 23, 24),
    arrives: fc.boolean(),
    restarts: fc.boolean(),
  })
  for (const { mode, hours, arrives, restarts } of await fc.sample(step, {
    seed: SEED,
    numRuns: 60,
  })) {
    server.mode = mode
    if (arrives) await world.arrive('ana')
    if (restarts) world.restart()
    await world.after(hours * HOUR_MS)
  }
  server.mode = 'accept'
  const count = await world.after(DAY_MS)
  const times = server.received.map(({ atMs }) => atMs)
  t.ok(count > 5, `${count} messages`)
  t.strictSame(
    times.filter((atMs, at) => atMs - times[at - 1] < DAY_MS),
    [],
  )
  t.ok(times.at(-1) >= records.at(-1).atMs)
  t.equal(await world.after(DAY_MS), count, 'nothing is left to tell')
})

t.test('a warning goes first, and does not wait for a failure of news', SLOW, async (t) => {
  const { gateway, server, subscribe, arrive, after } = await newsScene(t)
  await subscribe('ana')
  await arrive('ana')
  server.mode = 'busy'
  t.equal(await after(0), 0)
  t.equal(await gateway.context.service(ServerPause).remainingMs(), 0)
  server.mode = 'accept'
  t.equal(await after(1_000), 0, 'news leaves a busy server alone')

  await gateway.tell('ana', 'one')
  t.equal(await after(HOUR_MS), 0, 'news waits for the warning')
  await gateway.work()
  await eventually(async () => !gateway.queue.hasDueLetter(), Boolean)
  t.equal(await after(0), 2)
  t.match(server.received[0].subject, /emergency/)
})

t.test('news keeps to its share of the day, and the rest waits its turn', SLOW, async (t) => {
  const { subscribe, arrive, after } = await newsScene(t, { newsPerDay: 24 })
  for (const account of ['a', 'b', 'c']) {
    await subscribe(account)
    await arrive(account)
  }
  const counts = []
  for (let step = 0; step < 6; step++) counts.push(await after(HOUR_MS / 2))
  t.strictSame(counts, [1, 1, 2, 2, 3, 3])
})
