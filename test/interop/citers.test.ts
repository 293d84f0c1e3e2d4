// A level reaches the citers in the same chart or bundle, at a cost that is linear in the citations.
import * as fc from 'fast-check'
import t from 'tap'
import { Citers } from '../../interop/fhir/citers.ts'
import { CitationGraph } from '../../interop/fhir/import/spread.ts'

const NAME = 'Condition/1'

function citing(rows, graph = new CitationGraph()) {
  for (const { isLocal } of rows) graph.add(0, [[NAME, isLocal]])
  const owners = Int32Array.from(rows, ({ owner }) => owner)
  return { graph, citers: new Citers(graph, owners, (row) => rows[row].bundle) }
}

t.test('a local citation follows no row of another chart and bundle', async (t) => {
  const row = fc.record({
    owner: fc.integer({ min: -2, max: 9 }),
    bundle: fc.nat(9),
    isLocal: fc.boolean(),
    level: fc.constantFrom(0, 0, 0, 0, 1, 2, 4, 8, 16),
  })
  const property = fc.property(fc.array(row, { maxLength: 60, size: 'max' }), (rows) => {
    const { graph, citers } = citing(rows)
    rows.forEach(({ level }, from) => citers.raise(NAME, level, from))
    const reaches = (from, to) =>
      !to.isLocal ||
      from.owner < 0 ||
      to.owner < 0 ||
      from.owner === to.owner ||
      from.bundle === to.bundle
    return rows.every(
      (to, at) =>
        graph.levelOf(at) ===
        rows.reduce((bits, from) => (reaches(from, to) ? bits | from.level : bits), 0),
    )
  })
  await t.resolves(fc.assert(property, { seed: 21, numRuns: 200 }))
})

t.test('thousands of bundles that reuse one id are each visited a few times', async (t) => {
  let visits = 0
  class CountingGraph extends CitationGraph {
    override *citersOf(name) {
      for (const citer of super.citersOf(name)) {
        visits++
        yield citer
      }
    }
    override raise(row, level, by) {
      visits++
      super.raise(row, level, by)
    }
  }
  const rows = Array.from({ length: 3000 }, (_, n) => ({ owner: n, bundle: n, isLocal: n % 2 > 0 }))
  const { graph, citers } = citing(rows, new CountingGraph())
  rows.forEach((_, from) => citers.raise(NAME, 31, from))
  t.ok(rows.every((_, row) => graph.levelOf(row) === 31))
  t.ok(visits <= 3 * rows.length, `${visits} visits`)
})
