/**
 * Remembers when each address last got an e-mail about news. It counts by address, because one
 * person can have several accounts at a hospital.
 */
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { GatewayContext } from '../core/context.ts'
import type { Store } from '../core/store.ts'

export interface QuietDay {
  /** The account for which the e-mail was sent. */
  readonly account: string
  readonly sentMs: number
  /** The e-mail covers all news up to this block. Absent unless the server has accepted it. */
  readonly height?: number
}

export const quietUntilMs = ({ sentMs }: QuietDay): number => sentMs + DAY_MS

export class QuietDays {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Returns the address's quiet day, unless that is over. */
  async find(address: string): Promise<QuietDay | undefined> {
    const day = await (await this.store()).get(this.#keyOf(address))
    return day !== undefined && Date.now() < quietUntilMs(day) ? day : undefined
  }

  async set(address: string, day: QuietDay): Promise<void> {
    await (await this.store()).put(this.#keyOf(address), day)
  }

  async cancel(address: string): Promise<void> {
    await (await this.store()).delete(this.#keyOf(address))
  }

  /** A keyed hash, in hex, so that the store holds no address. */
  #keyOf(address: string): string {
    const secret = this.#context.secret('mail news days')
    return toHex(hmacSha256(secret, utf8Bytes(address.toLowerCase())))
  }

  store(): Promise<Store<QuietDay>> {
    return this.#context.store<QuietDay>('mail-news-days', {
      patientsOf: ({ account }) => [account],
      expiresAt: quietUntilMs,
    })
  }
}
