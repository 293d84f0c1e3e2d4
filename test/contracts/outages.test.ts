// The switch for reading in an outage, and the reports that bring its reads into the trail.
import t from 'tap'
import { accessV4 } from '../../contracts/access/version-4.ts'
import { emergencies, outageSwitches, unreviewed } from '../../contracts/emergency/tables.ts'
import { openedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import { EMERGENCY_LIMITS } from '../../primitives/calls/emergency.ts'
import { localEmergencyId, outageReadEvent } from '../../primitives/calls/outages.ts'
import { outageSwitchKey } from '../../primitives/calls/outages.ts'
import { decode } from '../../primitives/codec.ts'
import { decodeActivity } from '../../primitives/rows/access-alerts.ts'
import { decisionOf, signerOf } from '../helpers/contract-world.ts'
import { ConsentWorld, person, ruleOf, tagged } from '../helpers/worlds/consent-world.ts'
import { BREAK_GLASS, judgedRead, signedRead } from '../helpers/worlds/outage-world.ts'
import { switchArgs, switchOutageReads } from '../helpers/worlds/outage-world.ts'
import { approveReadBack, joinReadBack } from '../helpers/worlds/read-back.ts'

const HOUR_MS = 3_600_000n

function hospital({ isOn = true } = {}) {
  const world = new ConsentWorld()
  world.store([
    { name: 'allergy', summary: true },
    { name: 'lab', tags: ['Observation'] },
  ])
  const system = world.enroll(1, 'service', 'system')
  approveReadBack(world, 1, system)
  joinReadBack(world, 1, system)
  if (isOn) switchOutageReads(world)
  const report = (args, by = world.hospital) => world.call(by, 'access', 'reportOutageRead', args)
  const reportEmergency = (read, emergency) =>
    world.call(world.hospital, 'emergency', 'reportOutageEmergency', { read, emergency })
  const readNow = () => judgedRead(world, signedRead(world, system)).args
  const clinician = world.staff('own doctor', 'physician', 1)
  return { world, system, clinician, report, reportEmergency, readNow }
}

const outageOf = ({ events }) => decode(outageReadEvent, events[2].data)
const namesOf = ({ events }) => events.map(({ name }) => name)

t.test('only the governance key switches, and no signature counts twice', async (t) => {
  const { world } = hospital({ isOn: false })
  const send = (args) => world.send(world.hospital, 'emergency', 'switchOutageReads', args).code
  t.equal(send(switchArgs(world, true, 1, world.hospital.signer)), 'OUTAGE_SWITCH_UNSIGNED')
  t.equal(send(switchArgs(world, true, 1, signerOf('governance 2'))), 'OUTAGE_SWITCH_UNSIGNED')
  const first = switchArgs(world, true)
  t.equal(send(first), 'OK')
  t.equal(send(switchArgs(world, false)), 'OK')
  t.equal(send(first), 'OUTAGE_SWITCH_CHANGED')
  t.same(world.reader.get(outageSwitches, 1), { revision: 2, on: false })
  t.strictSame(outageSwitchKey(1), outageSwitches.keyOf(1))
})

t.test('a read enters the trail once, with its true time, and opens nothing', async (t) => {
  const { world, system, report, readNow } = hospital()
  const args = readNow()
  world.wait(5n * HOUR_MS)
  const receipt = report(args)
  const decision = decisionOf(receipt)
  const opened = decode(openedEvent, receipt.events[1].data)
  t.has(decision, { requester: system.account, decision: 'permit', until: args.readAtMs })
  t.has(opened, { capacity: 'custodian', packs: args.grant.packs })
  t.has(outageOf(receipt), { readAtMs: args.readAtMs, sinceMs: args.sinceMs, isFlagged: false })
  t.same(world.explain({ receipt }).requester, system.account)
  t.strictSame(world.recheck({ decision, opened }), { gone: 'PERMIT_ENDED' })
  t.equal(report(args).code, 'OUTAGE_REPORTED')
})

t.test("a false report of a read does not take the place of the custodian's", async (t) => {
  const { report, readNow } = hospital()
  const args = readNow()
  t.equal(decisionOf(report({ ...args, grant: null })).decision, 'deny')
  t.equal(decisionOf(report(args)).decision, 'permit')
})

t.test("a node's clock that is ahead gives no permit that is still in force", async (t) => {
  const { world, system, report } = hospital()
  const timeMs = world.timeMs + HOUR_MS
  const { args } = judgedRead(world, signedRead(world, system, { timeMs }))
  t.equal(decisionOf(report({ ...args, readAtMs: timeMs })).until, world.timeMs)
})

t.test('a read that the ledger would have refused is flagged, and still enters', async (t) => {
  const closings = {
    'a refusal of the reader': ({ world, system }) =>
      world.direct([ruleOf('deny', { actors: [person(system)] })]),
    'a refusal of one record': ({ world, system }) =>
      world.direct([ruleOf('deny', { actors: [person(system)], labels: tagged('Observation') })]),
    'a suspension': ({ world, system }) =>
      world.send(world.hospital, 'identity', 'suspend', { account: system.account }),
    'an erasure of the chart': ({ world }) =>
      world.send(world.patient, 'charts', 'eraseAll', { subject: world.patient.account }),
  }
  for (const [name, close] of Object.entries(closings)) {
    const scene = hospital()
    const args = scene.readNow()
    t.equal(close(scene).code, 'OK', name)
    switchOutageReads(scene.world, false)
    const receipt = scene.report(args)
    t.equal(decisionOf(receipt).decision, 'permit', name)
    t.equal(outageOf(receipt).isFlagged, true, name)
  }
})

t.test('a right that has expired since the read flags nothing, nor does a denial', async (t) => {
  const { world, report, readNow } = hospital()
  const permitted = readNow()
  const denied = { ...readNow(), grant: null }
  world.wait(48n * HOUR_MS)
  t.equal(outageOf(report(permitted)).isFlagged, false)
  const receipt = report(denied)
  t.equal(decisionOf(receipt).decision, 'deny')
  t.equal(outageOf(receipt).isFlagged, false)
})

t.test('nobody can report a read that its reader has not signed there and then', async (t) => {
  const { world, system, report, readNow } = hospital()
  const args = readNow()
  const elsewhere = world.enroll(2, 'patient', 'elsewhere').account
  const forged = {
    'another purpose': { read: { ...args.read, body: { ...args.read.body, purpose: 'HPAYMT' } } },
    'another time': { readAtMs: args.readAtMs + HOUR_MS },
    "another member's reader": { read: signedRead(world, world.doctor) },
    'the patient herself': { read: signedRead(world, world.patient) },
    "another member's patient": { read: signedRead(world, system, { subject: elsewhere }) },
  }
  for (const [name, changes] of Object.entries(forged))
    t.equal(report({ ...args, ...changes }).code, 'OUTAGE_REPORT_INVALID', name)
  const off = hospital({ isOn: false })
  t.equal(off.report(off.readNow()).code, 'OUTAGE_REPORT_INVALID', 'never turned on')
  const read = signedRead(world, { ...world.hospital, account: system.account })
  for (const grant of [args.grant, null])
    t.equal(outageOf(report({ ...args, read, grant })).isFlagged, true, 'a foreign key')
})

t.test('the operator key cannot put a break-glass in the name of another', async (t) => {
  const { world, clinician, system, reportEmergency } = hospital()
  const codeFor = (actor) =>
    reportEmergency(signedRead(world, actor, BREAK_GLASS), { sinceMs: world.timeMs, full: true })
      .code
  t.equal(codeFor({ ...world.hospital, account: clinician.account }), 'OUTAGE_KEY_UNKNOWN')
  t.equal(codeFor(system), 'OUTAGE_REPORT_INVALID')
  t.equal(codeFor(world.patient), 'OUTAGE_REPORT_INVALID')
})

t.test('a review that finds misuse ends the local emergency too', async (t) => {
  const { world, clinician, report, reportEmergency } = hospital()
  const officer = world.staff('officer', 'privacy-officer', 1)
  const emergency = { sinceMs: world.timeMs, full: true }
  const judge = () =>
    judgedRead(world, signedRead(world, clinician, BREAK_GLASS), { emergency }).args
  const before = judge()
  reportEmergency(before.read, emergency)
  const review = {
    emergency: localEmergencyId(before.read.body, emergency),
    outcome: 'unjustified',
  }
  t.equal(world.send(officer, 'emergency', 'review', review).code, 'OK')
  const after = judge()
  t.equal(after.grant, null)
  t.equal(outageOf(report(before)).isFlagged, false)
  t.equal(outageOf(report({ ...after, grant: before.grant })).isFlagged, true)
})

t.test('break-glass goes to review once, and the report opens nothing', async (t) => {
  const { world, clinician, report, reportEmergency } = hospital()
  const officer = world.staff('officer', 'privacy-officer', 1)
  const first = { sinceMs: world.timeMs, full: false }
  const read = signedRead(world, clinician, BREAK_GLASS)
  const { args } = judgedRead(world, read, { emergency: first })
  const id = localEmergencyId(read.body, first)
  world.wait(HOUR_MS)
  t.strictSame(namesOf(reportEmergency(read, first)), ['declared'])
  t.has(world.reader.get(emergencies, id), {
    sinceMs: first.sinceMs,
    reviewDueMs: world.timeMs + EMERGENCY_LIMITS.reviewMs,
  })
  t.equal(reportEmergency(read, first).code, 'OUTAGE_REPORTED')
  t.equal(world.reads(clinician, BREAK_GLASS), 'deny')
  const receipt = report(args)
  t.same(decisionOf(receipt).basis, id)
  t.equal(outageOf(receipt).isFlagged, false)

  const review = { emergency: id, outcome: 'justified' }
  t.equal(world.send(officer, 'emergency', 'review', review).code, 'OK')
  t.strictSame(world.reader.get(unreviewed, clinician.account), [])
  const second = { ...first, full: true }
  t.strictSame(namesOf(reportEmergency(read, second)), ['declared', 'extended'], 'a new review')
  t.equal(world.reader.get(unreviewed, clinician.account).length, 1)
  t.equal(reportEmergency(read, second).code, 'OUTAGE_REPORTED')
})

t.test('more emergencies than a clinician may have waiting all go to review', async (t) => {
  const { world, clinician, reportEmergency } = hospital()
  const codes = Array.from({ length: EMERGENCY_LIMITS.unreviewedMax + 2 }, () => {
    const read = signedRead(world, clinician, BREAK_GLASS)
    return reportEmergency(read, { sinceMs: world.timeMs, full: false }).code
  })
  t.strictSame([...new Set(codes)], ['OK'])
})

t.test('the largest page can be reported', async (t) => {
  const { world, report, readNow } = hospital()
  for (let pack = 0; pack < 47; pack++)
    world.store(Array.from({ length: 44 }, (_, n) => `result ${pack} ${n}`))
  const args = readNow()
  t.equal(args.grant.packs.flatMap(({ slots }) => slots).length, 2048)
  t.equal(outageOf(report(args)).isFlagged, false)
})

t.test('the alerts get the true time, and only the hospital gets a notice of a flag', async (t) => {
  const { world, system, report, readNow } = hospital()
  const rowsOf = ({ tx, events }, index) =>
    events
      .flatMap((event) =>
        accessV4.indexRows({ ...event, transactionId: tx, timeMs: world.timeMs }, world.reader),
      )
      .filter((row) => row.index === index)
  const first = readNow()
  const second = readNow()
  world.wait(HOUR_MS)
  const plain = report(first)
  t.has(decodeActivity(rowsOf(plain, 'activityByCustodian')[0].value), {
    timeMs: Number(world.timeMs),
    outageAtMs: Number(first.readAtMs),
  })
  t.strictSame(rowsOf(plain, 'noticeByAccount'), [])
  world.direct([ruleOf('deny', { actors: [person(system)] })])
  const told = rowsOf(report(second), 'noticeByAccount').map(({ owner }) => owner)
  t.same(told, [world.hospital.account])
})
