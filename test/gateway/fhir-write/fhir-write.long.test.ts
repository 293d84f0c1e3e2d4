// FHIR writes against a real network. Each case makes its own patients.
import { randomBytes, randomUUID } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { request as httpRequest } from 'node:http'
import { join } from 'node:path'
import { gzipSync } from 'node:zlib'
import t from 'tap'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { levelOf } from '../../../institution/charts/stored-chart.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { flagsOf, historyOf } from '../../../primitives/calls/charts/chart-log.ts'
import { decodeFlags } from '../../../primitives/calls/charts/pack-labels.ts'
import { CORPUS_ABSENT, corpusPath } from '../../helpers/corpus.ts'
import { eventually } from '../../helpers/dev.ts'
import { bySize } from '../../helpers/runner/size.ts'
import { chartsOfCommand, tangledExport } from '../../helpers/inputs/tangled-export.ts'
import { createAndUpdateSteps } from './create-and-update-steps.ts'
import {
  bundle,
  condition,
  diagnosis,
  HIV,
  idsOf,
  labeller,
  mrn,
  observation,
  patient,
  post,
  procedure,
  startWriteScene,
  statuses,
} from './fhir-write-scene.ts'
import { severalSystemsSteps } from './several-systems-steps.ts'

t.setTimeout(0)
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 600_000 })
const scene = await startWriteScene(t)
const { net, directory, send, create, newPatient } = scene
const { chartOf, versionsIn, newest, accountsWith } = scene
const synthea = corpusPath('fhir/synthea')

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
createAndUpdateSteps(t, scene)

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
  const { resources, body } = await tangledExport(114, bySize({ usual: 4, full: 40 }))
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

await severalSystemsSteps(t, scene)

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
