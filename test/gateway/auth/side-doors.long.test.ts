// Operations under applications' tokens and granular scopes, and writes that must open nothing.
import { randomUUID } from 'node:crypto'
import t from 'tap'
import { mergeAccounts } from '../../../client/actions/merges.ts'
import * as stele from '../../../client/index.ts'
import { ordinaryResources } from '../../../main/sdk/portal.ts'
import { linkFinder } from '../../../gateway/fhir/read/ledger-links.ts'
import { provenanceId } from '../../../gateway/fhir/us-core/provenance.ts'
import { registerApplication } from '../../helpers/clients/applications.ts'
import { eventually } from '../../helpers/dev.ts'
import { registerClient } from '../../helpers/clients/fhir-clients.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { newPerson } from '../../portal/apps/scene.ts'
import { applicationWrites } from '../fhir-write/application-writes.ts'

t.setTimeout(0)
const LONG = { timeout: 300_000 }
const PATCH = { 'content-type': 'application/json-patch+json' }
const meta = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}
const system = `urn:uuid:${randomUUID()}`
const net = await startSampleNetwork(t, { members: 2 })
const app = await registerApplication(net, 1, {
  scopes: 'launch/patient patient/*.rs',
  mayWrite: false,
})
const desk = await registerClient(net, 1, { role: 'physician' })

async function ok(...request) {
  const { status, text, json } = await net.fhir(1, ...request)
  if (status >= 300) throw new Error(`${request[0]} ${request[1]}: ${status} ${text}`)
  return json
}
const get = (path, token) => net.fhir(1, 'GET', path, undefined, token)
const nameOf = ({ resourceType, id }) => `${resourceType}/${id}`
const create = async (resource) => nameOf(await ok('POST', resource.resourceType, resource))
async function transact(resources, more) {
  const entry = resources.map((resource) => ({
    resource,
    request: { method: 'POST', url: resource.resourceType },
  }))
  const answer = await ok('POST', '', {
    resourceType: 'Bundle',
    type: 'transaction',
    entry,
    ...more,
  })
  return answer.entry.map(({ response }) => response.location.split('/_')[0])
}
const details = (value) => ({
  resourceType: 'Patient',
  identifier: [{ system, value }],
  name: [{ family: 'Szendrey', given: ['Ilka'] }],
  birthDate: '1948-10-03',
})
async function newPatient(number) {
  const person = await newPerson(net, 'patient', [1])
  const [id] = person.ids
  await ok('PUT', `Patient/${id}`, { ...details(number), id })
  return { ...person, id, subject: { reference: `Patient/${id}` } }
}

const connect = (sharer, scope) => app.asPatient(sharer, scope)

const ilka = await newPatient('S-101')
const { subject } = ilka
const terms = { grantee: { member: 1 }, purposes: ['TREAT'], days: 2, confidentialityMax: 'N' }
const { consent } = await stele.grantConsent(ilka.client, terms, ilka.wallet.tags(0))
const staff = await desk.signIn()
const coded = (code) => ({ coding: [{ system, code }] })
const common = { subject, category: [coded('in')] }
const result = (more) => ({
  resourceType: 'Observation',
  status: 'final',
  code: coded('pulse'),
  effectiveDateTime: '2024',
  ...common,
  ...more,
})
const note = (more) => ({
  resourceType: 'DocumentReference',
  status: 'current',
  type: coded('note'),
  date: '2024-01-01T00:00:00Z',
  content: [{ attachment: { contentType: 'text/plain', data: btoa('Walks well.') } }],
  ...common,
  ...more,
})
const provenance = (...names) => ({
  resourceType: 'Provenance',
  target: names.map((reference) => ({ reference })),
  recorded: '2024-01-01T00:00:00Z',
  agent: [{ who: { display: 'Ward' } }],
})
const recordOf = (name) => stele.fromHex(name.slice(-64))

