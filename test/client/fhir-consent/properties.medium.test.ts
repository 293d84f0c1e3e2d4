// Random Consents: the round trip, and the compiled rules against a plain reading of the FHIR.
import { deepStrictEqual, equal, ok } from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { areRulesValid } from '../../../primitives/calls/directives/directives.ts'
import {
  action,
  actor,
  compile,
  concept,
  consentWith,
  data,
  dictionary,
  level,
  purpose,
  refusalOf,
  roundTrip,
  topic,
  type,
} from '../../helpers/inputs/fhir-consent.ts'
import { labelled, matcherOf } from './ruling.ts'

const one = (...values) => fc.constantFrom(...values)
const some = (...values) => fc.subarray(values, { minLength: 1, maxLength: 2 })
const rarely = (arbitrary) =>
  fc.oneof({ arbitrary: one(undefined), weight: 5 }, { arbitrary, weight: 1 })
const asJson = (value) => JSON.parse(JSON.stringify(value))
const loinc = (code) => concept({ system: 'http://loinc.org', code })

const DATES = [
  '2023',
  '2023-12',
  '2023-12-31',
  '2024',
  '2024-01-01',
  '2024-02',
  '2024-02-28',
  '2024-02-29',
  '2024-03-01',
  '2024-12-31',
  '2025-01-01',
]
const TIMES = [
  '2023-12-31T23:59:59.999Z',
  '2024-01-01T00:00:00Z',
  '2024-01-01T00:30:00+01:00',
  '2024-02-28T19:00:00-05:00',
  '2024-02-29T23:59:59Z',
  '2024-03-01T00:00:00Z',
  '2025-01-01T13:59:59+14:00',
]

// The plain reading compares ISO text: a date stands for every instant that starts with it.
const earliest = (text) =>
  text.includes('T')
    ? new Date(text).toISOString()
    : text + '0000-01-01T00:00:00.000Z'.slice(text.length)
const prefixOf = (text) =>
  text.includes('T') ? earliest(text).slice(0, text.includes('.') ? 23 : 19) : text
const isIn = (iso, { start, end } = {}) =>
  (!start || iso >= earliest(start)) && (!end || iso < `${prefixOf(end)}~`)

const periodOf = (...values) =>
  fc
    .record({ start: one(undefined, ...values), end: one(undefined, ...values) })
    .filter((each) => (each.start ? isIn(earliest(each.start), each) : each.end !== undefined))

const provisionOf = (depth) =>
  fc.record({
    type: one('permit', 'deny'),
    period: rarely(periodOf(...DATES, ...TIMES)),
    actor: rarely(
      some(
        actor('Practitioner/a'),
        actor('Organization/2', 'PRCP'),
        actor('Group/g'),
        actor('Practitioner/b', 'AUT'),
      ),
    ),
    action: rarely(some(...['access', 'disclose', 'correct', 'collect'].map(action))),
    purpose: rarely(
      some(...['TREAT', 'ETREAT', 'BTG', 'HRESCH'].map(purpose), {
        system: 'urn:study',
        code: 'one',
      }),
    ),
    securityLabel: fc.option(some(level('N'), level('R'), topic('MH'), topic('HIV')), {
      nil: undefined,
      freq: 2,
    }),
    class: rarely(some(type('Observation'), type('Encounter'))),
    code: rarely(some(loinc('718-7'), loinc('8302-2'))),
    dataPeriod: rarely(periodOf(...DATES)),
    data: rarely(
      some(
        data('instance', 'Observation/x'),
        data('related', 'Encounter/x'),
        data('authoredby', 'Practitioner/a'),
        data('authoredby', 'Practitioner/b'),
      ),
    ),
    ...(depth > 1 && {
      provision: fc.option(fc.array(provisionOf(depth - 1), { minLength: 1, maxLength: 2 }), {
        nil: undefined,
      }),
    }),
  })
const consents = provisionOf(4).map((provision) => asJson(consentWith(provision)))

const requests = fc.record({
  now: one(...TIMES),
  who: one('Practitioner/a', 'Practitioner/b'),
  member: one(1, 2),
  groups: one([], ['Group/g']),
  action: one('read', 'export', 'write'),
  purpose: one('TREAT', 'BTG', 'CLINTRCH'),
})

