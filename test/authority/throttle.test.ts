// Who is throttled for wasted work, for how long, and what counts as a break-glass.
import Fastify from 'fastify'
import t from 'tap'
import { refusal } from '../../client/transports/json-rpc.ts'
import { DutyCycle } from '../../consensus/duty-cycle.ts'
import { refusalOf } from '../../gateway/core/refusal.ts'
import { sendRefusal } from '../../gateway/fhir/http.ts'
import { senderOf } from '../../node/transactions/senders.ts'
import { Throttle } from '../../node/transactions/throttle.ts'
import { toErrorObject } from '../../rpc/error-map.ts'
import { ConsentWorld } from '../helpers/worlds/consent-world.ts'

const world = new ConsentWorld()
const sender = (actor, contract, call, args) =>
  senderOf(world.reader, world.transaction(actor, contract, call, args), world.timeMs)
const asking = (actor, purpose, subject = world.patient.account) =>
  sender(actor, 'access', 'requestChart', {
    subject,
    selection: { classes: [], keys: [], changedAfter: 0n, after: null },
    part: 'body',
    action: 'read',
    purpose,
    localPurpose: null,
    capacity: 'emergency',
    readerKey: world.fresh(),
    detailsHash: world.fresh(),
  })

t.test(
  'only a licensed clinician’s break-glass is urgent, and has a throttle of its own',
  async (t) => {
    const { doctor, patient, hospital } = world
    const unlicensed = world.enroll(2, 'clinician', 'student')
    t.match(sender(doctor, 'emergency', 'declare', { subject: patient.account }), {
      isUrgent: true,
    })
    t.match(asking(doctor, 'BTG'), { isUrgent: true, member: 2 })
    t.match(asking(doctor, 'TREAT'), { isUrgent: false, pendingMax: 4096 })
    t.match(asking(unlicensed, 'BTG'), { isUrgent: false })
    t.match(asking(patient, 'BTG'), { isUrgent: false, pendingMax: 64 })
    t.match(asking(hospital, 'BTG'), { isUrgent: false, pendingMax: Infinity })
    const asked = [
      asking(doctor, 'TREAT'),
      asking(doctor, 'BTG'),
      asking(doctor, 'BTG', world.fresh()),
    ]
    t.equal(new Set(asked.map(({ scope }) => scope)).size, 3)
  },
)

t.test('the wait doubles up to a minute, ends, and is forgiven', async (t) => {
  let nowMs = 0
  const throttle = new Throttle({ monotonicMs: () => nowMs })
  const waits = [1, 2, 3, 4, 5, 6, 7].map((n) =>
    throttle.penalise('ana', `tx ${n}`, 'TX_COST_TOO_HIGH'),
  )
  t.same(waits, [2_000, 4_000, 8_000, 16_000, 32_000, 60_000, 60_000])
  throttle.evicted('ana', 'behind')
  nowMs = 59_000
  const told = { code: 'ACCOUNT_THROTTLED', retryable: true, details: { retryAfterMs: 1_000 } }
  t.throws(() => throttle.mustAllow('ana', 'new'), told)
  t.match(throttle.refusalOf('behind'), told)
  t.doesNotThrow(() => throttle.mustAllow('ben', 'other'))
  nowMs = 60_000
  t.doesNotThrow(() => throttle.mustAllow('ana', 'behind'))
  t.throws(() => throttle.mustAllow('ana', 'tx 1'), { code: 'TX_COST_TOO_HIGH', retryable: false })
  nowMs = 600_000
  t.equal(throttle.penalise('ana', 'tx 8', 'TX_ABORTED'), 2_000)
})

t.test('a FHIR client is told of the cost, and when to try again', async (t) => {
  const throttle = new Throttle({ monotonicMs: () => 0 })
  for (const key of ['first', 'second', 'third']) throttle.penalise('ana', key, 'TX_COST_TOO_HIGH')
  throttle.evicted('ana', 'behind')
  const app = Fastify().get('/:key', ({ params }, reply) => {
    const sent = toErrorObject(throttle.refusalOf(params.key), 'trace')
    const received = refusal(sent, { method: 'tx_send', node: 'node 1' })
    return sendRefusal(reply, refusalOf(received, console))
  })
  const answerTo = async (key) => {
    const { statusCode, headers, json } = await app.inject(`/${key}`)
    return [statusCode, json().issue[0].details.coding[0].code, headers['retry-after']]
  }
  t.same(await answerTo('first'), [422, 'TX_COST_TOO_HIGH', undefined])
  t.same(await answerTo('behind'), [429, 'ACCOUNT_THROTTLED', '8'])
})

t.test('long work is followed by a rest, and short work is not', async (t) => {
  let nowMs = 0
  const cycle = new DutyCycle({ monotonicMs: () => nowMs })
  cycle.run(() => (nowMs += 100))
  t.equal(cycle.restMs, 0)
  cycle.run(() => (nowMs += 400))
  t.equal(cycle.restMs, 300)
  cycle.run(() => (nowMs += 60_000))
  t.equal(cycle.restMs, 800, 'a paused process does not rest for as long')
})
