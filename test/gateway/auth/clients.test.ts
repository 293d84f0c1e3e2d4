// Registering clients, and CORS, against the real routes. No ledger is needed.
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { createServer } from 'node:net'
import { join } from 'node:path'
import * as fc from 'fast-check'
import t from 'tap'
import { parseClientKeys } from '../../../client/portal/clients.ts'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import { ClientKeys } from '../../../gateway/auth/client-keys.ts'
import { callerKeys } from '../../../gateway/auth/enrolled.ts'
import { Tokens } from '../../../gateway/auth/tokens.ts'
import { Clients } from '../../../gateway/clients/clients.ts'
import { isPublicAddress, mayBePublic } from '../../../gateway/clients/public-fetch.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { checked } from '../../../gateway/core/api.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { createListener } from '../../../gateway/core/listener.ts'
import { serveFhir } from '../../../gateway/fhir-routes.ts'
import { Aliases } from '../../../gateway/fhir/aliases.ts'
import { serveClients } from '../../../gateway/portal/staff/clients.ts'
import { createLogger } from '../../../host/logger.ts'
import { cardId } from '../../../institution/enrolment/enrolment.ts'
import { gatewayFiles } from '../../../cli/commands/backup/gateway-data.ts'
import { testDirectory } from '../../helpers/directory.ts'
import { newClientKeys } from '../../helpers/clients/fhir-clients.ts'
import { gatewayAddOns } from '../../helpers/networks/add-ons.ts'

t.setTimeout(120_000)
const ORIGIN = 'http://127.0.0.1:8600'
const first = await newClientKeys()
const second = await newClientKeys()
const EHR = { id: 'ehr', name: 'Records', scopes: 'system/*.rs', idSpace: 'shared' }
const LAB = { id: 'lab', name: 'Laboratory', scopes: 'system/*.rs', keys: first.keys }
const APP = { id: 'app', name: 'Diary', scopes: 'user/*.rs', redirectUris: ['https://a.example/b'] }
const ADMINISTRATOR = {
  account: Uint8Array.of(1),
  isOwn: true,
  kind: 'clinician',
  role: 'administrator',
}
const OPERATOR = { account: Uint8Array.of(2), isOwn: true, kind: 'institution' }
const CONFLICT = { code: 'GATEWAY_CLIENT_CONFLICT' }

async function gatewayIn(t, folder = testDirectory(t), clients = [EHR]) {
  const path = join(folder, 'gateway.yaml')
  const fhir = { port: 8600, url: ORIGIN }
  writeFileSync(path, JSON.stringify({ version: 1, custodian: 'c', dataDir: '.', fhir, clients }))
  const institution = {
    client: { chain: { id: new Uint8Array(32), genesis: { kind: 'production', members: [] } } },
    custodian: { enrolment: async () => undefined },
    senders: [{ client: 'admissions', registration: true }],
  }
  const parts = { institution, masterKey: new Uint8Array(32), logger: createLogger('error') }
  const context = new GatewayContext(loadGatewayConfig(path), parts)
  t.teardown(() => context.stop())
  await context.service(Clients).load()
  const methods = {}
  const signed = (name, schema, answer) => {
    methods[name] = async (params, signer = ADMINISTRATOR) =>
      answer(checked(schema, JSON.parse(JSON.stringify(params))), signer)
  }
  serveClients({ signed }, context)
  return {
    context,
    save: (settings, revision = 0, signer) => methods.client_save({ settings, revision }, signer),
    remove: (id) => methods.client_remove({ id }),
    list: async () => (await methods.client_list({})).clients,
    async listener() {
      const app = createListener(context.config, context.config.fhir)
      await serveFhir(app, context, await gatewayAddOns())
      return app
    },
  }
}

t.test('keys and scopes change at once, and a removal ends the tokens', async (t) => {
  const { context, save, remove, listener } = await gatewayIn(t)
  context.service(CallerAccounts).admit = async () => ({})
  const app = await listener()
  async function ask({ tokenForm }) {
    const payload = String(await tokenForm('lab', `${ORIGIN}/auth/token`, 'system/*.rs'))
    const headers = { 'content-type': 'application/x-www-form-urlencoded' }
    return (await app.inject({ method: 'POST', url: '/auth/token', headers, payload })).json()
  }
  t.match(await ask(first), { error: 'invalid_client' })
  await save(LAB)
  t.match(await ask(first), { scope: 'system/*.rs' })
  await save({ ...LAB, keys: second.keys }, 1)
  t.match(await ask(first), { error: 'invalid_client' })
  const { access_token: token } = await ask(second)
  const verify = () => context.service(Tokens).verify(`Bearer ${token}`)
  await save({ ...LAB, keys: second.keys, scopes: 'system/Patient.r' }, 2)
  t.equal((await verify()).scope, 'system/Patient.r')
  await remove('lab')
  await t.rejects(verify(), { status: 401 })
  t.match(await ask(second), { error: 'invalid_client' })
})

