// The copies of a gateway's queue: what is stored comes back, and what is destroyed does not.
import assert from 'node:assert/strict'
import { createHash, randomBytes } from 'node:crypto'
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { nodeFiles } from '../../../node/backup/file-source.ts'
import { OVERDUE_MS } from '../../../node/records/queue-backlogs.ts'
import { queueFolder } from '../../../node/records/queue-store.ts'
import { queueTimesFile } from '../../../node/records/queue-times.ts'
import { QUEUE_LIMITS } from '../../../primitives/custody/queue-copies.ts'
import { startHolders, textOf } from './queue-holders.ts'

t.setTimeout(180_000)

const refused = (reason) => ({ kind: 'refused', reason })
const put = (copies, text) => copies.put(Buffer.from(text))

async function store(copies, ...texts) {
  const results = await Promise.all(texts.map((text) => put(copies, text)))
  for (const { kind, reason } of results) assert.equal(kind, 'stored', reason)
  return results.map(({ number }) => number)
}

async function recover(copies, accepted?) {
  const opened = await copies.open(accepted)
  assert.equal(opened.kind, 'open', JSON.stringify(opened))
  return opened.messages.map(({ content }) => textOf(content))
}

async function begin(t, count?, options?) {
  const net = await startHolders(t, count)
  const copies = net.gateway(options?.(net))
  assert.deepEqual(await recover(copies), [])
  return { net, copies }
}

function rawFiles(dataDir) {
  const folder = queueFolder(dataDir)
  return Buffer.concat(readdirSync(folder).map((name) => readFileSync(join(folder, name))))
}

await t.test('a put asks each member once, and does not wait for a frozen one', async (t) => {
  const { net, copies } = await begin(t)
  await store(copies, 'a')
  net.set('frozen', 2)
  net.sent.length = 0
  await store(copies, 'b')
  t.same(
    net.sent.map(({ to }) => to),
    [2, 3, 4],
  )
  await store(copies, ...Array(40).fill('c'))
  t.equal(net.sent.filter(({ to }) => to === 2).length, 16, 'its open requests are bounded')
  t.equal((await recover(net.gateway())).length, 42, 'nor does a restart wait for it')
})

await t.test('a destroyed copy is overwritten, and a late put does not revive it', async (t) => {
  const { net, copies } = await begin(t)
  const [, second] = await store(copies, 'first message', 'second message')
  const latePut = net.sent.findLast(({ to }) => to === 2)
  const fetched = await net.call('queue_fetch', { node: 1, numbers: [String(second)] })
  const salt = Buffer.from(fetched.copies[0].sealed, 'hex').subarray(0, 32)
  const keyHolders = () => [1, 2, 3, 4].filter((m) => rawFiles(net.dataDir(m)).includes(salt))
  await net.quiet()
  t.same(keyHolders(), [1, 2, 3, 4])
  t.notOk(rawFiles(net.dataDir(2)).includes('message'))
  t.same(await Array.fromAsync(nodeFiles(net.dataDir(2))), [], 'a backup takes no copy')

  net.set('away', 4)
  t.ok(await copies.destroy([second]))
  await net.restart(2)
  await latePut.deliverAgain()
  t.same(keyHolders(), [4])
  await store(copies, 'third message')
  await net.restart(1)
  await net.restart(4)
  await net.maintain()
  t.same(keyHolders(), [], 'the member that was away follows')
  t.same(await net.heldAt(4), ['first message', 'third message'])
})

await t.test('one holder suffices for a restore, and two absent ones are a gap', async (t) => {
  const { net, copies } = await begin(t)
  await store(copies, 'a')
  await net.quiet()
  net.set('away', 4)
  const [, applied] = await store(copies, 'b', 'c', 'd')
  await copies.destroy([applied])
  await net.loseMachine(1)
  net.set('up', 4)
  net.set('away', 2)
  net.set('starting', 3)
  const restored = net.gateway()
  const gap = { lost: [], isTailUnknown: true, silent: [2, 3] }
  t.same(await restored.open(), { kind: 'gap', gap, found: 1 })
  t.same(await put(restored, 'e'), refused('closed'))
  net.set('up', 3)
  t.same(await recover(restored), ['a', 'b', 'd'])
  net.set('away', 3, 4)
  t.same(await recover(net.gateway()), ['a', 'b', 'd'], 'the new node has them all now')
})

await t.test('a new node does not vouch for what its predecessor held', async (t) => {
  const { net, copies } = await begin(t)
  await store(copies, 'a')
  for (const member of [1, 2, 3]) await net.loseMachine(member)
  const { gap } = await net.gateway().open()
  t.same(gap, { lost: [], isTailUnknown: true, silent: [2, 3] })
  t.same(await recover(net.gateway(), gap), ['a'])
})

