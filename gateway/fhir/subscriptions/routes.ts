/** The routes of Subscription: create, read, search, update and delete. */
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify'
import { requireScope, type Caller } from '../../auth/caller.ts'
import type { Permission } from '../../auth/scopes.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest } from '../../core/refusal.ts'
import { authenticate, baseUrlOf, sendFhir } from '../http.ts'
import { parseFhirJson } from '../json.ts'
import { splitAt, unescaped } from '../search/matching.ts'
import { allowOnly } from '../search/query.ts'
import { checkAllowLists } from './endpoints.ts'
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

export async function serveSubscriptions(
  app: FastifyInstance,
  context: GatewayContext,
): Promise<void> {
  checkAllowLists(context)
  const subscriptions = context.service(Subscriptions)
  await subscriptions.load()
  const path = '/fhir/Subscription'
  const base = `${baseUrlOf(context)}/Subscription`
  const onRequest = async (request: FastifyRequest): Promise<void> => {
    await authenticate(context, request)
  }
  const options = { onRequest, bodyLimit: BODY_BYTES_MAX }
  const callerWith = async (request: FastifyRequest, permission: Permission): Promise<Caller> => {
    const caller = await authenticate(context, request)
    requireScope(caller, 'Subscription', permission)
    return caller
  }
  const answer = (reply: FastifyReply, status: number, each: Subscription): FastifyReply =>
    sendFhir(reply.header('etag', `W/"${each.version}"`), status, toResource(each))

  app.post(path, options, async (request, reply) => {
    const caller = await callerWith(request, 'c')
    const terms = parseTerms(parseFhirJson(request.body as Buffer | undefined))
    const created = await subscriptions.create(caller, terms)
    return answer(reply.header('location', `${base}/${created.id}`), 201, created)
  })

  app.get(path, options, async (request, reply) => {
    const caller = await callerWith(request, 's')
    const { searchParams, search } = new URL(request.url, base)
    allowOnly(searchParams, Object.keys(PARAMETERS))
    const isMatch = (each: Subscription): boolean =>
      Object.entries(PARAMETERS).every(([name, { field }]) =>
        searchParams
          .getAll(name)
          .every((list) => splitAt(list, ',').map(unescaped).includes(each[field])),
      )
    const entry = subscriptions
      .of(caller)
      .filter(isMatch)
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

  app.get<ById>(`${path}/:id`, options, async (request, reply) =>
    answer(reply, 200, subscriptions.get(await callerWith(request, 'r'), request.params.id)),
  )

  app.put<ById>(`${path}/:id`, options, async (request, reply) => {
    const caller = await callerWith(request, 'u')
    const { id } = request.params
    const json = parseFhirJson(request.body as Buffer | undefined)
    if (json['id'] !== id) throw badRequest('the id of the resource must be that in the URL')
    const ifMatch = request.headers['if-match']
    return answer(reply, 200, await subscriptions.update(caller, id, parseTerms(json), ifMatch))
  })

  app.delete<ById>(`${path}/:id`, options, async (request, reply) => {
    await subscriptions.delete(await callerWith(request, 'd'), request.params.id)
    return reply.code(204).send()
  })
}
