// A planned change of members waits for its dealing, and urgent changes overtake it.
import t from 'tap'
import { successors } from '../../contracts/charts/tables.ts'
import { pendingStep, readGovernance, readMember, readMemberSet } from '../../contracts/index.ts'
import { openEpoch } from '../../contracts/membership/activation.ts'
import { protocolAt } from '../../contracts/membership/protocol.ts'
import { writerOf } from '../../contracts/runtime/table.ts'
import { PROMOTION_TIMES, PromotionGate } from '../../node/membership/promotion-gate.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { idInChart } from '../../primitives/calls/charts/pack-labels.ts'
import { dealingTarget } from '../../primitives/custody/dealing-target.ts'
import { certificateQuorum, faultyMax } from '../../primitives/member-set.ts'
import { AFTER_DECIDING_VOTE, NEWEST_PROTOCOL } from '../../primitives/protocol.ts'
import { Draw } from '../fuzz/draw.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { PlanWorld, removal } from '../helpers/worlds/plan-world.ts'

const STAYING = [1, 2, 3, 4]

t.test('a member leaves only when every keeper of charts has confirmed', async (t) => {
  const world = new PlanWorld()
  const dealtToStaying = (pack) => world.dealing(pack, 1, STAYING)
  t.equal(world.storeDealt(dealtToStaying), 'DEALING_INVALID', 'before the vote')
  const beforeVote = world.height
  world.decide(removal(5), {})
  t.same([world.roster.nodes.length, world.awaited], [5, [1, 2]])
  t.equal(world.confirm(1, beforeVote), 'PLAN_CHANGED')
  t.equal(world.confirm(1, world.height + 1n), 'PLAN_CHANGED', 'a height to come')
  t.equal(world.confirm(1), 'OK')
  t.equal(world.storeDealt(dealtToStaying), 'OK')
  t.equal(
    world.storeDealt((pack) => world.dealing(pack, 1, [1, 2, 5], 3)),
    'DEALING_INVALID',
    'the leaving node gets no share under the lower threshold',
  )
  t.same(world.awaited, [2])
  world.confirm(2)
  t.same([world.roster.nodes, world.plan], [STAYING, undefined])
})

t.test('a pack that is not dealt to all future voters voids a confirmation', async (t) => {
  const world = new PlanWorld()
  const id = world.fresh(16)
  world.store(['first part'], { import: { id, part: 0, last: false } })
  world.decide(removal(5), {})
  const cases = {
    'an import that began before the vote': [[STAYING], { import: { id, part: 1, last: true } }],
    'a writer that does not know the plan': [[world.roster.nodes]],
    'a dealing that leaves a voter out': [[[1, 2, 3], 3]],
  }
  for (const [name, [holders, changes]] of Object.entries(cases)) {
    t.equal(world.confirm(1), 'OK')
    const before = world.height
    t.equal(
      world.storeDealt((pack) => world.dealing(pack, 1, ...holders), changes),
      'OK',
    )
    t.same([world.awaited, world.confirm(1, before)], [[1, 2], 'PLAN_CHANGED'], name)
  }
  world.confirm(1)
  const { receipts } = world.block([
    world.signed(2, 'membership.confirmDealt', {
      proposal: world.plan.proposal,
      height: world.height,
    }),
    world.signed(1, 'charts.registerPack', world.packArgs(['too late'])),
  ])
  t.same(
    receipts.map(({ code }) => code),
    ['OK', 'DEALING_INVALID'],
    'after the last confirmation, such a pack is refused',
  )
})

t.test("a new node gets the old node's share, and no other", async (t) => {
  const world = new PlanWorld(4)
  const withIncoming = (rootOf) => (pack) => {
    const { holders, ...dealing } = world.dealing(pack, 1)
    const incoming = { node: 5, root: rootOf(holders), signature: new Uint8Array(64) }
    return { ...dealing, holders: [...holders, incoming] }
  }
  const withCopy = withIncoming((holders) => holders[3].root)
  t.equal(world.storeDealt(withCopy), 'DEALING_INVALID', 'before the vote')
  world.decide(world.replacement(4), {})
  world.confirm(1)
  t.same([world.storeDealt(withCopy), world.awaited], ['OK', [2]])
  t.equal(world.storeDealt(withIncoming(() => world.fresh())), 'DEALING_INVALID')
  t.equal(
    world.storeDealt((pack) => world.dealing(pack, 1, [1, 4, 5], 3)),
    'DEALING_INVALID',
    'its receipt does not count',
  )
  t.same([world.store(['without it']), world.awaited], ['OK', [1, 2]])
  world.activate()
  t.same([world.roster.nodes, world.plan], [[1, 2, 3, 5], undefined])
})

