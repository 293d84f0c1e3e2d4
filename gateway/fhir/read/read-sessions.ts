/**
 * The gateway's read cache (ADR 0060). A read session keeps in memory what permits have opened of
 * one chart, for one caller and purpose. The RPC calls it `visit`.
 *
 * These must always hold:
 *
 * - Callers share a read session only if their audit entries would say the same about who asks.
 * - A read session is not resumed after the first of its permits has ended, or after five minutes.
 * - It has applied the node's changes up to `seen`, without a gap. A change drops the record's body
 *   at once. A listing stays, and its user must refresh the records in `changedAfter`.
 * - The estimated size of all read sessions stays within `readCacheMiB`. Any may be evicted.
 *
 * Each request sends `position` to the node's `visit_check`, and passes the answer to `resume`.
 * That is the only way to get a read session, and the answer must be no older than the request.
 * After adding a body or a listing, call `weigh`.
 */
import { LRUCache } from 'lru-cache'
import type { RpcVisitState } from '../../../primitives/rpc-types.ts'
import { KeyedLock } from '../../../storage/keyed-lock.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { toHex } from '../../../primitives/bytes.ts'
import type { Listing, Row } from './listing.ts'

/** Estimates, in bytes. */
const WEIGHTS = { session: 4096, change: 200, body: 300 } as const
/** For a read session that never gets a permit, and for networks with longer permits. */
const AGE_MS_MAX = 300_000
const MEMOS_MAX = 4
const PROPOSALS_MAX = 32
const DESCRIBED_WEIGHT_MAX = 16 * 2 ** 20

/** A cached record. It is kept as bytes, because serving rewrites the parsed JSON in place. */
export interface Body {
  readonly row: Row
  readonly bytes: Uint8Array
}

const weightOf = ({ row, bytes }: Body): number => WEIGHTS.body + row.weight + bytes.length

/** At least the permitted records that fit a question, or the first of them by date. */
export interface Proposal {
  readonly listing: Listing
  /** How many permitted matches were counted instead of listed. */
  readonly unlisted?: number
  /** The caller may tell nothing of it until the ledger has permitted the opening of a page. */
  readonly awaitsPermit?: boolean
  /** If set, the listing may lack matches that come after this one. */
  readonly last?: readonly [timeMs: number, id: string] | undefined
}

/**
 * The cache of one chart for one caller. Each result is stored with `asOf`, the value of `seen`
 * before its decision was asked for. Later changes outdate it.
 */
export class ReadSession {
  readonly id: string
  /** Makes concurrent requests list the chart only once. */
  readonly lock = new KeyedLock()
  /** What the latest searches found out about each row, by a name that the search chooses. */
  readonly memos = new LRUCache<string, WeakMap<Row, unknown>>({ max: MEMOS_MAX })
  /** The number of the node's changes that have been applied. */
  seen: number
  untilMs = Date.now() + AGE_MS_MAX
  /** The listing of the whole chart, once a request has needed it. */
  listed: { readonly listing: Listing; readonly asOf: number } | undefined
  /** At least the records of the class `summary`, which holds the Patient. */
  summary: ReadSession['listed']
  /** The parts of the chart that may fit the latest questions. */
  readonly proposals = new LRUCache<string, Proposal & { readonly asOf: number }>({
    max: PROPOSALS_MAX,
  })
  /**
   * The descriptors that proposals needed, by record. Use one only if the node has just permitted its
   * version. Memos know a row by its identity, so a file that fits every question is opened once.
   */
  readonly described = new LRUCache<string, Row>({
    maxSize: DESCRIBED_WEIGHT_MAX,
    sizeCalculation: ({ weight }) => weight,
  })
  /** Whether the patient's trail shows this read session. */
  hasPermit = false
  /** For each changed record: the value of `seen` after its last change. */
  readonly #changedAt = new Map<string, number>()
  readonly #bodies = new Map<string, Body>()
  #bodyWeight = 0

  constructor(id: string, seen: number) {
    this.id = id
    this.seen = seen
  }

  get weight(): number {
    const overhead = WEIGHTS.session + WEIGHTS.change * this.#changedAt.size
    const lists = [this.listed, this.summary, ...this.proposals.values()]
    const listings = lists.reduce((sum, each) => sum + (each?.listing.weight ?? 0), 0)
    return overhead + this.#bodyWeight + listings + this.described.calculatedSize
  }

