// What release 0.3.0 stored stays closed, although today's converters give it another shape or id.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import t from 'tap'
import { APPLICATION_SYSTEM } from '../../clinical/origin.ts'
import { readChart, readRows } from '../../contracts/charts/read.ts'
import { CurrentChart } from '../../institution/updates/current-chart.ts'
import { draftUpdate } from '../../institution/updates/drafts.ts'
import { planResources } from '../../institution/updates/plan-resources.ts'
import { WorkingView } from '../../institution/updates/working-view.ts'
import { resourceEntry, taggerOf } from '../../institution/charts/resource-entry.ts'
import { keyTagsOf } from '../../institution/charts/tagged-chart.ts'
import { resourcesOf } from '../../institution/enrolment/claim.ts'
import { describeArrival } from '../../institution/tombstones/arrival.ts'
import { findBlockedByTombstones } from '../../institution/tombstones/consult.ts'
import { RemovedRecords } from '../../institution/tombstones/rules.ts'
import { convertCcda } from '../../interop/ccda/convert.ts'
import { mainCodings } from '../../interop/fhir/fields.ts'
import { convertMessage } from '../../interop/hl7v2/convert.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import { createTagDictionary } from '../../privacy/tags.ts'
import { ConsentWorld } from '../helpers/worlds/consent-world.ts'
import { pressure, prose, report } from '../helpers/inputs/departments.ts'
import { MemoryChart } from '../helpers/worlds/memory-chart.ts'

const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8')
const tags = createTagDictionary(new Uint8Array(32).fill(3))
const labeller = createLabeller()
const urnOf = ({ id }) => `urn:uuid:${id}`
const message = (text) => convertMessage(Buffer.from(text)).conversions[0]
const document = (day, title = 'Summary') => {
  const text = read('../cases/real-charts/ccda-open-order.xml')
  return convertCcda(Buffer.from(text.replace('20261105', day).replace('Summary', title)))
}

const RESULTS = JSON.parse(read('../interop/updates-0b3c5777.json')).resources
const isDocument = ({ resourceType }) => resourceType === 'DocumentReference'
const DOCUMENT = resourcesOf(document('20200105')).map((each) =>
  isDocument(each) ? { ...each, id: `00000000${each.id.slice(8)}` } : each,
)

/** A ledger whose entries have no fingerprints. */
class Released extends ConsentWorld {
  constructor(resources, isRestricted = (_resource) => false) {
    super()
    this.resources = resources
    const patient = resources.find(({ resourceType }) => resourceType === 'Patient')
    const entries = planResources(resources, urnOf, urnOf(patient), labeller).map((each, at) => {
      const confidentiality = isRestricted(resources[at]) ? 'R' : 'N'
      const draft = { ...each, confidentiality, moreTags: keyTagsOf(resources[at]) }
      const entry = resourceEntry(draft, { tagOf: taggerOf(tags), resolve: () => undefined })
      return { ...entry, record: this.recordId(each.id) }
    })
    assert.equal(this.store(entries), 'OK')
  }

  labels(...given) {
    return { ...super.labels(...given), kinds: ['type', 'code', 'day', 'instance'] }
  }

  get log() {
    const { reader, revision, patient } = this
    const rows = readRows(reader, patient.account, 0, revision)
    return { head: { revision }, rows, chart: readChart(reader, patient.account) }
  }

  /** Returns a function that tells why a resource now stays out. */
  erase(isErased) {
    const records = this.resources.filter(isErased).map(({ id }) => this.recordId(id))
    const args = { subject: this.patient.account, records: records.sort(Buffer.compare) }
    assert.equal(this.send(this.patient, 'charts', 'erase', args).code, 'OK')
    const closed = new RemovedRecords(this.log, tags)
    return (json) => closed.bars(describeArrival(json, mainCodings(json.resourceType, json)))
  }

  /** The types of the resources that the tombstones keep out, if all of them are new. */
  async barredOf(resources) {
    const client = { nowMs: () => 0, signer: () => ({ id: new Uint8Array(32) }) }
    const chart = { log: this.log, parts: { client, custodian: {} }, find: () => ({ packed: [] }) }
    const patient = resources.find(({ resourceType }) => resourceType === 'Patient')
    const sent = planResources(resources, urnOf, urnOf(patient), labeller).map((resource) => ({
      resource,
    }))
    const barred = await findBlockedByTombstones(
      chart,
      { subject: this.patient.account, tags },
      sent,
    )
    return [...barred.keys()].map(({ resource }) => resource.resourceType).sort()
  }

