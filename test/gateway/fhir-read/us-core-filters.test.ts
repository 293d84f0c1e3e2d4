// US Core's filters by token and date, asked in every way, on the bodies and the descriptors of its
// examples. us-core.long.test.ts sends each search to a gateway.
import t from 'tap'
import { servedOf } from '../../../gateway/fhir/read/served.ts'
import { compileDescriptorTest, keepMatches } from '../../../gateway/fhir/search/filter.ts'
import { parametersOf } from '../../../gateway/fhir/search/parameters.ts'
import { parseQuery } from '../../../gateway/fhir/search/query.ts'
import { facetsOf } from '../../../interop/fhir/facets.ts'
import { mainCodings, recordDate } from '../../../interop/fhir/fields.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { casesOf, plainFiltersOf, readUsCore, searchesOf } from '../../helpers/inputs/us-core.ts'

const CORPUS = corpusPath('us-core')
/** These filters follow no reference, so they read nothing. */
const NO_READING = undefined

/** A resource as a chart's listing has it, and as it is served. */
function recordOf(json) {
  const { resourceType, id } = json
  const bytes = Buffer.from(JSON.stringify(json))
  const codes = mainCodings(resourceType, json)
  const described = { resourceType, id, codes, date: recordDate(resourceType, json) }
  const { elements } = facetsOf({ ...described, sensitivities: [], bytes }, () => undefined)
  const descriptor = { ...described, elements }
  const place = { subject: new Uint8Array(32), record: new Uint8Array(32), version: 1 }
  return { id, row: { descriptor }, served: servedOf({ ...place, descriptor, bytes }, 0) }
}

t.test("US Core's filters", { skip: !CORPUS && CORPUS_ABSENT }, async (t) => {
  const { required, patient, examples } = readUsCore(CORPUS)
  const asked = { cases: 0, byDescriptor: 0 }
  for (const wanted of required.rest[0].resource) {
    const { type, searchParam } = wanted
    const own = [...examples, ...patient].filter(({ resourceType }) => resourceType === type)
    const records = own.map(recordOf)
    const parameters = await parametersOf(type)

    async function idsFound(text) {
      const query = parseQuery(type, new URLSearchParams(text), parameters)
      const bodies = records.map(({ served }) => served)
      const kept = await keepMatches(NO_READING, bodies, query, parameters)
      const testDescriptor = await compileDescriptorTest(NO_READING, query, parameters)
      const byBody = records.filter(({ served }) => kept.includes(served))
      const byEither = records.filter((record) => {
        const outline = testDescriptor(record.row)
        if (outline === undefined) return byBody.includes(record)
        asked.byDescriptor++
        return outline !== null
      })
      return [byBody, byEither].map((found) => found.map(({ id }) => id).sort())
    }

    for (const name of new Set(searchesOf(wanted).flatMap(plainFiltersOf))) {
      const search = searchParam.filter((each) => each.name === name)
      for (const { query, ids } of casesOf(search, own, new Set())) {
        t.strictSame(await idsFound(query), [ids, ids], `${type}?${query}`)
        asked.cases++
      }
    }
  }
  t.ok(asked.cases > 150 && asked.byDescriptor > 0, JSON.stringify(asked))
})
