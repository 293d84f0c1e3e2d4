// Queued messages that cannot be charted, and what operators are told about the queue.
import t from 'tap'
import { adviseOnGap } from '../../../cli/commands/feed.ts'
import { chooseTerms } from '../../../cli/commands/member/terms.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { Tokens } from '../../../gateway/auth/tokens.ts'
import { Availability } from '../../../gateway/core/availability.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { FeedOrder } from '../../../gateway/core/feed-order.ts'
import { Refusal } from '../../../gateway/core/refusal.ts'
import { HeldStore } from '../../../gateway/feed/held-store.ts'
import { numberKeys } from '../../../gateway/feed/patient-keys.ts'
import { accept, describeForQueue, convertToParts } from '../../../gateway/feed/pipeline.ts'
import { applyBatch } from '../../../gateway/feed/queue-apply.ts'
import { ReviewQueue } from '../../../gateway/feed/review-queue.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { chartHead } from '../../../primitives/calls/charts/chart-log.ts'
import { encode } from '../../../primitives/codec.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { PROTOCOL_CONTRACT } from '../../../primitives/protocol.ts'
import { eventually } from '../../helpers/dev.ts'
import { pid, resultOf } from '../../helpers/clients/feed.ts'

const failWith = (status) => () => Promise.reject(new Refusal(status, 'GATEWAY_UNAVAILABLE', 'no'))

/** A gateway whose sender has been shut out since its messages were acknowledged. */
function startGateway(t) {
  const custodian = {
    findAccounts: async () => [],
    tombstones: async () => [],
    tagKey: async () => undefined,
    reachesNode: async () => true,
  }
  const client = { signer: () => ({ id: new Uint8Array(32) }), nowMs: () => 1_000 }
  const institution = { custodian, client, senders: [] }
  const context = new GatewayContext({}, { institution, logger: silentLogger })
  t.teardown(() => context.stop())
  const service = context.service.bind(context)
  context.service = (Service) => (Service === Tokens ? { renewGrant() {} } : service(Service))
  const stored = new Map()
  Object.assign(context.service(HeldStore), {
    idOf: async (bytes) => String(bytes),
    list: async () => [...stored.keys()].map((id) => ({ id })),
    describe: async () => new Map(),
    message: async (id) => stored.get(id),
    put: async (prefix, id, _about, bytes) => prefix !== 'held' || !!stored.set(id, bytes),
    destroy: async (ids) => ids.forEach((id) => stored.delete(id)),
  })
  const caller = {
    client,
    details: { who: 'Lab' },
    grant: { profile: { kind: 'service', id: 'lab', name: 'Lab' } },
  }
  async function messageOf(value, numbers = 'M4711^^^North^MR') {
    const bytes = Buffer.from(resultOf(pid(numbers, 'Birch^Ada', '19610203'), value))
    const parts = await convertToParts(context, bytes)
    return describeForQueue(context, caller, { bytes, parts, heading: {} })
  }
  const review = context.service(ReviewQueue)
  const settled = () =>
    eventually(
      async () => review.held,
      (all) => all.every(({ failure, isRunning }) => failure && !isRunning),
    )
  return { context, client, custodian, stored, caller, review, messageOf, settled }
}

t.test('a message whose lookup fails for good is held by its numbers', async (t) => {
  const { context, custodian, review, messageOf } = startGateway(t)
  custodian.findAccounts = failWith(500)
  const message = await messageOf(11)
  t.match(await applyBatch(context, [message]), [{ code: 'MESSAGE_HELD' }])
  t.same(review.held[0].keys, numberKeys(toIdentity(message.envelope.patients[0].record)))
})

t.test('a message that keeps failing is held, but an outage is waited out', async (t) => {
  const { context, custodian, stored, messageOf } = startGateway(t)
  let nowMs = 0
  t.capture(performance, 'now', () => nowMs)
  const batch = [await messageOf(11)]
  const applyAt = (seconds) => ((nowMs = seconds * 1_000), applyBatch(context, batch))
  const { tagKey } = custodian
  custodian.findAccounts = failWith(503)
  await t.rejects(applyAt(0), { status: 503 })
  custodian.tagKey = failWith(503)
  for (const seconds of [100, 900]) await t.rejects(applyAt(seconds), { status: 503 })
  custodian.tagKey = tagKey
  for (const seconds of [1_000, 1_059]) await t.rejects(applyAt(seconds), { status: 503 })
  t.match(await applyAt(1_060), [{ code: 'MESSAGE_HELD' }])
  await applyBatch(context, [await messageOf(12)])
  t.equal(stored.size, 2, 'her next message follows at once')
})