const resources = (
  await fc.sample(
    fc.record({
      resourceType: one('Observation', 'Observation', 'Encounter'),
      id: one('x', 'y'),
      date: one(undefined, ...DATES.filter((each) => each.length === 10), ...TIMES),
      author: one('Practitioner/a', 'Practitioner/b'),
      encounter: one('Encounter/x', 'Encounter/y'),
      code: one('718-7', '8302-2'),
      topic: one(undefined, undefined, 'PSY', 'HIV'),
    }),
    { seed: 1, numRuns: 24 },
  )
).map((facts) => {
  const { resourceType, id, date, author, encounter, code } = facts
  const by = { reference: author }
  const fields =
    resourceType === 'Encounter'
      ? { period: { start: date }, participant: [{ individual: by }], type: [loinc(code)] }
      : {
          effectiveDateTime: date,
          performer: [by],
          code: loinc(code),
          encounter: { reference: encounter },
        }
  const meta = facts.topic && { security: [topic(facts.topic)] }
  return { ...facts, entry: labelled({ resourceType, id, meta, ...fields }) }
})

const ANCESTORS = { TREAT: ['TREAT'], BTG: ['BTG', 'ETREAT', 'TREAT'], CLINTRCH: ['HRESCH'] }
const ACTION_CODES = {
  permit: { read: ['access', 'disclose'], export: ['disclose'], write: ['correct'] },
  deny: { read: ['access', 'disclose'], export: ['access', 'disclose'], write: ['correct'] },
}
const anyOr = (list, fits) => !list?.length || list.some(fits)

function applies(p, request, resource) {
  const self = `${resource.resourceType}/${resource.id}`
  const named = (isAuthor) =>
    p.actor
      ?.filter(({ role }) => (role.coding[0].code === 'AUT') === isAuthor)
      .map(({ reference }) => reference.reference)
  const requester = [
    request.who,
    `Organization/${request.member}`,
    ...(request.member === 1 ? request.groups : []),
  ]
  const meant = {
    instance: self,
    authoredby: resource.author,
    related: resource.resourceType === 'Encounter' ? self : resource.encounter,
  }
  return (
    isIn(earliest(request.now), p.period) &&
    anyOr(named(false), (name) => requester.includes(name)) &&
    anyOr(named(true), (name) => name === resource.author) &&
    anyOr(p.action, ({ coding }) =>
      ACTION_CODES[p.type][request.action].includes(coding[0].code),
    ) &&
    anyOr(p.purpose, ({ code }) => ANCESTORS[request.purpose].includes(code)) &&
    anyOr(p.class, ({ code }) => code === resource.resourceType) &&
    anyOr(p.code, ({ coding }) => coding[0].code === resource.code) &&
    anyOr(p.data, ({ meaning, reference }) => reference.reference === meant[meaning]) &&
    (!p.dataPeriod || (resource.date !== undefined && isIn(earliest(resource.date), p.dataPeriod)))
  )
}

/** `permitted` is what the nearest permit above says. Undefined: the provision does not apply. */
function evaluate(p, request, resource, parent, permitted) {
  const carried = [resource.entry.level, resource.topic === 'PSY' ? 'MH' : resource.topic]
  const hasLabel = anyOr(p.securityLabel, ({ code }) => carried.includes(code))
  const isPermit = p.type === 'permit'
  if (!applies(p, request, resource) || (!hasLabel && (parent || !isPermit))) return undefined
  const onlyCancels = isPermit && parent?.type === 'deny' && permitted && !p.securityLabel
  const own = onlyCancels ? permitted : hasLabel ? p.type : 'none'
  const below = (p.provision ?? []).map((each) =>
    evaluate(each, request, resource, p, isPermit ? own : permitted),
  )
  const isCancelled = below.some((each, i) => each === 'none' && p.provision[i].type === 'permit')
  const decisive = ['deny', 'permit'].find((each) => below.includes(each))
  return decisive ?? (!isPermit && isCancelled ? 'none' : own)
}

