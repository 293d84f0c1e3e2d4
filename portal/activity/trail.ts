/** Follows one account's audit trail: its newest entries as they come, and older ones on request. */
import { listAudit, listWholeVisits, toHex, watchAudit } from 'stele'
import type { Client, DescribedEntry, Visit } from 'stele'
import type { FamilyNames } from 'stele/portal'

type Listing = Awaited<ReturnType<typeof listAudit>>

export interface Decision extends DescribedEntry {
  readonly key: string
  /** The hospital that keeps the records. */
  readonly member: number
  /** Signs as the patient, or as her representative. */
  readonly client: Client
  /** A lookup for it failed, so it says less than it could. */
  readonly hasGaps: boolean
}

/** What the activity shows as one row. */
export type Entry = Visit<Decision>

interface TrailAccount {
  readonly client: Client
  readonly subject: Uint8Array
  readonly member: number
  readonly tagKey: Uint8Array | undefined
  readonly names: () => Promise<FamilyNames>
}

const PAGE = 20
/** An entry comes before its proof and its details, so it is read again after these pauses. */
const SETTLE_MS = [500, 1000, 2000, 4000, 8000]
/** One node can leave an entry out of a subscription, so all nodes are compared now and then. */
const COMPARE_MS = 60_000

export class Trail {
  readonly member: number
  readonly entries = new Map<string, Decision>()
  /** Older entries go on at this height. Undefined if there are none. */
  next: number | undefined
  isLoaded = false
  /** False once no screen follows it, until it is read again. */
  isCurrent = false
  isLive = true
  error: unknown
  /** The account whose own reads are hidden by default. */
  readonly viewer: Uint8Array
  readonly #subject: Uint8Array
  readonly #names: TrailAccount['names']
  readonly #client: Client
  readonly #tagKey: Uint8Array | undefined
  readonly #onChange: () => void
  #newestWarnings: Listing['warnings'] = []
  #olderWarnings: Listing['warnings'] = []
  /** The highest block of which a proven entry has been read. */
  #top = 0

  constructor(account: TrailAccount, onChange: () => void) {
    this.member = account.member
    this.viewer = account.client.signer().id
    this.#subject = account.subject
    this.#names = account.names
    this.#client = account.client
    this.#tagKey = account.tagKey
    this.#onChange = onChange
  }

