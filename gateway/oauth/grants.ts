/**
 * What is stored of each approval: one row, with the digests of its code and its newest tokens.
 * A token names its row and carries a MAC, so a replaced one is recognised without being kept.
 */
import { createHmac, randomBytes } from 'node:crypto'
import type { Grant } from '../auth/caller.ts'
import { digestOf } from '../auth/tokens.ts'
import type { GatewayContext } from '../core/context.ts'
import { NO_PATIENTS } from '../core/lifetime.ts'
import type { Store } from '../core/store.ts'
import { Position } from '../rollback/position.ts'

export interface LaunchContext {
  readonly sub: string
  readonly patient?: string | undefined
  /** A reference, such as `Patient/ID`. */
  readonly fhirUser: string
}

/** The connections that people have approved. */
export interface Approvals {
  /** The network's protocol is known to be too old for clinicians' applications. */
  readonly isForPatientsOnly: boolean
  /** Returns what a connection allows now, or undefined once it has ended. Throws in an outage. */
  grantOf(connection: string, scope: string): Promise<Grant | undefined>
  contextOf(connection: string): Promise<LaunchContext | undefined>
  end(connection: string): Promise<void>
}

/** The provider's record of a token, without the token. */
export interface Payload {
  readonly kind?: string | undefined
  readonly iat?: number | undefined
  readonly exp?: number | undefined
  readonly consumed?: unknown
  readonly extra?: Record<string, unknown> | undefined
}

export interface GrantRow {
  readonly client: string
  readonly connection: string
  readonly scope: string
  /** When its last token expires. */
  readonly untilS: number
  /** The last rollback before it was made. A later one ends it, as it may revive revoked tokens. */
  readonly wentBackMs?: number | undefined
  /** The digests and records of its tokens, newest first. */
  readonly tokens: readonly { readonly digest: string; readonly payload: Payload }[]
}

/** How long a person has for an approval, and her browser for the way back. */
export const APPROVAL_S = 900
const ACCESS_TOKENS_MAX = 8
const ROW_BYTES_MAX = 1024 * 1024
/** The length of a row's id and of a MAC: 128 bits in base64url. */
const PART_LENGTH = 22

export const nowS = (): number => Math.floor(Date.now() / 1000)
export const rowIdOf = (token: string): string => token.slice(0, PART_LENGTH)

/** The stored grants. A token starts with its row's id, so a method without `kind` takes either. */
export class Grants {
  readonly #store: () => Promise<Store<GrantRow>>
  readonly #position: Position
  readonly #secret: Uint8Array
  #approvals: Approvals | undefined

  constructor(context: GatewayContext) {
    this.#store = () =>
      context.store('oauth-grants', {
        bytesMax: ROW_BYTES_MAX,
        ...NO_PATIENTS,
        expiresAt: ({ untilS }) => untilS * 1000,
        remove: (id) => this.close(id),
      })
    this.#position = context.service(Position)
    this.#secret = context.secret('oauth tokens')
  }

  async create(terms: Omit<GrantRow, 'untilS' | 'tokens'>): Promise<string> {
    const id = randomBytes(16).toString('base64url')
    await this.#position.require()
    const { wentBackMs } = this.#position
    const row = { ...terms, wentBackMs, untilS: nowS() + APPROVAL_S, tokens: [] }
    const store = await this.#store()
    await store.put(id, row)
    return id
  }

  /** Makes a token: the row's id, a random part, and a MAC over both and the kind. */
  mint(kind: string, rowId: string): string {
    return this.#appendMac(kind, rowId + randomBytes(32).toString('base64url'))
  }

  /**
   * Looks a token up, even an expired one. A refresh token that was replaced comes as `consumed`.
   */
  async find(
    kind: string,
    token: string,
  ): Promise<{ row: GrantRow; payload: Payload } | undefined> {
    const digest = digestOf(token)
    if (digestOf(this.#appendMac(kind, token.slice(0, -PART_LENGTH))) !== digest) return undefined
    const store = await this.#store()
    const row = await store.get(rowIdOf(token))
    await this.#position.require()
    if (row === undefined || this.#hasEnded(row)) return undefined
    const tokensOfKind = row.tokens.filter(({ payload }) => payload.kind === kind)
    let payload = tokensOfKind.find((each) => each.digest === digest)?.payload
    // The MAC shows that we issued it, so a refresh token that the row lacks has been replaced.
    const [newest] = tokensOfKind
    if (payload === undefined && kind === 'RefreshToken' && newest !== undefined)
      payload = { ...newest.payload, consumed: true }
    if (payload === undefined) return undefined
    // The provider would refuse an expired code before it noticed the reuse, so a consumed one is
    // shown as valid for as long as its row.
    if (payload.consumed) payload = { ...payload, exp: row.untilS }
    return { row, payload }
  }

  /** Adds a token to its row. Earlier ones of its kind are dropped, except a few access tokens. */
  put(token: string, payload: Payload): Promise<void> {
    return this.#changeLiveRow(token, ({ tokens, untilS }) => {
      const earlierTokensMax = payload.kind === 'AccessToken' ? ACCESS_TOKENS_MAX - 1 : 0
      const dropped = tokens
        .filter((each) => each.payload.kind === payload.kind)
        .slice(earlierTokensMax)
      const remainingTokens = tokens.filter((each) => !dropped.includes(each))
      return {
        tokens: [{ digest: digestOf(token), payload }, ...remainingTokens],
        untilS: payload.kind === 'Grant' ? untilS : Math.max(untilS, payload.exp!),
      }
    })
  }

  remove(token: string): Promise<void> {
    return this.#changeLiveRow(token, ({ tokens }) => ({
      tokens: tokens.filter(({ digest }) => digest !== digestOf(token)),
    }))
  }

  /** Ends all tokens of the row. The row stays until `close` has ended its connection. */
  revoke(token: string): Promise<void> {
    return this.#changeLiveRow(token, () => ({ tokens: [], untilS: 0 }))
  }

  /** If the row's tokens have all ended, ends its connection and deletes it. */
  async close(token: string, approvals = this.#approvals): Promise<void> {
    const store = await this.#store()
    const id = rowIdOf(token)
    await store.exclusive(id, async () => {
      const row = await store.get(id)
      if (row === undefined || !this.#hasEnded(row)) return
      await approvals?.end(row.connection)
      await store.delete(id)
    })
  }

  /** Opens the store, and makes each row that expires end its connection in `approvals`. */
  closeExpiredIn(approvals: Approvals): Promise<unknown> {
    this.#approvals = approvals
    return this.#store()
  }

  #hasEnded({ untilS, wentBackMs }: GrantRow): boolean {
    return untilS <= nowS() || wentBackMs !== this.#position.wentBackMs
  }

  async #changeLiveRow(token: string, change: (row: GrantRow) => Partial<GrantRow>): Promise<void> {
    const store = await this.#store()
    const id = rowIdOf(token)
    await store.exclusive(id, async () => {
      const row = await store.get(id)
      if (row !== undefined && row.untilS > nowS()) await store.put(id, { ...row, ...change(row) })
    })
  }

  #appendMac(kind: string, body: string): string {
    const mac = createHmac('sha256', this.#secret).update(`${kind} ${body}`).digest('base64url')
    return body + mac.slice(0, PART_LENGTH)
  }
}
