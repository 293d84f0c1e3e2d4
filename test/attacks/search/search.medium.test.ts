// Floors where an attack must work, and ceilings where docs/reference/security.md#what-a-search-reveals claims protection.
import { readFileSync } from 'node:fs'
import t from 'tap'
import { simulate, SIZE } from './simulation.ts'

const FLOOR = SIZE.terms * 0.9
const scores = await simulate('1')

t.test('only a node that serves the searches recovers terms from our index', async (t) => {
  t.equal(scores.length, 6)
  for (const { attack, observer, naive, ours } of [...scores, ...(await simulate('2'))]) {
    t.ok(naive >= FLOOR, `${attack}, ${observer}: ${naive} from the naive index`)
    if (observer === 'serving') t.ok(ours >= FLOOR, `${attack}: ${ours} for a serving node`)
    else t.equal(ours, 0, `${attack}, ${observer}`)
  }
})

t.test('with a known key and a reused segment id, every observer succeeds', async (t) => {
  const weakened = await simulate('1', (index) => ({ ...index, key: 1n, id: index.earlierId }))
  for (const { attack, observer, ours } of weakened) t.ok(ours >= FLOOR, `${attack}, ${observer}`)
})

t.test('the documented figures are those of the default seed', async (t) => {
  const page = readFileSync(new URL('../../../docs/reference/security.md', import.meta.url), 'utf8')
  t.same(
    [...page.matchAll(/^\| [^|]+ \| A [^|]+ \| (\d+) \| (\d+) \|$/gm)].map((row) =>
      row.slice(1).map(Number),
    ),
    scores.map(({ naive, ours }) => [naive, ours]),
  )
})
