// FHIR writes against a real network. Each case makes its own patients.
import { randomBytes, randomUUID } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { request as httpRequest } from 'node:http'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { revokeConsent, setDirective, withdrawRecords } from '../../../client/actions/all.ts'
import { getChartLog } from '../../../client/actions/get-chart-log.ts'
import { compileDirective } from '../../../client/directives/choices.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { gatewayKeyOf } from '../../../gateway/gateway.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { instanceOf } from '../../../institution/charts/resource-entry.ts'
import { levelOf } from '../../../institution/charts/stored-chart.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { flagsOf, historyOf, tagsOf } from '../../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { eventually } from '../../helpers/dev.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { chartsOfCommand, tangledExport } from '../../helpers/inputs/tangled-export.ts'

t.setTimeout(0)
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 600_000 })
const net = await startSampleNetwork(t, { members: 1 })
const { client, door } = net.institution(1)
const directory = toHex(client.signer().id)
const labeller = createLabeller()
const synthea = corpusPath('fhir/synthea')

const send = (method, path, body, headers) => net.fhir(1, method, path, body, headers)
const MRN = 'https://hospital.example/mrn'
const HIV = { coding: [{ system: 'http://snomed.info/sct', code: '86406008' }] }
const mrn = () => [{ system: MRN, value: randomUUID() }]
const urn = () => `urn:uuid:${randomUUID()}`
const patient = (more = {}) => ({
  resourceType: 'Patient',
  identifier: mrn(),
  name: [{ family: 'Okafor', given: ['Ada'] }],
  birthDate: '1980-02-03',
  ...more,
})
const observation = (reference, more = {}) => ({
  resourceType: 'Observation',
  status: 'final',
  code: { coding: [{ system: 'http://loinc.org', code: '8867-4' }] },
  subject: { reference },
  ...more,
})
const condition = (reference, more = {}) => ({
  resourceType: 'Condition',
  code: HIV,
  subject: { reference },
  ...more,
})
const procedure = (reference, reason) => ({
  resourceType: 'Procedure',
  status: 'completed',
  subject: { reference },
  reasonReference: [{ reference: reason }],
})
const post = (resource, fullUrl = urn(), more = {}) => ({
  fullUrl,
  resource,
  request: { method: 'POST', url: resource.resourceType, ...more },
})
const bundle = (entry, type = 'transaction') => ({ resourceType: 'Bundle', type, entry })
const statuses = ({ json, text }) =>
  json.entry?.map(({ response }) => Number.parseInt(response.status)) ?? text
const idsOf = ({ json }) => json.entry.map(({ response }) => response.location.split('/')[1])
const diagnosis = ({ json }) => json.issue.map(({ diagnostics }) => diagnostics).join('\n')

async function create(resource) {
  const { status, json, text } = await send('POST', resource.resourceType, resource)
  if (status !== 201) throw new Error(`${status} ${text}`)
  return json
}
async function newPatient() {
  const made = await create(patient())
  return { made, account: made.id, me: `Patient/${made.id}` }
}
const chartOf = async (account) => (await getChartLog(client, fromHex(account))).chart
const versionsIn = async (account) =>
  (await chartOf(account)).entries.filter((entry) => !decodeFlags(flagsOf(entry)).internal)
const newest = async (account, id) => historyOf(await chartOf(account), fromHex(id)).at(-1)
const accountsWith = (identifiers) =>
  door.findAccounts({
    identifiers,
    names: [],
    birthDates: [],
    sourceIds: [],
    linkedIds: [],
    deceased: false,
  })

/** As `stele record put`. Returns the record of each stored resource, by the resource's id. */
async function recordPut(t, account, resources) {
  const file = join(t.testdir(), 'export.ndjson')
  writeFileSync(file, resources.map((each) => JSON.stringify(each)).join('\n'))
  const records = {}
  const onStored = (_subject, { id }, { record }) => (records[id] = toHex(record))
  await withImportPlan([file], { labeller }, (plan) =>
    importFhir(net.institution(1), plan, { subject: fromHex(account), source: IMPORTER, onStored }),
  )
  return records
}

await t.test('Synthea bundles', { ...long(), skip: !synthea && CORPUS_ABSENT }, async (t) => {
  const names = readdirSync(synthea).sort()
  const [shared, people] = [/Information/, /^[A-Z]/].map((kind) =>
    names.filter((n) => kind.test(n)),
  )
  const chosen = process.env['STELE_TEST_ALL'] ? people : [people[0], people[1], people[11]]
  for (const name of [chosen[0], ...shared, ...chosen.slice(1)]) {
    const path = join(synthea, name)
    const answer = await send('POST', '', readFileSync(path))
    if (!t.equal(answer.status, 200, name)) t.comment(answer.text.slice(0, 600))
    const expected = await withImportPlan([path], { labeller }, (plan) => [...plan.summaries()])
    const ids = idsOf(answer)
    const account = ids[expected.find(({ resourceType }) => resourceType === 'Patient')?.entry]
    const charts = await Promise.all([directory, account ?? directory].map(chartOf))
    const stored = expected.map(({ entry, resourceType }) => {
      if (resourceType === 'Patient') return 'N'
      return levelOf(charts.flatMap((chart) => historyOf(chart, fromHex(ids[entry]))).at(-1))
    })
    t.same(
      stored,
      expected.map(({ confidentiality }) => confidentiality),
      'the levels of record check',
    )
    if (name !== chosen[1] && name !== shared[0]) continue
    const count = async () =>
      (await versionsIn(directory)).length + (await versionsIn(account ?? directory)).length
    const before = await count()
    const again = await send('POST', '', readFileSync(path))
    t.same([idsOf(again), [...new Set(statuses(again))]], [ids, [200]], 'a repeat finds the same')
    t.equal(await count(), before, 'and stores nothing')
  }
})

