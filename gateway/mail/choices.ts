/**
 * What a person can do with her address: confirm it, carry it to another account, keep it, remove
 * it, and ask for news at it.
 *
 * A choice is an account's address, or its removal, with the key that made it and the time. Between
 * hospitals, the later choice prevails.
 */
import type { MailPreferences, MailStatus, MailVoucher } from '../../client/portal/mail-terms.ts'
import { REQUEST_TOLERANCE_MS } from '../../primitives/request.ts'
import type { GatewayContext } from '../core/context.ts'
import { badRequest, forbidden, notFound } from '../core/refusal.ts'
import { Signatures } from '../core/signatures.ts'
import { MailAddresses, type StoredChoice } from './addresses.ts'
import { MailCodes, type Owner } from './codes.ts'
import { NewsFollower } from './news-follower.ts'
import { deliveryMode } from './outbox.ts'
import { MailQueue } from './queue.ts'

/** The method name under which a voucher is signed. No node or gateway has such a method. */
const VOUCHER_METHOD = 'confirmed mail address'

/** The time for a new choice, which is always later than that of the one before. */
const nextChoiceMs = (before: { readonly chosenMs: number } | undefined): number =>
  Math.max(Date.now(), (before?.chosenMs ?? 0) + 1)

/** A choice in the future would prevail over all that the person makes until then. */
function refuseFuture(chosenMs: number): void {
  if (chosenMs > Date.now() + REQUEST_TOLERANCE_MS)
    throw badRequest('chosenMs must not be in the future')
}

/** Carries the choice about news over to a new address. A removal turns the news off. */
function withNewsChoice(before: StoredChoice | undefined, after: StoredChoice): StoredChoice {
  const news = before?.news
  if (news === undefined) return after
  if (after.mailbox !== null) return { ...after, news }
  return { ...after, news: { isOn: false, chosenMs: Math.max(after.chosenMs, news.chosenMs) } }
}

export class MailChoices {
  readonly #context: GatewayContext
  readonly #addresses: MailAddresses

  constructor(context: GatewayContext) {
    this.#context = context
    this.#addresses = context.service(MailAddresses)
  }

  /**
   * Describes the account's address. It needs a review if another key than the owner's chose it.
   */
  async status(owner: Owner): Promise<MailStatus> {
    const stored = await this.#addresses.get(owner.account)
    const pending = await this.#context.service(MailCodes).pending(owner)
    const address = stored?.mailbox?.address ?? null
    return {
      delivery: deliveryMode(this.#context),
      ...(stored && { choice: { address, chosenMs: stored.chosenMs } }),
      ...(stored?.news && { news: stored.news }),
      needsReview: stored !== undefined && stored.key !== owner.key,
      isRefused: address !== null && this.#context.service(MailQueue).isRefused(address),
      ...(pending && { pending: pending.mailbox.address }),
    }
  }

  /**
   * Notes the language and the portal that the person used last, which her messages then follow.
   */
  updatePreferences({ account, key }: Owner, { language, portal }: MailPreferences): Promise<void> {
    return this.#addresses.change(account, (before) => {
      if (!before?.mailbox || before.key !== key) return before
      if (before.mailbox.language === language && before.mailbox.portal === portal) return before
      return { ...before, mailbox: { ...before.mailbox, language, portal } }
    })
  }

  /** Stores the address to which this code was sent. */
  confirm(owner: Owner, code: string): Promise<void> {
    const { account, key } = owner
    return this.#context
      .service(MailCodes)
      .redeem(owner, code, (mailbox) =>
        this.#addresses.change(account, (before) =>
          withNewsChoice(before, { mailbox, key, chosenMs: nextChoiceMs(before) }),
        ),
      )
  }

  /** Confirms under the account's present key an address that an earlier key gave. */
  reconfirmAddress({ account, key }: Owner, address: string): Promise<void> {
    return this.#addresses.change(account, (before) => {
      if (before?.mailbox?.address !== address)
        throw notFound('the account does not have this address')
      return { ...before, key }
    })
  }

  /**
   * Removes the address. With `chosenMs`, it repeats a removal that was made at another hospital.
   */
  remove({ account, key }: Owner, chosenMs: number | undefined): Promise<void> {
    if (chosenMs !== undefined)
      return this.#storeIfLatest(account, { mailbox: null, key, chosenMs })
    return this.#addresses.change(account, (before) =>
      withNewsChoice(before, { mailbox: null, key, chosenMs: nextChoiceMs(before) }),
    )
  }

  /**
   * Turns the e-mail about news on or off. With `chosenMs`, it repeats a choice that was made at
   * another hospital, unless this account has a later one.
   */
  async setNews({ account }: Owner, isOn: boolean, chosenMs?: number): Promise<void> {
    if (chosenMs !== undefined) refuseFuture(chosenMs)
    if (isOn) await this.#context.service(NewsFollower).begin()
    await this.#addresses.change(account, (before) => {
      if (!before?.mailbox) throw notFound('the account has no confirmed address')
      const news = { isOn, chosenMs: chosenMs ?? nextChoiceMs(before.news) }
      return news.chosenMs > (before.news?.chosenMs ?? 0) ? { ...before, news } : before
    })
  }

  /**
   * Signs a voucher, with which another hospital accepts the address without a code. It names no
   * account, so it does not reveal which one is hers here.
   */
  async vouch({ account, key }: Owner): Promise<MailVoucher> {
    const stored = await this.#addresses.get(account)
    if (!stored?.mailbox || stored.key !== key) throw notFound('this key has confirmed no address')
    const claim = { address: stored.mailbox.address, chosenMs: stored.chosenMs }
    const headers = this.#context.institution.client.signedHeaders(VOUCHER_METHOD, claim)
    return { ...claim, signature: headers['stele-auth']! }
  }

  /** Stores an address for which a member has vouched. */
  async acceptVoucher(
    { account, key }: Owner,
    { address, chosenMs, signature }: MailVoucher,
    preferences: MailPreferences,
  ): Promise<void> {
    const signer = await this.#context
      .service(Signatures)
      .verify(signature, VOUCHER_METHOD, { address, chosenMs })
    if (signer.kind !== 'institution') throw forbidden('only a member can vouch for an address')
    await this.#storeIfLatest(account, { mailbox: { address, ...preferences }, key, chosenMs })
  }

  /** Stores a choice from another account, unless this account has a later one. */
  async #storeIfLatest(account: string, choice: StoredChoice): Promise<void> {
    refuseFuture(choice.chosenMs)
    await this.#addresses.change(account, (before) => {
      if (before === undefined || before.chosenMs < choice.chosenMs)
        return withNewsChoice(before, choice)
      // The same choice is stored again, so that it is under the present key.
      const isSame =
        before.chosenMs === choice.chosenMs && before.mailbox?.address === choice.mailbox?.address
      return isSame ? withNewsChoice(before, choice) : before
    })
  }
}