t.test('a repeat changes nothing, a stale change is refused, and all is recorded', async (t) => {
  const folder = testDirectory(t)
  const { save, remove, list } = await gatewayIn(t, folder)
  await Promise.all([save(LAB), save({ ...LAB, origins: [], readBack: false }), save(APP)])
  await t.rejects(save({ ...LAB, keys: second.keys }), CONFLICT)
  const endpoints = ['https://lab.example/hook']
  await t.rejects(save({ ...LAB, endpoints }, 1), { status: 403 })
  await save({ ...LAB, endpoints }, 1, OPERATOR)
  await t.rejects(save({ ...LAB, role: 'nurse' }, 1), CONFLICT)
  await save({ ...LAB, endpoints, role: 'nurse' }, 2)
  await remove('lab')
  t.same(
    (await remove('lab')).history.map(({ by, action, fields }) => `${by} ${action} ${fields}`),
    ['01 added id,name,scopes,keys', '02 changed endpoints', '01 changed role', '01 removed '],
  )
  const restarted = await gatewayIn(t, folder)
  t.equal(JSON.stringify(await restarted.list()), JSON.stringify(await list()))
  t.same(
    restarted.context
      .service(Clients)
      .all()
      .map(({ id }) => id),
    ['ehr', 'app'],
  )
  const backup = await Array.fromAsync(gatewayFiles({ file: () => folder }), (item) =>
    JSON.stringify(item),
  )
  t.equal(backup.filter((item) => item.includes('gateway/clients/files/')).length, 3)
})

t.test("no client takes another's id or id space", async (t) => {
  const folder = testDirectory(t)
  await gatewayIn(t, folder, [{ ...EHR, id: 'former' }])
  const { context, save, remove } = await gatewayIn(t, folder)
  for (const id of ['lab', 'shared', 'staff']) await save({ ...LAB, id })
  await remove('lab')
  for (const id of ['ehr', 'former', 'lab', 'admissions'])
    await t.rejects(save({ ...LAB, id }), CONFLICT, id)
  await t.rejects(save(LAB, 2), CONFLICT)
  await t.rejects(save({ ...APP, name: 'RECORDS' }), CONFLICT)
  await t.rejects(remove('ehr'), CONFLICT)
  for (const profile of ['client app', 'application app']) {
    const known = String(cardId(callerKeys((label) => context.secret(label), profile).card))
    context.institution.custodian.enrolment = async (card) =>
      String(card) === known ? {} : undefined
    await t.rejects(save(APP), CONFLICT, `only the custodian remembers ${profile}`)
  }
  for (const id of ['lab', 'shared'])
    await t.rejects(gatewayIn(t, folder, [{ ...EHR, id }]), { details: { key: 'clients.0.id' } })
  const spaces = ['client ehr', 'client shared', 'client staff', 'client lab', 'a person'].map(
    (id) => context.service(Aliases).spaceOf({ grant: { profile: { id } } }),
  )
  t.equal(new Set(spaces).size, 5)
  await t.rejects(context.service(CallerAccounts).admit({ id: 'client lab' }), { status: 401 })
})

t.test('bad settings are refused, by the name of their field', async (t) => {
  const { save } = await gatewayIn(t)
  const weak = generateKeyPairSync('rsa', { modulusLength: 1024 }).publicKey.export({
    format: 'jwk',
  })
  const [key] = first.keys.keys
  const sets = [
    [],
    [weak],
    [{ ...key, d: 'AA' }],
    [{ kty: 'oct', k: 'AA' }],
    [{ ...key, x: 'AA' }],
    [key, key],
  ]
  const bad = {
    id: ['', 'a b', '@lab'],
    name: ['', ' ', 'a\nb', 'a\u202eb'],
    scopes: ['', 'system/*.rs everything'],
    keys: [
      ...sets.map((keys) => ({ keys })),
      'lab.json',
      'http://a.example/k',
      'https://u:p@a.example/k',
    ],
    redirectUris: [
      'http://a.example/',
      'https://a.example/#x',
      'https://*.example/',
      'https:/a.example',
      '/back',
      'JavaScript://x',
      'data:/x',
      'https://a.example\\@b.example',
      'localhost:3000/back',
    ].map((each) => [each]),
    launchUrl: ['javascript:alert(1)', 'diary://launch'],
    origins: ['*', 'null', 'https://a.example/', 'http://a.example', 'file://'].map((each) => [
      each,
    ]),
    endpoints: [['loopback'], ['http://a.example/']],
    readBack: [true],
  }
  for (const [field, values] of Object.entries(bad))
    for (const value of values)
      await t.rejects(
        save({ ...APP, [field]: value }),
        { status: 400, message: new RegExp(field) },
        `${field} ${JSON.stringify(value).slice(0, 40)}`,
      )
  for (const extra of [
    { tokenFile: 'x' },
    { idSpace: 'shared' },
    { secretDigest: 'a'.repeat(64) },
    { keys: undefined },
  ])
    await t.rejects(save({ ...LAB, ...extra }), { status: 400 })
  const redirectUris = [
    'http://127.0.0.1:4/b?x=1',
    'http://[::1]/',
    'com.example.app:/b',
    'diary://b',
  ]
  const origins = ['http://localhost:3000', 'capacitor://localhost']
  t.match(await save({ ...APP, redirectUris, origins }), { revision: 1 })

  t.same(parseClientKeys(`\ufeff${JSON.stringify(key)}\r\n`), first.keys)
  t.throws(() => parseClientKeys(JSON.stringify({ keys: [{ ...key, d: 'AA' }] })), /private key/)
  for (const text of ['', 'null', '7', '{"keys":[null]}', '-----BEGIN PRIVATE KEY-----'])
    t.throws(() => parseClientKeys(text), /must be a JWK Set/)
})

