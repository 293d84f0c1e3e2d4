/**
 * Keeps each patient's queued messages in order. Messages that share a key, directly or through
 * others, form a lane. A lane hands out its messages oldest first, one batch at a time, and the
 * lanes are served round-robin.
 *
 * Unlike `HeldOrder`, a lane remembers the keys of the messages that have left it. So the messages
 * of two accounts keep their order after the merge that joined them has been applied.
 */
interface Lane<T> {
  readonly keys: string[]
  /** Oldest first. */
  items: T[]
  /** How many of its batches are handed out. Only lanes that were joined meanwhile have several. */
  taken: number
}

/** An item's `place` is its position in the order of arrival, across all lanes. */
export class Lanes<T extends { readonly place: number }> {
  readonly #byKey = new Map<string, Lane<T>>()
  readonly #byItem = new Map<T, Lane<T>>()
  /** The lanes that have items and no batch handed out, in the order of their turns. */
  readonly #readyLanes = new Set<Lane<T>>()
  readonly #emptyLanes = new Set<Lane<T>>()
  /** The items that `prioritize` was asked for. Their lanes go first until they are finished. */
  readonly #prioritizedItems = new Set<T>()

  has(key: string): boolean {
    return this.#byKey.has(key)
  }

  /**
   * Appends an item, and joins the lanes of all its keys. Items must be added in the order of their
   * places.
   */
  add(item: T, keys: readonly string[]): void {
    const [lane = { keys: [], items: [], taken: 0 }, ...others] = this.#lanesOf(keys)
    for (const other of others) this.#join(lane, other)
    for (const key of keys) this.#addKey(lane, key)
    lane.items.push(item)
    this.#byItem.set(item, lane)
    this.#updateReadyAndEmpty(lane)
  }

  /** Hands out the first `count(items)` items of the next lane. That lane waits until `finish`. */
  take(count: (items: readonly T[]) => number): T[] | undefined {
    const awaited = [...this.#prioritizedItems].map((item) => this.#byItem.get(item)!)
    const lane =
      awaited.find((each) => this.#readyLanes.has(each)) ?? this.#readyLanes.values().next().value
    if (lane === undefined) return undefined
    lane.taken++
    this.#updateReadyAndEmpty(lane)
    return lane.items.slice(0, count(lane.items))
  }

  /** Removes the first `doneCount` items of a batch. The others are handed out again. */
  finish(batch: readonly T[], doneCount: number): void {
    const lane = this.#byItem.get(batch[0]!)!
    for (const item of batch.slice(0, doneCount)) {
      this.#byItem.delete(item)
      this.#prioritizedItems.delete(item)
    }
    lane.items = lane.items.filter((item) => this.#byItem.has(item))
    lane.taken--
    this.#updateReadyAndEmpty(lane)
  }

  /** Returns the items under these keys, up to `lastPlace`. Their lanes go before all others. */
  prioritize(keys: readonly string[], lastPlace: number): T[] {
    return this.#lanesOf(keys).flatMap(({ items }) => {
      const earlier = items.filter(({ place }) => place <= lastPlace)
      if (earlier.length > 0) this.#prioritizedItems.add(earlier.at(-1)!)
      return earlier
    })
  }

  /** Forgets the empty lanes. Keys that were looked up before this call must not be added after it. */
  prune(): void {
    for (const { keys } of this.#emptyLanes) for (const key of keys) this.#byKey.delete(key)
    this.#emptyLanes.clear()
  }

  #lanesOf(keys: readonly string[]): Lane<T>[] {
    return [...new Set(keys.flatMap((key) => this.#byKey.get(key) ?? []))]
  }

  #addKey(lane: Lane<T>, key: string): void {
    if (this.#byKey.get(key) !== lane) lane.keys.push(key)
    this.#byKey.set(key, lane)
  }

  #join(lane: Lane<T>, other: Lane<T>): void {
    for (const key of other.keys) this.#addKey(lane, key)
    for (const item of other.items) this.#byItem.set(item, lane)
    lane.items = [...lane.items, ...other.items].sort((a, b) => a.place - b.place)
    lane.taken += other.taken
    this.#readyLanes.delete(other)
    this.#emptyLanes.delete(other)
  }

  /** Puts the lane into the set that fits its state. A lane that was ready keeps its turn. */
  #updateReadyAndEmpty(lane: Lane<T>): void {
    if (lane.items.length > 0 && lane.taken === 0) this.#readyLanes.add(lane)
    else this.#readyLanes.delete(lane)
    if (lane.items.length === 0) this.#emptyLanes.add(lane)
    else this.#emptyLanes.delete(lane)
  }
}
