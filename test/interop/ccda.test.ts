// The C-CDA converter on small documents: XML forms, limits, meaning, labels and ids.
import * as fc from 'fast-check'
import t from 'tap'
import { convertCcda, looksLikeCcda } from '../../interop/ccda/convert.ts'
import { CCDA_ERRORS } from '../../interop/ccda/errors.ts'
import { CCDA_LIMITS } from '../../interop/ccda/limits.ts'
import { isUcum } from '../../clinical/units/ucum-syntax.ts'
import { warningText } from '../../interop/fhir/import/warnings.ts'
import { loadValidator } from '../../interop/validation/validate.ts'
import {
  ccda,
  convert,
  EDGE_CASES,
  problem,
  result,
  section,
  SNOMED,
  template,
} from '../helpers/inputs/ccda.ts'
import { fileOf, planOf, readAll } from '../helpers/inputs/fhir-files.ts'

const ASTHMA = '195967001'
const HIV = '86406008'
const problems = (...entries) => section('11450-4', entries)
const PLAIN = ccda(problems(problem(ASTHMA)))
const declared = (encoding) => `<?xml version="1.0" encoding="${encoding}"?>${PLAIN}`
const utf16 = (text) => Buffer.from(text, 'utf16le')
const resultOf = (...args) => convert(ccda(section('30954-2', [result(...args)])))
const levels = async (document) =>
  [...(await planOf(document)).summaries()].map((each) => each.resourceType + each.confidentiality)

t.test('every way to write the XML gives the same resources', async (t) => {
  const forms = {
    'UTF-8 with a mark': `\uFEFF${declared('UTF-8')}`,
    'UTF-16LE': utf16(`\uFEFF${declared('UTF-16')}`),
    'UTF-16BE': utf16(`\uFEFF${declared('UTF-16')}`).swap16(),
    'UTF-16 without a mark': utf16(PLAIN),
    'UTF-8 that claims to be UTF-16': declared('utf-16'),
    'Latin-1': Buffer.from(declared('ISO-8859-1'), 'latin1'),
    'a blank first line': `\r\n${declared('UTF-8')}`,
    stylesheet: `<?xml-stylesheet href="CDA.xsl"?><!-- <Bundle> -->\n${PLAIN}`,
    'a DOCTYPE without entities': `<!DOCTYPE ClinicalDocument>${PLAIN}`,
    prefixes: PLAIN.replace(/<(\/?)/g, '<$1v3:')
      .replace('xmlns=', 'xmlns:v3=')
      .replaceAll('xsi:type="', 'i:type="v3:')
      .replace('xmlns:xsi', 'xmlns:i'),
    'CDATA and references': PLAIN.replace('Zoë', '<![CDATA[Zo]]>&#xEB;'),
  }
  const expected = convert(PLAIN).resources.slice(0, -1)
  t.same(expected[0].name[0].given, ['Zoë'])
  for (const [name, form] of Object.entries(forms)) {
    const resources = (await readAll(fileOf(form, 'a.xml', 7))).resources.map(({ json }) => json)
    const { data } = resources.pop().content[0].attachment
    t.strictSame(resources, expected, name)
    t.equal(data, Buffer.from(form).toString('base64'), 'with the original bytes')
  }
})

t.test('other XML is refused by name', async (t) => {
  const fhir = '<Bundle xmlns="http://hl7.org/fhir"><!-- <ClinicalDocument> --></Bundle>'
  await t.rejects(readAll(fileOf(fhir)), { code: 'FHIR_NOT_JSON', message: /is FHIR XML/ })
  await t.rejects(readAll(fileOf('<section/>')), { code: 'FHIR_NOT_JSON', message: /XML or HTML/ })
  t.notOk(looksLikeCcda(Buffer.from('{"a":"<ClinicalDocument>"}')))
})

