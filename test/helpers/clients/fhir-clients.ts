// Registers clients at a running gateway of the sample network.
import { randomUUID } from 'node:crypto'
import { exportJWK, generateKeyPair, SignJWT } from 'jose'
import {
  newClientSecret,
  removeFhirClient,
  saveFhirClient,
} from '../../../client/portal/clients.ts'

/** A JWK Set, and the form with which its holder asks `tokenUrl` for a token. */
export async function newClientKeys() {
  const { publicKey, privateKey } = await generateKeyPair('ES384', { extractable: true })
  const header = { alg: 'ES384', kid: randomUUID() }
  const tokenForm = async (id, tokenUrl, scope) =>
    new URLSearchParams({
      grant_type: 'client_credentials',
      scope,
      client_assertion_type: 'urn:ietf:params:oauth:client-assertion-type:jwt-bearer',
      client_assertion: await new SignJWT({ iss: id, sub: id, aud: tokenUrl, jti: randomUUID() })
        .setProtectedHeader(header)
        .setExpirationTime('4m')
        .sign(privateKey),
    })
  const keys = { keys: [{ ...(await exportJWK(publicKey)), ...header }] }
  return { keys, privateKey, tokenForm }
}

/** The headers of a system's FHIR requests. Throws OAuth's error. */
export async function signInSystem(gateway, id, { tokenForm }, scope = 'system/*.cruds') {
  const url = new URL('/auth/token', gateway.fhir).href
  const response = await fetch(url, { method: 'POST', body: await tokenForm(id, url, scope) })
  const answer = await response.json()
  if (!response.ok) throw new Error(`${answer.error}: ${answer.error_description}`)
  return { authorization: `Bearer ${answer.access_token}` }
}

/**
 * With `redirectUris` it is a public application, or with `secret: true` a confidential one.
 * Otherwise it is a system with new keys, and `signIn` gives the headers for `net.fhir`.
 */
export async function registerClient(net, member, { secret: hasSecret, ...given } = {}) {
  const { client } = net.institution(member)
  const at = { member, portal: net.gateway(member).portal }
  const { id = `test-${randomUUID().slice(0, 13)}`, scopes = 'system/*.cruds' } = given
  const pair = given.redirectUris ? undefined : await newClientKeys()
  const { secret, secretDigest } = hasSecret ? newClientSecret() : {}
  const settings = { id, name: 'Test client', scopes, keys: pair?.keys, secretDigest, ...given }
  await saveFhirClient(client, at, { settings, revision: 0 })
  const signIn = (scope = scopes) => signInSystem(net.gateway(member), id, pair, scope)
  return { id, secret, settings, signIn, remove: () => removeFhirClient(client, at, id) }
}
