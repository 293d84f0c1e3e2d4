// The merge plan keeps segments few and within their size, at a bounded cost in rewriting.
import * as fc from 'fast-check'
import t from 'tap'
import { planMerge, SMALL_SEGMENTS_MAX, WEIGHT_MAX } from '../../../custodian/search/merge-plan.ts'

const sum = (segments) => segments.reduce((total, { weight }) => total + weight, 0)

/** Adds segments one by one and merges after each. Throws if a plan breaks a rule. */
function grow(added) {
  let segments = []
  let rewritten = 0
  for (const segment of added) {
    segments.push({ ...segment })
    for (let plan = planMerge(segments); plan.length > 0; plan = planMerge(segments)) {
      if (sum(plan) > WEIGHT_MAX) throw new Error('too large')
      if (plan.length === 1 && !plan[0].stale) throw new Error('no progress')
      const merged = { weight: sum(plan), stale: false }
      segments = [...segments.filter((each) => !plan.includes(each)), merged]
      rewritten += merged.weight
    }
  }
  return { segments, rewritten }
}

t.test('any sequence settles with few small segments, none stale, and nothing lost', async (t) => {
  const weight = fc.oneof(fc.nat(50), fc.nat(20_000), fc.nat(WEIGHT_MAX))
  const added = fc.array(fc.record({ weight, stale: fc.boolean() }), { maxLength: 80, size: 'max' })
  const property = fc.property(added, (list) => {
    const { segments } = grow(list)
    const small = segments.filter((each) => each.weight < WEIGHT_MAX / 2)
    return (
      small.length <= SMALL_SEGMENTS_MAX &&
      sum(segments) === sum(list) &&
      !segments.some(({ stale }) => stale)
    )
  })
  await t.resolves(fc.assert(property, { seed: 24, numRuns: 300 }))
})

t.test('ten thousand small imports rewrite each posting a bounded number of times', async (t) => {
  const added = Array.from({ length: 10_000 }, () => ({ weight: 100, stale: false }))
  const { rewritten } = grow(added)
  t.comment(`each posting was rewritten ${rewritten / sum(added)} times`)
  t.ok(rewritten / sum(added) < 30)
})

t.test('a large segment is not rewritten for the sake of tiny ones', async (t) => {
  const segments = [300_000, 3, 2, 2, 2].map((weight) => ({ weight, stale: false }))
  t.notOk(planMerge(segments).includes(segments[0]))
  t.same(planMerge(segments.slice(1)), [])
})