t.test('bad documents get an error that names the cause and quotes nothing', async (t) => {
  const target = /<recordTarget>[^]*<\/recordTarget>/
  const quoting = `<observation><code><originalText><reference value="#n"/></originalText></code></observation>`
  const cases = [
    [`<!DOCTYPE ClinicalDocument [<!ENTITY a "b">]>${PLAIN}`, 'CCDA_ENTITIES', /entities/],
    [PLAIN.slice(0, -30), 'CCDA_MALFORMED', /XML: unclosed tag$/],
    [PLAIN.replace('Zoë', '&Zoe;'), 'CCDA_MALFORMED', /XML: undefined entity$/],
    [Buffer.from(PLAIN, 'latin1'), 'CCDA_MALFORMED', /iconv/],
    [PLAIN.replace('urn:hl7-org:v3', 'urn:other'), 'CCDA_MALFORMED', /namespace/],
    [PLAIN.replace(target, ''), 'CCDA_NOT_ONE_PATIENT', /0 patients/],
    [PLAIN.replace(target, '$&$&'), 'CCDA_NOT_ONE_PATIENT', /2 patients/],
    [ccda('<a>'.repeat(200) + '</a>'.repeat(200)), 'CCDA_TOO_LARGE', /depthMax/],
    [Buffer.alloc(CCDA_LIMITS.documentBytesMax + 1), 'CCDA_TOO_LARGE', /documentBytesMax/],
    [
      ccda(section('8716-3', Array(80).fill(quoting), `<text ID="n">${'a'.repeat(5e5)}</text>`)),
      'CCDA_TOO_LARGE',
      /textLengthMax/,
    ],
  ]
  for (const [source, code, message] of cases) t.throws(() => convert(source), { code, message })
})

t.test('a damaged document gives valid FHIR or a typed error', async (t) => {
  const validator = await loadValidator()
  const check = (bytes) => {
    let bundle
    try {
      bundle = JSON.parse(Buffer.from(convertCcda(bytes).bundle).toString())
    } catch (error) {
      if (Object.hasOwn(CCDA_ERRORS, error.code)) return 'refused'
      throw error
    }
    const errors = validator.validate(bundle).filter(({ severity }) => severity === 'error')
    if (errors.length > 0) throw new Error(JSON.stringify(errors))
    return 'converted'
  }
  const seen = new Set()
  const bytes = Buffer.from(EDGE_CASES)
  const splice = fc.tuple(fc.nat(bytes.length), fc.nat(40), fc.uint8Array({ maxLength: 3 }))
  await fc.assert(
    fc.property(splice, ([at, length, added]) => {
      seen.add(check(Buffer.concat([bytes.subarray(0, at), added, bytes.subarray(at + length)])))
    }),
    { seed: 26, numRuns: 150 },
  )
  // Damage that leaves the XML well-formed reaches the mapping.
  const values = [
    '',
    ' ',
    '0',
    '-1',
    '1e999',
    'true',
    'constructor',
    '20200230',
    'a  b',
    'nullified',
  ]
  const edits = fc.array(fc.tuple(fc.nat(40), fc.constantFrom(...values)), {
    minLength: 1,
    maxLength: 6,
  })
  await fc.assert(
    fc.property(edits, (list) => {
      const changes = new Map(list)
      const counter = { at: 0 }
      const text = EDGE_CASES.replace(/(?<!xmlns\S*)="[^"]*"/g, (old) => {
        const value = changes.get(counter.at++ % 41)
        return value === undefined ? old : `="${value}"`
      })
      seen.add(check(Buffer.from(text)))
    }),
    { seed: 26, numRuns: 60 },
  )
  t.same([...seen].sort(), ['converted', 'refused'])
})

t.test('times keep their precision and zone', async (t) => {
  const timeOf = (value) =>
    resultOf('', `<effectiveTime value="${value}"/>`).of('Observation')[0].effectiveDateTime
  const cases = {
    1998: '1998',
    199811: '1998-11',
    '20200229+0100': '2020-02-29',
    '2020022923+0530': '2020-02-29T23:00:00+05:30',
    '20200229231559.123-0800': '2020-02-29T23:15:59.123-08:00',
    202002292315: '2020-02-29T23:15:00-05:00',
    20210229: undefined,
    200130212: undefined,
    '202002292315+9900': undefined,
  }
  for (const [value, expected] of Object.entries(cases)) t.equal(timeOf(value), expected, value)
  const entry = result('', '<effectiveTime value="202002292315"/>')
  const zoneless = convert(ccda(section('30954-2', [entry]), { time: '20200304' }))
  t.equal(zoneless.of('Observation')[0].effectiveDateTime, '2020-02-29')
  t.match(zoneless.warnings, [/only its date is kept \(1\)/])
})

