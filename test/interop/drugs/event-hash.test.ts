// The CBV 2.0 event hash, and `stele drug hash`.
import assert from 'node:assert/strict'
import { globSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { parseDocument } from '../../../add-ons/drugs/interop/epcis/document.ts'
import { eventHashes, preHash } from '../../../add-ons/drugs/interop/epcis/hash.ts'
import { canonicalLink } from '../../../add-ons/drugs/interop/epcis/links.ts'
import { readEpcis } from '../../../add-ons/drugs/interop/epcis/read.ts'
import { canonicalValue, parseTime } from '../../../add-ons/drugs/interop/epcis/values.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import {
  CONTEXT,
  epcisDocument,
  jsonBytes,
  keyOf,
  lotOrSerial,
  objectEvent,
  percentEncode,
} from '../../helpers/inputs/epcis.ts'

const PREFIXES = { a: 'https://a.example/', b: 'https://b.example/ns#' }
const hashOf = (event: object) => eventHashes(epcisDocument([event], PREFIXES))[0]

const vectors = corpusPath('epcis/event-hash')
t.test('the published vectors match', { skip: !vectors && CORPUS_ABSENT }, async (t) => {
  const files = globSync(join(vectors!, 'examples/*.{jsonld,xml}'))
  t.ok(files.length >= 26)
  for (const file of files) {
    const expected = readFileSync(file.replace(/\w+$/, 'hashes'), 'utf8').trim().split(/\s+/)
    t.strictSame(eventHashes(readFileSync(file)), expected, file)
  }
  for (const file of globSync(join(vectors!, 'expected_equal/*'))) {
    const hashes = eventHashes(readFileSync(file))
    t.strictSame([hashes.length > 1, new Set(hashes).size], [true, 1], file)
  }
})

t.test('the hashed text has the order and forms of the reference implementation', async (t) => {
  const event = objectEvent({
    'a:tagList': ['\u{1f600}', '\uff21'],
    'a:flag': true,
    'rdfs:comment': 'ignored',
    eventID: 'urn:uuid:1',
    bizStep: 'shipping',
    quantityList: [],
    sourceList: [{ source: 'urn:epc:id:pgln:9506000.00001', type: 'owning_party' }],
    readPoint: { 'b:late': 'a:x', 'a:near': ' 1.50 ', id: 'urn:epc:id:sgln:9506000.00001.0' },
    ilmd: { 'cbvmda:lotNumber': 'L1' },
  })
  t.equal(
    preHash(parseDocument(epcisDocument([event], PREFIXES)).events[0]!),
    [
      'eventType=ObjectEventeventTime=2026-03-01T12:00:00.000ZeventTimeZoneOffset=+01:00',
      'epcListepc=https://id.gs1.org/01/09506000134352/21/S1action=OBSERVE',
      'bizStep=https://ref.gs1.org/cbv/BizStep-shipping',
      'readPointid=https://id.gs1.org/414/9506000000015{https://a.example/}near=1.5',
      'ilmdcbvmda:lotNumber=L1readPoint{https://b.example/ns#}late=https://a.example/x',
      'sourceListsource=https://id.gs1.org/417/9506000000015',
      'type=https://ref.gs1.org/cbv/SDT-owning_party{https://a.example/}flag=True',
      '{https://a.example/}tagList{https://a.example/}tag=\uff21{https://a.example/}tag=\u{1f600}',
    ].join(''),
  )
})

t.test('numbers, times and links have one form', async (t) => {
  t.strictSame(
    ['+007.50', '-0.0', '1e21', '0.00001', '0.0001', '9007199254740993', '0x10', '1e999'].map(
      canonicalValue,
    ),
    ['7.5', '0', '1000000000000000000000', '1e-05', '0.0001', '9007199254740992', '0x10', '1e999'],
  )
  const ms = (fraction: string) => parseTime(`1970-01-01T01:00:00${fraction}+01:00`)
  t.strictSame(
    ['', '.1', '.1415', '.1425', '.14251', '.9996'].map(ms),
    [0, 100, 142, 142, 143, 1000],
  )
  for (const time of ['2026-02-30T00:00:00Z', '2026-13-01T00:00:00Z', '2026-03-01T12:00:00'])
    t.equal(parseTime(time), undefined)
  for (const [uri, path] of [
    ['http://x.example/a/gtin/96385074/cpv/1/lot/L/ser/S?17=271231', '01/00000096385074/21/S'],
    ['urn:epc:id:grai:950600000001..7', '8003/095060000000157'],
    ['urn:epc:idpat:itip:9506000.013435.01.02.*', '8006/095060001343520102'],
  ] as const)
    t.equal(canonicalLink(uri), `https://id.gs1.org/${path}`)
  for (const uri of ['urn:epc:id:sgtin:9506000.01343.S', 'https://x.example/2026/01/news'])
    t.equal(canonicalLink(uri), uri)
})

