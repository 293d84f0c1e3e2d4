// Goal: answers are paid for before they are given, once, by who may ask, over institutions that are fixed by the first question; tiny ones do not answer.
import t from 'tap'
import { toHex } from '../../../primitives/bytes.ts'
import { anonymizationEvents, ROLES } from '../../../primitives/calls/index.ts'
import type { CallArgs } from '../../../primitives/calls/index.ts'
import { decode } from '../../../primitives/codec.ts'
import type { Infer } from '../../../primitives/codec.ts'
import type { Receipt } from '../../../primitives/receipt.ts'
import { readerOf } from '../../../contracts/index.ts'
import { aggregateSites, budgets } from '../../../contracts/anonymization/tables.ts'
import { limitBudget } from '../../../datasets/federated/aggregates.ts'
import { bytes32 } from '../../helpers/contract-world.ts'
import type { Actor } from '../../helpers/contract-world.ts'
import { DATASET, Scene, TERMS } from '../../helpers/dataset-scene.ts'

const contribute = ({ world }: Scene, actor: Actor, changes: Partial<CallArgs<'anonymization', 'contribute'>> = {}): string =>
  world.call(actor, 'anonymization', 'contribute', { dataset: DATASET, version: 1, persons: 30, original: bytes32('rows'), ...changes }).code
const spend = ({ world }: Scene, actor: Actor, query: string, epsilon: number, changes: Partial<CallArgs<'anonymization', 'spend'>> = {}): Receipt =>
  world.call(actor, 'anonymization', 'spend', { dataset: DATASET, version: 1, purpose: 'HRESCH', query: bytes32(query), mechanism: 'laplace', epsilon, ...changes })
const spent = (receipt: Receipt): Infer<typeof anonymizationEvents.spent> => decode(anonymizationEvents.spent, receipt.events[0]!.data)
const joined = (terms: Partial<typeof TERMS> = {}): Scene => {
  const scene = new Scene(4, { ...TERMS, ...terms })
  for (const member of [3, 1, 2]) contribute(scene, scene.world.institution(member))
  return scene
}

t.test('institutions that answer are large enough, each once, before the first question', async (t) => {
  const scene = new Scene()
  const { world, researcher } = scene
  t.equal(contribute(scene, researcher), 'INSTITUTION_NEEDED')
  t.equal(contribute(scene, world.institution(1), { version: 2 }), 'DATASET_UNKNOWN')
  t.equal(contribute(scene, world.institution(1), { persons: 4 }), 'CONTRIBUTION_SMALL', 'k is 5')
  for (const member of [3, 1]) t.equal(contribute(scene, world.institution(member)), 'OK')
  t.equal(contribute(scene, world.institution(1)), 'CONTRIBUTED_TWICE')
  t.equal(spend(scene, researcher, 'q', 10).code, 'SITES_TOO_FEW')
  t.equal(contribute(scene, world.institution(2), { persons: 5 }), 'OK')
  t.same(spent(spend(scene, researcher, 'q', 10)).sites, [1, 2, 3])
  t.equal(contribute(scene, world.institution(4)), 'CONTRIBUTIONS_CLOSED')
  t.same(readerOf(world.state).get(aggregateSites, DATASET, 1), { members: [1, 2, 3], closed: true })
  scene.define({}, { version: 2 })
  t.equal(contribute(scene, world.institution(4), { version: 2 }), 'OK', 'a new version begins anew')
})

t.test('who is not invited answers nothing, and so makes no question too large', async (t) => {
  const scene = joined({ invited: [1, 2, 3] })
  t.equal(contribute(scene, scene.world.institution(4), { persons: 0xffffffff }), 'CONTRIBUTOR_NOT_INVITED')
  t.equal(spend(scene, scene.researcher, 'q', 1_000_000, { mechanism: 'linked' }).code, 'OK')
})

t.test('a narrower purpose opens no further budget, whether the data set lists it or not', async (t) => {
  for (const purposes of [['HRESCH'], ['CLINTRCH', 'HRESCH']] as const) {
    const scene = joined({ purposes: [...purposes] })
    t.equal(spend(scene, scene.researcher, 'q', 1_000_000).code, 'OK')
    for (const purpose of ['CLINTRCH', 'BIORCH'] as const) t.equal(spend(scene, scene.researcher, 'q', 1, { purpose }).code, 'BUDGET_EXHAUSTED', `${purpose} of ${purposes.join()}`)
  }
})

t.test('the same question for another purpose counts other persons: another answer, paid for anew from the same budget', async (t) => {
  const scene = joined()
  const [whole, narrow, again] = (['HRESCH', 'BIORCH', 'BIORCH'] as const).map((purpose) => spent(spend(scene, scene.researcher, 'q', 400_000, { purpose })))
  t.notSame(narrow!.answer, whole!.answer)
  t.match(narrow, { charged: 400_000, left: 200_000 })
  t.match(again, { answer: narrow!.answer, charged: 0, left: 200_000 })
  t.equal(spend(scene, scene.researcher, 'q', 400_000, { purpose: 'CLINTRCH' }).code, 'BUDGET_EXHAUSTED')
})