// The next six cases run together.
t.jobs = 6
t.test('create and update', long(), async (t) => {
  const { made, account, me } = await newPatient()
  const same = await send('POST', 'Patient', { ...made, id: undefined })
  t.match(same, { status: 200, json: { id: account, meta: made.meta } }, 'the same patient again')
  const twin = await send('POST', 'Patient', { ...made, birthDate: '1999-09-09' })
  t.equal(twin.status, 409)
  t.match(diagnosis(twin), /birthDate/)
  t.notMatch(twin.text, new RegExp(`${account}|1980|1999`))

  const code = { system: 'https://hospital.example/lab', code: randomUUID() }
  const text = JSON.stringify(
    observation(me, { code: { coding: [code] }, valueQuantity: { value: 7 } }),
  )
  const first = await send('POST', 'Observation', text.replace(':7}', ':1.50}'))
  const path = `Observation/${first.json.id}`
  t.equal(first.status, 201)
  t.equal(first.headers.get('location'), `${net.gateway(1).fhir}/${path}/_history/1`)
  const read = await send('GET', path)
  t.match(read.text, '"value":1.50')
  // On a slow machine the index may be late, but then the answer must say so.
  const found = await eventually(
    () => send('GET', `Observation?code=${code.system}|${code.code}`),
    ({ text: answer }) => !answer.includes('may not be indexed yet'),
  )
  t.match(found.json.entry, [{ resource: { id: first.json.id } }], 'searchable at once')

  const put = (body, headers) => send('PUT', path, body, headers)
  t.equal((await put(read.text)).headers.get('etag'), 'W/"1"', 'unchanged content')
  const amended = { ...read.json, status: 'amended' }
  t.equal((await put(amended, { 'if-match': 'W/"2"' })).status, 412)
  const rivals = await Promise.all(
    ['amended', 'corrected'].map((status) => put({ ...amended, status }, { 'if-match': 'W/"1"' })),
  )
  t.same(rivals.map(({ status }) => status).sort(), [200, 412], 'no update is lost')
  const closed = await put({ ...amended, code: HIV }, { prefer: 'return=minimal' })
  t.same([closed.text, closed.headers.get('etag')], ['', 'W/"3"'])
  const back = await put(read.text, { prefer: 'return=OperationOutcome' })
  t.match(diagnosis(back), /^updated: .*_history\/4$/, 'earlier content becomes current again')

  const many = await Promise.all([1, 2, 3].map(() => create(observation(me))))
  t.equal(new Set(many.map(({ id }) => id)).size, 3, 'concurrent creates')
  const other = await newPatient()
  t.equal((await put({ ...amended, subject: { reference: other.me } })).status, 422, 'no move')
  const wrongType = condition(me, { id: first.json.id })
  t.equal((await send('PUT', `Condition/${first.json.id}`, wrongType)).status, 422)

  const records = [fromHex(many[0].id)]
  await withdrawRecords(client, { subject: fromHex(account), records, reason: 'entered-in-error' })
  t.equal((await send('PUT', `Observation/${many[0].id}`, many[0])).status, 410)
})

t.test('a bundle that is sent again does not undo a later update', long(), async (t) => {
  const url = urn()
  const sent = bundle([post(patient(), url), post(observation(url, { valueInteger: 60 }))])
  const [account, id] = idsOf(await send('POST', '', sent))
  for (const [path, change] of [
    [`Observation/${id}`, { status: 'amended', valueInteger: 70 }],
    [`Patient/${account}`, { gender: 'female' }],
  ]) {
    const { json } = await send('GET', path)
    await send('PUT', path, { ...json, ...change })
    t.same(statuses(await send('POST', '', sent)), [200, 200])
    t.has((await send('GET', path)).json, { ...change, meta: { versionId: '2' } })
  }
})

