import * as fc from 'fast-check'
import t from 'tap'
import { findConflicts } from '../../interop/validation/conflicts.ts'

const LOINC = 'http://loinc.org'
const SNOMED = 'http://snomed.info/sct'
const concept = (system: string, code: string, text?: string) => ({
  coding: [{ system, code }],
  text,
})
const patient = (rest: object) => ({ resourceType: 'Patient', ...rest })
const observation = (code: string, rest: object) => ({
  resourceType: 'Observation',
  code: concept(LOINC, code),
  ...rest,
})
const NOON = '2024-03-01T12:00:00Z'
const weight = (value: number, code = 'kg', effectiveDateTime = NOON) =>
  observation('29463-7', { effectiveDateTime, valueQuantity: { value, code } })
const pressure = (...values: number[]) =>
  observation('85354-9', {
    effectiveDateTime: NOON,
    component: values.map((value, i) => ({
      code: concept(LOINC, ['8480-6', '8462-4'][i]!),
      valueQuantity: { value, code: 'mm[Hg]' },
    })),
  })
const blood = (valueString: string, code = '882-1') => observation(code, { valueString })
const allergy = (code: string, rest: object = {}) => ({
  resourceType: 'AllergyIntolerance',
  code: concept(SNOMED, code),
  ...rest,
})
const status = (code: string) => concept('http://example.org', code)
const PEANUT = '762952008'
const EGG = '102263004'
const NONE = '716186003'
const NO_DRUG = '409137002'
const refuted = { verificationStatus: status('refuted') }
const visit = (identifier: object) => ({ resourceType: 'Encounter', identifier: [identifier] })
const drug = (text: string, state: string) => ({
  resourceType: 'MedicationStatement',
  status: state,
  medicationCodeableConcept: { text },
})
const named = (family: string) => patient({ name: [{ given: ['Eva'], family }] })
const born = (birthDate: string) => patient({ birthDate })
const died = (deceasedDateTime: string) => patient({ deceasedDateTime })

/** Each resource comes from a source of its own. */
const sourced = (...resources: unknown[]) =>
  resources.map((json, i) => ({ reference: `R/${i}`, source: `H${i}`, json }))

const PAIRS: Record<string, [unknown, unknown, kind?: string]> = {
  'two birth dates': [born('1980-05-17'), born('1980-05-18'), 'birth-date'],
  'two years': [born('1981'), born('1980-05-18'), 'birth-date'],
  'a year and a day in it': [born('1980'), born('1980-05-18')],
  'two genders': [patient({ gender: 'male' }), patient({ gender: 'female' }), 'gender'],
  'an unknown gender': [patient({ gender: 'male' }), patient({ gender: 'unknown' })],
  'alive and dead': [patient({ deceasedBoolean: false }), died('2020'), 'deceased'],
  'dead twice': [patient({ deceasedBoolean: true }), died('2020')],
  'silent on death': [patient({}), died('2020')],
  'two dates of death': [died('2020-01-01T10:00:00Z'), died('2020-01-02'), 'deceased'],
  'two blood groups': [blood('A Pos'), blood('O negative'), 'blood-group'],
  'two Rh types': [blood('AB+'), blood('Negative', '10331-7'), 'blood-group'],
  'a group with and without Rh': [blood('B Rh(D) negative'), blood('Group B', '883-9')],
  'a coded blood group': [
    observation('882-1', { valueCodeableConcept: concept(SNOMED, '278149003') }),
    blood('A-'),
    'blood-group',
  ],
  'an allergy and none': [allergy(PEANUT), allergy(NONE), 'allergy'],
  'a drug allergy and none': [
    allergy(EGG, { category: ['medication'] }),
    allergy(NO_DRUG),
    'allergy',
  ],
  'a food allergy and no drug allergy': [allergy(PEANUT, { category: ['food'] }), allergy(NO_DRUG)],
  'a resolved allergy and none': [
    allergy(EGG, { clinicalStatus: status('resolved') }),
    allergy(NONE),
  ],
  'an allergy and its refutation': [allergy(PEANUT), allergy(PEANUT, refuted), 'allergy'],
  'an allergy and another refuted': [allergy(PEANUT), allergy(EGG, refuted)],
  'a refuted allergy and none': [allergy(PEANUT, refuted), allergy(NONE)],
  'a drug that is stopped under another name': [
    drug('Eliquis 5 mg', 'active'),
    drug('apixaban', 'stopped'),
    'medication',
  ],
  'two spellings of a name': [named('Müller'), named('Mueller')],
  'two names': [named('Müller'), named('Meier'), 'name'],
  'alive, and a filler for the date of death': [
    patient({ deceasedBoolean: false }),
    died('1899-12-30'),
  ],
  'two values': [weight(70), weight(71), 'observation-value'],
  'two zones': [weight(70), weight(71, 'kg', '2024-03-01T14:00:00+02:00'), 'observation-value'],
  'two times': [weight(70), weight(71, 'kg', '2024-03-01T12:01:00Z')],
  'two units': [weight(70), weight(154, '[lb_av]')],
  'a value entered in error': [weight(70), { ...weight(71), status: 'entered-in-error' }],
  'two components': [pressure(120, 80), pressure(120, 90), 'observation-value'],
  'the same components': [pressure(120, 80), pressure(120, 80), 'duplicate'],
  'the same value': [weight(70), weight(70), 'duplicate'],
  'the same identifier': [
    visit({ system: 'a:b', value: '1' }),
    visit({ system: 'a:b', value: '1' }),
    'duplicate',
  ],
  'identifiers of two systems': [
    visit({ system: 'a:b', value: '1' }),
    visit({ system: 'a:c', value: '1' }),
  ],
  'identifiers without a system': [visit({ value: '1' }), visit({ value: '1' })],
}

