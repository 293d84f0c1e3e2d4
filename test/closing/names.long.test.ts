// A record that cites a closed one does not give its name away. Hospital 2 reads hospital 1's charts.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import t from 'tap'
import { searchOwnCharts } from '../../cli/commands/record/repeating.ts'
import * as stele from '../../client/index.ts'
import { encodeNote } from '../../institution/charts/entry-note.ts'
import { IMPORTER } from '../../institution/charts/record-lookup.ts'
import { resourceEntry, taggerOf } from '../../institution/charts/resource-entry.ts'
import { enrol } from '../../institution/enrolment/enrolment.ts'
import { importFhir } from '../../institution/ingest/fhir-import.ts'
import { appendEntries, changeChart } from '../../institution/writes/chart-writes.ts'
import { planImport } from '../../interop/fhir/import/plan.ts'
import { memorySpool } from '../../interop/fhir/import/resource-store.ts'
import { createLabeller } from '../../interop/labels/labeller.ts'
import { LABEL_KINDS } from '../../primitives/calls/charts/pack-labels.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { eventually } from '../helpers/dev.ts'
import { startSampleNetwork } from '../helpers/networks/sample-network.ts'
import { settled } from '../helpers/time/settled.ts'

t.setTimeout(0)
const net = await startSampleNetwork(t, { members: 2 })
const hospital = net.institution(1)
const labeller = createLabeller()
const NAME = 'Gout of Quillfeather'
const NAMED = /quillfeather/i
const CODING = { system: 'http://snomed.info/sct', code: '90560007' }
const DETAILS = { who: 'The patient', device: 'test', reason: 'care' }

async function ok(...request) {
  const answer = await net.fhir(...request)
  assert.ok(answer.status < 300, `${request[1]} ${request[2]}: ${answer.status} ${answer.text}`)
  return answer
}
const put = (resource) => ok(1, 'PUT', `${resource.resourceType}/${resource.id}`, resource)

async function newCase() {
  const wallet = stele.createWallet({ chain: net.chain.id })
  const { tagKey } = wallet.addRelation(1)
  const { signer, sealKeys } = wallet.keys(0)
  const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  const { account: subject } = await enrol(hospital, 'patient', card)
  wallet.setAccount(0, subject)
  const { chain, transport } = net
  const client = stele.createClient({ chain, transport, account: wallet.account(0) })
  const tags = wallet.tags(0)
  await stele.grantConsent(client, { grantee: { member: 2 }, purposes: ['TREAT'], days: 2 }, tags)

  const id = stele.toHex(subject)
  const about = { subject: { reference: `Patient/${id}` } }
  const condition = {
    resourceType: 'Condition',
    id: `dx-${id.slice(0, 8)}`,
    ...about,
    identifier: [{ system: 'urn:oid:2.999.7', value: id }],
    code: { coding: [CODING], text: NAME },
  }
  const prescription = {
    resourceType: 'MedicationRequest',
    id: `rx-${id.slice(0, 8)}`,
    text: {
      status: 'generated',
      div: `<div xmlns="http://www.w3.org/1999/xhtml">Colchicine for ${NAME}</div>`,
    },
    status: 'active',
    intent: 'order',
    ...about,
    medicationCodeableConcept: { text: 'Colchicine' },
    requester: { reference: 'Practitioner/lind', display: 'Dr Lind' },
    reasonReference: [{ reference: `Condition/${condition.id}`, display: NAME }],
  }
  const asked = { subject, purpose: 'PATRQT', details: DETAILS }
  const own = async (type) =>
    (await stele.readChart(client, asked)).resources.find(
      ({ descriptor }) => descriptor.resourceType === type,
    )
  return {
    ...{ id, subject, client, tags, condition, prescription, own },
    erase: async () => stele.eraseRecords(client, [(await own('Condition')).record]),
    refuse: (rule) =>
      stele.setDirective(
        client,
        stele.compileDirective({ effect: 'deny', ...rule }, tags, Date.now()),
      ),
    rewritten: () =>
      eventually(
        async () =>
          (await stele.getChartLog(client, subject)).chart.entries.map((it) => it.version),
        (versions) => versions.includes(2),
      ),
    /** The prescription as a reader decrypts it, before any name is filled in. */
    async stored() {
      const pages = await Array.fromAsync(stele.readChartPages(client, asked))
      return pages
        .flatMap(({ resources }) => resources.map(({ bytes }) => Buffer.from(bytes).toString()))
        .find((text) => text.includes('Colchicine'))
    },
  }
}

