// Tokens for systems and staff, against the real routes. No ledger is needed.
import { once as onceEmitted } from 'node:events'
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { join } from 'node:path'
import * as fc from 'fast-check'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import t from 'tap'
import { parse } from 'yaml'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import { lifetimeMsOf } from '../../../gateway/auth/key-set.ts'
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { NewKeys } from '../../../gateway/auth/new-keys.ts'
import { serveSmart } from '../../../gateway/auth/smart.ts'
import { Tokens } from '../../../gateway/auth/tokens.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { createListener } from '../../../gateway/core/listener.ts'
import { NetworkMarks } from '../../../gateway/rollback/network-marks.ts'
import { createLogger } from '../../../host/logger.ts'
import { createAuthority } from '../../helpers/networks/certificates.ts'
import { testDirectory } from '../../helpers/directory.ts'

const ORIGIN = 'http://127.0.0.1:8600'
const [lab, provider, stranger] = await Promise.all([1, 2, 3].map(() => generateKeyPair('ES384')))
const LAB = {
  id: 'lab',
  name: 'Laboratory',
  keys: 'lab.json',
  scopes: 'system/Observation.crs system/Patient.rs',
}
const OPEN_ID = {
  issuer: 'https://login.hospital.example',
  audience: 'stele',
  keys: 'provider.json',
  smartScopes: false,
  roleClaim: 'realm.roles',
  roles: [{ claim: 'doctors', role: 'physician' }],
}

async function gatewayIn(t, folder, changes = {}) {
  for (const [name, { publicKey }] of Object.entries({ lab, provider }))
    writeFileSync(
      join(folder, `${name}.json`),
      JSON.stringify({ keys: [await exportJWK(publicKey)] }),
    )
  const path = join(folder, 'gateway.yaml')
  const settings = { version: 1, custodian: 'c.yaml', fhir: { port: 8600, url: ORIGIN } }
  writeFileSync(path, JSON.stringify({ ...settings, clients: [LAB], openId: OPEN_ID, ...changes }))
  const config = loadGatewayConfig(path)
  const institution = { client: { chain: { genesis: { kind: 'production' } } } }
  const parts = { institution, masterKey: new Uint8Array(32), logger: createLogger('error') }
  const context = new GatewayContext(config, parts)
  t.teardown(() => context.stop())
  // What the ledger says of a caller is tested in callers.long.test.ts.
  context.service(CallerAccounts).admit = async () => ({})
  // So is the report of a new key, in clients.long.test.ts.
  context.service(NewKeys).report = async () => {}
  const tokens = context.service(Tokens)
  const app = createListener(config, config.fhir)
  app.addContentTypeParser('*', { parseAs: 'buffer' }, (_request, body, done) => done(null, body))
  await serveSmart(app, context)
  const ask = async (assertion, scope = 'system/*.rs', fields = {}) => {
    const payload = new URLSearchParams({
      grant_type: 'client_credentials',
      client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
      client_assertion: assertion,
      scope,
      ...fields,
    }).toString()
    return (await app.inject({ method: 'POST', url: '/auth/token', payload })).json()
  }
  return { app, ask, context, verify: (token) => tokens.verify(`Bearer ${token}`) }
}

const nowS = () => Math.floor(Date.now() / 1000)
const sign = (claims, { privateKey, header }) =>
  new SignJWT(claims).setProtectedHeader({ alg: 'ES384', ...header }).sign(privateKey)
const assertion = (changes = {}, key = lab) =>
  sign(
    {
      iss: 'lab',
      sub: 'lab',
      aud: `${ORIGIN}/auth/token`,
      exp: nowS() + 240,
      jti: crypto.randomUUID(),
      ...changes,
    },
    key,
  )
const staffToken = (changes = {}, key = provider) =>
  sign(
    {
      iss: OPEN_ID.issuer,
      aud: 'stele',
      sub: 'u7',
      name: 'Dr Kim',
      exp: nowS() + 240,
      realm: { roles: ['x', 'doctors'] },
      ...changes,
    },
    key,
  )

t.test('a system gets the part of its request that it may have', async (t) => {
  const { ask, verify } = await gatewayIn(t, testDirectory(t))
  const answer = await ask(await assertion({ purpose_of_use: 'HPAYMT' }))
  t.match(answer, { token_type: 'bearer', scope: 'system/Observation.rs system/Patient.rs' })
  t.match(await verify(answer.access_token), {
    profile: { name: 'Laboratory' },
    scope: answer.scope,
    purpose: 'HPAYMT',
  })
  await t.rejects(verify(`${answer.access_token.slice(0, -4)}AAAA`), /signature/)
  await t.rejects(verify(await assertion()), /issuer is not trusted/)
  await t.rejects(verify('nonsense'), { status: 401 })
  const granular = 'system/Observation.rs?category=laboratory'
  t.equal((await ask(await assertion(), granular)).scope, granular)
  for (const scope of [
    'system/Condition.rs',
    'system/Observation.rs?date=2024',
    'patient/Observation.rs',
    'system/Patient.sr',
    '',
  ])
    t.equal((await ask(await assertion(), scope)).error, 'invalid_scope', scope)
})

