// Patches, deletions, uploads, the catalogue and documents, against a real network.
import { randomBytes, randomUUID } from 'node:crypto'
import { join } from 'node:path'
import t from 'tap'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import * as stele from '../../../client/index.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { claimAccount } from '../../../institution/enrolment/unclaimed.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { historyOf, tagsOf } from '../../../primitives/calls/charts/chart-log.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { newsSinceNow } from '../../helpers/clients/news.ts'
import { eventually } from '../../helpers/dev.ts'
import { skipDelay } from '../../helpers/scenes/erasure.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { sharedWrites } from './shared-writes.ts'

t.setTimeout(0)
const LONG = { timeout: 300_000 }
const net = await startSampleNetwork(t, { members: 2 })
const { client, door } = net.institution(1)
const PATCH = { 'content-type': 'application/json-patch+json' }
const RESTRICTED = [
  { system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' },
]

const statusAt = async (...request) => (await net.fhir(...request)).status
async function ok(...request) {
  const { status, text, json } = await net.fhir(1, ...request)
  if (status >= 300) throw new Error(`${request[0]} ${request[1]}: ${status} ${text}`)
  return json
}
const nameOf = ({ resourceType, id }) => `${resourceType}/${id}`
const create = async (resource) => nameOf(await ok('POST', resource.resourceType, resource))
const found = async (query, member = 1) =>
  (await net.fhir(member, 'GET', query)).json.entry?.map(({ resource }) => nameOf(resource)) ?? []
const bundle = (type, ...entry) => ({ resourceType: 'Bundle', type, entry })
const entryOf = (method, url, resource, fullUrl) => ({
  fullUrl,
  resource,
  request: { method, url },
})
const set = (path, value) => [{ op: 'add', path, value }]
const person = () => ({
  resourceType: 'Patient',
  identifier: [{ system: 'urn:test:rest', value: randomUUID() }],
  name: [{ family: 'Varga' }],
})

// Member 2 may read this patient's records up to level N.
const me = await create(person())
const subject = { reference: me }
const account = stele.fromHex(me.slice(-64))
const keys = stele.keysFromSeeds(randomBytes(32), randomBytes(32))
const signKey = ed25519KeyId(keys.signer.publicKey)
const sealKey = keys.sealKeys.publicKey
await claimAccount(client, { account, signKey, sealKey })
const { chain, transport } = net
const patient = stele.createClient({ chain, transport, account: { id: account, ...keys } })
const terms = { grantee: { member: 2 }, purposes: ['TREAT'], days: 2, confidentialityMax: 'N' }
const tags = stele.createTagDictionary(await door.tagKey(account))
const { consent } = await stele.grantConsent(patient, terms, tags)

const result = (more) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { text: 'Pulse' },
  subject,
  ...more,
})
const versionsOf = async (name) =>
  historyOf((await getChartLog(client, account)).chart, stele.fromHex(name.slice(-64)))

// Two prescriptions of another patient. Their erasure waits while the other tests run.
const treated = await create(person())
const medication = (id) => ({ resourceType: 'Medication', id, code: { text: 'Amlodipine' } })
const prescription = (id, authoredOn) => ({
  resourceType: 'MedicationRequest',
  status: 'active',
  intent: 'order',
  subject: { reference: treated },
  medicationReference: { reference: `Medication/${id}` },
  authoredOn,
})
const withOwnDrug = (authoredOn) =>
  bundle(
    'transaction',
    entryOf('PUT', 'Medication/own', medication('own')),
    entryOf('POST', 'MedicationRequest', prescription('own', authoredOn)),
  )
await ok('PUT', 'Medication/listed', medication('listed'))
await create(prescription('listed', '2024-01-01'))
await ok('POST', '', withOwnDrug('2024-01-02'))
const idIn = (name) => stele.fromHex(name.slice(-64))
const prescribed = await found(`MedicationRequest?patient=${treated}`)
await stele.eraseRecords(client, prescribed.map(idIn), { subject: idIn(treated) })

