// An auditor finds every patient of their institution who has a trail, and nobody else.
import t from 'tap'
import { auditedPatients } from '../../../node/api/audited-patients.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { decisionEvent } from '../../../primitives/calls/access.ts'
import { encode } from '../../../primitives/codec.ts'
import { outageMark } from '../../../primitives/rows/outage-marks.ts'
import { indexOperation, orderedWrite } from '../../../state/db/indexes.ts'
import { memoryDatabase } from '../../../state/db/memory.ts'
import { Assembly } from '../../helpers/assembly.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { liveTrail } from '../../helpers/worlds/live-trail.ts'

const assembly = new Assembly(4)
const enrol = (member, kind, count) =>
  Array.from(
    { length: count },
    (_, i) => assembly.enroll(member, kind, `${kind}${member}${i}`).account,
  )
const ours = enrol(1, 'patient', 7)
const theirs = enrol(2, 'patient', 5)
const staff = enrol(1, 'auditor', 1)
const db = memoryDatabase()
const world = { view: () => assembly.state, rows: () => db.view() }
const { rows } = liveTrail({ world })
const auditor = { account: toHex(staff[0]), kind: 'auditor', member: 1 }

async function decide(subject, height, timeMs = 1000 * height) {
  const filler = bytes32('filler')
  const value = encode(decisionEvent, {
    request: filler,
    requester: filler,
    subject,
    record: filler,
    version: 0,
    sections: [0],
    action: 'read',
    purpose: 'TREAT',
    decision: 'deny',
    basis: filler,
    until: BigInt(timeMs),
    readerKey: filler,
    detailsHash: filler,
  })
  const row = orderedWrite('auditBySubject', subject, { height, position: 0, ordinal: 0 }, value)
  await db.write([indexOperation(row)], { sync: false })
}
for (const subject of [...ours.slice(1), ...theirs, ...staff, bytes32('nobody')])
  await decide(subject, 1)
await decide(ours[3], 2)

async function listed(sinceMs, size, below) {
  const { items, next } = await auditedPatients(world, rows, { sinceMs, below }, auditor, size)
  return next === null ? items : [...items, ...(await listed(sinceMs, size, next))]
}

t.test('pages of any size list each patient once', async (t) => {
  for (const size of [1, 2, 5, 100])
    t.same((await listed(0, size)).sort(), ours.slice(1).map(toHex).sort())
  t.same(await listed(2000, 2), [toHex(ours[3])])
})

t.test("an outage's older read does not hide the entries that precede its report", async (t) => {
  await decide(ours[3], 3, 500)
  const mark = { readAtMs: 500n, sinceMs: 0n, reportedMs: 3000n, isFlagged: false }
  const place = { height: 3, position: 0, ordinal: 2 }
  const row = orderedWrite('outageByRequest', bytes32('filler'), place, encode(outageMark, mark))
  await db.write([indexOperation(row)], { sync: false })
  t.same(await listed(2000, 2), [toHex(ours[3])])
  t.same(await listed(3001, 2), [])
})

t.test('only auditors may ask', async (t) => {
  for (const kind of ['patient', 'clinician', 'service', 'institution'])
    await t.rejects(auditedPatients(world, rows, { sinceMs: 0 }, { ...auditor, kind }), {
      code: 'RPC_FORBIDDEN',
    })
})
