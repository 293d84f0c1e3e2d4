/** Moves the rows of ended periods to the vault, a part at a time. Every step can be repeated. */
import { invariant } from '../../primitives/assert.ts'
import { compareBytes, equalBytes, utf8Bytes } from '../../primitives/bytes.ts'
import { boolean, bytes, decode, encode, struct, u64 } from '../../primitives/codec.ts'
import type { Clock, Logger } from '../../primitives/ports.ts'
import { DAY_MS, HOUR_MS } from '../../primitives/time.ts'
import type { Row, WriteOperation } from '../../state/db/database.ts'
import { KEYSPACE, rowKey, spaceEnd } from '../../state/db/keyspace.ts'
import {
  ARCHIVED_INDEXES,
  builtKey,
  catalogRows,
  digestOfRows,
  heightOf,
  isDeletedPart,
  keyAfter,
  partKey,
  spanOf,
} from '../../state/db/trail-catalog.ts'
import type { Catalog, Part, Period } from '../../state/db/trail-catalog.ts'
import { rowBytes } from '../../state/snapshot/format.ts'
import type { WorldState } from '../../state/world/world-state.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import type { ChainRules } from '../chain/chain-rules.ts'
import { locationOf, savedProofKey } from '../chain/saved-proofs.ts'
import type { Annexes } from './annexes.ts'
import { isLost } from './sealed-rows.ts'
import type { SealedRows } from './sealed-rows.ts'
import { allOf } from './trail-rows.ts'
import type { TrailRows } from './trail-rows.ts'

/** Part of the format: all nodes must cut the same parts. */
const PART_BYTES = 64 * 1024
const SCAN_ROWS = 1_000
const NEXT_ROUND_MS = { complete: 7 * DAY_MS, incomplete: 6 * HOUR_MS }

const ROUND_KEY = rowKey('meta', utf8Bytes('trail-round'))
/**
 * A round visits all parts, newest first. It goes on below the catalog key `below`, at `atMs`.
 * Between rounds, `isComplete` is the result of the last one.
 */
const roundRow = struct({ horizon: u64, below: bytes({ max: 80 }), isComplete: boolean, atMs: u64 })

export interface ArchiverPorts {
  readonly world: Pick<WorldState, 'amend' | 'rows' | 'whenReleased'>
  readonly store: { readonly finalHeight: number }
  readonly rules: Pick<ChainRules, 'periods'>
  readonly rows: TrailRows
  readonly sealed: SealedRows
  readonly annexes: readonly Annexes[]
  /** Removes the details of a decision from the mailbox. */
  readonly forget: (row: Row) => Promise<void>
  /** Awaited between short pieces of work. It rejects to stop. */
  readonly pace: () => Promise<void>
  readonly signal: AbortSignal
  readonly clock: Pick<Clock, 'nowMs'>
  readonly logger: Logger
}

const holdsDecisions = ({ first }: Part): boolean => first[0] === KEYSPACE.auditBySubject
const removal = (key: Uint8Array): WriteOperation => ({ key, value: undefined })

export class Archiver {
  readonly #ports: ArchiverPorts
  readonly #partBytes: number
  readonly #lock = new KeyedLock()
  /** How many sets of voters the chain had had when this process last began a round. */
  #voterSets: number | undefined

  constructor(ports: ArchiverPorts, partBytes = PART_BYTES) {
    this.#ports = ports
    this.#partBytes = partBytes
  }

  /** Does all that is due. Nothing happens on the word of a block that is not final. */
  async run(): Promise<void> {
    await this.#lock.run('', () => this.#run(false))
  }

  /** Makes a whole round now, for a change of voters. False if it must wait for a final block. */
  renew(): Promise<boolean> {
    return this.#lock.run('', () => this.#run(true))
  }

