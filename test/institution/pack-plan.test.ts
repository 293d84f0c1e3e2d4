// The rules by which an import plans packed versions and their labels, on a chart in memory.
import * as fc from 'fast-check'
import t from 'tap'
import { encodeDescriptor, parseDescriptor } from '../../client/packs/descriptor.ts'
import { packLabelsOf } from '../../client/packs/plan-packs.ts'
import { webRandom } from '../../client/platform.ts'
import { divideImports, requireRoom } from '../../institution/charts/chart-room.ts'
import { appendEntries } from '../../institution/writes/chart-writes.ts'
import { planLevelRaises } from '../../institution/writes/close-entries.ts'
import { decodeNote, encodeNote } from '../../institution/charts/entry-note.ts'
import { planVersions } from '../../institution/writes/pack-import.ts'
import { contentOf, entryKeyOf, recordIdOf } from '../../institution/charts/record-lookup.ts'
import { labelRecords } from '../../custodian/repack/repack-labels.ts'
import { resourceEntry, taggerOf } from '../../institution/charts/resource-entry.ts'
import { StoredChart } from '../../institution/charts/stored-chart.ts'
import { readBundle } from '../../interop/fhir/bundle.ts'
import { facetsOf, resolverOf } from '../../interop/fhir/facets.ts'
import { recognise } from '../../interop/fhir/record.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { foldChart } from '../../primitives/calls/charts/chart-log.ts'
import { CHART_LIMITS } from '../../primitives/calls/charts/charts.ts'
import { LABEL_KINDS } from '../../primitives/calls/charts/pack-labels.ts'
import { createTagDictionary } from '../../privacy/tags.ts'

const filled = (byte) => new Uint8Array(32).fill(byte)
const SUBJECT = filled(1)
const SELF = filled(2)
const tags = createTagDictionary(filled(3))
const scope = { subject: SUBJECT, tags, source: { system: 'urn:test', value: 'ward' } }
const NOW = Date.parse('2026-01-01')
const labelling = { source: scope.source, tagOf: taggerOf(tags), resolve: () => undefined }

const read = (...entry) => readBundle(utf8Bytes(JSON.stringify({ resourceType: 'Bundle', entry })))
const readOne = (resource) => read({ resource })[0]
/** Each is "ID LEVEL TEXT [DAY]". */
const conditions = (...versions) =>
  recognise(
    read(
      ...versions.map((version) => {
        const [id, code, text, day] = version.split(' ')
        const meta = { ...(day && { lastUpdated: `${day}T00:00:00Z` }), security: [{ code }] }
        return { resource: { resourceType: 'Condition', id, note: [{ text }], meta } }
      }),
    ),
  )

class MemoryChart {
  rows = []
  originals = []
  notes = new Map()
  bytes = 0
  protocol = 2

  get stored() {
    const custodian = {
      packNotes: async (pack) => this.notes.get(toHex(pack)) ?? [],
      findKeys: async () => ({}),
    }
    const client = {
      signer: () => ({ id: SELF }),
      nowMs: () => NOW,
      random: webRandom,
      call: async () => ({ protocol: this.protocol }),
    }
    this.parts = { client, custodian, member: 1 }
    const head = { revision: this.rows.length, bytes: this.bytes, pending: null, erased: false }
    const log = {
      head,
      rows: this.rows,
      chart: foldChart(SUBJECT, this.rows),
      originals: this.originals.length,
    }
    return new StoredChart(this.parts, log, this.originals)
  }

  append(kind, value, day = '2025-06-01') {
    const height = BigInt(this.rows.length + 1)
    this.rows.push({
      transaction: filled(0),
      height,
      timeMs: BigInt(Date.parse(day)),
      change: { kind, value },
    })
  }

  /** Stores each planned version as a pack, and returns them as text. */
  async import(...versions) {
    const plan = await planVersions(this.stored, scope, conditions(...versions), NOW)
    for (const { known, record, version, continues, changedMs } of plan.versions) {
      const pack = webRandom.bytes(32)
      const labels = packLabelsOf(
        [{ ...resourceEntry(known.resource, labelling), record }],
        LABEL_KINDS,
        webRandom,
      )
      const originals = continues ? [{ record, latest: version - 1 }] : []
      this.append('pack', { pack, root: pack, import: pack, slots: [0], labels, originals })
      const content = { kind: 'digest', value: fromHex(known.digest) }
      const note = encodeNote({ content, changedMs: changedMs ? BigInt(changedMs) : null })
      this.notes.set(toHex(pack), [{ slot: 0, note }])
    }
    this.last = plan.versions.at(-1) ?? this.last
    const stored = plan.versions.map(
      ({ known: { resource }, version }) => `${resource.id}${version}${resource.confidentiality}`,
    )
    return [...stored, ...plan.closed.map(({ state }) => state)].join(' ')
  }

