// The index of names, the pages of a search, its rate limit and the grades of $match, without a network.
import { rmSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { fitsQuery, searchable } from '../../../custodian-api/messages/name-query.ts'
import { choicesFor, nameTerms } from '../../../custodian/patients/name-terms.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { PatientStore } from '../../../custodian/patients/patient-store.ts'
import { SearchAllowance } from '../../../gateway/core/search-allowance.ts'
import { gradeOf, scoreMatch } from '../../../gateway/fhir/patients/grade.ts'
import { findPatients, toDaySpan, toNameTerm } from '../../../gateway/fhir/patients/search.ts'
import { dateTest } from '../../../gateway/fhir/search/matching.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { testDirectory } from '../../helpers/directory.ts'

const RUNS = { seed: 75, numRuns: 200 }
const idOf = (n) => n.toString(16).padStart(64, '0')
const byName = (text, isInside) => ({ names: [[toNameTerm(text, isInside)]], born: [] })

/** Whichever list a search starts from. */
function isFound(details, query) {
  const { names, birthDates } = toIdentity(details)
  const patient = searchable(names, birthDates)
  const isListed = (terms) => terms.some((term) => nameTerms(patient).includes(term))
  return fitsQuery(patient, query) && choicesFor(query).every(isListed)
}

t.test('the index finds every start and every part of a name', async (t) => {
  const name = fc.string({ unit: fc.constantFrom(..."aeouMüßØé7王김' -"), minLength: 1 })
  const property = fc.property(name, fc.nat(4), fc.nat(9), async (family, from, length) => {
    const query = byName(family.slice(from, from + length + 1), from > 0)
    query.names[0].push(toNameTerm('Zyxwv'))
    return isFound({ names: [`Ida ${family}`] }, query)
  })
  await t.resolves(fc.assert(property, { ...RUNS, numRuns: 2000 }))
})

t.test('the index finds every birth date that a search matches', async (t) => {
  const dates = ['1979', '1979-12-31', '1980', '1980-01', '1980-01-01', '1980-02-29', '1981-01-01']
  const find = (value) =>
    new Set(
      dates.filter((date) =>
        isFound({ birthDates: [date] }, { names: [], born: [[toDaySpan(value)]] }),
      ),
    )
  const missed = []
  for (const prefix of ['', 'eq', 'gt', 'ge', 'lt', 'le', 'sa', 'eb']) {
    for (const value of [...dates, '1980-01-01T08:00:00Z'].map((date) => prefix + date)) {
      const found = find(value)
      if (dates.some((date) => dateTest(value)(date) && !found.has(date))) missed.push(value)
    }
  }
  t.same(missed, [])
  t.same([...find('1980-02-29')], ['1980', '1980-02-29'])
})

t.test('the index follows corrections and erasure, and is rebuilt from the files', async (t) => {
  const directory = testDirectory(t)
  const ida = fromHex(idOf(1))
  const store = new PatientStore({ directory }, ida)
  await store.start()
  const identifiers = [{ system: 'urn:example:mrn', value: 'A-1' }]
  const claim = (name, date, mode) =>
    store.claim(ida, toIdentity({ names: [name], birthDates: [date], identifiers }), mode)
  const count = async (name, date) =>
    (await store.everyone.findByName({ ...byName(name), born: [[toDaySpan(date)]] })).length
  await claim('Ida Reyes', '1980-03-04', 'add')
  t.same([await count('rey', '1980'), await count('berg', '1980')], [1, 0])
  await claim('Ida Berg', '1981-03-04', 'correct')
  t.same([await count('berg', '1981'), await count('berg', '1980')], [1, 0])
  for (const each of store.stores) each.stop()
  rmSync(`${directory}/lookups`, { recursive: true })
  await store.start()
  t.equal(await count('berg', '1981'), 1)
  t.same(await store.everyone.findInSystem('urn:example:mrn'), [ida])
  await store.erase([ida], (error) => t.error(error))
  t.equal(await count('ida', '1981'), 0)
  t.same(await store.everyone.findInSystem('urn:example:mrn'), [])
})

/**
 * The index lists everyone as Smith. The `chart` or the Patient `record` may be withheld, a patient may be
 * `renamed`, and a `male` fails the other parameters.
 */
function register(people, isOldNode = false) {
  const kinds = new Map(people.map(([n, kind]) => [idOf(n), kind]))
  const opened = new Set()
  const callSigned = async (_, { subject, subjects = [subject] }) => {
    if (isOldNode && !subject) throw new SteleError({ code: 'RPC_PARAMS_INVALID', message: '' })
    const readable = subjects.filter((id) => kinds.get(id) !== 'chart')
    return { items: readable.map((id) => ({ subject: id })), next: null }
  }
  const custodian = { findByName: async () => [...kinds.keys()].map(fromHex) }
  const client = { signer: () => ({ id: new Uint8Array(32) }) }
  const reading = {
    context: {
      service: (Service) => new Service(),
      institution: { custodian, client: { callSigned } },
    },
    caller: { grant: { profile: { id: 'desk' } }, client, recheck() {} },
    chartsOf: async (subject) => [{ hex: toHex(subject) }],
    async patient(subject) {
      const id = toHex(subject)
      const kind = kinds.get(toHex(subject))
      opened.add(id)
      const json = { name: [{ family: kind === 'renamed' ? 'Jones' : 'Smith' }], gender: kind }
      return ['chart', 'record'].includes(kind) ? undefined : { id, subject, json }
    },
  }
  const query = { filters: [{ parameter: { name: 'family' }, values: ['smith'] }] }
  const keep = async (some) => some.filter(({ json }) => json.gender === 'female')
  const search = (paging) => findPatients(reading, query, keep, paging)
  async function pages(count, after) {
    const { page, next, total } = await search({ count, after })
    return [
      { ids: page.map(({ id }) => id), next, total },
      ...(next ? await pages(count, next) : []),
    ]
  }
  return { search, pages, opened }
}

t.test('pages, totals and errors are those of a register without the withheld', async (t) => {
  const kind = fc.constantFrom('chart', 'record', 'renamed', 'male', 'female')
  const kinds = fc.array(kind, { maxLength: 600, size: 'max' })
  const size = fc.constantFrom(undefined, 7, 100, 1000)
  const property = fc.property(kinds, size, fc.boolean(), async (list, count, isOldNode) => {
    const people = [...list.entries()]
    const only = (...wanted) => people.filter(([, each]) => wanted.includes(each))
    const real = register(people, isOldNode)
    const bare = register(only('male', 'female'))
    const answers = async ({ pages, search }) =>
      JSON.stringify([await pages(count), await search().then(({ total }) => total, String)])
    const listed = (await real.pages(count)).flatMap(({ ids }) => ids)
    return (
      (await answers(real)) === (await answers(bare)) &&
      String(listed) === String(only('female').map(([n]) => idOf(n))) &&
      only('chart').every(([n]) => !real.opened.has(idOf(n)))
    )
  })
  await t.resolves(fc.assert(property, { ...RUNS, numRuns: 15 }))
})

t.test('a common name opens one page of patients', async (t) => {
  const all = (kind) => register(Array.from({ length: 2000 }, (_, n) => [n, kind]))
  const women = all('female')
  const men = all('male')
  t.same([(await women.search({})).page.length, women.opened.size], [20, 21])
  t.same([(await men.search({})).next, men.opened.size], [[idOf(99)], 101])
  await t.rejects(women.search(), { status: 400, message: /more than 100 patients/ })
})

t.test('each caller has 300 searches at once, and then five a second', async (t) => {
  const allowance = new SearchAllowance()
  for (let n = 0; n < 300; n++) allowance.admit('desk', 1000)
  t.throws(() => allowance.admit('desk', 1000), { status: 429, details: { retryAfterMs: 200 } })
  t.doesNotThrow(() => allowance.admit('ward', 1000))
  t.doesNotThrow(() => allowance.admit('desk', 1200))
  t.throws(() => allowance.admit('desk', 1200), { status: 429 })
})

t.test(
  'a match is certain only by an identifier, or by more than name and birth date',
  async (t) => {
    const named = (...given) => ({ name: [{ family: 'Müller', given }], birthDate: '1980-03-04' })
    const telecom = [{ value: '555-0142' }]
    const identifier = [{ system: 'urn:example:mrn', value: 'A-1' }]
    const stored = { ...named('Ana', 'Luz'), gender: 'female', telecom, identifier }
    for (const [grade, wanted] of [
      ['certain', { identifier }],
      ['certain', { ...named('ANA', 'LUZ'), telecom: [{ value: '555 0142' }] }],
      ['probable', { identifier: [{ value: 'A-1' }] }],
      ['probable', named('Ana')],
      ['probable', { ...named('Ana', 'Sol'), telecom }],
      ['possible', { ...named('Eva', 'Luz'), telecom }],
      ['possible', { ...named('Ana', 'Luz'), telecom, gender: 'male' }],
      ['possible', { ...named('Ana', 'Luz'), birthDate: '1980' }],
      ['possible', { ...stored, identifier: [{ ...identifier[0], value: 'A-2' }] }],
      ['possible', { identifier, birthDate: '1999-09-09' }],
    ])
      t.equal(gradeOf(scoreMatch(wanted, stored)), grade, JSON.stringify(wanted))
  },
)
