// SMART App Launch against the real routes, as behind a proxy that ends TLS. No ledger is needed.
import { mock } from 'node:test'
import * as fc from 'fast-check'
import { createLocalJWKSet, decodeJwt, jwtVerify } from 'jose'
import t from 'tap'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import { barred } from '../../../gateway/core/refusal.ts'
import { rowIdOf } from '../../../gateway/oauth/grants.ts'
import { gatewayFiles } from '../../../cli/commands/backup/gateway-data.ts'
import { expireValues } from '../../helpers/time/sweeps.ts'
import { BACK, BASE, cookieOf, DIARY, OAuthWorld, ORIGIN } from './oauth-world.ts'
import { paramsOf, SCOPE, SECRET, signedBy } from './oauth-world.ts'

t.setTimeout(120_000)
const world = new OAuthWorld(t)
const { get, post, authorize, start, approve, codeFor, redeem, connect, refresh, verify } = world
const OK = { status: 200 }
const INVALID_GRANT = { status: 400, error: 'invalid_grant' }
const INVALID_CLIENT = { status: 401, error: 'invalid_client' }
const INVALID_REQUEST = { status: 400, error: 'invalid_request' }
const ENDED = { status: 401 }
const HOUR_S = 3600
const DAY_S = 86_400

const test = (name, body) => t.test(name, (t) => world.restart().then(() => body(t)))
const rows = async () =>
  new Map(await Array.fromAsync((await world.context.store('oauth-grants')).entries()))
const systemToken = async (id, scope) =>
  post('token', { grant_type: 'client_credentials', scope, ...(await signedBy(id)) })

async function later(seconds, task) {
  const { now } = Date
  const clock = mock.method(Date, 'now', () => now() + seconds * 1000)
  return task().finally(() => clock.mock.restore())
}

test('a launch by GET or POST gives tokens, the patient and a signed identity', async (t) => {
  const { issuer, jwks_uri } = (await get(`${BASE}/.well-known/openid-configuration`)).json()
  const keys = (await get(jwks_uri)).json()
  t.equal(keys.keys[0].d, undefined)
  for (const method of ['GET', 'POST']) {
    const tokens = await connect({ method, nonce: 'n1' })
    t.has(tokens, { state: 'state 1', iss: BASE, token_type: 'Bearer', expires_in: HOUR_S })
    t.has(tokens.headers, { 'cache-control': 'no-store', pragma: 'no-cache' })
    for (const each of [tokens, await refresh(tokens, { client_id: undefined })]) {
      t.has(each, { scope: SCOPE, patient: 'ana' })
      t.same(await verify(each), { connection: tokens.connection, scope: SCOPE })
      const expected = { issuer, audience: 'diary', algorithms: ['RS256'] }
      const { payload } = await jwtVerify(each.id_token, createLocalJWKSet(keys), expected)
      t.has(payload, { sub: 'sub-ana', fhirUser: `${BASE}/Patient/ana`, nonce: 'n1' })
      for (const other of [each.id_token, each.refresh_token, tokens.code])
        await t.rejects(verify({ access_token: other }), ENDED)
    }
  }
})

t.test('with a path in fhir.url, the addresses and the cookie lie under it', async (t) => {
  const url = `${ORIGIN}/apis/stele`
  const aud = `${url}/fhir`
  await world.restart({ fhir: { port: 8600, url } })
  const found = (await get(`${aud}/.well-known/smart-configuration`)).json()
  t.has(found, { issuer: aud, token_endpoint: `${url}/auth/token` })
  t.equal((await get(found.jwks_uri)).statusCode, 200)
  t.equal((await get(`${url}2/auth/jwks`)).statusCode, 404)
  t.match((await authorize({ aud })).cookies, [{ path: /^\/apis\/stele\/auth\/authorize\/./ }])
  t.match((await approve({ aud })).next, `${url}/auth/authorize/`)
  const tokens = await connect({ aud })
  t.has(decodeJwt(tokens.id_token), { iss: aud, fhirUser: `${aud}/Patient/ana` })
  t.has(paramsOf(await authorize({ aud: BASE })), { error: 'invalid_request' })
  t.has(await systemToken('lab', 'user/*.rs'), INVALID_CLIENT)
  const signed = await signedBy('lab', 'ES384', found.token_endpoint)
  t.has(
    await post('token', { grant_type: 'client_credentials', scope: 'user/*.rs', ...signed }),
    OK,
  )
})

