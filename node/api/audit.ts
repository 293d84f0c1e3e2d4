import { setTimeout as sleep } from 'node:timers/promises'
import { decodeHeader } from '../../primitives/block.ts'
import { forEachBounded } from '../../primitives/bounded.ts'
import { concatBytes, fromHex, toHex, u32Bytes, u64Bytes } from '../../primitives/bytes.ts'
import { decisionEvent } from '../../primitives/calls/access.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { openedEvent } from '../../primitives/calls/charts/chart-requests.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import { receiptBundle } from '../../primitives/receipt.ts'
import { readAccount, readerOf } from '../../contracts/index.ts'
import { isPageCursor, PAGE_LIMITS, pageCursor, placedKey, readPage, rowAt } from '../../state/db/indexes.ts'
import type { Page, PageQuery as RowQuery, PageRow } from '../../state/db/indexes.ts'
import type { AuditReader } from '../../rpc/methods/access.ts'
import type { Caller, PageQuery, ProvenPageOf } from '../../rpc/ports.ts'
import type { AuditedPatients, AuditEntry, Decision, Permit, Permits } from '../../rpc/shapes/access.ts'
import type { Explained } from '../../rpc/shapes/explanation.ts'
import type { VaultService } from '../records/vault-service.ts'
import { actingKind, isRefusedCaller } from './acting-kind.ts'
import { auditedPatients } from './audited-patients.ts'
import { isCustodian } from './caller-rights.ts'
import { capacityOf, explain, maySeeTrail } from './explanations.ts'
import type { Head } from './head.ts'
import { isRequestWithin, restsOnVisibleGrounds, shownLevel } from './family/trail-level.ts'
import { findOutageMark } from './outage-marks.ts'
import { Turns } from './turns.ts'
import type { NodeView } from './node-view.ts'

type AuditNode = NodeView<'clock' | 'finality' | 'store' | 'world', 'onFinal'>

/** A certificate may come some milliseconds before the block it certifies is on disk here. */
const FLUSH_POLL_MS = 10

/** Permits looked at, the newest first, that may still be in force below the blocks of this node. */
const PASSED_OVER_MAX = 100

/** Archived entries read side by side, since each waits for the vault. */
const ARCHIVED_AT_ONCE = 8

/** Decisions as the audit trail shows them, and the feed of permits that custodians follow. */
export class NodeAudit implements AuditReader {
  readonly #node: AuditNode
  readonly #vault: VaultService
  readonly #head: Head
  readonly #logger: Logger
  readonly #turns = new Turns()

  constructor(node: AuditNode, vault: VaultService, head: Head, logger: Logger) {
    this.#node = node
    this.#vault = vault
    this.#head = head
    this.#logger = logger
  }

