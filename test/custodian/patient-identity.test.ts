// The rules that tell another person from another spelling of the same one.
import * as fc from 'fast-check'
import t from 'tap'
import {
  compareIdentities,
  identitySchema,
  mergeIdentities,
  NO_IDENTITY,
  toIdentity,
} from '../../custodian-api/patients/patient-identity.ts'
import { decode, encode } from '../../primitives/codec.ts'

const RUNS = { seed: 2104, numRuns: 300 }
const mrn = (value, system = 'https://clinic.example/mrn') => ({ system, value })
const id = (value, source = 'ward') => ({ source, id: value })
const differing = (known, claim) =>
  compareIdentities(toIdentity(known), toIdentity(claim)).differing

const KNOWN = {
  identifiers: [mrn('K-17'), mrn('555', 'urn:oid:1.2.3')],
  names: ['Zoë van Straßer'],
  birthDates: ['1979-04-30'],
  sourceIds: [id('17')],
}

t.test('each field that describes another person is named', async (t) => {
  for (const [claim, fields] of [
    [{ identifiers: [mrn('K-18')] }, ['identifier']],
    [{ identifiers: [mrn('K-18', 'HTTP://clinic.example/mrn/')] }, ['identifier']],
    [{ identifiers: [mrn('K-17'), mrn('556', '1.2.3')] }, ['identifier']],
    [{ identifiers: [mrn('K-18', '')] }, ['identifier']],
    [{ birthDates: ['1979-04-03'] }, ['birthDate']],
    [{ birthDates: ['1980'] }, ['birthDate']],
    [{ birthDates: ['197'] }, ['birthDate']],
    [{ names: ['Mrs Z. van Dijk'] }, ['name']],
    [{ sourceIds: [id('18')] }, ['id']],
    [{ sourceIds: [id('17')], names: ['Omar Haddad'] }, ['name']],
    [{ sourceIds: [id('18')], names: ['Mia Strasser'], birthDates: ['1979-04-30'] }, ['id']],
  ]) {
    t.same(differing(KNOWN, claim), fields, JSON.stringify(claim))
  }
})

t.test('other spellings and added details are no contradiction', async (t) => {
  for (const claim of [
    { identifiers: [mrn(' k-17 ')] },
    { identifiers: [mrn('9', 'https://lab.example/patients')] },
    { identifiers: [mrn('K-17'), mrn('K-99')] },
    { identifiers: [mrn('K-17', '')] },
    { identifiers: [mrn('9', '')], names: ['Zoe Strasser'] },
    { names: ['STRASSER, ZOE'] },
    { names: ['Zoe Okafor'] },
    { names: ['Z. S.'] },
    { birthDates: ['1979'] },
    { birthDates: ['1979-04-30T00:00:00+02:00'] },
    { sourceIds: [id('18', 'laboratory')] },
    { sourceIds: [id('18')], identifiers: [mrn('K-17')] },
    { sourceIds: [id('18')], names: ['Zoe Marie Strasser'], birthDates: ['1979-04'] },
  ]) {
    t.same(differing(KNOWN, claim), [], JSON.stringify(claim))
  }
  for (const [a, b] of [
    ['Müller', 'MUELLER'],
    ["O'Neill", 'ONeill'],
    ['Łukasz', 'lukasz'],
    ['小明 王', '王小明'],
    ['ΝΙΚΟΣ', 'Νίκος'],
  ]) {
    t.same(differing({ names: [a] }, { names: [b] }), [], `${a} and ${b}`)
  }
  t.same(differing({ names: ['小明 王'] }, { names: ['李小红'] }), ['name'])
})

t.test('a link excuses another id and record number, but not another birth date', async (t) => {
  const merged = { identifiers: [mrn('K-40')], sourceIds: [id('40')] }
  t.same(differing(KNOWN, merged), ['identifier', 'id'])
  t.same(differing(KNOWN, { ...merged, linkedIds: [id('17')] }), [])
  t.same(differing({ ...KNOWN, linkedIds: [id('40')] }, merged), [])
  t.same(differing(KNOWN, { ...merged, linkedIds: [id('16')] }), ['identifier', 'id'])
  t.same(differing(KNOWN, { ...merged, linkedIds: [id('17')], birthDates: ['1950'] }), [
    'birthDate',
  ])
})

t.test('a vague birth date does not weaken a precise one', async (t) => {
  const [year, day] = [['1979'], ['1979-04-30']].map((birthDates) => toIdentity({ birthDates }))
  for (const merged of [mergeIdentities(year, day), mergeIdentities(day, year)]) {
    t.same(differing(merged, { birthDates: ['1979-11-11'] }), ['birthDate'])
  }
})

const few = (item) => fc.array(item, { maxLength: 3 })
const word = fc.stringMatching(/^[a-z]{2,6}$/)
const ids = few(fc.record({ source: fc.constantFrom('a', 'b'), id: fc.constantFrom('1', '2') }))
const person = fc
  .record({
    identifiers: few(fc.record({ system: fc.constantFrom('', 'urn:a', 'urn:b'), value: word })),
    names: few(fc.array(word, { minLength: 1, maxLength: 3 }).map((words) => words.join(' '))),
    birthDates: few(fc.constantFrom('1970', '1970-01', '1970-01-02', '1970-01-03', '1971-01-02')),
    sourceIds: ids,
    linkedIds: ids,
  })
  .map(toIdentity)

t.test('properties', async (t) => {
  const holds = (name, ...args) => t.resolves(fc.assert(fc.property(...args), RUNS), name)
  const agree = (a, b) => compareIdentities(a, b).differing.length === 0

  await holds('nobody contradicts an empty account', person, (a) => agree(NO_IDENTITY, a))
  await holds('the order of two imports does not matter', person, person, (a, b) => {
    return `${compareIdentities(a, b).differing}` === `${compareIdentities(b, a).differing}`
  })
  await holds('after a confirmation both pass', person, person, (a, b) => {
    const merged = mergeIdentities(a, b)
    return agree(merged, a) && agree(merged, b)
  })
  await holds(
    'case, accents, precision and an added name change nothing',
    person,
    word,
    (a, added) => {
      const respelled = toIdentity({
        ...a,
        identifiers: a.identifiers.map(({ system, value }) => mrn(value.toUpperCase(), system)),
        names: a.names.map((name) =>
          `${added} ${name.replace(/[aeiou]/g, '$&\u0301')}`.toUpperCase(),
        ),
        birthDates: a.birthDates.map((date) => date.slice(0, 4)),
      })
      return agree(a, respelled)
    },
  )
  await holds('another year of birth is always refused', person, person, (a, b) => {
    const { differing } = compareIdentities(
      { ...a, birthDates: ['1970-01-02'] },
      { ...b, birthDates: ['1999'] },
    )
    return differing.includes('birthDate')
  })
  const anyText = fc.oneof(
    fc.string({ unit: 'binary' }),
    fc.constantFrom('\ud800', '\ufeffa', `a${'😀'.repeat(600)}`),
  )
  await holds('any text fits the schema', few(anyText), (texts) => {
    const identity = toIdentity({ names: texts, identifiers: texts.map((one) => mrn(one, one)) })
    return agree(identity, decode(identitySchema, encode(identitySchema, identity)))
  })
})