test('scopes are narrowed to the registration, the approval and the refresh', async (t) => {
  const labs = 'patient/Observation.rs?category=http://example.org/kinds|laboratory'
  const scope = ` ${labs}  patient/Condition.read user/*.cruds system/*.rs email launch`
  const plain = await connect({ scope, nonce: 'n' })
  t.equal(plain.scope, `${labs} patient/Condition.read user/Patient.rs`)
  t.same([plain.id_token, plain.refresh_token], [undefined, undefined])
  t.has((await start({ scope: 'launch', launch: 'x1' })).asked, { scope: 'launch', launch: 'x1' })

  const some = await connect({ approved: `openid offline_access ${labs} user/Patient.rs` })
  t.equal(some.scope, `openid offline_access ${labs}`)
  t.equal(decodeJwt(some.id_token).fhirUser, undefined)
  t.has(await refresh(some, { scope: 'patient/Observation.rs' }), { error: 'invalid_scope' })
  const fewer = await refresh(some, { scope: labs })
  t.equal((await verify(fewer)).scope, labs)
  t.equal((await refresh(fewer)).scope, some.scope)
})

test('a bad authorization request gets its refusal, and only at a registered address', async (t) => {
  for (const [changes, error = 'invalid_request'] of [
    [{ state: undefined }],
    [{ aud: undefined }],
    [{ aud: `${BASE}2` }],
    [{ aud: [BASE, BASE] }],
    [{ scope: [SCOPE, SCOPE] }],
    [{ code_challenge: undefined, code_challenge_method: undefined, client_id: 'signed' }],
    [{ code_challenge_method: 'plain' }],
    [{ response_type: 'other' }, 'unsupported_response_type'],
    [{ scope: undefined, smart_scope: SCOPE }, 'invalid_scope'],
    [{ scope: 'system/Device.rs user/Device.rs', client_id: 'both' }, 'invalid_scope'],
    [{ scope: 'openid '.repeat(300) }, 'invalid_scope'],
    [{ request_uri: 'urn:example:1' }, 'request_uri_not_supported'],
  ])
    t.has(paramsOf(await authorize(changes)), { error, iss: BASE }, Object.keys(changes).join())
  const wrong = [undefined, `${BACK}/`, `${BACK}?a`, `${BACK}#a`, BACK.toUpperCase(), [BACK, BACK]]
  for (const changes of [
    ...wrong.map((redirect_uri) => ({ redirect_uri })),
    ...['other', 'lab', undefined].map((client_id) => ({ client_id })),
    { redirect_uri: 'https://other.example', response_type: undefined },
  ]) {
    const { statusCode, headers, body } = await authorize({
      ...changes,
      headers: { accept: 'text/html' },
    })
    t.same([statusCode, headers.location], [400, undefined], JSON.stringify(changes))
    t.match([headers['content-type'], body], ['text/plain', /start again.*"invalid_/s])
  }
})

test('native addresses, other spellings and form_post work', async (t) => {
  for (const redirect_uri of ['diary://back', 'http://127.0.0.1:50123/back']) {
    const native = { client_id: 'native', redirect_uri }
    t.has(await redeem(await codeFor(native), native), OK)
  }
  for (const changes of [
    { aud: `${BASE}/` },
    { aud: undefined, resource: BASE },
    { prompt: 'login consent', max_age: '60' },
  ])
    t.has(await connect(changes), OK)
  const { next, cookie } = await approve({ response_mode: 'form_post' })
  t.match(await get(next, { cookie }), {
    body: 'name="code"',
    headers: { 'content-type': 'text/html', 'content-security-policy': "script-src 'sha256-" },
  })
})

test('a request is answered once, and a browser remembers nobody', async (t) => {
  const { uid, cookie } = await start()
  const denied = await world.authorizations.finish(uid, undefined)
  await t.rejects(world.authorizations.finish(uid, { connection: 'c', scope: SCOPE }), {
    status: 404,
  })
  t.has(paramsOf(await get(denied, { cookie })), { error: 'access_denied', state: 'state 1' })

  const first = await approve()
  const both = await Promise.all([1, 2].map(() => get(first.next, { cookie: first.cookie })))
  t.same(
    both.map(({ statusCode }) => statusCode),
    [303, 400],
  )
  const headers = { cookie: cookieOf(both[0]) }
  t.equal(paramsOf(await authorize({ prompt: 'none', headers })).error, 'login_required')
  t.equal(decodeJwt((await connect({ patient: 'ben', headers })).id_token).sub, 'sub-ben')
  t.equal((await redeem(paramsOf(both[0]))).patient, 'ana')
  const { cookies } = await authorize({ headers: { 'x-forwarded-proto': 'http' } })
  t.has(
    cookies,
    [1, 2].map(() => ({ secure: true, httpOnly: true })),
  )
})

test('an approval in another browser gives neither browser a code', async (t) => {
  const mailed = await approve()
  const own = await approve({ patient: 'ben' })
  const [path] = mailed.next.split('?')
  for (const url of [path, path + new URL(own.next).search, own.next])
    t.equal((await get(url, { cookie: mailed.cookie })).statusCode, 400)
  t.match(await get(mailed.next), { statusCode: 400, body: 'another browser' })
  t.equal((await get(mailed.next, { cookie: mailed.cookie })).statusCode, 400)
  await world.restart()
  t.notOk(world.connections.has(mailed.connection))
})

test('a code needs its client, address and verifier, and its reuse ends its tokens', async (t) => {
  const coded = await codeFor()
  for (const [changes, refusal] of [
    [{ code_verifier: undefined }, INVALID_GRANT],
    [{ code_verifier: 'w'.repeat(43) }, INVALID_GRANT],
    [{ redirect_uri: `${BACK}/` }, INVALID_GRANT],
    [{ client_id: 'native' }, INVALID_GRANT],
    [{ code: 'other' }, INVALID_GRANT],
    [{ redirect_uri: undefined }, INVALID_REQUEST],
    [{ code: undefined }, INVALID_REQUEST],
    [{ code: [coded.code, coded.code] }, INVALID_REQUEST],
    [{ code: 'x'.repeat(40_000) }, { status: 413, error: 'invalid_request' }],
    [{ client_id: 'other' }, INVALID_CLIENT],
    [await signedBy('lab'), { error: 'unauthorized_client' }],
    [{ grant_type: 'password' }, { error: 'unsupported_grant_type' }],
  ])
    t.has(await redeem(coded, changes), refusal, Object.keys(changes).join())
  t.has(await later(61, () => redeem(coded)), INVALID_GRANT)
  const tokens = await redeem(coded)
  await verify(tokens)
  t.has(await later(120, () => redeem(coded)), INVALID_GRANT)
  await t.rejects(verify(tokens), ENDED)
  t.has(await refresh(tokens), INVALID_GRANT)
})

test('of concurrent uses one succeeds, and the others end its tokens', async (t) => {
  for (const [use, source] of [
    [redeem, await codeFor()],
    [refresh, await connect()],
  ]) {
    const answers = await Promise.all([1, 2, 3, 4].map(() => use(source)))
    answers.sort((a, b) => a.status - b.status)
    t.has(answers, [OK, INVALID_GRANT, INVALID_GRANT, INVALID_GRANT])
    await t.rejects(verify(answers[0]), ENDED)
    t.has(await refresh(answers[0]), INVALID_GRANT)
  }
})

test('any earlier refresh token ends the grant, whose row stays small and holds no token', async (t) => {
  const property = fc.property(fc.integer({ min: 1, max: 14 }), fc.nat(), async (turns, at) => {
    const chain = [await connect()]
    const { code, access_token, refresh_token } = chain[0]
    for (const other of [code, access_token, `${refresh_token}x`])
      t.has(await refresh({ refresh_token: other }), INVALID_GRANT, 'this ends nothing')
    while (chain.length <= turns) chain.push(await refresh(chain.at(-1)))
    const last = chain.at(-1)
    const row = (await rows()).get(rowIdOf(code))
    await verify(last)
    t.equal(row.tokens.length, 3 + Math.min(8, chain.length))
    for (const token of [code, last.access_token, last.refresh_token])
      t.notOk(JSON.stringify(row).includes(token.slice(22, 65)))
    t.has(await refresh(chain[at % turns]), INVALID_GRANT)
    await t.rejects(verify(last), ENDED)
  })
  await fc.assert(property, { seed: 1, numRuns: 4, examples: [[12, 0]] })
})

test('a confidential client must authenticate each time', async (t) => {
  const client_id = 'with:secret'
  const basic = (id, secret) => ({ authorization: `Basic ${btoa(`${id}:${secret}`)}` })
  for (const id of [client_id, encodeURIComponent(client_id)]) {
    const coded = await codeFor({ client_id })
    t.has(await redeem(coded, { client_id }), INVALID_CLIENT)
    for (const wrong of ['', 'wrong'])
      t.match(await redeem(coded, { client_id }, basic(id, wrong)), {
        ...INVALID_CLIENT,
        headers: { 'www-authenticate': /^Basic/ },
      })
    t.has(await redeem(coded, { client_secret: SECRET }, basic(id, SECRET)), INVALID_REQUEST)
    const tokens = await redeem(coded, { client_id: undefined }, basic(id, SECRET))
    t.has(await refresh(tokens, { client_id: undefined }), INVALID_CLIENT)
    t.has(await refresh(tokens, { client_id, client_secret: SECRET }), OK)
  }
  for (const alg of ['RS384', 'ES384']) {
    const once = await signedBy('signed', alg)
    const tokens = await redeem(await codeFor({ client_id: 'signed' }), once)
    for (const wrong of [once, { client_id: 'signed' }, await signedBy('signed', alg, BACK)])
      t.has(await refresh(tokens, wrong), INVALID_CLIENT)
    t.has(await refresh(tokens, await signedBy('signed', alg, BASE)), OK)
  }
})

test('no client gets the scopes of a person without one', async (t) => {
  const all = 'patient/*.rs user/*.rs system/*.rs openid'
  t.has(await systemToken('signed', all), { error: 'unauthorized_client' })
  t.has(await systemToken('both', all), { scope: 'system/Device.rs' })
  t.has(await systemToken('lab', all), { scope: 'user/*.rs system/*.rs' })
  t.has(await post('token', { grant_type: 'client_credentials', scope: all }), INVALID_CLIENT)
})

test('introspection answers the own client and systems, and revocation only the own', async (t) => {
  const tokens = await connect()
  const system = await systemToken('lab', 'system/*.rs')
  const token = tokens.access_token
  const bearer = { authorization: `Bearer ${system.access_token}` }
  const ask = async (fields, sent) => {
    const { headers: _, ...answer } = await post('introspect', { token, ...fields }, sent)
    return answer
  }
  const { iss, sub, fhirUser } = decodeJwt(tokens.id_token)
  const active = { active: true, client_id: 'diary', scope: SCOPE, patient: 'ana', exp: Number }
  for (const answer of [await ask(), await ask({}, bearer), await ask(await signedBy('lab'))])
    t.match(answer, { ...active, iss, sub, fhirUser })
  t.match(await ask({ token: tokens.refresh_token }), active)
  t.match(await ask({ token: system.access_token }, bearer), { client_id: 'lab', exp: Number })
  const inactive = { status: 200, active: false }
  for (const fields of [{ token: 'other' }, { token: tokens.code }, { client_id: 'native' }])
    t.same(await ask(fields), inactive)
  t.same(await ask({ token: tokens.refresh_token }, bearer), inactive)
  for (const client_id of [undefined, 'lab']) t.has(await ask({ client_id }), INVALID_CLIENT)

  t.has(await post('revoke', { token: 'other' }), OK)
  t.has(await post('revoke', { token: system.access_token, ...(await signedBy('lab')) }), {
    error: 'unsupported_token_type',
  })
  await post('revoke', { token, client_id: 'native' })
  await verify(tokens)
  t.has(await post('revoke', { token }), OK)
  t.same(await ask(), inactive)
  const next = await refresh(tokens)
  t.has(await post('revoke', { token: next.refresh_token, token_type_hint: 'access_token' }), OK)
  await t.rejects(verify(next), ENDED)
  await world.restart()
  t.notOk(world.connections.has(tokens.connection))
})

test('an outage and a restart use up nothing, and a stop or a removal ends all', async (t) => {
  const coded = await codeFor()
  const tokens = await connect()
  const keys = (await get('/auth/jwks')).body
  world.isLedgerDown = true
  const asked = [redeem(coded), refresh(tokens), post('introspect', { token: tokens.access_token })]
  for (const answer of await Promise.all(asked))
    t.has(answer, {
      status: 503,
      error: 'temporarily_unavailable',
      headers: { 'retry-after': '2' },
    })
  await t.rejects(verify(tokens), { retryable: true })
  world.isLedgerDown = false
  await world.restart()
  t.equal((await get('/auth/jwks')).body, keys)
  const kept = await redeem(coded)
  const stopped = await refresh(tokens)
  t.has([kept, stopped], [OK, OK])
  world.connections.delete(tokens.connection)
  await t.rejects(verify(stopped), ENDED)
  t.has(await refresh(stopped), INVALID_GRANT)

  await world.restart({ clients: [{ ...DIARY, scopes: 'patient/Patient.r' }] })
  t.equal((await verify(kept)).scope, 'patient/Patient.r')
  t.has(await refresh(kept), INVALID_GRANT)
  await world.restart({ clients: [] })
  await t.rejects(verify(kept), ENDED)
  t.has(await refresh(kept), INVALID_CLIENT)
})

test('the tokens of a suspended account are not active until it is resumed', async (t) => {
  const tokens = await connect()
  world.context.service(CallerAccounts).admit = () => Promise.reject(barred('suspended', 'no'))
  for (const token of [tokens.access_token, tokens.refresh_token])
    t.has(await post('introspect', { token }), { active: false })
  t.has(await refresh(tokens), INVALID_GRANT)
  await world.restart()
  t.has(await refresh(tokens), OK)
})

test('a backup has the signing key, and nothing that could revive a token', async (t) => {
  await connect()
  const { config } = world.context
  const items = await Array.fromAsync(gatewayFiles(config))
  const stores = new Set(items.map(({ value }) => value.path.split('/')[1]))
  t.same([stores.has('oauth-keys'), stores.has('oauth-grants')], [true, false])
})

test('everything expires, and the sweep ends its connection', async (t) => {
  const sweep = () => expireValues(world.context)
  const { uid } = await start()
  const abandoned = await approve()
  let offline = await connect()
  let online = await connect({ scope: 'online_access patient/*.rs' })
  await later(11 * HOUR_S, async () => {
    t.throws(() => world.authorizations.describe(uid), { status: 404 })
    await sweep()
    t.notOk(world.connections.has(abandoned.connection))
    await t.rejects(verify(offline), ENDED)
    t.has((online = await refresh(online)), OK)
  })
  t.has(await later(12 * HOUR_S, () => refresh(online)), INVALID_GRANT)
  t.has(await later(91 * DAY_S, () => refresh(offline)), INVALID_GRANT)
  for (const days of [89, 178, 267, 356])
    t.has((offline = await later(days * DAY_S, () => refresh(offline))), OK)
  await later(366 * DAY_S, sweep)
  t.same([(await rows()).size, world.connections.size], [0, 0])
})

test('anonymous requests are limited, and store nothing', async (t) => {
  const before = (await rows()).size
  const statuses = []
  while (statuses.length < 121) statuses.push((await authorize()).statusCode)
  t.same(statuses, [...Array(120).fill(303), 429])
  t.equal((await rows()).size, before)
})

test('discovery offers a launch only where a portal can approve it', async (t) => {
  const discover = async () => (await get(`${BASE}/.well-known/smart-configuration`)).json()
  t.has(await discover(), { issuer: BASE, authorization_endpoint: `${ORIGIN}/auth/authorize` })
  for (const isForPatientsOnly of [true, false]) {
    Object.assign(world.approvals, { isForPatientsOnly })
    t.equal((await discover()).capabilities.includes('launch-ehr'), !isForPatientsOnly)
  }
  await world.restart({ portal: undefined })
  t.same((await discover()).grant_types_supported, ['client_credentials'])
  t.equal((await authorize()).statusCode, 404)
})
