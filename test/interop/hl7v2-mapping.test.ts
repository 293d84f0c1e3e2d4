// Goal: HL7 v2 messages become the right FHIR resources, with lasting ids and the right labels.
import t from 'tap'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { planOf } from '../helpers/inputs/fhir-files.ts'
import {
  convert,
  EDGE_CASES,
  message,
  msh,
  obr,
  obx,
  PID,
  segment,
} from '../helpers/inputs/hl7v2.ts'

const decoded = ({ content }) => Buffer.from(content[0].attachment.data, 'base64').toString()
const levels = async (text) =>
  [...(await planOf(text)).summaries()].map(({ confidentiality }) => confidentiality).join('')

t.test('a number that is sent as text keeps its unit', async (t) => {
  const valueOf = (type, value, sent = 'mg/L') =>
    convert(message('ORU^R01', obr(), obx(type, value, { 6: sent }))).one('Observation')
  const unit = { unit: 'mg/L', system: 'http://unitsofmeasure.org', code: 'mg/L' }
  t.same(valueOf('', '28').valueQuantity, { value: 28, ...unit })
  t.same(valueOf('ST', '<0.5').valueQuantity, { value: 0.5, comparator: '<', ...unit })
  t.equal(valueOf('ST', '3-5', '/HPF').valueString, '3-5 /HPF')
  t.equal(valueOf('ST', 'Haemolysed').valueString, 'Haemolysed')
  t.equal(valueOf('ST', '007', '').valueString, '007')
})

t.test('each value type keeps its meaning and its digits', async (t) => {
  const { all, one, text, warnings } = convert(EDGE_CASES.values)
  t.match(text, '"valueQuantity":{"value":5.10,"unit":"mmol/L"')
  t.match(text, '"low":{"value":3.90,')
  t.match(all('Observation'), [
    {
      effectiveDateTime: '2024-03-01T08:15:00+01:00',
      interpretation: [{ coding: [{ code: 'H' }] }],
      note: [{ text: 'One\nTwo' }],
    },
    {
      valueQuantity: { value: 0.5, comparator: '<' },
      referenceRange: [{ text: '<5', high: undefined }],
    },
    { valueRatio: { numerator: { value: 1 }, denominator: { value: 128 } } },
    { valueRange: { low: { value: 10 }, high: { value: 20 } } },
    { valueString: '2+' },
    { valueString: '1,5' },
    {
      component: [{ valueCodeableConcept: { text: 'A' } }, { valueCodeableConcept: { text: 'B' } }],
    },
    { valueString: 'first & line\nsecond\nthird A' },
    { valueDateTime: /^2024-02$/ },
    { status: 'cancelled', dataAbsentReason: Object },
  ])
  t.match(one('DiagnosticReport'), {
    status: 'final',
    conclusion: 'Fasting',
    result: { length: 10 },
  })
  t.equal(decoded(one('DocumentReference')), '%PDF-1')
  t.equal(decoded(all('DocumentReference').at(-1)), EDGE_CASES.values)
  t.match(warnings, [/kept as text/])
})

t.test('vaccines are given, refused or deleted', async (t) => {
  t.match(convert(EDGE_CASES.vaccines).all('Immunization'), [
    {
      status: 'completed',
      lotNumber: 'L1',
      site: { coding: [{ code: 'LD' }] },
      primarySource: true,
    },
    { status: 'not-done', statusReason: { coding: [{ code: 'PATOBJ' }] }, doseQuantity: undefined },
    { status: 'entered-in-error' },
  ])
})

t.test(
  'a document keeps its id until it is cancelled, and a notice does not hide it',
  async (t) => {
    const txa = segment('TXA', { 2: 'DS', 12: 'D1', 17: 'AU' })
    const document = convert(
      message('MDM^T02', txa, obx('TX', 'a'), obx('TX', ''), obx('TX', ' b')),
    ).one('DocumentReference')
    t.same([decoded(document), document.docStatus], ['a\n\n b', 'final'])
    t.not(convert(EDGE_CASES.notice).one('DocumentReference').id, document.id)
    t.match(convert(message('MDM^T11', txa)).one('DocumentReference'), {
      id: document.id,
      status: 'entered-in-error',
    })
  },
)

