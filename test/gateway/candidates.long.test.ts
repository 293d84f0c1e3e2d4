// A search from the custodian's proposal gives what a listing gives, with fewer decisions.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import fc from 'fast-check'
import t from 'tap'
import { eraseRecords, grantConsent, listAudit, revokeConsent } from '../../client/actions/all.ts'
import { withTransport } from '../../client/create-client.ts'
import { encodeDescriptor } from '../../client/packs/descriptor.ts'
import { provenHospitals } from '../../client/search/indexes.ts'
import { callerOf } from '../../gateway/auth/caller.ts'
import { profileOf } from '../../gateway/auth/tokens.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import { GatewayContext } from '../../gateway/core/context.ts'
import { answer } from '../../gateway/fhir/interactions/interactions.ts'
import { transact } from '../../gateway/fhir/write/transact.ts'
import { writeOf } from '../../gateway/fhir/write/write.ts'
import { gatewayKeyOf } from '../../gateway/gateway.ts'
import { createLogger } from '../../host/logger.ts'
import { readText } from '../../host/yaml.ts'
import { appendEntries, changeChart } from '../../institution/writes/chart-writes.ts'
import { fromHex, toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { idInChart } from '../../primitives/calls/pack-labels.ts'
import { decode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { loadGroup } from '../../privacy/search/group.ts'
import { evaluations, NOT_ASKED, signedAnswer } from '../../privacy/search/messages.ts'
import { testDirectory } from '../helpers/directory.ts'
import { enrolPatient } from '../helpers/gateway-patient.ts'
import { startSampleNetwork } from '../helpers/sample-network.ts'
import { bySize } from '../helpers/size.ts'
import { testLists } from './list-steps.ts'

const SIZE = bySize({
  usual: { bundles: 3, perBundle: 30, searches: 12, across: 5 },
  full: { bundles: 20, perBundle: 1000, searches: 300, across: 15 },
})
const LONG = { timeout: 1_800_000 }
const SYSTEM = 'urn:example:candidates'
const RESTRICTED = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}
const DATES = [
  { effectiveDateTime: '2020-03-01T23:30:00-08:00' },
  { effectiveDateTime: '2020-03-02' },
  { effectiveDateTime: '2021' },
  { effectivePeriod: { start: '2019-05-01', end: '2022-01-01' } },
  {},
]

t.setTimeout(0)
const net = await startSampleNetwork(t, { members: 2 })
const hospital = net.institution(1)
const config = { ...loadGatewayConfig(net.gateway(1).config), dataDir: testDirectory(t) }
const passphrase = readText(join(net.folderOf(1), 'passphrase')).trim()
const masterKey = await gatewayKeyOf(loadGatewayConfig(net.gateway(1).config), passphrase)
const profile = profileOf({ id: 'candidates', name: 'Sifter', role: 'physician', readBack: false })
const logger = createLogger('error')
const range = (length, from = 0) => Array.from({ length }, (_, n) => from + n)

/** A gateway in this process that has just started. `fault` takes its proposals or its records away. */
function startGateway(fault, afterLookUp) {
  const calls = []
  const transport = {
    name: 'own',
    nodes: () => [transport],
    bytes: (...args) => hospital.client.transport.bytes(...args),
    async request(method, params, ...rest) {
      calls.push(method)
      if (fault === 'old node' && method === 'visit_check' && (await params()).records)
        throw new SteleError({ code: 'RPC_PARAMS_INVALID', message: 'an older release' })
      if (fault === 'old node' && method === 'custody_readable' && (await params()).startsList)
        throw new SteleError({ code: 'RPC_PARAMS_INVALID', message: 'an older release' })
      if (afterLookUp && method === 'custody_readable' && (await params()).startsList)
        await afterLookUp()
      if (fault === 'no ciphertext' && method === 'chart_entries')
        throw new SteleError({ code: 'VAULT_UNAVAILABLE', message: 'no holder answers' })
      if (method === 'search_evaluate') {
        const result = await hospital.client.transport.request(method, params, ...rest)
        const [own] = decode(evaluations, decode(signedAnswer, fromHex(result.answers[0])).body)
        if (own !== null) calls.push('own evaluation')
        return result
      }
      if (method === 'search_lookup') {
        const page = await hospital.client.transport.request(method, params, ...rest)
        await afterLookUp?.()
        return page
      }
      return hospital.client.transport.request(method, params, ...rest)
    },
  }
  const ask = (name, args) => {
    calls.push(name)
    if (fault === 'no custodian' && name === 'proposeRecords')
      throw new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message: 'it is down' })
    if (fault === 'no own node' && name === 'searchTokens')
      throw new SteleError({ code: 'CUSTODIAN_UNREACHABLE', message: 'it is down too' })
    return hospital.door[name](...args)
  }
  const door = new Proxy(hospital.door, {
    get: (target, name) =>
      typeof target[name] === 'function' ? (...args) => ask(name, args) : target[name],
  })
  const institution = { ...hospital, door, client: withTransport(hospital.client, transport) }
  const rpc = fault === 'no own node' ? 'another' : 'own'
  const context = new GatewayContext(config, { institution, rpc, masterKey, logger })
  const caller = () => callerOf(context, { profile, scope: 'system/*.cruds' })
  return {
    caller,
    calls,
    count: (...names) => calls.filter((each) => names.includes(each)).length,
    async get(url, scope = 'system/*.rs', charts = undefined) {
      return (await answer(context, await callerOf(context, { profile, scope, charts }), url))
        .resource
    },
    /** The first two pages. */
    async search(path) {
      const get = async (url) => (await answer(context, await caller(), url)).resource
      const nextOf = ({ link }) => link.find(({ relation }) => relation === 'next')?.url
      const pages = [await get(path)]
      if (nextOf(pages[0])) pages.push(await get(nextOf(pages[0]).split('/').at(-1)))
      return pages.map((page) => ({ total: page.total, entry: page.entry, more: !!nextOf(page) }))
    },
    async createUnless(value, resource) {
      const ifNoneExist = `identifier=${SYSTEM}|${value}`
      const by = await caller()
      const write = writeOf(by, { method: 'POST', url: 'Observation', ifNoneExist }, resource, [])
      return (await transact(context, by, [write], { isAtomic: true })).get(write) ?? write.refusal
    },
  }
}

