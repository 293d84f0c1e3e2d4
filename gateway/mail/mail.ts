/**
 * Tells a patient and her family of an event (ADR 0161). Only an account's own hospital has its
 * address, so the event is passed on to the gateways of relatives who are enrolled elsewhere.
 *
 * A letter is one queued e-mail to one address. The reporter is the member whose gateway learnt of
 * the event, and only that one passes it on.
 */
import { callPortalSigned } from '../../client/gateway/call.ts'
import { remoteState } from '../../datasets/remote-state.ts'
import { timeoutSignal } from '../../primitives/async/timeout-signal.ts'
import { errorCode } from '../../primitives/error.ts'
import { portalOf } from '../core/addresses.ts'
import type { GatewayContext } from '../core/context.ts'
import { Successors } from '../core/successors.ts'
import { AccessTokens } from './access-tokens.ts'
import { MailAddresses, type Mailbox } from './addresses.ts'
import { listRecipients, type MailEvent, type Recipient } from './events.ts'
import type { Failure } from './failure.ts'
import { deliveryMode, outboxStore } from './outbox.ts'
import { MailQueue, type Item, type Letter } from './queue.ts'
import { ServerPause } from './server-pause.ts'
import { sendBySmtp } from './smtp.ts'
import { composeMessage, TO_FORMER_ADDRESSES } from './words.ts'

const HOUR_MS = 3_600_000
/**
 * The limit for one account, kind and subject. Further events share one message at the hour's end.
 */
const LETTERS_PER_HOUR = 20
const MEMBER_WAIT_MS = 20_000

const eventName = ({ subject, kind, id, representative = '' }: MailEvent): string =>
  `${subject} ${kind} ${id} ${representative}`

export class Mail {
  readonly #context: GatewayContext
  readonly #queue: MailQueue
  readonly #tokens = new AccessTokens()
  #currentHour = { endMs: 0, letters: new Map<string, number>() }

  constructor(context: GatewayContext) {
    this.#context = context
    this.#queue = context.service(MailQueue)
  }

  /** Queues an event that is not on the ledger. It needs only the gateway's own storage. */
  queueEvent(event: MailEvent): Promise<void> {
    const work = { to: 'node', event } as const
    return this.#queue.add(`event ${eventName(event)}`, { work, accounts: [event.subject] })
  }

  /** Looks the recipients up on the ledger, and queues their messages. `reporter` is a member. */
  async distribute(
    event: MailEvent,
    reporter: number,
    { skipsPatient = false } = {},
  ): Promise<void> {
    const { institution, signal } = this.#context
    const state = remoteState(institution.client, 'linearizable', { signal })
    const recipients = await state.read((reader) =>
      listRecipients(reader, event, { reporter, nowMs: state.notBefore(Date.now()) }),
    )
    for (const recipient of recipients) {
      const { account, member } = recipient
      if (skipsPatient && account === event.subject) continue
      if (member === institution.member) await this.queueLetter(event, recipient)
      else if (reporter === institution.member) {
        // A gateway of an earlier release would refuse the time, which the portal shows anyway.
        const { outageAtMs: _, ...passed } = event
        const item = {
          work: { to: 'member', member, event: passed },
          accounts: [event.subject],
        } as const
        await this.#queue.add(`member ${member} ${eventName(event)}`, item)
      }
    }
  }

