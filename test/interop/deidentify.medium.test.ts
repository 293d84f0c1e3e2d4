import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { parse } from 'yaml'
import { readBundle } from '../../interop/fhir/bundle.ts'
import { valuesAt } from '../../interop/fhir/json.ts'
import { shiftDays } from '../../interop/deidentify/date-shift.ts'
import { createDeidentifier } from '../../interop/deidentify/deidentifier.ts'
import { readMapping } from '../../interop/deidentify/mapping.ts'
import { ageOn, dateOfDayNumber, dayNumber, dayOf, RESTRICTED_ZIP3, zip3Of } from '../../interop/deidentify/safe-harbor.ts'
import { needlesOf, screenValue } from '../../interop/deidentify/screen.ts'
import { SteleError } from '../../primitives/error.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const AS_OF = { year: 2026, month: 6, day: 1 }
const mappingOf = (columns: unknown[], more: object = {}): ReturnType<typeof readMapping> => readMapping({ version: 1, columns, ...more })
const bundle = (...resources: object[]): Uint8Array => new TextEncoder().encode(JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry: resources.map((resource) => ({ resource })) }))
const patient = (more: object = {}): object => ({ resourceType: 'Patient', id: 'p1', gender: 'female', birthDate: '1980-03-04', name: [{ family: 'Voss', given: ['Mara'] }], address: [{ line: ['1 Elm St'], city: 'Ames', state: 'IA', postalCode: '50010' }], ...more })

function refusal(run: () => unknown): unknown {
  try {
    run()
  } catch (error) {
    if (error instanceof SteleError) return { code: error.code, ...error.details }
    throw error
  }
  return { code: 'none' }
}

t.test('a mapping that would carry one of the eighteen out is refused before any record is read', async (t) => {
  const unsafe: [string, object, string][] = [
    ['name.family', {}, 'name'], ['telecom.value', {}, 'phone'], ['identifier.value', {}, 'other'], ['address.city', {}, 'geography'], ['address.line', {}, 'geography'], ['address.postalCode', {}, 'geography'],
    ['birthDate', {}, 'date'], ['birthDate', { take: 'date' }, 'date'], ['text.div', {}, 'text'], ['id', {}, 'other'], ['photo.url', {}, 'photo'], ['meta.lastUpdated', {}, 'none'],
    ['subject.reference', { from: 'Condition' }, 'other'], ['subject.display', { from: 'Condition' }, 'name'], ['note.text', { from: 'Condition' }, 'text'], ['address.text', {}, 'text'], ['name.text', {}, 'name'], ['onsetDateTime', { from: 'Condition' }, 'date'], ['note.authorString', { from: 'Observation' }, 'text'],
    ['gender', { take: 'zip3' }, 'geography'], ['extension[url=http://x/patient-mothersMaidenName].valueString', {}, 'name'],
    ['address.extension[url=http://x/geolocation].extension[url=latitude].valueDecimal', { take: 'number' }, 'geography'], ['valueQuantity.value', { from: 'Observation', where: { path: 'code.text', is: 'Longitude' }, take: 'number' }, 'geography'],
    ['extension[url=http://x/patient-birthTime].valueInteger', { take: 'number' }, 'date'], ['accessionIdentifier.value', { from: 'Specimen' }, 'other'], ['masterIdentifier.value', { from: 'DocumentReference' }, 'other'], ['series.uid', { from: 'ImagingStudy' }, 'other'], ['PATIENT', {}, 'other'],
  ]
  for (const [path, more, kind] of unsafe) {
    const found = refusal(() => mappingOf([{ name: 'c', path, role: 'insensitive', ...more }])) as { code: string; kind?: string }
    if (kind !== 'none') t.match(found, { code: 'DEIDENTIFY_UNSAFE', column: 'c', kind }, path)
  }
  for (const path of ['class.code', 'class.display']) t.equal(mappingOf([{ name: 'c', from: 'Encounter', path, role: 'sensitive' }]).columns.length, 1, path)
  for (const path of ['address.state', 'address.use', 'extension[url=http://x/patient-birthPlace].valueAddress.country', 'extension[url=http://x/us-core-race].extension[url=ombCategory].valueCoding.code']) t.equal(mappingOf([{ name: 'c', path, role: 'sensitive' }]).columns.length, 1, path)
  t.match(refusal(() => readMapping({ version: 1, columns: [] })), { code: 'DEIDENTIFY_MAPPING' })
  t.match(refusal(() => mappingOf([{ name: 'c', path: 'gender', role: 'boss' }])), { code: 'DEIDENTIFY_MAPPING', column: 'c', rule: /quasi-identifier/ })
  t.match(refusal(() => mappingOf([{ name: 'c', path: 'a..b', role: 'sensitive' }])), { code: 'DEIDENTIFY_MAPPING', column: 'c' })
  t.match(refusal(() => mappingOf([{ name: 'c', path: 'gender', role: 'sensitive', colour: 1 }])), { code: 'DEIDENTIFY_MAPPING', member: /colour/ })
  t.match(refusal(() => createDeidentifier(mappingOf([{ name: 'c', path: 'birthDate', take: 'date', role: 'sensitive' }], { dates: 'shift' }), { asOf: AS_OF })), { code: 'DEIDENTIFY_MAPPING', member: 'dates' })
})

