// US Core's searches on its own examples. us-core-filters.test.ts asks the plain filters in more ways.
import t from 'tap'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import {
  casesOf,
  plainFiltersOf,
  readUsCore,
  searchesOf,
  valuesOf,
} from '../../helpers/inputs/us-core.ts'
import { ids, nameOf, requestsTo } from './us-core-requests.ts'

t.setTimeout(0)
const LONG = { timeout: 300_000 }
const CORPUS = corpusPath('us-core')
const FORM = { 'content-type': 'application/x-www-form-urlencoded' }
const net = await startSampleNetwork(t, { members: 1 })
const { get, found, store } = requestsTo(net)

await t.test("US Core's server", { ...LONG, skip: !CORPUS && CORPUS_ABSENT }, async (t) => {
  const { required, patient, examples } = readUsCore(CORPUS)
  await store(patient)
  await store(examples)
  const all = [...examples, ...patient]
  const { json: stated } = await get('metadata')
  t.ok(stated.instantiates.includes(required.url))

  for (const wanted of required.rest[0].resource) {
    const { type, searchInclude = [], searchRevInclude = [], supportedProfile = [] } = wanted
    const own = all.filter(({ resourceType }) => resourceType === type)
    await t.test(type, LONG, async (t) => {
      const listed = stated.rest[0].resource.find((each) => each.type === type)
      const lacks = (list, has = []) => list.filter((each) => !has.includes(each))
      const parameters = ({ searchParam = [] }) =>
        searchParam.map((each) => `${each.name} ${each.type}`)
      t.same(lacks(parameters(wanted), parameters(listed)), [], 'its parameters are stated')
      t.same(lacks(searchRevInclude, listed.searchRevInclude), [])
      t.same(
        lacks(
          supportedProfile.filter((url) => url.includes('/us/core/')),
          listed.supportedProfile,
        ),
        [],
      )
      if (own[0]) t.equal((await get(nameOf(own[0]))).json.id, own[0].id, 'read')

      const varied = new Set()
      for (const [at, search] of searchesOf(wanted).entries()) {
        const cases = casesOf(search, own, varied, plainFiltersOf(search))
        const name = search.map((each) => each.name).join('+')
        if (!t.ok(cases[0]?.ids.length, `${name} has data`)) continue
        // What other files have left at this hospital has the server's ids.
        const isOurs = ({ id }) => name.includes('patient') || !/^[0-9a-f]{64}$/.test(id)
        const answer = async (request) => ids((await found(request)).filter(isOurs))
        await forEachBounded(cases, 4, async (each) => {
          t.same(await answer(get(`${type}?${each.query}`)), each.ids, each.query)
        })
        if (at > 0) continue
        const [{ query, ids: matches }] = cases
        t.same(await answer(net.fhir(1, 'POST', `${type}/_search`, query, FORM)), matches, 'POST')
        for (const each of searchRevInclude) {
          const included = await found(get(`${type}?${query}&_revinclude=${each}`), 'include')
          const targets = new Set(
            included.flatMap(({ target }) => target.map(({ reference }) => reference)),
          )
          t.same(
            [...targets].sort(),
            matches.map((id) => `${type}/${id}`),
            each,
          )
        }
      }
      for (const include of searchInclude) {
        const [, name, target = ''] = include.split(':')
        const cited = own.flatMap((each) => valuesOf(each, name)).map(({ reference }) => reference)
        const expected = all.filter(
          (each) => cited.includes(nameOf(each)) && ['', each.resourceType].includes(target),
        )
        const included = await found(get(`${type}?_id=${ids(own)}&_include=${include}`), 'include')
        t.same(ids(included), ids(expected), include)
      }
    })
  }
})
