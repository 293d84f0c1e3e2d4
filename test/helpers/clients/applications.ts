// Registers a SMART application at a gateway of the sample network, and gets its tokens.
import assert from 'node:assert/strict'
import { hash, randomUUID } from 'node:crypto'
import { approveAppAsClinician, approveAppAsPatient } from '../../../main/sdk/portal.ts'
import { registerClient } from './fhir-clients.ts'

const BACK = 'http://127.0.0.1/never-opened'

/** By default it may write. `asPatient` and `asClinician` return the headers for `net.fhir`. */
export async function registerApplication(net, member, settings = {}) {
  const scopes = 'launch/patient offline_access patient/*.cruds user/*.cruds'
  const app = await registerClient(net, member, {
    scopes,
    mayWrite: true,
    redirectUris: [BACK],
    ...settings,
  })
  const { fhir, portal } = net.gateway(member)
  const at = { member, portal }
  const common = { client_id: app.id, redirect_uri: BACK }
  /** Headers → the token response that they came from. */
  const answers = new WeakMap()

  async function exchange(fields) {
    const body = new URLSearchParams({ ...common, ...fields })
    const answer = await (
      await fetch(new URL('/auth/token', fhir), { method: 'POST', body })
    ).json()
    assert.ok(answer.access_token, JSON.stringify(answer))
    const headers = { authorization: `Bearer ${answer.access_token}` }
    answers.set(headers, answer)
    return headers
  }

  /** Does what the application and its browser would. */
  async function connect(scope, approve) {
    const verifier = randomUUID() + randomUUID()
    const query = new URLSearchParams({
      ...common,
      response_type: 'code',
      state: randomUUID(),
      scope,
      aud: fhir,
      code_challenge_method: 'S256',
      code_challenge: hash('sha256', verifier, 'base64url'),
    })
    const { headers } = await fetch(new URL(`/auth/authorize?${query}`, fhir), {
      redirect: 'manual',
    })
    const cookie = headers
      .getSetCookie()
      .map((each) => each.split(';')[0])
      .join('; ')
    const { url } = await approve({ request: headers.get('location').split('request=')[1], scope })
    const back = await fetch(url, { redirect: 'manual', headers: { cookie } })
    const code = new URL(back.headers.get('location')).searchParams.get('code')
    return exchange({ grant_type: 'authorization_code', code_verifier: verifier, code })
  }

  return {
    ...app,
    /** `sharer` has `wallet`, `client` and `relations`. `more` changes her consent's choices. */
    asPatient(sharer, scope, more = {}) {
      const until = new Date(Date.now() + 3 * 86_400_000).toISOString().slice(0, 10)
      const choices = { topics: [], withUnsorted: false, until, ...more }
      const consent = { sharer, members: [member], choices, saveWallet: async () => {} }
      return connect(scope, (asked) =>
        approveAppAsPatient(sharer.client, at, { ...asked, ...consent }),
      )
    },
    /** `accounts` are those of the launch's patient, in hex. */
    asClinician: ({ client }, scope, accounts = []) =>
      connect(scope, (asked) => approveAppAsClinician(client, at, { ...asked, accounts })),
    scopeOf: (headers) => answers.get(headers).scope,
    refresh: (headers, scope = '') =>
      exchange({
        grant_type: 'refresh_token',
        refresh_token: answers.get(headers).refresh_token,
        scope,
      }),
  }
}
