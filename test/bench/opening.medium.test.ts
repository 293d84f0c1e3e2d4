// The charts, flags and table of the benchmark of openings. round-trips.long.test.ts reads such a chart.
import t from 'tap'
import { rightAnswers } from '../../bench/opening/load.ts'
import { visitsOf } from '../../bench/opening/messages.ts'
import { OPENING_COLUMNS, openingCells, rowsOf } from '../../bench/opening/rows.ts'
import { chartSource } from '../../bench/opening/sources.ts'
import { readOptions } from '../../bench/options.ts'

const NOW_MS = Date.UTC(2026, 5, 1)

t.test('the ward has the mix that the page states', async (t) => {
  const messages = visitsOf({ shape: 'ward', count: 200, name: 'Marlow', endMs: NOW_MS }).flat()
  const counts = ['ORU', 'RAS', 'RDE', 'ADT'].map(
    (type) => messages.filter((each) => each.includes(`|${type}^`)).length,
  )
  t.same(counts, [80, 70, 35, 15])
})

for (const shape of ['ward', 'clinic'])
  t.test(`${shape} charts of any length have the same summary`, async (t) => {
    const [short, long] = await Promise.all(
      [55, 130].map((count) => rightAnswers(chartSource(`${shape}:${count}`, NOW_MS), NOW_MS)),
    )
    t.same(long.summary, short.summary)
    t.same(long.latest, short.latest)
    t.ok(short.summary.includes('allergy 7980'))
    t.equal(short.latest.length, 10)
  })

t.test('the flags choose charts, jobs and conditions, and name what is wrong', async (t) => {
  const read = (flags) => readOptions(`--only opening ${flags}`.split(' ')).opening
  const { charts, jobs, conditions } = read('--charts mimic --jobs latest --conditions distant')
  t.same([charts, jobs, conditions], [['mimic'], ['latest'], ['cold', 'distant']])
  t.throws(() => read('--charts ward'), { message: /^--charts ward: / })
  t.throws(() => read('--jobs large'), { message: /^--jobs large: / })
  t.throws(() => read('--peer-charts ward:70'), { message: /^--peer-charts ward:70: / })
})

t.test('the table has the cold costs, the busiest node and every election', async (t) => {
  const costs = { megabytes: 4, decisions: 2, elections: 1, keeperMs: 0, readerMs: 0 }
  const cold = { job: 'latest', chart: 'ward:5000', condition: 'cold', ms: 900, ...costs }
  const rows = rowsOf([
    { ...cold, mainThreadsMs: [100, 300], peer: 600 },
    { ...cold, mainThreadsMs: [500, 500], condition: 'distant', ms: 700, megabytes: 3 },
  ])
  const [[, ...cells]] = openingCells(rows)
  t.same(cells, ['Ward, 5,000', '900 ms', '', '700 ms', '600 ms', '4.00 MB', '2', '300 ms', '2'])
  t.equal(cells.length, OPENING_COLUMNS.length)
})