t.test('pairs of resources', async (t) => {
  for (const [name, [a, b, kind]] of Object.entries(PAIRS)) {
    const found = findConflicts(sourced(a, b)).map(({ kind, references }) => [kind, references])
    t.strictSame(found, kind ? [[kind, ['R/0', 'R/1']]] : [], name)
  }
  const all = Object.values(PAIRS).flatMap(([a, b]) => [a, b])
  const fromOne = sourced(...all).map((resource) => ({ ...resource, source: 'H' }))
  t.strictSame(findConflicts(fromOne), [], 'a source is not compared with itself')
})

t.test('the sentence gives each value and its source', async (t) => {
  t.strictSame(findConflicts(sourced(born('1980-05-17'), born('1981'), weight(70))), [
    {
      kind: 'birth-date',
      references: ['R/0', 'R/1'],
      message: 'The birth date differs: 1980-05-17 at H0; 1981 at H1.',
    },
  ])
})

t.test('many copies give one conflict, not one for each pair', async (t) => {
  const conflicts = findConflicts(sourced(...Array(5000).fill(weight(70))))
  t.equal(conflicts.length, 1)
  t.equal(conflicts[0]!.references.length, 5000)
  t.match(conflicts[0]!.message, /and 4994 more\.$/)
})

t.test('properties', async (t) => {
  const holds = <T>(name: string, input: fc.Arbitrary<T>, check: (value: T) => boolean) =>
    t.resolves(fc.assert(fc.property(input, check), { seed: 26, numRuns: 300 }), name)

  const dates = ['1980', '1981', '1980-05', '1980-06', '1980-05-17', '1980-05-18']
  const births = fc.array(
    fc.record({ date: fc.constantFrom(...dates), source: fc.constantFrom('A', 'B') }),
    { maxLength: 4 },
  )
  await holds('birth dates conflict if a pair from two sources does', births, (all) => {
    const expected = all.some((a) =>
      all.some(
        (b) => a.source !== b.source && !a.date.startsWith(b.date) && !b.date.startsWith(a.date),
      ),
    )
    const resources = all.map(({ date, source }, i) => ({
      reference: `R/${i}`,
      source,
      json: born(date),
    }))
    return findConflicts(resources).length === Number(expected)
  })

  const known = fc.constantFrom(...Object.values(PAIRS).flatMap(([a, b]) => [a, b] as object[]))
  await holds(
    'the order does not change what is found',
    fc.array(known, { maxLength: 12 }),
    (all) => {
      const kinds = (resources: ReturnType<typeof sourced>) =>
        findConflicts(resources)
          .map(({ kind }) => kind)
          .sort()
          .join()
      return kinds(sourced(...all)) === kinds(sourced(...all).reverse())
    },
  )

  const key = fc.constantFrom(
    'code',
    'identifier',
    'component',
    'valueQuantity',
    'birthDate',
    'category',
  )
  const broken = fc.tuple(known, key, fc.jsonValue()).map(([json, k, v]) => ({ ...json, [k]: v }))
  await holds('malformed resources are tolerated', fc.oneof(broken, fc.jsonValue()), (json) =>
    findConflicts(sourced(json, json)).every(({ kind }) => kind === 'duplicate'),
  )
})
