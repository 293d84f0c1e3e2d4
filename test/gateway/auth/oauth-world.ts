/** The real authorization server and store, with connections in memory in place of a ledger. */
import { hash, randomUUID } from 'node:crypto'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import { Tokens } from '../../../gateway/auth/tokens.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { GatewayContext } from '../../../gateway/core/context.ts'
import { createListener } from '../../../gateway/core/listener.ts'
import { Authorizations } from '../../../gateway/oauth/authorizations.ts'
import { serveOAuth } from '../../../gateway/oauth/routes.ts'
import { createLogger } from '../../../host/logger.ts'
import { SteleError } from '../../../primitives/error.ts'
import { testDirectory } from '../../helpers/directory.ts'

export const ORIGIN = 'https://fhir.hospital.example'
export const BASE = `${ORIGIN}/fhir`
export const BACK = 'https://diary.example/back'
export const SECRET = 'a-secret-of-the-diary'
export const SCOPE = 'openid fhirUser launch/patient offline_access patient/*.rs'
const VERIFIER = 'v'.repeat(43)
const KEYS = { RS384: await generateKeyPair('RS384'), ES384: await generateKeyPair('ES384') }

export const DIARY = {
  id: 'diary',
  name: 'Diary',
  redirectUris: [BACK],
  scopes: `${SCOPE} launch online_access user/Patient.rs`,
}
const CLIENTS = [
  DIARY,
  { ...DIARY, id: 'with:secret', secretDigest: hash('sha256', SECRET) },
  { ...DIARY, id: 'signed', keys: 'keys.json' },
  { ...DIARY, id: 'both', keys: 'keys.json', scopes: `${DIARY.scopes} system/Device.rs` },
  { ...DIARY, id: 'native', redirectUris: ['diary://back', 'http://127.0.0.1/back', BACK] },
  { id: 'lab', name: 'Laboratory', keys: 'keys.json', scopes: 'user/*.rs patient/*.rs' },
]

export const signedBy = async (id, alg = 'ES384', aud = `${ORIGIN}/auth/token`) => ({
  client_id: undefined,
  client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
  client_assertion: await new SignJWT({ iss: id, sub: id, aud, jti: randomUUID() })
    .setProtectedHeader({ alg })
    .setExpirationTime('4m')
    .sign(KEYS[alg].privateKey),
})

/** A list repeats its parameter, and undefined leaves it out. */
const encode = (fields) =>
  new URLSearchParams(
    Object.entries(fields).flatMap(([name, value]) =>
      [value ?? []].flat().map((each) => [name, each]),
    ),
  ).toString()

export const paramsOf = ({ headers }) => Object.fromEntries(new URL(headers.location).searchParams)
export const cookieOf = ({ cookies }) =>
  cookies.map(({ name, value }) => `${name}=${value}`).join('; ')

export class OAuthWorld {
  /** Connection → patient. */
  connections = new Map()
  isLedgerDown = false
  approvals = {
    grantOf: async (connection, scope) => {
      if (this.isLedgerDown)
        throw new SteleError({ code: 'TIMEOUT', message: 'down', retryable: true })
      return this.connections.has(connection) ? { connection, scope } : undefined
    },
    contextOf: async (connection) => {
      const patient = this.connections.get(connection)
      return patient && { sub: `sub-${patient}`, patient, fhirUser: `Patient/${patient}` }
    },
    end: async (connection) => void this.connections.delete(connection),
  }

  constructor(t) {
    this.folder = testDirectory(t)
    t.teardown(() => this.context.stop())
  }

  async restart(changes = {}) {
    await this.context?.stop()
    const keys = await Promise.all(Object.values(KEYS).map((each) => exportJWK(each.publicKey)))
    writeFileSync(join(this.folder, 'keys.json'), JSON.stringify({ keys }))
    const path = join(this.folder, 'gateway.yaml')
    const settings = {
      version: 1,
      custodian: 'c.yaml',
      fhir: { port: 8600, url: ORIGIN },
      portal: { port: 8601, url: 'https://portal.hospital.example' },
      clients: CLIENTS,
    }
    writeFileSync(path, JSON.stringify({ ...settings, ...changes }))
    const config = loadGatewayConfig(path)
    this.context = new GatewayContext(config, {
      institution: { client: { chain: { genesis: { kind: 'production' } } } },
      masterKey: new Uint8Array(32),
      logger: createLogger('error'),
    })
    this.context.service(CallerAccounts).admit = async (profile) => ({ profile })
    this.authorizations = this.context.service(Authorizations)
    this.app = createListener(config, config.fhir)
    this.app.addContentTypeParser('*', { parseAs: 'buffer' }, (_, body, done) => done(null, body))
    await serveOAuth(this.app, this.context, this.approvals)
  }

  get = (url, headers = {}) => this.app.inject({ url: url.replace(ORIGIN, ''), headers })

  #post = (name, fields, headers = {}) =>
    this.app.inject({
      method: 'POST',
      url: `/auth/${name}`,
      payload: encode(fields),
      headers: { 'content-type': 'application/x-www-form-urlencoded', ...headers },
    })

  post = async (name, fields, sent = {}) => {
    const { statusCode, headers, body } = await this.#post(
      name,
      { client_id: 'diary', ...fields },
      sent,
    )
    return { status: statusCode, headers, ...JSON.parse(body || '{}') }
  }

  authorize = ({ method, headers, ...changes } = {}) => {
    const fields = {
      response_type: 'code',
      client_id: 'diary',
      redirect_uri: BACK,
      scope: SCOPE,
      state: 'state 1',
      aud: BASE,
      code_challenge: hash('sha256', VERIFIER, 'base64url'),
      code_challenge_method: 'S256',
      ...changes,
    }
    if (method === 'POST') return this.#post('authorize', fields, headers)
    return this.get(`/auth/authorize?${encode(fields)}`, headers)
  }

  start = async (changes) => {
    const response = await this.authorize(changes)
    const [, uid] = response.headers.location.split('portal.hospital.example/#/connect?request=')
    return { uid, cookie: cookieOf(response), asked: this.authorizations.describe(uid) }
  }

  approve = async ({ patient = 'ana', approved, ...changes } = {}) => {
    const started = await this.start(changes)
    const connection = randomUUID()
    this.connections.set(connection, patient)
    const approval = { connection, scope: approved ?? started.asked.scope }
    return { ...started, connection, next: await this.authorizations.finish(started.uid, approval) }
  }

  codeFor = async (changes) => {
    const { next, cookie, connection } = await this.approve(changes)
    return { connection, ...paramsOf(await this.get(next, { cookie })) }
  }

  redeem = ({ code }, changes, headers) => {
    const fields = { code, code_verifier: VERIFIER, redirect_uri: BACK, ...changes }
    return this.post('token', { grant_type: 'authorization_code', ...fields }, headers)
  }

  connect = async (changes) => {
    const coded = await this.codeFor(changes)
    return { ...coded, ...(await this.redeem(coded)) }
  }

  refresh = ({ refresh_token }, changes) =>
    this.post('token', { grant_type: 'refresh_token', refresh_token, ...changes })

  verify = ({ access_token }) => this.context.service(Tokens).verify(`Bearer ${access_token}`)
}