t.test('columns of a flat table are judged by the words of their names', async (t) => {
  const unsafe = {
    name: 'patient_name PatientName PAT_FIRST_NAME given_name family_name FIRST MAIDEN next_of_kin patientname', geography: 'street_address address_line_1 home_address patient_zip zip5 city_name hospital_name ADD_LINE_1 addr1 home_addr', phone: 'home_phone phone_number mobile_no contact_number tel2', account: 'acct_no', email: 'email_address',
    ssn: 'patient_ssn ssn_last4', record: 'PAT_MRN_ID nhs_number hospital_number', plan: 'policy_number', other: 'PAT_ID hadm_id patient_nbr patient_code', text: 'clinical_notes notes free_text remarks',
  }
  const take = (path: string, more: object = {}): unknown => refusal(() => mappingOf([{ name: 'c', path, role: 'sensitive', ...more }], { rows: 'Row' }))
  for (const [kind, names] of Object.entries(unsafe)) for (const name of names.split(' ')) t.match(take(name), { code: 'DEIDENTIFY_UNSAFE', kind }, name)
  for (const name of 'drug_name test_name number_of_contacts add_on_drug family_history first_line_treatment last_visit dose_given body_position ethnicity context condition_concept_id home_state state_name lastCondition native-country'.split(' ')) t.match(take(name), { code: 'none' }, name)
  for (const name of ['patient_zip', 'zip5', 'homePostalCode']) t.match(take(name, { take: 'zip3' }), { code: 'none' }, name)
  t.match(take('note_date', { take: 'year' }), { code: 'none' })
  const flat = createDeidentifier(mappingOf([{ name: 'finding', path: 'finding', role: 'sensitive' }], { rows: 'Row' }), { asOf: AS_OF, duplicates: 'first' })
  t.strictSame(flat.addRow({ PAT_ID: '1', mother_mrn: '7', patient_name: 'Priya Haddad', drug_name: 'Iron', finding: 'Mrs Haddad has anaemia' }, 2), [''])
  t.strictSame([flat.addRow({ PAT_ID: '1', finding: 'iron' }, 3), flat.addRow({ PAT_ID: '2', mother_mrn: '7', drug_name: 'Iron', finding: 'iron' }, 4)], [[], ['iron']], 'the number of the mother is not the person\'s')
})

