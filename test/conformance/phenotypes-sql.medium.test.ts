// Published definitions with nested rules select the same patients and index days as SQL does.
import t from 'tap'
import { CORPUS_ABSENT } from '../helpers/corpus.ts'
import { compareWithSql, LIBRARY, COMPARED } from './phenotypes/compare.ts'

t.setTimeout(300_000)
const skip = LIBRARY === undefined && CORPUS_ABSENT

t.test('each cohort equals that of SQL, and each rule excludes someone', { skip }, async (t) => {
  const results = await compareWithSql()
  t.equal(results.length, COMPARED.length)
  for (const { id, differences } of results) t.strictSame(differences, [], `definition ${id}`)
})
