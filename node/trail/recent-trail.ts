/**
 * Completes this node's sealed details and proofs from other voters, for the decisions that are not
 * archived yet. It also carries out the erasures of details that this node has missed.
 *
 * Only a reader can tell whether details are genuine, so the node takes the value that most voters
 * have. It believes an erasure from the patient's institution, or from more voters than can be
 * Byzantine. A single other voter can therefore neither erase details nor bring erased ones back.
 */
import { gently } from '../../host/gently.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { array, bytes, decode, encode, oneOf, optional, struct } from '../../primitives/codec.ts'
import type { Infer } from '../../primitives/codec.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import { sha256 } from '../../primitives/hash.ts'
import type { Logger } from '../../primitives/ports.ts'
import { retry } from '../../primitives/async/retry.ts'
import type { Row } from '../../state/db/database.ts'
import { KEYSPACE, rowKey, spaceEnd } from '../../state/db/keyspace.ts'
import { heightOf, keyAfter } from '../../state/db/trail-catalog.ts'
import { DETAILS_BYTES_MAX, type Erasure } from '../../vault/mailbox/mailbox.ts'
import { locationOf, proofAt, savedProofKey } from '../chain/saved-proofs.ts'
import { allOf } from './trail-rows.ts'
import { addressOf, rethrowUnlessDamaged, type Trail, type TrailPorts } from './trail.ts'

const PAGE_ROWS = 256
/** An answer ends with the value that brings it to this size, and the caller asks for the rest. */
const ANSWER_BYTES = 256 * 1024
/** One lost answer must not waste a long walk. */
const RETRIES = { attempts: 3, pauseMs: 250, when: () => true } as const
/** The digest of erased details. */
const ERASED = new Uint8Array(0)

/** `keys` are those of rows of `auditBySubject`. */
const question = struct({
  kind: oneOf('digest', 'details', 'proof'),
  keys: array(bytes({ max: 64 }), { min: 1, max: PAGE_ROWS }),
})
type Kind = Infer<typeof question>['kind']
const answer = array(optional(bytes({ max: 1024 * 1024 })), { min: 1, max: PAGE_ROWS })
type Value = Uint8Array | null

/** What one voter says about the details of one decision. */
interface Report {
  readonly node: number
  readonly digest: Value
}

interface WantedDetails {
  readonly row: Row
  readonly digest: Uint8Array
  readonly holders: readonly number[]
}

export interface RecentTrailPorts extends Pick<TrailPorts, 'mailbox' | 'store' | 'world'> {
  readonly trail: Pick<Trail, 'erase' | 'proves' | 'rows'>
  /** Puts a question to `RecentTrail.answer` of another voter. */
  readonly ask: (node: number, question: Uint8Array) => Promise<Uint8Array>
  /** Whether this voter's word alone erases the details. */
  readonly mayErase: (node: number, erasure: Erasure) => Promise<boolean>
  readonly voterCount: () => number
  readonly logger: Logger
}

const erasureOf = (row: Row): Erasure => ({ ...addressOf(row), trail: row.key.subarray(1) })
const isErased = ({ digest }: Pick<Report, 'digest'>): boolean => digest?.length === 0

function chooseMostCommon(row: Row, reports: readonly Report[]): WantedDetails | undefined {
  const held = reports.flatMap(({ node, digest }) => (digest?.length ? [{ node, digest }] : []))
  const candidates = held.map(({ digest }) => ({
    row,
    digest,
    holders: held.filter((each) => equalBytes(each.digest, digest)).map(({ node }) => node),
  }))
  return candidates.sort((a, b) => b.holders.length - a.holders.length)[0]
}

export class RecentTrail {
  readonly #ports: RecentTrailPorts

  constructor(ports: RecentTrailPorts) {
    this.#ports = ports
  }

  /** Answers another node's `copyFrom`. The caller must check that the node votes. */
  async answer(body: Uint8Array): Promise<Uint8Array> {
    const { kind, keys } = decode(question, body)
    const pause = gently(undefined)
    const values: Value[] = []
    let size = 0
    for (const key of keys) {
      const value =
        key[0] === KEYSPACE.auditBySubject ? this.#ports.world.rows().get(key) : undefined
      const found = value === undefined ? null : await this.#read(kind, { key, value })
      values.push(found)
      size += found?.length ?? 0
      if (size >= ANSWER_BYTES) break
      await pause()
    }
    return encode(answer, values)
  }

  /**
   * Compares every recent decision with `peers`, and returns those that answered to the end. It
   * stops early once none of `needed` answers any more.
   */
  async copyFrom(
    peers: readonly number[],
    needed: readonly number[],
    signal: AbortSignal,
  ): Promise<readonly number[]> {
    const { world, trail } = this.#ports
    const pause = gently(signal)
    let answering = peers
    let from = rowKey('auditBySubject')
    while (answering.some((node) => needed.includes(node))) {
      const range = { from, to: spaceEnd('auditBySubject'), limit: PAGE_ROWS }
      const page = await world.read((view) => allOf(view.range(range)))
      const { horizon } = await trail.rows.catalog()
      const rows = page.filter(({ key }) => heightOf(key) >= horizon)
      answering = await this.#copyDetails(rows, answering, signal)
      answering = await this.#copyProofs(rows, answering, signal)
      if (page.length < PAGE_ROWS) return answering
      from = keyAfter(page.at(-1)!.key)
      await pause()
    }
    return []
  }