t.test('a bad assertion is refused with its cause', async (t) => {
  const { ask } = await gatewayIn(t, testDirectory(t))
  const cases = [
    [await assertion({ exp: nowS() - 120 }), /expired/],
    [await assertion({ exp: nowS() + 3600 }), /five minutes/],
    [await assertion({ aud: 'https://other.example/token' }), /audience/],
    [await assertion({ jti: undefined }), /jti/],
    [await assertion({ sub: 'other' }), /sub/],
    [await assertion({ iss: 'other' }), /no registered client/],
    [await assertion({}, stranger), /signature/],
    [
      (await assertion()).replace(/^[^.]+/, btoa('{"alg":"none"}').replaceAll('=', '')),
      /signature/,
    ],
    ['x', /not valid/],
  ]
  for (const [text, cause] of cases)
    t.match(await ask(text), { error: 'invalid_client', error_description: cause })
})

t.test(
  'an assertion works once, also across a restart, and a removed client loses its token',
  async (t) => {
    const folder = testDirectory(t)
    const { ask } = await gatewayIn(t, folder)
    const once = await assertion()
    const tokens = (await Promise.all([ask(once), ask(once)])).flatMap(
      (each) => each.access_token ?? [],
    )
    t.equal(tokens.length, 1)
    const restarted = await gatewayIn(t, folder)
    t.match(await restarted.ask(once), { error_description: /used before/ })
    await t.resolves(restarted.verify(tokens[0]))
    await t.rejects((await gatewayIn(t, folder, { clients: [] })).verify(tokens[0]), /no longer/)
  },
)

t.test("a provider's token names the person", async (t) => {
  const { verify } = await gatewayIn(t, testDirectory(t))
  t.match(await verify(await staffToken({ name: 'Dr\nKim', scope: 'openid' })), {
    profile: { kind: 'clinician', name: 'Dr Kim', role: 'physician', readBack: false },
    scope: 'user/*.rs',
  })
  t.equal(
    (await verify(await staffToken({ scope: 'user/Patient.cruds' }))).scope,
    'user/Patient.rs',
  )
  await t.rejects(verify(await staffToken({ scope: 'patient/*.rs' })), { status: 403 })
  await t.rejects(verify(await staffToken({ aud: 'mail' })), /audience/)
  await t.rejects(verify(await staffToken({ exp: nowS() - 120 })), /expired/)
  await t.rejects(verify(await staffToken({ exp: undefined })), /exp/)
  await t.rejects(verify(await staffToken({ name: undefined })), /name/)
  await t.rejects(verify(await staffToken({ realm: null })), { status: 403 })
  await t.rejects(verify(await staffToken({}, stranger)), /signature/)
})

/** Serves `served.keys` on loopback, with `served.headers` and `served.status`. */
async function serveKeys(t, tls) {
  const served = { keys: [await exportJWK(lab.publicKey)], headers: {}, status: 200, fetches: 0 }
  const answer = (_request, response) => {
    served.fetches++
    response.writeHead(served.status, served.headers).end(JSON.stringify({ keys: served.keys }))
  }
  const server = tls ? createTlsServer(tls, answer) : createServer(answer)
  await onceEmitted(server.listen(0, '127.0.0.1'), 'listening')
  t.teardown(() => server.close().closeAllConnections())
  served.url = `${tls ? 'https' : 'http'}://127.0.0.1:${server.address().port}/jwks`
  return served
}

t.test('an assertion with another jku or client_id is refused', async (t) => {
  const own = await serveKeys(t)
  const other = await serveKeys(t)
  const withJku = (jku) => assertion({}, { ...lab, header: { jku } })
  const refused = (cause) => ({ error: 'invalid_client', error_description: cause })
  const { ask } = await gatewayIn(t, testDirectory(t), { clients: [{ ...LAB, keys: own.url }] })
  t.ok((await ask(await withJku(own.url), LAB.scopes, { client_id: 'lab' })).access_token)
  t.match(await ask(await withJku(other.url)), refused(/jku/))
  t.equal(other.fetches, 0)
  t.match(await ask(await assertion(), LAB.scopes, { client_id: 'ehr' }), refused(/client_id/))
  const withFile = await gatewayIn(t, testDirectory(t))
  t.match(await withFile.ask(await withJku(LAB.keys)), refused(/jku/))
})