t.test('the leader swaps a node after the confirmations, or once it alone is lost', async (t) => {
  const world = new PlanWorld(4)
  world.decide(world.replacement(4), {})
  let silent = []
  let nowMs = 0
  const gate = new PromotionGate({
    tip: () => ({ reader: world.reader, height: Number(world.height) }),
    silentNodes: () => silent,
    clock: { monotonicMs: () => nowMs, nowMs: () => Number(world.timeMs) },
  })
  function allowsAfter(ms, nodes) {
    silent = nodes
    for (const endMs = nowMs + ms; nowMs < endMs; nowMs += 1_000)
      gate.allows(pendingStep(world.reader))
    return gate.allows(pendingStep(world.reader))
  }
  const { lostAfterMs } = PROMOTION_TIMES
  t.notOk(allowsAfter(2 * lostAfterMs, []))
  t.notOk(allowsAfter(lostAfterMs / 2, [4]), 'it may be restarting')
  t.notOk(allowsAfter(lostAfterMs, [3, 4]), 'a second node is away')
  const survey = (live, checking = []) =>
    gate.noteSurvey({ height: 1, checking, groups: [{ threshold: 3, live }] })
  t.notOk(allowsAfter(0, [4]), 'the packs are not counted yet')
  survey([1, 2, 4, 9])
  t.notOk(allowsAfter(0, [4]), 'a pack needs the old node')
  survey([1, 2, 3], [3])
  t.notOk(allowsAfter(0, [4]), 'a node may have lost shares')
  survey([1, 2, 3])
  t.ok(allowsAfter(0, [4]))
  nowMs += lostAfterMs
  t.notOk(allowsAfter(0, [4]), 'another leader may have heard from it')
  for (const member of world.awaited) world.confirm(member)
  t.ok(allowsAfter(0, []))
  world.propose(removal(2))
  t.notOk(allowsAfter(0, []), 'an urgent proposal comes first')
  world.send(3, 'membership.withdraw', { proposal: world.plan.proposal })
  t.notOk(allowsAfter(0, []), 'a cancellation does not end that proposal')

  world.activate()
  world.decide(world.replacement(4))
  const { id } = world.propose(removal(1), undefined, 4)
  world.vote(4, id)
  t.ok(allowsAfter(0, [4]), 'one member cannot hold back an immediate replacement')
  world.vote(2, id)
  t.notOk(allowsAfter(0, [4]))
})

t.test('a risk must be accepted again once the voters have changed', async (t) => {
  const world = new PlanWorld(6)
  world.decide(removal(6), {})
  for (const voter of [2, 3, 4, 5]) world.acceptRisk(voter, 1)
  t.same(world.awaited, [2])
  world.decide(removal(1))
  world.activate()
  world.confirm(2)
  world.acceptRisk(2, 1)
  t.same([world.awaited, world.roster.nodes], [[1], [2, 3, 4, 5, 6]])
})

t.test('a leaving member confirms again after it has held a message', async (t) => {
  const world = new PlanWorld()
  world.decide(removal(1), { successor: 2 })
  world.confirm(1)
  const subject = world.hospital.account
  for (const [name, awaited] of [
    ['mark', [2]],
    ['held', [1, 2]],
  ]) {
    const record = idInChart(subject, utf8Bytes(name.padEnd(16)))
    const labels = world.labels([{ name, record, internal: true }], subject)
    const code = world.storeDealt((pack) => world.dealing(pack, 1, [2, 3, 4, 5]), {
      subject,
      labels,
    })
    t.same([code, world.awaited], ['OK', awaited], name)
  }
})

