import t from 'tap'
import { refusedRepeats } from '../../../gateway/fhir/import/repeats.ts'

function refused(...resources) {
  const lines = resources.map(([name], at) => ({ number: at + 1, name, patient: 'Patient/1' }))
  const found = refusedRepeats(lines, ({ number }) => resources[number - 1][1])
  return [...found.keys()].map(({ number }) => number)
}
const result = (lastUpdated) => ['Observation/1', { meta: { lastUpdated } }]
const patient = (family, birthDate) => ['Patient/1', { name: [{ family }], birthDate }]

t.test('the newest version wins, in any order', async (t) => {
  const older = result('2024-01-01T12:00:00+05:00')
  const newer = result('2024-01-01T08:00:00Z')
  t.same(refused(older, newer), [1])
  t.same(refused(newer, older), [2])
  t.same(refused(result(), result()), [])
  t.same([refused(result(), older), refused(older, result())], [[1], [2]], 'an undated one loses')
})

t.test('two people under one id get none of the records', async (t) => {
  t.same(refused(patient('Berg', '1945'), patient('Other', '2001'), result()), [1, 2, 3])
  t.same(refused(patient('Berg', '1945'), patient('Married', '1945'), result()), [])
})