t.test('ids that the client chooses, and conditions', long(), async (t) => {
  const id = `p-${randomBytes(6).toString('hex')}`
  const visit = mrn()
  const person = patient({ id })
  t.match(await send('PUT', `Patient/${id}`, person), { status: 201, json: { id } })
  const me = `Patient/${id}`
  const own = observation(me, { id, identifier: visit })
  t.match(await send('PUT', `Observation/${id}`, own), { status: 201, json: own })
  t.match((await send('GET', `Observation/${id}`)).json, own)

  const query = `identifier=${MRN}|${visit[0].value}`
  const body = observation(me, { identifier: visit, status: 'amended' })
  const kept = await send('POST', 'Observation', body, { 'if-none-exist': query })
  t.match(kept, { status: 200, json: { id, status: 'final' } })
  const updated = await send('PUT', `Observation?${query}`, body)
  t.match(updated, { status: 200, json: { id, meta: { versionId: '2' } } })
  t.equal((await send('PUT', 'Observation?identifier=', body)).status, 400)

  const fresh = mrn()
  const header = { 'if-none-exist': `identifier=${MRN}|${fresh[0].value}` }
  const once = () => send('POST', 'Observation', observation(me, { identifier: fresh }), header)
  t.same((await Promise.all([once(), once()])).map(({ status }) => status).sort(), [200, 201])
  const several = await send('PUT', 'Observation?code=8867-4', body)
  t.equal(several.status, 412)

  const npi = mrn()
  const unknown = mrn()
  const doctor = await create({ resourceType: 'Practitioner', identifier: npi })
  const again = { resourceType: 'Practitioner', identifier: [...mrn(), ...npi] }
  t.match(await send('POST', 'Practitioner', again), { status: 200, json: { id: doctor.id } })
  const by = (type, [{ value }]) => `${type}?identifier=${MRN}|${value}`
  const entries = [
    post(
      observation(by('Patient', person.identifier), {
        performer: [npi, unknown].map((each) => ({ reference: by('Practitioner', each) })),
        derivedFrom: [{ reference: by('Observation', visit) }],
      }),
    ),
    { request: { method: 'GET', url: me } },
  ]
  const { json } = await send('POST', '', bundle(entries), { prefer: 'return=representation' })
  t.has(json.entry[0].resource, {
    subject: { reference: me },
    derivedFrom: [{ reference: `Observation/${id}` }],
  })
  t.same(json.entry[0].resource.performer, [
    { reference: `Practitioner/${doctor.id}` },
    { type: 'Practitioner', identifier: unknown[0] },
  ])
  t.match(json.entry[0].response.outcome.issue[1], { severity: 'warning' })
  t.equal(json.entry[1].resource.id, id)
})

t.test('labels follow references, however the target was stored', long(), async (t) => {
  const { made, account, me } = await newPatient()
  const records = await recordPut(t, account, [
    { ...made, id: 'p', meta: undefined },
    condition('Patient/p', { id: 'hiv' }),
    observation('Patient/p', { id: 'pulse' }),
  ])
  const levelAfter = async (resource) => levelOf(await newest(account, (await create(resource)).id))
  t.equal(await levelAfter(procedure(me, `Condition/${records.hiv}`)), 'V', 'from record put')
  t.equal(await levelAfter(procedure(me, `Observation/${records.pulse}`)), 'N')
  const alias = randomBytes(6).toString('hex')
  const early = await create(procedure(me, `Condition/${alias}`))
  await send('PUT', `Condition/${alias}`, condition(me, { id: alias }))
  t.equal(levelOf(await newest(account, early.id)), 'V', 'a closed resource that comes last')
  t.equal(await levelAfter(procedure(me, `Condition/${alias}`)), 'V', 'by alias')

  const pulse = observation(me, { id: records.pulse, status: 'amended' })
  const updated = await send('PUT', `Observation/${records.pulse}`, pulse)
  t.equal(updated.headers.get('etag'), 'W/"2"')
  const tags = createTagDictionary(await door.tagKey(fromHex(account)))
  const wanted = toHex(tags.tagOf(instanceOf('Observation/pulse')))
  t.ok(
    tagsOf(await newest(account, records.pulse))
      .map(toHex)
      .includes(wanted),
    'instance tag',
  )
  const exported = await recordPut(t, account, [{ ...pulse, status: 'corrected' }])
  t.same(exported, { [records.pulse]: records.pulse }, 'record put knows a record id')
})

t.test('a transaction is stored whole or not at all', long(), async (t) => {
  const { account, me } = await newPatient()
  const newcomer = patient()
  const url = urn()
  const drug = urn()
  const request = (reference) => ({
    resourceType: 'MedicationRequest',
    status: 'active',
    intent: 'order',
    subject: { reference },
    medicationReference: { reference: drug },
  })
  const good = [
    post(newcomer, url),
    post(request(url)),
    post(request(me)),
    post({ resourceType: 'Medication', code: { text: 'Paracetamol' } }, drug),
  ]
  const bad = [
    [422, post(observation(me, { status: 'done' }))],
    [422, post(observation(`Patient/${'0'.repeat(64)}`))],
    [422, post(observation(url, { encounter: { reference: 'Encounter?identifier=a|b' } }))],
    [405, { request: { method: 'DELETE', url: me } }],
  ]
  for (const [status, last] of bad) {
    const answer = await send('POST', '', bundle([...good, last]))
    t.equal(answer.status, status, diagnosis(answer))
    t.match(answer.json.issue[0].expression[0], /^Bundle\.entry\[4\]/)
  }
  t.same([(await versionsIn(account)).length, await accountsWith(newcomer.identifier)], [1, []])

  const answer = await send('POST', '', bundle(good))
  t.same(statuses(answer), [201, 201, 201, 201])
  const counts = await Promise.all([account, idsOf(answer)[0]].map(versionsIn))
  t.same(
    counts.map(({ length }) => length),
    [3, 3],
    'each patient has the Medication',
  )

  const broken = urn()
  const batch = [
    post(observation(me)),
    post(condition(me, { onsetDateTime: 'soon' }), broken),
    post(procedure(me, broken)),
    { request: { method: 'GET', url: `Patient/${'0'.repeat(64)}` } },
  ]
  t.same(statuses(await send('POST', '', bundle(batch, 'batch'))), [201, 422, 422, 404])
})

