import type { Clock, Timers } from '../primitives/ports.ts'
import type { Append, Index, Term } from './core/message.ts'
import { encodeMessage } from './message-wire.ts'
import type { Transport } from './ports.ts'
import { RestingNotices } from './resting-notices.ts'

/** With so many appends waiting for a line, one without entries would be stale before it left. */
const CONGESTED_APPENDS = 4

/**
 * Puts a leader's appends on the lines. The core takes silence for loss and asks again after every heartbeat; on a line that is only slow
 * the repetitions would queue up before the entries that the follower needs. So what waits for a line is bounded here by the core's window
 * and `CONGESTED_APPENDS`, however long a message takes.
 */
export class AppendSender {
  readonly #transport: Pick<Transport, 'send' | 'queuedAppends'>
  readonly #notices: RestingNotices
  /** By follower: where the entries begin that went to it last, until it answers an append. */
  readonly #unanswered = new Map<number, { readonly term: Term; readonly prevIndex: Index }>()

  constructor({ transport, timers, clock }: { readonly transport: Pick<Transport, 'send' | 'queuedAppends'>; readonly timers: Timers; readonly clock: Clock }) {
    this.#transport = transport
    this.#notices = new RestingNotices({ timers, clock, send: (notice) => this.#sendNotice(notice) })
  }

  /** False when the line did not take the entries. */
  send(append: Append): boolean {
    const { to, term, prevIndex } = append
    const unanswered = this.#unanswered.get(to)
    const repeats = unanswered?.term === term && unanswered.prevIndex === prevIndex
    if (repeats || append.entries.length === 0) {
      // A probe asks where the logs match, and does so without its entries too: if they were lost, the answer has them sent again.
      this.#notices.keep(repeats ? { ...append, entries: [] } : append)
      return true
    }
    this.#notices.carriedTo(to)
    const taken = this.#transmit(append)
    if (taken) this.#unanswered.set(to, { term, prevIndex })
    return taken
  }

  /** `node` answered an append, or its connection changed: what the core sends next is no mere repetition. */
  heardFrom(node: number): void {
    this.#unanswered.delete(node)
  }

  stop(): void {
    this.#notices.stop()
  }

  /** One that is left out says nothing that the next heartbeat does not. */
  #sendNotice(notice: Append): void {
    if (this.#transport.queuedAppends(notice.to) < CONGESTED_APPENDS) this.#transmit(notice)
  }

  /** Every append goes the same way: one without entries that overtook the blocks before it would be rejected, and all of them sent again. */
  #transmit(append: Append): boolean {
    return this.#transport.send(append.to, 'append', encodeMessage(append))
  }
}