  /** Notes a permit. The read session ends with the earliest one. */
  addPermit(untilMs: number): void {
    this.hasPermit = true
    this.untilMs = Math.min(this.untilMs, untilMs)
  }

  /** Applies the node's changes, whose answers may come in any order. False if some were missed. */
  apply({ count, changed }: Pick<RpcVisitState, 'count' | 'changed'>): boolean {
    const countBeforeAnswer = count - changed.length
    if (countBeforeAnswer > this.seen) return false
    for (const id of changed.slice(this.seen - countBeforeAnswer)) {
      this.seen += 1
      this.#changedAt.set(id, this.seen)
      this.#drop(id)
    }
    return true
  }

  changedAfter(asOf: number): Set<string> {
    return new Set([...this.#changedAt].filter(([, at]) => at > asOf).map(([id]) => id))
  }

  body(id: string): Body | undefined {
    return this.#bodies.get(id)
  }

  /** Caches a body, unless its record has changed since `asOf`. */
  keep({ row, bytes }: Body, asOf: number): void {
    const changedAt = this.#changedAt.get(row.id)
    if (changedAt !== undefined && changedAt > asOf) return
    this.#drop(row.id)
    // A copy, because a view would keep the whole buffer that it was cut from.
    const body = { row, bytes: new Uint8Array(bytes) }
    this.#bodies.set(row.id, body)
    this.#bodyWeight += weightOf(body)
  }

  /** Drops bodies, oldest first. */
  shrinkTo(weight: number): void {
    for (const id of this.#bodies.keys()) {
      if (this.weight <= weight) return
      this.#drop(id)
    }
  }

  #drop(id: string): void {
    const body = this.#bodies.get(id)
    if (body === undefined) return
    this.#bodies.delete(id)
    this.#bodyWeight -= weightOf(body)
  }
}

/** Builds the cache key from all that a decision or its audit entry says about the caller. */
export const readSessionName = (
  { client, grant, purpose, details }: Caller,
  subject: string,
): string =>
  JSON.stringify([
    toHex(client.signer().id),
    grant.connection ?? grant.profile.id,
    details,
    purpose,
    subject,
  ])

export class ReadSessions {
  readonly #weightMax: number
  /** Boxed, because the cache takes a new size only with a new value. */
  readonly #sessions: LRUCache<string, { readonly session: ReadSession }>

  constructor({ config }: Pick<GatewayContext, 'config'>) {
    this.#weightMax = config.readCacheMiB * 2 ** 20
    this.#sessions = new LRUCache({
      maxSize: Math.max(1, this.#weightMax),
      sizeCalculation: ({ session }) => session.weight,
      ttl: AGE_MS_MAX,
      ttlAutopurge: true,
    })
  }

  /** Returns the read session's id and progress, as `visit_check` takes them. */
  position(name: string): { readonly visit: string; readonly seen: number } | undefined {
    const session = this.#sessions.peek(name)?.session
    return session && { visit: session.id, seen: session.seen }
  }

  /**
   * Continues the read session if the node confirms it, or else starts a new one. `state` is
   * undefined if the node did not answer.
   */
  resume(name: string, state: Omit<RpcVisitState, 'older'> | undefined): ReadSession | undefined {
    if (!state?.visit) {
      this.#sessions.delete(name)
      return undefined
    }
    const existing = this.#sessions.peek(name)?.session
    const isResumable = existing?.id === state.visit && Date.now() < existing.untilMs
    if (isResumable) {
      const isUpToDate = existing.apply(state)
      if (isUpToDate) {
        this.#put(name, existing)
        return existing
      }
    }
    const session = new ReadSession(state.visit, state.count)
    this.#put(name, session)
    return session
  }

  /** Updates the size of a read session that has grown. An evicted one loses its bodies. */
  weigh(name: string, session: ReadSession): void {
    if (this.#sessions.peek(name)?.session === session) this.#put(name, session)
    else session.shrinkTo(0)
  }

  #put(name: string, session: ReadSession): void {
    session.shrinkTo(this.#weightMax)
    this.#sessions.set(name, { session }, { ttl: Math.max(1, session.untilMs - Date.now()) })
  }
}
