// The cases of reading, searching and keeping charts.
import { heads } from '../../../contracts/charts/tables.ts'
import { outageSwitches } from '../../../contracts/emergency/tables.ts'
import {
  erasureDecisionBytes,
  keyRecoveryBytes,
  reopeningBytes,
} from '../../../primitives/calls/charts/charts.ts'
import { searchedEvent } from '../../../primitives/calls/search.ts'
import { sectionOf } from '../../helpers/contract-world.ts'
import { BREAK_GLASS, judgedRead, signedRead } from '../../helpers/worlds/outage-world.ts'
import { switchArgs, switchOutageReads } from '../../helpers/worlds/outage-world.ts'
import { roundArgs } from '../../helpers/worlds/round-args.ts'
import { orElse, hash, keyOf, DECISION, OPENED, permitIn, argsOf } from './common.ts'

export function* reading(world) {
  const record = world.fresh()
  yield ['records.register', world.registration(world.patient.account, record, [sectionOf('a')])]
  yield ['access.request', argsOf(world, () => world.askOne(world.recordId('lab'))), DECISION]
  yield ['access.requestChart', argsOf(world, () => world.ask()), OPENED]
  world.divide()
  const [volume] = world.volumesFor()
  yield ['access.requestVolume', { request: world.requestArgs(), volume }, OPENED]
  yield ['charts.advanceIndex', { subject: world.patient.account, volumeBytes: null }]
  yield ['search.deal', argsOf(world, () => world.deal()), orElse('KEY_DEALING_INVALID')]
  const withNames = argsOf(world, () => world.deal({ withNames: true }))
  yield ['search.dealWithNames', withNames, orElse('KEY_DEALING_INVALID')]
  yield ['search.publish', argsOf(world, () => world.publish()), orElse('INDEX_CHANGED')]
  const segment = world.stored()
  const part = world.stored()
  const former = world.fresh(16)
  const change = (call, args) => [
    call,
    { revision: world.index.revision, ...args },
    orElse('INDEX_CHANGED'),
  ]
  yield change('search.stage', { draft: segment.id, part })
  yield change('search.assemble', { segment, retires: [], asOf: 0 })
  yield change('search.amend', { segment, former, part: null, drops: part.id })
  yield ['search.report', { gap: null }, { at: [1, 2, 3, 4] }]
  const asked = argsOf(world, () => world.search())
  const search = yield ['search.request', asked, permitIn(searchedEvent, 'outcome')]
  const hit = { ...world.handle({ search }, ['lab']), readerKey: hash, detailsHash: hash }
  yield ['access.requestHit', hit, DECISION]
  const byName = argsOf(world, () => world.searchByName())
  yield ['search.requestByName', byName, permitIn(searchedEvent, 'outcome')]
  const patientByName = argsOf(world, () => world.searchPatientByName())
  yield ['search.requestPatientByName', patientByName, permitIn(searchedEvent, 'outcome')]
  const found = world.search(world.institution(3), { kind: 'enrolment', fields: ['identifier'] })
  const claim = yield ['search.claim', world.handle(found, []), { at: [3] }]
  yield ['search.answer', { claim, answer: 'confirmed' }]
  yield ['emergency.askFirst', { patient: world.patient.account }]
  yield ['emergency.answer', { seq: world.seq, patient: world.patient.account, opens: true }]
  const emergency = yield ['emergency.declare', { subject: world.patient.account }]
  yield ['emergency.extend', { emergency }]
  yield ['emergency.review', { emergency, outcome: 'justified' }]
  yield [
    'emergency.switchOutageReads',
    (caller) => switchArgs(world, true, caller.member, keyOf(caller)),
    orElse('OUTAGE_SWITCH_UNSIGNED'),
  ]
  if (world.reader.get(outageSwitches, 1) === undefined) switchOutageReads(world)
  const read = signedRead(world, world.callers['doctor without consent'], BREAK_GLASS)
  const local = { sinceMs: world.timeMs, full: false }
  const notOwn = orElse('OUTAGE_REPORT_INVALID')
  const { args } = judgedRead(world, read, { emergency: local })
  yield ['emergency.reportOutageEmergency', { read, emergency: local }, notOwn]
  yield ['access.reportOutageRead', args, notOwn]
}

export function* charts(world) {
  const subject = world.patient.account
  const registered = world.packArgs(['new'])
  const { pack } = registered
  yield ['charts.registerPack', registered]
  const from = { chain: world.chain, secret: hash }
  const round = roundArgs([world.packArgs(['in a round'])], from)
  yield ['charts.registerRound', round, orElse('DEALING_INVALID')]
  const labels = world.labels([{ name: 'note', confidentiality: 'R' }])
  yield ['charts.relabel', { subject, revision: world.reader.get(heads, subject).revision, labels }]
  yield ['charts.withdraw', { subject, records: [world.recordId('wrong')], reason: 'duplicate' }]
  const mistake = { subject, records: [world.recordId('note')], reason: 'duplicate' }
  const withdrawals = [world.must(world.hospital, 'charts.withdraw', mistake)]
  const reopening = reopeningBytes(world.chain, subject, withdrawals)
  yield [
    'charts.reopen',
    (caller) => ({ subject, withdrawals, signature: keyOf(caller).sign(reopening) }),
  ]
  yield ['charts.deal', { dealings: [{ pack, dealing: world.dealing(pack, 2) }] }]
  yield ['charts.acceptLoss', { pack, dealing: 2, slots: [] }]
  const plan = world.planArgs()
  yield ['charts.planCompaction', plan]
  yield ['charts.activateCompaction', world.activationArgs(plan.pack)]
  yield ['charts.undoCompaction', { pack: plan.pack }]
  yield ['charts.dropDealings', { enroller: 1 }]
  const erasure = yield ['charts.erase', { subject, records: [world.recordId('old')] }]
  const records = [world.recordId('note')]
  const undo = {
    erasure: world.must(world.hospital, 'charts.erase', { subject, records }),
    decision: 'undo',
  }
  const decided = erasureDecisionBytes(world.chain, undo.erasure, 'undo')
  yield ['charts.decideErasure', (caller) => ({ ...undo, signature: keyOf(caller).sign(decided) })]
  const message = world.packArgs([{ name: 'message', made: ['old'] }])
  world.must(world.hospital, 'charts.registerPack', message)
  const limits = [{ record: world.recordId('message'), upTo: 1, named: [] }]
  yield ['charts.limitVersions', { subject, limits }]
  yield ['charts.eraseLinked', { subject, records: [world.recordId('message')] }]
  yield ['charts.confirmErasure', { erasure, own: true, receipts: [] }]
  yield [
    'charts.setAuditors',
    { auditors: [world.callers.auditor.account] },
    orElse('AUDITOR_INVALID'),
  ]
  const recovery = (caller) =>
    keyOf(caller).sign(keyRecoveryBytes(world.chain, caller.member, 1, hash))
  yield [
    'charts.startRecovery',
    (caller) => ({ number: 1, key: hash, signature: recovery(caller) }),
  ]
  yield ['charts.endRecovery', { number: 1 }, orElse('RECOVERY_NUMBER_WRONG')]
}