t.test('decimals keep their digits, and only UCUM is called UCUM', async (t) => {
  const cases = {
    '13.50': '13.50',
    '.5': '0.5',
    '+007': '7',
    '9007199254740993': '9007199254740993',
  }
  for (const [written, json] of Object.entries(cases)) {
    const { text } = resultOf(`<value xsi:type="PQ" value="${written}" unit="g/dL"/>`)
    t.match(text, `"valueQuantity":{"value":${json},"unit":"g/dL","system"`)
  }
  const valueOf = (attributes) =>
    resultOf(`<value xsi:type="PQ" ${attributes}/>`).of('Observation')[0]
  t.same(valueOf('value="5" unit="mcg"').valueQuantity, { value: 5, unit: 'mcg' })
  t.match(valueOf('value="5" unit="lbs"').valueQuantity, { unit: 'lbs', code: '[lb_av]' })
  t.equal(valueOf('value="1,5" unit="g"').valueString, '1,5 g')
  t.equal(valueOf('nullFlavor="MSK"').dataAbsentReason.coding[0].code, 'masked')
  t.same(['10*3/uL', 'mm[Hg]', '/min', 'mL/min/{1.73_m2}', 'mg/(kg.d)'].filter(isUcum).length, 5)
  t.same(['mmHg', 'IU/L', 'mEq/L', 'lbs', 'mg/', 'x10E3/uL'].filter(isUcum), [])
})

t.test('a denial, a plan or a relative never reads as a fact about the patient', async (t) => {
  const { of, unmapped } = convert(EDGE_CASES)
  const status = (each) => each.verificationStatus?.coding[0].code
  t.same(
    of('Condition').map((each) => [each.code.coding[0].code, status(each)]),
    [
      ['160245001', undefined],
      [ASTHMA, 'refuted'],
      ['38341003', 'entered-in-error'],
      ['10509002', undefined],
    ],
  )
  t.same(
    of('AllergyIntolerance').map(({ code }) => code.text),
    ['No known drug allergy', 'No known allergy'],
  )
  t.match(of('Procedure'), [{ status: 'not-done' }])
  t.match(of('MedicationRequest'), [{ doNotPerform: true, intent: /^order$/ }])
  t.same(of('Observation')[0].valueCodeableConcept, { text: 'Not found: Anemia' })
  t.equal(of('Encounter')[0].diagnosis[0].condition.reference, `urn:uuid:${of('Condition')[3].id}`)
  t.equal(of('Patient')[0].deceasedDateTime, '2020-03')
  t.same(unmapped, [
    'observation 2.16.840.1.113883.10.20.22.4.4 in section 11450-4 (1)',
    'observation 2.16.840.1.113883.10.20.22.4.7 in section 48765-2 (1)',
    'narrative of section 10164-2 (1)',
  ])
})

t.test('a sensitive narrative closes the original, and no entry beside it', async (t) => {
  const withText = (text) =>
    levels(ccda(section('11450-4', [problem(ASTHMA)], `<text>${text}</text>`)))
  const row = (...cells) => `<table><tr><td>${cells.join('</td><td>')}</td></tr></table>`
  for (const text of ['Treated for bulimia.', row('Depression screen', 'Negative', 'Positive')])
    t.same(await withText(text), ['PatientN', 'ConditionN', 'DocumentReferenceR'])
  t.equal((await withText(row('Depression screen', 'Negative'))).at(-1), 'DocumentReferenceN')
})

