// The links that an importer finds in its input, and what the ledger then opens.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { parseDescriptor } from '../../client/packs/descriptor.ts'
import { divideEntries } from '../../client/packs/plan-packs.ts'
import { readChart, readRows } from '../../contracts/charts/read.ts'
import { sourcesAt } from '../../contracts/index.ts'
import { findLeftovers } from '../../custodian/links/leftovers.ts'
import { planLinks } from '../../custodian/links/link-stored.ts'
import { planVersions } from '../../institution/writes/pack-import.ts'
import { resourceEntry, taggerOf } from '../../institution/charts/resource-entry.ts'
import { StoredChart } from '../../institution/charts/stored-chart.ts'
import { planImport } from '../../interop/fhir/import/plan.ts'
import { recognise } from '../../interop/fhir/record.ts'
import { memorySpool } from '../../interop/fhir/import/resource-store.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { readableCharts } from '../../node/charts/readable-charts.ts'
import { toHex } from '../../primitives/bytes.ts'
import { erasureDecisionBytes } from '../../primitives/calls/charts/charts.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { ChartWorld } from '../helpers/worlds/chart-world.ts'
import { signerOf } from '../helpers/contract-world.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'
import { message, obr, obx } from '../helpers/inputs/hl7v2.ts'

const labeller = createLabeller()
const tagKey = new Uint8Array(32).fill(3)
const tags = createTagDictionary(tagKey)
const source = { system: 'urn:test', value: 'ward' }
const labelling = { source, tagOf: taggerOf(tags), resolve: () => undefined }
const base64 = (text) => Buffer.from(text).toString('base64')

class ImportWorld extends ChartWorld {
  /** By entry key in hex. */
  stored = new Map()

  /** By entry key in hex and version. */
  contents = new Map()
  /** The types of the records that linking has opened. */
  opened = new Set()

  constructor({ isLinking = true } = {}) {
    super()
    this.isLinking = isLinking
    this.grant({ confidentialityMax: 'V' })
  }

  get log() {
    const subject = this.patient.account
    return {
      head: { revision: this.revision },
      rows: readRows(this.reader, subject, 0, this.revision),
      chart: readChart(this.reader, subject),
    }
  }

  labels(...given) {
    return { ...super.labels(...given), kinds: ['type', 'instance'] }
  }

  /** Returns the ids of what stayed out. */
  async import(text, isStored = () => true) {
    const open = async function* () {
      yield Buffer.from(text)
    }
    const input = await planImport([{ name: 'input', open }], { labeller, spool: memorySpool() })
    const subject = this.patient.account
    const client = { signer: () => ({ id: this.hospital.account }), nowMs: () => Date.now() }
    const chart = new StoredChart(
      { client, custodian: { packNotes: async () => [] } },
      this.log,
      [],
    )
    const resources = recognise(input.allResources().filter(isStored))
    const plan = await planVersions(chart, { subject, tags, source }, resources, Date.now())
    const entries = plan.versions.map(({ known: { resource }, record, version }) => {
      const entry = resourceEntry(resource, labelling)
      this.stored.set(toHex(record.subarray(0, 16)), { ...resource, record })
      this.contents.set(toHex(record.subarray(0, 16)) + version, entry)
      if (!this.isLinking) return { ...entry, record }
      return { ...entry, record, tags: plan.links.withTags(resource, entry.tags) }
    })
    const id = this.fresh(16)
    divideEntries(entries).forEach((pack, part, { length }) =>
      assert.equal(this.store(pack, { import: { id, part, last: part === length - 1 } }), 'OK'),
    )
    return plan.closed.map(({ resource }) => resource.id).sort()
  }

  accountToLink(unreadable) {
    const open = (entries) =>
      entries.flatMap((entry) => {
        assert.notEqual(entry.state, 'erased')
        const stored = this.contents.get(toHex(entry.key) + entry.version)
        const descriptor = parseDescriptor(stored.descriptor)
        this.opened.add(descriptor.resourceType)
        const content = async () => stored.content
        return descriptor.id === unreadable ? [] : [{ entry, descriptor, content }]
      })
    return { log: this.log, tagKey, open }
  }