await t.test('patches', LONG, async (t) => {
  const name = await create(result({ valueQuantity: { value: JSON.rawJSON('1.50') } }))
  await Promise.all(
    ['a', 'b', 'c'].map((text, at) =>
      ok('PATCH', name + (at ? '' : '?_format=json'), set('/note/-', { text }), PATCH),
    ),
  )
  const { text, json } = await net.fhir(1, 'GET', name)
  t.same(json.note.map((each) => each.text).sort(), ['a', 'b', 'c'], 'no update is lost')
  t.match(text, '"value":1.50')
  const other = await create(person())
  for (const [status, patch, headers] of [
    [412, set('/status', 'amended'), { 'if-match': 'W/"1"' }],
    [422, set('/status', 'done')],
    [400, set('/id', 'other')],
    [400, '[{"op":"add","path":"/code","value":{"text":"a","__proto__":{"x":1}}}]'],
    [422, set('/subject/reference', other)],
  ])
    t.equal(await statusAt(1, 'PATCH', name, patch, { ...PATCH, ...headers }), status)
  t.equal(await statusAt(2, 'PATCH', name, [], PATCH), 403)
  t.equal((await ok('PATCH', other, set('/gender', 'other'), PATCH)).gender, 'other')
})

await t.test('a patch keeps the level, names and tags of an imported record', LONG, async (t) => {
  const visit = randomUUID()
  const pulse = randomUUID()
  const resources = [
    { resourceType: 'Encounter', id: visit, status: 'arrived', class: { code: 'AMB' }, subject },
    // With a time and a value, its fingerprint does not depend on its status.
    result({
      id: pulse,
      effectiveDateTime: '2024-03-01',
      valueInteger: 60,
      encounter: { reference: `urn:uuid:${visit}` },
    }),
  ].map((resource) => ({ fullUrl: `urn:uuid:${resource.id}`, resource }))
  const file = { ...bundle('collection', ...resources), meta: { security: RESTRICTED } }
  const path = join(t.testdir({ 'a.json': JSON.stringify(file) }), 'a.json')
  const names = {}
  const onStored = (_subject, { id, resourceType }, { record }) =>
    (names[id] = `${resourceType}/${stele.toHex(record)}`)
  await withImportPlan([path], { labeller: createLabeller() }, (plan) =>
    importFhir(net.institution(1), plan, { subject: account, source: IMPORTER, onStored }),
  )
  await ok('PATCH', names[visit], set('/status', 'finished'), PATCH)
  const test = { op: 'test', path: '/encounter/reference', value: names[visit] }
  const answer = await ok('PATCH', names[pulse], [test, ...set('/status', 'amended')], PATCH)
  t.match(answer, { status: 'amended', encounter: { reference: names[visit] } })
  const [before, after] = (await versionsOf(names[pulse])).map(
    (each) => new Set(tagsOf(each).map((tag) => stele.toHex(tag))),
  )
  t.same([...before.difference(after)], [stele.toHex(tags.tagOf({ kind: 'source', ...IMPORTER }))])
  for (const [method, ...rest] of [['GET'], ['DELETE'], ['PATCH', [test], PATCH]]) {
    const withheld = await net.fhir(2, method, names[pulse], ...rest)
    const unknown = await net.fhir(2, method, `Observation/${'1'.repeat(64)}`, ...rest)
    t.same([withheld.status, withheld.text], [404, unknown.text], method)
  }
})

await t.test('a PUT that changes only labels is no news', LONG, async (t) => {
  const number = randomUUID()
  const identifier = [{ system: 'urn:oid:2.999.41', value: number }]
  const her = await create({ ...person(), identifier, birthDate: '1961-02-03' })
  const message = [
    `MSH|^~\\&|LAB|CITY|STELE|CITY|20240301120000+0000||ORU^R01|${number}|P|2.5.1`,
    `PID|1||${number}^^^&2.999.41&ISO^MR||Varga||19610203`,
    'OBR|1||LABELS-1^LAB|2823-3^Potassium^LN|||20240301110000+0000||||||||||||||||||F',
    'OBX|1|NM|2823-3^Potassium^LN||4.10|mmol/L|3.5-5.1|N|||F',
  ].join('\r')
  await ok('POST', '$ingest', message, { 'content-type': 'x-application/hl7-v2+er7' })
  const [converted] = await found(`Observation?patient=${her}`)
  const valueQuantity = { value: JSON.rawJSON('1.50'), unit: 'mmol/L' }
  const written = await create(result({ subject: { reference: her }, valueQuantity }))

  const keepDigits = (_name, value, { source }) =>
    typeof value === 'number' ? JSON.rawJSON(source) : value
  async function newsOfPut(name, security, change) {
    const stored = JSON.parse((await net.fhir(1, 'GET', name)).text, keepDigits)
    const news = await newsSinceNow(client, idIn(her))
    const resource = { ...stored, meta: { ...stored.meta, security } }
    const { meta } = await ok('PUT', name, { ...resource, ...change?.(stored) })
    t.equal(Number(meta.versionId), Number(stored.meta.versionId) + 1)
    return news()
  }
  const normal = [{ ...RESTRICTED[0], code: 'N' }]
  const reordered = (stored) => ({
    valueQuantity: Object.fromEntries(Object.entries(stored.valueQuantity).reverse()),
  })
  const corrected = (stored) => ({ valueQuantity: { ...stored.valueQuantity, value: 6.8 } })
  for (const [origin, name] of Object.entries({ written, converted })) {
    t.equal(await newsOfPut(name, RESTRICTED), 'none', `${origin}: a label`)
    t.equal(await newsOfPut(name, normal, reordered), 'none', `${origin}: the order of members`)
    t.equal(await newsOfPut(name, RESTRICTED, corrected), 'news', `${origin}: a label and a value`)
  }
})

