// Dealing again, the recovery of a custodian, and succession.
import t from 'tap'
import {
  dealingHash,
  keyRecoveryBytes,
  successionBytes,
} from '../../../primitives/calls/charts/charts.ts'
import { recheckEntries } from '../../../contracts/access/chart-decision.ts'
import { RECOVERY_TIMES } from '../../../contracts/charts/custody.ts'
import { dealings } from '../../../contracts/charts/tables.ts'
import { accounts } from '../../../contracts/identity/accounts.ts'
import { rosterTable } from '../../../contracts/membership/tables.ts'
import { writerOf } from '../../../contracts/runtime/table.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { bytes32, signerOf } from '../../helpers/contract-world.ts'

const KEY = bytes32('recovery key')

function startRecovery(world, member, number, signer = `governance ${member}`) {
  const signature = signerOf(signer).sign(keyRecoveryBytes(world.chain, member, number, KEY))
  return world.call(world.institution(member), 'charts', 'startRecovery', {
    number,
    key: KEY,
    signature,
  }).code
}

const recover = (world, member, readerKey = KEY) =>
  world.ask(world.institution(member), { capacity: 'recovery', readerKey })

t.test('only the custodian deals again, with the next number', async (t) => {
  const world = new ChartWorld()
  const args = world.packArgs(['a'])
  const { pack } = args
  world.call(world.hospital, 'charts', 'registerPack', args)
  const deal = (actor, ...list) =>
    world.call(actor, 'charts', 'deal', { dealings: list.map((dealing) => ({ pack, dealing })) })
      .code
  const second = world.dealing(pack, 2, [2, 3, 4])
  t.equal(deal(world.institution(2), second), 'NOT_CUSTODIAN')
  t.equal(deal(world.hospital, world.dealing(pack, 3)), 'DEALING_INVALID')
  t.equal(deal(world.hospital, second, second), 'DEALING_INVALID')
  t.equal(deal(world.hospital, second), 'OK')
  const { current, previous } = world.reader.get(dealings, pack)
  t.same([current.number, previous.number], [2, 1])
  t.same(world.ask(world.patient).opened.packs[0].dealing, dealingHash(current))
})

t.test(
  'a recovery needs the governance key and the delay, and leaves out what was erased',
  async (t) => {
    const world = new ChartWorld()
    world.store(['a', 'erased', { name: 'state', internal: true }])
    world.store(['a'])
    world.call(world.patient, 'charts', 'erase', {
      subject: world.patient.account,
      records: [world.recordId('erased')],
    })
    t.equal(startRecovery(world, 1, 1, 'operator 1'), 'GOVERNANCE_SIGNATURE_INVALID')
    t.equal(startRecovery(world, 1, 2), 'RECOVERY_NUMBER_WRONG')
    t.same([startRecovery(world, 1, 1), startRecovery(world, 2, 1)], ['OK', 'OK'])
    t.equal(recover(world, 1).decision.decision, 'deny', 'before the delay')
    world.block([], RECOVERY_TIMES.developmentDelayMs)
    t.equal(recover(world, 1, bytes32('another key')).decision.decision, 'deny')
    t.equal(recover(world, 2).decision.decision, 'deny', 'another institution')
    const permit = recover(world, 1)
    t.same(world.named(permit, ['a', 'erased', 'state']), ['a', 'state', 'a'])
    t.equal(world.call(world.hospital, 'charts', 'endRecovery', { number: 1 }).code, 'OK')
    t.same(recheckEntries(world.state, permit.decision, permit.opened, world.timeMs), {
      gone: 'POLICY',
    })
    t.equal(
      startRecovery(world, 1, 1),
      'RECOVERY_NUMBER_WRONG',
      'the signature cannot be used again',
    )
  },
)

t.test('a quorum names the successor of a member that has left', async (t) => {
  const world = new ChartWorld()
  world.store(['a'])
  const vote = (member, signer = `governance ${member}`) => {
    const signature = signerOf(signer).sign(successionBytes(world.chain, 1, 2))
    return world.call(world.institution(member), 'charts', 'voteSuccessor', {
      departed: 1,
      successor: 2,
      signature,
    }).code
  }
  t.equal(vote(2), 'SUCCESSION_INVALID', 'while it is a member')
  // The state after a removal.
  const writer = writerOf(world.state)
  writer.put(accounts, [world.hospital.account], {
    ...writer.get(accounts, world.hospital.account),
    suspended: true,
  })
  writer.put(rosterTable, [], { ...writer.get(rosterTable), members: [2, 3, 4], nodes: [2, 3, 4] })
  startRecovery(world, 2, 1)
  t.equal(vote(2, 'operator 2'), 'GOVERNANCE_SIGNATURE_INVALID')
  t.same([vote(2), vote(2)], ['OK', 'OK'])
  world.block([], RECOVERY_TIMES.developmentDelayMs)
  t.equal(recover(world, 2).decision.decision, 'deny', 'one member, voting twice')
  t.same([vote(3), vote(4)], ['OK', 'SUCCESSION_INVALID'])
  t.equal(recover(world, 2).decision.decision, 'deny', 'its earlier recovery has ended')
  startRecovery(world, 2, 2)
  world.block([], RECOVERY_TIMES.developmentDelayMs)
  t.same(world.named(recover(world, 2), ['a']), ['a'])
})