t.test('a person who appears twice is refused by id or by number, or the first is kept', async (t) => {
  const mapping = mappingOf([{ name: 'gender', path: 'gender', role: 'quasi-identifier' }])
  const mrn = { identifier: [{ type: { coding: [{ code: 'MR' }] }, system: 's', value: '7' }] }
  t.match(refusal(() => createDeidentifier(mapping, { asOf: AS_OF }).addBundle(bundle(patient(), patient()))), { code: 'DEIDENTIFY_DUPLICATE', entry: 1 })
  const second = createDeidentifier(mapping, { asOf: AS_OF })
  second.addBundle(bundle(patient(mrn)))
  t.match(refusal(() => second.addBundle(bundle(patient({ id: 'p2', ...mrn })))), { code: 'DEIDENTIFY_DUPLICATE', source: 2 })
  const first = createDeidentifier(mapping, { asOf: AS_OF, duplicates: 'first' })
  t.equal(first.addBundle(bundle(patient(mrn))).length + first.addBundle(bundle(patient({ id: 'p2', ...mrn }))).length, 1)
  t.match(first.report(), { persons: 1, passedOver: 1 })
  const servers = createDeidentifier(mapping, { asOf: AS_OF })
  const from = (fullUrl: string, gender: string): Uint8Array => new TextEncoder().encode(JSON.stringify({ resourceType: 'Bundle', entry: [{ fullUrl, resource: patient({ gender }) }] }))
  t.strictSame(['a', 'b'].map((server) => servers.addBundle(from(`https://${server}/Patient/p1`, server))), [[['a']], [['b']]], 'two hospitals may give one id')
  t.match(refusal(() => servers.addBundle(from('https://a/Patient/p1', 'a'))), { code: 'DEIDENTIFY_DUPLICATE', source: 3 })
  for (const [before, after] of [['https://a/Patient/p1', 'urn:uuid:1'], ['urn:uuid:1', 'https://a/Patient/p1'], ['urn:uuid:1', 'urn:uuid:2']] as const) {
    const mixed = createDeidentifier(mapping, { asOf: AS_OF, duplicates: 'first' })
    t.strictSame([before, after].map((fullUrl) => mixed.addBundle(from(fullUrl, 'a'))), [[['a']], []], 'where no server is named it may be the same person')
  }
  const within = createDeidentifier(mapping, { asOf: AS_OF, duplicates: 'first' })
  t.strictSame(within.addBundle(bundle(patient(), patient({ gender: 'male' }))), [['female']])
})

t.test('rows of one person have one random word, another in every table', async (t) => {
  const column = { name: 'code', path: 'code.coding.code', role: 'sensitive' }
  t.match(refusal(() => mappingOf([{ ...column, name: 'person' }], { rows: 'Condition' })), { code: 'DEIDENTIFY_MAPPING', column: 'person' })
  const condition = (id: string): object => ({ resourceType: 'Condition', subject: { reference: `Patient/${id}` } })
  const words = (): string[] => createDeidentifier(mappingOf([column], { rows: 'Condition' }), { asOf: AS_OF }).addBundle(bundle(patient(), patient({ id: 'p2' }), ...['p1', 'p1', 'p2', 'absent'].map(condition))).map((row) => row.at(-1)!)
  const [first, again, other, unknown] = words()
  t.equal(again, first)
  t.equal(unknown, '', 'whose it is, nobody knows')
  t.equal(new Set([first, other, ...words()]).size, 5)
})

t.test('with a person who is passed over go their rows, and who has no number is nobody else', async (t) => {
  const conditions = createDeidentifier(mappingOf([{ name: 'gender', from: 'Patient', path: 'gender', role: 'quasi-identifier' }], { rows: 'Condition' }), { asOf: AS_OF, duplicates: 'first' })
  const visit = bundle(patient(), { resourceType: 'Condition', subject: { reference: 'Patient/p1' } })
  t.match([conditions.addBundle(visit), conditions.addBundle(visit)], [[['female', /^[0-9a-f]{16}$/]], { length: 0 }])
  t.match(conditions.report(), { persons: 1, rows: 1, orphans: 0 })
  const column = { name: 'gender', path: 'gender', role: 'quasi-identifier' }
  const nameless = createDeidentifier(mappingOf([column]), { asOf: AS_OF })
  t.strictSame(['female', 'male'].map((gender) => nameless.addBundle(bundle({ resourceType: 'Patient', gender }))), [[['female']], [['male']]])
  const flat = createDeidentifier(mappingOf([column], { rows: 'Row' }), { asOf: AS_OF })
  t.strictSame([1, 2].map((table) => flat.addRow({ gender: 'female' }, 2, table)), [['female'], ['female']])
  t.match(flat.report(), { sources: 2, persons: 2 })
  for (const name of ['patient_id', 'person_id', 'subject_id', 'PATIENT']) {
    const visits = createDeidentifier(mappingOf([column], { rows: 'Row' }), { asOf: AS_OF, duplicates: 'first' })
    t.strictSame([1, 2].map((visit) => visits.addRow({ Id: `${visit}`, [name]: '7', gender: 'female' }, visit + 1)), [['female'], []], name)
  }
})