  /** Queues the e-mail for one recipient, if that account has an address. */
  async queueLetter(event: MailEvent, { account, kind }: Recipient): Promise<void> {
    if (deliveryMode(this.#context) === 'none') return
    const { outageAtMs } = event
    const letter = { account, kind, ...(outageAtMs !== undefined && { outageAtMs }) }
    for (const mailbox of await this.#findMailboxes({ account, kind }))
      await this.#queueWithinLimit(event, { ...mailbox, ...letter })
  }

  async #findMailboxes({ account, kind }: Omit<Recipient, 'member'>): Promise<Mailbox[]> {
    const addresses = this.#context.service(MailAddresses)
    try {
      if (TO_FORMER_ADDRESSES.includes(kind)) return await addresses.listEverHad(account)
      const mailbox = (await addresses.get(account))?.mailbox
      return mailbox ? [mailbox] : []
    } catch (error) {
      // One damaged file must not stop the messages of everybody else.
      if (errorCode(error) !== 'KEY_STORE_DAMAGED') throw error
      this.#context.logger.error({}, 'a stored e-mail address is damaged')
      return []
    }
  }

  async #queueWithinLimit(event: MailEvent, letter: Letter): Promise<void> {
    const { account, kind } = letter
    const item = { work: { to: 'server', letter }, accounts: [account, event.subject] } as const
    const name = `${kind} ${letter.address} ${event.id}`
    if (this.#queue.has(name)) return
    const count = this.#countLetter(`${account} ${kind} ${event.subject}`)
    if (count <= LETTERS_PER_HOUR) return this.#queue.add(name, item)
    // Over the limit, the letter waits for the hour's end. Its name leaves out the event's id, so
    // the queue keeps one for all further events.
    const fromMs = this.#currentHour.endMs
    await this.#queue.add(`${kind} ${letter.address} ${event.subject} ${fromMs}`, {
      ...item,
      fromMs,
    })
  }

  /** Does one item of the queue. Returns the failure if an e-mail could not be sent. */
  async perform(item: Item, key: string): Promise<Failure | undefined> {
    const { work } = item
    this.#context.term?.require()
    if (work.to === 'server') return this.send(work.letter, item, key)
    if (work.to === 'member') await this.#forwardToMember(work.event, work.member)
    else await this.distribute(work.event, this.#context.institution.member)
    return undefined
  }

  /** Counts one more letter under this name, and returns the present hour's total. */
  #countLetter(name: string): number {
    if (Date.now() >= this.#currentHour.endMs)
      this.#currentHour = { endMs: Date.now() + HOUR_MS, letters: new Map() }
    const count = (this.#currentHour.letters.get(name) ?? 0) + 1
    this.#currentHour.letters.set(name, count)
    return count
  }

  /** Sends a letter by SMTP, or puts it into the outbox if no server is configured. */
  async send(
    letter: Letter,
    { accounts, fromMs }: Pick<Item, 'accounts' | 'fromMs'>,
    id: string,
  ): Promise<Failure | undefined> {
    const context = this.#context
    const { mail, file, portal } = context.config
    if (portal === undefined || deliveryMode(context) === 'none')
      return { of: 'destination', reason: 'not configured' }
    const { address: to, language } = letter
    const portalMember = context.service(Successors).custodianOf(letter.portal)
    const url = portalOf(context, portalMember).portal ?? portal.url
    const message = { to, language, timeMs: fromMs, ...composeMessage(letter, language, url) }
    if (mail !== undefined) {
      const parts = { tokens: this.#tokens, signal: context.signal }
      const settings = { ...mail, file, portalUrl: portal.url }
      const send = () => sendBySmtp(settings, { ...message, id }, parts)
      return context.service(ServerPause).track(send, { isNews: letter.kind === 'news' })
    }
    const store = await outboxStore(context)
    await store.put(id, { message, accounts })
    return undefined
  }

  /**
   * Forwards an event to another member's gateway. A member without a portal, or with one of an
   * earlier release, has no addresses.
   */
  async #forwardToMember(event: MailEvent, member: number): Promise<void> {
    const { institution, signal: stopping } = this.#context
    const at = portalOf(this.#context, member)
    if (at.portal === undefined) return
    const signal = AbortSignal.any([stopping, timeoutSignal(MEMBER_WAIT_MS)])
    try {
      await callPortalSigned(institution.client, at, 'mail_tell', event, { signal })
    } catch (error) {
      if (errorCode(error) !== 'GATEWAY_NOT_FOUND') throw error
    }
  }
}
