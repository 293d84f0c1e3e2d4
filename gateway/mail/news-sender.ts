/**
 * Sends the e-mail that says that something is new (ADR 0225). These must always hold:
 *
 * - An address gets at most one in 24 hours. The quiet day is therefore stored before the SMTP
 *   session, and cancelled only if the server certainly has not accepted the message.
 * - The ledger is asked just before each e-mail whether its reader may read any of the news.
 * - A warning never waits for news. News has its own session and its own pause, lets due warnings go
 *   first, and is paced so that it leaves them a part of the server's quota.
 */
import { randomBytes } from 'node:crypto'
import { toHex } from '../../primitives/bytes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { DAY_MS } from '../../primitives/time.ts'
import type { MailConfig } from '../config/mail.ts'
import type { GatewayContext } from '../core/context.ts'
import { MailAddresses, type Mailbox } from './addresses.ts'
import { backoffMs, type Failure } from './failure.ts'
import { Mail } from './mail.ts'
import { MailQueue } from './queue.ts'
import { ServerPause } from './server-pause.ts'
import { NewsBacklog, type WaitingChart } from './news-backlog.ts'
import { QuietDays, quietUntilMs } from './quiet-days.ts'

const MINUTE_MS = 60_000
/** Google lets a mailbox send 2,000 messages a day, and Microsoft 10,000. */
const NEWS_PER_DAY = { mailbox: 1_500, relay: 50_000 }
/** How much unused time the pacing makes up for. It bridges the pause between two passes. */
const BURST_MS = 5_000
/** The pause of all news after a failure that is not one address's fault. */
const NEWS_PAUSE = { firstMs: MINUTE_MS, factor: 2, maxMs: 60 * MINUTE_MS }
/** The wait of one entry after a temporary refusal or an error. */
const RETRY_MS = 10 * MINUTE_MS

/** Returns the least time between two e-mails. The outbox needs none. */
function spacingMs(mail: MailConfig | undefined): number {
  if (mail === undefined) return 0
  const usual = mail.user === undefined ? NEWS_PER_DAY.relay : NEWS_PER_DAY.mailbox
  return DAY_MS / (mail.newsPerDay ?? usual)
}

export interface NewsHooks {
  /** Returns the height up to which an account has seen a chart in the portal. */
  readonly findSeenHeight: (
    account: string,
    subject: string,
    purpose: Purpose,
  ) => Promise<number | undefined>
  /** Whether a key is one of the account's present ones on the ledger. Both are in hex. */
  readonly hasKey: (account: string, key: string) => Promise<boolean>
  readonly onAttempt: (outcome: 'sent' | 'failed') => void
}

export class NewsSender {
  readonly #context: GatewayContext
  readonly #hooks: NewsHooks
  #nextSendMs = 0
  #failuresInRow = 0

  constructor(context: GatewayContext, hooks: NewsHooks) {
    this.#context = context
    this.#hooks = hooks
  }

  /** Handles the due entries for as long as e-mail may be sent. Calls must not overlap. */
  async sendDue(): Promise<void> {
    if (!(await this.#maySend())) return
    const backlog = this.#context.service(NewsBacklog)
    for (const key of await backlog.listDue()) {
      try {
        await backlog.settle(key, (waiting) => this.#tell(waiting))
      } catch (error) {
        // An entry that always fails must not block the others.
        backlog.postpone(key, RETRY_MS)
        throw error
      }
      if (!(await this.#maySend())) return
    }
  }

  async #maySend(): Promise<boolean> {
    const context = this.#context
    if (context.signal.aborted || Date.now() < this.#nextSendMs) return false
    if (context.service(MailQueue).hasDueLetter()) return false
    return (await context.service(ServerPause).remainingMs()) === 0
  }

  /** Sends the entry's e-mail if one is owed. Returns the entry if it must wait on. */
  async #tell(waiting: WaitingChart): Promise<WaitingChart | undefined> {
    const { account, after } = waiting
    const days = this.#context.service(QuietDays)
    const choice = await this.#context.service(MailAddresses).findForNews(account)
    if (choice === undefined) return undefined
    const { mailbox, key } = choice
    const quiet = await days.find(mailbox.address)
    if (quiet !== undefined)
      return { ...waiting, after: Math.max(after, quiet.height ?? 0), dueMs: quietUntilMs(quiet) }
    const height = await this.#findNewsHeight(waiting)
    if (height === undefined) return undefined
    // An address that a replaced key has set may be a thief's, until she has reviewed it.
    if (!(await this.#hooks.hasKey(account, key))) return undefined

    const day = { account, sentMs: Date.now() }
    await days.set(mailbox.address, day)
    const failure = await this.#send(waiting, mailbox)
    if (failure === undefined) {
      await days.set(mailbox.address, { account, sentMs: Date.now(), height })
      return undefined
    }
    // A refusal for good is tried again only after a day too, as it uses up the server's quota.
    const isRefused = failure.isPermanent === true && failure.of !== 'destination'
    if (failure.mayBeSent || isRefused) return { ...waiting, dueMs: quietUntilMs(day) }
    await days.cancel(mailbox.address)
    return failure.of === 'destination' ? waiting : { ...waiting, dueMs: Date.now() + RETRY_MS }
  }

  /**
   * Asks the ledger whether the chart has news that she may read now and has not seen. If so, it
   * returns the height of that answer. It opens no record.
   */
  async #findNewsHeight({ account, subject, after }: WaitingChart): Promise<number | undefined> {
    const { institution, signal } = this.#context
    const purpose = account === subject ? 'PATRQT' : 'PWATRNY'
    const seen = (await this.#hooks.findSeenHeight(account, subject, purpose)) ?? 0
    const chart = { subject, after: Math.max(after, seen), purpose } as const
    const { height, items } = await institution.client.callSigned(
      'chart_news',
      { reader: account, charts: [chart], consistency: 'linearizable' },
      { signal },
    )
    return items[0]?.status === 'news' ? height : undefined
  }

  /** Makes one attempt, and sets the time for the next by its outcome. */
  async #send({ account, subject }: WaitingChart, mailbox: Mailbox): Promise<Failure | undefined> {
    const context = this.#context
    context.term?.require()
    const letter = { ...mailbox, account, kind: 'news' } as const
    const item = { accounts: [account, subject], fromMs: Date.now() }
    const failure = await context.service(Mail).send(letter, item, toHex(randomBytes(32)))
    this.#hooks.onAttempt(failure ? 'failed' : 'sent')

    const slotMs = Math.max(this.#nextSendMs, Date.now() - BURST_MS)
    this.#nextSendMs = slotMs + spacingMs(context.config.mail)
    if (failure === undefined) this.#failuresInRow = 0
    else if (failure.of !== 'address') this.#pause(failure)
    return failure
  }

  /** The server may be at its limit, so news leaves the next attempts to the warnings. */
  #pause({ reason }: Failure): void {
    this.#failuresInRow += 1
    const pauseEndMs = Date.now() + backoffMs(NEWS_PAUSE, this.#failuresInRow)
    this.#nextSendMs = Math.max(this.#nextSendMs, pauseEndMs)
    this.#context.logger.warn(
      { destination: 'server', reason },
      'an e-mail was not sent, and stays queued',
    )
  }
}