t.test('ages over 89 and the years that tell them are pooled; ZIP areas of few people become 000', async (t) => {
  const mapping = mappingOf([
    { name: 'age', path: 'birthDate', take: 'age', role: 'quasi-identifier' }, { name: 'born', path: 'birthDate', take: 'year', role: 'quasi-identifier' }, { name: 'zip', path: 'address.postalCode', take: 'zip3', role: 'quasi-identifier' },
    { name: 'seen', from: 'Encounter', path: 'period.start', take: 'year', role: 'insensitive' },
  ])
  const rows = (birthDate: string, postalCode: string, seen: string): string[][] => createDeidentifier(mapping, { asOf: AS_OF }).addBundle(bundle(patient({ birthDate, address: [{ postalCode }] }), { resourceType: 'Encounter', subject: { reference: 'Patient/p1' }, period: { start: seen } }))
  t.strictSame(rows('1936-06-01', '50010', '2020-01-01T00:00:00Z'), [['90+', '<=1936', '500', '2020']])
  t.strictSame(rows('1936-06-02', '50010', '1936-07-01'), [['89', '<=1936', '500', '1936']], 'the day before the ninetieth birthday')
  t.strictSame(rows('1901-01-01', '03601', '1930-01-01'), [['90+', '<=1936', '000', '<=1936']])
  t.strictSame(rows('1980-02-30', 'K1A 0B1', '2020'), [['', '', '', '2020']], 'a day that is none and a foreign code are left out')
  for (const zip of RESTRICTED_ZIP3) t.equal(zip3Of(`${zip}99`, new Set(RESTRICTED_ZIP3)), '000')
  t.strictSame(['500', '036', '5001'].map((zip) => zip3Of(zip, new Set(RESTRICTED_ZIP3))), ['500', '000', undefined], 'a column zip3 can be read as well')
  t.equal(RESTRICTED_ZIP3.length, 23)
  for (const zip of ['20500', '36904', '20201', '20401', '75390', '77204']) t.equal(rows('1980-01-01', zip, '2020')[0]![2], '000', `${zip} is sparse in 2010 and 2020`)
  t.equal(rows('1980-01-01', '89002', '2020')[0]![2], '000', 'an area that has grown since 2000 stays restricted')
  t.equal(rows('1980-01-01', '57601', '2020')[0]![2], '576', '20,310 people are enough')
})

