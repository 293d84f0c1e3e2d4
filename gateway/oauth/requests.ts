/** Reads the form of an OAuth request, and authenticates its client. */
import { unescape } from 'node:querystring'
import type { FastifyRequest } from 'fastify'
import { CallerAccounts } from '../auth/accounts.ts'
import { Assertions } from '../auth/assertions.ts'
import { NewKeys } from '../auth/new-keys.ts'
import { tokenUrlOf } from '../auth/smart.ts'
import { digestOf, profileOf } from '../auth/tokens.ts'
import { Clients, type ClientConfig } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { badRequest, unauthenticated } from '../core/refusal.ts'
import { issuerUrlOf } from './discovery.ts'

/** Parses the form body. A parameter without a value counts as omitted (RFC 6749, 3.2). */
export function parseForm({ body }: FastifyRequest): URLSearchParams {
  const fields = [...new URLSearchParams(String(body ?? ''))].filter(([, value]) => value !== '')
  if (new Map(fields).size < fields.length) throw badRequest('a parameter is repeated')
  return new URLSearchParams(fields)
}

export function required(form: URLSearchParams, name: string): string {
  const value = form.get(name)
  if (value === null) throw badRequest(`${name} is required`)
  return value
}

/** Reads a client's id and secret from the Basic credentials if there are any, or else the form. */
function readCredentials(
  form: URLSearchParams,
  basic: string | undefined,
): { readonly id: string | null; readonly secret: string | null } {
  const id = form.get('client_id')
  if (basic === undefined) return { id, secret: form.get('client_secret') }
  // An id may hold a colon, which many clients do not escape, so we split at the last one.
  const [, user = '', password = ''] =
    /^(.*):(.*)$/s.exec(Buffer.from(basic, 'base64').toString()) ?? []
  if (id !== null && id !== unescape(user))
    throw unauthenticated('client_id must be the id in the Authorization header')
  return { id: unescape(user), secret: unescape(password) }
}

/**
 * Authenticates a client by an assertion, by its secret, or as a public client. `assumed` is the
 * client of a request that names none, as SMART's public clients may send.
 */
export async function authenticateClient(
  context: GatewayContext,
  request: FastifyRequest,
  assumed?: string,
): Promise<ClientConfig> {
  const form = parseForm(request)
  const basic = /^Basic +(\S+)$/i.exec(request.headers.authorization ?? '')?.[1]
  if ([basic, form.get('client_secret'), form.get('client_assertion')].filter(Boolean).length > 1)
    throw badRequest('a client must authenticate in only one way')
  if (form.has('client_assertion')) {
    const endpoint = context.config.fhir!.url + request.routeOptions.url
    const audiences = [tokenUrlOf(context), issuerUrlOf(context), endpoint]
    const { client } = await context.service(Assertions).verify(form, audiences)
    // Only a system is checked on the ledger here. An application is checked for each connection.
    if (!client.redirectUris?.length) await context.service(CallerAccounts).admit(profileOf(client))
    return client
  }
  const { id, secret } = readCredentials(form, basic)
  const client = context.service(Clients).get(id ?? assumed ?? '')
  // A public client is an application that has neither keys nor a secret.
  const isPublic =
    client?.keys === undefined && client?.secretDigest === undefined && client?.redirectUris?.length
  const isAuthentic = secret ? digestOf(secret) === client?.secretDigest : isPublic
  if (client === undefined || !isAuthentic)
    throw unauthenticated('the client is not registered, or its credentials are missing or wrong')
  await context.service(NewKeys).report(client)
  return client
}
