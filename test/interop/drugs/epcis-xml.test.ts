// EPCIS 1.2 and 2.0 XML reads as its JSON-LD twin does.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import * as fc from 'fast-check'
import t from 'tap'
import { hashesOf } from '../../../add-ons/drugs/interop/epcis/aliases.ts'
import { decodeDocument } from '../../../add-ons/drugs/interop/epcis/document.ts'
import { readEpcis } from '../../../add-ons/drugs/interop/epcis/read.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { epcisDocument, lotOrSerial, objectEvent } from '../../helpers/inputs/epcis.ts'
import { xmlDocument, xmlEvent } from '../../helpers/inputs/epcis.ts'

const UNIT = 'urn:epc:id:sgtin:9506000.013435.S1'
const SITE = 'urn:epc:id:sgln:9506000.00001.0'
const PREFIXES = { cbvmda: 'urn:epcglobal:cbv:mda', a: 'https://a.example/' }
const GOODS = `<epcList><epc>\n ${UNIT}\n</epc></epcList>`
const OBSERVED = `${GOODS}<action>OBSERVE</action>`

const facts = (events) => events.map((event) => ({ ...event, source: '' }))
const read = (fields, type?) => readEpcis(xmlDocument(xmlEvent(fields, type)))

function assertTwins(xml, json) {
  const events = read(xml, json.type)
  assert.deepEqual(facts(events), facts(readEpcis(epcisDocument([objectEvent(json)], PREFIXES))))
  assert.deepEqual(readEpcis(events[0].source), events)
  return events[0]
}

t.test('each step has the hash and the facts of its twin', async (t) => {
  const ship = assertTwins(
    `<baseExtension><eventID>urn:uuid:1</eventID></baseExtension>${OBSERVED}
    <bizStep>urn:epcglobal:cbv:bizstep:shipping</bizStep><disposition/>
    <bizTransactionList><bizTransaction type="urn:epcglobal:cbv:btt:po">urn:x:1</bizTransaction>
      <bizTransaction>urn:x:2</bizTransaction></bizTransactionList>
    <extension><sourceList/><destinationList>
      <destination type="urn:epcglobal:cbv:sdt:location">${SITE}</destination>
    </destinationList></extension>
    <a:note xsi:type="string"><![CDATA[<b>]]> &amp; c</a:note>
    <a:dose unit="mg">5</a:dose><a:tagList><a:tag>1</a:tag><a:tag>2</a:tag></a:tagList>`,
    {
      bizStep: 'shipping',
      bizTransactionList: [
        { type: 'po', bizTransaction: 'urn:x:1' },
        { bizTransaction: 'urn:x:2' },
      ],
      destinationList: [{ type: 'location', destination: SITE }],
      'a:note': '<b> & c',
      'a:dose': { unit: 'mg', '#text': '5' },
      'a:tagList': [2, 1],
    },
  )
  t.match(ship, { step: 'ship', to: { location: '9506000000015' } })
  const observe = assertTwins(
    `${OBSERVED}<sensorElementList><sensorElement>
      <sensorReport type="gs1:Temperature" value="4.50" uom="CEL"/>
    </sensorElement></sensorElementList>`,
    { sensorElementList: [{ sensorReport: [{ type: 'Temperature', value: 4.5, uom: 'CEL' }] }] },
  )
  t.match(observe, { step: 'observe', temperatures: [{ min: 45 }] })
  const parentID = 'urn:epc:id:sscc:9506000.0000000001'
  const unpack = assertTwins(
    `<parentID>${parentID}</parentID><childEPCs/><action>DELETE</action>`,
    {
      type: 'AggregationEvent',
      action: 'DELETE',
      parentID,
      epcList: undefined,
    },
  )
  t.equal(unpack.step, 'unpack')
})

const finds = (event, other) => hashesOf(event).some((hash) => hash.join() === other.hash.join())
const readJson = (fields, prefixes?) => readEpcis(epcisDocument([objectEvent(fields)], prefixes))[0]