  async #read(kind: Kind, row: Row): Promise<Value> {
    if (kind === 'proof') return (await proofAt(this.#ports, locationOf(row.key))) ?? null
    const { mailbox } = this.#ports
    const entry = await mailbox.get(addressOf(row)).catch(rethrowUnlessDamaged)
    if (kind === 'details') return entry?.sealed ?? null
    if (entry !== undefined) return sha256(entry.sealed)
    return (await mailbox.isDeleted(addressOf(row))) ? ERASED : null
  }

  /** Returns the peers that answered. Without a majority it does nothing, and returns none. */
  async #copyDetails(
    rows: Row[],
    peers: readonly number[],
    signal: AbortSignal,
  ): Promise<number[]> {
    const lists = await Promise.all(peers.map((node) => this.#ask(node, 'digest', rows, signal)))
    const answers = peers.flatMap((node, i) => (lists[i] ? [{ node, digests: lists[i] }] : []))
    if (2 * (answers.length + 1) <= this.#ports.voterCount()) return []
    const pause = gently(signal)
    let wanted: WantedDetails[] = []
    for (const [i, row] of rows.entries()) {
      const reports = answers.map(({ node, digests }) => ({ node, digest: digests[i] ?? null }))
      const action = await this.#decide(row, reports)
      if (action === 'erase') await this.#ports.trail.erase(erasureOf(row))
      else if (action !== undefined) wanted.push(action)
      await pause()
    }
    const answering: number[] = []
    for (const { node } of answers) {
      const offered = wanted.filter(({ holders }) => holders.includes(node))
      const values = await this.#ask(
        node,
        'details',
        offered.map(({ row }) => row),
        signal,
      )
      if (values === undefined) continue
      answering.push(node)
      const stored = await Promise.all(offered.map((each, i) => this.#store(each, values[i], node)))
      const done = new Set(offered.filter((_, i) => stored[i]))
      wanted = wanted.filter((each) => !done.has(each))
    }
    return answering
  }

  async #decide(row: Row, reports: Report[]): Promise<'erase' | WantedDetails | undefined> {
    const { mayErase, voterCount } = this.#ports
    const own = await this.#read('digest', row)
    if (isErased({ digest: own })) return undefined
    const erasers = reports.filter(isErased)
    if (3 * erasers.length >= voterCount()) return 'erase'
    for (const { node } of erasers) if (await mayErase(node, erasureOf(row))) return 'erase'
    // A voter that is away may confirm the erasure. Its return starts another comparison.
    const isInDoubt = erasers.length > 0 && reports.length + 1 < voterCount()
    return own !== null || isInDoubt ? undefined : chooseMostCommon(row, reports)
  }

  /** Stores details from the node `origin`. Returns false if they are not the wanted ones. */
  async #store(
    { row, digest }: WantedDetails,
    sealed: Value | undefined,
    origin: number,
  ): Promise<boolean> {
    if (!sealed?.length || sealed.length > DETAILS_BYTES_MAX) return false
    if (!equalBytes(sha256(sealed), digest)) return false
    const { mailbox } = this.#ports
    const entry = { ...addressOf(row), sealed, origin, untilMs: null }
    try {
      await mailbox.put(entry)
    } catch (error) {
      const code = errorCode(error)
      // An erasure or the author's own delivery has come in between.
      if (code === 'MAILBOX_DELETED' || code === 'MAILBOX_CONFLICT') return true
      if (code !== 'MAILBOX_DAMAGED') throw error
      await mailbox.forget(entry)
      await mailbox.put(entry)
    }
    return true
  }

  /** Fetches the proofs from before this node's first snapshot. Returns the peers that answered. */
  async #copyProofs(rows: Row[], peers: readonly number[], signal: AbortSignal): Promise<number[]> {
    const { store, trail, world } = this.#ports
    const proofKey = ({ key }: Row): Uint8Array => savedProofKey(locationOf(key))
    const isLacking = (row: Row): boolean =>
      !store.keeps(heightOf(row.key)) && world.rows().get(proofKey(row)) === undefined
    const pause = gently(signal)
    const answering: number[] = []
    for (const node of peers) {
      const lacking = rows.filter(isLacking)
      const proofs = await this.#ask(node, 'proof', lacking, signal)
      if (proofs === undefined) continue
      answering.push(node)
      const verified: Row[] = []
      for (const [i, row] of lacking.entries()) {
        const value = proofs[i]
        if (value && trail.proves(row, value)) verified.push({ key: proofKey(row), value })
        await pause()
      }
      if (verified.length > 0) await world.amend(verified)
    }
    return answering
  }

  /** Returns one value for each row, or undefined if the node does not answer. */
  async #ask(
    node: number,
    kind: Kind,
    rows: Row[],
    signal: AbortSignal,
  ): Promise<Value[] | undefined> {
    const { ask, logger } = this.#ports
    const values: Value[] = []
    try {
      while (values.length < rows.length) {
        const body = encode(question, {
          kind,
          keys: rows.slice(values.length).map(({ key }) => key),
        })
        values.push(...decode(answer, await retry(() => ask(node, body), { ...RETRIES, signal })))
      }
      return values
    } catch (error) {
      if (!(error instanceof SteleError)) throw error
      logger.debug({ node, code: error.code }, 'a voter did not answer about its audit trail')
      return undefined
    }
  }
}