t.test('no year stands beside an age of former days when both tell an age over 89', async (t) => {
  const columns = [{ name: 'ageAtOnset', path: 'onsetDateTime', take: 'age', role: 'quasi-identifier' }, { name: 'onset', path: 'onsetDateTime', take: 'year', role: 'insensitive' }]
  const rowOf = (birthDate: string, taken: object[]): unknown => {
    const conditions = createDeidentifier(mappingOf(taken, { rows: 'Condition' }), { asOf: AS_OF })
    return [...conditions.addBundle(bundle(patient({ birthDate }), { resourceType: 'Condition', subject: { reference: 'Patient/p1' }, onsetDateTime: '2010-03-01' })).map((row) => row.slice(0, -1)), conditions.report().screened.date]
  }
  t.strictSame(rowOf('1926-02-01', columns), [['84', ''], 1])
  t.strictSame(rowOf('1936-06-02', columns), [['73', '2010'], 0], 'the day before the ninetieth birthday')
  t.strictSame(rowOf('1926-02-01', columns.slice(1)), [['2010'], 0], 'the year alone tells nothing')
  const flat = createDeidentifier(mappingOf([{ name: 'seen', path: 'seenOn', take: 'year', role: 'insensitive' }, { name: 'age', path: 'ageWhenSeen', take: 'age', role: 'quasi-identifier' }], { rows: 'Row' }), { asOf: AS_OF })
  const seen = (seenOn: string, ageWhenSeen: string, more: Record<string, string> = {}): string => flat.addRow({ seenOn, ageWhenSeen, ...more }, flat.report().rows + 1)[0]!
  t.strictSame([seen('2010-03-01', '84'), seen('2010-03-01', '70-74'), seen('2021-03-01', '84')], ['', '', ''], 'whose birth is not known is as old as the age and the years since can make')
  t.strictSame([seen('2010-03-01', '72'), seen('2021-08-01', '84'), seen('2026-06-01', '89'), seen('2010-03-01', '')], ['2010', '2021', '2026', '2010'])
  t.strictSame([seen('1980-03-01', '60', { birthDate: '1920-01-01', deathDate: '1990-01-01' }), seen('2010-03-01', '84', { deathDate: '2012-01-01' })], ['1980', '2010'], 'the dead grow no older')
  t.strictSame([seen('1930-03-01', '10', { birthDate: '1920-01-01', deathDate: '1990-01-01' })], ['1930'])
})

t.test('an age that stands there as a number is pooled as well, and leaves in no other way', async (t) => {
  const flat = createDeidentifier(mappingOf([{ name: 'age', path: 'age', take: 'age', role: 'quasi-identifier' }], { rows: 'Row' }), { asOf: AS_OF })
  t.strictSame(['42', '89.9', '97', '40-49', '85-94', '95+', '999', 'old'].map((age, line) => flat.addRow({ age }, line)[0]), ['42', '89', '90+', '40-49', '85+', '90+', '', ''])
  t.match(flat.report(), { generalised: { ages: 6, agesPooled: 2 }, columns: [{ unreadable: 2 }] })
  for (const path of ['age', 'AGE_AT_DEATH', 'patientAge', 'agegroup', 'onsetAge.value', 'onsetRange.high.value', 'birthYear', 'year_of_birth', 'bornPeriod.start', 'birth', 'birth_yr', 'birth_dt', 'birth_datetime']) {
    for (const take of ['text', 'number']) t.match(refusal(() => mappingOf([{ name: 'c', path, take, role: 'sensitive' }])), { code: 'DEIDENTIFY_UNSAFE', kind: 'date' }, `${path} ${take}`)
  }
  for (const path of ['stage', 'dosage', 'gestationalAge', 'birthWeight', 'newborn', 'country_of_birth']) t.equal(mappingOf([{ name: 'c', path, take: 'number', role: 'sensitive' }]).columns.length, 1, path)
  const relative = mappingOf([{ name: 'born', from: 'RelatedPerson', path: 'birthDate', take: 'year', role: 'sensitive' }, { name: 'age', from: 'RelatedPerson', path: 'birthDate', take: 'age', role: 'sensitive' }])
  t.strictSame(createDeidentifier(relative, { asOf: AS_OF }).addBundle(bundle(patient({ deceasedDateTime: '2000-01-01' }), { resourceType: 'RelatedPerson', patient: { reference: 'Patient/p1' }, birthDate: '1925-01-01' })), [['<=1936', '90+']])
})

