import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { gunzipSync } from 'node:zlib'
import * as fc from 'fast-check'
import t from 'tap'
import { loadValidator } from '../../interop/validation/validate.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { INVALID, observation, patient, VALID } from './validation-cases.ts'

const validator = await loadValidator()
const messagesOf = (resource: unknown) => validator.validate(resource).map(({ message }) => message)
const RUNS = { seed: 26, numRuns: 300 }

t.test('valid resources have no issues', async (t) => {
  t.equal(await loadValidator(), validator)
  for (const [name, resource] of Object.entries(VALID)) t.strictSame(messagesOf(resource), [], name)
})

t.test('each fault gives one error that names the element and the rule', async (t) => {
  for (const [name, [resource, message]] of Object.entries(INVALID)) {
    const issues = validator.validate(resource)
    t.match({ count: issues.length, ...issues[0] }, { count: 1, severity: 'error', message }, name)
  }
  t.match(validator.validate(patient({ name: [{ given: ['A', 7] }] })), [
    { code: 'value', expression: 'Patient.name[0].given[1]' },
  ])
})

t.test('every resource type of R4 has a usable definition', async (t) => {
  const [bad] = messagesOf({ resourceType: 'DomainResource' })
  t.match(bad, /must name a resource type/)
  const { readValueSets } = await import('../../interop/validation/definition-files.ts')
  const [names] = (await readValueSets())
    .get('http://hl7.org/fhir/ValueSet/resource-types')!
    .values()
  const types = [...names!].filter((name) => name !== 'Resource' && name !== 'DomainResource')
  t.equal(types.length, 146)
  const issues = types.flatMap((resourceType) => validator.validate({ resourceType }))
  t.strictSame(
    issues.filter(({ code }) => code !== 'required' && code !== 'invariant'),
    [],
  )
})

t.test('deep and huge input gets a bounded answer', async (t) => {
  let extension: object = { url: 'a', valueString: 'a' }
  let bundle: object = patient()
  for (let i = 0; i < 20_000; i++) {
    extension = { url: 'a', extension: [extension] }
    bundle = { resourceType: 'Bundle', type: 'collection', entry: [{ resource: bundle }] }
  }
  t.match(validator.validate(patient({ extension: [extension] })), [{ code: 'too-costly' }])
  t.match(validator.validate(bundle), [{ code: 'too-costly' }])
  t.equal(messagesOf(patient({ name: Array(500_000).fill(1) })).length, 100)
  t.strictSame(messagesOf(patient({ name: [{ given: Array(200_000).fill('A') }] })), [])
  t.match(messagesOf(observation({ valueString: 'a'.repeat(2 ** 20 + 1) })), [/at most 1048576/])
  const data = 'AAAA'.repeat(2 ** 21)
  t.strictSame(messagesOf({ resourceType: 'Binary', contentType: 'image/png', data }), [])
  const component = Array.from({ length: 3000 }, () => ({ code: { text: 'a' } }))
  t.match(validator.validate(observation({ component })), [
    { severity: 'warning', message: /too large to be checked against obs-7/ },
  ])
})

t.test('names that every JavaScript object has are no elements or types', async (t) => {
  for (const name of ['__proto__', 'constructor', 'toString']) {
    t.match(messagesOf(JSON.parse(`{"resourceType":"Patient","${name}":{}}`)), [/not an element/])
    t.match(messagesOf({ resourceType: name }), [/must name a resource type/])
  }
})

/** A copy of a valid resource, with one value at any depth replaced. */
function damaged(replacement: fc.Arbitrary<unknown>): fc.Arbitrary<unknown> {
  const places = (json: object): [Record<string, unknown>, string][] =>
    Object.entries(json).flatMap(([key, value]) => [
      [json, key],
      ...(typeof value === 'object' && value !== null ? places(value) : []),
    ]) as [Record<string, unknown>, string][]
  const valid = fc.constantFrom(...Object.values(VALID))
  return fc.tuple(valid, fc.nat(), replacement).map(([resource, index, value]) => {
    const copy = JSON.parse(JSON.stringify(resource))
    const all = places(copy)
    const [parent, key] = all[index % all.length]!
    parent[key] = value
    return copy
  })
}

t.test('properties', async (t) => {
  const holds = <T>(name: string, input: fc.Arbitrary<T>, check: (value: T) => boolean) =>
    t.resolves(fc.assert(fc.property(input, check), RUNS), name)

  await holds(
    'any JSON gets an answer and stays unchanged',
    fc.oneof(fc.jsonValue(), damaged(fc.jsonValue())),
    (json) => {
      const before = JSON.stringify(json)
      const issues = validator.validate(json)
      return (
        JSON.stringify(json) === before && issues.every((i) => i.message.startsWith(i.expression))
      )
    },
  )
  await holds('an empty value is refused anywhere', damaged(fc.constantFrom('', [], {})), (json) =>
    validator.validate(json).some(({ severity }) => severity === 'error'),
  )
  await holds('no message quotes a value', damaged(fc.constant('Secret name')), (json) =>
    messagesOf(json).every((message) => !message.includes('Secret')),
  )
  const date = fc.tuple(
    fc.integer({ min: 1896, max: 2104 }),
    fc.integer({ min: 1, max: 12 }),
    fc.integer({ min: 27, max: 31 }),
  )
  await holds('a date is valid if the calendar has it', date, ([year, month, day]) => {
    const birthDate = `${year}-${String(month).padStart(2, '0')}-${day}`
    const exists = day <= new Date(Date.UTC(year, month, 0)).getUTCDate()
    return exists === (messagesOf(patient({ birthDate })).length === 0)
  })
  const hour = fc.record({ utc: fc.nat(48), zone: fc.nat(9) })
  const written = ({ utc, zone }: { utc: number; zone: number }) =>
    new Date(Date.UTC(2024, 0, 1, utc + zone)).toISOString().replace('Z', `+0${zone}:00`)
  await holds('a period is ordered by its instants', fc.tuple(hour, hour), ([start, end]) => {
    const effectivePeriod = { start: written(start), end: written(end) }
    return start.utc <= end.utc === (messagesOf(observation({ effectivePeriod })).length === 0)
  })
})

const synthea = corpusPath('fhir/synthea')
const bulk = corpusPath('fhir-bulk')
t.test('the corpus has no issues', { skip: !(synthea && bulk) && CORPUS_ABSENT }, async (t) => {
  const read = (folder: string, ending: string) =>
    readdirSync(folder)
      .filter((name) => name.endsWith(ending))
      .map((name) => readFileSync(join(folder, name)))
  const bundles = read(synthea!, '.json').map(String)
  const lines = read(bulk!, '.gz').flatMap((file) => String(gunzipSync(file)).trim().split('\n'))
  t.ok(bundles.length > 0 && lines.length > 0)
  t.strictSame(
    [...bundles, ...lines].flatMap((text) => messagesOf(JSON.parse(text))),
    [],
  )
})