t.test('a key set is cached only as long as its response allows', async (t) => {
  for (const [control, error, fetches] of [
    ['no-store', 'invalid_client', 2],
    ['max-age=300', undefined, 1],
  ]) {
    const served = await serveKeys(t)
    served.headers = { 'cache-control': control }
    const clients = [{ ...LAB, keys: served.url }]
    const { ask } = await gatewayIn(t, testDirectory(t), { clients })
    t.ok((await ask(await assertion())).access_token, control)
    served.keys = []
    t.equal((await ask(await assertion())).error, error, `${control}, with the key withdrawn`)
    t.equal(served.fetches, fetches, control)
  }
  const date = 'Thu, 01 Jan 2026 10:00:00 GMT'
  for (const [headers, seconds] of [
    [{}, 600],
    [{ 'cache-control': 'public, max-age=86400' }, 86_400],
    [{ 'cache-control': 'max-age=5000000' }, 86_400],
    [{ 'cache-control': 'max-age=60', age: '45' }, 15],
    [{ 'cache-control': 'max-age=60, No-Cache' }, 0],
    [{ 'cache-control': 'max-age=soon' }, 0],
    [{ pragma: 'no-cache' }, 0],
    [{ date, expires: 'Thu, 01 Jan 2026 10:00:20 GMT' }, 20],
    [{ date, expires: '0' }, 0],
  ])
    t.equal(lifetimeMsOf(new Headers(headers)), seconds * 1000, JSON.stringify(headers))
})

t.test('staff sign in while the provider is away, for the lifetime of its keys', async (t) => {
  const served = await serveKeys(t)
  const keys = [{ ...(await exportJWK(provider.publicKey)), kid: 'old' }]
  Object.assign(served, { keys, headers: { 'cache-control': 'max-age=86400' } })
  const openId = { ...OPEN_ID, keys: served.url }
  const { verify } = await gatewayIn(t, testDirectory(t), { openId })
  let nowMs = performance.now()
  t.capture(performance, 'now', () => nowMs)
  for (const [what, laterS, changes, status, fetches, kid = 'old'] of [
    ['at first', 0, {}, 200, 1],
    ['away', 660, { status: 503 }, 200, 1],
    ['in the pause', 29, {}, 200, 0],
    ['an unknown key', 0, {}, 503, 0, 'new'],
    ['after the pause', 2, {}, 200, 1],
    ['past the lifetime', 86_000, {}, 503, 1],
    ['in the short pause', 1, {}, 503, 0],
    ['back', 2, { status: 200 }, 200, 1],
    ['a withdrawn key stops after ten minutes', 601, { keys: [] }, 401, 1],
    ['a new key is fetched', 31, { keys }, 200, 1],
    ['the set is taken down', 601, { status: 404 }, 503, 1],
    ['it is back', 3, { status: 200 }, 200, 1],
    ['an object store hides it', 601, { status: 403 }, 503, 1],
    ['no-cache', 3, { status: 200, headers: { 'cache-control': 'no-cache' } }, 200, 1],
    ['no-cache, and away', 0, { status: 503 }, 503, 1],
  ]) {
    nowMs += laterS * 1000
    Object.assign(served, changes, { fetches: 0 })
    const token = await staffToken({}, { ...provider, header: { kid } })
    const got = await verify(token).then(
      () => 200,
      (error) => error.status,
    )
    t.same([got, served.fetches], [status, fetches], what)
  }
})

// These claims are made up in the providers' documented form. Neither provider issued them.
t.test('the recipes for Entra ID and Okta take such tokens, and name an overage', async (t) => {
  const page = readFileSync(
    new URL('../../../docs/integrators/signing-in.md', import.meta.url),
    'utf8',
  )
  async function verify(heading, claims, changes) {
    const recipe = parse(/```yaml\n(.*?)```/s.exec(page.split(`### ${heading}`)[1])[1]).openId
    const openId = { ...recipe, keys: 'provider.json', ...changes }
    const gateway = await gatewayIn(t, testDirectory(t), { openId })
    // With `idClaim`, the gateway asks whether the network knows her by her `sub`.
    gateway.context.institution.custodian = { enrolment: async () => undefined }
    gateway.context.service(NetworkMarks).has = async () => false
    return gateway.verify(await staffToken({ iss: openId.issuer, aud: openId.audience, ...claims }))
  }
  const entra = { tid: 'tenant', oid: 'o1', ver: '2.0', scp: 'user.all.read' }
  const okta = { jti: 'AT.1', uid: '00u1', auth_time: nowS(), scp: ['openid', 'user/*.rs'] }
  const physician = { profile: { name: 'Dr Kim', role: 'physician' } }
  const overage = { _claim_names: { groups: 'src1' } }
  t.match(await verify('Entra ID', { ...entra, ...overage, roles: ['Physician'] }), physician)
  t.match(await verify('Okta', { ...okta, groups: ['stele-physicians'] }), physician)
  for (const mark of [overage, { hasgroups: true }]) {
    const refusal = { status: 403, message: /group overage.*app roles/ }
    await t.rejects(verify('Entra ID', { ...entra, ...mark }, { roleClaim: 'groups' }), refusal)
    await t.rejects(verify('Entra ID', { ...entra, ...mark }), /no claim roles/)
  }
})