t.test('in a flat table only the birth is a birth: ages on other days are reckoned from it, and end with death', async (t) => {
  const flat = createDeidentifier(mappingOf([['age', 'birthDate'], ['ageAtAdmission', 'admissionDate'], ['ageOfMother', 'motherDob']].map(([name, path]) => ({ name, path, take: 'age', role: 'quasi-identifier' })), { rows: 'Row' }), { asOf: AS_OF })
  const row = { birthYear: '1950', birthDate: '1950-03-04', admissionDate: '2000-03-03', motherDob: '1930-01-01' }
  t.strictSame(flat.addRow({ ...row, date_of_death: '2001-01-01' }, 2), ['50', '49', '90+'])
  t.strictSame(flat.addRow({ ...row, birthYear: '', birthDate: '' }, 3), ['', '', '90+'], 'no birth, no age')
  for (const [birth, death] of [['birth_datetime', 'death_datetime'], ['BirthDateTime', 'DeathDateTime'], ['birth_dt', 'death_dt'], ['birth_yr', 'death_yr'], ['birth', 'death']] as const) {
    const omop = createDeidentifier(mappingOf([{ name: 'age', path: birth, take: 'age', role: 'quasi-identifier' }], { rows: 'Row' }), { asOf: AS_OF })
    t.strictSame(omop.addRow({ [birth]: '1940-01-01 00:00:00', [death]: '2000-01-01 00:00:00' }, 2), ['60'], birth)
  }
  const seen = createDeidentifier(mappingOf([{ name: 'seen', path: 'seenOn', take: 'year', role: 'insensitive' }], { rows: 'Row' }), { asOf: AS_OF })
  t.strictSame([seen.addRow({ seenOn: '1930-01-01' }, 2), seen.addRow({ seenOn: '2020-01-01' }, 3)], [['<=1936'], ['2020']])
})

t.test('values that look like an identifier or name the person are stopped, whatever member they stand in', async (t) => {
  for (const [value, kind] of [['call 555-175-3568', 'phone'], ['999-34-1238', 'ssn'], ['a@b.org', 'email'], ['http://x.org/y', 'url'], ['10.0.0.7', 'ip'], ['on 2019-04-01', 'date'], ['seen 4/1/2019', 'date'], ['Voss', 'name'], ['Mrs. Voss came', 'name']] as const) t.equal(screenValue(value, new Set(['voss'])), kind, value)
  for (const value of ['8302-2', '38341003', '120/80', '1.5', 'Never smoker', 'Vossian']) t.equal(screenValue(value, new Set(['voss'])), undefined, value)
  for (const value of ['2019/04/01', '2019.4.1', '01-04-2019', '01-04-19', '04/2019', '1899-04-01', '20190401', '201904011230', 'April 1, 2019', '1 Apr 2019', '01-APR-19']) t.equal(screenValue(value, new Set()), 'date', value)
  for (const value of ['5551753568', '+44 20 7946 0958', '+44 (0)20 7946 0958']) t.equal(screenValue(value, new Set()), 'phone', value)
  t.equal(screenValue('999341238', new Set()), 'ssn')
  for (const value of ['29.99600277008462', '+2.25/-0.75/180', '10-8-12', '1990-2000', 'ENSG00000139618', '0093-0148-01', 'type 2 since 2019', 'Augmentin 2000 mg']) t.equal(screenValue(value, new Set()), undefined, value)
  const codes = createDeidentifier(mappingOf([{ name: 'code', path: 'conditionCodes', system: 'snomed', role: 'sensitive' }, { name: 'other', path: 'finding', role: 'sensitive' }], { rows: 'Row' }), { asOf: AS_OF })
  t.strictSame(codes.finishRow(codes.addRow({ conditionCodes: '840539006', finding: '840539006' }, 2)), ['840539006', ''], 'a code may be as long as an SSN')
  const flat = createDeidentifier(mappingOf([{ name: 'job', path: 'job', role: 'quasi-identifier' }], { rows: 'Row' }), { asOf: AS_OF })
  t.strictSame([flat.addRow({ id: '1', lastname: 'Voss', job: 'nurse' }, 2), flat.addRow({ id: '2', lastname: 'Baker', job: 'Baker' }, 3)], [['nurse'], ['']])
  t.match(flat.report(), { screened: { name: 1 }, found: { name: 2, other: 2 } })
})

