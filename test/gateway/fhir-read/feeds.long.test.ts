// Bulk export and subscriptions against a network. Member 1 stores, and member 2 reads by consent.
import { randomBytes, randomUUID } from 'node:crypto'
import { readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { keysFromSeeds } from '../../../client/account.ts'
import { grantConsent, revokeConsent } from '../../../client/actions/consent.ts'
import { erasePatient, eraseRecords } from '../../../client/actions/erasure/erase.ts'
import { listAudit } from '../../../client/actions/list-audit.ts'
import { listWithdrawals, reopenRecords } from '../../../client/actions/erasure/reopen-records.ts'
import { createClient } from '../../../client/create-client.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { toIdentity } from '../../../custodian-api/patients/patient-identity.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { readGovernanceKey } from '../../../keystore/governance-key.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { createTagDictionary } from '../../../privacy/tags.ts'
import { eventually } from '../../helpers/dev.ts'
import { startReceiver } from '../../helpers/clients/receiver.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { whileSettled } from '../../helpers/time/settled.ts'
import { storedText } from '../../helpers/time/sweeps.ts'
import { ASYNC, exporterOf } from './exported.ts'

t.setTimeout(0)
const LONG = { timeout: 600_000 }
const RESTRICTED = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}
const WEIGHT = '29463-7'
const HEIGHT = '8302-2'

const { chain, transport, fhir, folderOf, gateway, institution, restartGateway } =
  await startSampleNetwork(t, { members: 2 })
const exported = exporterOf(fhir)
const [development] = loadGatewayConfig(gateway(2).config).clients
const otherToken = randomUUID()
const OTHER = { authorization: `Bearer ${otherToken}` }
writeFileSync(join(folderOf(2), 'other-token'), otherToken)
const other = {
  ...development,
  id: 'other',
  scopes: 'system/Observation.rs system/Subscription.cruds',
  endpoints: ['loopback'],
  tokenFile: 'other-token',
}
// Member 2 serves under a path, which every address in its answers must have.
const listener = loadGatewayConfig(gateway(2).config).fhir
await restartGateway(2, {
  clients: [development, other],
  fhir: { ...listener, url: `${listener.url}/apis/stele` },
})

async function newPatient() {
  const keys = keysFromSeeds(randomBytes(32), randomBytes(32))
  const tagKey = randomBytes(32)
  const signKey = ed25519KeyId(keys.signer.publicKey)
  const card = { signKey, sealKey: keys.sealKeys.publicKey, tagKey }
  const { account } = await enrol(institution(1), 'patient', card)
  const client = createClient({ chain, transport, account: { id: account, ...keys } })
  const choices = { grantee: { member: 2 }, purposes: ['TREAT'], days: 2 }
  return {
    id: toHex(account),
    client,
    consent: async () => (await grantConsent(client, choices, createTagDictionary(tagKey))).consent,
    trail: async () => (await listAudit(client)).entries.map(({ decision }) => decision.decision),
  }
}

/** Stores an Observation at member 1. `mark` is its value. */
async function observe(patient, mark, { code = WEIGHT, meta } = {}) {
  const { status, json, text } = await fhir(1, 'POST', 'Observation', {
    resourceType: 'Observation',
    meta,
    status: 'final',
    code: { coding: [{ system: 'http://loinc.org', code }] },
    subject: { reference: `Patient/${patient.id}` },
    valueString: mark,
  })
  if (status !== 201) throw new Error(text)
  return json.id
}