await t.test('withheld records and patients change no answer', LONG, async (t) => {
  const scopeAt = (level) =>
    [
      'Patient.rs',
      'Provenance.rs',
      'Observation.rs?category=in',
      'DocumentReference.rs?category=in',
    ]
      .map((each) => `${level}/${each}`)
      .join(' ')
  const tokens = [await connect(ilka, scopeAt('patient')), await desk.signIn(scopeAt('system'))]
  const [pulse, letter] = await transact([
    result({ effectiveDateTime: '2020' }),
    note({ date: '2020-01-01T00:00:00Z' }),
  ])
  const asked = [
    ['Patient?name=Szendrey&_revinclude=*', pulse],
    ['Patient?family=Szendrey&birthdate=1948&_count=1', '"total":1'],
    ['Patient?name=Szendrey&_has:Observation:patient:date=2024', '"total":0'],
    [`Patient/$ihe-pix?sourceIdentifier=${system}|S-101`, ilka.id],
    [`Patient/$ihe-pix?sourceIdentifier=${system}|S-202`, 'not-found'],
    [`Observation/$lastn?patient=${ilka.id}&_revinclude=Provenance:target`, pulse],
    [`DocumentReference/$docref?patient=${ilka.id}`, letter],
    [`Provenance?target=${pulse}&_include=Provenance:target`, '"total":1'],
    [`Provenance?patient=${ilka.id}`, '"total":0'],
    [`Patient/${ilka.id}/$everything`, letter],
    ['Patient/$match', '"total":1', details('S-303')],
  ]
  const answers = (token) =>
    Promise.all(
      asked.map(
        async ([path, , body]) =>
          (await net.fhir(1, body ? 'POST' : 'GET', path, body, token)).text,
      ),
    )
  const before = await Promise.all(tokens.map(answers))
  for (const texts of before) asked.forEach(([path, part], at) => t.match(texts[at], part, path))

  const namesake = await newPatient('S-202')
  await connect(namesake, scopeAt('patient'))
  const double = await create(details('S-303'))
  const kinds = [
    { meta },
    // These two are closed below, and so must differ from what later tests write.
    { language: 'en' },
    { category: [coded('out')] },
    { subject: namesake.subject },
    { subject: { reference: double } },
  ]
  const withheld = await transact(kinds.flatMap((each) => [result(each), note(each)]))
  await create(provenance(pulse, withheld[0]))
  await ok('DELETE', withheld[2])
  await stele.eraseRecords(ilka.client, [recordOf(withheld[3])])
  await mergeAccounts(net.institution(1).client, {
    from: recordOf(double),
    into: recordOf(ilka.id),
  })
  for (const [at, token] of tokens.entries()) {
    t.same(await answers(token), before[at])
    const derived = (name) =>
      get(`Provenance/${provenanceId({ record: recordOf(name), version: 1 })}`, token)
    const unknown = await derived('1'.repeat(64))
    t.same([(await derived(pulse)).status, unknown.status], [200, 404])
    for (const { text } of await Promise.all(withheld.map(derived))) t.equal(text, unknown.text)
    t.equal((await get(`Provenance?target=${withheld}`, token)).json.total, 0)
    t.equal((await get('Subscription', token)).status, 403)
    const entry = [{ request: { method: 'DELETE', url: pulse } }]
    t.equal(
      (await net.fhir(1, 'POST', '', { resourceType: 'Bundle', type: 'transaction', entry }, token))
        .status,
      403,
    )
  }
  await stele.erasePatient(namesake.client)
  t.notMatch((await get('Patient?name=Szendrey')).text, namesake.id)
})

await t.test('a document that MHD supersedes keeps its level', LONG, async (t) => {
  const set = {
    resourceType: 'List',
    status: 'current',
    mode: 'working',
    code: coded('submissionset'),
    subject,
  }
  const [, reference] = await transact([set, note()], { meta })
  t.equal((await get(reference, staff)).status, 404)
  await transact([set, note({ relatesTo: [{ code: 'replaces', target: { reference } }] })])
  t.equal((await ok('GET', reference)).status, 'superseded')
  t.equal((await get(reference, staff)).status, 404)
})