  async inTurn(...exports) {
    const results = []
    for (const each of exports) results.push(await this.import(each))
    return results
  }

  addOriginal(version, { attempt = 0, registrar = SELF } = {}) {
    const [{ name, digest, resource }] = conditions(version)
    const record = toHex(recordIdOf(scope, name, attempt))
    const source = toHex(tags.tagOf(contentOf(record, 1, digest)))
    const first = {
      registrar: toHex(registrar),
      source,
      confidentiality: resource.confidentiality,
      commitments: [],
    }
    this.originals.push({ record, state: 'live', current: 1, versions: [first] })
    return record
  }
}

t.test('the same content stores nothing, and a correction is the next version', async (t) => {
  const chart = new MemoryChart()
  t.same(await chart.inTurn('a N x', 'a N x', 'a N y', 'a N x'), ['a1N', '', 'a2N', 'a3N'])
  t.same(await chart.inTurn('a V z', 'a N x'), ['a4V', ''], 'an old export opens nothing')
  const key = entryKeyOf(scope, conditions('a N x')[0].name)
  t.equal(toHex(chart.last.record), toHex(key) + toHex(SUBJECT).slice(0, 32))
})

t.test('an older export never replaces a correction, and a wrong clock blocks none', async (t) => {
  const chart = new MemoryChart()
  t.same(await chart.inTurn('a N y 2025-02-01', 'a N x 2025-01-01', 'a N x 2025-03-01'), [
    'a1N',
    '',
    'a2N',
  ])
  t.same(await chart.inTurn('b N x 2090-01-01', 'b N y 2026-01-01'), ['b1N', 'b2N'])
})

t.test('a history is stored oldest first, one version of each record at a time', async (t) => {
  const chart = new MemoryChart()
  const history = ['a N y 2025-02-01', 'a N x 2025-01-01', 'b N y 2025-02-01', 'b N x 2025-01-01']
  t.equal(await chart.import(...history), 'a1N b1N a2N b2N')
  t.equal(await chart.import(...history), '')
  t.equal(await chart.import('a N z 2025-03-01', ...history), 'a3N')
})

t.test('whatever came before, a second import of the same export stores nothing', async (t) => {
  const version = fc.tuple(
    fc.constantFrom('N', 'R'),
    fc.constantFrom('x', 'y'),
    fc.constantFrom('', ' 2025-01-01', ' 2025-02-01'),
  )
  const exports = fc.array(
    version.map(([level, text, day]) => `a ${level} ${text}${day}`),
    { minLength: 1, maxLength: 5 },
  )
  const property = fc.property(exports, async (list) => {
    const chart = new MemoryChart()
    await chart.inTurn(...list)
    return (await chart.import(list.at(-1))) === ''
  })
  await t.resolves(fc.assert(property, { seed: 22, numRuns: 60 }))
})

t.test('what the custodian has no keys for is stored again', async (t) => {
  const chart = new MemoryChart()
  await chart.import('a N x')
  chart.notes.clear()
  t.equal(await chart.import('a N x'), 'a2N')
})

t.test('a format 1 record is recognised and continued under its id', async (t) => {
  const chart = new MemoryChart()
  const own = chart.addOriginal('a N x')
  chart.addOriginal('b N x', { registrar: filled(9) })
  const moved = chart.addOriginal('b N x', { attempt: 1 })
  t.equal(await chart.import('a N x', 'b N x'), '')
  for (const [version, expected, record] of [
    ['a N y', 'a2N', own],
    ['b N y', 'b2N', moved],
    ['b N z', 'b3N', moved],
  ]) {
    t.same([await chart.import(version), toHex(chart.last.record)], [expected, record])
    t.equal(chart.last.continues, expected[1] === '2')
  }
})

t.test('a withdrawn resource returns only when it is corrected', async (t) => {
  const chart = new MemoryChart()
  await chart.import('a N x 2025-02-01')
  chart.append('withdrawal', { records: [chart.last.record], reason: 'duplicate' })
  t.same(await chart.inTurn('a N x 2025-02-01', 'a N w 2025-01-01', 'a N y 2025-03-01'), [
    'withdrawn',
    'withdrawn',
    'a2N',
  ])
})

