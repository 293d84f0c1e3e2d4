// Goal: a sender's settings are checked, reach only that sender, and change how its input is read.
import * as fc from 'fast-check'
import t from 'tap'
import { parseCustodianConfig } from '../../custodian-api/config/config.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { senderOf } from '../../interop/senders.ts'
import { offsetIn } from '../../interop/time-zone.ts'
import { ccda, convert as convertDocument, result, section } from '../helpers/inputs/ccda.ts'
import { planOf } from '../helpers/inputs/fhir-files.ts'
import { convert, message, obr, obx } from '../helpers/inputs/hl7v2.ts'

const BASE = 'version: 1\nmember: 1\ngenesis: g\nrpc: http://localhost\noperator: o\ndataDir: d'
const parse = (list) =>
  parseCustodianConfig(`${BASE}\nsenders: [${list}]`, 'custodian.yaml').senders
const GLUCOSE = '{code: GLU, to: {system: "http://loinc.org", code: 2345-7}}'

t.test('a wrong setting is refused with its key and rule', async (t) => {
  for (const [list, key, rule] of [
    ['{timeZone: EST}', '0.timeZone', /IANA/],
    ['{timeZone: Europe/Atlantis}', '0.timeZone', /IANA/],
    ['{timezone: UTC}', '0.timezone', /unknown key/],
    ['{processingIds: [X]}', '0.processingIds.0', /one of P, T/],
    ['{facility: A}, {facility: a, application: B}', '1', /never applies/],
    ['{facility: A^1.2}', '0.facility', /one component/],
    [`{codes: [${GLUCOSE}, ${GLUCOSE}]}`, '0.codes.1', /repeats/],
    ['{codes: [{code: A, to: {system: LN, code: B}}]}', '0.codes.0.to.system', /URI/],
  ])
    t.throws(
      () => parse(list),
      { code: 'CONFIG_INVALID', details: { key: `senders.${key}`, rule } },
      list,
    )
})

t.test('the first entry that matches in full applies', async (t) => {
  const senders = parse('{name: desk, application: ADT, client: a}, {facility: 1.2.3}')
  const origins = [
    { application: 'adt', client: 'a' },
    { application: 'ADT', facility: 'Elm', client: 'b' },
    { facility: ['Elm', '1.2.3'] },
  ]
  t.same(
    origins.map((origin) => senderOf(senders, origin).name),
    ['desk', 'ADT at Elm', '1.2.3'],
  )
})

t.test('only production messages are taken by default', async (t) => {
  const send = (id, ...rest) =>
    convertMessage(Buffer.from(message('ADT^A08').replace('|P|', `|${id}|`)), ...rest)
      .conversions[0].warnings
  const refused = { code: 'HL7_PROCESSING_ID' }
  for (const id of ['T', 'd', 'T^A', 'TEST']) t.throws(() => send(id), refused)
  t.same(send('p^T'), [])
  t.match(send(''), [/read as P/])
  t.match(send('T', [], { isCheck: true }), [/MSH-11 is T/])
  t.same(send('T', parse('{application: EHR, processingIds: [T]}')), [])
  t.throws(() => send('T', parse('{application: LAB, processingIds: [T]}')), refused)
  t.throws(() => send('', parse('{processingIds: [T]}')), refused)
})

t.test('a time takes the offset that its zone had at that time', async (t) => {
  const senders = parse('{timeZone: America/Chicago}')
  for (const [time, offset] of [
    ['202403100159', '-06:00'],
    ['202403100230', '-06:00'],
    ['202403100300', '-05:00'],
    ['202411030130', '-05:00'],
    ['202411030200', '-06:00'],
    ['202407011200+0900', '+09:00'],
  ]) {
    const sent = message('ORU^R01', obr(), obx('NM', '1', { 14: time }))
    const written = ccda(section('30954-2', [result('', `<effectiveTime value="${time}"/>`)]))
    const found = [
      convert(sent, senders).one('Observation'),
      convertDocument(written, senders).of('Observation')[0],
    ]
    t.same(
      found.map((each) => each.effectiveDateTime.slice(19)),
      [offset, offset],
      time,
    )
  }
  const zones = fc.constantFrom(
    'Australia/Lord_Howe',
    'Europe/London',
    'Asia/Kathmandu',
    'Pacific/Apia',
  )
  const roundTrip = fc.property(zones, fc.integer({ min: 0, max: 500_000 }), (timeZone, hours) => {
    const clock = (time) => new Date(time).toLocaleString('sv', { timeZone }).replace(' ', 'T')
    const local = clock(hours * 3_600_000)
    return clock(local + offsetIn(timeZone, local)) === local
  })
  await fc.assert(roundTrip, { seed: 4, numRuns: 300 })
})

t.test('a local code or unit stays, beside the standard one', async (t) => {
  const senders = parse(`{codes: [${GLUCOSE}], units: {MG%: mg/dL}}`)
  const sent = (code) =>
    convert(
      message('ORU^R01', obr(), obx('NM', '90', { 3: code, 6: 'MG%', 7: '70-99' })),
      senders,
    ).one('Observation')
  const entry = result('<value xsi:type="PQ" value="90" unit="MG%"/>').replace(
    /code="718-7" [^/]*/,
    'code="GLU" codeSystem="1.2.3.4"',
  )
  for (const { code, valueQuantity } of [
    sent('GLU^Sugar^L'),
    convertDocument(ccda(section('30954-2', [entry])), senders).of('Observation')[0],
  ]) {
    t.match(code.coding, [{ code: 'GLU' }, { system: 'http://loinc.org', code: '2345-7' }])
    t.match(valueQuantity, { value: 90, unit: 'MG%', code: 'mg/dL' })
  }
  t.equal(sent('GLU').referenceRange[0].high.code, 'mg/dL')
  t.equal(sent('GLU^^SCT').code.coding.length, 1)
})

t.test('labels see a mapped code, also in a message that is only kept', async (t) => {
  const senders = parse(
    '{codes: [{code: X9, to: {system: "http://snomed.info/sct", code: "86406008"}}]}',
  )
  const levels = async (type, settings) => {
    const plan = await planOf(convert(message(type, 'DG1|1||X9'), settings).text)
    return [...plan.summaries()].map(({ confidentiality }) => confidentiality).join('')
  }
  t.notMatch(await levels('ADT^A08', []), /V/)
  t.equal(await levels('ADT^A08', senders), 'NVV')
  t.equal(await levels('DFT^P03', senders), 'NV')
})
