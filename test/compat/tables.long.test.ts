/** Tables of one row for each person, and mappings, give what they gave under release 0.5.0. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import '../helpers/home.ts'
import { ALGORITHMS, tablesBy } from './tables.ts'

t.setTimeout(0)
const timeout = 600_000
const released = JSON.parse(readFileSync(new URL('664b2f58/tables.json', import.meta.url), 'utf8'))
const today = tablesBy(join(import.meta.dirname, '../..'), t.testdir())
const adult = corpusPath('adult/arx_adult.csv')

t.test('a table of patients has the same release and warnings', { timeout }, async (t) => {
  for (const algorithm of ALGORITHMS)
    t.equal(today.patients(algorithm), released.patients[algorithm], algorithm)
})

t.test('so has the Adult table', { timeout, skip: !adult && CORPUS_ABSENT }, async (t) => {
  for (const algorithm of ALGORITHMS)
    t.equal(today.adult(adult!, algorithm), released.adult[algorithm], algorithm)
})

t.test('a mapping that the release proposed gives the same table', { timeout }, async (t) => {
  const { mapping, ...result } = released.deidentified
  t.has(today.deidentify(mapping), result)
})
