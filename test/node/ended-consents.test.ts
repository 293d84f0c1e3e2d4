// Which consents a node lists as ended, after the members have removed their grantee.
import t from 'tap'
import { endingOfDirective, endingOfGrantees } from '../../node/api/ended-consents.ts'
import { person, ruleOf, termsOf } from '../helpers/worlds/consent-world.ts'
import { PlanWorld, removal } from '../helpers/worlds/plan-world.ts'

const hospital = (member) => ({ kind: 'member', value: member })

t.test('a consent ends with the removal, and names the present successor', async (t) => {
  const world = new PlanWorld(6)
  const ending = (...grantees) => endingOfGrantees(world.reader, grantees).ended
  function remove(member, successor) {
    world.decide(removal(member), { isPlanned: false, successor })
    world.activate()
  }
  t.equal(ending(hospital(2)), undefined)
  remove(2, 4)
  t.same(ending(hospital(2)), { member: 2, successor: 4 })
  t.same(ending(person(world.doctor)), { member: 2, successor: 4 }, 'its staff too')
  t.equal(ending(hospital(2), hospital(1)), undefined, 'another grantee still reads')
  t.equal(ending(hospital(2), { kind: 'role', value: 1 }), undefined)
  t.equal(ending(), undefined, 'a sharing with anyone')
  const refusal = termsOf([ruleOf('deny', { actors: [hospital(2)] })])
  t.same(endingOfDirective(world.reader, refusal), {})
  remove(4, 5)
  t.same(ending(hospital(2)), { member: 2, successor: 5 })
  remove(5, null)
  t.same(ending(hospital(2)), { member: 2, successor: null })
})