t.test('compile, export and compile again gives the same terms', async (t) => {
  const policies = one(
    {},
    { policyRule: concept(topic('OPTIN')) },
    { policy: [{ uri: 'urn:stele:consent-policy:additive' }] },
    { status: 'draft' },
  )
  const property = fc.property(consents, policies, fc.boolean(), (consent, changes, isKnown) => {
    const tags = dictionary()
    const { terms } = compile({ ...consent, ...changes }, tags)
    ok(areRulesValid(terms.rules))
    const { exported, again } = roundTrip(terms, isKnown ? tags : dictionary())
    const text = JSON.stringify(exported)
    ok(!/\[\]|\{\}|null/.test(text), 'FHIR has no empty elements')
    if (isKnown) ok(!/modifierExtension|urn:stele:tag/.test(text), 'only standard elements')
    // A condition in an extension comes after the others.
    const unordered = ({ rules, ...rest }) => ({
      ...rest,
      rules: rules.map((rule) => ({
        ...rule,
        filters: rule.filters.map((each) => JSON.stringify(each)).sort(),
      })),
    })
    deepStrictEqual(isKnown ? again : unordered(again), isKnown ? terms : unordered(terms))
  })
  await t.resolves(fc.assert(property, { seed: 2, numRuns: 120 }))
})

t.test('the compiled rules decide as a plain reading of the Consent does', async (t) => {
  const seen = { permit: 0, deny: 0, none: 0 }
  const asked = fc.array(requests, { minLength: 6, maxLength: 6 })
  const property = fc.property(consents, asked, (consent, list) => {
    const { terms } = compile(consent)
    for (const request of list) {
      const matcher = matcherOf(terms, { ...request, timeMs: BigInt(Date.parse(request.now)) })
      for (const resource of resources) {
        const expected = evaluate(consent.provision, request, resource) ?? 'none'
        const [{ effect: overall }] = matcher.overall
        equal(matcher.rulingsOn(resource.entry)[0].effect, expected)
        ok(overall === 'deny' ? expected === 'deny' : overall === 'permit' || expected !== 'permit')
        seen[expected]++
      }
    }
  })
  await t.resolves(fc.assert(property, { seed: 3, numRuns: 400 }))
  t.ok(Math.min(...Object.values(seen)) > 2000, JSON.stringify(seen))
})

t.test('a date opens if all of it is in the period, and closes if any of it is', async (t) => {
  const DAY_MS = 86_400_000
  const day = fc
    .integer({ min: 0, max: 1100 })
    .map((n) => new Date(Date.UTC(2022, 11, 1) + n * DAY_MS).toISOString())
  const date = fc.tuple(day, one(4, 7, 10, 10)).map(([iso, length]) => iso.slice(0, length))
  const shifted = (text, days) => new Date(Date.parse(earliest(text)) + days * DAY_MS).toISOString()
  const property = fc.property(date, date, one('start', 'end', undefined), (a, b, open) => {
    const [start, end] = [a, b].sort()
    const dataPeriod = asJson({ start, end, ...(open && { [open]: undefined }) })
    const [opens, closes] = ['permit', 'deny'].map((type) =>
      matcherOf(compile(consentWith({ type, dataPeriod })).terms),
    )
    const near = [start, end].flatMap((each) => [-1, 0, 1].map((days) => shifted(each, days)))
    for (const effectiveDateTime of new Set(
      near.flatMap((iso) => [4, 7, 10].map((length) => iso.slice(0, length))),
    )) {
      const days = Array.from({ length: 366 }, (_, n) => shifted(effectiveDateTime, n))
      const inside = days
        .filter((iso) => iso.startsWith(effectiveDateTime))
        .map((iso) => isIn(iso, dataPeriod))
      const entry = labelled({ effectiveDateTime })
      equal(opens.rulingsOn(entry)[0].effect === 'permit', inside.every(Boolean), effectiveDateTime)
      equal(closes.rulingsOn(entry)[0].effect === 'deny', inside.some(Boolean), effectiveDateTime)
    }
  })
  await t.resolves(fc.assert(property, { seed: 4, numRuns: 60 }))
})

t.test('a damaged Consent is compiled or refused with a path, and nothing else', async (t) => {
  const places = (value) =>
    typeof value === 'object'
      ? Object.keys(value).flatMap((key) => [[value, key], ...places(value[key])])
      : []
  const property = fc.property(
    consents,
    fc.nat(),
    fc.jsonValue({ maxDepth: 2 }),
    (original, at, junk) => {
      const consent = asJson(original)
      const all = places(consent)
      const [parent, key] = all[at % all.length]
      parent[key] = junk
      const refusal = refusalOf(consent)
      ok(refusal ? refusal.path.startsWith('Consent') : areRulesValid(compile(consent).terms.rules))
    },
  )
  await t.resolves(fc.assert(property, { seed: 5, numRuns: 400 }))
})