t.test('twins that the reference hashes differently find each other', async (t) => {
  const sensor = (attributes) =>
    `<sensorElementList><sensorElement><sensorReport ${attributes}/></sensorElement></sensorElementList>`
  const report = (fields) => ({ sensorElementList: [{ sensorReport: [fields] }] })
  const lists = `<bizTransactionList><bizTransaction type="cbv:BTT-po">urn:x:1</bizTransaction>
    </bizTransactionList><sourceList><source type="cbv:SDT-location">${SITE}</source></sourceList>`
  const mixed = {
    bizTransactionList: [{ bizTransaction: 'urn:x:1', type: 'po' }],
    sourceList: [{ type: 'location', source: SITE }],
  }
  const direct = '<us:direct xmlns:us="http://us.example/ns">true</us:direct>'
  for (const [why, xml, json, prefixes] of [
    ['two key orders', lists, mixed],
    ['a boolean', '<a:sealed>false</a:sealed>', { 'a:sealed': false }, PREFIXES],
    ['the end of a namespace', direct, { 'b:direct': 'true' }, { b: 'http://us.example/ns#' }],
    ['all three', lists + direct, { ...mixed, 'b:direct': true }, { b: 'http://us.example/ns/' }],
    [
      "the lot's prefix",
      '<ilmd><m:lotNumber xmlns:m="urn:epcglobal:cbv:mda">L</m:lotNumber></ilmd>',
      { action: 'ADD', ilmd: { 'cbvmda:lotNumber': 'L' } },
    ],
    ...['gs1:', 'https://gs1.org/voc/'].map((start) => [
      `a sensor type with ${start}`,
      sensor(`type="${start}Temperature" value="4" uom="CEL"`),
      report({ type: 'gs1:Temperature', value: 4, uom: 'CEL' }),
    ]),
    [
      'an undeclared cbv:',
      '<bizStep>cbv:BizStep-receiving</bizStep>',
      { bizStep: 'cbv:BizStep-receiving' },
    ],
  ]) {
    const [one] = read(`${GOODS}<action>${json.action ?? 'OBSERVE'}</action>${xml}`)
    const twin = readJson(json, prefixes)
    t.strictSame([one.id === twin.id, finds(one, twin), finds(twin, one)], [false, true, true], why)
  }
  const sealed = (value) => readJson({ 'a:sealed': value }, PREFIXES)
  t.notOk(finds(sealed('false'), sealed(true)), 'another value')
  const order = (o) => readJson({ bizTransactionList: [{ bizTransaction: 'o:2' }] }, { o })
  t.notOk(finds(order('http://a.example/1'), order('http://a.example/1/')), 'another order')
})

t.test('any lot survives the XML', async (t) => {
  const property = fc.property(fc.oneof(lotOrSerial, fc.constant('007')), (lot) => {
    // JSON-LD expands a value that begins with a declared prefix.
    fc.pre(!lot.startsWith('a:'))
    const escaped = lot.replaceAll(/[&<>]/g, (each) => `&#${each.charCodeAt(0)};`)
    const event = assertTwins(
      `${GOODS}<action>ADD</action><bizStep>urn:epcglobal:cbv:bizstep:commissioning</bizStep>
      <extension><ilmd><lotNumber xmlns="urn:epcglobal:cbv:mda">${escaped}</lotNumber>
      <cbvmda:itemExpirationDate>2031-06-30Z</cbvmda:itemExpirationDate></ilmd></extension>`,
      {
        action: 'ADD',
        bizStep: 'commissioning',
        ilmd: { 'cbvmda:lotNumber': lot, 'cbvmda:itemExpirationDate': '2031-06-30Z' },
      },
    )
    assert.partialDeepStrictEqual(event, { step: 'commission', lot, expiry: '2031-06-30' })
  })
  await t.resolves(fc.assert(property, { seed: 44, numRuns: 100 }))
})

