// What the FHIR API answers before, in and after an outage.
import { restrictOutageReads } from '../../../client/actions/outage-reads.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { withTransport } from '../../../client/create-client.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { eventually } from '../../helpers/dev.ts'
import { AWAY, HOME, MRN, POTASSIUM, resultOf } from './scene.ts'

const WARNING =
  /the network is down, so this answer may be out of date since (\S+Z), and other hospitals' records are missing/

const resourcesOf = (bundle, type) =>
  (bundle.entry ?? []).map(({ resource }) => resource).filter((each) => each.resourceType === type)
const issuesOf = (bundle) => resourcesOf(bundle, 'OperationOutcome').flatMap(({ issue }) => issue)
const valuesOf = (bundle) =>
  resourcesOf(bundle, 'Observation').map(({ valueQuantity }) => valueQuantity.value)

/** The requests whose answer in an outage must equal the usual one, apart from the warning. */
const ownReads = ({ ada }) => [
  `Patient?identifier=${MRN}|MRN-1001`,
  'Patient?identifier=MRN-1001',
  'Patient?family=Quill&birthdate=1970-02-03',
  `Patient/${ada.id}`,
  `AllergyIntolerance?patient=${ada.id}`,
  `AllergyIntolerance/${ada.allergy}`,
  `Observation?patient.identifier=${MRN}|MRN-1001&code=${POTASSIUM}`,
  `Observation?patient=${ada.id}&_include=Observation:performer&_revinclude=Provenance:target`,
  `Observation?_id=${ada.corrected}`,
  'Observation/newest',
  `Observation/${ada.corrected}/_history/1`,
  `Observation/${ada.corrected}/_history`,
  `Observation/$lastn?patient=${ada.id}`,
  `Immunization?patient=${ada.id}`,
  `Patient/${ada.id}/$everything`,
  `Practitioner/${ada.doctor}`,
]

/** A resource, or a Bundle's total and entries without its warnings. */
function contentOf(json) {
  if (json.resourceType !== 'Bundle') return json
  const isWarning = ({ resource }) =>
    (resource?.resourceType ?? 'OperationOutcome') === 'OperationOutcome'
  return { total: json.total, entry: (json.entry ?? []).filter((each) => !isWarning(each)) }
}

const issuesIn = (bundle) =>
  bundle.type === 'history'
    ? bundle.entry.flatMap(({ response }) => response.outcome?.issue ?? [])
    : issuesOf(bundle)

/** Reads everything on a healthy network, which also fills the cache. Returns the answers by path. */
export async function readWhileHealthy(t, scene) {
  const answers = new Map()
  for (const path of ownReads(scene)) {
    const { status, headers, json, text } = await scene.get(path)
    t.same([status, headers.get('warning')], [200, null], path)
    t.notMatch(text, /network is down/)
    answers.set(path, contentOf(json))
  }
  const { get, older, visitor } = scene
  t.same(valuesOf((await get(`Observation?patient=${visitor.id}`)).json), [4.4], 'under a consent')
  t.equal((await get(`Condition/${older.condition}`)).status, 200, 'format 1 opens')
  t.match(await get(`Patient?identifier=${MRN}|MRN-9999`), { status: 200, json: { total: 0 } })
  return answers
}

export async function readsOwnCharts(t, scene, usualAnswers) {
  const { net, ada, get, signIn } = scene
  await net.signInAgain(HOME)
  const { sinceMs } = await ownNodeOf(scene).callSigned('outage_status', {})
  const since = new Date(sinceMs).toISOString()
  for (const [path, usual] of usualAnswers) {
    const { status, headers, json, text } = await get(path)
    if (!t.equal(status, 200, path, { text })) continue
    t.strictSame(contentOf(json), usual, 'the usual content')
    t.equal(WARNING.exec(headers.get('warning'))?.[1], since, 'the header says since when')
    if (json.resourceType !== 'Bundle') continue
    const warnings = issuesIn(json).filter(({ severity }) => severity === 'warning')
    t.same(
      warnings.map(({ diagnostics }) => WARNING.exec(diagnostics)?.[1]),
      [since],
      'and so does the Bundle',
    )
  }
  for (const path of [
    `Patient/${ada.id}/$summary`,
    `Patient/$summary?identifier=${MRN}|MRN-1001`,
  ]) {
    const { status, json, text } = await get(path)
    if (!t.equal(status, 200, path, { text })) continue
    t.equal(resourcesOf(json, 'AllergyIntolerance')[0].code.text, 'Penicillin G')
    const narrative = JSON.stringify(resourcesOf(json, 'Composition')[0].section)
    t.match(narrative, `may be out of date since ${since}`, 'a section has the warning')
  }

  // A registered client is also checked against the network's marks.
  const narrow = await signIn('viewer', 'system/Patient.rs system/AllergyIntolerance.rs')
  t.equal((await get(`Observation?patient=${ada.id}`, narrow)).status, 403, 'scopes apply')
  const { json } = await get(`Patient/${ada.id}/$everything`, narrow)
  t.same(
    contentOf(json).entry.map(({ resource }) => resource.resourceType),
    ['Patient', 'AllergyIntolerance'],
  )
}

export async function reportsFormatOne(t, { get, older }) {
  const { json } = await get(`Observation?patient=${older.id}`)
  t.same(valuesOf(json), [3.9])
  t.match(issuesOf(json)[1], { code: 'incomplete', diagnostics: /^1 permitted records could not/ })
  for (const path of [
    `Condition?patient=${older.id}`,
    `Condition?_id=${older.condition}`,
    `Condition/${older.condition}`,
  ])
    t.equal((await get(path)).status, 503, path)
}

