/** Tables of one row for each person, and mappings, give what they gave under releases 0.5.0 and 0.6.0. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import '../helpers/home.ts'
import { folderOf } from './release.ts'
import { ALGORITHMS, tablesBy } from './tables.ts'

t.setTimeout(0)
const timeout = 600_000
const releases = (['664b2f58', 'da58f9de7'] as const).map((release) => ({
  release,
  ...JSON.parse(readFileSync(join(folderOf(release), 'tables.json'), 'utf8')),
}))
const today = tablesBy(join(import.meta.dirname, '../..'), t.testdir())
const adult = corpusPath('adult/arx_adult.csv')

t.test('a table of patients has the same release and warnings', { timeout }, async (t) => {
  for (const algorithm of ALGORITHMS) {
    const made = today.patients(algorithm)
    for (const { release, patients } of releases)
      t.equal(made, patients[algorithm], `${algorithm} of ${release}`)
  }
})

t.test('so has the Adult table', { timeout, skip: !adult && CORPUS_ABSENT }, async (t) => {
  for (const algorithm of ALGORITHMS) {
    const made = today.adult(adult!, algorithm)
    for (const { release, adult } of releases)
      t.equal(made, adult[algorithm], `${algorithm} of ${release}`)
  }
})

t.test('a mapping that a release proposed gives the same table', { timeout }, async (t) => {
  for (const { release, deidentified } of releases) {
    const { mapping, ...result } = deidentified
    t.has(today.deidentify(mapping), result, release)
  }
})
