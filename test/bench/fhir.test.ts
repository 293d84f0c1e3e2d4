import t from 'tap'
import { expectSame } from '../../bench/hospital/fhir-server.ts'
import { inTurns } from '../../bench/hospital/fhir.ts'
import { readOptions } from '../../bench/options.ts'

t.test('an answer with a missing, an extra or a doubled resource is wrong', async (t) => {
  t.ok(expectSame({ ms: 1, names: ['b', 'a'] }, ['a', 'b']))
  for (const names of ['a', 'abc', 'abb', 'aa', 'ac'])
    t.throws(() => expectSame({ ms: 1, names: [...names] }, ['a', 'b']), /in place of 2/)
})

t.test('the warm-up does not count, and a wrong answer gives no figure', async (t) => {
  const job = { figure: 'job', count: 1, request: async (n) => ({ ms: n, names: [] }) }
  const wrong = { ...job, request: () => Promise.reject(new Error('wrong')) }
  t.same(await inTurns(job, wrong, 2), {
    figure: 'job',
    unit: 'ms',
    values: [1, 2],
    missing: 'peer failed: Error: wrong',
  })
  await t.rejects(inTurns(wrong, job, 2), /wrong/)
})

t.test('a bad peer or group is refused by name', async (t) => {
  t.throws(() => readOptions(['--peer', 'hapi']), /--peer hapi/)
  t.throws(() => readOptions(['--jobs', 'read,fast']), /--jobs fast/)
})