t.test('what a patient forbids to collect refuses the transaction', long(), async (t) => {
  const ben = await net.person('ben')
  const tags = createTagDictionary(await door.tagKey(ben.id))
  const code = { system: 'https://hospital.example/lab', code: randomUUID() }
  const rule = { effect: 'deny', actions: ['collect'], codes: [code] }
  const { consent } = await setDirective(ben.client, compileDirective(rule, tags, Date.now()))
  t.teardown(() => revokeConsent(ben.client, consent))
  const newcomer = patient()
  const me = `Patient/${toHex(ben.id)}`
  const before = (await versionsIn(toHex(ben.id))).length
  const entries = [newcomer, observation(me), observation(me, { code: { coding: [code] } })]
  const answer = await send('POST', '', bundle(entries.map((each) => post(each))))
  t.match(answer, { status: 403, json: { issue: [{ expression: ['Bundle.entry[2]'] }] } })
  t.equal((await versionsIn(toHex(ben.id))).length, before)
  t.same(await accountsWith(newcomer.identifier), [])
})

t.jobs = 1
await t.test('bad input', long(), async (t) => {
  const ben = `Patient/${toHex((await net.person('ben')).id)}`
  const cases = [
    [401, /token/, 'POST', 'Patient', patient(), { authorization: 'Bearer no' }],
    [415, /XML/, 'POST', 'Patient', '<Patient/>', { 'content-type': 'application/fhir+xml' }],
    [415, /XML/, 'POST', 'Patient', '<Patient/>'],
    [400, /JSON/, 'POST', 'Patient', '{"resourceType":'],
    [400, /colour/, 'POST', 'Patient', patient({ colour: 'red' })],
    [400, /must be of the type Patient/, 'POST', 'Patient', observation(ben)],
    [400, /id in the URL/, 'PUT', 'Patient/1', patient({ id: '2' })],
    [400, /transaction or batch/, 'POST', '', bundle(undefined, 'collection')],
    [404, /resource type/, 'POST', 'Potato', patient()],
    [405, /only the patient/, 'POST', 'Consent', { resourceType: 'Consent' }],
    [405, /audit trail/, 'POST', 'AuditEvent', { resourceType: 'AuditEvent' }],
    [405, /withdraw/, 'DELETE', ben],
    [415, /JSON Patch/, 'PATCH', ben, '[]'],
    [422, /no patient/, 'POST', 'Specimen', { resourceType: 'Specimen' }],
    [422, /not one of this/, 'POST', 'Observation', observation(`Patient/${directory}`)],
    [415, /no URL is fetched/, 'POST', '$import', { resourceType: 'Parameters' }],
  ]
  for (const [status, message, ...request] of cases) {
    const answer = await send(...request)
    t.match([answer.status, diagnosis(answer)], [status, message], `${status} ${message}`)
  }
  const { fhir, token } = net.gateway(1)
  const headers = {
    authorization: `Bearer ${token}`,
    'content-type': 'application/fhir+json',
    'content-length': 64 * 2 ** 20 + 1,
  }
  const large = httpRequest(fhir, { method: 'POST', headers })
  const response = new Promise((resolve, reject) =>
    large.on('response', resolve).on('error', reject),
  )
  large.flushHeaders()
  t.equal((await response).statusCode, 413, 'refused before a byte of the body was sent')
  large.destroy()

  const dense = `{"a":[${'{},'.repeat(30_000)}{}]}`
  for (const path of ['', 'Patient', 'Patient/$merge', '$ingest'])
    t.equal((await send('POST', path, dense)).status, 413, `too many objects for /${path}`)
  const full = { method: 'POST', headers: { ...headers, 'content-length': 64 * 2 ** 20 } }
  const stalled = Array.from({ length: 4 }, () => httpRequest(fhir, full))
  const refused = await new Promise((resolve, reject) => {
    for (const each of stalled) each.on('response', resolve).on('error', reject).flushHeaders()
  })
  t.match(refused, { statusCode: 429, headers: { 'retry-after': '2' } }, 'the fourth full upload')
  t.equal((await send('POST', 'Patient/$validate', patient())).status, 200, 'a small body passes')
  for (const each of stalled) each.destroy()
})