await t.test('a file closes with its document, whichever came first', LONG, async (t) => {
  const upload = async (context) =>
    nameOf(
      await ok('POST', 'Binary', 'Eats well.', {
        'content-type': 'text/plain',
        ...(context && { 'x-security-context': context }),
      }),
    )
  const citing = (url, more) => create(note({ content: [{ attachment: { url } }], ...more }))
  const count = async () => (await get(`Binary?patient=${ilka.id}`, staff)).json.total
  await upload(await citing(await upload(subject.reference), { meta }))
  t.equal(await count(), 0)
  const file = await upload()
  const open = await citing(file)
  t.equal(await count(), 1)
  await ok('PATCH', open, [{ op: 'add', path: '/meta', value: meta }], PATCH)
  t.equal(await count(), 0)
  await ok('PUT', file, 'Sleeps well.', { 'content-type': 'text/plain' })
  t.equal(await count(), 0)
})

await t.test("a bundle's label closes the copy from the catalogue", LONG, async (t) => {
  const reference = await create({ resourceType: 'Medication', code: { text: 'Paracetamol' } })
  const order = { status: 'active', intent: 'order', subject, medicationReference: { reference } }
  await transact([{ resourceType: 'MedicationRequest', ...order }], { meta })
  const count = async (token) => (await get(`Medication?patient=${ilka.id}`, token)).json.total
  t.same([await count(), await count(staff)], [1, 0])
  await ok('DELETE', reference)
})

await t.test('scopes follow links, also at another hospital', LONG, async (t) => {
  const vera = await newPatient('S-404')
  const { id, subject } = vera
  const shared = { ...terms, grantee: { member: 2 } }
  const { consent } = await stele.grantConsent(vera.client, shared, vera.wallet.tags(0))
  const oru = [
    `MSH|^~\\&|LAB|WARD|STELE|WARD|20240301090000+0000||ORU^R01|${randomUUID()}|P|2.5.1`,
    `PID|1||S-404^^^&${system.slice(9)}&UUID^MR||Szendrey^Ilka||19481003`,
    'OBR|1||F-404|2951-2^Sodium^LN|||20240301080000+0000||||||||||||||||||F',
    'OBX|1|NM|2951-2^Sodium^LN||141|mmol/L|||||F',
  ].join('\r')
  await ok('POST', '$ingest', oru, { 'content-type': 'x-application/hl7-v2+er7' })
  const namesIn = ({ entry = [] }) => entry.map(({ resource }) => nameOf(resource)).sort()
  const [message] = namesIn(await ok('GET', `DocumentReference?patient=${id}`))
  const upload = async (text) =>
    nameOf(await ok('POST', 'Binary', text, { 'content-type': 'text/plain' }))
  const letter = await create(
    note({ subject, content: [{ attachment: { url: await upload('Walks well.') } }] }),
  )
  await create(
    result({
      resourceType: 'DiagnosticReport',
      subject,
      presentedForm: [{ url: await upload('Sodium 141') }],
    }),
  )
  // Only the uploader knows a file by the id of its upload.
  const stored = (await net.fhir(2, 'GET', `Binary?patient=${id}`)).json.entry
  const [file, printout] = ['Walks well.', 'Sodium 141'].map((text) =>
    nameOf(stored.find(({ resource }) => resource.data === btoa(text)).resource),
  )

  const away = await registerClient(net, 2, { role: 'physician' })
  const scopeOf = (level, ...more) =>
    ['Patient.rs', 'Provenance.rs', 'DocumentReference.rs', 'Binary.rs', ...more]
      .map((each) => `${level}/${each}`)
      .join(' ')
  const withResults = (query) =>
    away.signIn(
      scopeOf('system', 'DiagnosticReport.rs', 'ServiceRequest.rs', `Observation.rs${query}`),
    )
  const narrow = await away.signIn(scopeOf('system'))
  const wide = await withResults('')
  const all = [message, printout, letter, file]
  for (const [member, token, open] of [
    [1, await connect(vera, scopeOf('patient')), [letter, file]],
    [2, wide, all],
    [2, narrow, [letter, file]],
    [2, await withResults('?code=2951-2'), all],
    [2, await withResults('?code=2823-3'), [printout, letter, file]],
  ]) {
    const ask = (path) => net.fhir(member, 'GET', path, undefined, token)
    for (const name of all) {
      const derived = `Provenance/${provenanceId({ record: recordOf(name), version: 1 })}`
      for (const path of [name, `${name}/_history/1`, `${name}/_history`, derived])
        t.equal((await ask(path)).status, open.includes(name) ? 200 : 404, path)
    }
    const documents = open.filter((name) => name.startsWith('Doc'))
    t.equal(
      (await ask(`DocumentReference?patient=${id}&_summary=count`)).json.total,
      documents.length,
    )
    for (const [path, expected] of [
      [`Patient/${id}/$everything`, open],
      [`DocumentReference/$docref?patient=${id}`, documents],
      [`Patient?_id=${id}&_revinclude=DocumentReference:subject`, documents],
    ]) {
      const names = namesIn((await ask(path)).json).filter((name) => all.includes(name))
      t.same(names, expected.toSorted(), path)
    }
  }

  const exportAs = async (token) => {
    const path = `Patient/$export?patient=Patient/${id}&_type=DocumentReference`
    const { headers } = await net.fhir(2, 'GET', path, undefined, {
      ...token,
      prefer: 'respond-async',
    })
    const poll = () => net.fhir(2, 'GET', headers.get('content-location'), undefined, token)
    const { json } = await eventually(poll, ({ status }) => status !== 202)
    return async (reader) => {
      const { text } = await net.fhir(2, 'GET', json.output[0].url, undefined, reader)
      return all.filter((name) => text.includes(`"id":"${name.slice(-64)}"`))
    }
  }
  const download = await exportAs(wide)
  t.same(await download(wide), all)
  t.same(await download(narrow), [letter, file])
  t.same(await (await exportAs(narrow))(wide), [letter, file])

  const institution = net.institution(2)
  const versions = all.map((name) => ({ record: name.slice(-64), version: 1 }))
  const withoutOwnNode = { institution, service: () => ({ ask: async () => undefined }) }
  const told = await institution.client.callSigned('visit_links', { subject: id, versions })
  t.same(await linkFinder(withoutOwnNode)(id, versions), told.items, 'proofs give the same links')

  const second = await create(note({ subject, content: [{ attachment: { url: printout } }] }))
  const files = async () =>
    namesIn((await net.fhir(2, 'GET', `Binary?patient=${id}`, undefined, narrow)).json)
  t.same(await files(), [file, printout].sort())
  await ok('DELETE', second)
  t.same(await files(), [file], 'a read session loses a file with its last citer within the scopes')
  const [sodium] = namesIn(await ok('GET', `Observation?patient=${id}&code=2951-2`))
  await ok('DELETE', sodium)
  t.same(await download(wide), [printout, letter, file], 'an earlier export loses the message')
  await stele.revokeConsent(vera.client, consent)
  await away.remove()
})

