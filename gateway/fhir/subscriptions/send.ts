/** Sends one rest-hook notification (FHIR R4, Subscription, "REST Hook"). */
import { errorCode } from '../../../primitives/error.ts'
import { Refusal } from '../../core/refusal.ts'
import type { Served } from '../read/served.ts'
import { headersOf } from './endpoints.ts'
import type { Terms } from './subscription.ts'

const ANSWER_MS_MAX = 10_000

const failed = (cause: string): Refusal =>
  new Refusal(502, 'SUBSCRIPTION_DELIVERY_FAILED', `the endpoint ${cause}`)

/** Throws `SUBSCRIPTION_DELIVERY_FAILED` unless the status is 2xx. It never follows a redirect. */
export async function send(
  endpoint: URL,
  { payload, header }: Pick<Terms, 'payload' | 'header'>,
  { type, json }: Pick<Served, 'type' | 'json'>,
  stop: AbortSignal,
): Promise<void> {
  const url = new URL(endpoint)
  const headers = new Headers(headersOf(header))
  if (payload !== undefined) {
    url.pathname = `${url.pathname.replace(/\/$/, '')}/${type}/${json['id'] as string}`
    headers.set('content-type', payload)
  }
  const request = payload ? { method: 'PUT', body: JSON.stringify(json) } : { method: 'POST' }
  const overdue = AbortSignal.timeout(ANSWER_MS_MAX)
  const signal = AbortSignal.any([stop, overdue])
  const response = await fetch(url, { ...request, headers, signal, redirect: 'manual' }).catch(
    (error: unknown) => {
      if (overdue.aborted) throw failed(`did not answer within ${ANSWER_MS_MAX / 1000} s`)
      throw failed(`could not be reached (${errorCode((error as Error).cause) ?? 'no connection'})`)
    },
  )
  await response.body?.cancel()
  if (!response.ok) throw failed(`answered with the status ${response.status}`)
}
