/** What all FHIR routes share: the caller of a request, responses and OperationOutcomes. */
import type { FastifyReply, FastifyRequest } from 'fastify'
import { callerOf, type Caller, type Grant } from '../auth/caller.ts'
import { Tokens } from '../auth/tokens.ts'
import type { GatewayContext } from '../core/context.ts'
import type { Refusal } from '../core/refusal.ts'

export interface OutcomeIssue {
  readonly severity: 'error' | 'warning' | 'information'
  /** A FHIR issue type. */
  readonly code: string
  readonly diagnostics: string
  readonly expression?: readonly string[]
}

const ISSUE_TYPES: Readonly<Record<number, string>> = {
  401: 'login',
  403: 'forbidden',
  404: 'not-found',
  405: 'not-supported',
  406: 'not-supported',
  409: 'conflict',
  410: 'deleted',
  412: 'conflict',
  413: 'too-long',
  415: 'not-supported',
  422: 'processing',
  429: 'throttled',
  500: 'exception',
  503: 'transient',
}

export const baseUrlOf = ({ config }: GatewayContext): string => `${config.fhir!.url}/fhir`

/** A body can take minutes to arrive, and its sender may be suspended meanwhile. */
const ADMISSION_AGE_MS_MAX = 250

const admissions = new WeakMap<FastifyRequest, { grant: Grant; caller: Caller; atMs: number }>()

/** Call it in a route's `onRequest` too, so that no body is read for a stranger. */
export async function authenticate(
  context: GatewayContext,
  request: FastifyRequest,
): Promise<Caller> {
  const { authorization, 'x-purpose-of-use': purpose } = request.headers
  const earlier = admissions.get(request)
  if (earlier && performance.now() - earlier.atMs < ADMISSION_AGE_MS_MAX) return earlier.caller
  const grant = earlier?.grant ?? (await context.service(Tokens).verify(authorization))
  const caller = await callerOf(context, grant, purpose?.toString())
  admissions.set(request, { grant, caller, atMs: performance.now() })
  return caller
}

/** `resource` is JSON text, or a value to serialise. */
export const sendFhir = (
  reply: FastifyReply,
  status: number,
  resource: string | Uint8Array | object,
): FastifyReply =>
  reply
    .code(status)
    .type('application/fhir+json; charset=utf-8')
    .send(
      typeof resource === 'string' || resource instanceof Uint8Array
        ? resource
        : JSON.stringify(resource),
    )

export const outcomeOf = (issue: readonly OutcomeIssue[]): object => ({
  resourceType: 'OperationOutcome',
  issue,
})

/** A refusal lists several issues in `details.issues`. */
export function outcomeOfRefusal({ status, code, message, details }: Refusal): object {
  const own = { severity: 'error', code: ISSUE_TYPES[status] ?? 'invalid', diagnostics: message }
  const issues = (details['issues'] ?? [own]) as readonly OutcomeIssue[]
  const coding = [{ system: 'urn:stele:error', code }]
  return outcomeOf(issues.map((issue) => ({ ...issue, details: { coding } })))
}

export function sendRefusal(reply: FastifyReply, refusal: Refusal): FastifyReply {
  if (refusal.status === 401) reply.header('www-authenticate', 'Bearer error="invalid_token"')
  if (refusal.retryable) reply.header('retry-after', refusal.retryAfter(2))
  return sendFhir(reply, refusal.status, outcomeOfRefusal(refusal))
}