const account = (await startGateway().caller()).client.signer().id

async function send(method, path, body, member = 1) {
  const { status, json, text } = await net.fhir(member, method, path, body)
  assert.ok(status < 300, text)
  return json
}

async function newPatient(member = 1) {
  const patient = await enrolPatient(net, member, 4096)
  const terms = { grantee: { account }, purposes: ['TREAT'], days: 2 }
  const { consent } = await grantConsent(patient.client, terms, patient.tags)
  const observation = (n, more) => ({
    resourceType: 'Observation',
    identifier: [{ system: SYSTEM, value: `n${n}` }],
    status: n % 2 ? 'amended' : 'final',
    code: { coding: [{ system: SYSTEM, code: `c${n % 3}` }] },
    subject: { reference: `Patient/${patient.id}` },
    ...(more ?? { effectiveDateTime: new Date(Date.UTC(2020, 0, 1, n)).toISOString() }),
  })
  async function add(resources) {
    const request = { method: 'POST', url: 'Observation' }
    const entry = resources.map((resource) => ({ resource, request }))
    const stored = await send(
      'POST',
      '',
      { resourceType: 'Bundle', type: 'transaction', entry },
      member,
    )
    return stored.entry.map(({ response }) => response.location.split('/')[1])
  }
  return { ...patient, consent, observation, add }
}

await t.test(
  'the steps of a first request do not follow the size of the chart',
  LONG,
  async (t) => {
    const { id, subject, observation, add } = await newPatient()
    async function stepsOf(work) {
      const gateway = startGateway()
      await work(gateway)
      return {
        proposals: gateway.count('proposeRecords'),
        checks: gateway.count('visit_check'),
        volumes: gateway.count('volume_next'),
        permits: gateway.count('visit_add'),
        transactions: gateway.count('tx_send', 'chart_commit'),
      }
    }
    const create = (n, status) =>
      stepsOf(async (gateway) =>
        t.equal((await gateway.createUnless(`n${n}`, observation(n))).status, status),
      )
    let size = 0
    for (const bundles of [[2], range(SIZE.bundles).fill(SIZE.perBundle)]) {
      for (const length of bundles) {
        await add(range(length, size).map((n) => observation(n)))
        size += length
        t.equal((await hospital.door.proposeRecords(subject, { type: 'Observation' })).length, size)
      }
      const steps = { proposals: 1, volumes: 0, transactions: 2 }
      t.same(
        await create(size++, 201),
        { ...steps, checks: 1, permits: 1 },
        'no match, and audited',
      )
      t.same(await create(size - 1, 200), { ...steps, checks: 2, permits: 2 }, 'just written')
    }
    const latest = await stepsOf(async ({ search }) => {
      const [{ total, entry }] = await search(`Observation?patient=${id}&_sort=-date&_count=10`)
      t.same([total, entry[0].resource.identifier[0].value], [size, `n${size - 1}`])
    })
    t.has(latest, { proposals: 1, volumes: 0, transactions: 3 }, 'two pages of the latest ten')
  },
)