/** What hospital 2 gets of the prescription by a search, a read and its history. */
async function served({ id }) {
  const search = await ok(2, 'GET', `MedicationRequest?patient=${id}`)
  const path = `MedicationRequest/${search.json.entry[0].resource.id}`
  const [read, history] = await Promise.all([ok(2, 'GET', path), ok(2, 'GET', `${path}/_history`)])
  const bundled = [search, history].flatMap(({ json }) => json.entry)
  return [read.json, ...bundled.map(({ resource }) => resource)]
}

async function isNamed(t, her) {
  for (const { reasonReference, text } of await served(her)) {
    t.equal(reasonReference[0].display, NAME)
    t.equal(text.div, her.prescription.text.div)
  }
}

async function isNotNamed(t, her) {
  const all = await served(her)
  t.notMatch(JSON.stringify(all), NAMED)
  t.equal(all[0].requester.display, 'Dr Lind')
  const stored = await her.stored()
  t.match(stored, /Dr Lind/)
  t.notMatch(stored, NAMED)
}

/** The check that each case has ended with, by its title. */
const lastChecks = new Map()

/** Checks at once, and again when all background work has ended. */
async function stays(check, t, her) {
  await check(t, her)
  lastChecks.set(t.name, (t) => check(t, her))
}

function planBundle(entry) {
  const open = async function* () {
    yield Buffer.from(JSON.stringify({ resourceType: 'Bundle', type: 'collection', entry }))
  }
  return planImport([{ name: 'input', open }], { labeller, spool: memorySpool() })
}
const importBundle = async ({ subject }, entry) =>
  importFhir(hospital, await planBundle(entry), { subject, source: IMPORTER, flush: false })

/** As release 0.4.0 did: every byte as it came, with a plain digest and no mark. */
async function storeAsReleased({ subject, tags }, entry) {
  const resources = (await planBundle(entry)).allResources()
  const labelling = { source: IMPORTER, tagOf: taggerOf(tags), resolve: () => undefined }
  await changeChart(hospital, subject, (chart) => {
    const entries = resources.map((resource) => ({
      ...resourceEntry(resource, labelling),
      record: chart.find({ subject, tags, source: IMPORTER }, resource).record,
      version: 1,
      note: encodeNote({
        content: { kind: 'digest', value: stele.fromHex(resource.digest) },
        changedMs: null,
      }),
    }))
    return appendEntries(hospital, chart, { kinds: LABEL_KINDS, entries, onStored() {} })
  })
}

/** The prescription cites a `fullUrl` that is not the diagnosis's id. */
function entriesByUrn({ condition, prescription }) {
  const fullUrl = `urn:uuid:${randomUUID()}`
  const reasonReference = [{ reference: fullUrl, display: NAME }]
  return [{ fullUrl, resource: condition }, { resource: { ...prescription, reasonReference } }]
}

