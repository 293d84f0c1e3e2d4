/** Makes the changes of an object log in groups, and reclaims the space of erased objects. */
import { rm } from 'node:fs/promises'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { crc32 } from 'node:zlib'
import { SteleError } from '../primitives/error.ts'
import { diskError, fileExists } from './disk.ts'
import { hintOf, segmentOf } from './object-catalog.ts'
import type { Located, ObjectCatalog } from './object-catalog.ts'
import { prefixOf } from './prefix-index.ts'
import { readValue, scanSegment } from './segment-format.ts'
import type { Header } from './segment-format.ts'
import { Segment } from './segment.ts'
import type { NewObject, SegmentDisk } from './segment.ts'

const WAITING_MAX = 65_536
/** A log gets an index on disk when it has more segments than this. */
const SHORT_LOG = 16
/** From then on, this many segments stay out of the index, and a start reads them. */
const TAIL = 2
/** A rebuild indexes this many segments in one transaction. */
const REBUILT_AT_ONCE = 256
/** Replaced objects leave the index in batches of this size. Deleted ones leave it at once. */
const NOTED_MAX = 64

interface Change {
  readonly key: Uint8Array
  /** Undefined for a deletion. */
  readonly object: NewObject | undefined
  readonly resolve: (wasDeleted: boolean) => void
  readonly reject: (error: unknown) => void
}

export class ObjectWriter {
  readonly #segmentBytes: number
  readonly #catalog: ObjectCatalog
  readonly #disk: SegmentDisk
  /** Those that were recovered since the start. */
  readonly #segments = new Map<number, Segment>()
  readonly #unindexed = new Set<number>()
  /** Replaced and deleted objects, by segment. No change resolves while one is left. */
  readonly #toErase = new Map<number, Header[]>()
  readonly #sparse = new Set<number>()
  readonly #waiting: Change[] = []
  #last = 0
  #isWriting = false
  #failure: SteleError | undefined

  constructor(segmentBytes: number, catalog: ObjectCatalog, disk: SegmentDisk) {
    this.#segmentBytes = segmentBytes
    this.#catalog = catalog
    this.#disk = disk
  }

