// The vote on a replacement ends the delay of the recovery that its ballots name, and of no other.
import t from 'tap'
import { ballotText } from '../../../cli/commands/member/recovery-vote.ts'
import { recoveryApproval } from '../../../primitives/calls/recovery-approval.ts'
import { ChartWorld } from '../../helpers/worlds/chart-world.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import { announceRecovery, voteOnReplacement } from '../../helpers/worlds/replacement-vote.ts'

const [KEY, OTHER] = ['recovery key', 'another key'].map((name) => bytes32(name))
const by = (voters, text) => voters.map((voter) => [voter, text])

function scene(ballots = (text) => by([1, 2, 3], text), replaced = 1) {
  const world = new ChartWorld()
  world.store(['a'])
  const proposal = voteOnReplacement(world, ballots(announceRecovery(world, KEY), world), replaced)
  return {
    world,
    end: () => world.call(world.hospital, 'charts', 'endRecoveryDelay', { proposal }).code,
    read: (readerKey = KEY) =>
      world.ask(world.hospital, { capacity: 'recovery', readerKey }).decision.decision,
  }
}

t.test('a quorum opens the recovery, once, and only to its key', async (t) => {
  const { end, read } = scene()
  t.same([read(), end(), read(), read(OTHER)], ['deny', 'OK', 'permit', 'deny'])
  t.equal(end(), 'RECOVERY_NOT_WAITING')
})

t.test('other votes leave the delay', async (t) => {
  const cases = {
    'plain ballots': [() => by([1, 2, 3], null)],
    'one voter keeps it': [(text) => [...by([1, 2], text), [3, null]]],
    'a no with the text': [(text) => [[4, text, 'no'], ...by([1, 2], text), [3, null]]],
    'still open': [(text) => by([1, 2], text)],
    'the member did not ask': [(text) => by([2, 3, 4], text)],
    'another key': [(_, { chain }) => by([1, 2, 3], recoveryApproval(chain, 1, 1, OTHER))],
    "another member's node": [undefined, 2],
  }
  for (const [name, args] of Object.entries(cases)) {
    const { end, read } = scene(...args)
    t.same([end(), read()], ['RECOVERY_NOT_APPROVED', 'deny'], name)
  }
})

t.test('the vote neither revives a cancelled recovery nor covers the next', async (t) => {
  const { world, end } = scene()
  world.call(world.hospital, 'charts', 'endRecovery', { number: 1 })
  t.equal(end(), 'RECOVERY_NOT_WAITING')
  announceRecovery(world, KEY)
  t.equal(end(), 'RECOVERY_NOT_APPROVED')
})

t.test('a voter cannot be given an approval as the hash of an explanation', async (t) => {
  const text = (textHash) => ballotText({}, { kind: 'replace' }, [], { textHash })
  await t.rejects(text(recoveryApproval(OTHER, 1, 1, KEY)), /would approve a key recovery/)
  t.same(await text(OTHER), OTHER)
})