t.test('a name is found however it is written, be it short or in a script without blanks', async (t) => {
  const found = (names: string[], value: string): boolean => screenValue(value, needlesOf(names)) === 'name'
  for (const [name, value] of [['O’Brien', 'Mrs O\'Brien came'], ['O\'Brien', 'Mrs O’Brien came'], ['Smith–Jones', 'Mrs Smith-Jones'], ['Müller', 'Frau Müller kam'.normalize('NFD')], ['Müller'.normalize('NFD'), 'Frau Müller kam'], ['José', 'Jose came'], ['Ng', 'Mrs Ng came'], ['Le', 'Mrs Le came'],
    ['Bo Ng', 'Mrs Ng came'], ['शर्मा', 'श्रीमती शर्मा आईं'], ['王', '王小明来院'], ['민수', '김민수가 왔다']] as const) t.ok(found([name], value), `${name}: ${value}`)
  for (const [name, value] of [['Maria de la Cruz', 'dolor de la cabeza'], ['Bo Ng', 'angina'], ['J.', 'Hepatitis J'], ['शर्मा', 'शर्म'], ['이', '이상 없음']] as const) t.notOk(found([name], value), `${name}: ${value}`)
  t.equal(screenValue('CT of the head', needlesOf(['Voss'], ['12 Elm Ct'])), undefined, 'short words of an address say nothing')
  const flat = createDeidentifier(mappingOf([{ name: 'finding', path: 'finding', role: 'sensitive' }], { rows: 'Row' }), { asOf: AS_OF })
  t.strictSame(flat.finishRow(flat.addRow({ prefix: 'Mrs.', last_name: 'Voss', finding: 'Mrs. Klein rang' }, 2)), [''])
  t.hasStrict(flat.report().screened, { name: 0, text: 1 }, 'a title is not her name, but the note is free text')
  const beside = (name: string): string => flat.addRow({ [name]: 'White', finding: 'White' }, flat.report().rows + 2)[0]!
  for (const name of 'name NAME_LAST surname lastname PAT_NAME patientName2 PATIENTFIRSTNAME member_first_name mothersMaidenName next_of_kin contact_name name_of_father'.split(' ')) t.equal(beside(name), '', name)
  for (const name of 'doctor_name attending_last_name name_of_physician race_name patient_race_name payor_name specialty_name patient_name_suffix'.split(' ')) t.equal(beside(name), 'White', `${name} is not the person's, nor a relative's`)
})

t.test('dates move by one secret number of days per person and project, and intervals stay', async (t) => {
  const mapping = mappingOf([{ name: 'born', path: 'birthDate', take: 'date', role: 'quasi-identifier' }, { name: 'seen', from: 'Encounter', path: 'period.start', take: 'date', role: 'insensitive' }], { dates: 'shift' })
  const projectKey = new Uint8Array(32).fill(7)
  const run = (key: Uint8Array, birthDate = '1980-03-04'): string[] => createDeidentifier(mapping, { asOf: AS_OF, projectKey: key }).addBundle(bundle(patient({ birthDate }), { resourceType: 'Encounter', subject: { reference: 'Patient/p1' }, period: { start: '1980-03-14' } }))[0]!
  const days = (text: string): number => dayNumber(dayOf(text)!)
  const [born, seen] = run(projectKey) as [string, string]
  t.equal(days(seen) - days(born), 10)
  t.not(born, '1980-03-04')
  t.strictSame(run(projectKey), [born, seen])
  t.not(run(new Uint8Array(32).fill(8))[0], born)
  t.equal(run(projectKey, '1920-01-01')[0], '<=1936', 'the oldest stay pooled')
  const onsets = mappingOf([{ name: 'onset', from: 'Condition', path: 'onsetDateTime', take: 'date', role: 'sensitive' }, { name: 'year', from: 'Condition', path: 'onsetDateTime', take: 'year', role: 'sensitive' }], { rows: 'Condition', dates: 'shift' })
  const people = Array.from({ length: 20 }, (_, i) => createDeidentifier(onsets, { asOf: AS_OF, projectKey }).addBundle(bundle(patient({ id: `p${i}` }), ...['2009', '2009-05', '2009-05-04'].map((onsetDateTime) => ({ resourceType: 'Condition', subject: { reference: `Patient/p${i}` }, onsetDateTime })))))
  t.ok(people.flatMap((rows) => rows.slice(0, 2)).every(([onset, year]) => /^20(?:08|09|10)$/.test(onset!) && onset === year), 'no day is made up, which would tell the shift')
  t.ok(people.every((rows) => rows[2]![0]!.slice(0, 4) === rows[2]![1]), 'nor does a true year stand beside a moved date')
  t.ok(new Set(people.map((rows) => rows[0]![0])).size > 1)
  const shifts = Array.from({ length: 2_000 }, (_, i) => shiftDays(projectKey, `person ${i}`))
  t.ok(shifts.every((shift) => shift !== 0 && Math.abs(shift) <= 365))
  t.ok(Math.min(...shifts) < -340 && Math.max(...shifts) > 340)
})

