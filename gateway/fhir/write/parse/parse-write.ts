/** Turns a POST or a PUT into a write, and checks its URL, its headers and the caller's scope. */
import { randomUUID } from 'node:crypto'
import { asText, type JsonObject } from '../../../../interop/fhir/json.ts'
import type { Issue } from '../../../../interop/validation/validate.ts'
import { RESOURCE_TYPES } from '../../../../primitives/terminology/resource-types.ts'
import { requireScope, type Caller } from '../../../auth/caller.ts'
import { badRequest, notFound, Refusal } from '../../../core/refusal.ts'
import type { OutcomeIssue } from '../../http.ts'
import { isFhirId, isLedgerId } from '../../ids.ts'
import { dropResolved } from '../../read/logical-references.ts'
import { dropJoined } from '../../read/merged.ts'
import { parseNoneMatch } from '../shared/preconditions.ts'
import { notWritable } from '../shared/refusals.ts'
import {
  isProviderOrDevice,
  isWritable,
  WHY_NOT_WRITABLE,
  type ParsedWrite,
  type Write,
} from '../shared/write.ts'

/** The request line and headers, or `Bundle.entry.request`. `url` is relative to the base. */
export interface WriteRequest {
  readonly method: string
  readonly url: string
  readonly ifMatch?: string | undefined
  readonly ifNoneMatch?: string | undefined
  readonly ifNoneExist?: string | undefined
  readonly fullUrl?: string | undefined
}

/** `Type`, then perhaps `/id`, then perhaps `?query`. */
const WRITE_URL = /^\/?([^/?]*)(?:\/([^?]+))?\/?(?:\?(.*))?$/s
/** A parameter that only formats the response, or an empty one. */
const IGNORED_PARAMETER = /^(?:_format=|_pretty=|_filename=|$)/

/**
 * Parses a create or an update, and removes from `resource`, in place, what a read has added.
 * `issues` are what the validator found in the resource.
 */
export function parseWrite(
  caller: Caller,
  request: WriteRequest,
  resource: JsonObject | undefined,
  issues: readonly Issue[],
): ParsedWrite {
  // A caller may send back what it has read, so remove what a read adds to the stored form.
  if (resource?.['resourceType'] === 'Patient') dropJoined(resource)
  dropResolved(
    resource ?? {},
    ({ type }) => Boolean(caller.grant.author) && !isProviderOrDevice(String(type)),
  )
  const baseWrite = {
    resource: resource ?? {},
    type: asText(resource?.['resourceType']) ?? '',
    isUpdate: request.method === 'PUT',
    fullUrl: request.fullUrl,
    randomName: randomUUID(),
  }
  try {
    const target = readTarget(caller, request, resource)
    return { write: { ...baseWrite, ...target }, refusal: validationRefusal(issues) }
  } catch (error) {
    if (!(error instanceof Refusal)) throw error
    return { write: baseWrite, refusal: error }
  }
}

interface WriteUrl {
  readonly type: string
  readonly idInUrl: string | undefined
  readonly query: string | undefined
}

/** Splits `Type/id?query`. Throws if the type is unknown or cannot be written. */
export function readUrl(url: string): WriteUrl {
  const [, type = '', idInUrl, query] = WRITE_URL.exec(url) ?? []
  if (!RESOURCE_TYPES.includes(type))
    throw notFound('the URL must start with a resource type of R4')
  if (!isWritable(type)) throw notWritable(WHY_NOT_WRITABLE[type]!)
  return { type, idInUrl, query }
}

/** Reads which resource the request means, and under which preconditions. */
function readTarget(
  caller: Caller,
  { method, url, ifMatch, ifNoneMatch, ifNoneExist }: WriteRequest,
  resource: JsonObject | undefined,
): Pick<Write, 'id' | 'condition' | 'ifMatch' | 'ifNoneMatch'> {
  const { type, idInUrl, query } = readUrl(url)
  requireScope(caller, type, method === 'PUT' ? 'u' : 'c')
  if (resource?.['resourceType'] !== type)
    throw badRequest(`the resource must be of the type ${type}`)
  if (method === 'POST') {
    if (idInUrl !== undefined)
      throw badRequest(`create with POST ${type}, or choose the id with PUT`)
    // If-None-Exist may start with `Type?`. Some clients put the condition into the URL instead.
    const queryInHeader = ifNoneExist?.replace(/^[^=]*\?/, '')
    return { condition: parseCondition(queryInHeader ?? query) }
  }
  const id = idInUrl ?? asText(resource['id'])
  const condition = idInUrl === undefined ? parseCondition(query) : undefined
  if (idInUrl === undefined && condition === undefined)
    throw badRequest('an update needs an id or search parameters in its URL')
  if (id !== undefined && !isFhirId(id))
    throw badRequest(
      'an id has 1 to 255 letters, digits, hyphens and full stops, and is not . or ..',
    )
  // A resource that was read by its alias carries the server's id.
  const idInBody = asText(resource['id'])
  const isReadByAlias = isLedgerId(idInBody ?? '') && !isLedgerId(id ?? '')
  if (idInBody !== id && !isReadByAlias)
    throw badRequest('the id of the resource must be the id in the URL')
  return {
    id,
    condition,
    ifMatch: ifMatch === undefined ? undefined : parseIfMatch(ifMatch),
    ifNoneMatch: parseNoneMatch(ifNoneMatch),
  }
}

/** Returns the search parameters of a query, without those that only format the response. */
export function parseCondition(query = ''): string | undefined {
  const parameters = query.split('&').filter((each) => !IGNORED_PARAMETER.test(each))
  return parameters.length === 0 ? undefined : parameters.join('&')
}

export function parseIfMatch(etag: string): number {
  const version = /^(?:W\/)?"?(\d{1,9})"?$/.exec(etag.trim())?.[1]
  if (version === undefined) throw badRequest('If-Match must be an ETag such as W/"1"')
  return Number(version)
}

export const toOutcomeIssue = ({ severity, code, message, expression }: Issue): OutcomeIssue => ({
  severity,
  code,
  diagnostics: message,
  expression: [expression],
})

/**
 * Turns the validator's errors, if any, into a refusal: 400 if the structure is wrong, and 422 if
 * only a rule is broken.
 */
export function validationRefusal(all: readonly Issue[]): Refusal | undefined {
  const errors = all.filter(({ severity }) => severity === 'error')
  if (errors.length === 0) return undefined
  const issues = errors.map(toOutcomeIssue)
  const status = errors.some(({ code }) => code === 'structure') ? 400 : 422
  return new Refusal(status, 'GATEWAY_INVALID_RESOURCE', errors[0]!.message, { issues })
}
