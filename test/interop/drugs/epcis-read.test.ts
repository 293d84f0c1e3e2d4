// Reading EPCIS events as steps of drug tracing.
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { readEpcis } from '../../../add-ons/drugs/interop/epcis/read.ts'
import { errorCode } from '../../../primitives/error.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { CONTEXT, epcisDocument, jsonBytes, objectEvent } from '../../helpers/inputs/epcis.ts'

const items = [{ gtin: '09506000134352', serial: 'S1' }]
const UNIT = 'https://a.example/01/09506000134352/21/S1'
const PALLET = 'urn:epc:id:sscc:0614141.1234567890'
const container = { sscc: '106141412345678908' }
const SITE = 'urn:epc:id:sgln:9506000.00001.7'
const GLN = '9506000000015'
const ilmd = { 'cbvmda:lotNumber': '007', 'mda:itemExpirationDate': '2027-12-31' }
const COMMISSION = { action: 'ADD', bizStep: 'commissioning', ilmd }
const PACK = {
  type: 'AggregationEvent',
  action: 'ADD',
  epcList: undefined,
  parentID: PALLET,
  childEPCs: [UNIT],
}
const SHIP = {
  bizStep: 'cbv:BizStep-shipping',
  sourceList: [{ type: 'owning_party', source: 'https://a.example/417/0614141007776' }],
  destinationList: [{ type: 'urn:epcglobal:cbv:sdt:location', destination: SITE }],
}
const sensors = (...sensorReport: object[]) => ({
  sensorElementList: [
    { sensorReport: sensorReport.map((each) => ({ type: 'Temperature', ...each })) },
  ],
})
/** Reads the event as the second of its document. */
const read = (fields: object) =>
  readEpcis(
    epcisDocument([objectEvent(), objectEvent(fields)], { mda: 'urn:epcglobal:cbv:mda:' }),
  )[1]!

t.test('each step is read, and its source reads back to the same event', async (t) => {
  for (const [fields, expected] of [
    [COMMISSION, { step: 'commission', items, lot: '007', expiry: '2027-12-31' }],
    [
      { ...COMMISSION, ilmd: undefined, epcList: [PALLET] },
      { step: 'commission', items: [container] },
    ],
    [PACK, { step: 'pack', container, items }],
    [
      { ...PACK, action: 'DELETE', childEPCs: undefined },
      { step: 'unpack', container, items: [] },
    ],
    [SHIP, { step: 'ship', items, from: { owner: '0614141007776' }, to: { location: GLN } }],
    [
      { bizStep: 'receiving', readPoint: { id: SITE } },
      { step: 'receive', items, from: {}, to: {}, site: GLN },
    ],
    [
      { bizStep: 'dispensing', bizTransactionList: [{ type: 'po', bizTransaction: 'urn:x:1' }] },
      { step: 'dispense', items, transactions: [{ type: 'po', id: 'urn:x:1' }] },
    ],
    [
      { action: 'DELETE', bizStep: 'destroying' },
      { step: 'destroy', items },
    ],
    [sensors({ type: 'Speed', value: 9 }), { step: 'observe', items }],
  ] as const) {
    const event = read(fields)
    const { hash, id, source, ...rest } = event
    t.strictSame(rest, {
      timeMs: Date.UTC(2026, 2, 1, 12),
      transactions: [],
      temperatures: [],
      ...expected,
    })
    t.equal(id, `ni:///sha-256;${Buffer.from(hash).toString('hex')}?ver=CBV2.0`)
    t.strictSame(readEpcis(Buffer.from(source)), [event])
  }
})

t.test('temperatures are in tenths of a degree Celsius', async (t) => {
  const { temperatures, timeMs } = read({
    ...SHIP,
    ...sensors(
      { value: -0.01, uom: 'CEL', time: '1970-01-01T00:00:01Z' },
      { minValue: 35.6, maxValue: 46.4, uom: 'FAH' },
      { type: 'gs1:Temperature', value: 281.2, uom: 'KEL' },
    ),
  })
  t.strictSame(temperatures, [
    { min: 0, max: 0, timeMs: 1000 },
    { min: 20, max: 80, timeMs },
    { min: 81, max: 81, timeMs },
  ])
})

t.test('an event that tracing would misread has the step `other`, with the reason', async (t) => {
  for (const [fields, reason] of [
    [{ bizStep: 'storing' }, /no step/],
    [{ bizStep: 'dispensing', disposition: 'partially_dispensed' }, /no step/],
    [{ type: 'https://a.example/Event', anything: 1 }, /custom type/],
    [
      { ...SHIP, errorDeclaration: { declarationTime: '2026-03-02T00:00:00Z' } },
      /declares an error/,
    ],
    [{ ...SHIP, epcList: [UNIT, 'urn:epc:id:giai:9506000.1'] }, /neither/],
    [{ ...SHIP, epcList: ['https://a.example/01/09506000134352?21=S1'] }, /neither/],
    [{ ...SHIP, quantityList: [{ epcClass: 'urn:x:1' }] }, /neither/],
    [{ ...SHIP, epcList: [] }, /empty epcList/],
    [{ ...SHIP, destinationList: [] }, /no GLN/],
    [
      { ...SHIP, sourceList: [...SHIP.sourceList, { type: 'owning_party', source: SITE }] },
      /two sources/,
    ],
    [{ ...SHIP, ...sensors({ value: 5 }) }, /CEL, FAH or KEL/],
    [{ ...COMMISSION, ilmd: {} }, /lotNumber/],
  ] as const)
    t.match(read(fields), { step: 'other', reason })
})