t.test('a successor waits for a leaving member that has no packs', async (t) => {
  const world = new PlanWorld()
  world.decide(removal(5), { successor: 2 })
  t.same(world.awaited, [1, 2, 5])
})

t.test('a quorum of governance keys accepts the risk of a member that never deals', async (t) => {
  const world = new PlanWorld()
  world.decide(removal(5), {})
  world.confirm(1)
  t.equal(world.acceptRisk(1, 2, 'operator 1'), 'BALLOT_INVALID')
  for (const voter of [1, 1, 3, 4]) world.acceptRisk(voter, 2)
  world.acceptRisk(5, 3)
  t.same(world.awaited, [2])
  world.acceptRisk(5, 2)
  t.same(world.roster.members, STAYING)
})

t.test('the proposer or a quorum cancels a plan, until custody has passed', async (t) => {
  const world = new PlanWorld()
  const withdraw = (member, proposal) => world.send(member, 'membership.withdraw', { proposal })
  const first = world.decide(removal(5), {})
  world.block([], 2n * DAY_MS)
  for (const member of [5, 5, 1, 2]) withdraw(member, first)
  t.equal(world.stateOf(first), 'passed')
  withdraw(4, first)
  t.same([world.stateOf(first), world.plan], ['withdrawn', undefined])
  withdraw(3, world.decide(world.replacement(4), {}))
  world.activate()
  t.same([world.roster.nodes, world.roster.learners, world.plan], [[1, 2, 3, 4, 5], [], undefined])
  const last = world.decide(removal(1), { successor: 2 })
  for (const member of world.awaited) world.confirm(member)
  t.equal(withdraw(3, last), 'PROPOSAL_CLOSED')
})

t.test('a lost node is replaced while a departure waits, which then resumes', async (t) => {
  const world = new PlanWorld()
  world.decide(removal(5), {})
  t.equal(world.propose(removal(4), {}).code, 'CHANGE_UNDER_WAY', 'one plan at a time')
  const { id } = world.propose(world.replacement(3))
  for (const member of world.awaited) world.confirm(member)
  t.equal(world.roster.members.length, 5, 'an open proposal holds the departure back')
  for (const member of STAYING) world.vote(member, id)
  world.activate()
  t.same(
    [world.roster.nodes, world.awaited],
    [
      [1, 2, 4, 5, 6],
      [1, 2],
    ],
  )
  for (const member of world.awaited) world.confirm(member)
  t.same(world.roster.nodes, [1, 2, 4, 6])
})

t.test('a hostile member is removed at once while a replacement waits', async (t) => {
  const world = new PlanWorld()
  world.decide(world.replacement(4), {})
  world.decide(removal(5))
  t.same(world.roster.members, STAYING)
  world.activate(({ stage }) => stage === 'drop')
  t.has(pendingStep(world.reader), { stage: 'swap', node: 6 })
  const { proposal } = world.plan
  world.decide(world.replacement(4))
  world.activate()
  t.same(
    [world.roster.nodes, world.roster.learners, world.stateOf(proposal)],
    [[1, 2, 3, 7], [], 'withdrawn'],
    'a second replacement of the same node ends the first',
  )
})

t.test(
  'a departure ends if its successor is removed, or if three members would remain',
  async (t) => {
    for (const [members, removed, state] of [
      [6, 2, 'withdrawn'],
      [5, 4, 'withdrawn'],
      [6, 4, 'passed'],
    ]) {
      const world = new PlanWorld(members)
      const proposal = world.decide(removal(1), { successor: 2 })
      world.decide(removal(removed))
      t.same([world.stateOf(proposal), world.plan !== undefined], [state, state === 'passed'])
    }
  },
)

t.test(
  "a network's recovery voids the plan, and returns the charts to a member that stays",
  async (t) => {
    const world = new PlanWorld()
    world.decide(removal(1), { successor: 2 })
    for (const member of world.awaited) world.confirm(member)
    t.equal(world.reader.get(successors, 1), 2)
    const voters = readMemberSet(world.reader).voters.slice(0, 1)
    openEpoch(writerOf(world.state), world.chain, ++world.height, { epoch: 1, voters })
    t.same([world.plan, world.reader.get(successors, 1)], [undefined, undefined])
  },
)

