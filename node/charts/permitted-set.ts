/** Keeps a digest of the packed entries that one reader may open, at the cost of what changes. */
import type { Authority, ChartUse } from '../../contracts/access/authority.ts'
import { permittedEntries } from '../../contracts/access/chart-decision.ts'
import { readRecords } from '../../contracts/charts/excerpt.ts'
import type { Reader } from '../../contracts/index.ts'
import { bytesToText, concatBytes, toHex, u32Bytes } from '../../primitives/bytes.ts'
import { sha256 } from '../../primitives/hash.ts'
import { changedKeys, revisionOf } from './chart-walk.ts'

const EVERYTHING = { classes: [], keys: [], changedAfter: 0n, after: null }

export class PermittedSet {
  /** The highest block in which an entry of the set has changed. */
  changedAt = 0n
  readonly #use: ChartUse
  readonly #versions = new Map<string, number>()
  /** The XOR of the entries' hashes, which does not depend on their order. */
  readonly #digest = new Uint8Array(32)
  #revision = 0

  constructor(use: ChartUse) {
    this.#use = use
  }

  get digest(): string {
    return toHex(this.#digest)
  }

  /** Judges the records of new rows only. When the reader's rights change, start a new set. */
  async advance(
    reader: Reader,
    authority: () => Authority,
    pause: () => Promise<void>,
  ): Promise<void> {
    const { subject } = this.#use
    const range = { from: this.#revision, to: revisionOf(reader, subject) }
    for await (const keys of changedKeys(reader, subject, range, pause)) {
      const chart = readRecords(reader, subject, keys)
      for (const key of keys) this.#remove(key)
      for (const entry of permittedEntries(chart, authority(), this.#use, EVERYTHING)) {
        this.#versions.set(bytesToText(entry.key), entry.version)
        this.#toggle(entry.key, entry.version)
        if (entry.changedAt > this.changedAt) this.changedAt = entry.changedAt
      }
    }
    this.#revision = range.to
  }

  #remove(key: Uint8Array): void {
    const name = bytesToText(key)
    const version = this.#versions.get(name)
    if (version !== undefined) this.#toggle(key, version)
    this.#versions.delete(name)
  }

  #toggle(key: Uint8Array, version: number): void {
    sha256(concatBytes(key, u32Bytes(version))).forEach((byte, at) => (this.#digest[at]! ^= byte))
  }
}