/** Makes every attempt at a message fail before it looks for an erasure, outside an outage. */
function failAtFirstStep(context) {
  const availability = context.service(Availability)
  const require = availability.require.bind(availability)
  return (batch) => {
    availability.require = () => ((availability.require = require), failWith(503)())
    return applyBatch(context, batch)
  }
}

for (const [when, isBehind] of [
  ['after a minute', false],
  ['behind a held one', true],
]) {
  t.test(`a message that fails ${when} is not held if its patient was erased`, async (t) => {
    const { context, client, custodian, stored, messageOf, settled } = startGateway(t)
    if (isBehind) await applyBatch(context, [await messageOf(10)]).then(settled)
    const heldBefore = stored.size
    let nowMs = 0
    t.capture(performance, 'now', () => nowMs)
    const apply = failAtFirstStep(context)
    async function giveUpOn(value) {
      const batch = [await messageOf(value)]
      nowMs += 1_000
      if (!isBehind) await t.rejects(apply(batch), { status: 503 })
      nowMs += 60_000
      return apply(batch)
    }

    const head = { revision: 0, bytes: 0, pending: null, erased: true }
    client.callSigned = async () => ({ head: toHex(encode(chartHead, head)), rows: [] })
    custodian.findAccounts = async () => [new Uint8Array(32)]
    await t.rejects(giveUpOn(11), /still applying an erasure/, 'it waits for the custodian')

    custodian.findAccounts = async () => []
    custodian.tombstones = async () => [{ erasedMs: 1_001n }]
    t.match(await giveUpOn(11), [{ code: 'MESSAGE_ERASED' }])
    t.equal(stored.size, heldBefore, 'nothing is copied into the review queue')

    const { tagKey } = custodian
    custodian.tombstones = () => ((custodian.tagKey = failWith(503)), failWith(503)())
    await t.rejects(giveUpOn(12), { status: 503 }, 'an outage during the check is waited out')
    t.equal(stored.size, heldBefore)

    Object.assign(custodian, { tagKey, tombstones: failWith(500) })
    t.match(await giveUpOn(12), [{ code: 'MESSAGE_HELD' }], 'a check that fails loses nothing')
    t.equal(stored.size, heldBefore + 1)
  })
}

for (const [name, act] of [
  ['a sweep', (review) => review.sweep()],
  ['a retry', (review) => review.decide(review.held[0].id, { choice: 'retry' })],
]) {
  t.test(`${name} drops a message that was held before an enrolment and an erasure`, async (t) => {
    const { context, custodian, stored, review, messageOf, settled } = startGateway(t)
    await applyBatch(context, [await messageOf(11)])
    t.match(await settled(), [{ failure: { status: 403 } }])
    for (const [tombstones, left] of [
      [failWith(409), 1],
      [async () => [{ erasedMs: 999n }], 1],
      [async () => [{ erasedMs: 1_001n }], 0],
    ]) {
      custodian.tombstones = tombstones
      await act(review)
      await settled()
      t.equal(stored.size, left)
    }
  })
}

t.test('a message that is not queued waits under every key of its lane', async (t) => {
  const { context, caller, messageOf } = startGateway(t)
  const message = await messageOf(11, 'M4711^^^North^MR~219099998^^^SSA^SS')
  const keysOf = (name) => numberKeys(toIdentity(message.envelope.patients[0][name]))
  t.notSame(new Set(keysOf('all')), new Set(keysOf('record')))
  context.service(FeedOrder).awaitQueued = async (name) => {
    t.same(name().identities.flatMap(numberKeys), keysOf('all'))
    throw new Error('it waits')
  }
  await t.rejects(accept(context, caller, message, 'hold').next(), /it waits/)
})

t.test('the commands say what a gap stops, and what an immediate removal loses', async (t) => {
  t.match(adviseOnGap({ id: 'a', silent: [] }, { config: 'c.yaml' })[0], /no FHIR write/)
  const one = { member: 2, node: 2, active: true, refused: null }
  const activations = [{ contract: PROTOCOL_CONTRACT, version: 5, height: 1 }]
  const membership = { activations, asOf: { height: 1 }, members: [one], nodes: [one] }
  const written = t.capture(process.stderr, 'write')
  await chooseTerms({}, { kind: 'remove', value: { member: 2 } }, membership, { now: true })
  t.match(written.args().join(), /loses the HL7 v2 messages/)
})
