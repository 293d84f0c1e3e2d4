/** Knows where the objects of a log are. It holds only hints; the files' headers decide. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { equalBytes } from '../primitives/bytes.ts'
import { ObjectIndex } from './object-index.ts'
import { PrefixIndex, prefixOf } from './prefix-index.ts'
import type { Hint } from './prefix-index.ts'
import { after, FIRST, readHeader, scanSegment, SLOTS } from './segment-format.ts'
import type { Header } from './segment-format.ts'

/** Two changes of a folder within this time may leave the same modification time. */
const TIME_GRAIN_MS = 2_000

export interface Located {
  readonly segment: number
  readonly header: Header
}

export const hintOf = ({ segment, header }: Located): Hint => ({
  prefix: prefixOf(header.key),
  place: segment * SLOTS + header.slot,
})

export const segmentOf = (place: number): number => Math.floor(place / SLOTS)

export class ObjectCatalog {
  readonly #directory: string
  /** The hints of the segments that `#stored` does not cover. */
  readonly #index = new PrefixIndex()
  #stored: ObjectIndex | undefined
  #followed = { segment: 0, from: FIRST }
  #listing: { readonly mtimeMs: number; readonly segments: number[] } | undefined

  constructor(directory: string, isOwner: boolean) {
    this.#directory = directory
    this.#stored = ObjectIndex.open(directory, this.segments().at(-1) ?? 0, isOwner)
    this.#followed.segment = this.through + 1
  }

  /** The index on disk. A short log has none. */
  get stored(): ObjectIndex | undefined {
    return this.#stored
  }

  get through(): number {
    return this.#stored?.through ?? 0
  }

  /** Moves the hints of the segments up to this one from memory to disk. */
  async store(through: number): Promise<void> {
    this.#stored ??= await ObjectIndex.create(this.#directory)
    const hints = this.#index.below((through + 1) * SLOTS)
    this.#stored.extend(hints, through)
    for (const { prefix, place } of hints) this.#index.remove(prefix, place)
  }

  pathOf(segment: number): string {
    return join(this.#directory, `${String(segment).padStart(10, '0')}.seg`)
  }

  /** The numbers of the files in the folder, ascending. */
  segments(): readonly number[] {
    const mtimeMs = statSync(this.#directory, { throwIfNoEntry: false })?.mtimeMs
    if (mtimeMs === undefined) return []
    if (mtimeMs === this.#listing?.mtimeMs) return this.#listing.segments
    const isSettled = Date.now() - mtimeMs > TIME_GRAIN_MS
    const names = readdirSync(this.#directory).filter((name) => /^\d{10}\.seg$/.test(name))
    const segments = names.sort().map((name) => Number.parseInt(name, 10))
    if (isSettled) this.#listing = { mtimeMs, segments }
    return segments
  }

  add({ segment, header }: Located): void {
    this.#index.add(prefixOf(header.key), segment * SLOTS + header.slot)
  }

  remove({ segment, header }: Located): void {
    this.#index.remove(prefixOf(header.key), segment * SLOTS + header.slot)
  }

  nextPrefix(from: number): number | undefined {
    const recent = this.#index.next(from) ?? Infinity
    const next = this.#stored?.next(from, recent) ?? recent
    return next === Infinity ? undefined : next
  }

  headerAt(place: number): Header | undefined {
    return readHeader(this.pathOf(segmentOf(place)), place % SLOTS)
  }

  /** The live objects with this prefix, oldest first. */
  withPrefix(prefix: number): Located[] {
    const places = [...(this.#stored?.get(prefix) ?? []), ...this.#index.get(prefix)]
    return places.flatMap((place) => {
      const segment = segmentOf(place)
      const header = this.headerAt(place)
      const isLive = header?.state === 'live' && prefixOf(header.key) === prefix
      return isLive ? [{ segment, header }] : []
    })
  }

  find(key: Uint8Array): Located | undefined {
    return this.withPrefix(prefixOf(key)).findLast(({ header }) => equalBytes(header.key, key))
  }

  /** Beside the owner: repeats `read` if an object with this prefix arrived or moved meanwhile. */
  settled<T>(prefix: number, read: () => T): T {
    for (;;) {
      const known = this.#index.get(prefix).length
      const result = read()
      this.follow()
      if (this.#index.get(prefix).length === known) return result
    }
  }

  /** Beside the owner: learns what it has appended. Objects only move towards the log's end. */
  follow(): void {
    for (let segments = this.segments(); segments.length > 0;) {
      const first = segments.findLastIndex((segment) => segment < this.#followed.segment) + 1
      for (const segment of segments.slice(first)) this.#followSegment(segment)
      segments = this.segments()
      if (segments.at(-1)! <= this.#followed.segment) return
    }
  }

  #followSegment(segment: number): void {
    const from = segment === this.#followed.segment ? this.#followed.from : FIRST
    const { headers, unlisted } = scanSegment(this.pathOf(segment), from)
    for (const header of headers) if (header.state === 'live') this.add({ segment, header })
    // Records past the table's end may be half written, or be taken back.
    const last = headers.findLast((header) => !unlisted.includes(header))
    this.#followed = { segment, from: last === undefined ? from : after(last) }
  }
}