  /** Plans anew after each call, as after a crash. Returns whether every record opened. */
  async link({ since = 0n, afterCall, unreadable, merged = [] } = {}) {
    for (let round = 0; round < 10; round++) {
      const accounts = [this, ...merged].map((world) => world.accountToLink(unreadable))
      const { calls, isComplete } = await planLinks(accounts, since)
      if (calls.length === 0) return isComplete
      const [{ subject, records }] = calls
      const args = { subject, revision: this.revision, labels: this.labels(records) }
      assert.equal(this.call(this.hospital, 'charts', 'relabel', args).code, 'OK')
      afterCall?.()
    }
    assert.fail('the linking does not end')
  }

  /** The ids of what the custodian would erase next. */
  get leftovers() {
    const records = findLeftovers([this.log]).flatMap((call) => call.records)
    return records.map((record) => this.stored.get(toHex(record.subarray(0, 16))).id).sort()
  }

  withdraw(id) {
    const { record } = [...this.stored.values()].find((each) => each.id === id)
    const args = { subject: this.patient.account, records: [record], reason: 'duplicate' }
    assert.equal(this.call(this.hospital, 'charts', 'withdraw', args).code, 'OK')
  }

  close(call, test, actor = this.patient) {
    const records = [...this.stored.values()].filter(test).map(({ record }) => record)
    const { code } = this.call(actor, 'charts', call, { subject: this.patient.account, records })
    assert.equal(code, 'OK')
  }

  erase(...ids) {
    this.close('erase', ({ id }) => ids.includes(id))
  }

  /** What the doctor does not get. */
  get withheld() {
    const open = new Set(this.ask().entries.map(({ key }) => toHex(key)))
    return [...this.stored].flatMap(([key, resource]) => (open.has(key) ? [] : [resource]))
  }

  get withheldIds() {
    return this.withheld.map(({ id }) => id).sort()
  }
}

const uuidOf = (id) => `urn:uuid:00000000-0000-4000-8000-${toHex(Buffer.from(id.padEnd(6)))}`
const SERVER = 'https://example.org/fhir'
/** How senders name an entry, and how they refer to it. */
const STYLES = {
  relative: { refer: (type, id) => `${type}/${id}` },
  versioned: { refer: (type, id) => `${type}/${id}/_history/2` },
  absolute: {
    refer: (type, id) => `${SERVER}/${type}/${id}`,
    fullUrl: (type, id) => `${SERVER}/${type}/${id}`,
  },
  uuid: { refer: (_, id) => uuidOf(id), fullUrl: (_, id) => uuidOf(id) },
}

function resourcesIn({ refer }) {
  const to = (type, id) => ({ reference: refer(type, id) })
  const about = (resourceType, rest) => ({ resourceType, subject: to('Patient', 'ana'), ...rest })
  const prescription = about('MedicationRequest', { medicationReference: to('Medication', 'drug') })
  const listed = [to('DiagnosticReport', 'report'), to('DocumentReference', 'letter')]
  return {
    note: about('Composition', {
      encounter: to('Encounter', 'visit'),
      section: [{ entry: [to('MedicationRequest', 'first')], section: [{ entry: listed }] }],
    }),
    ana: { resourceType: 'Patient' },
    visit: about('Encounter'),
    report: about('DiagnosticReport', {
      result: [to('Observation', 'iron'), to('Observation', 'zinc')],
    }),
    iron: about('Observation', { code: { text: 'Iron' }, valueQuantity: { value: 13.5 } }),
    zinc: about('Observation', { code: { text: 'Zinc' }, valueQuantity: { value: 3.5 } }),
    letter: about('DocumentReference', {
      content: [{ attachment: { url: refer('Binary', 'file') } }],
    }),
    file: {
      resourceType: 'Binary',
      contentType: 'text/plain',
      data: base64('Iron: 13.50. Zinc follows.'),
    },
    first: prescription,
    second: prescription,
    drug: { resourceType: 'Medication', ingredient: [{ itemReference: to('Medication', 'salt') }] },
    salt: { resourceType: 'Medication' },
    trail: { resourceType: 'Provenance', target: [to('Binary', 'file'), to('Medication', 'drug')] },
  }
}