t.test('a vote on the protocol lasts days, and the switch follows the deciding vote', async (t) => {
  const version = NEWEST_PROTOCOL + 1
  const change = (contract) => ({
    kind: 'activate',
    value: { contract, version, height: AFTER_DECIDING_VOTE },
  })
  t.equal(new PlanWorld(4, { v: 4 }).propose(change('membership')).code, 'ACTIVATION_INVALID')
  const world = new PlanWorld(4)
  t.equal(world.propose(change('consent')).code, 'ACTIVATION_INVALID')
  const { id } = world.propose(change('membership'))
  world.height += 100_000n
  world.block([], 6n * DAY_MS)
  for (const member of [1, 2, 3]) world.vote(member, id)
  t.equal(protocolAt(world.reader, world.height), NEWEST_PROTOCOL)
  t.equal(protocolAt(world.reader, world.height + 1n), version)
})

t.test('any holders that can open a planned dealing include an honest attester', async (t) => {
  for (let count = 2; count <= 64; count++) {
    const voters = Array.from({ length: count }, (_, i) => i + 1)
    const { threshold } = dealingTarget(voters, { node: 1, incoming: null })
    t.ok(threshold > count - certificateQuorum(count) + faultyMax(count), `${count} voters`)
  }
})

/** Each takes the world, a source of choices and a present member. */
const MOVES = [
  (world, d, by) =>
    world.propose(
      removal(d.of(...world.roster.members)),
      { isPlanned: d.chance(0.7), successor: d.of(null, ...world.roster.members) },
      by,
    ).code,
  (world, d, by) => world.propose(world.replacement(by), { isPlanned: d.chance(0.5) }, by).code,
  (world, _, by) => {
    const value = world.certifiedNode(
      by,
      readMember(world.reader, by).nodes[0],
      `key ${world.height}`,
    )
    return world.propose({ kind: 'rotateNode', value }, undefined, by).code
  },
  (world, d, by) => {
    const { open, change } = readGovernance(world.reader)
    const proposal = d.of(open, change?.proposal, world.plan?.proposal)
    return proposal && world.send(by, 'membership.withdraw', { proposal })
  },
  (world, _, by) =>
    world.plan &&
    world.confirm(world.awaited.find((each) => world.roster.members.includes(each)) ?? by),
  (world, _, by) => world.plan && world.acceptRisk(by, world.awaited[0] ?? by),
  (world, d) => world.activate(({ due }) => due || d.chance(0.5)),
]

/** Ends all that waits, by the means that the members have. */
function finish(world) {
  world.block([], 8n * DAY_MS)
  world.activate()
  for (let turn = 0; world.plan && turn < 50; turn++) {
    const voter = world.roster.members[turn % world.roster.members.length]
    if (world.awaited.length === 0) world.confirm(voter)
    else world.acceptRisk(voter, world.awaited[0])
  }
  world.activate()
}

t.test('any order of changes can be finished, and leaves each member one node', async (t) => {
  for (let seed = 1; seed <= 25; seed++) {
    const d = new Draw(`changes ${seed}`)
    const world = new PlanWorld(d.of(4, 5, 7))
    const codes = []
    for (let step = 0; step < 40; step++) {
      codes.push(d.of(...MOVES)(world, d, d.of(...world.roster.members)))
      const { open } = readGovernance(world.reader)
      for (const member of open && d.chance(0.7) ? world.roster.members : [])
        if (world.stateOf(open) === 'open') codes.push(world.vote(member, open))
    }
    finish(world)
    const { members, nodes, learners } = world.roster
    const owned = members.flatMap((member) => readMember(world.reader, member).nodes)
    const withoutCustody = members.filter((member) => world.reader.get(successors, member))
    t.same(
      [
        codes.includes('CALL_ABORTED'),
        world.plan,
        learners,
        owned.sort((a, b) => a - b),
        withoutCustody,
        nodes.length > 0,
      ],
      [false, undefined, [], nodes, [], true],
      `seed ${seed}`,
    )
  }
})