  draft(conversion) {
    const { log, patient, resources } = this
    const stored = { log, byName: (_scope, name) => ({ record: this.recordId(name), packed: [] }) }
    const chart = new CurrentChart({}, stored, { subject: patient.account, tags })
    chart.read = async (entries) =>
      entries.map((entry) => {
        const record = recordIdOf(log.chart, entry)
        const resource = resources.find(({ id }) => equalBytes(this.recordId(id), record))
        return { record, entry, resource, fullUrl: urnOf(resource) }
      })
    return draftUpdate(conversion, new WorkingView([chart]), labeller)
  }
}

t.test('a document that is stored under another id is a resend', async (t) => {
  const chart = new Released(DOCUMENT)
  t.ok((await chart.draft(document('20200105'))) === undefined, 'the same bytes')
  t.ok(await chart.draft(document('20200105', 'Transfer')), 'another one of that day')
})

t.test('a document that was erased under another id stays out', async (t) => {
  const bars = new Released(DOCUMENT).erase(isDocument)
  t.equal(bars(resourcesOf(document('20200105')).at(-1)), 'erased')
  t.equal(bars(resourcesOf(document('20200106')).at(-1)), undefined)
})

t.test('two erased halves do not return as a panel', async (t) => {
  const bars = new Released(RESULTS).erase((each) => each.valueQuantity?.value >= 80)
  const sent = resourcesOf(message(report(8, 'F', ...pressure('F', '190', '80'))))
  const panel = sent.find((each) => each.component)
  t.equal(bars(panel), 'erased')
  t.equal(bars({ ...panel, effectiveDateTime: '2024-03-05' }), undefined)
})

t.test('a whole text or pressure is as closed as each of its parts', async (t) => {
  const sent = message(report(8, 'C', ...prose('C', 'A', 'cyst.'), ...pressure('C', '190', '80')))
  for (const [part, levels] of [
    ['No', ['R', 'N']],
    ['cyst.', ['R', 'N']],
    [190, ['N', 'R']],
    [80, ['N', 'R']],
  ]) {
    const isPart = (each) => (each.valueString ?? each.valueQuantity?.value) === part
    const { changed } = await new Released(RESULTS, isPart).draft(sent)
    const text = changed.find(({ resource }) => resource.valueString === 'A\ncyst.')
    const panel = changed.find(({ resource }) => resource.component)
    t.same([text.draft.confidentiality, panel.draft.confidentiality], levels, String(part))
  }
})

t.test('the Device of an erased implant procedure stays out with it', async (t) => {
  const coded = (code) => `<code code="${code}" codeSystem="2.16.840.1.113883.6.96"/>`
  const entry = (name, code, device) => `<entry><${name} moodCode="EVN">${coded(code)}
    <statusCode code="completed"/><effectiveTime value="20190304"/><participant typeCode="DEV">
    <participantRole><playingDevice>${coded(device)}</playingDevice></participantRole>
    </participant></${name}></entry>`
  const listing = (...entries) => {
    const section = `<section><code code="46264-8"/>${entries.join('')}</section>`
    const text = read('../cases/real-charts/ccda-open-order.xml')
    return resourcesOf(convertCcda(Buffer.from(text.replace(/<section>.*<\/section>/s, section))))
  }
  const pacemaker = entry('procedure', '307280005', '14106009')
  const chart = new Released(listing(pacemaker).filter((each) => each.resourceType !== 'Device'))
  chart.erase(({ resourceType }) => resourceType === 'Procedure')
  t.same(await chart.barredOf(listing(pacemaker)), ['Device', 'Procedure'])
  const others = [entry('procedure', '52734007', '304120007'), entry('supply', '1', '14106009')]
  t.same(
    await chart.barredOf(listing(pacemaker, ...others)),
    ['Device', 'Procedure'],
    'another implant and a supplied device go in',
  )
})

t.test('a text that stays beside a report is as closed as that report', async (t) => {
  const isText = (each) => 'valueString' in each
  const signed = new MemoryChart()
  await signed.send(report(2, 'F', ...prose('F', 'Left breast:', 'Invasive carcinoma.')))
  const stored = [...signed.records.values()].map(({ text }) => JSON.parse(text))
  const sent = message(report(3, 'C', ...prose('C', 'The carcinoma is', 'HER2 positive.')))
  const { changed } = await new Released(stored, isText).draft(sent)
  const texts = changed.filter(({ resource }) => isText(resource))
  t.same(
    texts.map(({ draft }) => draft.confidentiality),
    ['R', 'R'],
  )
})

t.test('an application cannot test for an erased code', async (t) => {
  const result = RESULTS.find(({ resourceType }) => resourceType === 'Observation')
  const bars = new Released(RESULTS).erase((each) => each === result)
  const guess = { resourceType: 'Observation', code: result.code }
  t.equal(bars(guess), 'erased')
  t.equal(bars({ ...guess, meta: { tag: [{ system: APPLICATION_SYSTEM, code: 'a' }] } }), undefined)
})