await t.test('deletions', LONG, async (t) => {
  const [one, two, three] = await Promise.all(
    [1, 2, 3].map((valueInteger) => create(result({ valueInteger }))),
  )
  t.equal(await statusAt(2, 'DELETE', one), 403)
  t.equal(await statusAt(1, 'DELETE', one, undefined, { 'if-match': 'W/"2"' }), 412)
  t.equal(await statusAt(1, 'DELETE', `Observation?patient=${me}`), 412)
  t.same([await statusAt(1, 'DELETE', one), await statusAt(1, 'DELETE', one)], [200, 200])
  t.same([await statusAt(1, 'GET', one), await statusAt(2, 'GET', one)], [410, 404])
  t.match(await versionsOf(one), [{ state: 'withdrawn' }])
  const patching = (name) =>
    entryOf('PATCH', name, {
      resourceType: 'Binary',
      contentType: PATCH['content-type'],
      data: btoa(JSON.stringify(set('/status', 'amended'))),
    })
  const removal = entryOf('DELETE', two)
  t.equal(await statusAt(1, 'POST', '', bundle('transaction', removal, patching(two))), 400)
  t.equal(await statusAt(1, 'GET', two), 200, 'a refused transaction withdraws nothing')
  await ok('POST', '', bundle('transaction', removal, patching(three)))
  t.equal((await ok('GET', three)).status, 'amended')
  const left = await found(`Observation?patient=${me}`)
  t.same(
    [one, two, three].filter((name) => left.includes(name)),
    [three],
  )
  const doctor = await create({ resourceType: 'Practitioner', active: true })
  await ok('PATCH', doctor, set('/active', false), PATCH)
  const { entry } = await ok(
    'POST',
    '',
    bundle('batch', entryOf('DELETE', me), entryOf('DELETE', doctor), entryOf('GET', doctor)),
  )
  t.same(
    entry.map(({ response }) => Number.parseInt(response.status)),
    [405, 200, 410],
  )
})