t.test('a refusal names the event and the field', async (t) => {
  for (const [fields, field, code = 'EPCIS_EVENT_INVALID'] of [
    [{ eventTime: '2026-03-01T12:00:00' }, 'eventTime'],
    [{ bizstep: 'shipping' }, 'bizstep'],
    [{ bizStep: 'shiping' }, 'bizStep'],
    [{ ilmd }, 'ilmd'],
    [{ ...SHIP, epcList: [UNIT.replace('52', '53')] }, 'epcList[0]', 'GS1_CHECK_DIGIT'],
    [
      { readPoint: { id: 'https://a.example/414/9506000000016' } },
      'readPoint.id',
      'GS1_CHECK_DIGIT',
    ],
    [{ ...SHIP, epcList: ['urn:epc:id:sgtin:9506000.01343.S1'] }, 'epcList[0]'],
    [{ ...SHIP, epcList: [UNIT, 'urn:epc:id:sgtin:9506000.013435.S1'] }, 'epcList[1]'],
    [{ ...PACK, parentID: undefined }, 'parentID'],
    [{ ...PACK, parentID: UNIT }, 'parentID'],
    [{ ...COMMISSION, ilmd: { ...ilmd, 'cbvmda:lotNumber': 'A B' } }, 'ilmd.cbvmda:lotNumber'],
    [
      { ...COMMISSION, ilmd: { 'cbvmda:itemExpirationDate': '2027-02-30' } },
      'ilmd.cbvmda:itemExpirationDate',
    ],
    [sensors({ value: -1, uom: 'KEL' }), 'sensorElementList[0].sensorReport[0]'],
  ] as [object, string, string?][])
    t.throws(() => read(fields), { code, details: { event: 2, field } }, field)
})

t.test('a field that the hash ignores is not read either', async (t) => {
  const document = {
    '@context': [CONTEXT, { r: 'https://repository-x.example.com/' }],
    type: 'EPCISDocument',
    'r:ignoreFields': ['bizStep'],
    epcisBody: { eventList: [objectEvent({ bizStep: 'dispensing' })] },
  }
  t.strictSame(readEpcis(jsonBytes(document)), [read({})])
})

t.test('other files, and documents beyond a limit, are refused', async (t) => {
  for (const text of ['', '{"a":', '[]', '{}', '\xff{'])
    t.throws(() => readEpcis(Buffer.from(text, 'latin1')), { code: 'EPCIS_MALFORMED' })
  for (const [limit, bytes] of Object.entries({
    bytes: Buffer.alloc(8 * 2 ** 20 + 1),
    events: epcisDocument(Array(10_001).fill(0)),
    values: epcisDocument([{ a: Array(500_000).fill(0) }]),
    'levels of nesting': Buffer.from(`{"eventTime":${'['.repeat(1e4)}${']'.repeat(1e4)}}`),
    'characters when expanded': epcisDocument([{ 'a:b': Array(400).fill(0) }], {
      a: 'x'.repeat(1e5),
    }),
  }))
    t.throws(() => readEpcis(bytes), { code: 'EPCIS_TOO_LARGE', details: { limit } })
})

t.test('any value in any place is read or gets a typed refusal', async (t) => {
  const events = [
    COMMISSION,
    PACK,
    { ...SHIP, readPoint: { id: SITE }, ...sensors({ value: 5, uom: 'CEL' }) },
  ]
  const junk = fc.oneof(
    fc.jsonValue({ maxDepth: 2 }),
    fc.constantFrom(undefined, { toString: 1 }, [null], 'constructor', 'urn:x:1'),
  )
  const property = fc.property(
    fc.constantFrom(...events),
    fc.nat(20),
    junk,
    (fields, place, value) => {
      let at = 0
      const text = JSON.stringify(objectEvent(fields), (_, old) =>
        at++ === place + 1 ? value : old,
      )
      try {
        return readEpcis(epcisDocument([JSON.parse(text)])).length === 1
      } catch (error) {
        return /^(EPCIS|GS1)_/.test(errorCode(error) ?? '')
      }
    },
  )
  await t.resolves(fc.assert(property, { seed: 4, numRuns: 1500 }))
})

const corpus = corpusPath('epcis/documents')
t.test(
  'good sample documents are read, and invalid ones refused',
  { skip: !corpus && CORPUS_ABSENT },
  async (t) => {
    const good = globSync(join(corpus!, '{Capture/Documents,Capture/Events,Query}/*.json'))
    const invalid = globSync(join(corpus!, '{Capture,Query}/Invalid/*.json'))
    t.ok(good.length >= 34 && invalid.length >= 12)
    for (const file of good) {
      const events = readEpcis(readFileSync(file))
      t.ok(events.length > 0, file)
      t.strictSame(
        events.flatMap(({ source }) => readEpcis(Buffer.from(source))),
        events,
      )
    }
    for (const file of invalid)
      t.throws(() => readEpcis(readFileSync(file)), { code: /^EPCIS_/ }, file)
  },
)
