// Patient scopes and granular scopes, and which Patients may be joined.
import * as fc from 'fast-check'
import t from 'tap'
import { withoutWritesBeyond, widestWriteScopes } from '../../../gateway/apps/write-scopes.ts'
import { READ_ONLY_SCOPE, ReadScopes, Scopes } from '../../../gateway/auth/scopes.ts'
import { areOnePerson } from '../../../gateway/fhir/interactions/hospitals.ts'
import { filterOf } from '../../../gateway/fhir/interactions/open-reading.ts'

const concept = (code) => ({ coding: [{ system: 'urn:x', code }] })
const resource = (type, category, code = 'c') => ({
  type,
  json: { resourceType: type, category: [concept(category)], code: concept(code) },
})
async function sees(text, served, permission = 's', isConfined = true) {
  const scopes = new ReadScopes(text, isConfined)
  return scopes.allows(served.type, permission) && filterOf(scopes, permission).admits(served)
}

t.test('a request is cut to the registration', async (t) => {
  for (const [registered, asked, granted = asked] of [
    ['patient/*.read openid', 'openid launch patient/*.*', 'openid patient/*.rs'],
    ['patient/*.cruds', 'user/*.rs system/*.rs patient/*.write', ''],
    ['system/*.cruds', 'patient/*.rs openid', ''],
    ['user/*.rs', 'user/Observation.rs?category=urn:x%7Ca'],
    ['user/Condition.rs?category=a,b', 'user/Condition.r?category=a&code=c'],
    ['user/Condition.rs?category=a', 'user/*.read', 'user/Condition.rs?category=a'],
    ['user/Condition.rs?category=a', 'user/Condition.rs?category=b', ''],
  ])
    t.equal(new Scopes(registered).narrow(asked), granted, asked)
  t.equal(new Scopes(READ_ONLY_SCOPE).narrow('launch user/*.cruds'), 'launch user/*.rs')
  for (const query of ['', '&', 'code', 'code=', 'code=|', 'code=a,', 'code:not=a', 'date=2020'])
    t.equal(new Scopes('user/*.rs').narrow(`user/Condition.rs?${query}`), '', query)
})

t.test('limited scopes allow nothing where their limits are not enforced', async (t) => {
  const scopes = new Scopes('patient/*.cruds system/*.cruds?category=a')
  t.notOk([...'cruds'].some((each) => scopes.allows('Condition', each)))
  t.notOk(await sees('patient/*.rs', resource('Condition', 'a'), 's', false))
})

t.test("a clinician's application writes no more than staff who sign in", async (t) => {
  const granted = (scopes) =>
    withoutWritesBeyond(widestWriteScopes({ openId: { scopes } }, false), 'patient/*.*')
  t.equal(granted('user/*.rs'), 'patient/*.rs')
  t.equal(
    granted('user/Flag.crs user/Patient.* user/Goal.c?code=a'),
    'patient/*.rs patient/Flag.crs',
  )
})

t.test('scopes add up, and the parameters of one must all match', async (t) => {
  const one = resource('Condition', 'a')
  t.ok(await sees('user/Condition.s?category=b user/Condition.s?category=urn:x|a', one))
  t.ok(await sees('user/Condition.s?category=b user/*.s', one))
  t.notOk(await sees('user/Condition.s?category=urn:y|a', one))
  t.notOk(await sees('user/Condition.s?category=a&code=d', one))
  t.notOk(await sees('user/Condition.s?category=b user/Condition.r', one))
  t.notOk(await sees('user/*.s?category=a', resource('Patient', 'a')))
  const labelled = { ...one, json: { ...one.json, meta: { security: concept('N').coding } } }
  t.same(
    [await sees('user/*.s?_security=N', labelled), await sees('user/*.s?_security=N', one)],
    [true, false],
  )
})

t.test('narrowing never opens what either side keeps closed', async (t) => {
  const parts = [
    ['patient/', 'user/'],
    ['*', 'Condition', 'Observation'],
    ['.r', '.s', '.read', '.cruds'],
    ['', '?category=a', '?category=a,b', '?code=c', '?category=b&code=c'],
  ]
  const scope = fc
    .tuple(...parts.map((list) => fc.constantFrom(...list)))
    .map((all) => all.join(''))
  const scopes = fc.array(scope, { maxLength: 4 }).map((list) => list.join(' '))
  const served = fc
    .tuple(...[['Condition', 'Observation'], 'abz', 'cz'].map((list) => fc.constantFrom(...list)))
    .map((values) => resource(...values))
  let opened = 0
  const holds = async (a, b, ...asked) => {
    if (!(await sees(new Scopes(a).narrow(b), ...asked))) return true
    opened++
    return (await sees(a, ...asked)) && sees(b, ...asked)
  }
  const inputs = [scopes, scopes, served, fc.constantFrom('r', 's'), fc.boolean()]
  await fc.assert(fc.property(...inputs, holds), { seed: 79, numRuns: 1500 })
  t.ok(opened > 20)
})

t.test('Patients are joined only if their details agree', async (t) => {
  const named = (family, ...given) => ({ name: [{ family, given }] })
  const ssn = (value) => ({ identifier: [{ system: 'http://hl7.org/fhir/sid/us-ssn', value }] })
  const ines = {
    ...named('Núñez', 'Inés', 'María'),
    ...ssn('219-09-9999'),
    birthDate: '1971-02-03',
    gender: 'female',
    multipleBirthInteger: 1,
  }
  const agrees = (change) => areOnePerson(ines, { ...ines, ...change })
  for (const change of [
    named('NUNEZ', 'Ines'),
    ssn('219099999'),
    ssn('000-00-0000'),
    { gender: 'unknown' },
  ])
    t.ok(agrees(change), JSON.stringify(change))
  for (const change of [
    named('Núñez', 'Eva', 'María'),
    ssn('078-05-1120'),
    { name: undefined },
    { birthDate: '1971-03-02' },
    { birthDate: undefined },
    { gender: 'male' },
    { multipleBirthInteger: 2 },
  ])
    t.notOk(agrees(change), JSON.stringify(change))
  const newborn = { ...named('Núñez', 'Baby', 'Girl'), birthDate: '2025-01-02' }
  t.notOk(areOnePerson(newborn, newborn))
})
