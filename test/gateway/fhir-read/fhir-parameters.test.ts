// Search parameters from their definitions: values, modifiers, refusals, subsets and links.
import { readJson } from '@medplum/definitions'
import t from 'tap'
import { parseFhirJson } from '../../../gateway/fhir/json.ts'
import { PageRequest } from '../../../gateway/fhir/search/bundle.ts'
import { parseCriteria } from '../../../gateway/fhir/search/criteria.ts'
import { keepMatches } from '../../../gateway/fhir/search/filter.ts'
import { parametersOf } from '../../../gateway/fhir/search/parameters.ts'
import { parseQuery } from '../../../gateway/fhir/search/query.ts'
import { subsetter } from '../../../gateway/fhir/search/subset.ts'
import { readSearchParameters } from '../../../interop/fhir/search-parameters.ts'

const US_CORE = 'http://hl7.org/fhir/us/core/StructureDefinition'
const known = await parametersOf('Observation')
const parse = (text, type = 'Observation', isLenient = false) =>
  parseQuery(type, new URLSearchParams(text), known.of(type), isLenient)
const reading = {
  caller: { grant: { profile: { id: 'lab' } } },
  context: {
    config: { fhir: { url: 'http://localhost' } },
    secret: () => new Uint8Array(32),
    service: () => ({}),
  },
  issues: [],
  requireInReach() {},
  link: async () => {},
  follow: async () => {},
  linksOf: () => new Map(),
}

/** The searches are separated by white space. */
async function check(t, type, json, hits, misses) {
  for (const [count, texts] of [misses, hits].entries())
    for (const text of texts.split(/\s+/))
      t.equal(
        (await keepMatches(reading, [{ type, json }], parse(text, type), known)).length,
        count,
        text,
      )
}

t.test('every parameter of a supported type is read, but for those documented', async (t) => {
  const all = readSearchParameters()
  const left = ['', '-uscore']
    .flatMap((end) => readJson(`fhir/r4/search-parameters${end}.json`).entry)
    .map(({ resource }) => resource)
    .filter(({ type }) => !['composite', 'special'].includes(type))
    .filter(({ base, code }) => base.some((type) => !all.get(type)?.has(code)))
  t.same([...new Set(left.map(({ code }) => code))].sort(), [
    '_content',
    '_query',
    '_text',
    'composition',
    'message',
    'phonetic',
  ])
})

t.test('strings, tokens and extensions', async (t) => {
  const coding = { system: 'urn:race', code: '2028-9', display: 'Asian' }
  const patient = {
    meta: { profile: ['urn:profile|6.1'], tag: [{ code: 't' }] },
    extension: [
      { url: `${US_CORE}/us-core-race`, extension: [{ url: 'ombCategory', valueCoding: coding }] },
      {
        url: `${US_CORE}/us-core-genderIdentity`,
        valueCodeableConcept: { coding: [{ code: 'X' }] },
      },
    ],
    active: false,
    name: [{ use: 'official', family: 'Weiß-Sørli', given: ['Zoë', 'Ann'] }],
    telecom: [{ system: 'phone', value: '555' }],
    address: [{ line: ['1, Rue Haute'], city: 'Liège' }],
    managingOrganization: { identifier: { system: 'urn:org', value: '7' } },
    generalPractitioner: [{ extension: [{ url: 'urn:absent' }] }],
  }
  await check(
    t,
    'Patient',
    patient,
    `name=zoe name=ANN family=weiss-sor name=zoe+weiss given:exact=Zoe\u0308 name:contains=orli
     address=1\\,+rue address-city=x,liege race=2028-9 race=urn:race|2028-9 race:text=asi phone=555
     gender-identity=X active=false active:missing=false deceased=false gender:not=male _tag=t
     general-practitioner:missing=true organization:identifier=urn:org|7 _profile=urn:profile
     _profile:below=urn:pro`,
    `name=oe name=official given:exact=Zoe given:exact=zoë given=zoe&given=x address=1\\,x email=555
     race=urn:other|2028-9 ethnicity=2028-9 active=true deceased=true race:not=x,2028-9
     name:missing=true organization:identifier=8 _profile=urn:pro _profile=urn:profile|5`,
  )
  await check(
    t,
    'Patient',
    { deceasedDateTime: '2001-02-03' },
    'deceased=true death-date=ap2001-06',
    'deceased=false death-date=ap1960',
  )
  const url = 'http://hl7.org/fhir/StructureDefinition/condition-assertedDate'
  const extension = [
    { url, valueDateTime: '2020' },
    { url: 'urn:x', valueDateTime: '2021' },
  ]
  await check(t, 'Condition', { extension }, 'asserted-date=2020', 'asserted-date=2021')
  const sourceId = 'https://profiles.ihe.net/ITI/MHD/StructureDefinition/ihe-sourceId'
  const list = { extension: [{ url: sourceId, valueIdentifier: { value: '1.2' } }] }
  await check(t, 'List', list, 'sourceId=1.2', 'designationType=1.2')
})

