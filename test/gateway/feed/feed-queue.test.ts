// The order and the bounds of the messages that are acknowledged before they are charted.
import assert from 'node:assert/strict'
import { setImmediate } from 'node:timers/promises'
import * as fc from 'fast-check'
import t from 'tap'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { FeedOrder } from '../../../gateway/core/feed-order.ts'
import { Refusal } from '../../../gateway/core/refusal.ts'
import { QueueCopies } from '../../../gateway/feed/copies/queue-copies.ts'
import { BatchApplier, FeedQueue, QUEUED_MAX } from '../../../gateway/feed/queue.ts'
import { decodeQueued, encodeQueued } from '../../../gateway/feed/queued-message.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { noMetrics, silentLogger } from '../../../primitives/ports.ts'
import { SeededRandom } from '../../helpers/raft-random.ts'

/** The numbers 0 and 1 are one patient's, as are 2 and 3, and so on. */
const accountOf = (number) => new Uint8Array(32).fill(number >> 1)
const identityOf = (numbers) =>
  toIdentity({ identifiers: numbers.map((each) => ({ system: 'urn:mrn', value: `M47${each}` })) })

/** A message with two numbers merges their patients. */
function messageOf(id, numbers, bytes = new Uint8Array(1)) {
  const batchKey = numbers.length === 1 ? String(numbers) : undefined
  const patients = [{ all: identityOf(numbers) }]
  return { envelope: { id, numbers, heading: { sender: 'Lab' }, patients, batchKey }, bytes }
}

class Merges {
  #groups = new Map()
  of = (account) => this.#groups.get(toHex(account)) ?? [toHex(account)]

  join(numbers) {
    const group = [...new Set(numbers.map(accountOf).flatMap(this.of))]
    for (const account of group) this.#groups.set(account, group)
    return group
  }
}

/** The real queue, around which `delay` makes every answer late, and so possibly out of date. */
function startQueue({ apply, copies = new Map(), merges = new Merges(), delay = async (x) => x }) {
  const numberOf = ({ value }) => Number(value.slice(3))
  const custodian = {
    findAccounts: ({ identifiers }) => delay(identifiers.map(numberOf).map(accountOf)),
    tagKey: async () => undefined,
  }
  const client = {
    callSigned: (_method, { subject }) => delay({ merged: merges.of(fromHex(subject)) }),
  }
  const context = new GatewayContext(
    {},
    { institution: { custodian, client }, logger: silentLogger },
  )
  const members = {
    isOpen: true,
    async put(content) {
      const number = decodeQueued(content).envelope.id
      copies.set(number, { number, content })
      return { kind: 'stored', number }
    },
    async destroy(numbers) {
      await delay()
      if (!context.signal.aborted) for (const number of numbers) copies.delete(number)
      return true
    },
  }
  const service = context.service.bind(context)
  const standIns = new Map([
    [QueueCopies, members],
    [BatchApplier, { apply }],
  ])
  context.service = (Service) => standIns.get(Service) ?? service(Service)
  const queue = context.service(FeedQueue)
  queue.start(noMetrics, () => delay([...copies.values()]))
  const awaitQueued = (...numbers) =>
    context.service(FeedOrder).awaitQueued(() => ({ identities: [identityOf(numbers)] }))
  return { context, queue, members, awaitQueued }
}

/** Returns the faults of one run, its largest batch, and the most batches that ran at once. */
async function playFeed(seed) {
  const random = new SeededRandom(seed)
  const below = (count) => Math.floor(random.next() * count)
  const delay = async (answer) => {
    for (let turns = below(12); turns > 0; turns--) await setImmediate()
    return answer
  }
  const numbers = Array.from({ length: 12 }, (_, number) => number)
  const truth = new Merges()
  const sent = []
  const applied = new Set()
  const seen = { faults: [], batch: 0, atOnce: 0 }
  const world = { copies: new Map(), merges: new Merges(), delay, apply }
  let running = 0
  async function apply(batch) {
    running++
    seen.atOnce = Math.max(seen.atOnce, running)
    const done = await delay(batch.slice(0, 1 + below(batch.length)))
    running--
    seen.batch = Math.max(seen.batch, done.length)
    for (const { envelope } of done) {
      const { id } = envelope
      if (!sent[id].after.every((each) => applied.has(each))) seen.faults.push(`${id} overtook`)
      const later = sent.filter((each) => applied.has(each.id) && each.after.includes(id))
      if (later.some(({ named }) => String(named) !== envelope.batchKey))
        seen.faults.push(`${id} was repeated after another batch`)
      world.merges.join(envelope.numbers)
      applied.add(id)
    }
    return done.length
  }

  let gateway = startQueue(world)
  for (let id = 0; id < 50; id++) {
    const first = id > 0 && below(3) === 0 ? sent.at(-1).named[0] : random.pick(numbers)
    const named = below(10) === 0 ? [first, random.pick(numbers)] : [first]
    const isSlow = named.length === 1 && below(10) === 0
    const group = truth.join(named)
    const after = sent.filter((each) => group.includes(each.account)).map((each) => each.id)
    sent.push({ id, named, after, account: group[0] })
    if (isSlow) await gateway.awaitQueued(...named).then(() => apply([messageOf(id, named)]))
    else await gateway.queue.add(messageOf(id, named))
    if (below(3) === 0) await delay()
    if (below(25) > 0) continue
    await gateway.context.stop()
    gateway = startQueue(world)
  }
  await gateway.awaitQueued(...numbers)
  await gateway.context.stop()
  assert.deepEqual([applied.size, world.copies.size, gateway.queue.status().bytes], [50, 0, 0])
  return seen
}

