// A gateway believes that it has left only by proof, and names a successor only by enough members' word.
import * as fc from 'fast-check'
import t from 'tap'
import { agreedKeeper, hasLeft, keeperIn } from '../../gateway/core/find-departure.ts'
import { faultyMax } from '../../primitives/member-set.ts'

const RUNS = { seed: 98, numRuns: 300 }
const keeper = (member) => ({ member, name: `hospital-${member}` })
const present = (member) => ({ ...keeper(member), active: true })
const gone = (member, successor) => ({ ...keeper(member), active: false, successor })
const removal = (member, successor, state = 'passed') => ({
  state,
  change: { kind: 'remove', value: { member } },
  terms: { isPlanned: true, successor },
})

t.test('only a member that once voted has left', async (t) => {
  const sets = [[1, 2], [1]].map((members) => ({ voters: members.map((member) => ({ member })) }))
  const chain = { periods: sets.map((set) => ({ set })), members: sets[1] }
  t.same(
    [1, 2, 3].map((member) => hasLeft(chain, member)),
    [false, true, false],
  )
})

t.test("a node's answer leads along the successions to a present member", async (t) => {
  const keeperOf = (members, ...proposals) => keeperIn({ members, proposals }, 1)
  t.same(keeperOf([gone(1, 2), present(2)]), keeper(2))
  t.same(keeperOf([gone(1, 2), gone(2, 3), present(3)]), keeper(3))
  t.equal(keeperOf([gone(1), present(2)]), undefined, 'no successor')
  t.equal(keeperOf([gone(1, 2), gone(2), present(3)]), undefined, 'a successor without one')
  t.equal(keeperOf([present(1), present(2)]), undefined, 'a node that was cut off')
  t.equal(keeperOf([gone(1, 2), gone(2, 1)]), undefined, 'a circle')
  const older = [gone(1), present(2), present(3)]
  t.same(keeperOf(older, removal(1, 3, 'withdrawn'), removal(1, 2)), keeper(2), 'an older node')
})

t.test('the members that may lie cannot name a keeper, nor hide the true one', async (t) => {
  const property = fc.property(
    fc.integer({ min: 1, max: 16 }),
    fc.nat(),
    fc.nat(),
    fc.constantFrom(keeper(9), { member: 2, name: 'another name' }),
    (count, someLiars, someHonest, lie) => {
      const liars = someLiars % (faultyMax(count) + 1)
      const honest = someHonest % (count - liars + 1)
      const answers = Array.from({ length: count }, (_, at) =>
        at < liars ? lie : at < liars + honest ? keeper(2) : undefined,
      )
      const expected = honest > faultyMax(count) ? keeper(2) : undefined
      return JSON.stringify(agreedKeeper(answers, count)) === JSON.stringify(expected)
    },
  )
  await t.resolves(fc.assert(property, RUNS))
})
