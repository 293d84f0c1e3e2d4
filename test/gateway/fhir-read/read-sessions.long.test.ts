// The gateway serves a caller's further requests under the permits that it holds, and no longer.
import { randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import t from 'tap'
import { grantConsent, revokeConsent } from '../../../client/actions/consent.ts'
import { findStaff } from '../../../client/actions/staff/get-directories.ts'
import { listAudit } from '../../../client/actions/list-audit.ts'
import { registerRecord } from '../../../client/actions/index.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { createClient, withTransport } from '../../../client/create-client.ts'
import { encodeDescriptor } from '../../../client/packs/descriptor.ts'
import { createWallet } from '../../../client/wallet.ts'
import { callerOf } from '../../../gateway/auth/caller.ts'
import { profileOf } from '../../../gateway/auth/tokens.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { answer } from '../../../gateway/fhir/interactions/interactions.ts'
import { gatewayKeyOf } from '../../../gateway/gateway.ts'
import { createLogger } from '../../../host/logger.ts'
import { readText } from '../../../host/yaml.ts'
import { enrol } from '../../../institution/enrolment/enrolment.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { SteleError } from '../../../primitives/error.ts'
import { ed25519KeyId } from '../../../primitives/signature.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { startSampleNetwork } from '../../helpers/networks/sample-network.ts'
import { bySize } from '../../helpers/runner/size.ts'

t.setTimeout(0)
/** tap writes into the options of a case, so cases that run at once cannot share them. */
const long = () => ({ timeout: 1_800_000 })
/** Twelve try each of the three paths after a revocation and after a suspension. */
const RACES = bySize({ usual: 12, full: 1000 })
/** More than one decision opens. */
const RECORDS = bySize({ usual: 2100, full: 30_000 })
const CODES = `urn:example:codes:${randomUUID()}`
const RESTRICTED = {
  security: [{ system: 'http://terminology.hl7.org/CodeSystem/v3-Confidentiality', code: 'R' }],
}

const net = await startSampleNetwork(t, { members: 2 })
const folder = testDirectory(t)
const clients = ['Visitor', 'Bystander'].map((name) => {
  writeFileSync(join(folder, name), name)
  const tokenFile = join(folder, name)
  return { id: name.toLowerCase(), name, scopes: 'system/*.rs', role: 'physician', tokenFile }
})
await net.restartGateway(2, { clients })
const [visitor, bystander] = clients.map(
  ({ name }) =>
    (path, headers) =>
      net.fhir(2, 'GET', path, undefined, { authorization: `Bearer ${name}`, ...headers }),
)
await visitor('Patient/nobody')
const operator = net.institution(2).client
const [{ account }] = await findStaff(operator, 'Visitor', { members: [2] })

const resources = ({ json }) =>
  (json.entry ?? []).filter(({ search }) => search.mode === 'match').map(({ resource }) => resource)
const values = (page) => resources(page).map(({ valueInteger }) => valueInteger)
const nextOf = ({ json }) => json.link.find(({ relation }) => relation === 'next')?.url
async function pagesOf(path) {
  const pages = [await visitor(path)]
  while (nextOf(pages.at(-1))) pages.push(await visitor(nextOf(pages.at(-1))))
  return pages
}
async function write(method, path, body) {
  const { status, json, text } = await net.fhir(1, method, path, body)
  if (status >= 300) throw new Error(text)
  return json
}

async function newPatient() {
  const wallet = createWallet({ chain: net.chain.id })
  wallet.addRelation(1)
  const { signer, sealKeys } = wallet.keys(0)
  const { tagKey } = wallet.relations[0]
  const card = { signKey: ed25519KeyId(signer.publicKey), sealKey: sealKeys.publicKey, tagKey }
  const { account: subject } = await enrol(net.institution(), 'patient', card)
  wallet.setAccount(0, subject)
  const { chain, transport } = net.institution().client
  const client = createClient({ chain, transport, account: wallet.account(0) })
  const id = toHex(subject)
  const terms = { grantee: { account }, purposes: ['TREAT'], days: 2 }
  const observation = (n, more) => ({
    resourceType: 'Observation',
    status: n % 2 ? 'amended' : 'final',
    code: { coding: [{ system: CODES, code: 'pulse' }] },
    subject: { reference: `Patient/${id}` },
    effectiveDateTime: new Date(Date.UTC(2020, 0, 1, n)).toISOString(),
    valueInteger: n,
    ...more,
  })
  return {
    id,
    client,
    observation,
    search: `Observation?patient=${id}&_sort=date`,
    add: (n, more) => write('POST', 'Observation', observation(n, more)),
    async addInFormatOne(resource) {
      const { client: hospital, door } = net.institution()
      const source = { system: 'urn:test', value: 'ward' }
      const plaintext = Buffer.from(JSON.stringify(resource))
      const input = {
        subject,
        tags: wallet.tags(0),
        descriptor: encodeDescriptor({ resourceType: resource.resourceType, codes: [] }),
        sections: [{ plaintext, class: 'clinical', confidentiality: 'N', meanings: [] }],
        custodians: [1],
        provenance: { activity: 'import', author: source, source, recordedAtMs: Date.now() },
      }
      return toHex(
        (await registerRecord(hospital, input, { keep: (key) => door.keep(key) })).record,
      )
    },
    grant: async (more) =>
      (await grantConsent(client, { ...terms, ...more }, wallet.tags(0))).consent,
    /** The number of the visitor's decisions that opened bodies, and of all. */
    async decisions() {
      await client.callSigned('identity_account', { account: id, consistency: 'linearizable' })
      const { entries } = await listAudit(client, { limit: 5000 })
      const own = entries.filter(({ decision }) => toHex(decision.requester) === toHex(account))
      const bodies = own.filter(({ decision }) => decision.sections.includes(1))
      return { bodies: bodies.length, all: own.length }
    },
  }
}

// The first three cases run together. The others change their caller or their gateway.
t.jobs = 3
t.test('a read session follows every change, for one caller and purpose', long(), async (t) => {
  const ida = await newPatient()
  const first = await ida.add(1)
  const second = await ida.add(2)
  await ida.grant()
  const seen = async () => values(await visitor(ida.search))
  const counted = await visitor(`${ida.search}&code=pulse&date=gt2020-01-01T01:30:00Z&_count=0`)
  t.equal(counted.json.total, 1)
  t.same(await ida.decisions(), { bodies: 0, all: 1 }, 'descriptors decide codes and dates')
  t.same(await seen(), [1, 2])
  await ida.add(3, { meta: RESTRICTED })
  t.same(await seen(), [1, 2])
  t.equal((await visitor(`Observation/${first.id}`)).json.valueInteger, 1)
  t.equal((await visitor(`Patient/${ida.id}/$everything`)).json.total, 2)
  t.same(await ida.decisions(), { bodies: 1, all: 2 }, 'a withheld write costs no decision')

  t.same(values(await bystander(ida.search)), [])
  t.equal((await bystander(`Observation/${first.id}`)).status, 404)
  t.same(values(await visitor(ida.search, { 'x-purpose-of-use': 'HRESCH' })), [])

  const own = async () => values(await net.fhir(1, 'GET', ida.search))
  t.same(await own(), [1, 2, 3])
  const fourth = await ida.add(4)
  await write('PUT', `Observation/${first.id}`, ida.observation(5, { id: first.id }))
  t.same(await own(), [2, 3, 4, 5], 'a caller sees its own writes')
  t.equal((await visitor(`Observation/${first.id}`)).json.valueInteger, 5)
  t.same(await seen(), [2, 4, 5])
  await write('PUT', `Observation/${second.id}`, { ...second, meta: RESTRICTED })
  const args = { subject: fromHex(ida.id), records: [fromHex(fourth.id)], reason: 'duplicate' }
  await sendAndWait(net.institution().client, { contract: 'charts', call: 'withdraw', args })
  for (const path of [second.id, `${second.id}/_history/1`, fourth.id])
    t.equal((await visitor(`Observation/${path}`)).status, 404)
  t.same(await seen(), [5])
  const wider = await ida.grant({ confidentialityMax: 'R' })
  t.same(await seen(), [2, 3, 5])
  await revokeConsent(ida.client, wider)
  t.same(await seen(), [5])

  const older = await ida.addInFormatOne(
    ida.observation(6, { id: 'six', hasMember: [{ reference: 'Observation/six' }] }),
  )
  t.same(await seen(), [5, 6], 'a format 1 record joins an open read session')
  t.equal((await visitor(`Observation/${older}`)).json.valueInteger, 6)
  const all = resources(await visitor(`Patient/${ida.id}/$everything`))
  t.same(
    all.flatMap(({ hasMember = [] }) => hasMember),
    [{ reference: `Observation/${older}` }],
  )
})

t.test('across patients, only those on the page are disclosed', long(), async (t) => {
  const patients = await Promise.all([newPatient(), newPatient(), newPatient()])
  const code = { coding: [{ system: CODES, code: 'rare' }] }
  await Promise.all(patients.flatMap((each, n) => [each.add(n, { code }), each.grant()]))
  await net.institution().door.index('flush')
  const search = `Observation?code=${CODES}|rare&_count=1`
  const page = await visitor(search)
  const told = await Promise.all(patients.map((each) => each.decisions()))
  t.same(
    told.flatMap(({ all }, n) => (all > 0 ? n : [])),
    values(page),
  )
  t.same([values(page).length, page.json.total], [1, undefined])
  t.match(await visitor(nextOf(page), { 'x-purpose-of-use': 'ETREAT' }), {
    status: 400,
    text: /repeat the search/,
  })
  t.same((await pagesOf(search)).flatMap(values).sort(), [0, 1, 2])
  t.same((await pagesOf(`${search}&status=amended`)).flatMap(values), [1])
  const sorted = await visitor(`${search}&_sort=-date`)
  t.same([values(sorted), sorted.json.total], [[2], 3])
})

t.test('reading the Patient of a chart in volumes opens no other record', long(), async (t) => {
  const una = await newPatient()
  const path = `Patient/${una.id}`
  const put = (gender, meta) =>
    write('PUT', path, { resourceType: 'Patient', id: una.id, gender, meta })
  await put('other')
  const args = { subject: fromHex(una.id), volumeBytes: 4096 }
  await sendAndWait(net.institution().client, { contract: 'charts', call: 'advanceIndex', args })
  const numbers = Array.from({ length: 12 }, (_, n) => n)
  for (const n of numbers) await una.add(n)
  await una.grant()
  for (const _ of [1, 2]) t.equal((await visitor(path)).json.gender, 'other')
  t.same(await una.decisions(), { bodies: 1, all: 2 }, 'one descriptor and one body')
  await put('female')
  t.equal((await visitor(path)).json.gender, 'female')
  await put('female', RESTRICTED)
  t.equal((await visitor(path)).status, 404)
  t.same(values(await visitor(una.search)), [], 'the label of a Patient covers the chart')
})

t.jobs = 1
await t.test(
  'no request that begins after a revocation or suspension gets data',
  long(),
  async (t) => {
    const ida = await newPatient()
    const { id } = await ida.add(1)
    const paths = [`Observation/${id}`, ida.search, `Patient/${ida.id}/$everything`]
    const hasData = async (path) => (await visitor(path)).text.includes('valueInteger')
    const COMMITTED = { until: 'committed' }
    const identity = (call, args, options) =>
      sendAndWait(operator, { contract: 'identity', call, args }, options)
    const counts = { before: 0, after: 0 }
    let consent = await ida.grant()
    for (let race = 0; race < RACES; race++) {
      if (await hasData(paths[2])) counts.before++
      const isSuspension = race % 4 === 3
      let isCommitted = false
      const readers = paths.map(async (path) => {
        for (let isLate = false; !isLate;) {
          isLate = isCommitted
          if ((await hasData(path)) && isLate) counts.after++
        }
      })
      const ending = isSuspension
        ? identity('suspend', { account }, COMMITTED)
        : revokeConsent(ida.client, consent, COMMITTED)
      await ending.finally(() => (isCommitted = true))
      if (await hasData(paths[race % paths.length])) counts.after++
      await Promise.all(readers)
      if (isSuspension) await identity('resume', { account, without: [] })
      else consent = await ida.grant()
    }
    t.same(counts, { before: RACES, after: 0 })
  },
)

await t.test(
  "without its node's answer, the gateway serves nothing from memory",
  long(),
  async (t) => {
    const ida = await newPatient()
    const stored = await ida.add(1)
    await ida.grant()
    const config = loadGatewayConfig(net.gateway(2).config)
    const masterKey = await gatewayKeyOf(
      config,
      readText(join(net.folderOf(2), 'passphrase')).trim(),
    )
    const calls = []
    let isOld = false
    const transport = {
      name: 'own',
      nodes: () => [transport],
      bytes: (...args) => operator.transport.bytes(...args),
      async request(method, ...rest) {
        calls.push(method)
        if (!isOld || !method.startsWith('visit_'))
          return operator.transport.request(method, ...rest)
        throw new SteleError({ code: 'RPC_METHOD_UNKNOWN', message: 'an older release' })
      },
    }
    const institution = { ...net.institution(2), client: withTransport(operator, transport) }
    const logger = createLogger('error')
    const context = new GatewayContext(config, { institution, rpc: 'own', masterKey, logger })
    const grant = { profile: profileOf(config.clients[0]), scope: 'system/*.rs' }
    const get = async (path) =>
      (await answer(context, await callerOf(context, grant), path)).resource
    const paths = [ida.search, `Observation/${stored.id}`]
    const answers = [await get(paths[0]), await get(paths[1])]
    for (const path of paths) {
      calls.length = 0
      await get(path)
      t.same(calls, ['visit_rows', 'visit_check'])
    }
    isOld = true
    for (const [at, path] of [...paths, ...paths].entries()) {
      const { bodies } = await ida.decisions()
      t.same(await get(path), answers[at % 2])
      t.equal((await ida.decisions()).bodies, bodies + 1)
    }
  },
)

await t.test('pages of a large chart hold each record once', long(), async (t) => {
  const ida = await newPatient()
  const doctor = await write('POST', 'Practitioner', {
    resourceType: 'Practitioner',
    name: [{ family: 'Okafor' }],
  })
  const performer = [{ reference: `Practitioner/${doctor.id}` }]
  const numbers = Array.from({ length: RECORDS }, (_, n) => n)
  for (let at = 0; at < RECORDS; at += 1000) {
    const entry = numbers.slice(at, at + 1000).map((n) => ({
      resource: ida.observation(n, { performer }),
      request: { method: 'POST', url: 'Observation' },
    }))
    await write('POST', '', { resourceType: 'Bundle', type: 'transaction', entry })
  }
  await ida.grant()
  const latest = `Observation?patient=${ida.id}&_sort=-date&_count=10`
  t.same(values(await visitor(latest)), numbers.slice(-10).reverse())
  t.equal((await ida.decisions()).bodies, 1)
  const filtered = `${latest}&status=amended`
  const first = await visitor(filtered)
  const pair = [first, await visitor(nextOf(first))]
  t.same(
    pair.flatMap(values),
    numbers
      .filter((n) => n % 2)
      .slice(-20)
      .reverse(),
  )
  t.equal(first.json.total, undefined, 'a filter on bodies stops when its page is full')
  const none = await visitor(`${latest}&status=cancelled`)
  t.same([values(none), nextOf(none)], [[], undefined])
  t.equal((await visitor(`${filtered}&_total=accurate`)).json.total, RECORDS / 2)
  const readWhole = async () => {
    const pages = await pagesOf(`Patient/${ida.id}/$everything?_count=${RECORDS / 2}`)
    const all = pages.flatMap(resources)
    t.same([pages.length, pages.at(-1).json.total, all.pop().id], [3, RECORDS + 1, doctor.id])
    t.equal(String(all.map((each) => each.valueInteger).sort((a, b) => a - b)), String(numbers))
  }
  await readWhole()
  const before = await ida.decisions()
  const amended = await pagesOf(`${ida.search}&status=amended&_count=500`)
  t.equal(String(amended.flatMap(values)), String(numbers.filter((n) => n % 2)))
  t.same(await ida.decisions(), before)

  await net.restartGateway(2, { readCacheMiB: 1 })
  await readWhole()
  const full = await ida.decisions()
  t.same(values(await visitor(latest)), numbers.slice(-10).reverse())
  t.ok((await ida.decisions()).all > full.all, 'a chart beyond the memory limit is not kept')
})
