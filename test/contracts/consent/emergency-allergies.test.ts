// Break-glass opens allergies at level R from protocol 3 on, unless the patient has refused.
import t from 'tap'
import { packLabelsOf } from '../../../client/packs/plan-packs.ts'
import { inEmergency } from '../../../contracts/access/capacities.ts'
import { ALLERGY_MARK } from '../../../primitives/calls/charts/allergy-mark.ts'
import { DEFAULT_PARAMETERS } from '../../../primitives/genesis.ts'
import { levels, ruleOf, tagged } from '../../helpers/worlds/consent-world.ts'
import { tagOf } from '../../helpers/contract-world.ts'
import { mergeScene } from '../../helpers/scenes/merge-scene.ts'
import { enactIn } from '../../helpers/worlds/policy.ts'

const GLASS = { purpose: 'BTG', capacity: 'emergency' }
const REFUSAL = ruleOf('deny', {
  purposes: ['BTG'],
  actions: ['query', 'read'],
  filters: [levels('R')],
})
const CLOSED = 'lab,topic'
const OPEN = 'lab,topic,R'

function scene() {
  const s = mergeScene()
  const { world } = s
  const own = s.claimed('a')
  const other = s.unclaimed('b')
  const [labels] = [own, other].map(({ account: subject }) => {
    const entries = ['R', 'V'].map((confidentiality) => ({
      record: world.recordId(confidentiality, subject),
      class: 'clinical',
      confidentiality,
      summary: true,
      tags: [ALLERGY_MARK, tagOf('mind')],
    }))
    const marked = packLabelsOf(entries, ['type'], { bytes: (length) => world.fresh(length) })
    world.store(['R', 'V'], { subject, labels: marked })
    s.declare({ account: subject })
    return marked
  })
  return { ...s, own, other, labels, glass: (of = own) => s.reads(of, world.doctor, GLASS) }
}

t.test('only a marked entry at level R opens, and only to break-glass', async (t) => {
  const { world, own, labels, glass, reads } = scene()
  t.same(
    [glass(), reads(own), reads(own, world.doctor, { purpose: 'BTG' })],
    [OPEN, CLOSED, CLOSED],
  )
  const use = {
    subject: own.account,
    requester: world.doctor.account,
    action: 'read',
    purpose: 'BTG',
    localPurpose: null,
    custodian: 1,
  }
  const cause = (protocol, isSuspended) => {
    const sources = {
      reader: world.reader,
      timeMs: world.timeMs,
      parameters: DEFAULT_PARAMETERS,
      protocol,
    }
    return inEmergency(sources, use, isSuspended).on([{ labels, at: 0 }]).cause
  }
  t.same(
    [cause(3, false), cause(2, false), cause(3, true)],
    ['break-glass', 'restricted', 'restricted'],
  )
})

t.test('refusals close the allergy and nothing else, also across a merge', async (t) => {
  const { world, own, other, glass, direct, revoke, merge } = scene()
  merge(other, own)
  const topic = ruleOf('deny', { filters: [tagged('mind')] })
  for (const rules of [[REFUSAL], [topic], [ruleOf('permit'), topic]]) {
    const permit = world.ask(world.doctor, { ...GLASS, subject: own.account })
    t.equal(world.recheck(permit), 'ok')
    const refusal = direct(own, rules)
    t.same([glass(), glass(other)], [CLOSED, CLOSED])
    t.same(world.recheck(permit), { gone: 'ENTRY_CLOSED' }, 'share holders refuse too')
    revoke(own, refusal)
    world.liftLimits(refusal.id, own)
  }
  direct(own, [ruleOf('permit', { actors: [{ kind: 'member', value: 2 }] }), topic])
  t.same([glass(), glass(other)], [OPEN, OPEN], 'the limits of a sharing are no refusal')
})

t.test('a withdrawn permit for restricted data keeps allergies closed', async (t) => {
  const { own, other, glass, direct, revoke, merge } = scene()
  const withdraw = (rule) => revoke(own, direct(own, [rule]))
  const sharing = ruleOf('permit', { actors: [{ kind: 'member', value: 2 }] })
  merge(other, own)
  withdraw(sharing)
  withdraw(ruleOf('deny', { purposes: ['BTG'] }))
  t.equal(glass(), OPEN, 'other revocations say nothing')
  withdraw(ruleOf('permit', { purposes: ['BTG'], filters: [levels('R')] }))
  withdraw(sharing)
  t.same([glass(), glass(other)], [CLOSED, CLOSED])
  withdraw(REFUSAL)
  t.same([glass(), glass(other)], [OPEN, OPEN], 'until she lifts a later refusal')
  for (let count = 0; count <= 128; count++) withdraw(sharing)
  t.equal(glass(), CLOSED, 'a history that is too long to read')
})

t.test('the members can decline by policy', async (t) => {
  const { world, glass } = scene()
  enactIn(
    world,
    `permit (principal, action, resource);
    forbid (principal, action, resource) when { context.emergency && resource.level == Level::"R" };`,
  )
  t.equal(glass(), CLOSED)
})
