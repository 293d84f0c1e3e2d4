import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { differences } from './chart-lines.ts'
import { BASIC_EVENTS, EVENTS, shortStories, simulate } from './model/hospital.ts'
import { either, maybe } from './model/truth.ts'
import { summaryDifferences, summaryLinesOf } from './summary-lines.ts'

const read = (...path) => readFileSync(join(import.meta.dirname, ...path), 'utf8')
const eventsIn = (stories) => new Set(stories.flatMap(({ events }) => events))

t.test('a seed fixes the messages and the truth', async (t) => {
  const play = (seed) =>
    JSON.stringify(simulate(seed, 300).map((story) => [story.messages, story.charts()]))
  t.equal(play(1), play(1))
  t.not(play(1), play(2))
})

t.test('the short run has every basic event, and every route', async (t) => {
  const stories = simulate(1, 200)
  t.ok(eventsIn(stories).isSupersetOf(new Set(BASIC_EVENTS)))
  const routes = stories.flatMap(({ messages }) => messages.map(({ route }) => route))
  t.same(new Set(routes), new Set(['mllp', 'ingest', 'fhir']))
})

t.test('the model imports nothing from the product', async (t) => {
  const sources = readdirSync(join(import.meta.dirname, 'model')).map((name) => read('model', name))
  t.same(sources.join().match(/(?<=from ')(?!\.\/)[^']+/g), [
    '../../helpers/raft-random.ts',
    'node:crypto',
    '../../helpers/inputs/pdf.ts',
  ])
})

t.test('a lost, an untrue and a doubled fact are differences', async (t) => {
  t.same(differences(['a', 'b'], ['b', 'a']), [])
  t.same(differences(['a', 'b'], ['b', 'b', 'c']), ['missing: a', 'untrue:  b', 'untrue:  c'])
})

t.test('a line with several answers takes one of them', async (t) => {
  t.same(differences([maybe('a'), either('a', 'b'), 'a'], ['a', 'b']), [])
  t.same(differences([maybe('a', 'b'), maybe('a')], ['a', 'b']), [])
  t.same(differences([either('a', 'b'), maybe('c')], ['c', 'c']), ['missing: a OR b', 'untrue:  c'])
  t.same(summaryDifferences(['a', 'a', maybe('b')], ['a', 'b', 'b']), [])
  t.same(summaryDifferences([either('a', 'b')], ['c']), ['missing: a OR b', 'untrue:  c'])
})

t.test('the summary is read as a doctor would read it', async (t) => {
  const section = Object.entries({
    Alerts: ['Records disagree: Warfarin, Active, but Warfarin, Stopped'],
    Medicines: ['Warfarin: 5 mg', 'Methotrexate: 15 mg at 09:00', 'Digoxin, Medicine given'],
    Results: [
      'Impression: Mass of 50 mm',
      'Core biopsy: Scalp; Left breast; Melanoma of 51 mm',
      'Escherichia coli (Blood culture); Amikacin: Resistant; Meropenem: Susceptible',
    ],
  }).map(([title, lines]) => ({ title, text: { div: `<p>${lines.join('</p><p>')}</p>` } }))
  t.same(
    summaryLinesOf({ entry: [{ resource: { section } }] }),
    [
      'finding no study Mass of 50 mm',
      'finding Core biopsy Left breast Melanoma of 51 mm',
      'isolate Blood culture Escherichia coli',
      'susceptibility Blood culture Escherichia coli Amikacin R',
      'susceptibility Blood culture Escherichia coli Meropenem S',
      'disputed Warfarin',
      'current Methotrexate',
      'part of the dose of Methotrexate',
    ].map((line) => `summary: ${line}`),
  )
})

t.test('a run of 1,000 messages has every event', async (t) => {
  t.same(eventsIn(simulate(1, 1000)), new Set(EVENTS))
})

t.test('departments overtake each other, and each keeps its own order', async (t) => {
  const stories = [...shortStories(1, 'drug restarted and stopped').take(20)]
  const serialOf = ({ id }) => Number(id.split('-').at(-1))
  const isInOrder = (list) =>
    list.every((each, i) => i === 0 || serialOf(list[i - 1]) < serialOf(each))
  t.notOk(stories.every(({ messages }) => isInOrder(messages)))
  const queuesOf = ({ messages }) => [...Map.groupBy(messages, (each) => each.department).values()]
  t.ok(stories.flatMap(queuesOf).every(isInOrder))
})