function bundleOf(style, ids, all = resourcesIn(style)) {
  const entry = (ids ?? Object.keys(all)).map((id) => ({
    fullUrl: style.fullUrl?.(all[id].resourceType, id),
    resource: { ...all[id], id },
  }))
  return JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry })
}

t.test('what goes with erased records is withheld, and stays out when sent again', async (t) => {
  const erasable = ['visit', 'report', 'iron', 'zinc', 'letter', 'first', 'second']
  const check = async (style, erased) => {
    const has = (...ids) => ids.some((id) => erased.includes(id))
    const expected = [
      ...erased,
      ...(has('report', 'iron', 'zinc', 'letter', 'first') ? ['note'] : []),
      ...(has('letter', 'iron') ? ['file'] : []),
      ...(has('first') && has('second') ? ['drug', 'salt'] : []),
    ].sort()
    const world = new ImportWorld()
    await world.import(bundleOf(STYLES[style]))
    assert.deepEqual(world.withheldIds, [])
    world.erase(...erased)
    assert.deepEqual(world.withheldIds, expected)
    assert.deepEqual(await world.import(bundleOf(STYLES[style])), expected)
  }
  const styles = fc.constantFrom(...Object.keys(STYLES))
  const sets = fc.subarray(erasable, { minLength: 1, maxLength: 3 })
  const examples = [
    ['uuid', ['first', 'second']],
    ['relative', ['zinc']],
    ['absolute', ['visit']],
  ]
  await t.resolves(fc.assert(fc.property(styles, sets, check), { seed: 58, numRuns: 24, examples }))
})

t.test('a file and its letter may come in two inputs, in either order', async (t) => {
  for (const [name, style] of Object.entries(STYLES)) {
    for (const order of [
      ['file', 'letter'],
      ['letter', 'file'],
    ]) {
      const world = new ImportWorld()
      for (const id of order) await world.import(bundleOf(style, ['ana', id]))
      const before = world.withheldIds
      world.erase('letter')
      t.same([before, world.withheldIds], [[], ['file', 'letter']], `${name}: ${order}`)
    }
  }
})

t.test('a document is linked with the records of earlier inputs', async (t) => {
  const world = new ImportWorld()
  await world.import(bundleOf(STYLES.relative, ['ana', 'first']))
  await world.import(bundleOf(STYLES.relative, ['ana', 'note']))
  t.same(world.withheldIds, [])
  world.erase('first')
  t.same(world.withheldIds, ['first', 'note'])
  t.same(await world.import(bundleOf(STYLES.relative, ['ana', 'note'])), ['note'])
})

t.test('a new version of a document alone keeps the links of the whole', async (t) => {
  const world = new ImportWorld()
  await world.import(bundleOf(STYLES.relative))
  await world.import(bundleOf(STYLES.relative, ['ana', 'note']))
  world.erase('zinc')
  t.same(world.withheldIds, ['note', 'zinc'])
})

t.test('a new prescription brings back the drug that went with the last one', async (t) => {
  const world = new ImportWorld()
  await world.import(bundleOf(STYLES.relative, ['ana', 'first', 'drug', 'salt']))
  world.erase('first')
  for (const name of ['drug', 'salt'])
    world.close('eraseLinked', ({ id }) => id === name, world.hospital)
  t.same(await world.import(bundleOf(STYLES.relative, ['ana', 'second', 'drug', 'salt'])), [])
  t.same(world.withheldIds, ['first'])
})

