/**
 * Authenticates the caller of a write, normally before the body is read. If the caller's last write
 * was admitted and this one is small, it is checked just after, so that one call to the node both
 * confirms the caller and reads the chart.
 */
import type { FastifyRequest } from 'fastify'
import { LRUCache } from 'lru-cache'
import type { Caller } from '../../../auth/caller.ts'
import { Scopes } from '../../../auth/scopes.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { EarlyLogs } from '../../../core/early-logs.ts'
import { authenticate, grantOf } from '../../http.ts'

const SMALL_BYTES = 64 * 1024
/**
 * Guesses from the URL and the body which chart will be needed. A wrong guess costs a second call.
 */
const PATIENT_REFERENCE = /Patient\/([\da-f]{64})\b/

type Hook = (request: FastifyRequest) => Promise<void>

export class WriteAdmission {
  readonly #context: GatewayContext
  /** The profiles whose last write was admitted. */
  readonly #admittedProfiles = new LRUCache<string, true>({ max: 10_000 })
  readonly #deferredRequests = new WeakSet<FastifyRequest>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Makes the Fastify hooks of a route. `check` and the route's handler run only for a confirmed
   * caller.
   */
  hooks(
    check: (request: FastifyRequest, caller: Caller) => Promise<void>,
  ): Record<'onRequest' | 'preHandler', Hook> {
    return {
      onRequest: async (request) => {
        if (await this.#mayDefer(request)) this.#deferredRequests.add(request)
        else await check(request, await this.#authenticateAndRemember(request))
      },
      preHandler: async (request) => {
        if (!this.#deferredRequests.has(request)) return
        const logs = new EarlyLogs(this.#context)
        const account = PATIENT_REFERENCE.exec(`${request.url} ${String(request.body)}`)?.[1]
        if (account !== undefined) logs.expect(account)
        await check(request, await this.#authenticateAndRemember(request, logs))
      },
    }
  }

  /**
   * Whether the check can wait for the body: for a small JSON create or update within the token's
   * scopes, from a caller that was admitted last time and is no SMART application (`connection`).
   */
  async #mayDefer(request: FastifyRequest): Promise<boolean> {
    const { profile, scope, connection } = await grantOf(this.#context, request)
    const { type } = request.params as { type?: string }
    const { method, headers, url } = request
    return (
      type !== undefined &&
      (method === 'POST' || method === 'PUT') &&
      !url.includes('$') &&
      /^application\/(?:fhir\+)?json(?:; ?charset=utf-8)?$/i.test(headers['content-type'] ?? '') &&
      Number(headers['content-length']) <= SMALL_BYTES &&
      connection === undefined &&
      this.#admittedProfiles.has(profile.id) &&
      new Scopes(scope).allows(type, method === 'POST' ? 'c' : 'u')
    )
  }

  async #authenticateAndRemember(request: FastifyRequest, logs?: EarlyLogs): Promise<Caller> {
    const { id } = (await grantOf(this.#context, request)).profile
    try {
      const caller = await authenticate(this.#context, request, logs)
      this.#admittedProfiles.set(id, true)
      return caller
    } catch (error) {
      this.#admittedProfiles.delete(id)
      throw error
    }
  }
}
