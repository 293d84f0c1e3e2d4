/** `$validate`: the checks of base R4 that a write would pass. It stores nothing. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { asList, asObject, asText } from '../../../interop/fhir/json.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import { RESOURCE_TYPES } from '../../../primitives/resource-types.ts'
import type { GatewayContext } from '../../core/context.ts'
import { badRequest, forbidden, notFound } from '../../core/refusal.ts'
import { authenticate, informed, outcomeOf, sendFhir, type OutcomeIssue } from '../http.ts'
import { isFhirId } from '../ids.ts'
import { answer } from '../interactions/interactions.ts'
import { parseBody } from './body.ts'
import { changeOf } from './existing.ts'
import { issueOf, writeOf } from './write.ts'

const METHODS = new Map(Object.entries({ create: 'POST', update: 'PUT', delete: 'DELETE' }))

export async function validate(
  context: GatewayContext,
  request: FastifyRequest,
  reply: FastifyReply,
): Promise<FastifyReply> {
  const caller = await authenticate(context, request)
  const { type, id } = request.params as { type: string; id?: string }
  if (!RESOURCE_TYPES.includes(type) || !isFhirId(id ?? type)) throw notFound()
  if (!(['c', 'r', 'u'] as const).some((each) => caller.scopes.allows(type, each)))
    throw forbidden(`the token lacks a scope for ${type}`)
  const bytes = request.body as Uint8Array | undefined
  const body = bytes?.length ? parseBody(bytes).plain : undefined
  const isWrapped = body?.['resourceType'] === 'Parameters'
  const parameters = isWrapped ? asList(body['parameter']).map(asObject) : []
  const valueOf = (name: string): unknown =>
    Object.entries(parameters.find((each) => each?.['name'] === name) ?? {}).find(([key]) =>
      /^(?:value|resource)/.test(key),
    )?.[1] ?? (request.query as Record<string, unknown>)[name]
  const mode = valueOf('mode') ?? 'profile'
  const profile = valueOf('profile')
  const method = METHODS.get(mode as string)
  if (!method && mode !== 'profile') throw badRequest('mode is create, update, delete or profile')
  const base = `http://hl7.org/fhir/StructureDefinition/${type}`
  if (profile !== undefined && profile !== base && profile !== `${base}|4.0.1`)
    throw badRequest(`this server validates only against ${base}`)

  const issues: OutcomeIssue[] = []
  let resource = isWrapped ? asObject(valueOf('resource')) : body
  if (resource === undefined && id !== undefined && method === undefined)
    resource = JSON.parse(JSON.stringify((await answer(context, caller, `${type}/${id}`)).resource))
  if (method !== 'DELETE') {
    if (resource?.['resourceType'] !== type) throw badRequest(`send a resource of the type ${type}`)
    issues.push(...(await loadValidator()).validate(resource, { takesLongIds: true }).map(issueOf))
  }
  if (method !== undefined) {
    const url = method === 'POST' ? type : `${type}/${id ?? asText(resource?.['id']) ?? ''}`
    const { refusal } = await (method === 'DELETE'
      ? changeOf(context, caller, { method, url })
      : writeOf(caller, { method, url }, resource, []))
    if (refusal?.retryable) throw refusal
    if (refusal)
      issues.push({ severity: 'error', code: 'processing', diagnostics: refusal.message })
  }
  const passed = informed('no issue was found; profiles were not checked')
  return sendFhir(reply, 200, issues.length > 0 ? outcomeOf(issues) : passed)
}