t.test('internal addresses are recognised in every spelling', async (t) => {
  const internal = fc
    .tuple(
      fc.constantFrom([10, 7], [127, 0], [169, 254], [172, 31], [192, 168], [100, 64]),
      fc.nat(255),
      fc.nat(255),
    )
    .map((parts) => parts.flat())
  const isRefused = (bytes) => {
    const dotted = bytes.join('.')
    const number = Buffer.from(bytes).readUInt32BE()
    const hosts = [
      dotted,
      number,
      `0x${number.toString(16)}`,
      `[::ffff:${dotted}]`,
      `[64:ff9b::${dotted}]`,
    ]
    return !hosts.some((host) => mayBePublic(new URL(`https://${host}/`)))
  }
  await fc.assert(fc.property(internal, isRefused), { seed: 1 })
  t.same(
    ['::', '::1', 'fd00::1', 'fe80::1', '2002:a00:1::', '0.0.0.0', 'x'].filter(isPublicAddress),
    [],
  )
  t.ok(['172.32.0.1', '2a00::1'].every(isPublicAddress))
})

t.test('a keys URL reaches no server on this machine, by address or by name', async (t) => {
  let connections = 0
  const server = createServer((socket) => {
    connections++
    socket.destroy()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close())
  const { context, save } = await gatewayIn(t)
  for (const host of ['127.0.0.1', 'localhost']) {
    const client = { ...LAB, keys: `https://${host}:${server.address().port}/keys` }
    await t.rejects(save(client), /public address/)
    await t.rejects(context.service(ClientKeys).of(client)({ alg: 'ES384' }), /is not public/)
  }
  t.equal(connections, 0)
})

t.test('CORS follows the registered origins', async (t) => {
  const { save, remove, listener } = await gatewayIn(t)
  const app = await listener()
  const own = 'https://a.example'
  const send = (method, url, origin = own, headers = {}) =>
    app.inject({ method, url, headers: { origin, ...headers } })
  const allowed = async (...request) =>
    (await send(...request)).headers['access-control-allow-origin']
  t.equal(await allowed('GET', '/fhir/.well-known/smart-configuration'), '*')
  t.equal(await allowed('OPTIONS', '/fhir/metadata?_format=json'), '*')
  t.equal(await allowed('GET', '/fhir/Patient'), undefined)
  t.match((await send('OPTIONS', '/fhir/Patient')).json(), { issue: [{ code: 'forbidden' }] })

  await save({ ...APP, origins: [own] })
  const asked = {
    'access-control-request-method': 'PATCH',
    'access-control-request-headers': 'authorization,if-match',
  }
  const preflight = await send('OPTIONS', '/fhir/Patient/1', own, asked)
  t.equal(preflight.statusCode, 204)
  t.match(preflight.headers, {
    'access-control-allow-methods': /PATCH/,
    'access-control-allow-headers': 'authorization,if-match',
  })
  const { statusCode, headers } = await send('GET', '/fhir/Patient/1')
  t.equal(statusCode, 401)
  t.match(headers, { vary: /Origin/, 'access-control-expose-headers': /ETag, Location/ })
  t.equal(headers['access-control-allow-credentials'], undefined)
  for (const url of [
    '/fhir',
    '/fhir/Patient?_format=xml',
    '/fhir/a/b/c/d/e/f',
    '/auth/token',
    '/auth/revoke',
  ])
    t.equal(await allowed('POST', url), own, url)
  t.equal(await allowed('OPTIONS', '/auth/authorize'), undefined)
  for (const other of ['null', `${own}.evil.example`, `${own}:8443`, 'http://a.example'])
    t.equal(await allowed('POST', '/auth/token', other), undefined, other)
  await remove('app')
  t.equal(await allowed('GET', '/fhir/Patient/1'), undefined)
})
