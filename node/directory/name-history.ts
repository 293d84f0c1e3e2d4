/**
 * Remembers which name each staff account had at each block time, as this node saw it (ADR 0148).
 *
 * An operator key can sign any past into its directory. It cannot change this history, so a reader
 * of an audit trail can ask where the two differ. Only keyed hashes of the names are kept.
 */
import { createHmac, hkdfSync } from 'node:crypto'
import { rm } from 'node:fs/promises'
import { forEachBounded } from '../../primitives/bounded.ts'
import { fromHex, toHex, u32Bytes, utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import type { Logger } from '../../primitives/ports.ts'
import {
  INSTITUTION_ENTRY,
  PART_COUNT,
  partOf,
  type FormerName,
} from '../../primitives/staff-directory/staff-directory-parts.ts'
import type { StaffEntry } from '../../primitives/staff-directory/staff-directory.ts'
import { EncryptedFiles } from '../../storage/encrypted-files.ts'
import { KeyedLock } from '../../storage/keyed-lock.ts'
import { PARTS, slotOf } from './directory-formats.ts'
import { UNREADABLE, type DirectoryStore } from './directory-store.ts'
import {
  compareTimelines,
  spliceTimelines,
  UNLISTED,
  type NameChange,
  type Timeline,
} from './name-timeline.ts'

/** A new node gets a directory's documents one by one, so it accepts their past for this long. */
const SETTLING_MS = 60_000
const FILE_BYTES_MAX = 64 * 1024 * 1024
const WRITES_AT_ONCE = 8

interface Seen {
  /** Until then, by the node's clock, the directory's word counts for the time before `sinceMs`. */
  readonly settledMs: number
  readonly timeline: Timeline
}

/** One file: the accounts, in hex, that belong to one part of one member's directory. */
interface Shard {
  readonly slot: number
  readonly sinceMs: number
  readonly accounts: Readonly<Record<string, Seen>>
}

interface Place {
  readonly member: number
  readonly part: number
}

export interface NameHistoryOptions {
  readonly folder: string
  /** The node's attestation seed. */
  readonly secret: Uint8Array
}

export interface NameHistoryParts {
  readonly stores: Readonly<Record<'main' | 'parts', Pick<DirectoryStore, 'get' | 'all'>>>
  /** The time of the newest executed block. Audit entries up to that time exist already. */
  readonly blockTimeMs: () => number
  readonly nowMs: () => number
  readonly logger: Logger
}

export interface NameChanges {
  /** For earlier times, this node has taken the word of the first directory that it got. */
  readonly sinceMs: number
  readonly items: (NameChange & { readonly account: string })[]
  /** What was compared with the history. A reader may have got another document elsewhere. */
  readonly names: { readonly account: string; readonly name: string; readonly untilMs: number }[]
}

interface Listed extends Pick<StaffEntry, 'account' | 'name'> {
  readonly former: readonly FormerName[]
}

export class NameHistory {
  readonly #folder: string
  readonly #parts: NameHistoryParts
  readonly #files: EncryptedFiles
  readonly #hashKey: Uint8Array
  readonly #shards = new Map<number, Shard>()
  readonly #locks = new KeyedLock()
  #sinceMs = 0

  constructor({ folder, secret }: NameHistoryOptions, parts: NameHistoryParts) {
    const keys = new Uint8Array(hkdfSync('sha256', secret, '', 'stele/name-history/v1', 64))
    this.#folder = folder
    this.#parts = parts
    this.#files = new EncryptedFiles(
      { directory: folder, valueBytesMax: FILE_BYTES_MAX },
      keys.slice(0, 32),
    )
    this.#hashKey = keys.slice(32)
  }

  /** Call it once the stores have started, and before they take a document. */
  async start(): Promise<void> {
    await this.#load()
    const [first] = this.#shards.values()
    this.#sinceMs = first?.sinceMs ?? this.#parts.nowMs()
    for (const { directory } of this.#parts.stores.main.all())
      await this.note(directory, first === undefined)
  }

  /**
   * Notes the names that hold from the next block on. Call it when a document has been stored.
   * With `isBaseline`, the stores hold whole directories, whose past is accepted only this once.
   */
  note(
    { member, part }: { readonly member: number; readonly part?: number },
    isBaseline = false,
  ): Promise<void> {
    const numbers = part === undefined ? [...Array(PART_COUNT).keys()] : [part]
    const fromMs = this.#parts.blockTimeMs() + 1
    return this.#locks.run(String(member), () =>
      forEachBounded(numbers, WRITES_AT_ONCE, (each) =>
        this.#notePart({ member, part: each }, fromMs, isBaseline),
      ),
    )
  }

  findChanges(member: number, accounts: readonly string[]): NameChanges {
    const byPart = Map.groupBy(accounts, (account) => partOf(fromHex(account)))
    const items = [...byPart].flatMap(([part, wanted]) => {
      const claimed = this.#readClaims({ member, part }, (account) => wanted.includes(account))
      const seen = this.#shards.get(slotOf(PARTS, { member, part }))?.accounts
      return wanted.flatMap((account) =>
        compareTimelines(
          seen?.[account]?.timeline ?? UNLISTED,
          claimed.get(account) ?? UNLISTED,
        ).map((change) => ({ account, ...change })),
      )
    })
    const names = [...byPart]
      .flatMap(([part, wanted]) => [
        ...this.#readListed({ member, part }, (account) => wanted.includes(account)),
      ])
      .flatMap(([account, listed]) =>
        [...listed.former, { name: listed.name, untilMs: Infinity }].map(({ name, untilMs }) => ({
          account,
          name,
          untilMs: Math.min(Number(untilMs), Number.MAX_SAFE_INTEGER),
        })),
      )
    return { sinceMs: this.#sinceMs, items, names }
  }

  async #load(): Promise<void> {
    try {
      await this.#files.start()
      for await (const { value } of this.#files.entries()) {
        const shard = JSON.parse(new TextDecoder().decode(value)) as Shard
        this.#shards.set(shard.slot, shard)
      }
    } catch (error) {
      const code = errorCode(error) ?? ''
      if (!UNREADABLE.includes(code)) throw error
      this.#parts.logger.warn({ code }, 'the history of staff names does not open, and starts anew')
      this.#shards.clear()
      await rm(this.#folder, { recursive: true })
      await this.#files.start()
    }
  }

  async #notePart(place: Place, fromMs: number, isBaseline: boolean): Promise<void> {
    const slot = slotOf(PARTS, place)
    const before = this.#shards.get(slot)?.accounts ?? {}
    const claims = this.#readClaims(place)
    const nowMs = this.#parts.nowMs()
    const accounts: Record<string, Seen> = {}
    for (const account of new Set([...Object.keys(before), ...claims.keys()])) {
      const claimed = claims.get(account) ?? UNLISTED
      const unseen: Seen = isBaseline
        ? { settledMs: 0, timeline: claimed }
        : { settledMs: nowMs + SETTLING_MS, timeline: UNLISTED }
      const { settledMs, timeline: known } = before[account] ?? unseen
      const isSettling = nowMs < settledMs
      const past = isSettling ? spliceTimelines(claimed, this.#sinceMs, known) : known
      const present = spliceTimelines(past, fromMs, claimed)
      // A node that replays old blocks must not take the directory's word for their time again.
      const isSame = compareTimelines(past, claimed).every(({ untilMs }) => untilMs <= nowMs)
      accounts[account] = { settledMs, timeline: isSame ? past : present }
    }
    if (JSON.stringify(accounts) === JSON.stringify(before)) return
    const shard = { slot, sinceMs: this.#sinceMs, accounts }
    await this.#files.put(u32Bytes(slot), utf8Bytes(JSON.stringify(shard)))
    this.#shards.set(slot, shard)
  }

  /** What the stored directory says of each account of a part, by the rule of `nameAt`. */
  #readClaims(
    place: Place,
    isWanted: (account: string) => boolean = () => true,
  ): Map<string, Timeline> {
    const listed = [...this.#readListed(place, isWanted)]
    return new Map(listed.map(([account, entry]) => [account, this.#hashNames(entry)]))
  }

  #readListed(place: Place, isWanted: (account: string) => boolean): Map<string, Listed> {
    const { stores } = this.#parts
    const main = stores.main.get(place.member)?.directory
    const part = stores.parts.get(slotOf(PARTS, place))?.directory
    const former = Map.groupBy(part?.former ?? [], ({ account }) => toHex(account))
    const institution = main?.name ? [{ account: INSTITUTION_ENTRY, name: main.name }] : []
    const entries = [...institution, ...(main?.staff ?? []), ...(part?.staff ?? [])].filter(
      ({ account }) => partOf(account) === place.part && isWanted(toHex(account)),
    )
    return new Map(
      entries.map((entry) => {
        const account = toHex(entry.account)
        return [account, { ...entry, former: former.get(account) ?? [] }]
      }),
    )
  }

  #hashNames(entry: Listed): Timeline {
    const hash = (name: string): string =>
      createHmac('sha256', this.#hashKey)
        .update(entry.account)
        .update(name)
        .digest('hex')
        .slice(0, 24)
    const periods = []
    let fromMs = 0
    for (const { name, untilMs } of entry.former) {
      if (untilMs <= fromMs) continue
      periods.push({ fromMs, name: hash(name) })
      fromMs = Math.min(Number(untilMs), Number.MAX_SAFE_INTEGER)
    }
    return [...periods, { fromMs, name: hash(entry.name) }]
  }
}
