// After a merge, readers see one patient, and each account stays under its own consents.
import { randomUUID } from 'node:crypto'
import t from 'tap'
import { breakGlass, extendBreakGlass } from '../../../client/actions/emergency/break-glass.ts'
import * as stele from '../../../client/index.ts'
import { chartOf } from '../../../add-ons/claims/gateway/chart.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { awaitIndex } from '../../../institution/ingest/flush-index.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { eventually } from '../../helpers/dev.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { enrolPhysician } from '../../helpers/scenes/physician.ts'
import { startReceiver } from '../../helpers/clients/receiver.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'

t.setTimeout(0)
const LONG = { timeout: 300_000 }
const system = `urn:example:numbers:${randomUUID()}`
const details = { who: 'Dr Rao', device: 'ward', reason: 'unconscious' }
const net = await startSampleNetwork(t, { members: 2 })
const rao = await net.person('rao')

async function send(member, ...request) {
  const { status, json, text } = await net.fhir(member, ...request)
  if (status >= 300) throw new Error(`${status} ${text}`)
  return json
}
const get = (member, path) => send(member, 'GET', path)
const nextOf = ({ link }) => link.find(({ relation }) => relation === 'next')?.url
async function all(member, path) {
  const page = await get(member, path)
  const found = (page.entry ?? []).filter(({ search }) => search.mode !== 'outcome')
  const rest = nextOf(page) ? await all(member, nextOf(page)) : []
  return [...found.map(({ resource }) => resource), ...rest]
}
const ids = (list) => list.map(({ id }) => id).sort()
const numbers = ({ identifier }) => identifier.map(({ value }) => value)
const pulse = ({ reference }, value) => ({
  resourceType: 'Observation',
  identifier: [{ system, value }],
  status: 'final',
  code: { coding: [{ system, code: 'pulse' }] },
  subject: { reference },
  effectiveDateTime: '2024-06-30T22:10:00-07:00',
})

async function newPatient(number, family) {
  const wallet = stele.createWallet({ chain: net.chain.id })
  wallet.addRelation(1)
  const { signer, sealKeys } = wallet.keys(0)
  const { tagKey } = wallet.relations[0]
  const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  const { account: subject } = await enrol(net.institution(), 'patient', card)
  wallet.setAccount(0, subject)
  const { chain, transport } = net
  const client = stele.createClient({ chain, transport, account: wallet.account(0) })
  const id = toHex(subject)
  const reference = `Patient/${id}`
  const identifier = [{ system, value: number }]
  await send(1, 'PUT', reference, { resourceType: 'Patient', id, identifier, name: [{ family }] })
  const result = await send(1, 'POST', 'Observation', pulse({ reference }, `of-${number}`))
  const terms = { grantee: { member: 2 }, purposes: ['TREAT'], actions: ['read', 'query'], days: 2 }
  const grant = async () => (await stele.grantConsent(client, terms, wallet.tags(0))).consent
  return { id, subject, reference, client, number, result, grant, consent: await grant() }
}

const [kept, old] = await Promise.all([
  newPatient('K4471', 'Marchetti'),
  newPatient('T9032', 'Trauma'),
])
const visit = await send(1, 'POST', 'Encounter', {
  resourceType: 'Encounter',
  status: 'finished',
  class: { system, code: 'EMER' },
  subject: { reference: old.reference },
})
const both = ids([kept.result, old.result])
const allergy = await send(1, 'POST', 'AllergyIntolerance', {
  resourceType: 'AllergyIntolerance',
  clinicalStatus: {
    coding: [
      {
        system: 'http://terminology.hl7.org/CodeSystem/allergyintolerance-clinical',
        code: 'active',
      },
    ],
  },
  code: { text: 'Latex' },
  patient: { reference: old.reference },
})
const hasAllergy = ({ resources }) => resources.some(({ record }) => toHex(record) === allergy.id)
const results = async (member, { id }) => ids(await all(member, `Observation?patient=${id}`))

await t.test('$merge checks its input, and waits for two wallets', LONG, async (t) => {
  const source = {
    name: 'source-patient-identifier',
    valueIdentifier: { system, value: old.number },
  }
  const named = (name, { reference }) => ({ name, valueReference: { reference } })
  const target = named('target-patient', kept)
  const merge = async (...parameter) =>
    (await net.fhir(1, 'POST', 'Patient/$merge', { resourceType: 'Parameters', parameter })).status
  t.equal(await merge(source), 400)
  t.equal(await merge(source, target, { name: 'preview', valueString: 'true' }), 400)
  t.equal(await merge(source, named('target-patient', old)), 422)
  t.equal(await merge(source, named('source-patient', kept), target), 422, "another's identifier")
  t.equal(await merge(source, target, { name: 'preview', valueBoolean: true }), 200)
  t.same(await stele.listMergeHistory(old.client, old.subject), [])
  t.equal(await merge(source, target), 202)
  for (const member of [1, 2]) t.same(await results(member, kept), [kept.result.id])
  await stele.agreeToMerge(old.client, { other: kept.subject })
  await stele.agreeToMerge(kept.client, { other: old.subject })
  t.equal(await merge(source, target), 200, 'a repeat')
  t.equal(await merge(named('source-patient', kept), named('target-patient', old)), 422)
})