t.test('the envelope and the encoding change no event', async (t) => {
  const event = xmlEvent(`${OBSERVED}<b:note xmlns:b="urn:b:">é</b:note>`)
  const plain = xmlDocument(event)
  const latin = Buffer.from(plain.replace('UTF-8', 'ISO-8859-1'), 'latin1')
  const list = `<EventList>${event}</EventList>`
  for (const input of [
    Buffer.from(`\ufeff${plain.replaceAll('\n', '\r\n')}`, 'utf16le'),
    latin,
    decodeDocument(latin),
    `\ufeff\n${plain}`,
    event,
    xmlDocument(`<extension>${event}</extension>`),
    `<EPCISDocument xmlns="urn:epcglobal:epcis:xsd:2"><EPCISBody>${list}</EPCISBody></EPCISDocument>`,
    `<q:EPCISQueryDocument xmlns:q="urn:epcglobal:epcis-query:xsd:1"><EPCISBody><q:QueryResults>
      <resultsBody>${list}</resultsBody></q:QueryResults></EPCISBody></q:EPCISQueryDocument>`,
  ])
    t.strictSame(readEpcis(input), readEpcis(plain))
})

t.test('an error declaration and a QuantityEvent are skipped', async (t) => {
  const declaration = `<baseExtension><errorDeclaration>
    <declarationTime>2026-03-02T00:00:00Z</declarationTime><correctiveEventIDs>
    <correctiveEventID>urn:uuid:2</correctiveEventID></correctiveEventIDs>
    </errorDeclaration></baseExtension>`
  t.match(read(declaration + OBSERVED), [{ step: 'other', reason: /declares an error/ }])
  t.match(read('<quantity>5</quantity>', 'QuantityEvent'), [{ step: 'other' }])
})

t.test('a refusal names the cause', async (t) => {
  const good = xmlDocument(xmlEvent(OBSERVED))
  for (const [text, message] of [
    [good.slice(0, -30), /not well-formed XML: .*line \d+/],
    [good.replace('?>', '?><!DOCTYPE a [<!ENTITY e "x">]>'), /DOCTYPE/],
    [good.replace('OBSERVE', '&e;'), /undefined entity/],
    ['<html><body/></html>', /no EventList/],
  ])
    t.throws(() => readEpcis(text), { code: 'EPCIS_MALFORMED', message })
  for (const [fields, field] of [
    [GOODS, 'action'],
    [`${OBSERVED}<action>ADD</action>`, 'action'],
    [OBSERVED + GOODS, 'epcList'],
    [`<epcList>${UNIT}</epcList>`, 'epcList'],
    [`${OBSERVED}<type>AggregationEvent</type>`, 'type'],
    [`${OBSERVED}<__proto__>1</__proto__>`, '__proto__'],
  ])
    t.throws(() => read(fields), { code: 'EPCIS_EVENT_INVALID', details: { event: 1, field } })
})

const sample = corpusPath('epcis/documents/GS1_US_Pharma_Example_2_2_1_1.epcis12.xml')
t.test("GS1 US's DSCSA example is traced", { skip: !sample && CORPUS_ABSENT }, async (t) => {
  const events = readEpcis(readFileSync(sample))
  t.equal(
    events.map(({ step }) => step).join(' '),
    'commission commission pack pack pack commission pack ship',
  )
  t.match(events[0], { lot: 'A123', expiry: '2025-03-27', items: { length: 12 } })
  t.match(events[7], { to: { owner: '0399999999991' }, transactions: [{ type: 'po' }] })
})

t.test('a changed lot cannot hide behind the recorded one', async (t) => {
  const ilmd = { 'cbvmda:lotNumber': 'REAL' }
  const prefixes = { x: 'urn:epcglobal:cbv:mda', cbvmda: 'urn:other:' }
  const changed = readJson({ action: 'ADD', ilmd: { 'x:lotNumber': 'OTHER', ...ilmd } }, prefixes)
  t.notOk(finds(changed, readJson({ action: 'ADD', ilmd })))
})