  get warnings(): Listing['warnings'] {
    return [...this.#newestWarnings, ...this.#olderWarnings]
  }

  /** Keeps the newest entries current until `signal` aborts. Failures go to `error` and `isLive`. */
  async follow(signal: AbortSignal): Promise<void> {
    const announced = new Set<string>()
    let round = 0
    let isWatching = false
    let wake = (): void => {}
    const poke = (): void => {
      round = 0
      wake()
    }
    const lose = (): void => {
      isWatching = this.isLive = false
      this.#onChange()
    }
    const watch = async (): Promise<void> => {
      const onEvent = ({ decision }: { decision: { request: string } }): void => {
        announced.add(decision.request)
        poke()
      }
      const subscription = await watchAudit(
        this.#client,
        { onEvent, onError: lose },
        { signal, subject: this.#subject },
      )
      if (signal.aborted) return subscription.close()
      signal.addEventListener('abort', () => void subscription.close())
      isWatching = this.isLive = true
    }
    addEventListener('online', poke, { signal })
    signal.addEventListener('abort', poke)
    signal.addEventListener('abort', () => (this.isCurrent = false))
    while (!signal.aborted) {
      // Made first, so that an event during the reading starts another.
      const woken = new Promise<void>((resolve) => (wake = resolve))
      if (!isWatching) await watch().catch(() => signal.aborted || lose())
      await this.#reporting(() => this.#readNewest(signal), signal)
      const isSettled =
        [...announced].every((key) => this.entries.has(key)) &&
        ![...this.entries.values()].some((entry) => this.#isUnsettled(entry))
      const pauseMs = (isSettled ? undefined : SETTLE_MS[round++]) ?? COMPARE_MS
      const timer = setTimeout(wake, pauseMs)
      await woken
      clearTimeout(timer)
    }
  }

  /** Throws, and then `next` stays. */
  async readOlder(): Promise<void> {
    if (this.next === undefined) return
    const { next, warnings } = await this.#read({ atHeight: this.next }, listWholeVisits)
    this.next = next
    this.#olderWarnings = [...this.#olderWarnings, ...warnings]
    this.#onChange()
  }

  /** Reads every entry once, in large pages after the first. Throws. */
  async readAll(signal: AbortSignal): Promise<void> {
    do {
      const page = this.next === undefined ? {} : { atHeight: this.next, limit: 10 * PAGE }
      const { next, warnings } = await this.#read({ signal, ...page })
      this.next = next
      this.#olderWarnings = [...this.#olderWarnings, ...warnings]
      this.#onChange()
    } while (this.next !== undefined)
  }

  #isUnsettled({ bundle, detailsState, hasGaps, outage, timeMs = 0 }: Decision): boolean {
    const isYoung = this.#client.nowMs() - (outage?.reportedMs ?? timeMs) < COMPARE_MS
    return isYoung && (bundle === undefined || detailsState === 'absent' || hasGaps)
  }

  async #reporting(work: () => Promise<void>, signal: AbortSignal): Promise<void> {
    try {
      await work()
      this.error = undefined
    } catch (error) {
      if (!signal.aborted) this.error = error
    }
    this.#onChange()
  }

  /** Reads down to what is known already, so that a burst of entries leaves no hole. */
  async #readNewest(signal: AbortSignal): Promise<void> {
    const newest = await this.#read({ signal }, this.isLoaded ? listAudit : listWholeVisits)
    const warnings = [...newest.warnings]
    for (let { next } = newest; this.isLoaded && next !== undefined && next > this.#top;) {
      const part = await this.#read({ signal, atHeight: next })
      warnings.push(...part.warnings)
      next = part.next
    }
    this.#top = Math.max(this.#top, newest.entries.find(({ bundle }) => bundle)?.height ?? 0)
    this.#newestWarnings = warnings
    if (!this.isLoaded) this.next = newest.next
    this.isLoaded = true
    if (!signal.aborted) this.isCurrent = true
  }

  /** The names of her contacts and representatives. Undefined if her hospital did not answer. */
  async #nameHelpers(
    entries: readonly DescribedEntry[],
  ): Promise<FamilyNames['helpers'] | undefined> {
    const hasHelper = entries.some(
      ({ requester, decision }) =>
        requester?.kind === 'patient' && toHex(decision.requester) !== toHex(decision.subject),
    )
    if (!hasHelper) return {}
    return this.#names().then(
      ({ helpers }) => helpers,
      () => undefined,
    )
  }

  /** `listAudit` checks each proof, and compares the lists of all nodes. */
  async #read(
    options: { signal?: AbortSignal; atHeight?: number; limit?: number },
    list = listAudit,
  ): Promise<Listing> {
    const client = this.#client
    const member = this.member
    const listing = await list(client, { limit: PAGE, ...options, subject: this.#subject })
    const news = listing.entries.filter(({ decision, bundle, detailsState }) => {
      const known = this.entries.get(toHex(decision.request))
      if (known === undefined) return true
      if (known.bundle !== undefined && bundle === undefined) return false
      const hasDetailsNow = known.detailsState !== 'open' && detailsState !== known.detailsState
      return known.hasGaps || hasDetailsNow || (known.bundle === undefined && bundle !== undefined)
    })
    if (news.length === 0) return listing
    const lookups = { tagKey: this.#tagKey, ...(options.signal && { signal: options.signal }) }
    const { describeAudit } = await import('./describe.ts')
    const { entries, gaps } = await describeAudit(client, news, lookups)
    const helpers = await this.#nameHelpers(entries)
    const hasGaps = gaps.length > 0 || helpers === undefined
    for (const entry of entries) {
      const name = helpers?.[toHex(entry.decision.requester)]
      const requester =
        entry.requester?.kind === 'patient' && name ? { ...entry.requester, name } : entry.requester
      const key = toHex(entry.decision.request)
      this.entries.set(key, { ...entry, requester, key, member, client, hasGaps })
    }
    return listing
  }
}