await t.test('proposed records of which none opens do not pass for an empty chart', async (t) => {
  const { id, observation, add } = await newPatient()
  await add(range(2).map((n) => observation(n)))
  const gateway = startGateway('no ciphertext')
  t.equal((await gateway.search(`Condition?patient=${id}`))[0].total, 0)
  for (const filter of ['', '&status=final'])
    await t.rejects(gateway.search(`Observation?patient=${id}${filter}`), /could not be read/)
  t.equal(gateway.count('volume_next'), 0, 'the chart was not listed')
})

/** As an importer stores it: under the id that its source gave it, or as a plain file. */
async function storeRaw(subject, descriptor, text, confidentiality = 'N') {
  const record = idInChart(subject, hospital.client.random.bytes(16))
  const entry = {
    record,
    version: 1,
    class: 'clinical',
    confidentiality,
    tags: [],
    descriptor: encodeDescriptor({ codes: [], ...descriptor }),
    content: utf8Bytes(text),
  }
  await changeChart(hospital, subject, (chart) =>
    appendEntries(hospital, chart, { kinds: [], entries: [entry], onStored() {} }),
  )
  return toHex(record)
}

await t.test('a proposal gives the answers of a listing', LONG, async (t) => {
  const { id, subject, client, consent, observation, add } = await newPatient()
  const varied = (n) =>
    observation(n, {
      ...DATES[n % DATES.length],
      ...(n % 4 === 3 && { meta: RESTRICTED }),
      ...(n % 7 === 6 && { code: { text: 'uncoded' } }),
      ...(n === 0 && { encounter: { reference: 'Encounter/stay' } }),
    })
  const ids = await add(range(24).map(varied))
  const stay = { resourceType: 'Encounter', id: 'stay' }
  const visit = await storeRaw(subject, stay, JSON.stringify(stay))
  await storeRaw(subject, stay, JSON.stringify(stay), 'R')
  await storeRaw(subject, { resourceType: 'Observation' }, '%PDF-')

  const proposing = startGateway()
  const listing = startGateway('no custodian')
  const all = `Observation?patient=${id}`
  const compare = async (path, gateway = proposing) =>
    assert.deepEqual(await gateway.search(path), await listing.search(path), path)
  const maybe = (...choices) => fc.option(fc.constantFrom(...choices), { nil: '', freq: 2 })
  const searches = fc.tuple(
    maybe('&code=c0', `&code=${SYSTEM}|c1,c2`, '&code=urn:other|c0,c1'),
    maybe('&date=2020-03-01', '&date=ge2020-03-02T00:00:00Z', '&date:missing=true'),
    maybe(
      '&identifier=n0,n3,n4,n5',
      `&identifier=${SYSTEM}|`,
      '&identifier:not=n1',
      '&status=final',
    ),
    maybe('&_sort=-date', '&_sort=date', '&_sort=status'),
    maybe('&_count=2', '&_count=5'),
  )
  const property = fc.asyncProperty(searches, (parts) => compare(all + parts.join('')))

  // These two are counted, but are on no page that is opened before they close.
  const first = `${all}&date=2021&_count=1`
  const shown = JSON.stringify(await proposing.search(first))
  const unopened = [2, 12, 17, 22].filter((n) => !shown.includes(ids[n]))
  t.equal(unopened.length, 2)
  const put = (n, more) =>
    send('PUT', `Observation/${ids[n]}`, { ...varied(n), id: ids[n], ...more })
  await send('DELETE', `Observation/${ids[unopened[0]]}`)
  await put(unopened[1], { meta: RESTRICTED })
  t.equal((await proposing.search(first))[0].total, 2, 'a record that closes leaves the total')

  await fc.assert(property, { seed: 62, numRuns: SIZE.searches })
  await put(1, { code: varied(0).code, identifier: varied(4).identifier })
  await eraseRecords(client, [fromHex(ids[5])])
  await add([varied(24), varied(27)])
  await fc.assert(property, { seed: 62, numRuns: SIZE.searches })
  await compare(`${all}&_id=${ids[10]},${ids[16]}&_sort=date`)
  await compare(`DocumentReference?patient=${id}`)
  const [{ entry }] = await proposing.search(`${all}&identifier=n0`)
  t.equal(entry[0].resource.encounter.reference, `Encounter/${visit}`, 'its namesake is withheld')

  const before = proposing.count('tx_send')
  for (const value of ['n3', 'absent']) await compare(`${all}&identifier=${value}`)
  t.equal(proposing.count('tx_send'), before, 'a withheld match takes no decision either')
  t.same([proposing.count('volume_next'), listing.count('volume_next') > 0], [0, true])

  const upgrading = startGateway('old node')
  await compare(`${all}&identifier=n4`, upgrading)
  t.ok(upgrading.count('volume_next') > 0, 'with an older node, the chart is listed')
  await compare(`${all}&code:not=c0&_sort=-_lastUpdated`)
  await revokeConsent(client, consent)
  t.equal((await proposing.search(first))[0].total, 0)
})

