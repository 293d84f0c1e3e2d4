/** Sends one rest-hook notification (FHIR R4, Subscription, "REST Hook"). */
import { errorCode } from '../../../primitives/error.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Served } from '../read/served.ts'
import { headersOf } from './endpoints.ts'
import type { Terms } from './subscription.ts'

const ANSWER_MS_MAX = 10_000

const failed = (cause: string): Refusal =>
  new Refusal(502, 'SUBSCRIPTION_DELIVERY_FAILED', `the endpoint ${cause}`)

type Channel = Pick<Terms, 'payload' | 'header'>

/**
 * The statuses by which an endpoint says that it has no such copy, or takes no deletions. They are
 * not retried, since that would only hold up later changes.
 */
const DELETION_DECLINED = [400, 403, 404, 405, 409, 410, 415, 422, 501]

const isSuccess = (status: number): boolean => status >= 200 && status < 300

/** Sends a match. Throws `SUBSCRIPTION_DELIVERY_FAILED` unless the status is 2xx. */
export async function send(
  endpoint: URL,
  channel: Channel,
  { type, json }: Pick<Served, 'type' | 'json'>,
  stop: AbortSignal,
): Promise<void> {
  const change = {
    path: `${type}/${json['id'] as string}`,
    method: 'PUT',
    body: JSON.stringify(json),
  }
  const status = await notify(endpoint, channel, change, stop)
  if (!isSuccess(status)) throw failed(`answered with the status ${status}`)
}

/** Says that the record `path` is gone. Returns false if the endpoint declines that for good. */
export async function sendDeletion(
  endpoint: URL,
  channel: Channel,
  path: string,
  stop: AbortSignal,
): Promise<boolean> {
  const status = await notify(endpoint, channel, { path, method: 'DELETE' }, stop)
  if (isSuccess(status)) return true
  if (channel.payload !== undefined && DELETION_DECLINED.includes(status)) return false
  throw failed(`answered with the status ${status}`)
}

/**
 * Makes the request, and returns its status. It never follows a redirect. A channel with a payload
 * gets the change at `ENDPOINT/Type/id`. One without gets only an empty POST to the endpoint.
 */
async function notify(
  endpoint: URL,
  { payload, header }: Channel,
  { path, ...change }: { readonly path: string; readonly method: string; readonly body?: string },
  stop: AbortSignal,
): Promise<number> {
  const url = new URL(endpoint)
  const headers = new Headers(headersOf(header))
  if (payload !== undefined) {
    url.pathname = `${url.pathname.replace(/\/$/, '')}/${path}`
    if (change.body !== undefined) headers.set('content-type', payload)
  }
  const request = payload ? change : { method: 'POST' }
  const overdue = AbortSignal.timeout(ANSWER_MS_MAX)
  const signal = AbortSignal.any([stop, overdue])
  const response = await fetch(url, { ...request, headers, signal, redirect: 'manual' }).catch(
    (error: unknown) => {
      if (overdue.aborted) throw failed(`did not answer within ${ANSWER_MS_MAX / 1000} s`)
      throw failed(`could not be reached (${errorCode((error as Error).cause) ?? 'no connection'})`)
    },
  )
  await response.body?.cancel()
  return response.status
}