  async #run(isForced: boolean): Promise<boolean> {
    const { rows, store } = this.#ports
    for (const period of (await rows.catalog()).periods)
      if (!period.isBuilt && period.end <= store.finalHeight) await this.#build(period)
    const catalog = await rows.catalog()
    if (catalog.horizon === 0) return true
    if (catalog.periods.at(-1)!.end > store.finalHeight) return false
    await this.#round(catalog, isForced)
    return true
  }

  async #build(period: Period): Promise<void> {
    const { end } = period
    const stored = { from: partKey(end), to: partKey(end + 1), reverse: true }
    const done = (await this.#ports.rows.partIn(stored))?.last ?? new Uint8Array(0)
    for (const space of ARCHIVED_INDEXES) {
      const span = spanOf(period, rowKey(space))
      if (span === undefined) continue
      const from = compareBytes(done, rowKey(space)) < 0 ? rowKey(space) : keyAfter(done)
      const rows: Row[] = []
      let size = 0
      for await (const row of this.#live(span, from, spaceEnd(space))) {
        rows.push(row)
        size += rowBytes(row)
        if (size < this.#partBytes) continue
        await this.#addPart(end, rows.splice(0))
        size = 0
      }
      if (rows.length > 0) await this.#addPart(end, rows)
    }
    await this.#write([{ key: builtKey(end), value: new Uint8Array(0) }])
    this.#ports.logger.info({ below: end }, 'audit archive built')
  }

  async #addPart(end: number, rows: readonly Row[]): Promise<void> {
    const ref = await this.#ports.sealed.put(rows)
    const digest = digestOfRows(rows)
    await this.#write(
      catalogRows({ end, ref, digest, first: rows[0]!.key, last: rows.at(-1)!.key }),
    )
  }

  /** The same round clears the database, fills a new node's vault, and replaces what was lost. */
  async #round(catalog: Catalog, isForced: boolean): Promise<void> {
    const { periods, horizon, deleted } = catalog
    const { world, rules, rows, annexes, clock, pace, logger } = this.#ports
    const fresh = {
      horizon: BigInt(horizon),
      below: partKey(horizon + 1),
      isComplete: true,
      atMs: 0n,
    }
    // No snapshot holds this row, so it need not wait for one that is under way.
    const save = async (row: typeof fresh): Promise<void> => {
      await world.amend([{ key: ROUND_KEY, value: encode(roundRow, row) }])
      await pace()
    }
    const stored = world.rows().get(ROUND_KEY)
    const last = stored && decode(roundRow, stored)
    const round = { ...(!isForced && last?.horizon === fresh.horizon ? last : fresh) }
    // Members serve only voters, so a new node must try again as soon as it has become one.
    const mayGetMore = !round.isComplete && this.#voterSets !== rules.periods.length
    if (round.atMs > clock.nowMs() && !mayGetMore) return
    if (equalBytes(round.below, fresh.below)) {
      Object.assign(round, fresh)
      this.#voterSets = rules.periods.length
    }
    for (let count = 1; ; count++) {
      const part = await rows.partIn({ from: partKey(0), to: round.below, reverse: true })
      if (part === undefined) break
      const period = periods.find(({ end }) => end === part.end)!
      // A part's rows leave the database in one batch, so its first row speaks for all.
      const live =
        world.rows().get(part.first) &&
        (await allOf(this.#live(spanOf(period, part.first)!, part.first, keyAfter(part.last))))
      try {
        if (isDeletedPart(catalog, part)) await this.#delete(part, live)
        else if (!(await this.#settle(part, live))) round.isComplete = false
      } catch (error) {
        if (!isLost(error)) throw error
        if (round.isComplete) logger.error({ error }, 'a part of the audit archive cannot be had')
        round.isComplete = false
      }
      round.below = partKey(part.end, part.last)
      await (count % 100 === 0 ? save(round) : pace())
    }
    if (deleted) for (const each of annexes) await each.deleteUpTo(deleted.end, pace)
    const waitMs = NEXT_ROUND_MS[round.isComplete ? 'complete' : 'incomplete']
    await save({ ...fresh, isComplete: round.isComplete, atMs: BigInt(clock.nowMs() + waitMs) })
    const level = round.isComplete ? 'info' : 'warn'
    logger[level]({ below: horizon, complete: round.isComplete }, 'audit archive checked')
  }

  /** False if the part's annexes still lack something that a member may have. */
  async #settle(part: Part, live: Row[] | undefined): Promise<boolean> {
    const { sealed, pace } = this.#ports
    const { blob } = part.ref
    const annexes = holdsDecisions(part) ? this.#ports.annexes : []
    const areSettled = async () =>
      (await Promise.all(annexes.map((each) => each.isSettled(part)))).every(Boolean)
    const isStored =
      (await sealed.store.has(blob)) && (!live || (await sealed.store.verify(blob)).length === 0)
    if (isStored && !live && (await areSettled())) return true
    const rows = live ?? (await sealed.get(part.ref))
    invariant(equalBytes(digestOfRows(rows), part.digest), 'a part holds the rows it replaces')
    if (!isStored) {
      await sealed.delete(part.ref)
      await sealed.put(rows)
    }
    for (const each of annexes) await each.settle(part, rows, pace)
    await this.#clear(part, rows, live !== undefined)
    return areSettled()
  }

  async #delete(part: Part, live: Row[] | undefined): Promise<void> {
    const { sealed } = this.#ports
    const mayHaveMail = holdsDecisions(part) && (await sealed.store.has(part.ref.blob))
    const rows = live ?? (mayHaveMail ? await sealed.get(part.ref) : [])
    await this.#clear(part, rows, live !== undefined)
    await sealed.delete(part.ref)
    await this.#write(catalogRows(part).map(({ key }) => removal(key)))
  }

  /** The rows go last: while they are there, a restart comes back to this part. */
  async #clear(part: Part, rows: readonly Row[], areLive: boolean): Promise<void> {
    const decisions = holdsDecisions(part) ? rows : []
    await Promise.all(decisions.map(this.#ports.forget))
    const proofs = decisions.map(({ key }) => savedProofKey(locationOf(key)))
    if (areLive) await this.#write([...rows.map(({ key }) => key), ...proofs].map(removal))
  }

  /** The period's rows in the database. Each page has its own short view. */
  async *#live({ start, end }: Period, from: Uint8Array, to: Uint8Array): AsyncGenerator<Row> {
    while (compareBytes(from, to) < 0) {
      const range = { from, to, limit: SCAN_ROWS }
      const page = (await allOf(this.#ports.world.rows().pages(range))).flat()
      yield* page.filter(({ key }) => heightOf(key) >= start && heightOf(key) < end)
      from = page.length < SCAN_ROWS ? to : keyAfter(page.at(-1)!.key)
      await this.#ports.pace()
    }
  }

  /** A snapshot under way may be of a height at which these rows still count. */
  async #write(operations: readonly WriteOperation[]): Promise<void> {
    const { world, pace, signal } = this.#ports
    await world.whenReleased(signal)
    await world.amend(operations)
    await pace()
  }
}
