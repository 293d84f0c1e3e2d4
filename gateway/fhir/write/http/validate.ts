/** `$validate`: the checks of base R4 that a write would pass. It stores nothing. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { asList, asObject, asText, type JsonObject } from '../../../../interop/fhir/json.ts'
import { loadValidator } from '../../../../interop/validation/validate.ts'
import { RESOURCE_TYPES } from '../../../../primitives/terminology/resource-types.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { badRequest, forbidden, notFound } from '../../../core/refusal.ts'
import { authenticate, informed, outcomeOf, sendFhir, type OutcomeIssue } from '../../http.ts'
import { isFhirId } from '../../ids.ts'
import { answer } from '../../interactions/interactions.ts'
import { parseBody } from '../parse/body.ts'
import { parseWrite, toOutcomeIssue } from '../parse/parse-write.ts'
import { parsePatchOrDelete } from '../parse/patch-or-delete.ts'

const METHODS = new Map(Object.entries({ create: 'POST', update: 'PUT', delete: 'DELETE' }))

interface ValidateInput {
  readonly resource: JsonObject | undefined
  /** The interaction that `mode` asks about. Undefined if only the resource is to be validated. */
  readonly method: string | undefined
}

/** Reads the operation's input from a Parameters or a bare resource, and from the query. */
function readInput(request: FastifyRequest, type: string): ValidateInput {
  const bytes = request.body as Uint8Array | undefined
  const body = bytes?.length ? parseBody(bytes).plain : undefined
  const isWrapped = body?.['resourceType'] === 'Parameters'
  const parameters = isWrapped ? asList(body['parameter']).map(asObject) : []
  const valueOf = (name: string): unknown => {
    const parameter = parameters.find((each) => each?.['name'] === name) ?? {}
    const member = Object.keys(parameter).find((key) => /^(?:value|resource)/.test(key))
    const inBody = member === undefined ? undefined : parameter[member]
    return inBody ?? (request.query as Record<string, unknown>)[name]
  }
  const mode = valueOf('mode') ?? 'profile'
  const profile = valueOf('profile')
  const method = METHODS.get(mode as string)
  if (!method && mode !== 'profile') throw badRequest('mode is create, update, delete or profile')
  const base = `http://hl7.org/fhir/StructureDefinition/${type}`
  if (profile !== undefined && profile !== base && profile !== `${base}|4.0.1`)
    throw badRequest(`this server validates only against ${base}`)
  return { method, resource: isWrapped ? asObject(valueOf('resource')) : body }
}

/**
 * Handles `$validate`, and sends an OperationOutcome. With a `mode`, it also reports why the
 * request for that interaction would be refused.
 */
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
  const { method, resource: sent } = readInput(request, type)

  const issues: OutcomeIssue[] = []
  let resource = sent
  // Without a resource, the stored one is validated.
  if (resource === undefined && id !== undefined && method === undefined)
    resource = JSON.parse(JSON.stringify((await answer(context, caller, `${type}/${id}`)).resource))
  if (method !== 'DELETE') {
    if (resource?.['resourceType'] !== type) throw badRequest(`send a resource of the type ${type}`)
    issues.push(
      ...(await loadValidator()).validate(resource, { takesLongIds: true }).map(toOutcomeIssue),
    )
  }
  if (method !== undefined) {
    const url = method === 'POST' ? type : `${type}/${id ?? asText(resource?.['id']) ?? ''}`
    const { refusal } = await (method === 'DELETE'
      ? parsePatchOrDelete(context, caller, { method, url })
      : parseWrite(caller, { method, url }, resource, []))
    if (refusal?.retryable) throw refusal
    if (refusal)
      issues.push({ severity: 'error', code: 'processing', diagnostics: refusal.message })
  }
  const passed = informed('no issue was found; profiles were not checked')
  return sendFhir(reply, 200, issues.length > 0 ? outcomeOf(issues) : passed)
}
