// Scans without separators, and events in another spelling, against a ledger in memory.
import t from 'tap'
import { RemoteState } from '../../datasets/remote-state.ts'
import { Details } from '../../add-ons/drugs/gateway/details.ts'
import { withRecordedHashes } from '../../add-ons/drugs/gateway/recorded-hashes.ts'
import { scan, scanItem } from '../../add-ons/drugs/gateway/scans.ts'
import { readEpcis } from '../../add-ons/drugs/interop/epcis/read.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { commission, DrugWorld, GTIN, MAKER, unit } from '../helpers/worlds/drug-world.ts'
import { epcisDocument, objectEvent, xmlDocument, xmlEvent } from '../helpers/inputs/epcis.ts'

const ledgerOf = (world) => ({
  member: MAKER,
  rows: new RemoteState(async (keys, onProven) => {
    for (const key of keys) onProven(key, world.state.get(key), { timeMs: world.timeMs })
  }),
})

t.test('a scan without separators is read if it fits one pack', async (t) => {
  const world = new DrugWorld()
  const long = '123456789012345'
  await world.capture(MAKER, commission(['S1', 'S210L', long, 'T'].map((each) => unit(each))))
  await world.capture(MAKER, commission([unit('A')], 'B10C'), commission([unit('A10B')], 'C'))
  await world.capture(MAKER, commission([unit('S2')]))
  const read = (rest) => scan(ledgerOf(world), `]d201${GTIN}${rest}`)
  for (const [rest, serial] of [
    ['21S110L', 'S1'],
    ['10L21S1', 'S1'],
    ['21S11730123110L', 'S1'],
    ['1730123110L21S1', 'S1'],
    ['21S1 10L', 'S1'],
    [`21${long}1730123110L7101234567`, long],
    ['21S210L', 'S210L'],
  ]) {
    const { item, isInDoubt } = await read(rest)
    t.strictSame([item, isInDoubt], [unit(serial), undefined], rest)
  }
  for (const rest of ['21S110M', '21S117301230', '21S910L', '21A10B10C', '10M21S1'])
    t.equal((await read(rest)).isInDoubt, true, rest)
  t.equal((await read('21T91X')).item.serial, 'T91X', 'a suffix does not make a copy genuine')
  t.equal((await read('21S9')).isInDoubt, undefined)
  t.match(await read(`21${long}10OTHERLOT`), { serial: long, lot: 'OTHERLOT' }, 'one reading')
  await t.rejects(read('21XXXXXXXXXX10YYYYYY10ZZZZ'), {
    code: 'GS1_CODE_INVALID',
    message: /separators/,
  })
  await t.rejects(scanItem(ledgerOf(world), `01${GTIN}21S910L`), {
    code: 'DRUG_UNKNOWN',
    message: /separators/,
  })
})

const EPC = 'urn:epc:id:sgtin:9521004.000001.X1'
const destination = 'urn:epc:id:sgln:9521003.00000.0'
const eventTime = '2020-01-01T00:00:00Z'
const shipment = (entry) =>
  objectEvent({ eventTime, epcList: [EPC], bizStep: 'shipping', destinationList: [entry] })
const TYPE_FIRST = shipment({ type: 'location', destination })
const TYPE_LAST = shipment({ destination, type: 'location' })
/** What release 0.2.0 gives for both. */
const RELEASED_HASH = '8b13edf8f574d44457be3a4c14eb9b4d6cc0b1c7b5b96da0d177ff8d44de433c'

t.test('an event is recorded once, in whichever spelling comes first', async (t) => {
  const made = xmlDocument(
    xmlEvent(`<epcList><epc>${EPC}</epc></epcList><action>ADD</action>
      <bizStep>urn:epcglobal:cbv:bizstep:commissioning</bizStep>
      <readPoint><id>urn:epc:id:sgln:9521004.00000.0</id></readPoint>
      <ilmd><cbvmda:lotNumber>L</cbvmda:lotNumber>
      <cbvmda:itemExpirationDate>2060-12-31</cbvmda:itemExpirationDate></ilmd>`),
  ).replace('2026-03-01T13:00:00+01:00', eventTime)
  const { '@context': _, ...twin } = JSON.parse(readEpcis(made)[0].source)
  for (const [first, second] of [
    [TYPE_FIRST, TYPE_LAST],
    [TYPE_LAST, TYPE_FIRST],
  ]) {
    const world = new DrugWorld()
    const capture = async (document) => {
      const events = await withRecordedHashes(ledgerOf(world), readEpcis(document))
      const batches = await world.capture(MAKER, ...events)
      return batches.flatMap(({ steps }) => steps.map(({ event }) => toHex(event)))
    }
    t.equal((await capture(made)).length, 1)
    t.strictSame(await capture(epcisDocument([twin])), [])
    t.strictSame(await capture(epcisDocument([twin], { cbvmda: 'urn:epcglobal:cbv:mda:' })), [])
    const both = epcisDocument([first, second])
    t.strictSame(await capture(both), [toHex(readEpcis(both)[0].hash)])
    t.strictSame(await capture(epcisDocument([second])), [])
  }
})

t.test('an event that was stored under the released hash still verifies', async (t) => {
  const [first, last] = readEpcis(epcisDocument([TYPE_FIRST, TYPE_LAST]))
  t.equal(toHex(first.hash), RELEASED_HASH)
  t.not(toHex(last.hash), RELEASED_HASH)
  const verified = (source) =>
    new Details({ store: async () => new Map([[RELEASED_HASH, source]]) }, {}).event(
      fromHex(RELEASED_HASH),
      MAKER,
    )
  t.match(await verified(last.source), { step: 'ship' })
  t.equal(await verified(last.source.replace('9521003', '9521002')), undefined)
})
