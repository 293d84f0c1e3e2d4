/**
 * The node's half of the read cache: watches one reader's rights to one chart, and lists the
 * records that change under them.
 *
 * While `advance` returns true, the reader's rights are unchanged, and every held record that was
 * corrected or closed is in `changes`. That includes a record that closed through a link to
 * another. `changes` only grows, because gateways remember a position in it. It names a record only
 * if the reader may open it or has been given it, so it reveals no withheld record. Where the watch
 * cannot tell what changed, it ends, which costs the gateway new decisions.
 *
 * Call `start` once, and `advance` before each later use. Call `hold` with the entries of each
 * permit; the gateway may cache them only if it returns true. If `advance` returns false or throws,
 * drop the watch, since it may have skipped a change.
 */
import { randomBytes } from 'node:crypto'
import { authorityFor } from '../../contracts/access/authority.ts'
import type { Authority, ChartUse, UseSources } from '../../contracts/access/authority.ts'
import { readEntries } from '../../contracts/charts/excerpt.ts'
import { heads } from '../../contracts/charts/tables.ts'
import { readerOf, sourcesAt } from '../../contracts/index.ts'
import type { StateView } from '../../contracts/runtime/ports.ts'
import { bytesToText, equalBytes, toHex } from '../../primitives/bytes.ts'
import { recordIdOf, tagsOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { isLinkTag, marksOf } from '../../primitives/calls/charts/link-tags.ts'
import { textToBytes } from '../../state/tree/digest.ts'
import { keysOf, revisionOf, rowAt } from './chart-walk.ts'
import { RightsWatch } from './rights-watch.ts'

/** Beyond these, starting again is cheaper than following. */
const LIMITS = { keysPerCheck: 4096, changes: 20_000 } as const

const citationsOf = (entry: ChartEntry): Uint8Array[] =>
  tagsOf(entry).filter((tag) => isLinkTag(tag, 'citation'))

export class ReadSessionWatch {
  readonly id = randomBytes(16).toString('hex')
  /** Record ids in hex, oldest change first. */
  readonly changes: string[] = []
  readonly #use: ChartUse
  readonly #rights: RightsWatch
  /** The entry keys that the gateway has been given. Only their closing is told. */
  readonly #held = new Set<string>()
  /**
   * An entry key or a citation tag → the keys of the held entries that its change may close. Most
   * have one, which needs no set.
   */
  readonly #dependants = new Map<string, string | Set<string>>()
  #revision: number

  private constructor(use: ChartUse, rights: RightsWatch, revision: number) {
    this.#use = use
    this.#rights = rights
    this.#revision = revision
  }

  /** Undefined if a request would be denied, and in an emergency, where each request is decided. */
  static start(view: StateView, use: ChartUse, nowMs: bigint): ReadSessionWatch | undefined {
    if (use.purpose === 'BTG') return undefined
    const rights = RightsWatch.start(view, use, nowMs)
    return rights && new ReadSessionWatch(use, rights, revisionOf(readerOf(view), use.subject))
  }

  /** An estimate of its memory. */
  get bytes(): number {
    return (
      this.#rights.bytes +
      80 * this.#held.size +
      300 * this.#dependants.size +
      100 * this.changes.length
    )
  }

  /** No other tag changes the verdict on an entry that has no link marks. */
  get tags(): ReadonlySet<string> {
    return this.#rights.tags
  }

  /** For the entries of a permit. False if one is closed, or depends on a chart that is not watched. */
  hold(entries: readonly ChartEntry[], authority: Authority): boolean {
    const isOpen = (entry: ChartEntry): boolean => authority.groundFor(entry) !== undefined
    return entries.every(isOpen) && this.holdJudged(entries, authority)
  }

  /** As `hold`, for the very objects on which `authority` has just given a ground. */
  holdJudged(entries: readonly ChartEntry[], { links }: Authority): boolean {
    for (const entry of entries) {
      const relied = links?.reliedOn(entry) ?? []
      if (relied.some(({ chart }) => !equalBytes(chart.subject, this.#use.subject))) return false
      const name = bytesToText(entry.key)
      this.#held.add(name)
      for (const each of relied) this.#addDependant(each.entry.key, name)
      // A drug that stood alone closes when a closed record is the first to cite it.
      for (const tag of marksOf(entry)?.citedBy ?? []) this.#addDependant(tag, name)
    }
    return true
  }

  #addDependant(cause: Uint8Array, name: string): void {
    const causeName = bytesToText(cause)
    const known = this.#dependants.get(causeName)
    if (known === undefined) this.#dependants.set(causeName, name)
    else if (typeof known !== 'string') known.add(name)
    else if (known !== name) this.#dependants.set(causeName, new Set([known, name]))
  }

  #dependantsOf(cause: Uint8Array): Uint8Array[] {
    const known = this.#dependants.get(bytesToText(cause)) ?? []
    return (typeof known === 'string' ? [known] : [...known]).map((name) => textToBytes(name))
  }

  /**
   * Holds the permitted ones among these records, and returns their newest versions, with 0 for the
   * others. Undefined if one cannot be held. `sources` must be at the state of the last `advance`.
   */
  holdPermitted(sources: UseSources, records: readonly Uint8Array[]): number[] | undefined {
    const authority = authorityFor(sources, this.#use)
    if (typeof authority === 'string') return undefined
    const chart = readEntries(sources.reader, this.#use.subject)
    const entries = records.map((record) => {
      const entry = chart.byId(record)?.newest
      return entry && authority.groundFor(entry) && entry
    })
    const permitted = entries.filter((entry) => entry !== undefined)
    return this.holdJudged(permitted, authority)
      ? entries.map((entry) => entry?.version ?? 0)
      : undefined
  }

  /** Catches up with `view`. After false, the watch must be dropped. */
  advance(view: StateView, nowMs: bigint): boolean {
    if (!this.#rights.holds(view, nowMs)) return false
    const reader = readerOf(view)
    const { subject } = this.#use
    const { revision = 0, erased = false } = reader.get(heads, subject) ?? {}
    if (erased || revision < this.#revision) return false
    if (revision === this.#revision) return true

    const keys: Uint8Array[] = []
    for (; this.#revision < revision; this.#revision++) {
      const named = keysOf(rowAt(reader, subject, this.#revision))
      if (named.length === 0 || keys.push(...named) > LIMITS.keysPerCheck) return false
    }
    const authority = authorityFor(sourcesAt(reader, nowMs), this.#use)
    if (typeof authority === 'string') return false
    const chart = readEntries(reader, subject)
    const newestOf = (named: readonly Uint8Array[]): ChartEntry[] =>
      chart.named(named).map(({ newest }) => newest)
    const isOpen = (entry: ChartEntry): boolean => authority.groundFor(entry) !== undefined
    const changed = newestOf(keys)
    if (this.#mayOpenOthers(changed.filter(isOpen))) return false
    const dependants = newestOf(
      [...keys, ...changed.flatMap(citationsOf)].flatMap((cause) => this.#dependantsOf(cause)),
    )
    // One that was closed and is open again must be listed again.
    const isAsBefore = (entry: ChartEntry): boolean =>
      this.#held.has(bytesToText(entry.key)) && this.hold([entry], authority)
    for (const entry of new Set([...changed, ...dependants.filter((each) => !isAsBefore(each))])) {
      if (isOpen(entry) || this.#held.delete(bytesToText(entry.key)))
        this.changes.push(toHex(recordIdOf({ subject }, entry)))
    }
    return this.changes.length <= LIMITS.changes
  }

  /** Whether these open entries cite a file or a drug that the reader has not been given. */
  #mayOpenOthers(entries: readonly ChartEntry[]): boolean {
    const among = new Set(entries.flatMap((each) => marksOf(each)?.citedBy ?? []).map(bytesToText))
    return entries
      .flatMap(citationsOf)
      .map(bytesToText)
      .some((tag) => !among.has(tag) && !this.#dependants.has(tag))
  }
}
