/** GA4GH Beacon v2 under /beacon of the FHIR listener. */
import type { FastifyInstance, FastifyRequest } from 'fastify'
import type { CountRequest } from '../../../custodian-api/messages/genomics.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { CallerAccounts } from '../../../gateway/auth/accounts.ts'
import { Scopes } from '../../../gateway/auth/scopes.ts'
import { profileOf, Tokens } from '../../../gateway/auth/tokens.ts'
import { invalidConfig } from '../../../gateway/config/config.ts'
import type { GatewayContext } from '../../../gateway/core/context.ts'
import { forbidden, notFound, refusalOf } from '../../../gateway/core/refusal.ts'
import { BeaconBudget } from './budget.ts'
import { API_VERSION, beaconIdOf, documentsOf, VARIANT_SCHEMA } from './documents.ts'
import { asPassing } from './errors.ts'
import { questionOf, requestOfBody, requestOfQuery, type BeaconRequest } from './question.ts'

const BODY_BYTES_MAX = 64 * 1024

type BeaconClient = Omit<CountRequest['use'], 'purpose' | 'disease'>

export async function serveBeacon(app: FastifyInstance, context: GatewayContext): Promise<void> {
  if (!context.config.beacon.noise && !context.isDevelopment)
    throw invalidConfig('beacon.noise', 'may be false only on development networks')
  const budget = context.service(BeaconBudget)
  context.keepSwept(budget.store())
  const clients = new WeakMap<FastifyRequest, BeaconClient>()
  const received = new WeakMap<FastifyRequest, BeaconRequest>()

  async function answer(request: FastifyRequest): Promise<object> {
    const asked =
      request.method === 'POST' ? requestOfBody(request.body) : requestOfQuery(request.query)
    received.set(request, asked)
    const client = clients.get(request)!
    const question = questionOf(asked)
    const { query, count, purpose, disease } = question
    const use = { ...client, purpose, disease }
    const found = await context.institution.custodian.countGenomes({ query, use }).catch(asPassing)
    const { value, privacy } = await budget.release(client.client, {
      value: found[count],
      sensitivity: count === 'alleles' ? 2 : 1,
      people: found.people,
      // With the use, or equal answers would show that no patient's limits tell two uses apart.
      identity: JSON.stringify([question, toHex(found.cohort)]),
    })
    const isBoolean = asked.granularity === 'boolean'
    return {
      meta: metaOf(context, asked),
      responseSummary: { exists: value > 0, ...(!isBoolean && { numTotalResults: value }) },
      info: { count, assemblyId: query.assembly, noise: privacy !== undefined, ...privacy },
    }
  }

  const plugin = async (beacon: FastifyInstance): Promise<void> => {
    beacon.setErrorHandler((error, request, reply) => {
      const refusal = refusalOf(error, context.logger)
      const { status, code, message, retryable } = refusal
      if (status === 401) reply.header('www-authenticate', 'Bearer error="invalid_token"')
      if (retryable) reply.header('retry-after', refusal.retryAfter(10))
      return reply.code(status).send({
        meta: metaOf(context, received.get(request)),
        error: { errorCode: status, errorMessage: `${code}: ${message}` },
      })
    })
    beacon.setNotFoundHandler(() => Promise.reject(notFound('no such endpoint; see /beacon/map')))
    for (const [path, document] of Object.entries(documentsOf(context)))
      beacon.get(path, async () => document)
    beacon.route({
      method: ['GET', 'POST'],
      url: '/g_variants',
      bodyLimit: BODY_BYTES_MAX,
      exposeHeadRoute: false,
      onRequest: async (request) => void clients.set(request, await clientOf(context, request)),
      handler: answer,
    })
  }
  await app.register(plugin, { prefix: '/beacon' })
}

async function clientOf(
  context: GatewayContext,
  { headers }: FastifyRequest,
): Promise<BeaconClient> {
  const { profile, scope } = await context.service(Tokens).verify(headers.authorization)
  if (!new Scopes(scope).allows('Beacon', 's'))
    throw forbidden('the token lacks the scope system/Beacon.s')
  const client = context.config.clients.find((each) => profileOf(each).id === profile.id)
  if (client?.beacon === undefined)
    throw forbidden('the institution has not registered this caller for the Beacon')
  await context.service(CallerAccounts).admit(profile)
  return { client: client.id, ...client.beacon }
}

function metaOf(context: GatewayContext, asked: BeaconRequest | undefined): object {
  const { granularity = 'boolean', filters, parameters } = asked ?? {}
  return {
    beaconId: beaconIdOf(context),
    apiVersion: API_VERSION,
    returnedSchemas: [VARIANT_SCHEMA],
    returnedGranularity: granularity === 'boolean' ? 'boolean' : 'count',
    receivedRequestSummary: {
      apiVersion: API_VERSION,
      requestedSchemas: [],
      pagination: { skip: 0, limit: 0 },
      requestedGranularity: granularity,
      filters,
      requestParameters: parameters && { g_variant: parameters },
    },
  }
}