const CASES = {
  async 'a refusal, an erasure and a resend'(t, her) {
    await put(her.condition)
    await put(her.prescription)
    await isNamed(t, her)
    const { consent } = await her.refuse({ codes: [CODING] })
    await isNotNamed(t, her)
    await stele.revokeConsent(her.client, consent)
    await isNamed(t, her)
    await her.erase()
    t.equal((await put(her.prescription)).json.meta.versionId, '1')
    await put({ ...her.prescription, status: 'completed' })
    await stays(isNotNamed, t, her)
  },

  async 'a reference by identifier, and a withdrawal'(t, her) {
    await put(her.condition)
    const reasonReference = [{ identifier: her.condition.identifier[0], display: NAME }]
    await put({ ...her.prescription, reasonReference })
    await isNamed(t, her)
    await ok(1, 'DELETE', `Condition/${her.condition.id}`)
    await stays(isNotNamed, t, her)
  },

  async 'an import reads back as it came, and the preview lists only written text'(t, her) {
    const entries = entriesByUrn(her)
    const { subject } = her.condition
    const plan = { resourceType: 'CarePlan', id: 'plan', status: 'active', intent: 'plan', subject }
    entries.push({ resource: { ...plan, description: `Diet for ${NAME.toUpperCase()}.` } })
    await importBundle(her, entries)
    const { bytes } = await her.own('MedicationRequest')
    t.equal(Buffer.from(bytes).toString(), JSON.stringify(entries[1].resource))
    t.equal((await importBundle(her, entries)).counts.stored, 0)
    const erased = [stele.toHex((await her.own('Condition')).record)]
    const preview = { erased: [], closed: [] }
    t.same(await searchOwnCharts(her.client, [her.client.signer()], erased, preview), {
      repeating: [
        { subject: her.subject, record: (await her.own('CarePlan')).record, kind: 'record' },
      ],
    })
    await her.refuse({ types: ['Condition'] })
    await stays(isNotNamed, t, her)
  },

  async 'the diagnosis comes after the prescription'(t, her) {
    await put(her.prescription)
    await isNamed(t, her)
    await put(her.condition)
    t.notMatch(await her.stored(), NAMED)
    await isNamed(t, her)
    t.equal((await served(her)).length, 4, 'the first version still opens')
    await her.refuse({ codes: [CODING] })
    await stays(isNotNamed, t, her)
  },

  async 'a diagnosis that never comes keeps its name when another is erased'(t, her) {
    await put({ ...her.condition, id: `other-${her.condition.id}`, code: { text: 'Asthma' } })
    await put(her.prescription)
    await her.erase()
    await hospital.door.removeNames({ subject: her.subject })
    await stays(isNamed, t, her)
  },

  async 'the diagnosis has no name of its own'(t, her) {
    await put({ ...her.condition, code: { coding: [CODING] } })
    await put(her.prescription)
    await her.rewritten()
    await isNamed(t, her)
    t.equal((await put(her.prescription)).json.meta.versionId, '2', 'a resend adds nothing')
    await her.erase()
    await stays(isNotNamed, t, her)
  },

  async 'she forbids collecting the diagnosis'(t, her) {
    await her.refuse({ actions: ['collect'], codes: [CODING] })
    await assert.rejects(put(her.condition), /403/)
    await put(her.prescription)
    await stays(isNotNamed, t, her)
  },

  async 'the forbidden diagnosis comes after the prescription'(t, her) {
    await her.refuse({ actions: ['collect'], codes: [CODING] })
    await put(her.prescription)
    t.match(await her.stored(), NAMED, 'nothing shows yet that the limit covers it')
    await assert.rejects(put(her.condition), /403/)
    await her.rewritten()
    await stays(isNotNamed, t, her)
  },

  async 'release 0.4.0 stored both, and she forbids collecting any more'(t, her) {
    const entries = entriesByUrn(her)
    await storeAsReleased(her, entries)
    const { consent } = await her.refuse({ actions: ['collect'], types: ['MedicationRequest'] })
    await her.erase()
    await her.rewritten()
    await isNotNamed(t, her)
    await stele.revokeConsent(her.client, consent)
    t.equal((await importBundle(her, entries)).counts.stored, 0)
    await her.refuse({ types: ['MedicationRequest'] })
    t.notMatch((await ok(2, 'GET', `MedicationRequest?patient=${her.id}`)).text, /Colchicine/)
  },
}

// Together, because several of them wait for the custodian's next pass.
await t.test('a closed record is not named by another', async (t) => {
  t.jobs = Object.keys(CASES).length
  for (const [title, run] of Object.entries(CASES))
    t.test(title, { timeout: 0 }, async (t) => run(t, await newCase()))
})

await t.test('background work changes none of these outcomes', { timeout: 0 }, async (t) => {
  await settled()
  t.jobs = lastChecks.size
  for (const [title, check] of lastChecks) t.test(title, { timeout: 0 }, check)
})