t.test('an erased resource returns only if it changed after the erasure', async (t) => {
  const chart = new MemoryChart()
  await chart.import('a N x')
  chart.append('erasure', { records: [chart.last.record] }, '2025-06-01')
  chart.notes.clear()
  t.same(await chart.inTurn('a N x', 'a N y 2025-05-01', 'a N y 2090-01-01'), [
    'erased',
    'erased',
    'erased',
  ])
  t.same(await chart.inTurn('a N y 2025-07-01', 'a N y 2025-07-01', 'a N x'), ['a2N', '', 'erased'])
})

t.test('a packed record is relabelled, and one in format 1 is listed', async (t) => {
  const chart = new MemoryChart()
  await chart.import('a N x', 'b V x')
  const old = chart.addOriginal('c N x')
  const need = (id, confidentiality) => ({
    source: 'ward',
    name: conditions(`${id} N x`)[0].name,
    keys: [],
    confidentiality,
    sensitivities: ['HIV'],
  })
  const needs = ['a', 'b', 'c', 'd'].map((id) => need(id, 'R'))
  const { raised, open } = planLevelRaises(chart.stored, scope, needs)
  t.same(
    raised.map(({ confidentiality }) => confidentiality),
    ['R', 'V'],
    'a topic is added without lowering the level',
  )
  t.same(
    open.map(({ record }) => record),
    [old, null],
  )
  chart.append('relabel', packLabelsOf(raised, LABEL_KINDS, webRandom))
  t.same(planLevelRaises(chart.stored, scope, needs).raised, [])
  const renamed = (key) =>
    planLevelRaises(chart.stored, scope, [{ ...need('renamed', 'V'), keys: [key] }])
  t.equal(renamed(entryKeyOf(scope, needs[0].name)).raised.length, 1, 'found under a former name')
  t.equal(renamed(entryKeyOf(scope, needs[2].name)).open[0].record, old)
})

t.test('an import that cannot fit is refused before anything is sent', async (t) => {
  const chart = new MemoryChart()
  chart.bytes = CHART_LIMITS.bytesMax - 100
  const { stored } = chart
  const entry = {
    ...resourceEntry(conditions('a N x')[0].resource, labelling),
    record: filled(4),
    version: 1,
  }
  const storing = appendEntries(chart.parts, stored, {
    kinds: LABEL_KINDS,
    entries: [entry],
    onStored: () => t.fail(),
  })
  await t.rejects(storing, { code: 'IMPORT_CHART_FULL', message: /member upgrade/ })

  chart.protocol = 3
  const { client } = chart.parts
  await t.resolves(
    requireRoom(client, stored.log, [[entry]], LABEL_KINDS),
    'but not after the vote',
  )
  const pack = [{ ...entry, tags: Array.from({ length: 2000 }, () => webRandom.bytes(16)) }]
  const sizesOf = async (packs) =>
    (
      await divideImports(
        client,
        Array.from({ length: packs }, () => pack),
        LABEL_KINDS,
      )
    ).map(({ length }) => length)
  t.same(await sizesOf(45), [45], 'up to 2 MB stay one import')
  t.same(await sizesOf(55), [23, 23, 9])
})

const UUID = 'urn:uuid:00000000-0000-4000-8000-000000000001'

t.test('references, dates and topics become labels that a consent can cite', async (t) => {
  const resources = read(
    { fullUrl: UUID, resource: { resourceType: 'Practitioner', id: 'rao' } },
    {
      resource: {
        resourceType: 'Observation',
        id: 'o',
        meta: {
          source: 'https://lab.example',
          security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-ActCode', code: 'ETHUD' }],
        },
        category: [{ coding: [{ system: 'urn:c', code: 'lab' }] }],
        code: { text: 'Ethanol' },
        performer: [
          { reference: UUID },
          { reference: 'https://a.example/fhir/Organization/lab/_history/2' },
        ],
        encounter: { reference: 'urn:uuid:visit' },
        device: { reference: 'Device/d' },
        effectiveDateTime: '2004-12-31T23:50:50-05:00',
      },
    },
  )
  const { facets, title } = facetsOf(resources[1], resolverOf(resources))
  t.equal(title, 'Ethanol')
  t.same(
    [...new Set(facets.map(({ kind, value }) => `${kind} ${value}`))],
    [
      'category lab',
      `author ${UUID}`,
      'author Practitioner/rao',
      'author Organization/lab',
      'encounter Encounter/visit',
      'device Device/d',
      'instance Observation/o',
      'day 2005-01-01',
      'month 2005-01',
      'year 2005',
      'topic ETHUD',
      'topic SUD',
      'source https://lab.example',
    ],
  )
  const vague = facetsOf(
    readOne({ resourceType: 'Observation', effectiveDateTime: '2004' }),
    () => undefined,
  )
  t.same(
    vague.facets.map(({ value }) => value),
    ['2004', '2004', '2004'],
  )
})