t.test('a key set that cannot be fetched is reported with its cause', async (t) => {
  const folder = testDirectory(t)
  const { certificate, key } = createAuthority(folder).issue('provider')
  const untrusted = await serveKeys(t, { cert: readFileSync(certificate), key: readFileSync(key) })
  const missing = Object.assign(await serveKeys(t), { status: 404 })
  const { ask, verify } = await gatewayIn(t, folder, {
    openId: { ...OPEN_ID, keys: untrusted.url },
    clients: [{ ...LAB, keys: missing.url }],
  })
  await t.rejects(verify(await staffToken()), {
    status: 503,
    code: 'GATEWAY_KEYS_UNAVAILABLE',
    message: /certificate is not trusted.*NODE_EXTRA_CA_CERTS/,
  })
  t.match(await ask(await assertion()), {
    error: 'temporarily_unavailable',
    error_description: /status 404/,
  })
})

t.test('an ID token is refused, also where a token needs no scope', async (t) => {
  const { verify } = await gatewayIn(t, testDirectory(t))
  for (const claims of [
    { nonce: 'n' },
    { at_hash: 'h', scope: 'user/*.rs' },
    { typ: 'ID' },
    { token_use: 'id' },
    { jti: 'ID.4711' },
    { tid: 'tenant', ver: '2.0' },
    { auth_time: nowS() },
  ]) {
    const refusal = { status: 401, message: /ID token/ }
    await t.rejects(verify(await staffToken(claims)), refusal, JSON.stringify(claims))
  }
  await t.resolves(verify(await staffToken({ tid: 'tenant', scp: 'user.all.read' })))
  const marked = { ...provider, header: { typ: 'at+jwt' } }
  await t.resolves(verify(await staffToken({ auth_time: nowS() }, marked)))
})

t.test('a token without an understood scope gives no access', async (t) => {
  const { smartScopes: _, ...openId } = OPEN_ID
  const strict = await gatewayIn(t, testDirectory(t), { openId })
  const lenient = await gatewayIn(t, testDirectory(t))
  for (const scope of [undefined, 'openid profile', 'launch/patient']) {
    const token = await staffToken({ scope })
    await t.rejects(strict.verify(token), { status: 403, message: /smartScopes/ })
    t.equal((await lenient.verify(token)).scope, 'user/*.rs')
  }
  for (const { verify } of [strict, lenient]) {
    const scopeOf = async (scp) => (await verify(await staffToken({ scp }))).scope
    t.equal(await scopeOf('user.Observation.read'), 'user/Observation.read')
    t.equal(await scopeOf(['openid', 'user.all.all']), 'user/*.rs')
    t.equal(await scopeOf('user/Observation.crs?code=1'), 'user/Observation.rs?code=1')
    for (const scp of ['patient.all.read', 'user/Observation.rs?date=1', 'user/Patient.c'])
      await t.rejects(scopeOf(scp), { status: 403, message: /no scope of the token/ }, scp)
  }
})

// keycloak-tokens.json has the claims that Keycloak 26.0.7 issued, without and with the recipe's scope.
t.test(
  "the recipe for Keycloak takes its access token, and names other tokens' faults",
  async (t) => {
    const read = (path) => readFileSync(new URL(path, import.meta.url), 'utf8')
    const issued = JSON.parse(read('keycloak-tokens.json'))
    const recipe = parse(
      /```yaml\n(.*?)```/s.exec(read('../../../docs/integrators/signing-in.md'))[1],
    )
    async function verify(kind, changes) {
      const openId = { ...recipe.openId, keys: 'provider.json', ...changes }
      const gateway = await gatewayIn(t, testDirectory(t), { openId })
      const claims = { ...issued[kind], iss: openId.issuer, exp: nowS() + 240 }
      return gateway.verify(await sign(claims, { ...provider, header: { typ: 'JWT' } }))
    }
    t.match(await verify('recipe'), {
      profile: { name: 'Kim Holm', role: 'physician' },
      scope: 'user/*.rs',
    })
    await t.rejects(verify('recipe', { roleClaim: undefined }), /Keycloak is realm_access.roles/)
    await t.rejects(verify('defaults'), /audience \(aud\) is "account"/)
    await t.rejects(verify('defaults', { audience: 'account' }), /no SMART scope/)
    await t.rejects(verify('id', { audience: 'ehr', smartScopes: false }), /ID token/)
  },
)

