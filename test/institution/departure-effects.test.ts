// What a proposal says about the patients of the member that it removes.
import * as fc from 'fast-check'
import t from 'tap'
import { departureWarnings } from '../../institution/core/departure-effects.ts'

const seed = Number(process.env.STELE_TEST_SEED ?? 1)
const PLANNED = { isPlanned: true, successor: 1 }
const READY = { sendsMail: true }
const FACTS = {
  terms: PLANNED,
  leaver: 'Lake',
  successor: 'City',
  charts: 90,
  people: 12,
  atSuccessor: READY,
}
const say = (changes) => departureWarnings({ ...FACTS, ...changes }).join('\n')

t.test('a loss has a number unless the handover is known to work', async (t) => {
  const silence = fc.constantFrom('unknown', 'unreachable', 'outdated')
  const facts = fc.record({
    terms: fc.record({ isPlanned: fc.boolean(), successor: fc.constantFrom(1, null) }),
    people: fc.oneof(fc.integer({ min: 0, max: 3 }), silence),
    atSuccessor: fc.oneof(fc.record({ sendsMail: fc.boolean() }), silence),
  })
  const property = fc.property(facts, ({ terms, people, atSuccessor }) => {
    const said = say({ terms, people, atSuccessor })
    const answers = typeof people === 'number' && typeof atSuccessor === 'object'
    const isSafe = people === 0 || (terms.isPlanned && terms.successor !== null && answers)
    const count = typeof people === 'number' ? people : 'up to 90'
    const hasLoss = new RegExp(`${count} patient[a-z ]* would lose the way in`).test(said)
    return hasLoss === !isSafe && said.includes('health links, connected applications')
  })
  await t.resolves(fc.assert(property, { seed, numRuns: 500 }))
})

t.test('it names the cause, and says nothing of a member without patients', async (t) => {
  t.match(
    say({ atSuccessor: 'outdated' }),
    /gateway of City runs an earlier release; the departure waits/,
  )
  t.match(say({ people: 'outdated' }), /unless Lake upgrades first, nothing passes/)
  t.match(say({ atSuccessor: { sendsMail: false } }), /City sends no e-mail/)
  t.equal(say({ charts: 0, people: 'unknown' }), '')
})