t.test('the summary holds the patient, allergies, medication and active conditions', async (t) => {
  const status = (code) => ({ coding: [{ code }] })
  for (const [resourceType, fields, expected] of [
    ['Patient', {}, true],
    ['AllergyIntolerance', {}, true],
    ['AllergyIntolerance', { verificationStatus: status('refuted') }, false],
    ['MedicationRequest', { status: 'stopped' }, true],
    ['MedicationStatement', { status: 'entered-in-error' }, false],
    ['Condition', { clinicalStatus: status('relapse') }, true],
    ['Condition', { clinicalStatus: status('resolved') }, false],
    ['Condition', {}, true],
    ['Condition', { abatementDateTime: '2020' }, false],
    ['Observation', {}, false],
  ]) {
    t.equal(
      resourceEntry(readOne({ resourceType, ...fields }), labelling).summary,
      expected,
      `${resourceType} ${JSON.stringify(fields)}`,
    )
  }
})

t.test('every code is tagged in both spellings, or the resource is refused', async (t) => {
  const coded = (count) => {
    const coding = Array.from({ length: count }, (_, i) => ({
      system: 'urn:oid:2.16.840.1.113883.6.1',
      code: `${i}`,
    }))
    return readOne({ resourceType: 'Observation', id: 'o\0\ud800', code: { coding } })
  }
  const own = resourceEntry(coded(100), labelling).tags.map(toHex)
  for (const system of ['urn:oid:2.16.840.1.113883.6.1', 'http://loinc.org']) {
    t.ok(own.includes(toHex(tags.tagOf({ kind: 'code', system, value: '99' }))))
  }
  t.throws(() => resourceEntry(coded(1100), labelling), { code: 'IMPORT_RESOURCE_TOO_LARGE' })
})

t.test(
  'repacking spreads labels, keeps tags and levels, and passes other content through',
  async (t) => {
    const custom = tags.tagOf({ kind: 'code', system: 'urn:own', value: '1' })
    const old = (json, confidentiality = 'N') => ({
      record: filled(5),
      class: 'clinical',
      confidentiality,
      tags: [custom, ...tags.padding(filled(5))],
      descriptor: encodeDescriptor({ resourceType: json.resourceType ?? 'Media', codes: [] }),
      content: utf8Bytes(JSON.stringify(json)),
    })
    const id = UUID.slice('urn:uuid:'.length)
    const entries = labelRecords(
      [
        old({ resourceType: 'Condition', id, code: { text: 'HIV infection' } }),
        old({
          resourceType: 'MedicationRequest',
          id: 'rx',
          reasonReference: [{ reference: UUID }],
        }),
        old({ resourceType: 'Observation', id: 'o' }, 'R'),
        old({ resourceType: 'MedicationRequest', medication: { concept: { text: 'FHIR R5' } } }),
        old({ scan: true }),
      ],
      tags,
      createLabeller(),
    )
    t.same(
      entries.map(({ confidentiality, kinds }) => `${confidentiality} ${kinds.includes('topic')}`),
      ['V true', 'V true', 'R true', 'N false', 'N false'],
    )
    t.equal(parseDescriptor(entries[0].descriptor).fullUrl, UUID)
    const has = (entry, tag) => entry.tags.map(toHex).includes(toHex(tag))
    t.ok(entries.every((entry) => has(entry, custom) && !has(entry, tags.padding(filled(5))[0])))
  },
)

t.test('descriptors and notes of other programs are read without an error', async (t) => {
  const json = fc
    .jsonValue()
    .map((value) => utf8Bytes(JSON.stringify({ codes: [value], id: value })))
  const property = fc.property(fc.oneof(fc.uint8Array(), json), (bytes) => {
    const { codes, id = '' } = parseDescriptor(bytes)
    return Array.isArray(codes) && typeof id === 'string' && decodeNote(bytes) === undefined
  })
  await t.resolves(fc.assert(property, { seed: 22, numRuns: 200 }))
})

t.test('an organization or a place is titled by its name, or else by its kind', async (t) => {
  const type = [{ coding: [{ system: 'urn:kind', code: 'prov' }], text: 'Healthcare Provider' }]
  const titleOf = (resource) => facetsOf(readOne(resource), () => undefined).title
  t.equal(titleOf({ resourceType: 'Organization', id: '1', type, name: 'Hill Lab' }), 'Hill Lab')
  t.equal(titleOf({ resourceType: 'Location', id: '1', type, name: 'Ward 3' }), 'Ward 3')
  t.equal(titleOf({ resourceType: 'Organization', id: '1', type }), 'Healthcare Provider')
})