t.test('days are counted as the calendar does', async (t) => {
  t.equal(dayNumber({ year: 1970, month: 1, day: 1 }), 0)
  for (let number = -700_000; number < 800_000; number += 997) t.equal(dayNumber(dayOf(dateOfDayNumber(number))!), number)
  for (const [text, ms] of [['2000-02-29', Date.UTC(2000, 1, 29)], ['1899-12-31', Date.UTC(1899, 11, 31)]] as const) t.equal(dayNumber(dayOf(text)!), ms / 86_400_000)
  t.equal(ageOn({ year: 2000, month: 2, day: 29 }, { year: 2018, month: 2, day: 28 }), 17)
})

t.test('the example mappings of the documents are read', async (t) => {
  for (const name of ['patients', 'conditions', 'flat-table']) t.ok(readMapping(parse(readFileSync(new URL(`../../docs/examples/${name}.yaml`, import.meta.url), 'utf8'))).columns.length > 5)
})

const synthea = corpusPath('fhir/synthea')

t.test('of every published bundle no name, number, address, id or full date is left', { skip: synthea === undefined ? CORPUS_ABSENT : false }, async (t) => {
  for (const name of ['patients', 'conditions']) {
    const deidentifier = createDeidentifier(readMapping(parse(readFileSync(new URL(`../../docs/examples/${name}.yaml`, import.meta.url), 'utf8'))), { asOf: { year: 2020, month: 1, day: 1 } })
    const secrets = new Set<string>()
    const cells = new Set<string>()
    for (const file of readdirSync(synthea!)) {
      const bytes = readFileSync(join(synthea!, file))
      for (const row of deidentifier.addBundle(bytes)) for (const cell of row) cells.add(cell)
      for (const resource of readBundle(bytes).map((entry) => JSON.parse(new TextDecoder().decode(entry.bytes)) as object)) {
        for (const path of ['id', 'identifier.value', 'telecom.value', 'name.family', 'name.given', 'address.line', 'address.city', 'address.postalCode', 'birthDate', 'onsetDateTime', 'period.start']) for (const value of valuesAt(resource, path)) secrets.add(String(value))
      }
    }
    t.ok(secrets.size > 500, `${secrets.size} secrets`)
    t.strictSame([...cells].filter((cell) => secrets.has(cell) && !/^\d{1,4}$/.test(cell)), [])
    t.strictSame([...cells].filter((cell) => /\d{4}-\d{2}|\d{5}-?\d{4}$|[0-9a-f]{8}-/.test(cell) && !cell.includes('|') && !/^(?:\d+|[0-9a-f]{16})$/.test(cell)), [], 'beside the random word for a person')
    t.match(deidentifier.report(), { persons: 19, sources: 21, orphans: 0, found: { ssn: 19, record: 19, licence: 18 }, rows: name === 'patients' ? 19 : 88 })
  }
})