t.test('confidentiality codes close their part and the original', async (t) => {
  const closed = section('10190-7', [], `<confidentialityCode code="V"/>${problems(problem('1'))}`)
  t.same(await levels(ccda(problems(problem(ASTHMA)) + closed)), [
    'PatientN',
    'ConditionN',
    'ConditionV',
    'DocumentReferenceV',
  ])
  const open = section('11450-4', [problem(ASTHMA)], '<confidentialityCode code="N"/>')
  const restricted = ['PatientN', 'ConditionR', 'DocumentReferenceR']
  t.same(await levels(ccda(open, { level: 'R' })), restricted, 'a section opens nothing')
  t.same(await levels(ccda(open, { level: 'LOCAL7' })), restricted, 'an unknown code closes')
  t.same(
    await levels(ccda(open + closed, { level: 'V' })),
    ['PatientN', 'ConditionN', 'ConditionV', 'DocumentReferenceV'],
    'a header that repeats the code of a section closes no other',
  )
  const marking = `<entryRelationship><observation><code code="SECCLASSOBS"/><value code="R"/></observation></entryRelationship>`
  t.same(await levels(ccda(problems(problem(ASTHMA, marking)))), restricted, 'an entry marking')
})

t.test('the labeller reads the original', async (t) => {
  t.same(await levels(PLAIN), ['PatientN', 'ConditionN', 'DocumentReferenceN'])
  const [, condition, original] = await levels(ccda(problems(problem(HIV))))
  t.not(condition, 'ConditionN')
  t.equal(original, `DocumentReference${condition.at(-1)}`)
  const told = ccda(section('10164-2', [], '<text>Lives with H<content>IV</content>.</text>'))
  t.same(await levels(told), ['PatientN', original], 'narrative that was not mapped')
  t.same(await levels(utf16(`\uFEFF${told}`)), ['PatientN', original], 'in UTF-16')
})

t.test('a nonXMLBody becomes a second attachment', async (t) => {
  const withBody = (attributes, text) =>
    ccda('', { body: `<nonXMLBody><text ${attributes}>${text}</text></nonXMLBody>` })
  const bodyOf = (document) => convert(document).of('DocumentReference')[0].content[1]?.attachment
  const pdf = withBody('mediaType="application/pdf" representation="B64"', 'JVBE\n Ri0x')
  t.same(bodyOf(pdf), { contentType: 'application/pdf', data: 'JVBERi0x' })
  t.same(await levels(pdf), ['PatientN', 'DocumentReferenceR'], 'unreadable, so closed')
  t.same(bodyOf(withBody('', 'Well')), { contentType: 'text/plain', data: btoa('Well') })
  t.match(convert(withBody('', '<reference value="a.pdf"/>')).unmapped, [/not fetched/])
  t.throws(() => convert(withBody('representation="B64"', '***')), { code: 'CCDA_MALFORMED' })
})

t.test('ids come from content, so reused entry ids collide with nothing', async (t) => {
  const ids = (document) => convert(document).resources.map(({ id }) => id)
  const two = problems(problem(ASTHMA), problem('38341003'))
  t.equal(convert(ccda(two)).text, convert(ccda(two)).text)
  t.equal(new Set([...ids(ccda(two)), ...ids(ccda(two, { mrn: 'B-200' }))]).size, 8)
  t.equal(ids(PLAIN)[1], ids(ccda(two))[1], 'an unchanged entry of a later document is the same')
  const reading = result(`<value xsi:type="CD" code="1" ${SNOMED}/>`, template(2))
  t.equal(convert(ccda(section('30954-2', [reading, reading]))).of('Observation').length, 2)
  const nameless = [PLAIN, ccda(two)].map((each) =>
    each.replace('extension="B-100"', 'nullFlavor="UNK"'),
  )
  t.not(ids(nameless[0])[0], ids(nameless[1])[0], 'patients without an identifier stay apart')
})

t.test('an import names everything that was not mapped, also in a long list', async (t) => {
  const codes = Array.from({ length: 30 }, (_, at) => `${1000 + at}-1`)
  const document = ccda(codes.map((code) => section(code, [], '<text>Well.</text>')).join(''))
  const { warnings } = await readAll(fileOf(document))
  t.same(
    warnings
      .map(warningText)
      .join()
      .match(/\d{4}-1/g),
    codes,
  )
})
