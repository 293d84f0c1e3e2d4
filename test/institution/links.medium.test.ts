// The links that an importer finds in its input, and what the ledger then opens.
import assert from 'node:assert/strict'
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { divideEntries } from '../../client/packs/plan-packs.ts'
import { readChart, readRows } from '../../contracts/charts/read.ts'
import { planVersions } from '../../institution/pack-import.ts'
import { resourceEntry, taggerOf } from '../../institution/resource-entry.ts'
import { StoredChart } from '../../institution/stored-chart.ts'
import { planImport } from '../../interop/fhir/plan.ts'
import { recognise } from '../../interop/fhir/record.ts'
import { memorySpool } from '../../interop/fhir/resource-store.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { toHex } from '../../primitives/bytes.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { ChartWorld } from '../helpers/chart-world.ts'
import { CORPUS_ABSENT, corpusPath } from '../helpers/corpus.ts'

const labeller = createLabeller()
const tags = createTagDictionary(new Uint8Array(32).fill(3))
const source = { system: 'urn:test', value: 'ward' }
const labelling = { source, tagOf: taggerOf(tags), resolve: () => undefined }
const base64 = (text) => Buffer.from(text).toString('base64')

class ImportWorld extends ChartWorld {
  /** By entry key in hex. */
  stored = new Map()

  constructor() {
    super()
    this.grant({ confidentialityMax: 'V' })
  }

  /** Returns the ids of what stayed out. */
  async import(text) {
    const open = async function* () {
      yield Buffer.from(text)
    }
    const input = await planImport([{ name: 'input', open }], { labeller, spool: memorySpool() })
    const subject = this.patient.account
    const client = { signer: () => ({ id: this.hospital.account }), nowMs: () => Date.now() }
    const chart = new StoredChart(
      { client, door: { packNotes: async () => [] } },
      {
        head: { revision: this.revision },
        rows: readRows(this.reader, subject, 0, this.revision),
        chart: readChart(this.reader, subject),
      },
      [],
    )
    const resources = recognise(input.allResources())
    const plan = await planVersions(chart, { subject, tags, source }, resources, Date.now())
    const entries = plan.versions.map(({ known: { resource }, record }) => {
      const entry = resourceEntry(resource, labelling)
      this.stored.set(toHex(record.subarray(0, 16)), { ...resource, record })
      return { ...entry, record, tags: plan.links.withTags(resource, entry.tags) }
    })
    for (const pack of divideEntries(entries)) assert.equal(this.store(pack), 'OK')
    return plan.closed.map(({ resource }) => resource.id).sort()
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

function bundleOf(style, ids) {
  const all = resourcesIn(style)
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
  const [styles, sets] = [
    fc.constantFrom(...Object.keys(STYLES)),
    fc.subarray(erasable, { minLength: 1, maxLength: 3 }),
  ]
  const examples = [
    ['uuid', ['first', 'second']],
    ['relative', ['zinc']],
    ['absolute', ['visit']],
  ]
  await t.resolves(
    fc.assert(fc.asyncProperty(styles, sets, check), { seed: 58, numRuns: 24, examples }),
  )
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
