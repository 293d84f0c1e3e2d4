/** The authorization requests that wait for a person's answer in the portal. */
import { randomBytes } from 'node:crypto'
import { LRUCache } from 'lru-cache'
import { ApplicationScopes, READ_ONLY_SCOPE } from '../auth/scopes.ts'
import { digestOf } from '../auth/tokens.ts'
import { Clients, type ClientConfig } from '../clients/clients.ts'
import type { GatewayContext } from '../core/context.ts'
import { notFound } from '../core/refusal.ts'
import { APPROVAL_S, Grants, nowS, type Payload } from './grants.ts'

export interface AuthorizationRequest {
  readonly client: ClientConfig
  /** The part of the request that the client's registration allows. */
  readonly scope: string
  readonly redirectUri: string
  /** The `launch` parameter as the application sent it. The caller must check it. */
  readonly launch?: string | undefined
}

export interface Approval {
  readonly connection: string
  readonly scope: string
}

interface PendingRequest {
  /** The provider's record of the request. */
  readonly payload: Payload & { readonly params?: Record<string, unknown> | undefined }
  /** Set once the person has answered: the digest of the secret that resumes the request. */
  proofDigest?: string
  approved?: Approval & { readonly rowId: string }
}

const PENDING_BYTES_MAX = 64 * 1024 * 1024

export const hasScope = (scope: string, name: string): boolean => scope.split(' ').includes(name)

const withoutSystem = (scope: string): string => scope.replaceAll(/(?<!\S)system\/\S*/g, '')

/**
 * The part of `scope` that a person may give to this client. Earlier releases accepted and ignored
 * a registration's scopes to write, so those count only with `mayWrite`.
 */
export function personalScope(client: ClientConfig, scope: string): string {
  const requestedScope = withoutSystem(scope)
  const usable = client.mayWrite
    ? requestedScope
    : new ApplicationScopes(READ_ONLY_SCOPE).narrow(requestedScope)
  return new ApplicationScopes(withoutSystem(client.scopes)).narrow(usable)
}

export class Authorizations {
  /**
   * The waiting requests stay in memory. Anyone can make one without signing in, so storing them
   * would let a stranger keep the disk busy.
   */
  readonly pending = new LRUCache<string, PendingRequest>({
    max: 20_000,
    ttl: APPROVAL_S * 1000,
    maxSize: PENDING_BYTES_MAX,
    sizeCalculation: ({ payload }) => JSON.stringify(payload).length,
  })
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Returns what a request asks for. Throws `GATEWAY_NOT_FOUND` unless it still waits for its
   * answer.
   */
  describe(uid: string): AuthorizationRequest {
    const { payload, proofDigest } = this.pending.get(uid) ?? {}
    const params = (payload?.params ?? {}) as Record<string, string | undefined>
    const client = this.#context.service(Clients).get(params['client_id'] ?? '')
    // An unknown request names no client, so `payload` is read only if there is one.
    const isAnswered = proofDigest !== undefined
    if (client === undefined || isAnswered || payload!.exp! <= nowS())
      throw notFound('this request has ended; start again in the application')
    const scope = personalScope(client, params['smart_scope']!)
    return { client, scope, redirectUri: params['redirect_uri']!, launch: params['launch'] }
  }

  /**
   * Records the answer, once, and returns where the browser goes next. Only the person who answered
   * learns that address, and it works only with the cookie of the browser that made the request.
   */
  async finish(uid: string, approval: Approval | undefined): Promise<string> {
    const { client, scope: requestedScope } = this.describe(uid)
    const pending = this.pending.get(uid)!
    const proof = randomBytes(32).toString('base64url')
    pending.proofDigest = digestOf(proof)
    if (approval !== undefined) {
      const scope = new ApplicationScopes(requestedScope).narrow(withoutSystem(approval.scope))
      const terms = { client: client.id, connection: approval.connection, scope }
      pending.approved = { ...terms, rowId: await this.#context.service(Grants).create(terms) }
    }
    return `${this.#context.config.fhir!.url}/auth/authorize/${uid}?proof=${proof}`
  }
}