t.test(
  "a patient's messages keep their order through merges, slow senders and kills",
  async (t) => {
    const runs = []
    for (let seed = 1; seed <= 40; seed++) runs.push({ seed, ...(await playFeed(seed)) })
    t.same(
      runs.filter(({ faults }) => faults.length > 0),
      [],
    )
    t.ok(
      runs.some(({ batch }) => batch > 2),
      'messages share a write',
    )
    t.ok(
      runs.some(({ atOnce }) => atOnce > 3),
      'patients are charted side by side',
    )
  },
)

t.test('a patient who must wait delays no other, and is tried again', async (t) => {
  const applied = []
  let isDown = true
  const { context, queue, awaitQueued } = startQueue({
    async apply([{ envelope }]) {
      if (isDown && envelope.id === 0) throw new Refusal(503, 'GATEWAY_UNAVAILABLE', 'it is down')
      applied.push(envelope.id)
      return 1
    },
  })
  t.teardown(() => context.stop())
  for (const number of [0, 1, 2]) await queue.add(messageOf(number, [number]))
  await awaitQueued(2)
  t.match(queue.status(), { queued: 2, bySender: { Lab: 2 }, waitsFor: 'it is down' })
  isDown = false
  await awaitQueued(0)
  t.same([applied, queue.status().waitsFor], [[2, 0, 1], undefined])
})

t.test('a failing lookup is waited out in an outage, and otherwise stops nobody', async (t) => {
  const applied = []
  const { context, queue, awaitQueued } = startQueue({
    apply: async ([{ envelope }]) => (applied.push(envelope.id), 1),
  })
  t.teardown(() => context.stop())
  let nowMs = 0
  t.capture(performance, 'now', () => (nowMs += 10_000))
  const { custodian, client } = context.institution
  const { findAccounts } = custodian
  const refuse = () => Promise.reject(new Refusal(503, 'GATEWAY_UNAVAILABLE', 'it is down'))
  let tries = 0
  client.signer = () => ({})
  custodian.reachesNode = async () => tries > 2
  custodian.findAccounts = (who) =>
    who.identifiers[0].value === 'M470' ? (tries++, refuse()) : findAccounts(who)
  for (const number of [0, 2]) await queue.add(messageOf(number, [number]))
  await awaitQueued(2)
  t.same([applied, tries], [[0, 2], 4], 'the two tries in the outage do not count')
})

for (const [bound, count, size] of [
  ['count', QUEUED_MAX.messages, 1],
  ['bytes', 4, QUEUED_MAX.bytes / 4],
]) {
  t.test(`a queue that is full by its ${bound} makes the sender wait`, async (t) => {
    const gate = Promise.withResolvers()
    const { context, queue } = startQueue({
      apply: ({ length }) => gate.promise.then(() => length),
    })
    t.teardown(() => context.stop())
    const bytes = new Uint8Array(size)
    for (let id = 0; id < count; id++) await queue.add(messageOf(id, [0], bytes))
    const adding = queue.add(messageOf(count, [2]))
    t.equal(await Promise.race([adding, setImmediate('waits')]), 'waits')
    gate.resolve()
    t.equal(await adding, true)
  })
}

t.test('a message is not queued if members refuse it, or another gateway takes over', async (t) => {
  const { context, queue, members } = startQueue({})
  t.teardown(() => context.stop())
  context.term = { require: () => assert.fail('the term is over') }
  await t.rejects(queue.add(messageOf(0, [0])), /the term is over/)
  members.put = async () => ({ kind: 'refused', reason: 'unavailable' })
  t.equal(await queue.add(messageOf(1, [0])), false)
  t.match(queue.status(), { queued: 0, bytes: 0 })
})

t.test('a stored message comes back byte for byte', async (t) => {
  const comesBack = fc.property(fc.string({ unit: 'binary' }), fc.uint8Array(), (text, bytes) => {
    const message = { envelope: { client: `${text}\n` }, bytes: Buffer.from([10, ...bytes]) }
    assert.deepEqual(decodeQueued(encodeQueued(message)), message)
  })
  await t.resolves(fc.assert(comesBack, { seed: 82 }))
})