await t.test('an upload follows the document that cites it', LONG, async (t) => {
  const upload = async (text, more) =>
    nameOf(await ok('POST', 'Binary', text, { 'content-type': 'text/plain', ...more }))
  const download = (at, url) => net.fhir(at, 'GET', url, undefined, { accept: 'text/plain' })
  const citing = (url, more) => ({
    resourceType: 'DocumentReference',
    status: 'current',
    subject,
    content: [{ attachment: { url } }],
    ...more,
  })
  const open = await upload('Walks well.')
  const closed = await upload('Sleeps well.')
  t.equal((await download(1, open)).text, 'Walks well.')
  const photo = { resourceType: 'Practitioner', photo: [{ url: open }] }
  t.equal(await statusAt(1, 'POST', 'Practitioner', photo), 422)
  const note = await create(citing(`${net.gateway(1).fhir}/${open}/_history/1`))
  await create(citing(closed, { meta: { security: RESTRICTED } }))
  await ok('PATCH', note, set('/description', 'Gait'), PATCH)
  const { url } = (await net.fhir(2, 'GET', note)).json.content[0].attachment
  t.equal((await download(2, url)).text, 'Walks well.')
  t.same(await found(`Binary?patient=${me}`, 2), [url], "the other has its document's level")
  t.equal((await download(1, closed)).text, 'Sleeps well.')
  const filed = await upload('Eats well.', { 'x-security-context': note })
  t.equal((await download(1, filed)).text, 'Eats well.')
  t.equal(await statusAt(2, 'GET', filed), 404, 'no record cites it yet')
  const telling = await upload('Takes dolutegravir for HIV.', { 'x-security-context': me })
  const plain = await create(citing(filed))
  const sensitive = await create(citing(telling))
  t.same([await statusAt(2, 'GET', plain), await statusAt(2, 'GET', sensitive)], [200, 404])
  t.equal((await download(2, filed)).headers.get('x-security-context'), note)

  const { headers } = await net.fhir(
    2,
    'GET',
    `Patient/$export?patient=${me}&_type=DocumentReference`,
    undefined,
    { prefer: 'respond-async' },
  )
  const job = headers.get('content-location')
  const { json } = await eventually(
    () => net.fhir(2, 'GET', job),
    ({ status }) => status !== 202,
  )
  t.same(
    json.output.map(({ type }) => type),
    ['DocumentReference'],
  )
  const lines = (await net.fhir(2, 'GET', json.output[0].url)).text.trim().split('\n')
  const files = lines.flatMap((line) => JSON.parse(line).content[0].attachment.data ?? [])
  t.same(files.map(atob).sort(), ['Eats well.', 'Walks well.'])
  await net.fhir(2, 'DELETE', job)
})

await t.test('the catalogue', LONG, async (t) => {
  const drug = (text, more) => ({ resourceType: 'Medication', code: { text }, ...more })
  const prescribe = (reference, to = subject) =>
    create({
      resourceType: 'MedicationRequest',
      status: 'active',
      intent: 'order',
      subject: to,
      medicationReference: { reference },
    })
  const id = `drug-${randomUUID()}`
  const other = await create(person())
  const mild = nameOf(await ok('PUT', `Medication/${id}`, drug('Paracetamol', { id })))
  const telling = await create(drug('Dolutegravir'))
  const open = await prescribe(mild)
  const closed = await prescribe(telling)
  t.same([await statusAt(2, 'GET', open), await statusAt(2, 'GET', closed)], [200, 404])
  const second = await prescribe(mild, { reference: other })
  const include = '_include=MedicationRequest:medication'
  t.same(await found(`MedicationRequest?patient=${other}&medication=${mild}&${include}`), [
    second,
    mild,
  ])
  t.same(await found(`MedicationRequest?patient=${me}&medication=${mild}`), [open])
  t.same(await found(`Medication?_id=${id}`), [mild])
  t.equal((await ok('PATCH', mild, set('/code/text', 'Ibuprofen'), PATCH)).meta.versionId, '2')
  t.equal((await ok('GET', `${mild}/_history`)).entry.length, 1)
  await ok('PATCH', open, set('/priority', 'routine'), PATCH)
  t.match(
    (await net.fhir(2, 'GET', `${me}/$summary`)).text,
    'Paracetamol',
    'the chart keeps its copy',
  )
  t.equal(
    await statusAt(1, 'POST', 'Medication', drug('A', { meta: { security: RESTRICTED } })),
    422,
  )

  const form = { resourceType: 'Questionnaire', status: 'active', url: `urn:test:${id}` }
  const condition = { 'if-none-exist': `url=${form.url}` }
  const name = nameOf(await ok('POST', 'Questionnaire', form, condition))
  t.equal(await statusAt(1, 'POST', 'Questionnaire', form, condition), 200)
  t.same(await found(`Questionnaire?url=${form.url}`), [name])
  for (const each of [mild, telling, name, name]) await ok('DELETE', each)
  t.same([await statusAt(1, 'GET', name), await found(`Questionnaire?url=${form.url}`)], [410, []])
})

await t.test('preconditions and shared resources', LONG, (t) => sharedWrites(t, net))

