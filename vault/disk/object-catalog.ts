/** Knows where the objects of a log are. Memory holds only hints; the files' headers decide. */
import { readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { equalBytes } from '../../primitives/bytes.ts'
import { PrefixIndex, prefixOf } from './prefix-index.ts'
import { after, FIRST, readHeader, scanSegment, SLOTS } from './segment-format.ts'
import type { Header } from './segment-format.ts'

/** Two changes of a folder within this time may leave the same modification time. */
const TIME_GRAIN_MS = 2_000

export interface Located {
  readonly segment: number
  readonly header: Header
}

export class ObjectCatalog {
  readonly #directory: string
  readonly #index = new PrefixIndex()
  #followed = { segment: 0, from: FIRST }
  #listing: { readonly mtimeMs: number; readonly segments: number[] } | undefined

  constructor(directory: string) {
    this.#directory = directory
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
    return this.#index.next(from)
  }

  /** The live objects with this prefix, oldest first. */
  withPrefix(prefix: number): Located[] {
    return this.#index.get(prefix).flatMap((place) => {
      const segment = Math.floor(place / SLOTS)
      const header = readHeader(this.pathOf(segment), place % SLOTS)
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