  /** Fills the catalog, and finishes the replacements and deletions that a crash interrupted. */
  async recover(): Promise<void> {
    const { through, stored } = this.#catalog
    for (const number of stored?.noted.map(segmentOf) ?? [])
      if (number <= through) await this.#load(number)
    for (const number of this.#catalog.segments().filter((each) => each > through)) {
      const segment = this.#segmentAt(number)
      const live = await segment.recover()
      this.#continueIn(number, segment)
      for (const header of live) this.#enter(header)
      if (this.#unindexed.size % REBUILT_AT_ONCE === 0) await this.#updateIndex(true)
    }
    await this.#updateIndex(true)
  }

  /** The caller submits one change of a key at a time. */
  submit(key: Uint8Array, object: NewObject | undefined): Promise<boolean> {
    if (this.#waiting.length >= WAITING_MAX) {
      const message = 'too many writes are waiting for the disk'
      throw new SteleError({ code: 'VAULT_BUSY', message, retryable: true })
    }
    return new Promise((resolve, reject) => {
      this.#waiting.push({ key, object, resolve, reject })
      if (!this.#isWriting) void this.#drain()
    })
  }

  touch({ segment, header }: Located, timeMs: number): void {
    this.#segmentAt(segment).touch(header, timeMs)
  }

  /** A caller who looks before retrying a failed erasure must not conclude that it is done. */
  requireErased(prefix: number): void {
    if (this.#failure === undefined) return
    for (const headers of this.#toErase.values())
      if (headers.some(({ key }) => prefixOf(key) === prefix)) throw this.#failure
  }

  async #drain(): Promise<void> {
    this.#isWriting = true
    while (this.#waiting.length > 0) {
      await nextTurn()
      const group = this.#waiting.splice(0)
      // Deletions go apart, so that they succeed on a full disk.
      await this.#commit(group.filter(({ object }) => object !== undefined))
      await this.#commit(group.filter(({ object }) => object === undefined))
    }
    this.#isWriting = false
  }

  /** All work is done before the changes resolve, so an idle log needs no stopping. */
  async #commit(changes: readonly Change[]): Promise<void> {
    if (changes.length === 0) return
    try {
      await this.#segments.get(this.#last)?.undoFailedAppend()
      // An older version must be gone before a newer one is deleted, or a crash could revive it.
      await this.#eraseRetired()
      const deleted = changes.map(({ key, object }) =>
        object ? undefined : this.#catalog.find(key),
      )
      for (const found of deleted) if (found !== undefined) this.#retire(found)
      // A record that has lost both headers is not found, but the recovery of its segment erases it.
      for (const { key } of changes)
        for (const place of this.#catalog.stored?.get(prefixOf(key)) ?? [])
          await this.#load(segmentOf(place))
      await this.#prepareErasure()
      for (const [number, headers] of this.#toErase)
        await this.#segments.get(number)!.announceErasure(headers)
      await this.#append(changes.flatMap(({ object }) => object ?? []))
      await this.#eraseRetired()
      // Each change can make one segment sparse, and a start does not look for those.
      for (let i = 0; i < changes.length && this.#sparse.size > 0; i++) await this.#reclaimOne()
      await this.#updateIndex(changes[0]!.object === undefined)
      this.#failure = undefined
      for (const [i, { resolve }] of changes.entries()) resolve(deleted[i] !== undefined)
    } catch (error) {
      this.#failure = diskError(error, 'write small objects')
      for (const { reject } of changes) reject(this.#failure)
    }
  }

  async #append(objects: readonly NewObject[]): Promise<void> {
    for (let rest = objects; rest.length > 0;) {
      const headers = (await this.#segments.get(this.#last)?.append(rest)) ?? []
      for (const header of headers) this.#enter(header)
      rest = rest.slice(headers.length)
      if (rest.length === 0) return
      const segment = this.#segmentAt(this.#last + 1)
      await segment.create()
      this.#continueIn(this.#last + 1, segment)
    }
  }

  #enter(header: Header): void {
    const old = this.#catalog.find(header.key)
    const added = { segment: this.#last, header }
    this.#catalog.add(added)
    if (old === undefined) return
    this.#retire(old)
    // The object may have been touched while it was being moved.
    if (old.header.timeMs > header.timeMs) this.touch(added, old.header.timeMs)
  }

  #retire(old: Located): void {
    if (!this.#toErase.has(old.segment)) this.#toErase.set(old.segment, [])
    this.#toErase.get(old.segment)!.push(old.header)
  }

  /** Recovers an indexed segment before its first change. */
  async #load(number: number): Promise<void> {
    if (this.#segments.has(number) || !fileExists(this.#catalog.pathOf(number))) return
    const segment = this.#segmentAt(number)
    await segment.recover()
    this.#segments.set(number, segment)
    if (segment.isSparse) this.#sparse.add(number)
  }

  async #prepareErasure(): Promise<void> {
    const indexed = [...this.#toErase].filter(([segment]) => segment <= this.#catalog.through)
    for (const [segment] of indexed) await this.#load(segment)
    const hints = indexed.flatMap(([segment, headers]) =>
      headers.map((header) => hintOf({ segment, header })),
    )
    await this.#catalog.stored?.note(hints, this.#disk)
  }

  async #updateIndex(mustSettle: boolean): Promise<void> {
    await this.#eraseRetired()
    const { stored } = this.#catalog
    try {
      if (stored !== undefined && (mustSettle || stored.noted.length >= NOTED_MAX))
        await stored.settle((place) => this.#catalog.headerAt(place)?.state === 'live', this.#disk)
      if (this.#unindexed.size <= (stored === undefined ? SHORT_LOG : TAIL)) return
      const closed = [...this.#unindexed].slice(0, -TAIL)
      await this.#catalog.store(closed.at(-1)!)
      for (const number of closed) this.#unindexed.delete(number)
    } catch (error) {
      // The hints stay in memory and the notes on disk, until a later change finds room.
      if (diskError(error, 'index').code !== 'VAULT_DISK_FULL') throw error
    }
  }

  async #eraseRetired(): Promise<void> {
    await this.#prepareErasure()
    for (const [number, headers] of this.#toErase) {
      const segment = this.#segments.get(number)!
      await segment.erase(headers)
      for (const header of headers) this.#catalog.remove({ segment: number, header })
      this.#toErase.delete(number)
      if (number !== this.#last && segment.isSparse) this.#sparse.add(number)
    }
  }

  /** Moves what is left in a sparse segment to the log's end, and removes the file. */
  async #reclaimOne(): Promise<void> {
    const [number] = this.#sparse
    if (number === undefined) return
    // If this attempt ends early, the segment's next erasure brings another.
    this.#sparse.delete(number)
    const { path } = this.#segments.get(number)!
    const objects = scanSegment(path)
      .headers.filter(({ state }) => state === 'live')
      .map((header) => ({ ...header, value: readValue(path, header) }))
    // A damaged object stays until it is replaced or deleted, because a read error may pass.
    if (objects.some(({ value, checksum }) => crc32(value) !== checksum)) return
    try {
      await this.#append(objects)
    } catch (error) {
      if (diskError(error, 'reclaim space').code === 'VAULT_DISK_FULL') return this.#eraseRetired()
      throw error
    }
    await this.#eraseRetired()
    await rm(path, { force: true })
    this.#segments.delete(number)
    this.#unindexed.delete(number)
    this.#sparse.delete(number)
  }

  #segmentAt(number: number): Segment {
    const options = { path: this.#catalog.pathOf(number), bytesMax: this.#segmentBytes }
    return new Segment(options, this.#disk)
  }

  #continueIn(number: number, segment: Segment): void {
    if (this.#segments.get(this.#last)?.isSparse) this.#sparse.add(this.#last)
    this.#segments.set(number, segment)
    this.#unindexed.add(number)
    this.#last = number
  }
}