await t.test('both hospitals serve one patient under either id or number', LONG, async (t) => {
  await eventually(() => awaitIndex(net.institution().door), Boolean)
  for (const member of [1, 2]) {
    const patient = await get(member, kept.reference)
    t.same(numbers(patient), [kept.number, old.number])
    t.match(patient.link, [{ type: 'replaces', other: { reference: old.reference } }])
    const link = [{ type: 'replaced-by', other: { reference: kept.reference } }]
    t.match(await get(member, old.reference), { id: old.id, active: false, link })
    for (const { id, number } of [kept, old]) {
      t.same(await all(member, `Patient?identifier=${system}|${number}`), [patient])
      const paged = await all(member, `Observation?patient=${id}&_count=1`)
      t.same(ids(paged), both)
      t.same(
        paged.map(({ subject }) => subject.reference),
        [kept.reference, kept.reference],
      )
      const chained = `AllergyIntolerance?patient.identifier=${system}|${number}`
      t.match(await all(member, `${chained}&_include=AllergyIntolerance:patient`), [
        { id: allergy.id },
        patient,
      ])
      const [first, ...rest] = await all(member, `Patient/${id}/$everything?_count=2`)
      t.same([first, ids(rest)], [patient, [...both, allergy.id, visit.id].sort()])
    }
  }
  const served = ids(await all(1, `AuditEvent?patient=${kept.id}`))
  for (const { client } of [kept, old]) {
    const { entries } = await stele.listAudit(client, { limit: 500 })
    t.ok(served.includes(toHex(entries.at(-1).decision.request)), "each account's trail")
    const merges = []
    const onMerge = (event) => merges.push(event)
    await Array.fromAsync(stele.exportAudit(client, { onMerge, onWarning() {}, onGap: t.fail }))
    const lines = await Array.fromAsync(stele.formatAudit(merges, 'ndjson'))
    t.same(
      lines.map((line) => JSON.parse(line).subtype[0].code),
      ['asked', 'merged'],
    )
  }
})

await t.test('the SDK and break-glass read the other account', LONG, async (t) => {
  const asked = { accounts: [{ subject: kept.subject }], purpose: 'TREAT', details }
  const chart = await stele.readMergedChart(rao.client, asked)
  t.same([hasAllergy(chart), chart.failed, chart.requests.length], [true, [], 2])
  const lookup = { identifier: `${system}|${old.number}`, details, survivors: true }
  const { accounts } = await stele.findPatient(rao.client, lookup)
  t.same(
    accounts.map(({ subject }) => toHex(subject)),
    [kept.id],
  )
  const stranger = await enrolPhysician(net, 2)
  for (const step of [breakGlass, extendBreakGlass]) {
    const opened = await step(stranger.client, { subjects: [kept.subject], details })
    t.same([hasAllergy(opened), opened.failed, opened.identityConflict], [true, [], null])
    t.same(
      opened.emergencies.map(({ full }) => full),
      Array(2).fill(step !== breakGlass),
    )
  }
})

await t.test('an account without a consent leaves no trace', LONG, async (t) => {
  for (const [withheld, open] of [
    [old, kept],
    [kept, old],
  ]) {
    await stele.revokeConsent(withheld.client, withheld.consent)
    t.same(await results(2, open), [open.result.id])
    const text = JSON.stringify(await get(2, `${open.reference}/$everything`))
    t.notMatch(text, new RegExp(`${withheld.id.slice(0, 32)}|${withheld.number}|replace`))
    t.same(await all(2, `Patient?identifier=${system}|${withheld.number}`), [])
    t.equal((await net.fhir(2, 'GET', withheld.reference)).status, 404)
    const asked = { accounts: [{ subject: open.subject }], purpose: 'TREAT', details }
    const { failed, added, resources } = await stele.readMergedChart(rao.client, asked)
    t.same([failed, added, resources.filter(({ mergedInto }) => mergedInto)], [[], undefined, []])
    withheld.consent = await withheld.grant()
  }
})

await t.test('an export covers both accounts', LONG, async (t) => {
  const parameter = [{ name: 'patient', valueReference: { reference: kept.reference } }]
  const { headers } = await net.fhir(
    2,
    'POST',
    'Patient/$export',
    { resourceType: 'Parameters', parameter },
    { prefer: 'respond-async' },
  )
  const { output } = await eventually(
    () => get(2, headers.get('content-location')),
    (job) => job?.output,
  )
  const lines = async (wanted) => {
    const { text } = await net.fhir(2, 'GET', output.find(({ type }) => type === wanted).url)
    return text
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line))
  }
  t.match(await lines('AllergyIntolerance'), [{ patient: { reference: kept.reference } }])
  t.same((await lines('Patient')).map(({ link }) => link[0].type).sort(), [
    'replaced-by',
    'replaces',
  ])
})