await t.test('a renumbered copy is a loss, which only its acceptance passes', async (t) => {
  const { net, copies } = await begin(t)
  const [first] = await store(copies, 'a')
  const [second] = await store(copies, 'b')
  const [other] = (await net.call('queue_fetch', { node: 1, numbers: [String(second)] })).copies
  await net.call('queue_put', { epoch: String(first), copy: { ...other, number: String(first) } })
  await net.quiet()
  const { gap } = await net.gateway().open()
  t.same(gap.lost, [first])
  t.match(await net.gateway().open({ ...gap, lost: [second] }), { kind: 'gap' })
  t.same(await recover(net.gateway(), gap), ['b'])
  t.same(await recover(net.gateway()), ['b'], 'the next start does not ask again')
})

await t.test('a message that was on its way at a crash leaves no gap', async (t) => {
  const overtaken = Promise.withResolvers()
  let puts = 0
  const { net, copies } = await begin(t, 4, ({ call }) => ({
    callSigned(name, params) {
      if (name !== 'queue_put') return call(name, params)
      puts += 1
      return puts === 1 ? new Promise(() => {}) : call(name, params).finally(overtaken.resolve)
    },
  }))
  for (const text of ['a', 'b']) void put(copies, text).then(() => t.fail('acknowledged'))
  await overtaken.promise
  t.same(await recover(net.gateway()), ['b'])
})

await t.test('a takeover shuts out the former gateway, even with an earlier clock', async (t) => {
  const { net, copies } = await begin(t)
  const [first] = await store(copies, 'a')
  const next = net.gateway({ nowMs: () => Date.now() - 3_600_000 })
  t.same(await recover(next), ['a'])
  t.same(await put(copies, 'late'), refused('closed'))
  t.notOk(await copies.destroy([first]))
  t.ok((await store(next, 'b'))[0] > first + 1)
  t.same(await net.heldAt(2), ['a', 'b'])
})

await t.test('only the owner reaches its copies, and only its key opens them', async (t) => {
  const { net, copies } = await begin(t)
  const [number] = await store(copies, 'a')
  t.same(await net.call('queue_fetch', { node: 3, numbers: [String(number)] }, 2), { copies: [] })
  const neighbour = net.gateway({ callSigned: (name, params) => net.call(name, params, 2) })
  t.same(await recover(neighbour), [])
  await neighbour.destroy([number, ...(await store(neighbour, 'theirs'))])
  t.same(await net.heldAt(3), ['a'])
  t.match(await net.gateway({ key: randomBytes(32) }).open(), { kind: 'gap', found: 0 })
  await t.rejects(net.call('queue_list', { fence: '9'.repeat(18) }), {
    code: 'VAULT_INPUT_INVALID',
  })
})

await t.test('without two other holders the caller is told, and nothing stays', async (t) => {
  const small = await begin(t, 2)
  t.same(await put(small.copies, 'a'), refused('unavailable'))
  t.same(await recover(small.net.gateway()), [])

  const { net, copies } = await begin(t)
  net.set('older', 3, 4)
  t.same(await recover(copies), [])
  t.same(await put(copies, 'a'), refused('unavailable'))
  net.set('up', 3)
  await copies.retry()
  await store(copies, 'b')
  net.set('away', 3)
  t.same(await put(copies, 'c'), refused('unavailable'))
  await copies.retry()
  t.same(await net.heldAt(2), ['b'])
  net.sent.length = 0
  t.same(await put(copies, 'd'), refused('unavailable'))
  t.same(net.sent, [], 'later messages wait for nobody')
})

await t.test('a leaving member queues no more, and its copies end with it', async (t) => {
  const { net, copies } = await begin(t)
  await store(copies, 'a')
  net.ledger.leaving = 1
  t.same(await put(copies, 'b'), refused('unavailable'))
  await copies.retry()
  await net.maintain(2)
  t.same(await net.heldAt(2), ['a'])
  net.ledger.left = 1
  await net.maintain(2)
  t.same(await net.heldAt(2), [])
})

/** Runs the background work of these members' nodes, and returns what the last says of member 1. */
async function overdueAt(net, ...members) {
  await net.quiet()
  for (const member of members) for (const { pass } of net.backlogs(member).background) await pass()
  return net.backlogs(members.at(-1)).overdueSinceMs(1)
}