await t.test(
  "a health link's ordinary records lack the drug of a sensitive order",
  LONG,
  async (t) => {
    const reference = await create({ resourceType: 'Medication', code: { text: 'Ibuprofen' } })
    const order = { status: 'active', intent: 'order', subject, medicationReference: { reference } }
    const name = await create({ resourceType: 'MedicationRequest', ...order })
    const drugs = async () => {
      const input = {
        subject: recordOf(ilka.id),
        purpose: 'PATRQT',
        details: { who: 'Ilka', device: 'phone', reason: '' },
      }
      const { resources } = await stele.readChart(ilka.client, input)
      const ordinary = await ordinaryResources([ilka.client], resources)
      return ordinary.filter(({ descriptor }) => descriptor.resourceType === 'Medication').length
    }
    t.equal(await drugs(), 1)
    await ok('PATCH', name, [{ op: 'add', path: '/meta', value: meta }], PATCH)
    t.equal(await drugs(), 0)
    await ok('DELETE', reference)
  },
)

await t.test('applications write', { timeout: 1_800_000 }, (t) => applicationWrites(t, net))

await t.test('leaves the shared gateway as it was', LONG, async () => {
  await stele.revokeConsent(ilka.client, consent)
  await Promise.all([app.remove(), desk.remove()])
})
