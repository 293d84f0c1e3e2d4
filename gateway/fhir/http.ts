/** What all FHIR routes share: the caller of a request, responses and OperationOutcomes. */
import { STATUS_CODES } from 'node:http'
import type { FastifyReply, FastifyRequest, FastifyServerOptions } from 'fastify'
import { callerOf, type Caller, type Grant } from '../auth/caller.ts'
import { Tokens } from '../auth/tokens.ts'
import { Availability } from '../core/availability.ts'
import type { GatewayContext } from '../core/context.ts'
import type { EarlyLogs } from '../core/early-logs.ts'
import { hasLongBody } from '../core/long-body.ts'
import { forbidden, Refusal } from '../core/refusal.ts'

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
  414: 'too-long',
  415: 'not-supported',
  422: 'processing',
  429: 'throttled',
  431: 'too-long',
  500: 'exception',
  503: 'transient',
}

export const baseUrlOf = ({ config }: GatewayContext): string => `${config.fhir!.url}/fhir`

/**
 * How long a caller's authentication is reused within a request. A body can take minutes to arrive,
 * and its sender may be suspended meanwhile.
 */
const ADMISSION_AGE_MS_MAX = 250

const RETRY_AFTER_SECONDS = 2

const grants = new WeakMap<FastifyRequest, Grant>()
const admissions = new WeakMap<
  FastifyRequest,
  { caller: Caller; atMs: number; context: GatewayContext }
>()

/** Verifies the request's token, and returns what it grants. The ledger has yet to confirm that. */
export async function grantOf(context: GatewayContext, request: FastifyRequest): Promise<Grant> {
  if (!grants.has(request))
    grants.set(request, await context.service(Tokens).verify(request.headers.authorization))
  return grants.get(request)!
}

/**
 * Returns the request's caller, once the ledger has admitted it. Call it in a route's
 * `onRequest` too, so that no body is read for a stranger.
 */
export async function authenticate(
  context: GatewayContext,
  request: FastifyRequest,
  logs?: EarlyLogs,
): Promise<Caller> {
  const { 'x-purpose-of-use': purpose } = request.headers
  const earlier = admissions.get(request)
  // A caller's client belongs to its context, which changes as an outage begins or ends.
  if (earlier?.context === context && performance.now() - earlier.atMs < ADMISSION_AGE_MS_MAX)
    return earlier.caller
  const grant = await grantOf(context, request)
  const admit = (): Promise<Caller> => callerOf(context, grant, purpose?.toString())
  const admitted = await (context.outage
    ? admit()
    : context.service(Availability).during('reads', admit))
  const atMs = performance.now()
  const minHeight = admitted.admittedAt
  // A search inside a write must also see what was stored while it waited for its lock.
  const requestUse = request.method === 'GET' ? 'read' : 'write'
  const isRecent = (): boolean => performance.now() - atMs < ADMISSION_AGE_MS_MAX
  const caller: Caller = {
    ...admitted,
    logs,
    // Says how current a node's state must be. The block of a recent authentication is enough for
    // what the request came to do. Otherwise `{}` names no block, and so allows no such shortcut.
    freshness: (use) => {
      if (use !== requestUse || minHeight === undefined) return {}
      return isRecent() ? { minHeight } : {}
    },
  }
  admissions.set(request, { caller, atMs, context })
  return caller
}

/**
 * Keeps applications away from an operation. An application may share its user's profile, and so
 * could reach her exports.
 */
export function refuseApplications({ grant }: Caller): void {
  if (grant.connection !== undefined)
    throw forbidden('an application can only read, search and write single records')
}

/** Sends a FHIR response. `resource` is JSON text, or a value to serialise. */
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

/** Makes an OperationOutcome that only informs. */
export const informed = (diagnostics: string): object =>
  outcomeOf([{ severity: 'information', code: 'informational', diagnostics }])

/** Makes the OperationOutcome of a refusal, which may list several issues in `details.issues`. */
export function outcomeOfRefusal({ status, code, message, details }: Refusal): object {
  const soleIssue = {
    severity: 'error',
    code: ISSUE_TYPES[status] ?? 'invalid',
    diagnostics: message,
  }
  const issues = (details['issues'] ?? [soleIssue]) as readonly OutcomeIssue[]
  const coding = [{ system: 'urn:stele:error', code }]
  return outcomeOf(issues.map((issue) => ({ ...issue, details: { coding } })))
}

/** Sends a refusal as an OperationOutcome, with the headers that its status needs. */
export function sendRefusal(reply: FastifyReply, refusal: Refusal): FastifyReply {
  if (refusal.status === 401) reply.header('www-authenticate', 'Bearer error="invalid_token"')
  if (refusal.retryable) reply.header('retry-after', refusal.retryAfter(RETRY_AFTER_SECONDS))
  return sendFhir(reply, refusal.status, outcomeOfRefusal(refusal))
}

/** Every path under `/fhir`, except `_export` and `$ingest`. */
const JSON_ONLY_PATH = /^\/fhir\b(?!\/(?:_export|\$ingest))/
/** `;q=0` at the end of a media range, by which a client rules that type out. */
const ZERO_QUALITY = /;\s*q=0(?:\.0*)?\s*$/

/** Refuses a request that takes no JSON, before it has any effect. Files have types of their own. */
export async function requireJson({ url, headers, query }: FastifyRequest): Promise<void> {
  if (!JSON_ONLY_PATH.test(url)) return
  const { _format: wanted = headers.accept ?? '' } = (query ?? {}) as { _format?: string }
  const ranges = String(wanted).toLowerCase().split(',')
  const isFile = url.startsWith('/fhir/Binary') && wanted === headers.accept
  const unservedFormat = isFile ? /fhir\+xml|xml\+fhir/ : /xml|turtle|ttl/
  if (ranges.every((range) => unservedFormat.test(range) || ZERO_QUALITY.test(range)))
    throw new Refusal(
      406,
      'GATEWAY_BAD_REQUEST',
      'this server answers only in application/fhir+json',
    )
}

const unreadable = (status = 400): Refusal =>
  new Refusal(status, 'GATEWAY_BAD_REQUEST', `the request is malformed (${STATUS_CODES[status]})`)

/** Handles the errors that come before any route, which Fastify would answer in its own format. */
export const EARLY_ERRORS: Pick<FastifyServerOptions, 'frameworkErrors' | 'clientErrorHandler'> = {
  frameworkErrors: ({ statusCode }, _request, reply) =>
    void sendRefusal(reply as FastifyReply, unreadable(statusCode)),
  clientErrorHandler({ code }, socket) {
    if (code === 'ERR_HTTP_REQUEST_TIMEOUT' && hasLongBody(socket)) return
    const status = { HPE_HEADER_OVERFLOW: 431, ERR_HTTP_REQUEST_TIMEOUT: 408 }[code] ?? 400
    const body = JSON.stringify(outcomeOfRefusal(unreadable(status)))
    const head = `Content-Type: application/fhir+json\r\nContent-Length: ${body.length}`
    const line = `HTTP/1.1 ${status} ${STATUS_CODES[status]}\r\nConnection: close`
    if (socket.writable) socket.write(`${line}\r\n${head}\r\n\r\n${body}`)
    socket.destroy()
  },
}
