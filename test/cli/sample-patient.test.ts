// Ana's chart, whenever her network was created and however long it has been kept.
import t from 'tap'
import { SAMPLE_PEOPLE, sampleBundle } from '../../cli/demo/sample-people.ts'
import { summarize } from '../../client/summary/index.ts'
import { DAY_MS } from '../../primitives/time.ts'

const names = (lines) => lines.map(({ name }) => name.split(' ')[0]).sort()

for (let step = 0; step < 12; step++) {
  const createdMs = Date.UTC(2027, 0, 1) + step * 397 * DAY_MS
  const day = new Date(createdMs).toISOString().slice(0, 10)
  t.test(`a chart that was made on ${day} stays true`, async (t) => {
    const bundles = [0, 1].map((relation) => sampleBundle(SAMPLE_PEOPLE[0], relation, createdMs))
    const dates = bundles.join().match(/(?<=")\d{4}-\d\d-\d\d/g)
    t.ok(dates.sort().at(-1) < day, 'nothing is in the future')
    const records = bundles.flatMap((text, at) =>
      JSON.parse(text).entry.map(({ resource }) => ({ json: resource, source: `hospital ${at}` })),
    )
    for (const days of [0, 100, 2000]) {
      const summary = summarize(records, { nowMs: createdMs + days * DAY_MS })
      t.match(summary, {
        conflicts: { length: 1, 0: { kind: /^dosage$/, text: /hospital 1.*hospital 0/ } },
        implants: [{ name: /pacemaker/ }],
        cultures: [{ name: 'Escherichia coli', susceptibilities: { length: 3 } }],
      })
      t.equal(summary.medicines.filter(({ dosage }) => /^\d.* a day/.test(dosage)).length, 6)
      t.same(names(summary.past), ['Acute', 'Acute', 'Nitrofurantoin', 'Sprain'])
    }
  })
}