/** `partner` has the headers of a client that reads under Ada's consent. */
export async function refusesAllElse(t, { net, ada, visitor, get, signIn }, partner) {
  const isRefused = ({ status, headers, text }, name) =>
    t.match(
      { status, retryAfter: headers.get('retry-after'), text },
      { status: 503, retryAfter: /^\d+$/, text: /the network is down/ },
      name,
    )
  for (const path of [
    `Patient/${visitor.id}`,
    `Observation/${visitor.result}`,
    `Observation?patient=${visitor.id}`,
    `Observation?patient=${ada.id},${visitor.id}`,
    `Observation?patient.identifier=${MRN}|MRN-2001`,
    `Observation/$lastn?patient=${visitor.id}`,
    `Patient/${visitor.id}/$everything`,
    `Patient/${visitor.id}/$summary`,
    `Patient?identifier=${MRN}|MRN-2001`,
    'Patient?family=Farrow',
    'Patient/unknown',
    `Observation?patient=${'ab'.repeat(32)}`,
    `Observation?code=${POTASSIUM}`,
    'Observation?_lastUpdated=gt2020',
    'Observation/_history',
    'Patient',
    `Consent?patient=${ada.id}`,
    `AuditEvent?patient=${ada.id}`,
    `Patient/$ihe-pix?sourceIdentifier=${MRN}|MRN-1001`,
  ])
    isRefused(await get(path), path)
  isRefused(await get('$export', { prefer: 'respond-async' }), 'an export')
  isRefused(await net.fhir(HOME, 'POST', 'Observation', resultOf(ada.id, 9)), 'a write')
  isRefused(await get(`Observation?patient=${ada.id}`, partner), 'a read under a consent')
  await t.rejects(signIn('partner'), /temporarily_unavailable/, 'and no token for it')
}

/** `headers` has a token from before the outage. */
export async function staysClosedWhereOff(t, { net, visitor, untilReadyz }, headers) {
  const { text } = await untilReadyz(AWAY, /the network is down/)
  t.notMatch(text, /own charts/)
  const path = `${net.site(AWAY).fhir}/Observation?patient=${visitor.id}`
  t.equal((await fetch(path, { headers })).status, 503)
  await t.rejects(net.signInAgain(AWAY), /temporarily_unavailable/)
}

export async function staysBehindLoadBalancer(t, { net }) {
  const readyz = (query) => fetch(`http://127.0.0.1:${net.site(HOME).ports.gateway}/readyz${query}`)
  const all = await readyz('')
  t.equal(all.status, 503)
  t.match(await all.text(), /the network is down.*own charts can be read until/)
  t.equal((await readyz('?exclude=writes')).status, 200)
}

function ownNodeOf({ net }) {
  const { client } = net.institution(HOME)
  return withTransport(client, client.transport.nodes()[0])
}

/** Needs an outage in which blocks are committed. They do not become final. */
export async function closesAtOnce(t, scene) {
  const { ada, accounts, get, signIn } = scene
  const node = ownNodeOf(scene)
  for (const [id, call, reason] of [
    ['suspended', 'suspend', /is suspended/],
    ['withdrawn', 'withdrawReadBack', /approval was withdrawn/],
  ]) {
    const headers = await signIn(id)
    t.equal((await get(`Patient/${ada.id}`, headers)).status, 200)
    const args = { account: accounts[id] }
    await sendAndWait(node, { contract: 'identity', call, args }, { until: 'committed' })
    const params = { account: toHex(accounts[id]), consistency: 'linearizable' }
    await node.callSigned('identity_account', params)
    t.match(await get(`Patient/${ada.id}`, headers), { status: 403, text: reason }, call)
    await t.rejects(signIn(id), /unauthorized_client/)
  }
}

/** A denial must not look like a chart without allergies, nor differ from an unknown patient. */
export async function hidesClosedChart(t, { ada, accounts, privacyOfficer, get }) {
  const unknown = await get(`AllergyIntolerance?patient=${'ab'.repeat(32)}`)
  for (const [kind, account] of [
    ['chart', fromHex(ada.id)],
    ['reader', accounts.feed],
  ]) {
    await restrictOutageReads(privacyOfficer, { kind, account, on: true })
    for (const path of [
      `AllergyIntolerance?patient=${ada.id}`,
      `AllergyIntolerance/${ada.allergy}`,
      `Patient?identifier=${MRN}|MRN-1001`,
      `Patient/${ada.id}/$summary`,
    ]) {
      const { status, text } = await get(path)
      t.same({ status, text }, { status: 503, text: unknown.text }, `${kind}: ${path}`)
    }
    await restrictOutageReads(privacyOfficer, { kind, account, on: false })
  }
}

/** Kills HOME's custodian. What was just served must not come from the gateway's memory. */
export async function needsTheCustodian(t, { net, ada, get }) {
  const path = `AllergyIntolerance/${ada.allergy}`
  t.equal((await get(path)).status, 200)
  await net.kill(HOME, 'custodian')
  t.equal((await get(path)).status, 503)
}

export async function returnsToUsual(t, scene, usualAnswers) {
  const path = `Observation?patient=${scene.visitor.id}`
  await eventually(
    () => scene.get(path),
    ({ status }) => status === 200,
  )
  t.strictSame(await readWhileHealthy(t, scene), usualAnswers)
}
