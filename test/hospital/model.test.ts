import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { differences } from './chart-lines.ts'
import { FIXES, withoutFix } from './fixes.ts'
import { EVENTS, simulate } from './model/hospital.ts'

const read = (...path) => readFileSync(join(import.meta.dirname, ...path), 'utf8')

t.test('a seed fixes the messages and the truth', async (t) => {
  const play = (seed) =>
    JSON.stringify(simulate(seed, 300).map((story) => [story.messages, story.charts()]))
  t.equal(play(1), play(1))
  t.not(play(1), play(2))
})

t.test('the short run has every kind of event, and every route', async (t) => {
  const stories = simulate(1, 200)
  t.same(new Set(stories.flatMap(({ events }) => events)), new Set(EVENTS))
  const routes = stories.flatMap(({ messages }) => messages.map(({ route }) => route))
  t.same(new Set(routes), new Set(['mllp', 'ingest', 'fhir']))
})

t.test('the model imports nothing from the product', async (t) => {
  const sources = readdirSync(join(import.meta.dirname, 'model')).map((name) => read('model', name))
  t.same(sources.join().match(/(?<=from ')(?!\.\/)[^']+/g), ['../../helpers/raft-random.ts'])
})

t.test('a lost, an untrue and a doubled fact are differences', async (t) => {
  t.same(differences(['a', 'b'], ['b', 'a']), [])
  t.same(differences(['a', 'b'], ['b', 'b', 'c']), ['missing: a', 'untrue:  b', 'untrue:  c'])
})

t.test('each fix can still be taken out', async (t) => {
  for (const [name, fix] of Object.entries(FIXES))
    t.doesNotThrow(() => withoutFix(fix, read('../..', fix.file)), name)
})
