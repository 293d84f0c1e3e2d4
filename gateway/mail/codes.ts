/** Sends and checks the codes that confirm an address. Its limits are on disk, so a restart lifts none. */
import { randomInt, randomUUID } from 'node:crypto'
import { toHex, utf8Bytes } from '../../primitives/bytes.ts'
import { hmacSha256 } from '../../primitives/hmac.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { GatewayContext } from '../core/context.ts'
import { BY_ACCOUNT, unlessEmpty } from '../core/lifetime.ts'
import { Refusal } from '../core/refusal.ts'
import type { Store } from '../core/store.ts'
import type { Mailbox } from './addresses.ts'
import { MailQueue } from './queue.ts'

const CODE = { digits: 8, validMs: 3_600_000, triesMax: 5 } as const
/** The daily limits. The last keeps one account from using up a mailbox's codes for its owner. */
const CODES_PER_DAY = { account: 8, mailbox: 10, accountAndMailbox: 3 } as const

/** An account and the key that signed for it, in hex. */
export interface Owner {
  readonly account: string
  readonly key: string
}

interface PendingCode {
  readonly mailbox: Mailbox
  readonly key: string
  readonly code: string
  readonly triesLeft: number
  readonly untilMs: number
}

/** One code that was sent. It counts until `untilMs`. */
interface SentCode {
  readonly account: string
  readonly untilMs: number
}

export class MailCodes {
  readonly #context: GatewayContext

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /** Mails a new code, which replaces the account's earlier one. Throws `GATEWAY_RATE_LIMITED`. */
  async send({ account, key }: Owner, mailbox: Mailbox): Promise<void> {
    await this.#context.locks.run('counting mail codes', () =>
      this.#chargeDailyLimits(account, mailbox.address),
    )
    const code = String(randomInt(10 ** CODE.digits)).padStart(CODE.digits, '0')
    const untilMs = Date.now() + CODE.validMs
    const store = await this.store()
    await store.exclusive(account, () =>
      store.put(account, { mailbox, key, code, triesLeft: CODE.triesMax, untilMs }),
    )
    const work = { to: 'server', letter: { ...mailbox, account, kind: 'code', code } } as const
    await this.#context.service(MailQueue).add(randomUUID(), { work, accounts: [account], untilMs })
  }

  /** The code that this key has asked for, while it can be entered. */
  async pending({ account, key }: Owner): Promise<PendingCode | undefined> {
    const store = await this.store()
    const found = await store.get(account)
    const isOpen = found?.key === key && found.triesLeft > 0 && found.untilMs > Date.now()
    return isOpen ? found : undefined
  }

  /** If the code is right, runs `accept` and then ends the code. */
  async redeem(
    owner: Owner,
    code: string,
    accept: (mailbox: Mailbox) => Promise<void>,
  ): Promise<void> {
    const store = await this.store()
    await store.exclusive(owner.account, async () => {
      const pending = await this.pending(owner)
      if (pending === undefined)
        throw new Refusal(410, 'MAIL_CODE_ENDED', 'no code is waiting; ask for a new one')
      // The try is counted first, so that a full disk gives no free guesses.
      await store.put(owner.account, { ...pending, triesLeft: pending.triesLeft - 1 })
      if (code !== pending.code) throw new Refusal(400, 'MAIL_CODE_WRONG', 'the code is wrong')
      await accept(pending.mailbox)
      await store.delete(owner.account)
    })
  }

  store(): Promise<Store<PendingCode>> {
    return this.#context.store<PendingCode>('mail-codes', {
      patientsOf: BY_ACCOUNT,
      expiresAt: ({ untilMs }) => untilMs,
    })
  }

  /** Lists the codes of the last day under their account, and under a keyed hash of their mailbox. */
  counts(): Promise<Store<SentCode[]>> {
    return this.#context.store<SentCode[]>('mail-code-counts', {
      patientsOf: (all) => all.map(({ account }) => account),
      expiresAt: (all) => Math.min(...all.map(({ untilMs }) => untilMs)),
      without: (all, ended) =>
        unlessEmpty(
          all.filter((each) => !ended.hasPatient(each.account) && !ended.hasTime(each.untilMs)),
        ),
    })
  }

  /** Counts one more code for the account and the mailbox, or throws if a limit is reached. */
  async #chargeDailyLimits(account: string, address: string): Promise<void> {
    const counts = await this.counts()
    const sentInLastDay = async (key: string): Promise<SentCode[]> =>
      ((await counts.get(key)) ?? []).filter(({ untilMs }) => untilMs > Date.now())
    // Many providers ignore case, dots and a suffix after a plus, so such variants count as one
    // mailbox.
    const canonicalAddress = address.toLowerCase().replace(/\+.*@/, '@').replaceAll('.', '')
    const mailbox = toHex(
      hmacSha256(this.#context.secret('mailboxes'), utf8Bytes(canonicalAddress)),
    )
    const byAccount = await sentInLastDay(account)
    const toMailbox = await sentInLastDay(mailbox)
    const isOverLimit =
      byAccount.length >= CODES_PER_DAY.account ||
      toMailbox.length >= CODES_PER_DAY.mailbox ||
      toMailbox.filter((each) => each.account === account).length >= CODES_PER_DAY.accountAndMailbox
    if (isOverLimit)
      throw new Refusal(429, 'GATEWAY_RATE_LIMITED', 'too many codes were sent; try tomorrow')
    const sentCode = { account, untilMs: Date.now() + DAY_MS }
    await counts.put(account, [...byAccount, sentCode])
    await counts.put(mailbox, [...toMailbox, sentCode])
  }
}
