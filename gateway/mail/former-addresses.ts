/**
 * Keeps the addresses that an account's holder has replaced or removed. A thief may have done that,
 * so they get the warnings of a recovery that she cannot veto, and no other message.
 */
import type { MailPreferences } from '../../client/portal/mail-terms.ts'
import type { GatewayContext } from '../core/context.ts'
import { BY_ACCOUNT } from '../core/lifetime.ts'
import type { Store } from '../core/store.ts'

/** Later addresses are not kept, so that a thief cannot push hers out with his own. */
export const FORMER_ADDRESSES_MAX = 64

export interface FormerAddress {
  readonly mailbox: MailPreferences & { readonly address: string }
  /** The account's key that chose it, in hex. */
  readonly key: string
}

/** Call the methods that write under the account's lock in `MailAddresses`. */
export class FormerAddresses {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Oldest first. */
  async list(account: string): Promise<FormerAddress[]> {
    return (await (await this.store()).get(account)) ?? []
  }

  async add(account: string, former: FormerAddress): Promise<void> {
    const all = await this.list(account)
    const isKnown = all.some(
      ({ mailbox, key }) => mailbox.address === former.mailbox.address && key === former.key,
    )
    if (isKnown || all.length >= FORMER_ADDRESSES_MAX) return
    await (await this.store()).put(account, [...all, former])
  }

  /** Forgets the addresses that none of these keys chose. */
  async keepOnly(account: string, keys: readonly string[]): Promise<void> {
    const store = await this.store()
    const kept = (await this.list(account)).filter(({ key }) => keys.includes(key))
    await (kept.length > 0 ? store.put(account, kept) : store.delete(account))
  }

  store(): Promise<Store<FormerAddress[]>> {
    return this.#context.store('mail-former-addresses', { patientsOf: BY_ACCOUNT })
  }
}
