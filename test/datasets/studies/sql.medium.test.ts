// The engine's rows for the three example studies equal those of an independent SQL query.
import t from 'tap'
import { loadEngine } from '../../../add-ons/studies/datasets/row.ts'
import { CORPUS_ABSENT } from '../../helpers/corpus.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { generatedBundle } from './generated-charts.ts'
import { EXAMPLES, factsOfBundle, syntheaBundles, TODAY } from './sources.ts'
import { sqlRows } from './sql-rows.ts'

t.setTimeout(300_000)

async function compare(t, bundles) {
  const files = bundles.map((text, at) => [`file ${at}`, text])
  const expected = sqlRows(files, TODAY)
  const charts = files.map(([name, text]) => [name, factsOfBundle(text)])
  for (const study of EXAMPLES) {
    const evaluate = await loadEngine(study)
    const rows = charts.map(([name, chart]) => [name, evaluate(chart, { until: TODAY }).row])
    t.strictSame(
      Object.fromEntries(rows.filter(([, row]) => row)),
      expected[study.name],
      study.name,
    )
    t.comment(`${study.name}: ${Object.keys(expected[study.name]).length} of ${files.length}`)
  }
  return expected
}

t.test('generated patients', async (t) => {
  const length = bySize({ usual: 300, full: 3000 })
  const expected = await compare(
    t,
    Array.from({ length }, (_, at) => generatedBundle(at)),
  )
  const cells = { metformin: [/^$/, /\d/], readmission: [/yes/, /no/], stroke: [/\d$/, /\+$/] }
  for (const [study, patterns] of Object.entries(cells))
    for (const pattern of patterns) {
      const rows = Object.values(expected[study]).filter((row) => pattern.test(row[2]))
      t.ok(rows.length >= 15, `${study} has ${rows.length} cells like ${pattern}`)
    }
})

const synthea = syntheaBundles()
t.test("Synthea's patients", { skip: synthea.length === 0 && CORPUS_ABSENT }, async (t) => {
  const { readmission } = await compare(t, synthea)
  t.ok(Object.keys(readmission).length > 0)
})