await t.test('a search across patients gives the same by either path', LONG, async (t) => {
  const patients = []
  async function addPatient(member) {
    const patient = await newPatient(member)
    const varied = (n) =>
      patient.observation(n, {
        code: { coding: [{ system: SYSTEM, code: `x${n % 3}` }] },
        ...(n === 3 && { meta: RESTRICTED }),
      })
    await patient.add(range(5).map(varied))
    await net.institution(member).door.index('flush')
    patients.push(patient)
  }
  const path = `Observation?code=${SYSTEM}|x0`
  const trail = async () => (await listAudit(patients[0].client)).entries
  async function traceOf(gateway) {
    const before = await trail()
    const [{ total }] = await gateway.search(path)
    const after = await trail()
    const shown = after
      .slice(0, after.length - before.length)
      .map(({ decision, opened, search }) => [decision.action, opened.packs, search !== undefined])
    const { calls } = gateway
    const untilFirstHit = calls.slice(
      calls.indexOf('search_lookup'),
      calls.indexOf('chart_entries'),
    )
    const together = untilFirstHit.filter((each) => each === 'tx_send').length
    return { total, shown: shown.sort(), transactions: gateway.count('tx_send'), together }
  }

  for (const member of [1, 1]) await addPatient(member)
  const direct = startGateway()
  const plain = startGateway('no own node')
  const expected = await traceOf(plain)
  t.has(expected, { total: 2, transactions: 5, together: 2 })
  t.equal(expected.shown.length, 2, 'she was found, and her record was read')
  t.same(await traceOf(direct), { ...expected, together: 4 }, 'no decision waits for another')

  await addPatient(2)
  const [own, other] = (await provenHospitals(hospital.client, [1, 2], {})).map(
    ({ index }) => index,
  )
  const tokens = async (index, field) =>
    hospital.door.searchTokens({
      dealing: index.dealing,
      segments: index.segments,
      terms: [{ field, value: '|x0' }],
    })
  const { segments } = own
  t.equal(await tokens({ ...other, segments }, 'code'), undefined, 'no tokens for other keys')
  t.equal(await tokens({ ...own, segments: other.segments }, 'code'), undefined, 'or segments')
  await t.rejects(tokens(own, 'identifier'), { code: 'CODEC_VALUE_INVALID' })
  t.same(NOT_ASKED, (await loadGroup()).base(1n), 'an older node can evaluate the placeholder')
  t.equal((await direct.search(path))[0].total, 3, "another institution's patient is found")
  const searches = fc.tuple(
    fc.constantFrom('x0', `${SYSTEM}|x1`, 'x0,x2', 'urn:other|x0'),
    fc.constantFrom('', '&status=final'),
    fc.constantFrom('', '&_count=1', '&_count=3'),
  )
  const property = fc.asyncProperty(searches, async (parts) => {
    const asked = `Observation?code=${parts.join('')}`
    assert.deepEqual(await direct.search(asked), await plain.search(asked))
  })
  await fc.assert(property, { seed: 62, numRuns: SIZE.across })
  t.same(
    [direct, plain].map(({ count }) => count('own evaluation') > 0),
    [false, true],
    'the own index needs no OPRF',
  )

  let revoked
  const [{ client, consent, id }] = patients
  const racing = startGateway(undefined, () => (revoked ??= revokeConsent(client, consent)))
  const [page] = await racing.search(path)
  t.same(
    [page.total, JSON.stringify(page).includes(id)],
    [2, false],
    'a hit that closes is left out',
  )
})

await t.test('lists, worklists and polls', LONG, (t) =>
  testLists(t, { net, startGateway, newPatient, send, storeRaw, RESTRICTED }),
)
