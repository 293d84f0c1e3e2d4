/** Errors whose message is meant for the caller, and what a caller is told of any other error. */
import { randomBytes } from 'node:crypto'
import { awaitsSuccession, isCustodianLeaving } from '../../custodian-api/succession.ts'
import { causeOf, failureOf } from '../../client/failed-call.ts'
import { isOutage } from '../../client/transports/outage.ts'
import { isDiskFull } from '../../host/disk-full.ts'
import { stackOf } from '../../host/source-stacks.ts'
import { awaitsRecovery } from '../../institution/core/retry.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { RECORD_LOST } from '../../primitives/custody/pack-fault.ts'
import type { Logger } from '../../primitives/ports.ts'
import { DAY_MS } from '../../primitives/time.ts'

export const NETWORK_DOWN =
  'the network is down: too few nodes are connected; follow the downtime procedure'

/** An error for the caller. Its message is never logged, so it may quote the caller's own input. */
export class Refusal extends SteleError {
  /** The HTTP status. */
  readonly status: number

  constructor(
    status: number,
    code: string,
    message: string,
    details: Readonly<Record<string, unknown>> = {},
  ) {
    super({ code, message, details, retryable: status === 429 || status === 503 })
    this.status = status
  }

  /** The value of the header `Retry-After`, in seconds, for a refusal that is retryable. */
  retryAfter(usualSeconds: number): string {
    const { retryAfterMs } = this.details
    return String(typeof retryAfterMs === 'number' ? Math.ceil(retryAfterMs / 1000) : usualSeconds)
  }
}

export const badRequest = (message: string): Refusal =>
  new Refusal(400, 'GATEWAY_BAD_REQUEST', message)
export const unauthenticated = (message: string): Refusal =>
  new Refusal(401, 'GATEWAY_UNAUTHENTICATED', message)
export const forbidden = (message: string): Refusal =>
  new Refusal(403, 'GATEWAY_FORBIDDEN', message)
/** An administrator has shut the caller out, whatever the request is. */
export const barred = (reason: 'suspended' | 'role' | 'licence', message: string): Refusal =>
  new Refusal(403, 'GATEWAY_FORBIDDEN', message, { barred: reason })
export const notFound = (message = 'not found'): Refusal =>
  new Refusal(404, 'GATEWAY_NOT_FOUND', message)
export const tooLarge = (message: string): Refusal => new Refusal(413, 'GATEWAY_TOO_LARGE', message)
/** Refuses a request because a budget is spent that renews at midnight UTC. */
export const spentForToday = (code: string, message: string, nowMs: number): Refusal =>
  new Refusal(429, code, message, { retryAfterMs: DAY_MS - (nowMs % DAY_MS) })
/**
 * Reports a lost record as 409. After 404 or 410, a client might delete what is now the only copy.
 */
export const recordLost = (): Refusal =>
  new Refusal(
    409,
    'GATEWAY_RECORD_LOST',
    'a record that this request needs is lost for good; its source must send it again',
  )

const KEY_REFUSED =
  "the ledger refuses the institution's signature; if the operator key was rotated, install the new operator.json at the custodian and every gateway"
/** What fails between the steps of a rotation of the operator key. */
const ROTATION_MESSAGES: ReadonlyMap<unknown, string> = new Map([
  ['RPC_UNAUTHENTICATED', KEY_REFUSED],
  ['SIGNER_NOT_ACTIVE', KEY_REFUSED],
  ['CUSTODIAN_NOT_OPERATOR', KEY_REFUSED],
  ['DIRECTORY_KEY_CHANGED', 'the operator key was rotated; run `stele staff publish`'],
])

/**
 * Turns any error into the refusal that the caller gets, and logs those that need an operator.
 * An internal error may name accounts and records, so the caller learns only its kind.
 */
export function refusalOf(error: unknown, logger: Logger): Refusal {
  if (error instanceof Refusal) return error
  return translateExpected(error) ?? logAndTranslate(error, logger)
}

/** Translates an error that needs no log line, and returns undefined for any other. */
function translateExpected(error: unknown): Refusal | undefined {
  const code = errorCode(error)
  if (code === RECORD_LOST) return recordLost()
  if (code === 'FEATURE_OFF') return new Refusal(409, code, (error as Error).message)
  if (code === 'TX_COST_TOO_HIGH')
    return new Refusal(422, code, 'the request costs more than the ledger allows for a whole block')
  if (code === 'ACCOUNT_THROTTLED') {
    const { retryAfterMs } = (error as SteleError).details
    const message = 'an earlier request of this account cost too much or aborted; try again later'
    return new Refusal(429, code, message, { retryAfterMs })
  }
  const { statusCode = 500 } = (error ?? {}) as { statusCode?: number }
  if (statusCode === 413) return tooLarge('the request body is too large')
  if (statusCode === 429) return new Refusal(429, 'GATEWAY_RATE_LIMITED', 'too many requests')
  if (statusCode === 415)
    return new Refusal(415, 'GATEWAY_BAD_REQUEST', 'this content type is not supported')
  if (statusCode >= 400 && statusCode < 500) return badRequest('the request is malformed')
  // A sender keeps its message after a 503, which it must do until somebody redirects it, so a
  // chart that is passing to another member gets that status.
  if (awaitsSuccession(error) || isCustodianLeaving(error))
    return new Refusal(503, 'GATEWAY_UNAVAILABLE', (error as Error).message)
  if (causeOf(error) === 'NOT_CUSTODIAN')
    return new Refusal(503, 'GATEWAY_UNAVAILABLE', 'this chart has passed to another member')
  if (awaitsRecovery(error)) {
    const message = "the institution's patients are being restored; try again later"
    return new Refusal(503, 'GATEWAY_UNAVAILABLE', message, { reason: 'CUSTODIAN_KEYS_MISSING' })
  }
  return undefined
}

/** Logs a failure under a trace id, which the refusal carries too. */
function logAndTranslate(error: unknown, logger: Logger): Refusal {
  const code = errorCode(error)
  const trace = randomBytes(8).toString('hex')
  const nestedCodes = error instanceof SteleError ? Object.values(error.details) : []
  // The code that shows a rotation may be the error's own, or one in its details.
  const cause = [code, ...nestedCodes].find((each) => ROTATION_MESSAGES.has(each))
  if (cause !== undefined) {
    logger.warn({ trace, code: cause }, 'a request found a key out of date')
    return new Refusal(503, 'GATEWAY_UNAVAILABLE', ROTATION_MESSAGES.get(cause)!, { trace })
  }
  if (isDiskFull(error)) {
    logger.error({ trace, code }, 'a request found a disk full')
    return new Refusal(503, 'GATEWAY_UNAVAILABLE', 'a disk is full; try again later', { trace })
  }
  if (error instanceof SteleError && error.retryable) {
    logger.warn(
      { trace, ...failureOf(error) },
      'a request found the network or the custodian unavailable',
    )
    const message = isOutage(error)
      ? NETWORK_DOWN
      : `the network or the custodian is not available (${code}); try again`
    return new Refusal(503, 'GATEWAY_UNAVAILABLE', message, { trace })
  }
  // The message of an unforeseen error, such as JSON's, can quote the data, so we log only the
  // frames of its stack.
  const stack = error instanceof Error ? stackOf(error)?.match(/^ +at .*$/gm) : undefined
  const name = error instanceof Error ? error.name : typeof error
  logger.error(
    { trace, ...(error instanceof SteleError ? { error } : { name, code, stack }) },
    'a request failed',
  )
  return new Refusal(500, 'GATEWAY_INTERNAL', `the gateway failed; the trace id is ${trace}`, {
    trace,
  })
}
