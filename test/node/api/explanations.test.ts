// Who may ask why a request was decided, and what the answer says, over the real contracts.
import t from 'tap'
import { reasonSentences } from '../../../client/audit/reasons.ts'
import { annotationsOf } from '../../../contracts/index.ts'
import { capacityOf, explain, maySeeTrail } from '../../../node/api/explanations.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { NO_END } from '../../../primitives/calls/directives/directives.ts'
import { encode } from '../../../primitives/codec.ts'
import { receiptSchema } from '../../../primitives/receipt.ts'
import { indexOperation, orderedWrite } from '../../../state/db/indexes.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { ChartWorld, DAY_MS } from '../../helpers/worlds/chart-world.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { liveTrail } from '../../helpers/worlds/live-trail.ts'

const PLACE = { height: 7, position: 0, ordinal: 0 }
const as = ({ account }, kind, member) => ({ account: toHex(account), kind, member })

function scene() {
  const world = new ChartWorld()
  world.store([{ name: 'a' }, { name: 'b' }, { name: 'c', confidentiality: 'R' }])
  const db = memoryDatabase()
  const parts = {
    clock: { nowMs: () => Number(world.timeMs) },
    world: { view: () => world.state, rows: () => db.view() },
    store: { height: 9, locate: () => undefined },
  }
  /** Indexes a decision as a node does, and returns its request id. */
  const indexed = async ({ receipt }) => {
    const rows = annotationsOf(receipt).map(({ index, owner, value }) =>
      orderedWrite(index, owner, PLACE, value),
    )
    await db.write(rows.map(indexOperation), { sync: false })
    return toHex(receipt.tx)
  }
  const patient = as(world.patient, 'patient', 1)
  const why = async (outcome) =>
    reasonSentences(await explain(parts, liveTrail(parts).rows, await indexed(outcome), patient))
  return { world, parts, indexed, patient, why }
}

t.test('sentences name the consent, its provision, the policy rules and the counts', async (t) => {
  const { world, why } = scene()
  t.same(await why(world.ask()), ['The request was refused because no consent permits it.'])

  const open = {
    parent: 0,
    from: 0n,
    until: NO_END,
    actors: [],
    actions: [],
    purposes: [],
    localPurposes: [],
    labels: null,
    filters: [],
  }
  const labels = { levels: ['R'], classes: [], kinds: [], tags: [], doubtful: [] }
  const rules = [
    { ...open, effect: 'permit' },
    { ...open, effect: 'deny', labels },
  ]
  const terms = { active: true, exclusive: false, document: null, rules }
  const args = { seq: ++world.patient.seq, patient: world.patient.account, replaces: null, terms }
  const consent = `consent ${toHex(world.call(world.patient, 'consent', 'direct', args).tx).slice(0, 12)} (version 1)`
  t.same(await why(world.ask()), [
    `2 records were allowed because the main provision of ${consent} permits it, and rule "purpose-TREAT" of the default policy allows it.`,
    `1 record stayed closed because exception 1 of ${consent} refuses it.`,
  ])
  t.same(await why(world.ask(world.doctor, { purpose: 'HMARKT' })), [
    `The request was refused because no rule of the default policy allows it, although the main provision of ${consent} permits it.`,
  ])
  t.same(await why(world.ask(world.patient)), [
    '3 records were allowed because patients may always read their own records.',
  ])
})

t.test('anyone who may not ask gets the answer for an unknown request', async (t) => {
  const { world, parts, indexed, patient } = scene()
  const [auditor, colleague] = ['one', 'two'].map((name) => world.enroll(1, 'auditor', name))
  const request = await indexed(world.ask())
  const refusal = (id, caller) =>
    explain(parts, liveTrail(parts).rows, id, caller).then(
      () => 'answered',
      ({ code, message, details }) => ({ code, message, details }),
    )
  const unknown = await refusal(toHex(bytes32('unknown')), patient)
  t.match(unknown, { code: 'RPC_NOT_FOUND' })
  for (const caller of [
    as(world.doctor, 'clinician', 2),
    as(world.enroll(2, 'auditor', 'foreign'), 'auditor', 2),
    as(world.enroll(1, 'patient', 'other'), 'patient', 1),
    as(world.enroll(1, 'service', 'service'), 'service', 1),
    as(world.hospital, 'institution', 1),
  ])
    t.same(await refusal(request, caller), unknown, caller.kind)
  t.equal(await refusal(request, as(auditor, 'auditor', 1)), 'answered')

  const own = await indexed(world.ask(auditor))
  t.same(await refusal(own, as(auditor, 'auditor', 1)), unknown, 'an auditor who was the requester')
  t.equal(await refusal(own, as(colleague, 'auditor', 1)), 'answered')
})

t.test('a representative sees the trail and its reasons until the appointment ends', async (t) => {
  const { world, parts, indexed } = scene()
  const parent = world.enroll(2, 'patient', 'parent')
  const caller = as(parent, 'patient', 2)
  const sees = () => maySeeTrail(parts, world.patient.account, caller)
  const request = await indexed(world.ask())
  const family = { capacity: 'guardian', purpose: 'FAMRQT' }
  const capacity = async (outcome) => {
    await indexed(outcome)
    return capacityOf(liveTrail(parts).rows, outcome.receipt.tx, PLACE.height)
  }
  t.same([sees(), await capacity(world.ask(parent, family))], [false, 'family'])

  const appointment = {
    seq: ++world.patient.seq,
    representative: parent.account,
    until: world.timeMs + DAY_MS,
  }
  t.equal(world.call(world.patient, 'guardians', 'appoint', appointment).code, 'OK')
  t.ok(sees())
  t.match(await explain(parts, liveTrail(parts).rows, request, caller), { decision: 'deny' })
  const read = world.askOne(world.recordId('a'), { purpose: 'FAMRQT' }, parent)
  t.same([await capacity(read), await capacity(world.ask())], ['representative', undefined])
  await t.rejects(explain(parts, liveTrail(parts).rows, toHex(read.receipt.tx), caller), {
    code: 'RPC_NOT_FOUND',
  })

  world.timeMs += 2n * DAY_MS
  t.notOk(sees())
  await t.rejects(explain(parts, liveTrail(parts).rows, request, caller), { code: 'RPC_NOT_FOUND' })
})

t.test('a decision without an explanation says that it predates them', async (t) => {
  const { world, parts, patient } = scene()
  const { receipt } = world.ask()
  Object.assign(parts.store, {
    locate: () => PLACE,
    keeps: () => true,
    receipt: () => encode(receiptSchema, receipt),
  })
  const explained = await explain(parts, liveTrail(parts).rows, toHex(receipt.tx), patient)
  t.match(explained, { height: 7, decision: 'deny', explanation: null })
  t.match(reasonSentences(explained), [/predates explanations/])
  await t.rejects(
    explain(parts, liveTrail(parts).rows, toHex(receipt.tx), as(world.doctor, 'clinician', 2)),
    {
      code: 'RPC_NOT_FOUND',
    },
  )
})
