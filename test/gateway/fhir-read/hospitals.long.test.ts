// One patient at several hospitals, as an application and as a system see her.
import { randomBytes, randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { withTransport } from '../../../client/create-client.ts'
import * as stele from '../../../client/index.ts'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import { callerOf } from '../../../gateway/auth/caller.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { answerGet, readResource } from '../../../gateway/fhir/interactions/interactions.ts'
import { createLogger } from '../../../host/logger.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { withImportPlan } from '../../../institution/ingest/fhir-import-plan.ts'
import { importFhir } from '../../../institution/ingest/fhir-import.ts'
import { awaitIndex } from '../../../institution/ingest/flush-index.ts'
import { IMPORTER } from '../../../institution/charts/record-lookup.ts'
import { createLabeller } from '../../../interop/labels/labeller.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { eventually } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { lookupHttpSteps } from './lookup-http-steps.ts'
import { lookupSteps } from './lookup-steps.ts'

t.setTimeout(0)
const LONG = { timeout: 300_000 }
const system = `urn:example:numbers:${randomUUID()}`
const net = await startSampleNetwork(t, { members: 2 })
const institution = net.institution()
const context = new GatewayContext(
  { ...loadGatewayConfig(net.gateway(1).config), dataDir: testDirectory(t) },
  {
    institution,
    rpc: institution.client.transport.nodes()[0].name,
    masterKey: randomBytes(32),
    logger: createLogger('error'),
  },
)
const profiles = ['Diary one', 'Diary two'].map((name) => ({
  id: name,
  name,
  kind: 'service',
  role: 'physician',
  readBack: false,
}))
const readers = []
for (const profile of profiles)
  readers.push(await context.service(CallerAccounts).clientOf(profile))

/** Both readers have her consent, so only the gateway can keep a token out of the chart. */
async function newChart(member, given, numbers, grantees = readers) {
  const wallet = stele.createWallet({ chain: net.chain.id })
  wallet.addRelation(member)
  const { signer, sealKeys } = wallet.keys(0)
  const { tagKey } = wallet.relations[0]
  const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  const { account: subject } = await enrol(net.institution(member), 'patient', card)
  wallet.setAccount(0, subject)
  const client = stele.createClient({
    chain: net.chain,
    transport: net.transport,
    account: wallet.account(0),
  })
  const id = toHex(subject)
  const her = { reference: `Patient/${id}` }
  const observation = (category, more) => ({
    resourceType: 'Observation',
    status: 'final',
    category: [{ coding: [{ system, code: category }] }],
    code: { coding: [{ system, code: 'test' }] },
    subject: her,
    performer: [her],
    ...more,
  })
  const urls = Array.from({ length: 5 }, () => `urn:uuid:${randomUUID()}`)
  const forged = { tag: [{ system: 'urn:stele:member', code: '3' }] }
  const entry = [
    {
      resourceType: 'Patient',
      id,
      identifier: Object.entries(numbers).map(([kind, value]) => ({
        system: `${system}:${kind}`,
        value,
      })),
      name: [{ family: 'Haddad', given: [given] }],
      birthDate: '1968-11-05',
    },
    observation('survey', { meta: forged }),
    observation('lab', { hasMember: [{ reference: urls[1] }] }),
    {
      resourceType: 'Condition',
      code: { text: `Gout of ${given} ${member}` },
      subject: her,
      evidence: [{ detail: [{ reference: urls[4] }] }],
    },
    { resourceType: 'Binary', contentType: 'text/plain', data: btoa(given), securityContext: her },
  ].map((resource, at) => ({
    fullUrl: urls[at],
    resource,
    request: at
      ? { method: 'POST', url: resource.resourceType }
      : { method: 'PUT', url: her.reference },
  }))
  const { status, json, text } = await net.fhir(member, 'POST', '', {
    resourceType: 'Bundle',
    type: 'transaction',
    entry,
  })
  if (status !== 200) throw new Error(text)
  const names = json.entry.map(({ response }) => /\w+\/[0-9a-f]{64}/.exec(response.location)[0])
  async function grant(each) {
    const terms = { purposes: ['TREAT'], confidentialityMax: 'R', days: 2 }
    return stele.grantConsent(
      client,
      { ...terms, grantee: { account: each.signer().id } },
      wallet.tags(0),
    )
  }
  for (const each of grantees) await grant(each)
  async function requesters() {
    await client.callSigned('identity_account', { account: id, consistency: 'linearizable' })
    const { entries } = await stele.listAudit(client, { limit: 500 })
    const all = entries.map(({ decision }) => toHex(decision.requester))
    return readers.map((each) => all.includes(toHex(each.signer().id)))
  }
  const [patient, survey, lab, , binary] = names
  return {
    id,
    subject,
    client,
    grant,
    patient,
    survey,
    lab,
    binary,
    records: names.slice(1),
    requesters,
  }
}

const [home, away, twin, alone, silent, noted] = await Promise.all([
  newChart(1, 'Rima', { national: 'N-417', regional: 'R88' }),
  newChart(2, 'Rima', { national: 'N417', own: 'B5' }),
  newChart(2, 'Dalia', { regional: 'R88' }),
  newChart(1, 'Samir', { national: 'N902' }),
  newChart(2, 'Samir', { national: 'N902' }, []),
  newChart(2, 'Samir', { own: 'B7' }, []),
])
const charts = [home, away].map(({ subject }, at) => ({ subject, client: readers[at] }))
const approval = (scope, more) => ({
  profile: profiles[0],
  scope,
  connection: 'one',
  charts,
  ...more,
})

function readerWith(grant) {
  async function get(url) {
    const answer = await answerGet(
      context,
      await callerOf(context, grant),
      url.replace(/^http.*?\/fhir\//, ''),
    )
    return { ...JSON.parse(JSON.stringify(answer.resource)), http: answer.status }
  }
  async function all(url) {
    const { http, entry = [], link, issue } = await get(url)
    if (http !== 200) throw new Error(`${url}: ${JSON.stringify(issue)}`)
    const next = link?.find(({ relation }) => relation === 'next')
    return [...entry.map(({ resource }) => resource), ...(next ? await all(next.url) : [])]
  }
  const names = async (url) => (await all(url)).map(nameOf).sort()
  return { get, all, names, status: async (url) => (await get(url)).http }
}
const nameOf = ({ resourceType, id, issue }) =>
  issue?.map(({ code }) => code).join() ?? `${resourceType}/${id}`
const sorted = (...names) => names.flat().sort()
const whole = sorted(home.patient, home.records, away.records)
const everything = `${home.patient}/$everything`
const app = readerWith(approval('patient/*.rs'))
const backend = readerWith({ profile: profiles[0], scope: 'system/*.rs' })

await t.test('an application sees one Patient, and the source of each record', LONG, async (t) => {
  const found = await app.all(`${everything}?_count=4`)
  t.same(found.map(nameOf).sort(), whole)
  t.notMatch(JSON.stringify(found), away.id)
  t.same(found[0].identifier.map(({ value }) => value).sort(), ['B5', 'N-417', 'N417', 'R88'])
  for (const each of found) {
    const members = each.meta.tag.filter((tag) => tag.system === 'urn:stele:member')
    t.same(
      members.map(({ code }) => code),
      [away.records.includes(nameOf(each)) ? '2' : '1'],
    )
    t.same(await app.get(nameOf(each)), { ...each, http: 200 })
  }
  t.equal(await app.status(away.patient), 404)
  t.match(await app.all(`${away.lab}/_history`), [{ performer: [{ reference: home.patient }] }])
  const results = sorted(home.lab, home.survey, away.lab, away.survey)
  for (const query of [
    `patient=${home.id}`,
    '_count=1',
    `code=${system}|test`,
    `patient.identifier=${system}:own|B5`,
  ])
    t.same(await app.names(`Observation?${query}`), results, query)
  const included = 'category=lab&_include=Observation:has-member&_include=Observation:patient'
  t.same(await app.names(`Observation?${included}`), sorted(results, home.patient))
  t.same(await app.names('Patient?_revinclude=Observation:patient'), sorted(results, home.patient))
  for (const query of [
    '',
    'family=Haddad&birthdate=1968-11-05',
    `identifier=${system}:regional|R88`,
  ])
    t.same(await app.names(`Patient?${query}`), [home.patient], query)
  t.match(JSON.stringify(await app.get(`${home.patient}/$summary`)), 'Gout of Rima 2')
})

await t.test('it sees nobody else, and each account has its own requester', LONG, async (t) => {
  for (const reader of [app, readerWith(approval('user/*.rs'))]) {
    for (const url of [
      twin.patient,
      twin.binary,
      `${twin.lab}/_history/1`,
      `${twin.patient}/$everything`,
      `Patient/$summary?identifier=${system}:national|N902`,
    ])
      t.equal(await reader.status(url), 404, url)
    for (const query of [`patient=${twin.id}`, `_id=${twin.lab.slice(-64)}`])
      t.same(await reader.names(`Observation?${query}`), [])
    t.same(await reader.names(`${everything}?hospitals=all&patient=${twin.id}`), whole)
    for (const type of ['Consent', 'AuditEvent'])
      t.same(await reader.names(`${type}?patient=${home.id}`), ['suppressed'])
  }
  t.same(await twin.requesters(), [false, false])
  t.same(await home.requesters(), [true, false])
  t.same(await away.requesters(), [false, true])
  const caller = await callerOf(context, approval('user/*.cruds'))
  t.notOk([...'cruds'].some((each) => caller.scopes.allows('Patient', each)))
  t.equal(await readResource(context, caller, 'Patient', home.id), undefined)
  t.equal(await readerWith({ profile: profiles[0], scope: 'patient/*.rs' }).status(home.lab), 403)
})

await t.test('a granular scope withholds the rest, also after a wider token', LONG, async (t) => {
  const scope = (level) => `${level}/Patient.rs ${level}/Observation.rs?category=${system}|lab`
  const search = `Observation?patient=${home.id}`
  t.equal((await backend.get(search)).total, 2)
  for (const [grant, labs] of [
    [approval(scope('patient')), sorted(home.lab, away.lab)],
    [{ profile: profiles[0], scope: scope('system') }, [home.lab]],
  ]) {
    const reader = readerWith(grant)
    t.same(await reader.names(`${search}&_include=Observation:has-member`), labs)
    t.equal((await reader.get(`${search}&_summary=count`)).total, labs.length)
    t.same(await reader.names(`${search}&has-member:Observation.category=survey`), [])
    t.same(
      await reader.names(`Patient?_id=${home.id}&_has:Observation:patient:category=survey`),
      [],
    )
    t.same(await reader.names(everything), sorted(labs, home.patient))
    const urls = [
      home.lab,
      home.survey,
      `${home.survey}/_history`,
      `${home.survey}/_history/1`,
      home.binary,
    ]
    t.same(await Promise.all(urls.map(reader.status)), [200, 404, 404, 404, 403])
  }
  t.equal((await backend.get(search)).total, 2)
  t.equal(
    await readerWith(approval('patient/*.rs?category=lab')).status(`${home.patient}/$summary`),
    403,
  )
})

await t.test('a hospital whose records cannot be read is a stated gap', LONG, async (t) => {
  const fail = async () => {
    throw new SteleError({ code: 'CLIENT_SHARES_TOO_FEW', message: 'down' })
  }
  const transport = { name: 'down', nodes: () => [transport], request: fail, bytes: fail }
  const down = { ...charts[1], client: withTransport(readers[1], transport) }
  const reader = readerWith(
    approval('patient/*.rs', { connection: 'two', charts: [charts[0], down] }),
  )
  const hospital = (await app.get(away.lab)).meta.tag.at(-1).display
  t.same(await reader.names(everything), sorted(home.patient, home.records, 'incomplete'))
  t.match(await reader.all('Observation?category=lab'), [
    { id: home.lab.slice(-64) },
    { issue: [{ code: 'incomplete', diagnostics: hospital }] },
  ])
  const urls = [home.patient, away.lab, `${home.patient}/$summary`]
  t.same(await Promise.all(urls.map(reader.status)), [200, 503, 503])
})

await t.test('a system gets all hospitals if it asks, and never her twin', LONG, async (t) => {
  for (const member of [1, 2])
    await eventually(() => awaitIndex(net.institution(member).door), Boolean)
  const own = sorted(home.patient, home.records)
  t.same(await backend.names(everything), own)
  t.same(await backend.names(`${everything}?hospitals=all&_count=4`), sorted(whole, 'conflict'))
  t.same(await backend.names(`${everything}?patient=${away.patient}`), whole)
  t.same(await backend.names(`${everything}?patient=${twin.id}`), sorted(own, 'conflict'))
  const identified = `Patient/$summary?identifier=${system}`
  const text = JSON.stringify(await backend.get(`${identified}:national|N-417`))
  t.same(
    ['Rima 1', 'Rima 2', 'may be another person', 'Dalia'].map((each) => text.includes(each)),
    [true, true, true, false],
  )
  const urls = [
    `${identified}:regional|R88`,
    `${identified}:own|B6`,
    'Patient/$summary',
    `${everything}?hospitals=2`,
  ]
  t.same(await Promise.all(urls.map(backend.status)), [412, 404, 400, 400])
})

await t.test('a hospital without a consent leaves no trace', LONG, async (t) => {
  const url = `${alone.patient}/$everything`
  const own = sorted(alone.patient, alone.records)
  t.same(await backend.names(`${url}?hospitals=all`), own)
  for (const id of [silent.id, 'ab'.repeat(32)])
    t.same(await backend.names(`${url}?patient=${id}`), sorted(own, 'not-found'))
})

await t.test('his notes lead to a hospital that shares no number', LONG, async (t) => {
  const note = { grantee: readers[0].signer().id, accounts: [alone.subject, noted.subject] }
  for (const { client, grant } of [alone, noted])
    await stele.sendPatientNote(client, { ...note, consent: (await grant(readers[0])).consent })
  t.same(
    await backend.names(`${alone.patient}/$everything?hospitals=all`),
    sorted(alone.patient, alone.records, noted.records),
  )
})

await t.test("an imported attachment leads to its own hospital's Binary", LONG, async (t) => {
  const file = join(testDirectory(t), 'export.ndjson')
  const labeller = createLabeller()
  for (const [at, { id, patient: reference, subject }] of [home, away].entries()) {
    const content = [{ attachment: { url: 'Binary/1' } }]
    const data = btoa(`Letter ${at}`)
    const resources = [
      { resourceType: 'DocumentReference', id, status: 'current', subject: { reference }, content },
      { resourceType: 'Binary', id: '1', contentType: 'text/plain', data },
    ]
    writeFileSync(file, resources.map((each) => JSON.stringify(each)).join('\n'))
    await withImportPlan([file], { labeller }, (plan) =>
      importFhir(net.institution(at + 1), plan, { subject, source: IMPORTER }),
    )
    const [served] = await app.all(`DocumentReference?_tag=urn:stele:member|${at + 1}`)
    t.equal((await app.get(served.content[0].attachment.url)).data, data)
  }
})

await t.test("the day's lookups", LONG, (t) => lookupSteps(t, { net, context, system, newChart }))

await t.test('spent lookups over HTTP', LONG, (t) => lookupHttpSteps(t, { net, system }))