t.test('unsafe settings stop the start, and other host names are refused', async (t) => {
  const folder = testDirectory(t)
  const refuses = (changes, expected) => t.rejects(gatewayIn(t, folder, changes), expected)
  await refuses(
    { clients: [{ ...LAB, tokenFile: 'token' }] },
    { details: { key: 'clients.0.tokenFile' } },
  )
  await refuses(
    { clients: [{ ...LAB, scopes: 'Patient.read' }] },
    { details: { key: 'clients.0.scopes' } },
  )
  await refuses({ clients: [LAB, LAB] }, { details: { key: 'clients.1.id' } })
  await refuses(
    { clients: [{ ...LAB, keys: 'http://keys.example' }] },
    { details: { key: 'clients.0.keys' } },
  )
  await refuses(
    { fhir: { host: '192.0.2.1', port: 8600, url: 'https://a.example' } },
    { code: 'GATEWAY_TLS_REQUIRED' },
  )
  await refuses({ fhir: { port: 8600, url: 'http://a.example' } }, { code: 'GATEWAY_TLS_REQUIRED' })
  for (const path of ['/', '/a/', '/a/../b', '/a?b', '/fhir', '/a/fhir'])
    await refuses({ fhir: { port: 8600, url: ORIGIN + path } }, { code: 'CONFIG_INVALID' })
  await refuses({ tls: { certificate: 'lab.json', key: 'lab.json' } }, { code: 'TLS_INVALID' })
  const { app } = await gatewayIn(t, folder)
  const url = '/fhir/.well-known/smart-configuration'
  t.equal((await app.inject({ url })).json().token_endpoint, `${ORIGIN}/auth/token`)
  t.equal((await app.inject({ url, headers: { host: 'other.example' } })).statusCode, 421)
})

t.test('narrowing gives exactly what both lists of scopes allow', async (t) => {
  const types = ['Patient', 'Observation', 'Condition']
  const letters = fc.oneof(
    fc.subarray([...'cruds']).map((each) => each.join('')),
    fc.constantFrom('read', 'write', '*'),
  )
  const scopes = fc
    .array(fc.tuple(fc.constantFrom('*', 'Patient', 'Observation'), letters), { maxLength: 4 })
    .map((list) => list.map(([type, allowed]) => `system/${type}.${allowed}`).join(' '))
  const holds = (a, b) => {
    const first = new Scopes(a)
    const second = new Scopes(b)
    const both = new Scopes(first.narrow(b))
    return types.every((type) =>
      [...'cruds'].every(
        (p) => both.allows(type, p) === (first.allows(type, p) && second.allows(type, p)),
      ),
    )
  }
  await t.resolves(fc.assert(fc.property(scopes, scopes, holds), { seed: 26, numRuns: 1000 }))
})

t.test('a key file is followed without a restart, and a broken one admits nobody', async (t) => {
  const folder = testDirectory(t)
  const { ask, verify } = await gatewayIn(t, folder)
  const file = join(folder, 'lab.json')
  const signIn = async (key) => (await ask(await assertion({}, key))).error ?? 'admitted'
  const replaced = JSON.stringify({ keys: [await exportJWK(stranger.publicKey)] })
  t.equal(await signIn(lab), 'admitted')
  writeFileSync(file, replaced)
  t.same([await signIn(lab), await signIn(stranger)], ['invalid_client', 'admitted'])
  for (const broken of ['', replaced.slice(0, 40), '{}', 'null']) {
    writeFileSync(file, broken)
    t.equal(await signIn(stranger), 'temporarily_unavailable')
  }
  rmSync(file)
  t.equal(await signIn(stranger), 'temporarily_unavailable')
  writeFileSync(file, replaced)
  t.equal(await signIn(stranger), 'admitted')
  writeFileSync(join(folder, 'provider.json'), '{"keys":[]}')
  await t.rejects(verify(await staffToken()), { code: 'GATEWAY_UNAUTHENTICATED' })
})