/** The same JSON with every list and every object in another order, but for a destination's keys. */
function shuffled(value: unknown, ranks: Iterator<number>): unknown {
  if (typeof value !== 'object' || value === null || 'destination' in value) return value
  const entries = Object.entries(value)
    .map(([key, child]) => ({ rank: ranks.next().value, key, child: shuffled(child, ranks) }))
    .toSorted((a, b) => a.rank - b.rank)
  return Array.isArray(value)
    ? entries.map(({ child }) => child)
    : Object.fromEntries(entries.map(({ key, child }) => [key, child]))
}

t.test('the hash depends on the content, and not on how it is written', async (t) => {
  const units = fc.uniqueArray(fc.tuple(keyOf(14), lotOrSerial, fc.integer({ min: 7, max: 13 })), {
    minLength: 1,
    maxLength: 4,
    selector: ([gtin]) => gtin,
  })
  const property = fc.property(
    units,
    fc.nat(2e9),
    fc.nat(12),
    fc.jsonValue({ maxDepth: 2 }),
    fc.iterator(fc.nat(), { minLength: Infinity }),
    (units, seconds, hours, extension, ranks) => {
      const shared = {
        'a:extension': extension,
        destinationList: ['location', 'owning_party'].map((type) => ({
          type,
          destination: 'urn:epc:id:sgln:9506000.00001.0',
        })),
        sensorElementList: [
          { sensorReport: [4, 9].map((value) => ({ type: 'Temperature', value, uom: 'CEL' })) },
        ],
      }
      const one = objectEvent({
        ...shared,
        bizStep: 'shipping',
        eventTime: new Date(seconds * 1000).toISOString(),
        epcList: units.map(
          ([gtin, serial, cut]) =>
            `urn:epc:id:sgtin:${gtin.slice(1, cut)}.${gtin[0]}${gtin.slice(cut, 13)}.${percentEncode(serial, /["%&/<>?]/g)}`,
        ),
      })
      const local = new Date((seconds + hours * 3600) * 1000).toISOString().slice(0, 19)
      const another = objectEvent({
        ...shared,
        bizStep: 'urn:epcglobal:cbv:bizstep:shipping',
        recordTime: '2026-03-02T00:00:00Z',
        eventTime: `${local}+${String(hours).padStart(2, '0')}:00`,
        epcList: units.map(
          ([gtin, serial]) =>
            `https://id.gs1.org/01/${gtin}/21/${percentEncode(serial, /["%&/<>?!()*+,:]/g)}`,
        ),
      })
      assert.equal(hashOf(shuffled(another, ranks) as object), hashOf(one))
      assert.notEqual(
        hashOf({ ...one, epcList: (one['epcList'] as string[]).slice(1) }),
        hashOf(one),
      )
      const [first, second] = readEpcis(epcisDocument([one, another], PREFIXES))
      const items = units.map(([gtin, serial]) => ({ gtin, serial }))
      assert.partialDeepStrictEqual(first, { step: 'ship', items, id: hashOf(one) })
      assert.deepEqual({ ...second, source: '' }, { ...first, source: '' })
      assert.deepEqual(readEpcis(Buffer.from(first!.source)), [first])
    },
  )
  await t.resolves(fc.assert(property, { seed: 3, numRuns: 150 }))
})

t.test('an event has one hash alone, in a query result, and in UTF-16', async (t) => {
  const event = objectEvent({ 'a:note': 'é' })
  const alone = { '@context': [CONTEXT, PREFIXES], ...event }
  const query = {
    '@context': CONTEXT,
    epcisBody: { queryResults: { resultsBody: { eventList: [alone] } } },
  }
  for (const bytes of [
    jsonBytes(alone),
    jsonBytes(query),
    Buffer.from(`\ufeff${JSON.stringify(alone)}`, 'utf16le'),
  ])
    t.strictSame(eventHashes(bytes), [hashOf(event)])
})

t.test('`stele drug hash` prints the hashes and nothing else', async (t) => {
  const events = [objectEvent(), objectEvent({ action: 'DELETE' })]
  const hashes = events.map(hashOf)
  const commandLine = new CommandLine(
    t.testdir({ 'events.json': epcisDocument(events), 'events.xml': '<EPCISDocument/>' }),
  )
  t.teardown(() => commandLine.stop())
  const plain = await commandLine.run('drug', 'hash', 'events.json')
  t.strictSame([plain.code, plain.stdout, plain.stderr], [0, `${hashes.join('\n')}\n`, ''])
  t.strictSame(
    JSON.parse((await commandLine.run('drug', 'hash', 'events.json', '--json')).stdout),
    { hashes },
  )
  const refused = await commandLine.run('drug', 'hash', 'events.xml')
  t.strictSame([refused.code, refused.stdout], [1, ''])
  t.match(refused.stderr, /EPCIS_MALFORMED: the XML is not an EPCIS event/)
})