await t.test('bulk import, converted messages and conflicts', long(), async (t) => {
  const [a, b, doctor, hiv] = [0, 1, 2, 3].map(() => randomBytes(6).toString('hex'))
  const result = (source, value) =>
    observation(`Patient/${a}`, {
      meta: { source },
      effectiveDateTime: '2024-03-09T08:00:00Z',
      valueQuantity: { value, unit: '/min' },
      performer: [{ reference: `Practitioner/${doctor}` }],
    })
  const lines = [
    { ...procedure(`Patient/${b}`, `Condition/${hiv}`), id: b },
    result('https://lab.example', 60),
    result('https://ward.example', 90),
    observation('Patient/nobody'),
    condition(`Patient/${b}`, { id: hiv }),
    patient({ id: a }),
    patient({ id: b }),
    { resourceType: 'Practitioner', id: doctor },
  ].map((each) => JSON.stringify(each))
  const run = async (body) => {
    const { json, text } = await send('POST', '$import', body, {
      'content-type': 'application/fhir+ndjson',
    })
    const values = json.parameter?.map((each) => [each.name, each.valueInteger ?? each.resource])
    return values ? Object.fromEntries(values) : text
  }
  const text = [...lines, '', '{"broken'].join('\r\n')
  const first = await run(gzipSync(text))
  t.has(first, { created: 7, updated: 0, unchanged: 0, refused: 2, enrolled: 2 })
  const errors = first.outcome.issue.filter(({ severity }) => severity === 'error')
  t.same(errors.map(({ diagnostics }) => diagnostics.split(':')[0]).sort(), ['line 10', 'line 4'])
  t.has(await run(text), { created: 0, updated: 0, unchanged: 7, refused: 2, enrolled: 0 })
  const inBackground = { 'content-type': 'application/fhir+ndjson', prefer: 'respond-async' }
  const started = await send('POST', '$import', text, inBackground)
  t.equal(started.status, 202)
  const job = started.headers.get('content-location').split('/fhir/')[1]
  const ended = await eventually(
    () => send('GET', job),
    ({ status }) => status !== 202,
  )
  t.same(
    ended.json.parameter.slice(0, 4).map((each) => each.valueInteger),
    [0, 0, 7, 2],
  )
  t.equal((await send('DELETE', job)).status, 202)
  t.equal((await send('GET', job)).status, 404)
  t.match(await run(gzipSync(text).subarray(0, 200)), /gzip file is damaged/)
  const [account] = await accountsWith(JSON.parse(lines[6]).identifier)
  t.same((await versionsIn(toHex(account))).map(levelOf).sort(), ['N', 'V', 'V'])
  t.equal((await send('GET', `Procedure/${b}`)).json.subject.reference, `Patient/${b}`)

  const alone = await send('GET', `Patient/${a}/$conflicts`)
  t.same(
    alone.json.issue.map(({ code }) => code),
    ['informational', 'conflict'],
    diagnosis(alone),
  )
  const second = await create(patient({ birthDate: '1981-02-03' }))
  t.match(
    diagnosis(await send('GET', `Patient/${a}/$conflicts?patient=${second.id}`)),
    /1981-02-03/,
  )

  const message = [
    `MSH|^~\\&|LAB|H|STELE|H|20240309080000+0000||ADT^A04^ADT_A01|${a}|P|2.5.1`,
    `PID|1||${a}^^^H&1.2.3.4&ISO^MR||Okafor^Ada||19800203|F`,
    'ZZZ|1|local',
  ].join('\r')
  const ingest = () =>
    send('POST', '$ingest', message, { 'content-type': 'x-application/hl7-v2+er7' })
  t.match(diagnosis(await ingest()), /^stored [1-9][^]*ZZZ/)
  t.match(diagnosis(await ingest()), /^stored 0 /)
})

await t.test(
  'an import uses the catalogue, searches and the check of identity',
  long(),
  async (t) => {
    const [a, b, c, hiv, drug, weight] = Array.from({ length: 6 }, () => randomUUID())
    const known = patient()
    const doctor = { resourceType: 'Practitioner', identifier: mrn() }
    await create(known)
    const { id: doctorId } = await create({ ...doctor, name: [{ family: `Rao${a.slice(0, 8)}` }] })
    await send('PUT', `Medication/${drug}`, { resourceType: 'Medication', id: drug, code: HIV })
    const performer = [{ reference: `Practitioner?family=Rao${a.slice(0, 8)}` }]
    const ada = patient({ id: a })
    const bea = patient({ id: b })
    const lines = [
      ada,
      condition(`Patient/${a}`, { id: hiv }),
      procedure(`Patient/${a}`, `Condition/${hiv}`),
      observation(`Patient/${a}`, { id: weight, performer, valueQuantity: { value: 1234.5 } }),
      observation(`Patient/${a}`, { status: 'done' }),
      bea,
      {
        resourceType: 'MedicationStatement',
        status: 'active',
        subject: { reference: `Patient/${b}` },
        medicationReference: { reference: `Medication/${drug}` },
      },
      { ...known, id: c, birthDate: '1955-05-05' },
      observation(`Patient/${c}`),
    ]
    const body = lines.map((each) => JSON.stringify(each).replace('1234.5', '1234.50')).join('\n')
    const headers = { 'content-type': 'application/fhir+ndjson' }
    const { parameter } = (await send('POST', '$import', body, headers)).json
    const counts = parameter.slice(0, 5).map(({ valueInteger }) => valueInteger)
    const levelsOf = async ({ identifier }) =>
      (await versionsIn(toHex((await accountsWith(identifier))[0]))).map(levelOf).sort()
    const stored = await send('GET', `Observation/${weight}`)
    t.same(counts, [7, 0, 0, 2, 2])
    t.match(diagnosis({ json: parameter[5].resource }), /line 8: .*birthDate/)
    const levels = await Promise.all([ada, bea, known].map(levelsOf))
    t.same(
      levels.map((each) => each.join('')),
      ['NNNVV', 'NVV', 'N'],
    )
    t.match(stored.text, '1234.50')
    t.equal(stored.json.subject.reference, `Patient/${a}`)
    t.equal(stored.json.performer[0].reference, `Practitioner/${doctorId}`)
  },
)

await t.test('an import stores the charts and levels of `record put`', long(), async (t) => {
  const { resources, body } = tangledExport(114, bySize({ usual: 4, full: 40 }))
  const { json } = await send('POST', '$import', body, {
    'content-type': 'application/fhir+ndjson',
  })
  const counted = json.parameter.slice(0, 4).reduce((sum, each) => sum + each.valueInteger, 0)
  t.equal(counted, resources.length, 'the report counts each line once')
  const labelsOf = (all) => all.map((each) => `${each.class} ${each.confidentiality}`).sort()
  for (const [id, chart] of await chartsOfCommand(body, labeller)) {
    const [account] = await accountsWith([resources.find((each) => each.id === id).identifier[0]])
    const stored = (await versionsIn(toHex(account))).map((entry) => decodeFlags(flagsOf(entry)))
    t.same(labelsOf(stored), labelsOf(chart), `Patient/${id}`)
  }
})