await t.test('a write reaches the record in the other account', LONG, async (t) => {
  const receiver = await startReceiver(t)
  const subscription = await send(2, 'POST', 'Subscription', {
    resourceType: 'Subscription',
    status: 'requested',
    reason: 'results',
    criteria: `Observation?patient=${kept.id}`,
    channel: { type: 'rest-hook', endpoint: receiver.url, payload: 'application/fhir+json' },
  })
  for (const { reference } of [kept, old]) await send(1, 'PUT', reference, await get(1, reference))
  const path = `Observation/${old.result.id}`
  await send(1, 'PUT', path, { ...(await get(1, path)), status: 'amended' })
  await receiver.until(() => receiver.requests.length > 0)
  t.match(JSON.parse(receiver.requests[0].body), {
    id: old.result.id,
    subject: { reference: kept.reference },
  })
  await send(2, 'DELETE', `Subscription/${subscription.id}`)

  const again = pulse(kept, `of-${old.number}`)
  const condition = `identifier=${system}|of-${old.number}`
  await send(1, 'POST', 'Observation', again, { 'if-none-exist': condition })
  await send(1, 'PUT', `Observation?${condition}`, { ...again, status: 'corrected' })
  t.same(await results(1, kept), both)
  t.equal((await get(1, path)).status, 'corrected')
})

await t.test('a bill finds its service in the other account', LONG, async (t) => {
  const records = [`Encounter/${visit.id}`]
  const patient = { given: '', family: 'Marchetti', birthDate: '', reference: kept.reference }
  const claim = { patient, records, lines: [{ records }] }
  t.equal((await chartOf({ institution: net.institution() }, claim)).account, old.id)
})

await t.test('staff undo the merge, and the next request shows two patients', LONG, async (t) => {
  const late = await send(1, 'POST', 'Observation', pulse(old, 'late'))
  const line = new CommandLine(testDirectory(t))
  t.teardown(() => line.stop())
  const { wallet, passphraseFile } = net.network.people.find(({ name }) => name === 'adler')
  const { rpc } = net.network.nodes[0]
  const where = [
    '--rpc',
    rpc,
    '--genesis',
    `${net.network.directory}/genesis.json`,
    '--portal',
    net.gateway().portal,
  ]
  const run = (...words) =>
    line.run('patient', ...words, '--wallet', wallet, '--passphrase-file', passphraseFile, ...where)
  t.match(await run('unmerge', old.number, kept.number), {
    stdout: /Trauma.*Marchetti.*are merged/s,
    stderr: /add --yes/,
  })
  t.match(await run('unmerge', old.number, kept.number, '--yes'), { code: 0, stdout: /separate/ })
  t.match((await run('merges')).stdout, / merge +Development system .* unmerge +\w+ Adler/s)
  for (const member of [1, 2]) {
    t.same(await results(member, kept), [kept.result.id])
    const own = await all(member, `Observation?patient=${old.id}`)
    t.same(ids(own), ids([old.result, late]), 'a claimed account keeps what is sent for it')
    for (const { subject } of own) t.equal(subject.reference, old.reference)
    for (const { reference, number } of [kept, old]) {
      const patient = await get(member, reference)
      t.same([numbers(patient), patient.link, patient.active], [[number], undefined, undefined])
    }
  }
})

await t.test('local days, a new page size, and the bytes of a Binary', LONG, async (t) => {
  const ida = await newPatient('P5518', 'Varga')
  for (const value of ['a', 'b']) await send(1, 'POST', 'Observation', pulse(ida, value))
  // The files that share this network expect no further patients at member 2.
  t.teardown(() =>
    Promise.all(
      [kept, old, ida].map(({ client, consent }) => stele.revokeConsent(client, consent)),
    ),
  )
  const search = `Observation?patient=${ida.id}`
  t.equal((await get(1, `${search}&date=2024-06-30`)).total, 3)
  t.equal((await get(1, `${search}&date=2024-07`)).total, 0)
  await eventually(() => awaitIndex(net.institution().door), Boolean)
  t.ok(
    ids(await all(2, `Observation?code=${system}|pulse&date=2024-06-30`)).includes(old.result.id),
    'through the index',
  )
  const next = nextOf(await get(1, `${search}&_count=1`))
  t.equal((await get(1, `${next}&_count=50&patient=${ida.id}`)).entry.length, 2)
  t.equal((await net.fhir(1, 'GET', `${next}&patient=${kept.id}`)).status, 400)

  const page = '<p>Discharged home.</p>'
  const { id } = await send(1, 'POST', 'Binary', {
    resourceType: 'Binary',
    contentType: 'text/html',
    securityContext: { reference: ida.reference },
    data: btoa(page),
  })
  const read = (accept, rest = '') =>
    net.fhir(1, 'GET', `Binary/${id}${rest}`, undefined, { accept })
  const { text, headers } = await read('text/html, application/fhir+json;q=0.5')
  t.equal(text, page)
  t.match(Object.fromEntries(headers), {
    'content-type': 'text/html',
    'x-content-type-options': 'nosniff',
    'content-security-policy': /^sandbox;/,
  })
  t.equal((await read('text/*', '/_history/1')).text, page)
  for (const asked of [['*/*'], ['application/json, text/plain'], ['text/html', '?_format=json']])
    t.equal((await read(...asked)).json.data, btoa(page), String(asked))
})