/** The gateway must not write meanwhile. */
const isOnDisk = (member, text) =>
  readdirSync(join(folderOf(member), 'gateway'), { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .some(({ parentPath, name }) => readFileSync(join(parentPath, name)).includes(text))

t.test('an export holds what the caller may read when it downloads', LONG, async (t) => {
  const [willing, unwilling] = await Promise.all([newPatient(), newPatient()])
  const [erased] = await Promise.all([
    observe(willing, 'mark erased', { code: HEIGHT }),
    observe(willing, 'mark open'),
    observe(willing, 'mark restricted', { meta: RESTRICTED }),
    observe(unwilling, 'mark unwilling'),
  ])
  const consent = await willing.consent()
  const job = await exported(2, '$export')
  t.match(job.manifest, { requiresAccessToken: true, request: `${gateway(2).fhir}/$export` })
  t.same(await job.marks(), ['mark erased', 'mark open'])
  t.same(job.manifest.error, [])
  t.notOk(await whileSettled(() => isOnDisk(2, 'mark open')))

  const parameter = [willing.id, unwilling.id, '0'.repeat(64)].map((id) => ({
    name: 'patient',
    valueReference: { reference: `Patient/${id}` },
  }))
  const named = { resourceType: 'Parameters', parameter }
  const filter = `_type=Observation&_typeFilter=Observation%3Fcode%3D${HEIGHT}%252C1-8`
  const filtered = await exported(2, `Patient/$export?${filter}`, {}, named)
  t.same(await filtered.marks(), ['mark erased'])
  t.same(filtered.manifest.error, [], 'a withheld patient gets no remark')
  t.same(await unwilling.trail(), [], 'and no denial')

  const own = await exported(1, 'Group/all/$export', {}, named)
  t.same(await own.marks(), ['mark erased', 'mark open', 'mark restricted', 'mark unwilling'])

  await observe(willing, 'mark later')
  const lenient = { prefer: 'respond-async, handling=lenient' }
  const later = await exported(2, `$export?_since=${job.manifest.transactionTime}&x=1`, lenient)
  t.same(await later.marks(), ['mark later'])
  t.match(await later.download('error'), [{ issue: [{ severity: 'warning', diagnostics: /"x"/ }] }])

  const statusOf = async (method, path, headers) =>
    (await fhir(2, method, path, undefined, headers)).status
  for (const query of ['x=1', '_type=Nothing', '_since=soon', '_outputFormat=csv', '_typeFilter=x'])
    t.equal(await statusOf('GET', `$export?${query}`, ASYNC), 400, query)
  t.equal(await statusOf('GET', '$export'), 400, 'without Prefer')
  t.equal(await statusOf('GET', '$export?_type=Condition', { ...ASYNC, ...OTHER }), 403)
  const [{ url: file }] = job.manifest.output
  t.equal(await statusOf('GET', job.url, OTHER), 404)
  t.equal(await statusOf('GET', file, OTHER), 404)
  t.equal(await statusOf('DELETE', job.url, OTHER), 404)
  t.equal(await statusOf('GET', file, { authorization: '' }), 401)
  t.equal(await statusOf('GET', file, { 'x-purpose-of-use': 'HRESCH' }), 403)

  // Many named patients keep it running until the kill.
  const crowd = Array.from({ length: 5000 }, (_, n) => ({ name: 'patient', valueString: `p${n}` }))
  const cut = await fhir(2, 'POST', '$export', { ...named, parameter: crowd }, ASYNC)
  const running = await fhir(2, 'GET', cut.headers.get('content-location'))
  t.same([running.status, running.headers.get('retry-after')], [202, '1'])
  await restartGateway(2)
  const failed = await fhir(2, 'GET', cut.headers.get('content-location'))
  t.match(failed, { status: 500, text: /EXPORT_INTERRUPTED/ })

  await eraseRecords(willing.client, [fromHex(erased)])
  t.same(await job.marks(), ['mark open'], 'after a restart and an erasure')
  await revokeConsent(willing.client, consent)
  t.match(await fhir(2, 'GET', file), { status: 200, text: /^$/ }, 'after the revocation')
  t.equal(await statusOf('DELETE', job.url), 202)
  t.same([await statusOf('GET', job.url), await statusOf('GET', file)], [404, 404])
})

t.test('exports and subscriptions keep nothing of what is erased', LONG, async (t) => {
  const [ana, bo] = await Promise.all([newPatient(), newPatient()])
  const number = randomUUID()
  const identity = toIdentity({ identifiers: [{ system: 'urn:mrn', value: number }] })
  await institution(1).door.claimIdentity(fromHex(ana.id), identity, 'add')
  const [record] = await Promise.all([
    observe(bo, 'first of bo'),
    observe(bo, 'second of bo'),
    observe(ana, 'all of ana'),
    ana.consent(),
  ])
  const own = await exported(1, `Patient/$export?patient=${ana.id},${bo.id}`)
  await exported(2, '$export')
  async function subscribe(criteria) {
    const channel = { type: 'rest-hook', endpoint: (await startReceiver(t)).url }
    const terms = { resourceType: 'Subscription', status: 'off', reason: number, criteria, channel }
    return `Subscription/${(await fhir(1, 'POST', 'Subscription', terms)).json.id}`
  }
  const hers = await subscribe(`Observation?patient.identifier=urn:mrn|${number}`)
  const both = await subscribe(`Observation?patient=Patient/${ana.id},${bo.id}`)
  const stores = ['exports', 'export-parts', 'subscriptions', 'subscription-patients']
  const readers = await Promise.all(
    [1, 2].map((member) => storedText(gateway(member).config, stores)),
  )
  const words = [number, ana.id, 'all of ana', 'first of bo', 'second of bo']
  async function wordsAt(member) {
    const text = await readers[member - 1]()
    return words.filter((word) => text.includes(word))
  }
  const wordsAtBoth = () => whileSettled(() => Promise.all([wordsAt(1), wordsAt(2)]))
  t.same(await wordsAtBoth(), [words, [ana.id, 'all of ana']])

  await Promise.all([erasePatient(ana.client), eraseRecords(bo.client, [fromHex(record)])])
  t.same(await wordsAtBoth(), [['second of bo'], []])
  t.same(await own.marks(), ['second of bo'])
  t.equal((await fhir(1, 'GET', hers)).status, 404)
  t.equal((await fhir(1, 'GET', both)).json.criteria, `Observation?patient=${bo.id}`)
  await fhir(1, 'DELETE', both)
})

t.test('those who were served a record are told when it is gone', LONG, async (t) => {
  const receiver = await startReceiver(t)
  const [ana, bo] = await Promise.all([newPatient(), newPatient()])
  const [consent] = await Promise.all([ana.consent(), bo.consent()])
  const paths = []
  for (const { id } of [ana, bo]) {
    const channel = { type: 'rest-hook', endpoint: receiver.url, payload: 'application/fhir+json' }
    const terms = {
      status: 'requested',
      reason: 'A copy',
      criteria: `Observation?patient=${id}&code=${WEIGHT}`,
      channel,
    }
    const { json } = await fhir(2, 'POST', 'Subscription', {
      resourceType: 'Subscription',
      ...terms,
    })
    paths.push(`Subscription/${json.id}`)
  }
  const height = { code: HEIGHT }
  const [pushed, searched, unseen, downloaded] = await Promise.all([
    observe(ana, 'pushed'),
    observe(ana, 'searched', height),
    observe(ana, 'unseen', height),
    observe(bo, 'downloaded', height),
  ])
  await receiver.until(() => receiver.requests.length > 0)
  await fhir(2, 'GET', `Observation?patient=${ana.id}&value-string=searched`)
  await (await exported(2, `$export?patient=${bo.id}`)).download()
  const alias = randomUUID()
  const { json: read } = await fhir(1, 'GET', `Observation/${searched}`)
  await fhir(1, 'PUT', `Observation/${alias}`, {
    ...read,
    id: alias,
    subject: { reference: `Patient/${bo.id}` },
  })
  await fhir(1, 'GET', `Observation/${alias}`)
  const { transactionTime: since } = (await exported(2, `$export?patient=${ana.id}`, OTHER))
    .manifest

  gateway(2).child.process.kill('SIGKILL')
  await fhir(1, 'DELETE', `Observation/${searched}`)
  await Promise.all([
    eraseRecords(ana.client, [pushed, unseen].map(fromHex)),
    erasePatient(bo.client),
  ])
  receiver.status = 503
  await restartGateway(2)
  const lineOf = ({ method, url }) => `${method} ${url.replace(/^\//, '')}`
  const deletions = (...ids) => ids.map((id) => `DELETE Observation/${id}`).sort()
  async function polled(member, headers) {
    const lines = []
    for (let url = `Observation/_history?_since=${since}&_count=2`; url;) {
      const { json } = await fhir(member, 'GET', url, undefined, headers)
      for (const { request, resource } of json.entry ?? [])
        lines.push(resource?.valueString ?? lineOf(request))
      url = json.link.find(({ relation }) => relation === 'next')?.url
    }
    return lines.sort()
  }
  async function inExport(headers) {
    const job = await exported(2, `$export?_since=${since}`, headers)
    const deleted = (await job.download('deleted')).map(({ entry }) => lineOf(entry[0].request))
    return [...deleted.sort(), ...(await job.marks())]
  }
  const gone = deletions(pushed, searched, downloaded)
  t.same([await polled(2), await inExport()], [gone, gone])
  t.same([await polled(2, OTHER), await inExport(OTHER)], [[], []], 'it downloaded nothing')
  t.same(await polled(1), deletions(searched, alias), 'at her own hospital')

  const subscriptionOfBo = () => fhir(2, 'GET', paths[1])
  await eventually(subscriptionOfBo, ({ text }) => !text.includes(bo.id))
  receiver.status = 200
  const heard = () =>
    [...new Set(receiver.accepted('/').map(lineOf))].filter((line) => line.startsWith('DELETE'))
  await receiver.until(() => heard().length >= gone.length)
  t.same(heard().sort(), gone)
  await eventually(subscriptionOfBo, ({ status }) => status === 404)

  const config = loadCustodianConfig(join(folderOf(1), 'custodian.yaml'))
  const governanceKey = await readGovernanceKey(
    join(folderOf(1), 'governance.json'),
    undefined,
    config,
  )
  const { client: office } = institution(1)
  await reopenRecords(office, await listWithdrawals(office, { subject: fromHex(ana.id) }), {
    governanceKey,
  })
  const afterUndo = [...deletions(pushed, downloaded), 'searched']
  t.same([await polled(2), await inExport()], [afterUndo, afterUndo], 'an undo brings it back')
  await revokeConsent(ana.client, consent)
  t.same(await polled(2), deletions(pushed, downloaded), 'but only under a consent')
  await fhir(2, 'DELETE', paths[0])
})

t.test('a subscriber hears of each permitted match, in order, and of no other', LONG, async (t) => {
  const receiver = await startReceiver(t)
  const [willing, unwilling] = await Promise.all([newPatient(), newPatient()])
  await observe(willing, 'before')
  const consent = await willing.consent()
  const subscribe = (criteria, path, channel = {}, headers = {}) => {
    const hook = { type: 'rest-hook', endpoint: receiver.url + path, ...channel }
    const terms = { status: 'requested', reason: 'Monitoring', criteria, channel: hook }
    return fhir(2, 'POST', 'Subscription', { resourceType: 'Subscription', ...terms }, headers)
  }
  const payload = { payload: 'application/fhir+json', header: ['Authorization: Bearer hook'] }
  const all = await subscribe(`Observation?code=${WEIGHT}`, '/all', payload)
  const ping = await subscribe(`Observation?patient=${willing.id}&code=${WEIGHT}`, '/ping')
  const blind = await subscribe(`Observation?patient=${unwilling.id}`, '/blind')
  const nobody = await subscribe(`Observation?patient=${'0'.repeat(64)}`, '/blind')
  for (const each of [all, ping, blind, nobody])
    t.match(each, { status: 201, json: { status: /^active$/ } })
  const pathOf = ({ json }) => `Subscription/${json.id}`
  const marks = () => [
    ...new Set(receiver.accepted('/all').map(({ body }) => JSON.parse(body).valueString)),
  ]
  const heard = (mark) => receiver.until(() => marks().includes(mark))

  t.equal((await subscribe('Observation?colour=red', '/x')).status, 400)
  t.equal((await subscribe('Condition', '/x', {}, OTHER)).status, 403)
  const outside = await subscribe('Observation', '', { endpoint: 'https://ehr.example/' })
  t.match(outside, { status: 422, text: /SUBSCRIPTION_ENDPOINT_REFUSED/ })
  t.equal((await fhir(2, 'GET', pathOf(all), undefined, OTHER)).status, 404)
  t.equal((await fhir(2, 'GET', 'Subscription', undefined, OTHER)).json.total, 0)
  t.equal((await fhir(2, 'GET', `Subscription?url=${receiver.url}/blind`)).json.total, 2)

  await observe(unwilling, 'unwilling')
  await observe(willing, 'restricted', { meta: RESTRICTED })
  await observe(willing, 'no match', { code: HEIGHT })
  const id = await observe(willing, 'first')
  await heard('first')
  await receiver.until(() => receiver.accepted('/ping').length > 0)
  t.equal((await fhir(2, 'DELETE', pathOf(ping))).status, 204)
  const headers = { authorization: 'Bearer hook', 'content-type': 'application/fhir+json' }
  t.match(receiver.accepted('/all'), [{ method: 'PUT', url: `/all/Observation/${id}`, headers }])

  receiver.status = 503
  await observe(willing, 'receiver down')
  const read = async () => (await fhir(2, 'GET', pathOf(all))).json
  t.match(await eventually(read, ({ error }) => error), { status: /^active$/, error: /503/ })
  gateway(2).child.process.kill('SIGKILL')
  await gateway(2).child.exited
  t.notOk(isOnDisk(2, 'receiver down'))
  await observe(willing, 'gateway down')
  receiver.status = 200
  await restartGateway(2)
  await heard('gateway down')

  await restartGateway(2, { clients: [{ ...development, endpoints: [] }] })
  const stopped = await eventually(read, ({ status }) => status === 'error')
  t.match(stopped.error, /not among this client's endpoints/)
  await observe(willing, 'in error')
  await restartGateway(2, { clients: [development] })
  const set = async (status, each = all) =>
    (await fhir(2, 'PUT', pathOf(each), { ...each.json, status })).json
  t.hasStrict(await set('requested'), { status: 'active' })
  for (const each of [blind, nobody]) await set('requested', each)
  await heard('in error')

  await set('off')
  await observe(willing, 'off')
  await set('requested')
  receiver.status = 503
  await observe(willing, 'revoked')
  await receiver.until(() => receiver.requests.some(({ body }) => body.includes('revoked')))
  await revokeConsent(willing.client, consent)
  const third = await newPatient()
  const last = await third.consent()
  await observe(third, 'last')
  await receiver.until(() => receiver.requests.some(({ body }) => body.includes('"last"')))
  receiver.status = 200
  await heard('last')

  t.same(marks(), ['first', 'receiver down', 'gateway down', 'in error', 'last'])
  const others = receiver.requests.filter(({ url }) => !url.startsWith('/all'))
  t.same(
    others.map(({ method, url, body }) => [method, url, body]),
    [['POST', '/ping', '']],
  )
  t.same(await unwilling.trail(), [])
  for (const each of [all, blind, nobody]) await fhir(2, 'DELETE', pathOf(each))
  t.equal((await fhir(2, 'GET', pathOf(all))).status, 404)
  await revokeConsent(third.client, last)
})