t.test('linking later gives the decisions of linking at the import', async (t) => {
  const closable = ['visit', 'report', 'iron', 'zinc', 'letter', 'first', 'second']
  const check = async (style, apart, isApartFirst, [erased, withdrawn, erasedLater]) => {
    const rest = Object.keys(resourcesIn(STYLES[style])).filter((id) => !apart.includes(id))
    const inputs = isApartFirst ? [['ana', ...apart], rest] : [rest, ['ana', ...apart]]
    const linked = new ImportWorld()
    const old = new ImportWorld({ isLinking: false })
    // Only these records' own content tells their links with a file, so erasing them loses those.
    const isLossy = erased === 'iron' || erased === 'letter' || erased === 'report'
    for (const world of [linked, old]) {
      for (const ids of inputs) await world.import(bundleOf(STYLES[style], ids))
      world.withdraw(withdrawn)
      if (isLossy) world.withdraw(erased)
      else world.erase(erased)
    }
    const closed = linked.withheldIds
    const afterCall = () => assert.ok(old.withheldIds.every((id) => closed.includes(id)))
    assert.ok(await old.link({ afterCall }))
    assert.deepEqual(old.withheldIds, closed)
    for (const world of [linked, old]) world.erase(erasedLater)
    assert.deepEqual(old.withheldIds, linked.withheldIds)
    // An erased record's `fullUrl` is gone, so its document is closed but not destroyed.
    if (style !== 'uuid') assert.deepEqual(old.leftovers, linked.leftovers)
    const { revision } = linked
    await linked.link()
    assert.equal(linked.revision, revision, 'what came with links is left alone')
  }
  const property = fc.property(
    fc.constantFrom(...Object.keys(STYLES)),
    fc.subarray(['file', 'drug', 'salt', 'second']),
    fc.boolean(),
    fc.shuffledSubarray(closable, { minLength: 3, maxLength: 3 }),
    check,
  )
  await t.resolves(fc.assert(property, { seed: 58, numRuns: 24 }))
})

async function oldWorld(inputs, all) {
  const world = new ImportWorld({ isLinking: false })
  for (const ids of inputs) await world.import(bundleOf(STYLES.relative, ['ana', ...ids], all))
  return world
}

t.test('a file whose citer was erased closes, and goes only on strong evidence', async (t) => {
  const all = resourcesIn(STYLES.relative)
  const coded = (code) => ({
    resourceType: 'Medication',
    code: { coding: [{ system: 'urn:x', code }] },
  })
  const more = { ...all, scan: all.file, drug: coded('1'), other: coded('2') }
  for (const [inputs, destroyed] of [
    [[['letter', 'file']], ['file']],
    [[['letter'], ['file']], []],
    [[['letter', 'file', 'scan']], []],
    [[['first', 'drug', 'other']], ['drug']],
    [[['first'], ['drug']], []],
  ]) {
    const world = await oldWorld(inputs, more)
    world.erase('letter', 'first')
    await world.link()
    t.same([world.withheldIds, world.leftovers], [inputs.flat().sort(), destroyed], String(inputs))
  }
})

t.test('a file stays open while its citer is unreadable, or of an unusual type', async (t) => {
  const all = resourcesIn(STYLES.relative)
  all.iron.extension = [{ url: 'urn:x', valueAttachment: { url: 'Binary/file' } }]
  const world = await oldWorld([['iron'], ['file']], all)
  t.same([await world.link({ unreadable: 'iron' }), world.withheldIds], [false, []])
  t.same([await world.link(), world.withheldIds], [true, []])
  world.erase('iron')
  t.same(world.leftovers, ['file'])
})

t.test('an old document goes with a record of a merged account', async (t) => {
  const world = await oldWorld([['note']])
  const other = await oldWorld([['first']])
  await world.link({ merged: [other] })
  t.same(findLeftovers([world.log, other.log]), [])
  other.erase('first')
  t.match(findLeftovers([world.log, other.log]), [{ link: 'added' }])
})

