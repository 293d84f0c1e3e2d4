// When a leaving member's custodian lets its gateway hand over, and when it may confirm.
import t from 'tap'
import { GatewayHandover } from '../../custodian/succession/gateway-handover.ts'
import { fromHex } from '../../primitives/bytes.ts'

const PLAN = { proposal: 'aa'.repeat(32), member: 2, successor: 1, stage: 'dealing', awaited: [2] }
const reportOf = (state, { proposal } = PLAN) => ({
  proposal: fromHex(proposal),
  state,
  percent: 30,
})

function scene({ hasHadGateway = true } = {}) {
  const clock = { nowMs: 0 }
  const parts = { hasHadGateway: async () => hasHadGateway, nowMs: () => clock.nowMs }
  return { clock, handover: new GatewayHandover({ member: 2 }, parts) }
}

t.test('only a leaver with a gateway and a successor waits', async (t) => {
  t.equal(await scene({ hasHadGateway: false }).handover.findObstacle(PLAN), undefined)
  const { handover } = scene()
  for (const other of [{ member: 3 }, { successor: null }, { stage: 'succession' }])
    t.equal(await handover.findObstacle({ ...PLAN, ...other }), undefined)
  t.match(await handover.findObstacle(PLAN), /it does not report; start it/)
})

t.test("the gateway's turn comes when the plan waits for no other member", async (t) => {
  const { handover } = scene()
  t.equal(handover.takeReport(reportOf('waiting')), false)
  t.match(await handover.findObstacle({ ...PLAN, awaited: [2, 3] }), /it does that last/)
  t.equal(handover.takeReport(reportOf('waiting')), false)
  await handover.findObstacle(PLAN)
  t.equal(handover.takeReport(reportOf('passing')), true)
  t.match(await handover.findObstacle(PLAN), /has passed on 30% of/)
})

t.test('success counts only for its own proposal, and while the gateway repeats it', async (t) => {
  const { handover, clock } = scene({ hasHadGateway: false })
  handover.takeReport(reportOf('done'))
  t.equal(await handover.findObstacle(PLAN), undefined)
  t.match(await handover.findObstacle({ ...PLAN, proposal: 'bb'.repeat(32) }), /does not report/)
  clock.nowMs += 60_000
  t.match(await handover.findObstacle(PLAN), /does not report/)
})