t.test('an institution counts what all recipients may spend on a person together, for purposes that have a budget of their own, and what was spent under earlier versions', async (t) => {
  const scene = joined({ budget: 3_000_000, recipients: [2, 4], purposes: ['CLINTRCH', 'HRESCH', 'TREAT'] })
  const limit = (version: number, epsilonMax: number) => () => limitBudget(readerOf(scene.world.state), { dataset: DATASET, version }, epsilonMax)
  t.throws(limit(1, 11_999_999), { code: 'DATASET_BUDGET_MORE', details: { epsilon: 12, each: 3 } })
  t.equal(spend(scene, scene.researcher, 'q', 2_000_000).code, 'OK')
  t.doesNotThrow(limit(1, 12_000_000))
  scene.define({ budget: 1_000_000, recipients: [3] }, { version: 2 })
  t.throws(limit(2, 2_999_999), { code: 'DATASET_BUDGET_MORE', details: { epsilon: 3, each: 1 } }, 'another recipient, the same persons')
  scene.define({ budget: 1_000_000, recipients: [2, 3] }, { version: 3 })
  t.throws(limit(3, 2_999_999), { code: 'DATASET_BUDGET_MORE', details: { epsilon: 3, each: 1 } }, 'a smaller budget takes nothing back')
})

t.test('who pays for an answer that another recipient has pays as much for the same one', async (t) => {
  const scene = joined({ recipients: [2, 3] })
  const other = scene.world.enroll(3, 'researcher', 'other')
  scene.world.certify(3, other.account, 'role', ROLES.researcher)
  const receipts = [scene.researcher, other, scene.researcher].map((actor) => spend(scene, actor, 'q', 10))
  t.same(receipts.map((receipt) => spent(receipt).charged), [10, 10, 0])
  t.same(new Set(receipts.map((receipt) => toHex(spent(receipt).answer))).size, 1)
})

t.test('a question that links more persons and dummies than sites can is not paid for', async (t) => {
  const linked = (scene: Scene, epsilon: number): string => spend(scene, scene.researcher, 'q', epsilon, { mechanism: 'linked' }).code
  const scene = joined()
  t.equal(linked(scene, 30_000), 'QUERY_TOO_LARGE', '50,400 dummies')
  t.equal(linked(scene, 31_000), 'OK')
  const large = new Scene()
  for (const member of [1, 2, 3]) contribute(large, large.world.institution(member), { persons: 17_000 })
  t.equal(linked(large, 1_000_000), 'QUERY_TOO_LARGE')
  const alone = new Scene(4, { ...TERMS, contributorsMin: 1 })
  contribute(alone, alone.world.institution(1))
  t.equal(linked(alone, 1_000_000), 'QUERY_TOO_LARGE', 'nobody to link with')
})

t.test('epsilon is spent before an answer, once for each answer and recipient, and never comes back', async (t) => {
  const scene = joined()
  const { world, researcher } = scene
  const colleague = world.enroll(2, 'researcher', 'colleague')
  t.equal(spend(scene, colleague, 'q', 10).code, 'QUERY_NOT_PERMITTED')
  t.equal(spend(scene, researcher, 'q', 10, { purpose: 'TREAT' }).code, 'QUERY_NOT_PERMITTED')
  t.equal(spend(scene, researcher, 'q', 10, { dataset: bytes32('none') }).code, 'QUERY_NOT_PERMITTED')
  t.equal(spend(scene, researcher, 'q', 0).code, 'EPSILON_INVALID')
  const first = spent(spend(scene, researcher, 'q', 600_000))
  t.match(first, { charged: 600_000, epsilon: 600_000, left: 400_000, recipient: 2, owner: 1, requester: researcher.account, query: bytes32('q'), mechanism: 'laplace' })
  world.certify(2, colleague.account, 'role', ROLES.researcher)
  const again = spent(spend(scene, colleague, 'q', 600_000))
  t.match(again, { charged: 0, epsilon: 600_000, left: 400_000, requester: colleague.account }, 'the same answer, asked by a colleague')
  t.same(again.answer, first.answer)
  t.equal(spend(scene, colleague, 'q', 600_000, { mechanism: 'gaussian' }).code, 'BUDGET_EXHAUSTED', 'other noise is another answer')
  t.equal(spend(scene, researcher, 'r', 400_001).code, 'BUDGET_EXHAUSTED')
  t.match(spent(spend(scene, researcher, 'r', 400_000)), { left: 0 })
  t.match(spent(spend(scene, researcher, 'r', 400_000)), { charged: 0, left: 0 }, 'what is paid stays answered')
  t.equal(readerOf(world.state).get(budgets, DATASET, 'HRESCH', 2), 1_000_000)
})
