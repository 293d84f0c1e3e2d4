/** The routes of Subscription: create, read, search, update and delete. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { requireScope, type Caller } from '../../auth/caller.ts'
import type { Permission } from '../../auth/scopes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest } from '../../core/refusal.ts'
import { authenticate, baseUrlOf, sendFhir } from '../http.ts'
import { parseFhirJson } from '../json.ts'
import { splitAt, unescaped } from '../search/matching.ts'
import { refuseOtherParameters } from '../search/query.ts'
import { requireSafeAllowLists } from './endpoints.ts'
import { toResource, parseTerms, type Subscription } from './subscription.ts'
import { Subscriptions } from './subscriptions.ts'

type ById = { Params: { id: string } }

const BODY_BYTES_MAX = 64 * 1024
/** Search parameter → its type, and the field that must equal it. */
const PARAMETERS = {
  _id: { type: 'token', field: 'id' },
  status: { type: 'token', field: 'status' },
  url: { type: 'uri', field: 'endpoint' },
} as const

/** Its entry in the CapabilityStatement. */
export const SUBSCRIPTION_CAPABILITY = {
  type: 'Subscription',
  documentation: 'The channel rest-hook, for registered systems. Each sees only its own.',
  interaction: ['create', 'read', 'search-type', 'update', 'delete'].map((code) => ({ code })),
  updateCreate: false,
  searchParam: Object.entries(PARAMETERS).map(([name, { type }]) => ({ name, type })),
}

/** Whether a parameter's comma-separated values include this one. */
const listsValue = (commaSeparated: string, value: string): boolean =>
  splitAt(commaSeparated, ',').map(unescaped).includes(value)

/** Whether a subscription meets every parameter of a search, and every repeat of one. */
function matchesSearch(subscription: Subscription, params: URLSearchParams): boolean {
  return Object.entries(PARAMETERS).every(([name, { field }]) =>
    params.getAll(name).every((values) => listsValue(values, subscription[field])),
  )
}

/** Loads the stored subscriptions, and registers the routes. */
export async function serveSubscriptions(
  app: FastifyInstance,
  context: GatewayContext,
): Promise<void> {
  requireSafeAllowLists(context)
  const subscriptions = context.service(Subscriptions)
  await subscriptions.load()
  const path = '/fhir/Subscription'
  const base = `${baseUrlOf(context)}/Subscription`
  const onRequest = async (request: FastifyRequest): Promise<void> => {
    await authenticate(context, request)
  }
  const options = { onRequest, bodyLimit: BODY_BYTES_MAX }
  /** Returns the caller, if its token has this SMART permission: c, r, u, d or s. */
  const requireCallerWith = async (
    request: FastifyRequest,
    permission: Permission,
  ): Promise<Caller> => {
    const caller = await authenticate(context, request)
    requireScope(caller, 'Subscription', permission)
    return caller
  }
  const sendSubscription = (
    reply: FastifyReply,
    status: number,
    each: Subscription,
  ): FastifyReply => sendFhir(reply.header('etag', `W/"${each.version}"`), status, toResource(each))

  app.post(path, options, async (request, reply) => {
    const caller = await requireCallerWith(request, 'c')
    const requestedSettings = parseTerms(parseFhirJson(request.body as Buffer | undefined))
    const created = await subscriptions.create(caller, requestedSettings)
    return sendSubscription(reply.header('location', `${base}/${created.id}`), 201, created)
  })

  app.get(path, options, async (request, reply) => {
    const caller = await requireCallerWith(request, 's')
    const { searchParams, search } = new URL(request.url, base)
    refuseOtherParameters(searchParams, Object.keys(PARAMETERS))
    const entry = subscriptions
      .of(caller)
      .filter((each) => matchesSearch(each, searchParams))
      .map((each) => ({
        fullUrl: `${base}/${each.id}`,
        resource: toResource(each),
        search: { mode: 'match' },
      }))
    return sendFhir(reply, 200, {
      resourceType: 'Bundle',
      type: 'searchset',
      total: entry.length,
      link: [{ relation: 'self', url: base + search }],
      ...(entry.length > 0 && { entry }),
    })
  })

  app.get<ById>(`${path}/:id`, options, async (request, reply) => {
    const caller = await requireCallerWith(request, 'r')
    return sendSubscription(reply, 200, subscriptions.get(caller, request.params.id))
  })

  app.put<ById>(`${path}/:id`, options, async (request, reply) => {
    const caller = await requireCallerWith(request, 'u')
    const { id } = request.params
    const json = parseFhirJson(request.body as Buffer | undefined)
    if (json['id'] !== id) throw badRequest('the id of the resource must be that in the URL')
    const ifMatch = request.headers['if-match']
    const updated = await subscriptions.update(caller, id, parseTerms(json), ifMatch)
    return sendSubscription(reply, 200, updated)
  })

  app.delete<ById>(`${path}/:id`, options, async (request, reply) => {
    const caller = await requireCallerWith(request, 'd')
    await subscriptions.delete(caller, request.params.id)
    return reply.code(204).send()
  })
}
