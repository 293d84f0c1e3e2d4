/** Checks a signed request to the portal's API against the account on the ledger. */
import { isInCareOf } from '../../client/charts/sources.ts'
import type { Client } from '../../client/create-client.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { Role } from '../../primitives/calls/attributes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { LIMITED_KINDS, type AccountKind, type LimitedKind } from '../../primitives/ids.ts'
import {
  decodeRequestAuth,
  REQUEST_TOLERANCE_MS,
  requestSigningBytes,
  type RequestAuth,
} from '../../primitives/request.ts'
import { ed25519KeyId, keyIdToPublicKey, verify } from '../../primitives/signature.ts'
import { provenStanding, type Standing } from '../../client/portal/standing.ts'
import { Availability } from './availability.ts'
import { currentStanding } from './confirmed-rows.ts'
import type { GatewayContext } from './context.ts'
import { NO_PATIENTS } from './lifetime.ts'
import { OutageReading } from './outage-reading.ts'
import { isSuspendedAtOwnNode } from './outage-rules.ts'
import { barred, forbidden, Refusal, unauthenticated } from './refusal.ts'
import type { Store } from './store.ts'

export interface Signer {
  readonly account: Uint8Array
  /** The key that signed the request. */
  readonly key: Uint8Array
  readonly kind: AccountKind
  readonly member: number
  /** The role that the account's own institution certifies now. */
  readonly role: Role | undefined
  /** Whether this gateway's institution enrolled it, or has inherited this patient. */
  readonly isOwn: boolean
}

export interface SignerOptions {
  /** Accounts of this limited kind may sign too. */
  readonly openTo?: LimitedKind
  /** Judges the signer by the node's last final block, for a method that helps during an outage. */
  readonly worksWithoutQuorum?: boolean
  /** While own charts can be read in an outage, the own node judges the signer. */
  readonly servesOutage?: boolean
}

const NONCES_MAX = 200_000

const suspendedSigner = (): Refusal => barred('suspended', 'the account is suspended')

const storedNonces = (context: GatewayContext): Promise<Store<number>> =>
  context.store('nonces', { ...NO_PATIENTS, expiresAt: (untilMs) => untilMs })

export class Signatures {
  readonly #context: GatewayContext
  /** Nonce → when it can be forgotten, oldest first. */
  readonly #usedNonces = new Map<string, number>()
  /** When this process started. Earlier signatures are refused, as only a database keeps nonces. */
  readonly #startedMs = Date.now() - performance.now()

  constructor(context: GatewayContext) {
    this.#context = context
    if (context.term !== undefined) context.keepSwept(storedNonces(context))
  }

  /**
   * Authenticates a request, and returns its signer. Throws `GATEWAY_UNAUTHENTICATED`, or
   * `GATEWAY_FORBIDDEN` for a suspended account.
   */
  async verify(
    header: string | undefined,
    method: string,
    params: unknown,
    options: SignerOptions = {},
  ): Promise<Signer> {
    const { member } = this.#context.institution
    const auth = this.#verifySignature(header, method, params)
    if (await this.#isOperatorBeforeFirstBlock(auth)) {
      await this.#spendNonce(toHex(auth.account) + toHex(auth.nonce))
      return {
        account: auth.account,
        key: auth.signer,
        kind: 'institution',
        member,
        role: undefined,
        isOwn: true,
      }
    }
    const { standing, client } = await this.#readStanding(auth.account, options)
    const hasKey = standing?.signKeys.some(({ key }) => toHex(key) === toHex(auth.signer))
    if (standing === undefined || hasKey !== true)
      throw unauthenticated('the key does not belong to an active account')
    if (standing.suspended) throw suspendedSigner()
    await this.#spendNonce(toHex(auth.account) + toHex(auth.nonce))
    const { kind, role } = standing
    const isLimited = LIMITED_KINDS.some((each) => each === kind)
    if (isLimited && kind !== options.openTo)
      throw forbidden('a coin account or an anonymous account cannot do that')
    return {
      account: auth.account,
      key: auth.signer,
      kind,
      member: standing.member,
      role,
      isOwn: await isInCareOf(client, standing, member),
    }
  }