await t.test('long ids and invalid resources', long(), async (t) => {
  const [own, visit] = [0, 1].map(() => `e${randomBytes(60).toString('hex')}.3`)
  const me = `Patient/${own}`
  t.equal((await send('PUT', me, patient({ id: own }))).status, 201)
  const first = observation(me, { id: visit })
  t.same(statuses(await send('POST', '', bundle([post(first)]))), [201])
  const odd = observation(me, { id: visit, status: 'done' })
  t.equal((await send('POST', '', bundle([post(observation(me)), post(odd)]))).status, 422)
  t.equal((await send('GET', `Observation?patient=${own}`)).json.entry.length, 1, 'all or nothing')

  const id = randomUUID()
  const text = { status: 'generated', div: '<div><script>1</script>' }
  const person = patient({ id, text })
  const lines = [
    person,
    odd,
    { ...odd, id: 'not_an_id', subject: me },
    observation(`Patient/${id}`, { status: 'done' }),
    observation(`Patient/${id}`, { meta: 'V' }),
    condition(`Patient/${id}`, { resourceType: 'condition', id }),
    procedure(`Patient/${id}`, `Condition/${id}`),
    observation(undefined, { subject: { ref: me }, performer: [{ reference: `Patient/${id}` }] }),
  ]
  const body = lines.map((each) => JSON.stringify(each)).join('\n')
  const report = await send('POST', '$import', body, { 'content-type': 'application/fhir+ndjson' })
  t.same(
    report.json.parameter.slice(0, 4).map(({ valueInteger }) => valueInteger),
    [7, 0, 0, 1],
  )
  t.match(report.text, /line 8: it does not tell.*Observation.status[^"]*1 more like it/)
  const [account] = await accountsWith(person.identifier)
  t.same((await versionsIn(toHex(account))).map(levelOf).sort(), ['N', 'N', 'R', 'V', 'V'])
  t.match((await send('GET', `Patient/${id}`)).json.text.div, '&lt;script&gt;')
  t.has((await send('GET', `Observation/${visit}`)).json, odd)
})

await t.test('documents', long(), async (t) => {
  const subject = { reference: 'Patient/1' }
  const documentOf = (person, resources, more = {}) => {
    const head = {
      resourceType: 'Composition',
      status: 'final',
      type: { text: 'Summary' },
      subject,
      date: '2024-03-09',
      author: [subject],
      title: 'Summary',
      ...more,
    }
    return bundle(
      [head, { ...person, id: '1' }, ...resources].map((resource) => ({ resource })),
      'document',
    )
  }
  const levelsOf = async ({ identifier }) =>
    (await versionsIn(toHex((await accountsWith(identifier))[0]))).map(levelOf).sort().join('')
  const one = patient()
  const two = patient()
  const stranger = await newPatient()
  const summary = documentOf(one, [
    observation('Patient/1', { issued: 'noon' }),
    observation(stranger.me),
    observation('Patient/1', { resourceType: undefined }),
    { resourceType: 'Consent', patient: subject },
  ])
  t.match(
    diagnosis(await send('POST', '', summary)),
    /^stored 5 .*\nentry 3 was not stored.*\nentry 2 .*issued.*\nentry 4 .*original.*\nentry 5 .*Consent/,
  )
  for (const path of ['Bundle', '$ingest'])
    t.match(diagnosis(await send('POST', path, summary)), /^stored 0 /)
  await send('POST', '', documentOf(two, [observation('Patient/1')], { confidentiality: 'V' }))
  const wrong = documentOf({ ...one, birthDate: '1950-01-01' }, [observation('Patient/1')])
  t.equal((await send('POST', '', wrong)).status, 409)
  t.equal((await send('POST', '', documentOf(one, [two]))).status, 422)
  const unread = { resourceType: 'composition', subject: {}, confidentiality: 'V' }
  const closed = await send('POST', '', documentOf(one, [observation('Patient/1')], unread))
  t.match(diagnosis(closed), /Composition or Bundle cannot be read/)
  t.same(await Promise.all([one, two, stranger.made].map(levelsOf)), ['NNNNR', 'VVV', 'N'])
})

const ips = corpusPath('ips')
await t.test('public patient summaries', { ...long(), skip: !ips && CORPUS_ABSENT }, async (t) => {
  for (const name of readdirSync(ips).filter((each) => each.endsWith('.json'))) {
    const bytes = readFileSync(join(ips, name))
    const { entry } = JSON.parse(new TextDecoder().decode(bytes))
    const said = diagnosis(await send('POST', '', bytes))
    t.match(said, `stored ${entry.length} new versions`, name)
  }
})

await t.test("the institution's own label list closes what it names", long(), async (t) => {
  const list = { words: [{ words: ['Rowan ward'], topic: 'mental-health', level: 'V' }] }
  writeFileSync(join(net.folderOf(1), 'labels.json'), JSON.stringify(list))
  await net.restartGateway(1, { labelLists: ['labels.json'] })
  const { account, me } = await newPatient()
  const levels = []
  for (const valueString of ['Seen on Rowan ward', 'Seen on Birch ward']) {
    const { id } = await create(observation(me, { valueString }))
    levels.push(decodeFlags(flagsOf(await newest(account, id))).confidentiality)
  }
  t.strictSame(levels, ['V', 'N'])
})

await t.test('several systems write to one gateway', long(), async (t) => {
  const config = loadGatewayConfig(net.gateway(1).config)
  const passphrase = readFileSync(join(net.folderOf(1), 'passphrase'), 'utf8').trim()
  const parts = { masterKey: await gatewayKeyOf(config, passphrase) }
  const stores = new GatewayContext(config, parts)
  const as = {}
  const systems = [{ id: 'a' }, { id: 'b' }, { id: 'b2', idSpace: 'b' }, { id: 'old' }]
  const clients = systems.map((system) => {
    const token = randomUUID()
    const tokenFile = join(net.folderOf(1), `${system.id}-token`)
    writeFileSync(tokenFile, token)
    as[system.id] = (...args) =>
      send(args[0], args[1], args[2], { authorization: `Bearer ${token}`, ...args[3] })
    return { ...system, name: `System ${system.id}`, scopes: 'system/*.cu', tokenFile }
  })
  // As release 0.2.0 left them: an alias without a space, for the clients of that time.
  const earlier = await newPatient()
  const aliases = await stores.store('aliases')
  await aliases.put('Patient/7', earlier.account)
  await aliases.put(earlier.account.slice(0, 32), { [`Patient/${earlier.account}`]: '7' })
  await (await stores.store('id-spaces')).put('older', ['staff', 'development', 'old'])
  await net.restartGateway(1, { clients: [...config.clients, ...clients] })
  const accountOf = async ({ identifier }) => toHex((await accountsWith(identifier))[0])
  const count = async (account) => (await versionsIn(account)).length
  const put = (system, resource) =>
    as[system]('PUT', `${resource.resourceType}/${resource.id}`, resource)
  const other = (id) => patient({ id, name: [{ family: 'Berg' }], birthDate: '1955-05-05' })

  await t.test('each has its own ids, unless they are set to share them', async (t) => {
    const ada = patient({ id: '1' })
    const berg = other('1')
    t.equal((await put('a', ada)).status, 201)
    const result = observation('Patient/1', { id: '1' })
    t.equal((await put('b', result)).status, 422, "not into the chart of A's patient")
    t.equal((await put('b', berg)).status, 201)
    t.equal((await put('b', result)).status, 201)
    t.equal((await put('b2', { ...result, status: 'amended' })).status, 200)
    const first = await accountOf(ada)
    const second = await accountOf(berg)
    t.same([await count(first), await count(second)], [1, 3])
    const alike = await put('a', observation(`Patient/${second}`, { id: '1' }))
    t.match(alike, { status: 201, json: { id: '1' } }, "the same id does not replace B's result")
    t.equal((await send('GET', 'Patient/1')).status, 404)

    const nameless = { resourceType: 'Patient', id: 'no-identifier' }
    t.same([(await put('a', nameless)).status, (await put('b', nameless)).status], [201, 201])
    const dots = { resource: patient({ id: '..' }), request: { method: 'PUT', url: 'Patient/..' } }
    t.match(diagnosis(await as.a('POST', '', bundle([dots]))), /is not \. or \.\./)
  })

  await t.test(
    'a reference that came before its target leads there for every reader',
    async (t) => {
      const { me } = await newPatient()
      await put(
        'a',
        observation(me, { id: 'panel', hasMember: [{ reference: 'Observation/part' }] }),
      )
      await put('a', observation(me, { id: 'part' }))
      const found = (await send('GET', `Observation?patient=${me}`)).json.entry.map(
        (e) => e.resource,
      )
      const [panel, part] = [true, false].map((is) => found.find((e) => 'hasMember' in e === is))
      t.same(panel.hasMember, [{ reference: `Observation/${part.id}` }])

      const hasMember = [{ reference: 'Observation/part' }]
      const { json } = await as.b('POST', 'Observation', observation(me, { hasMember }))
      const served = (await send('GET', `Observation/${json.id}`)).json
      t.same(served.hasMember, hasMember, "but not to another client's resource")
    },
  )

  await t.test('a refusal shows a withheld file to nobody who may have guessed it', async (t) => {
    const [first, second] = await Promise.all([newPatient(), newPatient()])
    const letter = ({ me }, id) => ({
      resourceType: 'DocumentReference',
      status: 'current',
      subject: { reference: me },
      content: [{ attachment: { url: `Binary/${id}` } }],
    })
    const resource = {
      resourceType: 'Binary',
      id: 'scan',
      contentType: 'text/plain',
      data: btoa('Well.'),
    }
    const file = { resource, request: { method: 'PUT', url: 'Binary/scan' } }
    for (const system of ['a', 'b'])
      t.same(
        statuses(await as[system]('POST', '', bundle([file, post(letter(first, 'scan'))]))),
        [201, 201],
      )
    const cite = async (system, id) =>
      (await as[system]('POST', 'DocumentReference', letter(second, id))).status
    t.same([await cite('b2', 'scan'), await cite('b2', 'unknown')], [201, 201])
    t.equal(await cite('a', 'scan'), 422, 'only its uploader can have chosen this id')
  })

  await t.test('older aliases keep resolving for older clients', async (t) => {
    t.match((await send('GET', 'Patient/7')).json, { id: '7', identifier: earlier.made.identifier })
    t.equal((await as.old('POST', 'Observation', observation('Patient/7'))).status, 201)
    t.equal((await as.a('POST', 'Observation', observation('Patient/7'))).status, 422)
    const corrected = { ...earlier.made, id: '7', birthDate: '1980-03-02' }
    t.equal((await put('old', corrected)).status, 409, 'the same person is not enrolled again')
    const berg = other('7')
    t.equal((await put('old', berg)).status, 201, 'but another one is')
    await as.old('POST', 'Observation', observation('Patient/7'))
    t.same([await count(earlier.account), await count(await accountOf(berg))], [2, 2])
    t.equal((await send('GET', `Patient/${earlier.account}`)).json.id, '7')
  })

  await t.test('every version names its writer', async (t) => {
    const { me } = await newPatient()
    const made = await create(condition(me))
    t.equal((await put('b', { ...made, note: [{ text: 'changed' }] })).status, 200)
    const { entry } = (await send('GET', `Condition/${made.id}/_history`)).json
    t.same(
      entry.map(({ response }) => response.outcome.issue[0].diagnostics),
      ['written by System b', 'written by Development system'],
    )
  })

  await t.test('a caller cannot find a birth date by trying', async (t) => {
    const { made, me } = await newPatient()
    const guess = (birthDate) => ({
      resourceType: 'Patient',
      identifier: made.identifier,
      birthDate,
    })
    const years = Array.from({ length: 12 }, (_, at) => post(guess(`${1950 + at}`)))
    const answers = statuses(await as.a('POST', '', bundle(years, 'batch')))
    t.same(answers.toSorted(), [...Array(7).fill(403), ...Array(5).fill(409)])
    const right = await as.a('POST', 'Patient', guess('1980'))
    t.match(
      [right.status, diagnosis(right)],
      [403, /5 different sets/],
      'a right guess looks the same',
    )
    const { value } = made.identifier[0]
    const hl7 = `MSH|^~\\&|A|B|C|D|20240101||ADT^A08|1|P|2.5\rPID|1||${value}^^^&${MRN}&URI||Okafor^Ada||19800203\r`
    const type = { 'content-type': 'x-application/hl7-v2+er7' }
    t.equal((await as.a('POST', '$ingest', hl7, type)).status, 403)
    t.equal((await as.a('POST', 'Observation', observation(me))).status, 201)
    for (let repeat = 0; repeat < 6; repeat++)
      t.equal((await as.b('POST', 'Patient', guess('1981'))).status, 409, 'a repeat counts once')
    t.equal((await as.b('POST', 'Patient', guess('1980'))).status, 200)
  })
})

await t.test(
  'a killed gateway loses nothing, and scopes apply to each entry',
  long(),
  async (t) => {
    const one = await newPatient()
    const two = await newPatient()
    const acknowledged = await create(observation(one.me))
    await net.restartGateway(1)
    t.equal((await send('GET', `Observation/${acknowledged.id}`)).status, 200)

    const development = { id: 'development', name: 'Development system', role: 'physician' }
    const configured = (scopes) => ({
      clients: [{ ...development, scopes, readBack: true, tokenFile: 'gateway-token' }],
    })
    const folder = join(net.folderOf(1), 'gateway', 'transactions', 'files')
    const entries = () =>
      readdirSync(folder, { recursive: true, withFileTypes: true }).filter(
        (each) => each.isFile() && /^[0-9a-f]+$/.test(each.name),
      )
    // The entry appears before the first pack is made.
    const { child } = net.gateway(1)
    const watcher = setInterval(() => entries().length > 0 && child.process.kill('SIGKILL'), 1)
    const both = bundle([one, two].map(({ me }) => post(observation(me))))
    await t.rejects(send('POST', '', both), 'no answer')
    clearInterval(watcher)
    const [{ parentPath, name }] = entries()
    t.notMatch(readFileSync(join(parentPath, name), 'latin1'), /Observation/, 'encrypted')
    await net.restartGateway(1, configured('system/Observation.c system/Patient.c'))
    await eventually(async () => entries().length === 0, Boolean, 300_000)
    const counts = async () =>
      (await Promise.all([one, two].map(({ account }) => versionsIn(account)))).map(
        ({ length }) => length,
      )
    t.same(await counts(), [3, 2], 'the journal was finished')
    t.same(statuses(await send('POST', '', both)), [200, 200], 'and the repeat stores nothing')

    const mixed = bundle([post(observation(one.me)), post(condition(one.me))])
    t.equal((await send('POST', '', mixed)).status, 403)
    const headers = { 'if-none-exist': 'code=8867-4' }
    t.equal((await send('POST', 'Observation', observation(one.me), headers)).status, 403)
    both.entry[0].resource.status = 'amended'
    t.equal((await send('POST', '', both)).status, 403, 'a create does not replace')
    const known = await send('POST', 'Patient', {
      resourceType: 'Patient',
      identifier: one.made.identifier,
    })
    t.match(known, { status: 200, json: { resourceType: 'OperationOutcome' } })
    t.notMatch(known.text, /Okafor/, 'a write-only caller reads nothing')
    t.same(await counts(), [3, 2])
  },
)
