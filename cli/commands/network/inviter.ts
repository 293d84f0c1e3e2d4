/** The inviter's side: admits guests, shows all of them one offer, and acts once all have confirmed. */
import type { Socket } from 'node:net'
import { isDeepStrictEqual } from 'node:util'
import { equalBytes } from '../../../primitives/bytes.ts'
import { decode, encode } from '../../../primitives/codec.ts'
import { chainIdOf, type GenesisMember } from '../../../primitives/genesis.ts'
import { sleep } from '../../../primitives/async/retry.ts'
import type { Signer } from '../../../primitives/signature.ts'
import { explain, say } from '../../support/output.ts'
import { answerer, type Message } from './channel.ts'
import { formatCode, hasExpired, newCode, type Code, type MeetingPoint } from './code.ts'
import { joinError } from './errors.ts'
import {
  isSameCard,
  numbersOf,
  replySchema,
  requestSchema,
  type Numbers,
  type Offer,
  type Reply,
} from './messages.ts'
import { FRESH, type Progress } from './progress.ts'
import { report, review, status, type ReviewOptions } from './review.ts'

export type InviterOptions = ReviewOptions & { readonly hours: number }

/** What differs between founding a network and inviting to a running one. */
export interface Plan {
  readonly place: MeetingPoint
  readonly terms: string
  readonly seats: number
  readonly signer: Signer
  connect(code: Code, serve: (socket: Socket) => void): Promise<{ close(): unknown }>
  nextNumbers(): Promise<Numbers>
  /** Throws if these guests cannot all be members. */
  offerFor(guests: readonly GenesisMember[]): Promise<Offer>
  /** Must be safe to repeat. */
  conclude(offer: Offer, guests: readonly GenesisMember[]): Promise<void>
}

export class Inviter {
  readonly #plan: Plan
  readonly #progress: Progress
  readonly #confirmed = new Set<number>()
  #isAgreed = false

  constructor(plan: Plan, progress: Progress) {
    this.#plan = plan
    this.#progress = progress
  }

  async run(options: InviterOptions): Promise<void> {
    const plan = this.#plan
    const progress = this.#progress
    const code = await this.#code(options.hours)
    // One request at a time, so that no two guests get one number.
    let last: Promise<unknown> = Promise.resolve()
    const answer = (message: Message): Promise<Uint8Array> => {
      const reply = async (): Promise<Uint8Array> =>
        encode(replySchema, await this.#answer(message))
      return (last = last.then(reply, reply))
    }
    const failed = (error: unknown): void => say(`warning: a request failed: ${explain(error)}`)
    const link = await plan.connect(code, answerer(code, plan.signer, answer, failed))
    try {
      report(options, 'code', {
        code: formatCode(code),
        expires: new Date(code.expires * 1000).toISOString(),
      })
      say('Keep this running. Whoever you invite runs: stele network join CODE --dir DIR')
      await this.#until(() => progress.now.offer !== null || hasExpired(code))
      const { offer, guests, confirmed } = progress.now
      if (offer === null)
        throw joinError('JOIN_CODE_EXPIRED', 'the code expired before everyone had joined')
      await review(offer, guests[0]!, { ...options, ...(confirmed !== null && { yes: true }) })
      await progress.save({ confirmed: chainIdOf(offer.genesis) })
      await this.#until(() => this.#missing().length === 0)
      await plan.conclude(offer, guests)
      this.#isAgreed = true
      await this.#until(() => this.#missing().length === 0)
    } finally {
      link.close()
    }
  }

  async #code(hours: number): Promise<Code> {
    const { place, signer, terms } = this.#plan
    const { code, offer, confirmed, guests, terms: earlier } = this.#progress.now
    const isLive = code !== null && (offer !== null || !hasExpired(code))
    if (isLive && earlier === terms) return code
    if (confirmed !== null || (isLive && guests.length > 0))
      throw joinError('JOIN_CONFLICT', 'another attempt was begun in this folder', {
        earlier: earlier || 'join',
      })
    const fresh = newCode(place, signer.publicKey, hours)
    await this.#progress.save({ ...FRESH, code: fresh, terms })
    return fresh
  }

  /** The guests that have not confirmed or, once all have, not finished. */
  #missing(): string[] {
    const { guests, done } = this.#progress.now
    const ready = [...done, ...(this.#isAgreed ? [] : this.#confirmed)]
    return guests.filter(({ member }) => !ready.includes(member)).map(({ name }) => name)
  }

  #waiting(): string {
    const { offer, guests } = this.#progress.now
    if (offer !== null)
      return `waiting for ${this.#missing().join(', ') || 'the inviter'} to ${this.#isAgreed ? 'finish' : 'confirm'}`
    const names = guests.map(({ name }) => name).join(', ') || 'nobody'
    return `waiting for ${this.#plan.seats - guests.length} more; joined so far: ${names}`
  }

  async #until(isReached: () => boolean): Promise<void> {
    for (; !isReached(); await sleep(200)) status(this.#waiting())
  }

  async #answer({ key, body }: Message): Promise<Reply> {
    const { card, confirmed, isDone } = decode(requestSchema, body)
    const { code, guests, offer, done } = this.#progress.now
    const refuse = (value: string): Reply => {
      say(`warning: refused ${card.name}: ${value}`)
      return { kind: 'refused', value }
    }
    if (!equalBytes(key, card.operatorKey)) return refuse('the request is signed with another key')
    const known = guests.find(({ operatorKey }) => equalBytes(operatorKey, key))
    if (known === undefined && offer !== null) return refuse('all places are taken')
    if (known === undefined && hasExpired(code!)) return refuse('the code has expired')
    const numbers = known === undefined ? await this.#plan.nextNumbers() : numbersOf(known)
    if (!isDeepStrictEqual(numbers, numbersOf(card))) return { kind: 'numbers', value: numbers }
    if (known === undefined) {
      const all = [...guests, card]
      const made = await this.#plan.offerFor(all).catch(explain)
      if (typeof made === 'string') return refuse(made)
      await this.#progress.save({
        guests: all,
        offer: all.length === this.#plan.seats ? made : null,
      })
    } else if (!isSameCard(known, card)) return refuse('its name, address or keys have changed')
    if (offer === null) return { kind: 'waiting', value: this.#waiting() }
    if (confirmed === null || !equalBytes(confirmed, chainIdOf(offer.genesis)))
      return { kind: 'offer', value: offer }
    this.#confirmed.add(card.member)
    if (isDone && !done.includes(card.member))
      await this.#progress.save({ done: [...done, card.member] })
    return this.#isAgreed
      ? { kind: 'agreed', value: offer }
      : { kind: 'waiting', value: this.#waiting() }
  }
}
