/** Writes what a block or a chart says about packs, blobs and consents into the map. Each step can be repeated. */
import { origins } from '../../contracts/charts/compaction-tables.ts'
import { erasedPositions, keptPages, packAt } from '../../contracts/charts/kept-packs.ts'
import type { KeptPack } from '../../contracts/charts/kept-packs.ts'
import { areKeysLost } from '../../contracts/charts/losses.ts'
import { isMovable, isRetired } from '../../contracts/charts/placement.ts'
import { dealings, heads, packs } from '../../contracts/charts/tables.ts'
import { readAccount } from '../../contracts/index.ts'
import type { Reader } from '../../contracts/index.ts'
import { lastRekey } from '../../contracts/membership/plan-tables.ts'
import { concatBytes, equalBytes, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { chartsCalls, chartsEvents } from '../../primitives/calls/charts/charts.ts'
import { consentEvents } from '../../primitives/calls/consent.ts'
import { recordsEvents } from '../../primitives/calls/records.ts'
import { searchEvents } from '../../primitives/calls/search.ts'
import { decode } from '../../primitives/codec.ts'
import type { Infer, Schema } from '../../primitives/codec.ts'
import type { Receipt } from '../../primitives/receipt.ts'
import type { TransactionBody } from '../../primitives/transaction.ts'
import { roundPacksOf } from '../chain/round-packs.ts'
import { segmentIdsWrittenBy } from '../chain/stored-segments.ts'
import { BlobUses, storedFor } from './blob-uses.ts'
import type { BlobUser } from './blob-uses.ts'
import { Grantors } from './grantors.ts'
import type { PackDatabase } from './pack-database.ts'
import { PackIndex } from './pack-index.ts'
import { missesPlan } from './planned-copies.ts'
import { SmallPacks } from './small-packs.ts'

const CONSENT_CHANGES: Readonly<Record<string, Schema<{ consent: Uint8Array }>>> = consentEvents

/** The state may be ahead of the block. What later blocks changed is put right in their turn. */
export class PackChanges {
  readonly index: PackIndex
  readonly small: SmallPacks
  readonly uses: BlobUses
  readonly grantors: Grantors
  /** Enroller → how many steps of compactions it has seen since the start. */
  readonly compactionSteps = new Map<number, number>()
  readonly #db: PackDatabase
  readonly #state: () => Reader
  readonly #timeMs: () => bigint

  /** `timeMs` gives the time of the state's block. */
  constructor(db: PackDatabase, state: () => Reader, timeMs: () => bigint) {
    this.#timeMs = timeMs
    this.#db = db
    this.#state = state
    this.index = new PackIndex(db)
    this.small = new SmallPacks(db)
    this.uses = new BlobUses(db)
    this.grantors = new Grantors(db)
  }

  /** Yields after each bounded piece of work. */
  *follow({ code, events }: Receipt, body: () => TransactionBody): Generator<void> {
    // Only the last pack of an import has an event, but the blobs of the others are in use too.
    if (code === 'OK' && events.length === 0) {
      const { contract, call, args } = body()
      if (contract === 'charts' && call === 'registerPack')
        this.#use('pack', decode(chartsCalls.registerPack, args).pack)
    }
    for (const { subject, revision } of roundPacksOf({ events }, body))
      yield* this.#placeImport(subject, revision + 1)
    for (const { contract, name, data } of events) {
      if (contract === 'charts') {
        yield* this.#followChart(name, data)
      } else if (contract === 'consent' && Object.hasOwn(CONSENT_CHANGES, name)) {
        this.noteConsent(decode(CONSENT_CHANGES[name]!, data).consent)
      } else if (contract === 'records' && name === 'registered') {
        const { record, version } = decode(recordsEvents.registered, data)
        this.#use('version', concatBytes(record, u32Bytes(version)))
      } else if (contract === 'search' && name === 'published') {
        const { member } = decode(searchEvents.published, data)
        const { call, args } = body()
        for (const id of segmentIdsWrittenBy(call, args))
          this.#use('segment', concatBytes(u32Bytes(member), id))
      }
      yield
    }
  }

  noteConsent(id: Uint8Array): void {
    this.grantors.note(this.#state(), id, this.#timeMs())
  }

  placePage(page: readonly KeptPack[], wasUndone = false): void {
    const reader = this.#state()
    for (const { pack, slots } of page) {
      const row = reader.get(packs, pack)
      if (row === undefined) continue
      const { subject, position } = row
      if (slots.length === 0) {
        this.#forget(pack)
        this.small.delete(subject, position)
      } else if (position < reader.get(heads, subject)!.revision && reader.get(dealings, pack)) {
        this.#place(pack)
        this.#noteIfSmall(reader, subject, position, wasUndone)
      }
    }
  }

  *#followChart(name: string, data: Uint8Array): Generator<void> {
    if (name === 'dealt' || name === 'lossAccepted') {
      const { pack } = decode<{ pack: Uint8Array }>(chartsEvents[name], data)
      if (this.index.has(toHex(pack))) this.#place(pack)
    } else if (name === 'compaction') {
      yield* this.#followCompaction(decode(chartsEvents.compaction, data))
    } else if (name === 'changed') {
      const { subject, revision, kind } = decode(chartsEvents.changed, data)
      if (kind === 'pack') yield* this.#placeImport(subject, revision)
      if (kind === 'erasure')
        yield* this.#placePages(subject, erasedPositions(this.#state(), subject, revision - 1))
    }
  }

  *#followCompaction({ pack, state }: Infer<typeof chartsEvents.compaction>): Generator<void> {
    const reader = this.#state()
    const { subject } = reader.get(packs, pack)!
    const { member } = readAccount(reader, subject)!
    this.compactionSteps.set(member, (this.compactionSteps.get(member) ?? 0) + 1)
    const positions = [...new Set(reader.get(origins, pack)!.positions)]
    if (state === 'planned') return positions.forEach((at) => this.small.delete(subject, at))
    if (state === 'active') this.#use('pack', pack)
    if (state === 'undone') this.#forget(pack)
    // The first of its packs leads to the compacted pack.
    const changed = state === 'active' ? positions.slice(0, 1) : positions
    yield* this.#placePages(subject, changed, state === 'undone')
  }

  *#placePages(subject: Uint8Array, positions: number[], wasUndone = false): Generator<void> {
    for (const page of keptPages(this.#state, subject, positions))
      yield this.placePage(page, wasUndone)
  }

  /** The packs of an import are the rows just below `revision` that have its id. */
  *#placeImport(subject: Uint8Array, revision: number): Generator<void> {
    let id: Uint8Array | undefined
    for (let position = revision - 1; position >= 0; position--) {
      const reader = remembering(this.#state())
      const logged = packAt(reader, subject, position)
      if (logged === undefined || !equalBytes((id ??= logged.import), logged.import)) return
      if (isRetired(reader, logged.pack)) continue
      this.#use('pack', logged.pack, reader)
      this.#place(logged.pack, reader)
      this.#noteIfSmall(reader, subject, position, false)
      yield
    }
  }

  #noteIfSmall(reader: Reader, subject: Uint8Array, position: number, wasUndone: boolean): void {
    const pack = packAt(reader, subject, position)!
    if (!isMovable(reader, pack)) return
    const enroller = readAccount(reader, subject)!.member
    this.small.add({ subject, enroller }, position, pack.slots.length, wasUndone)
  }

  #use(kind: BlobUser['kind'], key: Uint8Array, reader: Reader = this.#state()): void {
    this.uses.add(reader, { kind, key })
    if (!missesPlan(reader, () => storedFor(reader, { kind, key }, 0))) return
    // The pass that makes copies for the plan may be past this place, so it must run again.
    this.#db.setCursor('copyingForPlan', undefined)
    this.#db.setCursor('copiedForPlan', undefined)
  }

  #place(pack: Uint8Array, reader: Reader = this.#state()): void {
    const row = reader.get(dealings, pack)
    // The state may be ahead of the block that is followed, and a later one has replaced the pack.
    if (row === undefined) return this.#forget(pack)
    const { current, timeMs } = row
    const { number, threshold, holders } = current
    const rekeyMs = reader.get(lastRekey)
    const nodes = holders.map(({ node }) => node)
    this.index.set(toHex(pack), {
      enroller: enrollerOf(reader, pack),
      number,
      threshold,
      holders: nodes,
      ...(areKeysLost(reader, pack) && { isGivenUp: true }),
      ...(rekeyMs !== undefined && timeMs > rekeyMs && { afterRekeyMs: Number(rekeyMs) }),
    })
    this.queueCheck(pack)
  }

  #forget(pack: Uint8Array): void {
    this.index.delete(toHex(pack))
    this.queueCheck(pack)
  }

  /** Has the node look for its shares of this pack again. */
  queueCheck(pack: Uint8Array): void {
    this.#db.sql.run('INSERT INTO unchecked (pack) VALUES (?)', pack)
  }
}

/** Reads and decodes each row once. It must not be kept across a pause, in which the state may change. */
function remembering(reader: Reader): Reader {
  const rows = new Map<string, unknown>()
  return {
    get(table, ...key) {
      const name = toHex(table.keyOf(...key))
      if (!rows.has(name)) rows.set(name, reader.get(table, ...key))
      return rows.get(name) as Infer<typeof table.value> | undefined
    },
  }
}

export const enrollerOf = (reader: Reader, pack: Uint8Array): number =>
  readAccount(reader, reader.get(packs, pack)!.subject)!.member
