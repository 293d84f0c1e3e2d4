/** `room`: what it takes of a block, above 0. */
interface Item { readonly member: number; readonly account: string; readonly isUrgent: boolean; readonly room: number }

/** What waits of each account, in order of arrival. The account that was served longest ago comes first. */
class Lane<T extends Item> {
  readonly #accounts = new Map<string, Set<T>>()

  add(item: T): void {
    const items = this.#accounts.get(item.account)
    if (items === undefined) this.#accounts.set(item.account, new Set([item]))
    else items.add(item)
  }

  delete(item: T): boolean {
    const items = this.#accounts.get(item.account)
    if (items?.delete(item) !== true) return false
    if (items.size === 0) this.#accounts.delete(item.account)
    return true
  }

  /** Moves an account behind the others. */
  served(account: string): void {
    const items = this.#accounts.size > 1 ? this.#accounts.get(account) : undefined
    if (items === undefined) return
    this.#accounts.delete(account)
    this.#accounts.set(account, items)
  }

  /** The oldest item of each account, then the second of each, and so on. */
  *[Symbol.iterator](): Generator<T> {
    let round: Iterator<T>[] = []
    for (const items of this.#accounts.values()) {
      const rest = items.values()
      round.push(rest)
      yield rest.next().value!
    }
    while (round.length > 0) {
      const following: Iterator<T>[] = []
      for (const rest of round) {
        const next = rest.next()
        if (next.done === true) continue
        following.push(rest)
        yield next.value
      }
      round = following
    }
  }
}

/** What waits of one member, the turn in which something of it was last taken, and whether that was urgent. */
interface Queue<T extends Item> { readonly urgent: Lane<T>; readonly usual: Lane<T>; takenAt: number; wasUrgent: boolean }

const laneOf = <T extends Item>({ urgent, usual }: Queue<T>, { isUrgent }: T): Lane<T> => (isUrgent ? urgent : usual)

/** If urgent items ended the member's last turn, one other goes before them. Otherwise one account could keep out its member's other transactions, and so its own suspension. */
function* itemsOf<T extends Item>({ urgent, usual, wasUrgent }: Queue<T>): Generator<T> {
  const others = usual[Symbol.iterator]()
  const first = wasUrgent ? others.next() : undefined
  if (first?.done === false) yield first.value
  yield* urgent
  yield* others
}

/**
 * One queue for each member. They take turns: one item of each member, then always the next of the one whose items have taken the least room so far. Who was served longest ago comes first, so that where
 * fewer fit than there are members, everybody has its turn all the same. Within a member's queue, urgent items come first and accounts take turns.
 */
export class Turns<T extends Item> {
  readonly #queues = new Map<number, Queue<T>>()
  /** Member → its item that goes before all turns, oldest first. */
  readonly #preferred = new Map<number, T>()
  #size = 0
  #taken = 0

  get size(): number { return this.#size }

  /** Puts an item that is not here behind the others of its account. */
  add(item: T): void {
    let queue = this.#queues.get(item.member)
    if (queue === undefined) this.#queues.set(item.member, (queue = { urgent: new Lane(), usual: new Lane(), takenAt: 0, wasUrgent: false }))
    laneOf(queue, item).add(item)
    this.#size++
  }

  /** Removes an item without counting it as its member's turn. */
  delete(item: T): void {
    const queue = this.#queues.get(item.member)
    if (queue !== undefined && laneOf(queue, item).delete(item)) this.#size--
    // An item that went before the urgent ones has used that place, also if the block dropped it.
    if (queue?.wasUrgent === true && !item.isUrgent) {
      queue.wasUrgent = false
      queue.usual.served(item.account)
    }
    if (this.#preferred.get(item.member) === item) this.#preferred.delete(item.member)
  }

  /** Removes an item whose turn it was. */
  take(item: T): void {
    this.delete(item)
    const queue = this.#queues.get(item.member)
    if (queue === undefined) return
    queue.takenAt = ++this.#taken
    queue.wasUrgent = item.isUrgent
    laneOf(queue, item).served(item.account)
  }

  /** Lets an item that is here go first, so that one which needs most of a block gets it. A member has one such place, which an urgent item takes over. */
  prefer(item: T): void {
    const present = this.#preferred.get(item.member)
    if (present === undefined || (item.isUrgent && !present.isUrgent)) this.#preferred.set(item.member, item)
  }

  /** Everything, in the order in which it is to be taken. */
  *[Symbol.iterator](): Generator<T> {
    yield* this.#preferred.values()
    const turns = [...this.#queues.values()].sort((a, b) => a.takenAt - b.takenAt).map((queue) => ({ items: itemsOf(queue), room: 0 }))
    while (turns.length > 0) {
      const turn = turns.reduce((least, each) => each.room < least.room ? each : least)
      const next = turn.items.next()
      if (next.done === true) {
        turns.splice(turns.indexOf(turn), 1)
        continue
      }
      turn.room += next.value.room
      if (this.#preferred.get(next.value.member) !== next.value) yield next.value
    }
  }
}
