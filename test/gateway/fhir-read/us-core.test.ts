// The parts of Provenance, $lastn, the unindexed searches and `metadata` that need no network.
import * as fc from 'fast-check'
import t from 'tap'
import { statementOf } from '../../../gateway/fhir/interactions/metadata.ts'
import { factsOf, newestByCode } from '../../../gateway/fhir/interactions/newest.ts'
import { parametersOf } from '../../../gateway/fhir/search/parameters.ts'
import { parseQuery } from '../../../gateway/fhir/search/query.ts'
import { chartsToScan } from '../../../gateway/fhir/search/unindexed.ts'
import { parseProvenanceId, provenanceId } from '../../../gateway/fhir/us-core/provenance.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import { AUTHORITY } from '../../../primitives/authority/authority.ts'
import { toHex } from '../../../primitives/bytes.ts'

t.test('the id of a Provenance is a FHIR id, and names one version', async (t) => {
  const random = await fc.sample(fc.uint8Array({ minLength: 32, maxLength: 32 }), {
    seed: 1,
    numRuns: 20,
  })
  for (const record of [new Uint8Array(32), new Uint8Array(32).fill(255), ...random]) {
    const id = provenanceId({ record, version: 999_999_999 })
    const parsed = parseProvenanceId(id)
    t.match(id, /^[a-z0-9-]{1,64}$/)
    t.same([toHex(parsed.record), parsed.version], [toHex(record), 999_999_999])
  }
  for (const id of [`v1-${'z'.repeat(50)}`, `v0-${'0'.repeat(50)}`, 'v1-0', 'a'.repeat(64)])
    t.equal(parseProvenanceId(id), undefined)
})

t.test('an item stays unless enough newer ones are connected to it by codes', async (t) => {
  const item = fc.record({
    codes: fc.array(fc.constantFrom(...'abcdefghij'), { minLength: 1, maxLength: 2 }),
    timeMs: fc.option(fc.integer({ min: -3, max: 3 })),
  })
  const holds = (items, max) => {
    const kept = newestByCode(items, max).flatMap((group) => group.items)
    return items.every((each) => {
      const group = new Set([each])
      for (const { codes } of group)
        for (const other of items)
          if (other.codes.some((code) => codes.includes(code))) group.add(other)
      const newer = [...group].filter(({ timeMs }) => (timeMs ?? -9) > (each.timeMs ?? -9))
      return kept.includes(each) === newer.length < max
    })
  }
  const property = fc.property(fc.array(item), fc.integer({ min: 1, max: 3 }), holds)
  await t.resolves(fc.assert(property, { seed: 1, numRuns: 500 }))
})

t.test('results with an unknown code are grouped by their text', async (t) => {
  const coding = [{ system: 'http://terminology.hl7.org/CodeSystem/v3-NullFlavor', code: 'UNK' }]
  const items = ['Sodium', 'Urea', 'Urea'].map((text) => factsOf({ coding, text }, '2020'))
  t.equal(newestByCode(items, 1).length, 2)
})

t.test('a search in too many charts opens none, and is left to a list', async (t) => {
  let pages = 0
  const callSigned = async () => ({
    items: Array.from({ length: 60 }, () => ({ subject: '00' })),
    next: ++pages < 9 ? {} : null,
  })
  const reading = {
    context: { institution: { client: { callSigned } } },
    caller: { client: { signer: () => ({ id: new Uint8Array(32) }) } },
    chart: () => t.fail('opened'),
  }
  const by = (name) => ({ type: 'Encounter', filters: [{ parameter: { name } }] })
  t.equal(await chartsToScan(reading, by('status')), undefined)
  t.equal(await chartsToScan(reading, by('identifier')), undefined)
  t.equal(pages, 2)
})

t.test('the CapabilityStatement', async (t) => {
  const fhir = { url: 'https://fhir.example' }
  const [{ resource, operation, security }] = (await statementOf({ config: { fhir } })).rest
  // Another test holds the table of authority to the routes.
  const routes = Object.keys(AUTHORITY.fhir).flatMap((route) => {
    const [, type = '', name] = /\/fhir\/(?:([:\w]+)\/)?.*\$(.+)/.exec(route) ?? []
    const types = resource.map((each) => each.type).filter((each) => each !== 'Subscription')
    return name ? (type === ':type' ? types : [type]).map((each) => `${each} ${name}`) : []
  })
  const stated = [{ type: '', operation }, ...resource].flatMap((each) =>
    (each.operation ?? []).map(({ name }) => `${each.type} ${name}`),
  )
  t.same(stated.sort(), [...new Set(routes)].sort(), 'has exactly the operations that have routes')

  const refused = []
  for (const { type, searchParam, searchInclude = [], searchRevInclude = [] } of resource) {
    const known = await parametersOf(type)
    for (const query of [
      ...searchParam.map(({ name }) => `${name}=2020`),
      ...searchInclude.map((each) => `_include=${each}`),
      ...searchRevInclude.map((each) => `_revinclude=${each}`),
    ])
      refused.push(...parseQuery(type, new URLSearchParams(query), known, true).ignored)
  }
  t.same(refused, [], 'has only parameters and includes that a search takes')
  const bundle = resource.find(({ type }) => type === 'Bundle')
  t.match(bundle.documentation, 'search for its Composition', 'says how to find a document')

  t.equal(security.extension, undefined, 'offers no launch without a portal')
  const { rest } = await statementOf({ config: { fhir, portal: {} } })
  t.match(rest[0].security.extension[0].extension, [
    { url: 'authorize', valueUri: 'https://fhir.example/auth/authorize' },
    { url: 'token', valueUri: 'https://fhir.example/auth/token' },
  ])
})

t.test("`stop` for `end` is a warning only in an Observation's period", async (t) => {
  const validator = await loadValidator()
  const severities = (resourceType, effectivePeriod) =>
    validator
      .validate({ resourceType, status: 'final', code: { text: 'Sleep' }, effectivePeriod })
      .map(({ severity }) => severity)
  const start = '2020'
  const stop = '2021'
  t.same(severities('Observation', { start, stop }), ['warning'])
  t.same(severities('DiagnosticReport', { start, stop }), ['error'])
  for (const period of [{ stop }, { start, until: stop }, { start, stop: { start } }])
    t.same(severities('Observation', period), ['error'])
})
