import { NOBODY } from './message.ts'
import type { Index, NodeId, Term } from './message.ts'

/**
 * Whom a node follows within the present term, and what it has promised there. Among sound nodes a term has one leader, and none of this ever matters. A member that lies claims the terms of others: its entries would
 * pass for the leader's, and a refusal of them would fall back on the leader (docs/reference/security.md#byzantine-members).
 */
export class Claims {
  #term: Term
  /** Whoever claimed the term first; NOBODY while nobody has. */
  #holder: NodeId = NOBODY
  /** The newest leader whose election was shown by votes. */
  #elected: { readonly term: Term; readonly leader: NodeId } = { term: 0, leader: NOBODY }
  /** Nothing up to `index` gives way any more: `to` may count on it. NOBODY: who it was is not known after a restart. */
  #promise: { readonly to: NodeId; readonly index: Index }
  /** Up to where the holder has shown its log in this term. */
  #shown: Index = 0
  /** Who sent the newest entries of the log; NOBODY when that was in another term, or before a restart. */
  #sender: NodeId = NOBODY
  /** Whose entry at `index` was refused; all are meant when the sender is not known. */
  #disowned: { readonly leader: NodeId; readonly index: Index } | undefined

  /** `stored`: last entry of the own log that is of this term, 0 for none. */
  constructor(term: Term, stored: Index) {
    this.#term = term
    this.#promise = { to: NOBODY, index: stored }
  }

  /** Upon whom a refusal of the newest entries falls: meanwhile another one may lead. */
  get sender(): NodeId { return this.#sender === NOBODY ? this.#holder : this.#sender }
  /** The holder commits no more than it has shown: what stands above may be another's. */
  get shown(): Index { return this.#shown }

  enter(term: Term): void {
    this.#term = term
    this.#hold(NOBODY)
    this.#sender = NOBODY
    this.#promise = { to: NOBODY, index: 0 }
    this.#disowned = undefined
  }

  /** A majority of votes was seen. With liars among the voters two leaders of one term can be shown; the first counts. */
  elected(term: Term, leader: NodeId): void {
    if (term > this.#elected.term) this.#elected = { term, leader }
  }

  /** Takes `from` for the leader, or says false: another one holds the term. It gives way to who was elected, and after it sent what was refused. */
  take(from: NodeId): boolean {
    if (this.#holder !== NOBODY && this.#holder !== from && !this.#isElected(from) && !this.disowns(this.#holder)) return false
    if (this.#holder !== from) this.#hold(from)
    return true
  }

  #hold(node: NodeId): void {
    this.#holder = node
    this.#shown = 0
  }

  /** Nothing was heard of the holder for an election timeout. Only who was elected keeps the term: votes do not reach everybody, and a liar would keep it for ever by one message. */
  silent(): void {
    if (this.#isElected(this.#holder)) return
    if (this.#promise.to === this.#holder) this.#promise = { to: NOBODY, index: 0 }
    this.#hold(NOBODY)
  }

  disown(leader: NodeId, index: Index): void {
    this.#disowned = { leader, index }
  }

  disowns(leader: NodeId): boolean {
    return this.#disowned !== undefined && (this.#disowned.leader === NOBODY || this.#disowned.leader === leader)
  }

  /** The log is taken up to `index` from `to`, the holder; `sent`: some of it was new. Where a refused entry stood is a sound one now: it was another's, or stood upon another's. */
  promise(to: NodeId, index: Index, sent: boolean): void {
    this.#shown = Math.max(this.#shown, index)
    if (sent) this.#sender = to
    if (index > this.#promise.index || (to !== this.#promise.to && this.#isElected(to))) this.#promise = { to, index }
    if (this.#disowned !== undefined && index >= this.#disowned.index) this.#disowned = undefined
  }

  /** Whether entries from `index` on may give way to those of `from`: who was elected need not mind what others left. */
  mayReplace(from: NodeId, index: Index): boolean {
    return index > this.#promise.index || (this.#promise.to !== from && this.#isElected(from))
  }

  truncated(from: Index): void {
    this.#shown = Math.min(this.#shown, from - 1)
    if (this.#promise.index >= from) this.#promise = { to: this.#promise.to, index: from - 1 }
    if (this.#disowned !== undefined && this.#disowned.index > from) this.#disowned = undefined
  }

  #isElected(node: NodeId): boolean {
    return this.#elected.term === this.#term && this.#elected.leader === node
  }
}