t.test('ids last across updates, and differ between senders and patients', async (t) => {
  const ids = (text) => convert(text).resources.map(({ id }) => id)
  const first = message('ORU^R01', obr(), obx('NM', '5'))
  const corrected = message('ORU^R01', obr('C'), obx('NM', '6', { 11: 'C' }))
  t.same(ids(corrected).slice(0, 3), ids(first).slice(0, 3))
  t.not(ids(corrected)[3], ids(first)[3], 'each original is kept')
  for (const other of [first.replace('B-100', 'B-200'), first.replace('EHR', 'LAB')]) {
    t.equal(new Set([...ids(first), ...ids(other)]).size, 8)
  }
  const visit = (event, more) =>
    message(`ADT^${event}`, segment('PV1', { 2: 'I', 19: 'V1', ...more }))
  const plan = await planOf(`${visit('A01', {})}\r${visit('A03', { 44: '20240228' })}`)
  const versions = plan.allResources().filter(({ resourceType }) => resourceType === 'Encounter')
  t.same(
    versions.map(({ bytes }) => JSON.parse(Buffer.from(bytes).toString()).status),
    ['finished', 'in-progress'],
  )
  t.equal(versions[0].name, versions[1].name)
})

t.test('a merge joins two patients, and the move of a visit does not', async (t) => {
  const change = (event) =>
    message(`ADT^${event}`, 'MRG|B-100^^^Birchfield&2.16.840.1.113883.19.5&ISO').replace(
      'B-100',
      'B-7',
    )
  const old = { system: 'urn:oid:2.16.840.1.113883.19.5', value: 'B-100' }
  t.match(convert(change('A47')).one('Patient'), {
    identifier: [{ value: 'B-7' }, { use: 'old', ...old }],
    link: [{ type: 'replaces', other: { identifier: old } }],
  })
  t.equal((await planOf(message('ADT^A04'), change('A40'))).patients.length, 1)
  t.equal((await planOf(message('ADT^A04'), change('A45'))).patients.length, 2)
})

t.test('no patient gets the data of another in the same message', async (t) => {
  const text = message(
    'ORU^R01',
    obr(),
    obx('NM', '5'),
    'PID|2||B-200||Torvik^Emil',
    obr(),
    obx('NM', '7'),
  )
  const parts = convertMessage(Buffer.from(text)).conversions.map(({ bundle }) => {
    const resources = JSON.parse(Buffer.from(bundle).toString()).entry.map(
      ({ resource }) => resource,
    )
    return [resources[1].valueQuantity.value, decoded(resources.at(-1)).match(/Aldous|Torvik/g)]
  })
  t.same(parts, [
    [5, ['Aldous']],
    [7, ['Torvik']],
  ])
})

t.test('assumptions and omissions are reported, without values', async (t) => {
  const text = [
    msh('ORU^R01', '202403011200'),
    PID.replace('0402', '0231'),
    obr(),
    'ZPI|Aldous',
    'ZPI|2',
  ].join('\r')
  const { one, warnings, unmapped } = convert(text)
  t.equal(one('DiagnosticReport').effectiveDateTime, '2024-03-01T08:15:00Z')
  t.match(warnings, [/read as UTC/, /^PID-7 is not a valid date/])
  t.same(unmapped, ['ZPI (2)'])
})

t.test('the original is as closed as its content, and no more', async (t) => {
  t.equal(await levels(message('ORU^R01', obr(), obx('NM', '5'))), 'NNNN')
  t.equal(await levels(message('ADT^A08', 'DG1|1||86406008^^SCT')), 'NVV')
  for (const hidden of [
    'NTE|1||HIV positive',
    'NTE|1||\\X48\\IV',
    'RXE||86406008^^SCT',
    'DG1|1|I10|B20',
  ]) {
    t.equal(await levels(message('ORM^O01', hidden)), 'NV', hidden)
  }
  t.equal(await levels(message('ORM^O01', 'NTE|1||PID suspected')), 'NR')
  t.equal(await levels(message('VXU^V04', 'RXA|0|1|20240101||62^HPV, quadrivalent^CVX')), 'NNN')
})

t.test('confidentiality flags close what they cover', async (t) => {
  const txa = (code) => message('MDM^T02', segment('TXA', { 18: code }), obx('TX', 'Well'))
  t.same(await Promise.all(['U', 'R', 'V', 'local'].map((code) => levels(txa(code)))), [
    'NNN',
    'NRR',
    'NVV',
    'NRR',
  ])
  t.equal(await levels(message('ADT^A08', segment('PD1', { 12: 'Y' }))), 'RR')
  t.equal(await levels(message('ADT^A08', 'ARV|1|A|ALL')), 'RR')
  t.equal(await levels(message('ADT^A08', segment('DG1', { 3: 'a', 18: 'Y' }), 'DG1|2||b')), 'NRNR')
})