t.test('references and canonical URLs', async (t) => {
  await check(
    t,
    'Encounter',
    { participant: [{ individual: { reference: 'RelatedPerson/1' } }] },
    'participant=1 participant=http://localhost/fhir/RelatedPerson/1 practitioner:missing=true',
    'participant:Practitioner=1 practitioner=1',
  )
  await check(
    t,
    'QuestionnaireResponse',
    { questionnaire: 'urn:q|2' },
    'questionnaire=urn:q questionnaire=urn:q|2',
    'questionnaire=urn:q|1',
  )
})

t.test('numbers and quantities', async (t) => {
  const quantity = (text, ...lists) =>
    check(
      t,
      'Observation',
      parseFhirJson(Buffer.from(`{"valueQuantity":{${text}}}`)),
      ...lists.map((list) => list.replaceAll(/\S+/g, 'value-quantity=$&')),
    )
  await quantity(
    '"value":5.350,"system":"urn:u","code":"mg","unit":"milligram"',
    '5 5.4 5.35 535e-2 0.535e+1 gt5 ge5.35 le5.35 ne5.3 ap5 sa5 eb6 5|urn:u|mg 5||mg 5||milligram',
    '5.3 5.40 gt5.35 lt5.35 ne5 ap4 5|urn:v|mg 5||g 5|urn:u|milligram',
  )
  await quantity('"value":5,"comparator":"<"', 'lt5 lt1 eb5', '5 ge5')
  await quantity('"value":-0.5', '-0.5 lt0', '0.5 lt-1')
  await quantity('"value":0', '0 ge0', 'gt0')
  const onsetRange = { low: { value: 20, code: 'a' }, high: { value: 30, code: 'a' } }
  await check(t, 'Condition', { onsetRange }, 'onset-age=gt25||a', 'onset-age=25 onset-age=sa25')
  await check(
    t,
    'RiskAssessment',
    { prediction: [{ probabilityDecimal: 0 }] },
    'probability=lt0.1',
    'probability=gt0.1',
  )
})

t.test('lenient handling drops what is unknown, and nothing else', async (t) => {
  const refusal = (code) => ({ status: 400, ...(code && { details: { issues: [{ code }] } }) })
  for (const text of [
    'colour=red',
    'encounter.colour=red',
    'code.text=x',
    '_has:Nothing:x:y=1',
    '_has:Condition:encounter:code=1',
    '_revinclude=Condition:encounter',
    '_sort=colour',
  ]) {
    t.throws(() => parse(text), refusal('not-supported'), text)
    const { ignored, filters } = parse(`${text}&status=final`, 'Observation', true)
    t.same([ignored, filters.length], [[text.split('=')], 1])
  }
  for (const [text, code, type] of [
    ['code:below=x', 'not-supported'],
    ['date:not=2020', 'not-supported'],
    ['encounter.status:exact=x', 'not-supported'],
    ['_has:Encounter:practitioner:status=x', 'not-supported', 'Practitioner'],
    ['encounter.part-of.part-of.part-of.status=x', 'too-costly'],
    [`${'_has:Observation:has-member:'.repeat(4)}code=x`, 'too-costly'],
    ['focus.subject.subject._id=x', 'too-costly'],
    ['code:missing=maybe'],
    ['value-quantity=5|mg'],
    ['value-quantity=xx5'],
    ['patient=&code=x'],
    ['_summary=text&_include=*'],
  ])
    t.throws(() => parse(text, type, true), refusal(code), text)
  t.equal(parse('encounter.part-of.part-of.status=x').joins.length, 1)
  for (const text of ['encounter.status=x', '_include:iterate=*'])
    await t.rejects(parseCriteria('criteria', `Observation?${text}`), { message: /may not have/ })
})

t.test('_summary keeps what R4 marks, at every depth', async (t) => {
  const least = { resourceType: 'DocumentReference', id: 'a', status: 'current' }
  const attachment = { contentType: 'text/plain' }
  const content = [{ attachment: { ...attachment, data: 'QQ==' } }]
  const text = { div: 'x' }
  const custodian = { display: 'y' }
  const description = 'z'
  const whole = { ...least, text, custodian, description, content }
  for (const [mode, kept] of Object.entries({
    true: { description, content: [{ attachment }] },
    text: { text, content },
    data: { custodian, description, content },
  })) {
    const { meta, ...rest } = (await subsetter(mode))(whole)
    t.strictSame([rest, meta.tag[0].code], [{ ...least, ...kept }, 'SUBSETTED'], mode)
  }
  t.equal((await subsetter('false'))(whole), whole)
})

t.test('a next link keeps its page size, and takes what clients add', async (t) => {
  const request = (text) => new PageRequest(reading, 'Observation', new URLSearchParams(text))
  const { search } = new URL(
    request('code=a|b&_count=2').bundle('searchset', [], 9, [1]).link[1].url,
  )
  t.match(search, '_count=2')
  const { params, after } = request(`${search}&_offset=2&_total=accurate&code=a%7Cb&_count=5`)
  t.same([params.toString(), after], ['code=a%7Cb&_count=5', [1]])
  t.throws(() => request(`${search}&code=c`), { status: 400 })
})
