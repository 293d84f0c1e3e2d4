// Withdrawal and erasure in both formats, and packs that continue a record of format 1.
import t from 'tap'
import { erasureReceiptBytes } from '../../../primitives/calls/charts/charts.ts'
import { erasureList, erasures } from '../../../contracts/charts/tables.ts'
import { recheck } from '../../../contracts/index.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { keptPacks } from '../../helpers/worlds/kept-packs.ts'
import { bytes32, sectionOf, signerOf, tagOf } from '../../helpers/contract-world.ts'

const OLD = bytes32('a record of format 1')

function register(world, record, version = 1) {
  const provenance = {
    activity: 'import',
    author: tagOf('a'),
    source: tagOf('s'),
    recordedAt: world.timeMs,
  }
  const args = world.registration(world.patient.account, record, [sectionOf('d'), sectionOf('b')], {
    version,
    provenance,
  })
  return world.call(world.hospital, 'records', 'register', args).code
}

function scene() {
  const world = new ChartWorld()
  world.grant()
  register(world, OLD)
  world.store(['a', 'b'])
  const send = (actor, call, args = {}) =>
    world.call(actor, 'charts', call, { subject: world.patient.account, ...args })
  const decisionOn = (...asked) => world.askOne(...asked).decision.decision
  return { world, send, decisionOn }
}

t.test('a withdrawn record is closed to everyone, and a later version opens alone', async (t) => {
  const { world, send, decisionOn } = scene()
  const args = { records: [world.recordId('a'), OLD], reason: 'wrong-patient' }
  const permit = world.askOne(OLD).decision
  t.equal(send(world.patient, 'withdraw', args).code, 'NOT_CUSTODIAN')
  t.equal(
    send(world.hospital, 'withdraw', { ...args, records: [world.recordId('c')] }).code,
    'RECORD_UNKNOWN',
  )
  t.equal(send(world.hospital, 'withdraw', args).code, 'OK')
  t.equal(send(world.hospital, 'withdraw', args).code, 'ALREADY_DONE')
  t.same(world.named(world.ask(world.patient), ['a', 'b']), ['b'])
  t.same([decisionOn(OLD), decisionOn(OLD, {}, world.patient)], ['deny', 'deny'])
  t.same(recheck(world.state, permit, world.timeMs), { gone: 'NOT_FOUND' })
  t.equal(register(world, OLD, 2), 'RECORD_CLOSED')
  world.store(['a'])
  t.same(
    [1, 2].map((version) => decisionOn(world.recordId('a'), { version })),
    ['deny', 'permit'],
  )
})

t.test('an erasure takes every version, is listed, and collects confirmations', async (t) => {
  const { world, send } = scene()
  world.store(['a'])
  const records = [world.recordId('a')]
  t.equal(send(world.doctor, 'erase', { records }).code, 'ERASE_NOT_PERMITTED')
  t.equal(send(world.institution(2), 'erase', { records }).code, 'ERASE_NOT_PERMITTED')
  const { tx: erasure } = send(world.patient, 'erase', { records })
  t.same(
    keptPacks(world.reader, world.patient.account).map(({ slots }) => slots),
    [[1], []],
  )
  t.same(world.reader.get(erasureList, 0), erasure)
  const receipt = (node, id = erasure) => ({
    node,
    signature: signerOf(`node ${node}`).sign(erasureReceiptBytes(world.chain, id)),
  })
  const confirm = (member, own, receipts) =>
    world.call(world.institution(member), 'charts', 'confirmErasure', { erasure, own, receipts })
      .code
  t.equal(confirm(1, true, [receipt(2, OLD)]), 'ERASURE_RECEIPT_INVALID')
  t.same(
    [confirm(1, true, [receipt(3), receipt(1)]), confirm(2, false, [receipt(2), receipt(3)])],
    ['OK', 'OK'],
  )
  const { by, nodes, custodians } = world.reader.get(erasures, erasure)
  t.same({ by, nodes, custodians }, { by: 'patient', nodes: [1, 2, 3], custodians: [1] })
})

t.test(
  'erasing a patient closes both formats, drops an open import, and takes nothing new',
  async (t) => {
    const { world, send, decisionOn } = scene()
    world.store(['c'], { import: { id: world.fresh(16), part: 0, last: false } })
    t.equal(send(world.patient, 'eraseAll').code, 'OK')
    t.same(
      keptPacks(world.reader, world.patient.account).map(({ slots }) => slots),
      [[]],
    )
    t.same(
      [
        decisionOn(OLD),
        decisionOn(world.recordId('a')),
        world.ask(world.patient).decision.decision,
      ],
      ['deny', 'deny', 'deny'],
    )
    t.same([world.store(['d']), register(world, bytes32('new'))], ['CHART_ERASED', 'RECORD_CLOSED'])
  },
)

t.test('a pack continues a record of format 1 under its old id', async (t) => {
  const { world, send, decisionOn } = scene()
  register(world, OLD, 2)
  t.equal(world.askOne(OLD).opened, undefined)
  const continuing = (latest) =>
    world.store([{ record: OLD }], { originals: [{ record: OLD, latest }] })
  t.equal(continuing(1), 'CHART_CHANGED', 'a version was added since the importer looked')
  t.equal(continuing(2), 'OK')
  t.match(world.askOne(OLD), {
    decision: { decision: 'permit', version: 3 },
    entries: [{ version: 3 }],
  })
  t.match(world.askOne(OLD, { version: 1 }), {
    decision: { decision: 'permit' },
    opened: undefined,
  })
  t.equal(register(world, OLD, 3), 'RECORD_PACKED')
  t.equal(register(world, world.recordId('z')), 'RECORD_PACKED', 'format 1 cannot take a packed id')
  world.store([{ record: OLD, confidentiality: 'R' }])
  t.equal(decisionOn(OLD, { version: 1 }), 'deny', 'a correction closes the versions in format 1')
  t.equal(decisionOn(OLD, { version: 1 }, world.patient), 'permit')
  send(world.hospital, 'erase', { records: [OLD] })
  t.same(
    [1, 3, 4].map((version) => decisionOn(OLD, { version }, world.patient)),
    ['deny', 'deny', 'deny'],
  )
})