t.test('an undone erasure of a leftover is repeated only after another erasure', async (t) => {
  const world = await oldWorld([['note', 'first', 'second']])
  world.erase('first')
  await world.link()
  world.close('eraseLinked', ({ id }) => id === 'note', world.hospital)
  t.same(world.leftovers, [], 'while it waits')
  const erasure = world.log.rows.at(-1).transaction
  const signature = signerOf('governance 1').sign(
    erasureDecisionBytes(world.chain, erasure, 'undo'),
  )
  const args = { erasure, decision: 'undo', signature }
  t.equal(world.call(world.hospital, 'charts', 'decideErasure', args).code, 'OK')
  t.same(world.leftovers, [])
  world.erase('second')
  t.same(world.leftovers, ['note'])
})

t.test('linking opens only an old message, and is no news to a subscriber', async (t) => {
  const result = message('ORU^R01', obr(), obx('NM', '5.10'))
  const linked = new ImportWorld()
  const old = new ImportWorld({ isLinking: false })
  for (const world of [linked, old]) await world.import(result)
  const height = Number(old.log.rows.at(-1).height)
  const query = {
    subject: toHex(old.patient.account),
    reader: toHex(old.doctor.account),
    purpose: 'TREAT',
  }
  const news = (changedAfter) =>
    readableCharts(
      () => sourcesAt(old.reader, old.timeMs),
      { ...query, changedAfter },
      async () => {},
    )
  const before = await news(height - 1)
  for (const world of [linked, old]) await world.link()
  t.same([[...linked.opened], [...old.opened]], [[], ['DocumentReference']])
  t.same((await news(height)).items, [])
  t.same(await news(height - 1), before, 'a subscriber that is behind still gets it')
  old.close('erase', ({ resourceType }) => resourceType === 'Observation')
  t.equal(old.leftovers.length, 1)
})

t.test('an old message closes if collecting one of its results was forbidden', async (t) => {
  const old = new ImportWorld({ isLinking: false })
  await old.import(
    message('ORU^R01', obr(), obx('NM', '5.10')),
    (each) => each.resourceType !== 'Observation',
  )
  await old.link()
  t.same(
    [old.withheld.map((each) => each.resourceType), old.leftovers],
    [['DocumentReference'], []],
  )
})

t.test('a document that is too long to list goes with an unlisted record', async (t) => {
  const { ana, note, iron } = resourcesIn(STYLES.relative)
  const ids = Array.from({ length: 2010 }, (_, at) => `r${at}`)
  const section = [{ entry: ids.map((id) => ({ reference: `Observation/${id}` })) }]
  const all = {
    ana,
    note: { ...note, section },
    ...Object.fromEntries(ids.map((id) => [id, iron])),
  }
  const world = new ImportWorld()
  await world.import(bundleOf(STYLES.relative, undefined, all))
  world.erase(ids.at(-1))
  t.same(world.leftovers, [])
  await world.link({ since: world.log.rows.at(-2).height })
  t.same(world.leftovers, ['note'])
})

const skip = corpusPath('ips') === undefined && CORPUS_ABSENT
t.test("vendors' documents open whole, and close with any one entry", { skip }, async (t) => {
  const FACT = /^(?:Observation|Condition|AllergyIntolerance|Medication(?:Request|Statement))$/
  let count = 0
  for (const [folder, type] of [
    ['ips', 'Composition'],
    ['ccda-vendors', 'DocumentReference'],
  ]) {
    const files = readdirSync(corpusPath(folder)).filter((name) => /\.(?:json|xml)$/.test(name))
    for (const name of files) {
      const world = new ImportWorld()
      await world.import(readFileSync(join(corpusPath(folder), name)))
      t.same(world.withheldIds, [], name)
      const facts = [...world.stored.values()].filter(({ resourceType }) => FACT.test(resourceType))
      if (facts.length === 0) continue
      const fact = facts[(7 * count++) % facts.length]
      world.close('erase', (each) => each === fact)
      t.ok(
        world.withheld.some(({ resourceType }) => resourceType === type),
        name,
      )
    }
  }
  t.ok(count > 30)
})