await t.test('every node learns of messages that wait for minutes', async (t) => {
  const { net, copies } = await begin(t)
  net.set('away', 4)
  const [first] = await store(copies, 'a')
  t.equal(await overdueAt(net, 2, 3), undefined, 'a short wait is usual')
  const storedMs = net.clock.nowMs()
  net.clock.aheadMs += OVERDUE_MS / 2
  await overdueAt(net, 2, 3)
  const [second] = await store(copies, 'b')
  await overdueAt(net, 2, 3)

  net.clock.aheadMs += OVERDUE_MS / 2 + 1
  net.set('away', 1, 2)
  net.set('up', 4)
  await net.restart(3)
  const sinceMs = await overdueAt(net, 4)
  t.ok(sinceMs <= storedMs, 'from one holder that has restarted, at a node that holds nothing')
  t.equal(net.backlogs(4).overdueSinceMs(2), undefined, 'only of their owner')
  net.set('older', 3)
  t.equal(await overdueAt(net, 4), sinceMs, 'a holder that falls silent ends no warning')

  net.set('up', 1, 2)
  await copies.destroy([first])
  t.equal(await overdueAt(net, 4), undefined, 'the next message has not waited for so long')
  net.clock.aheadMs += OVERDUE_MS
  t.ok((await overdueAt(net, 4)) > storedMs)
  await copies.destroy([second])
  net.set('away', 1)
  net.set('up', 3)
  t.same(await net.heldAt(3), ['a', 'b'])
  t.equal(await overdueAt(net, 3), undefined, 'the copies of a holder that was away do not count')
})

await t.test("one other member's word ends no warning, and a removal does", async (t) => {
  const { net, copies } = await begin(t)
  const numbers = await store(copies, 'a')
  await overdueAt(net, 4)
  net.clock.aheadMs += OVERDUE_MS + 1
  net.set('away', 3, 4)
  await copies.destroy(numbers)
  await net.quiet()
  net.set('away', 1)
  net.set('up', 3, 4)
  await net.restart(4)
  t.type(await overdueAt(net, 4), 'number')
  net.ledger.removed = 1
  t.equal(await overdueAt(net, 4), undefined)
})

await t.test('a message whose copies are all lost is still unapplied', async (t) => {
  const { net, copies } = await begin(t)
  net.set('away', 4)
  const [, second] = await store(copies, 'a', 'b')
  await copies.destroy([second])
  await overdueAt(net, 2)
  // Only the progress record reaches member 4, since the owner has lost its copy too.
  const { record } = (await net.call('queue_list', {})).holders[0]
  await net.loseMachine(1)
  net.set('up', 4)
  await net.call('queue_settle', { record, isFirst: false })
  for (const member of [2, 3]) {
    await net.quiet()
    rmSync(queueFolder(net.dataDir(member)), { recursive: true })
    writeFileSync(queueTimesFile(net.dataDir(member)), 'damaged')
    await net.restart(member)
  }
  await overdueAt(net, 2)
  net.clock.aheadMs += OVERDUE_MS + 1
  t.same(await net.heldAt(4), [])
  t.type(await overdueAt(net, 2), 'number')
})

await t.test('the size of a message and the length of the queue are bounded', async (t) => {
  const { net, copies } = await begin(t)
  const largest = 'x'.repeat(QUEUE_LIMITS.contentBytes)
  await store(copies, largest, largest)
  t.same(await put(copies, `${largest}x`), refused('too-large'))
  // Only the gateway's count matters from here on, so the copies are not written.
  const next = net.gateway({
    callSigned: async (name, params) =>
      name === 'queue_put' ? { outcome: 'safe' } : net.call(name, params),
  })
  t.equal((await recover(next)).filter((text) => text === largest).length, 2)
  const [number] = await store(next, ...Array(QUEUE_LIMITS.messages - 2).fill('a'))
  t.same(await put(next, 'b'), refused('full'))
  await next.destroy([number])
  await store(next, 'b')
})

for (const seed of [1, 2]) {
  await t.test(`every recovery finds exactly the unfinished messages, seed ${seed}`, async (t) => {
    let draws = 0
    const pick = (bound) => createHash('sha256').update(`${seed} ${draws++}`).digest()[0] % bound
    const { net, copies: first } = await begin(t)
    let copies = first
    const waiting = new Map([[(await store(copies, 'start'))[0], 'start']])
    for (let step = 0; step < 60; step++) {
      await net.quiet()
      net.set('up', 2, 3, 4)
      net.set('away', 2 + pick(3))
      const action = pick(8)
      if (action < 3) {
        const texts = [`${step}a`, `${step}b`]
        for (const [i, number] of (await store(copies, ...texts)).entries())
          waiting.set(number, texts[i])
      } else if (action < 5) {
        const done = [...waiting.keys()].filter(() => pick(3) === 0)
        assert.ok(await copies.destroy(done))
        for (const number of done) waiting.delete(number)
      } else {
        await (action === 5 ? net.restart(1 + pick(4)) : net.loseMachine(1))
        copies = net.gateway()
        assert.deepEqual(await recover(copies), [...waiting.values()], `step ${step}`)
      }
    }
    await net.quiet()
    net.set('up', 2, 3, 4)
    await net.maintain()
    for (const member of [1, 2, 3, 4])
      t.same(await net.heldAt(member), [...waiting.values()].sort())
  })
}