await t.test('a document can be read back', LONG, async (t) => {
  const [who, what] = [1, 2].map(() => ({ reference: `urn:uuid:${randomUUID()}` }))
  const head = {
    resourceType: 'Composition',
    status: 'final',
    type: { text: 'Note' },
    subject: who,
    date: '2024-03-09',
    author: [who],
    title: 'Note',
    section: [{ entry: [what] }],
  }
  const sent = bundle(
    'document',
    { resource: head },
    { fullUrl: who.reference, resource: person() },
    { fullUrl: what.reference, resource: result({ subject: who }) },
  )
  const { status, headers, json } = await net.fhir(1, 'POST', 'Bundle', sent)
  t.same([status, await statusAt(2, 'GET', nameOf(json))], [201, 404])
  t.match(await found(headers.get('location')), [/^Composition/, /^Observation/, /^Patient/])
  t.match(await ok('POST', `${nameOf(json)}/$validate`), { issue: [{ severity: 'information' }] })

  const url = nameOf(await ok('POST', 'Binary', 'Hears well.', { 'content-type': 'text/plain' }))
  const letter = { resourceType: 'DocumentReference', status: 'current', subject: who }
  sent.entry.push({ resource: { ...letter, content: [{ attachment: { url } }] } })
  const { entry } = await ok('POST', 'Bundle', sent)
  const hers = entry[0].resource.subject.reference
  t.same(await found(`Binary?patient=${hers}`), [url], 'an upload that it cites is in the chart')
})

await t.test("writes and conflicts reveal no other hospital's account", LONG, async (t) => {
  const her = { ...person(), birthDate: '1980-02-03' }
  const reference = await create(her)
  const writeTo = (name) =>
    net.fhir(2, 'POST', 'Observation', result({ subject: { reference: name } }))
  const elsewhere = await writeTo(reference)
  const nobody = await writeTo(`Patient/${'a'.repeat(64)}`)
  t.same([elsewhere.status, elsewhere.text], [422, nobody.text])

  t.equal(await statusAt(2, 'POST', 'Patient', { ...her, birthDate: '1955-05-05' }), 201)
  const { json, text } = await net.fhir(1, 'GET', `${reference}/$conflicts`)
  t.same(
    json.issue.map(({ code }) => code),
    ['informational'],
  )
  t.notMatch(text, /\b1955\b/, 'nothing of an account that the caller may not read')
})

await t.test('validation, and errors before any route', LONG, async (t) => {
  const wrapped = (resource, valueCode) => ({
    resourceType: 'Parameters',
    parameter: [
      { name: 'resource', resource },
      { name: 'mode', valueCode },
    ],
  })
  for (const [status, severity, ...request] of [
    [200, 'information', 'POST', 'Patient/$validate', person()],
    [200, 'error', 'POST', 'Observation/$validate', wrapped(result({ status: 'done' }), 'create')],
    [200, 'error', 'POST', `${me}/$validate`, wrapped(person(), 'update')],
    [200, 'error', 'POST', `${me}/$validate?mode=delete`],
    [400, 'error', 'POST', 'Patient/$validate?profile=urn:other', person()],
    [400, 'error', 'GET', 'Patient/%E0%A4'],
    [414, 'error', 'GET', `Patient/${'a'.repeat(300)}`],
    [431, 'error', 'GET', `Patient?name=${'a'.repeat(17_000)}`],
    [406, 'error', 'POST', 'Patient', person(), { accept: 'application/fhir+xml' }],
  ]) {
    const json = { resourceType: 'OperationOutcome', issue: [{ severity }] }
    t.match(await net.fhir(1, ...request), { status, json }, request[1].slice(0, 40))
  }
})

await t.test('leaves the shared gateway as it was', LONG, async () => {
  await stele.revokeConsent(patient, consent)
})

await t.test('a drug that went with its prescription returns with the next', LONG, async (t) => {
  async function hurryErasures() {
    const erasures = await stele.listErasures(client, { subject: idIn(treated) })
    for (const { id, waiting } of erasures)
      if (waiting) await skipDelay(client, net.folderOf(1), id)
    return erasures
  }
  await eventually(
    hurryErasures,
    (erasures) => erasures.flatMap(({ records, waiting }) => (waiting ? [] : records)).length === 4,
  )
  const now = new Date(Date.now() + 60_000).toISOString()
  t.equal(await statusAt(1, 'POST', 'MedicationRequest', prescription('own', now)), 410)
  await create(prescription('listed', now))
  await ok('POST', '', withOwnDrug(now))
  const names = await found(`${treated}/$everything`)
  t.equal(names.filter((name) => name.startsWith('Medication/')).length, 2)
})
