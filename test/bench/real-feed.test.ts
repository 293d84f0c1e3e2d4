// The messages, flags and comparison of the benchmarks `pace` and `endurance`.
import t from 'tap'
import { readOptions } from '../../bench/options.ts'
import { compareFacts, factsOfMessage } from '../../bench/real-feed/truth.ts'
import { makeWard } from '../../bench/real-feed/ward.ts'

t.test('the patients take turns, after an admission each', async (t) => {
  const { numbers, admissions, messages } = makeWard(3, 100)
  t.equal(admissions.filter(({ text }) => text.includes('|ADT^A01|')).length, 3)
  t.equal(new Set(messages.map(({ text }) => text)).size, 100)
  t.ok(messages.every(({ text }, at) => text.includes(`PID|1||${numbers[at % 3]}^`)))
})

t.test('a chart must have each fact of its messages once', async (t) => {
  const { text } = makeWard(1, 2).messages[1]
  const results = factsOfMessage(text).map((fact) => {
    const [, code, ms, value] = fact.split(' ')
    return {
      resourceType: 'Observation',
      code: { coding: [{ code }] },
      effectiveDateTime: new Date(Number(ms)).toISOString(),
      valueQuantity: { value: Number(value) },
    }
  })
  t.equal(compareFacts(results, [text]), 8)
  const changed = results.with(0, { ...results[0], valueQuantity: { value: 0 } })
  for (const wrong of [results.slice(1), [...results, results[0]], changed])
    t.throws(() => compareFacts(wrong, [text]), { message: /^a chart has / })
})

t.test('the flags choose the layouts, and name what is wrong', async (t) => {
  const read = (flags) => readOptions(flags.split(' '))
  t.has(read('--only pace').pace, { memberCounts: [4, 10], deliveries: ['queued', 'direct'] })
  t.has(read('--only endurance').endurance, { messages: 50_000, patients: 1_000 })
  t.has(read('--only pace --patients 3 --interval 500').pace, { patients: 3, intervalMs: 500 })
  t.throws(() => read('--only pace --members 4,3'), { message: /^--members 3: / })
  t.throws(() => read('--only pace --delivery soon'), { message: /^--delivery soon: / })
})