  async audit(subject: string, { atHeight, after, limit, order }: PageQuery, caller: Caller): Promise<ProvenPageOf<AuditEntry>> {
    this.mustAnswer(subject, after, caller)
    const height = Math.min(atHeight ?? Infinity, this.#node.parts.store.height)
    const { rows, next } = await this.#shownPage(caller, { owner: fromHex(subject), order, atHeight: height, limit, ...(after === null ? {} : { after }) })
    const { horizon } = await this.#vault.trail.rows.catalog()
    const items: AuditEntry[] = []
    await forEachBounded([...rows.keys()], rows.some((row) => row.height < horizon) ? ARCHIVED_AT_ONCE : 1, async (i) => {
      await this.#turns.next()
      items[i] = await this.entryFor(rows[i]!, caller)
    })
    const { deleted } = await this.#vault.trail.rows.catalog()
    return { items, next, firstHeight: this.#node.parts.store.floor, ...(deleted && { completeFromMs: deleted.endMs }), asOf: this.#head.at(height) }
  }

  /** The rows of a trail, archived or not. */
  page(query: Omit<RowQuery, 'space'>): Promise<Page> {
    return readPage(this.#vault.trail.rows, { space: 'auditBySubject', ...query })
  }

  /** False for a request that could concern records above the level of a representative. */
  async isShown({ value, height }: PageRow, caller: Caller): Promise<boolean> {
    const { world } = this.#node.parts
    const decision = decode(decisionEvent, value)
    const level = shownLevel(readerOf(world.view()), decision.subject, caller, this.#node.parts.clock.nowMs())
    if (level === 'V') return true
    await this.#turns.next()
    const mayKnowOf = (grounds: readonly Uint8Array[]): boolean => restsOnVisibleGrounds(readerOf(world.view()), decision, grounds, fromHex(caller.account))
    // The first ground settles most hidden requests without another read.
    if (!mayKnowOf([decision.basis])) return false
    const row = await rowAt(this.#vault.trail.rows, 'openedByRequest', decision.request, height)
    const { bases = [], packs = [] } = row === undefined ? {} : decode(openedEvent, row)
    return mayKnowOf(bases) && isRequestWithin(readerOf(world.view()), decision, packs, level)
  }

  /** Fills the page past hidden rows, so that neither its length nor its cursor tells of them. */
  async #shownPage(caller: Caller, query: Omit<RowQuery, 'space'> & { readonly limit: number }): Promise<Page> {
    if (shownLevel(readerOf(this.#node.parts.world.view()), query.owner, caller, this.#node.parts.clock.nowMs()) === 'V') return this.page(query)
    const rows: PageRow[] = []
    let { after } = query
    do {
      const page = await this.page({ ...query, after, limit: PAGE_LIMITS.rowsMax })
      for (const row of page.rows) {
        if (!(await this.isShown(row, caller))) continue
        // A full page has a cursor only if another row that is shown follows.
        if (rows.length === query.limit) return { rows, next: pageCursor(rows.at(-1)!) }
        rows.push(row)
      }
      after = page.next ?? undefined
    } while (after !== undefined)
    return { rows, next: null }
  }

  explain(request: string, caller: Caller): Promise<Explained> {
    return explain(this.#node.parts, this.#vault.trail.rows, request, caller)
  }

  async patients(query: { readonly sinceMs: number; readonly below: number | undefined }, caller: Caller): Promise<AuditedPatients> {
    const { world, clock } = this.#node.parts
    const { items, next } = await auditedPatients(world, this.#vault.trail.rows, query, caller)
    const reader = readerOf(world.view())
    return { items: items.filter((each) => !isRefusedCaller(reader, fromHex(each), caller, clock.nowMs())), next }
  }

  async permits({ after, limit, waitMs }: { readonly after: { readonly height: number; readonly position: number }; readonly limit: number; readonly waitMs: number }, caller: Caller, signal: AbortSignal): Promise<Permits> {
    if (!isCustodian(readerOf(this.#node.parts.world.view()), caller)) throw new SteleError({ code: 'RPC_FORBIDDEN', message: 'permits are for custodian institutions' })
    if (after.height < this.#node.parts.store.floor - 1) await this.#tellPassedOver(after.height, caller.member)
    const deadline = performance.now() + waitMs
    for (;;) {
      const { finalHeight } = this.#node.parts.store
      const found = await this.#permitsAfter(after, limit, caller.member)
      if (found.items.length > 0 || performance.now() >= deadline || signal.aborted) return found
      await this.#finalAbove(finalHeight, deadline, signal)
    }
  }

  /** As `entry`. A limited representative is not told which kind of family read, because that is unknown exactly if all records were closed to the reader. */
  async entryFor(row: PageRow, caller: Caller): Promise<AuditEntry> {
    const entry = await this.entry(row)
    if (entry.capacity === undefined || entry.capacity === 'emergency') return entry
    const level = shownLevel(readerOf(this.#node.parts.world.view()), fromHex(entry.decision.subject), caller, this.#node.parts.clock.nowMs())
    return level === 'V' ? entry : { ...entry, capacity: 'family' }
  }

  /** One decision with its details and, when final, its proof. Without time and proof if this node has neither its block nor a proof that was saved. */
  async entry({ value, ...place }: PageRow): Promise<AuditEntry> {
    const { height, position } = place
    const { store } = this.#node.parts
    const { trail } = this.#vault
    const decision = decode(decisionEvent, value)
    const row = { key: placedKey('auditBySubject', decision.subject, place), value }
    const opened = await rowAt(trail.rows, 'openedByRequest', decision.request, height)
    const capacity = await capacityOf(trail.rows, decision.request, height)
    const bundle = await trail.proof(row)
    const header = store.keeps(height) ? store.block(height)!.header : bundle && decodeHeader(decode(receiptBundle, bundle).header)
    const details = await trail.details(row)
    // A read of an outage ends at its true time, which is not after its block's.
    const mayBeOfOutage = header === undefined || decision.until <= header.timeMs
    const outage = mayBeOfOutage ? await findOutageMark(trail.rows, decision.request, height) : undefined
    return {
      height, position, timeMs: header === undefined ? null : Number(header.timeMs), decision: decisionJson(decision), final: height <= store.finalHeight,
      details: details === undefined ? null : toHex(details), bundle: bundle === undefined ? null : toHex(bundle),
      ...(opened !== undefined && { opened: toHex(opened) }), ...(capacity !== undefined && { capacity }), ...(outage !== undefined && { outage }),
    }
  }

  /** Refuses whoever may not see the trail, and a cursor that no page or feed of a trail gave. */
  mustAnswer(subject: string, after: string | null, caller: Caller): void {
    this.mustSee(subject, caller)
    if (after !== null && !isPageCursor(after)) throw new SteleError({ code: 'RPC_CURSOR_INVALID', message: 'the cursor is none of an audit trail' })
  }

  mustSee(subject: string, caller: Caller): void {
    if (!maySeeTrail(this.#node.parts, fromHex(subject), caller)) throw new SteleError({ code: 'RPC_NOT_FOUND', message: 'there is no such thing, or it is not for the caller to know' })
  }

  /** As `mustSee`, for who was let in a while ago: the account may have been suspended or lost its role since. */
  mustStillSee(subject: string, caller: Caller): void {
    const reader = readerOf(this.#node.parts.world.view())
    const id = fromHex(caller.account)
    if (readAccount(reader, id)?.suspended === true) throw new SteleError({ code: 'RPC_UNAUTHENTICATED', message: 'the account was suspended' })
    this.mustSee(subject, caller.kind === 'auditor' ? { ...caller, kind: actingKind(reader, id, readAccount(reader, id) ?? caller, this.#node.parts.clock.nowMs()) } : caller)
  }

  /** Blocks are pruned long after their permits have ended. But a node that has just joined by a snapshot may lack those of permits still in force: nobody else tells that no key comes. */
  async #tellPassedOver(above: number, member: number): Promise<void> {
    const { store, world } = this.#node.parts
    const { timeMs } = store.block(store.height)!.header
    const { rows } = await readPage(world.rows(), { space: 'permitByCustodian', owner: u32Bytes(member), order: 'newest', atHeight: store.floor - 1, limit: PASSED_OVER_MAX })
    const requests = rows.filter(({ height }) => height > above).map(({ value }) => decode(decisionEvent, value)).filter(({ until }) => until > timeMs).map(({ request }) => toHex(request))
    if (requests.length > 0) this.#logger.warn({ requests, firstHeight: store.floor }, 'the custodian gives no keys on these permits, whose blocks this node does not have; they have to be asked for again')
  }

  async #permitsAfter(asked: { readonly height: number; readonly position: number }, limit: number, member: number): Promise<Permits> {
    const { store, world } = this.#node.parts
    const finalHeight = store.finalHeight
    const inForce = asked.height > finalHeight ? await this.#firstInForce(finalHeight, member) : undefined
    const wanted = inForce === undefined ? asked : { height: inForce - 1, position: 0xffff_ffff }
    // Without its block a permit cannot be proved.
    const after = wanted.height < store.floor - 1 ? { height: store.floor - 1, position: 0xffff_ffff } : wanted
    const cursor = toHex(concatBytes(u64Bytes(after.height), u32Bytes(after.position), Uint8Array.of(255, 255)))
    const { rows, next } = await readPage(world.rows(), { space: 'permitByCustodian', owner: u32Bytes(member), order: 'oldest', atHeight: finalHeight, after: cursor, limit })
    const items = await this.#turns.each(rows, async ({ height, position, value }): Promise<Permit> => {
      const bundle = await store.receiptBundle({ height, position })
      if (bundle === undefined) throw new SteleError({ code: 'STATE_DAMAGED', message: 'a final permit has no proof', details: { height } })
      return { height, position, timeMs: Number(store.block(height)!.header.timeMs), decision: decisionJson(decode(decisionEvent, value)), bundle: toHex(encode(receiptBundle, bundle)) }
    })
    const last = rows.at(-1)
    const beyond = next === null && finalHeight > after.height ? { height: finalHeight, position: 0xffff_ffff } : after
    return { items, next: next !== null && last !== undefined ? { height: last.height, position: last.position } : beyond, asOf: this.#head.asOf }
  }

  /**
   * Height of the oldest permit that is still in force. A custodian that has read further than this node goes on from there: a recovery gave up what it read, and its cursor would pass over the permits that
   * stand there now. To release twice is harmless.
   */
  async #firstInForce(finalHeight: number, member: number): Promise<number | undefined> {
    const { clock, world } = this.#node.parts
    const now = BigInt(clock.nowMs())
    let first: number | undefined
    let after: string | undefined
    do {
      const { rows, next } = await readPage(world.rows(), { space: 'permitByCustodian', owner: u32Bytes(member), order: 'newest', atHeight: finalHeight, after, limit: PAGE_LIMITS.rowsMax })
      const oldest = rows.findLast(({ value }) => decode(decisionEvent, value).until > now)
      if (oldest === undefined) break
      first = oldest.height
      after = next ?? undefined
    } while (after !== undefined)
    return first
  }

  /** Until a block above `height` is final and its proof can be given, that is flushed as well; or the time is up. */
  async #finalAbove(height: number, deadline: number, signal: AbortSignal): Promise<void> {
    const { finality, store } = this.#node.parts
    // Of a block that is certified and not flushed yet no event comes any more.
    if (finality.finalHeight <= height) await this.#finalEvent(deadline - performance.now(), signal)
    while (store.finalHeight <= height && performance.now() < deadline && !signal.aborted) await sleep(FLUSH_POLL_MS)
  }

  /** Until a further block is certified, or the time is up. */
  #finalEvent(timeoutMs: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const finish = (): void => {
        clearTimeout(timer)
        stop()
        signal.removeEventListener('abort', finish)
        resolve()
      }
      const timer = setTimeout(finish, timeoutMs)
      const stop = this.#node.onFinal(finish)
      signal.addEventListener('abort', finish)
    })
  }
}

export function decisionJson(decision: DecisionEvent): Decision {
  return {
    request: toHex(decision.request), requester: toHex(decision.requester), subject: toHex(decision.subject), record: toHex(decision.record), version: decision.version,
    sections: decision.sections, action: decision.action, purpose: decision.purpose, decision: decision.decision, basis: toHex(decision.basis), until: Number(decision.until),
    readerKey: toHex(decision.readerKey), detailsHash: toHex(decision.detailsHash),
  }
}