  /** Reads the signer's standing. `client` is the one for further questions about her. */
  async #readStanding(
    account: Uint8Array,
    { worksWithoutQuorum, servesOutage }: SignerOptions,
  ): Promise<{ standing: Standing | undefined; client: Client }> {
    const read = async (context: GatewayContext) => {
      const { institution, outage } = context
      const { client } = institution
      if (outage && (await isSuspendedAtOwnNode(context, account))) throw suspendedSigner()
      const standing =
        outage || worksWithoutQuorum
          ? await provenStanding(client, account)
          : await currentStanding(context, account)
      return { standing, client }
    }
    if (worksWithoutQuorum) return read(this.#context)
    if (servesOutage) return this.#context.service(OutageReading).during(read)
    return this.#context.service(Availability).during('reads', () => read(this.#context))
  }

  /**
   * Whether the operator signs on a network without blocks. Such a network can prove no account
   * yet, and its first step is to invite an administrator.
   */
  async #isOperatorBeforeFirstBlock({ account, signer: key }: RequestAuth): Promise<boolean> {
    const { client } = this.#context.institution
    const { id, signer } = client.signer()
    const isOperator =
      toHex(account) === toHex(id) && toHex(key) === toHex(ed25519KeyId(signer.publicKey))
    return isOperator && (await client.call('chain_head', {})).asOf.height === 0
  }

  /** Decodes the header, and throws unless its signature is valid and recent. */
  #verifySignature(header: string | undefined, method: string, params: unknown): RequestAuth {
    if (header === undefined) throw unauthenticated('the request must be signed')
    try {
      const auth = decodeRequestAuth(header)
      const { id } = this.#context.institution.client.chain
      const key = keyIdToPublicKey(auth.signer)
      if (!key || !verify(key, requestSigningBytes(id, method, params, auth), auth.signature))
        throw unauthenticated('the signature is not valid')
      const timeMs = Number(auth.timeMs)
      if (Math.abs(Date.now() - timeMs) > REQUEST_TOLERANCE_MS || timeMs < this.#startedMs)
        throw unauthenticated("the request is too old; check the device's clock")
      return auth
    } catch (error) {
      if (error instanceof Refusal || !(error instanceof SteleError)) throw error
      throw unauthenticated(`the signature cannot be read (${errorCode(error)})`)
    }
  }

  /** Throws if the nonce was used before, and otherwise remembers it. */
  async #spendNonce(nonce: string): Promise<void> {
    const nowMs = Date.now()
    for (const [each, untilMs] of this.#usedNonces) {
      if (untilMs > nowMs) break
      this.#usedNonces.delete(each)
    }
    if (this.#usedNonces.has(nonce)) throw unauthenticated('the request has been sent before')
    if (this.#usedNonces.size >= NONCES_MAX)
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'too many signed requests')
    this.#usedNonces.set(nonce, nowMs + 2 * REQUEST_TOLERANCE_MS)
    // Only a gateway with a database has a `term`. It stores the nonce too, so that a request
    // cannot be replayed at the standby that takes over.
    if (this.#context.term === undefined) return
    const stored = await storedNonces(this.#context)
    if (await stored.get(nonce)) throw unauthenticated('the request has been sent before')
    await stored.put(nonce, nowMs + 3 * REQUEST_TOLERANCE_MS)
  }
}

/**
 * Whether the signer is staff here with one of the roles. The institution's own account, which the
 * command line uses, has them all.
 */
export function hasRole(
  { isOwn, kind, role }: Pick<Signer, 'isOwn' | 'kind' | 'role'>,
  roles: readonly Role[],
): boolean {
  if (!isOwn) return false
  if (kind === 'institution') return true
  const isStaff = kind !== 'patient' && kind !== 'device' && kind !== 'service'
  return isStaff && roles.some((each) => each === role)
}

export function requireRole(signer: Signer, roles: readonly Role[]): void {
  if (!hasRole(signer, roles))
    throw forbidden(`only this institution's ${roles.join(' or ')} may do that`)
}
