/**
 * Applies the links between records to a token's scopes, as the ledger applies them to consents:
 *
 * - An original is served only if the token may read every record that was made from it.
 * - A file or a drug that records cite is served only if the token may read one of them.
 *
 * The ledger knows the links, but not the types of records. Those come from descriptors that the
 * caller's own permits open. A record that does not open counts as outside the scopes.
 *
 * An original is a source document or message, and `made` lists the records made from it. A citer
 * is a record that cites the file or drug. A version is called open if its links let the token have
 * it.
 */
import { CITED_TYPES, ORIGINAL_TYPES } from '../../../interop/fhir/originals.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { LINK_DEPTH_MAX, type VersionName } from '../../../primitives/calls/charts/link-needs.ts'
import { RESOURCE_TYPES } from '../../../primitives/terminology/resource-types.ts'
import { versionKey } from '../readable.ts'
import type { LinkFinder } from './ledger-links.ts'
import { Listing, type Row } from './listing.ts'
import { DECISIONS_AT_ONCE } from './permits.ts'

/** A drug may have thousands of doses. One citer is tried first, and then this many times more. */
const CITERS_GROWTH = 32

export const mayHaveLinks = (type: string): boolean =>
  ORIGINAL_TYPES.has(type) || CITED_TYPES.has(type)

/** A chart as filtered by the ledger and the granular scopes, but not yet by links. */
export interface UnlinkedChart {
  /** Returns the rows of those records whose newest versions pass both filters. */
  rowsInScope(ids: readonly string[]): Promise<Row[]>
  isVersionInScope(id: string, version: number): Promise<boolean>
  /** Whether something that is permitted did not open, and may open at the next try. */
  readonly isUnsettled: boolean
}

export interface ScopeParts {
  /** Whether the token may read at least some resources of the type. */
  allows(type: string): boolean
  /** Whether a granular scope leaves only some of them. */
  limits(type: string): boolean
  readonly findLinks: LinkFinder
  chart(subject: string): UnlinkedChart
}

/**
 * What the last token's scopes left of each listing. A read session replaces its listing whenever
 * one of the permitted records changes or closes, so the result holds as long as the listing does.
 * Tokens with different queries never share a read session.
 */
const narrowingCache = new WeakMap<
  Listing,
  { readonly types: string; readonly open: Set<string> }
>()

const keyOf = ({ record, version }: VersionName): string => versionKey(record, version)
const typeOf = ({ descriptor }: Row): string => descriptor.resourceType ?? 'DocumentReference'
/** Groups versions by their chart's account, without duplicates. */
const bySubject = (versions: readonly VersionName[]): Map<string, VersionName[]> =>
  Map.groupBy(new Map(versions.map((each) => [keyOf(each), each])).values(), (each) => each.subject)

/** Decides, for one request, which records their links put outside the token's scopes. */
export class ScopeLinks {
  readonly #dependencies: ScopeParts
  /** The types whose links may lead out of the scopes. */
  readonly #linkedTypes = [...ORIGINAL_TYPES, ...CITED_TYPES]
  /** Whether each version may be served, by `versionKey`. */
  readonly #isAllowedByKey = new Map<string, boolean>()
  /**
   * The charts that have links into a merged account, whose changes their read sessions do not
   * follow.
   */
  readonly #linkedAcrossAccounts = new Set<string>()

  private constructor(dependencies: ScopeParts) {
    this.#dependencies = dependencies
    // A susceptibility repeats the result that names its organism. Only a granular scope can allow
    // one without the other, so only then are the links of Observations checked.
    if (dependencies.limits('Observation')) this.#linkedTypes.push('Observation')
  }

  /** Creates the checker, unless the token may read everything and so needs none. */
  static of(dependencies: ScopeParts): ScopeLinks | undefined {
    const mayReadAll = RESOURCE_TYPES.every(
      (type) => dependencies.allows(type) && !dependencies.limits(type),
    )
    return mayReadAll ? undefined : new ScopeLinks(dependencies)
  }

  /** Returns the `versionKey` of each of these packed versions that its links put out of scope. */
  async withheld(versions: readonly VersionName[]): Promise<Set<string>> {
    const unchecked = versions.filter((each) => !this.#isAllowedByKey.has(keyOf(each)))
    const open = await this.#allowedByLinks(unchecked, 0)
    for (const key of unchecked.map(keyOf)) this.#isAllowedByKey.set(key, open.has(key))
    return new Set(versions.map(keyOf).filter((key) => !this.#isAllowedByKey.get(key)))
  }

  /** As `withheld`, for any permitted rows of one chart. It returns their ids. */
  async withheldRows(subject: string, rows: readonly Row[]): Promise<Set<string>> {
    const versions = this.#linkable(subject, rows)
    const withheldKeys = await this.withheld(versions)
    return new Set(
      versions.filter((each) => withheldKeys.has(keyOf(each))).map(({ record }) => record),
    )
  }

  /**
   * Drops from `inScope` the rows that their links withhold. `permitted` is the same listing before
   * the granular scopes were applied, and is the key under which the result is cached.
   */
  async narrow(subject: string, permitted: Listing, inScope: Listing): Promise<Listing> {
    const types = String(RESOURCE_TYPES.filter((type) => this.#dependencies.allows(type)))
    const versions = this.#linkable(subject, inScope.ofTypes(this.#linkedTypes))
    const cached = narrowingCache.get(permitted)
    // This request's earlier results may be older than the listing, so they are not used.
    const open = cached?.types === types ? cached.open : await this.#allowedByLinks(versions, 0)
    // Cache the result only if the read session will learn of every change to it, and all has
    // opened.
    if (!this.#linkedAcrossAccounts.has(subject) && !this.#dependencies.chart(subject).isUnsettled)
      narrowingCache.set(permitted, { types, open })
    const withheldIds = new Set<string>()
    for (const each of versions) {
      const isAllowed = open.has(keyOf(each))
      this.#isAllowedByKey.set(keyOf(each), isAllowed)
      if (!isAllowed) withheldIds.add(each.record)
    }
    if (withheldIds.size === 0) return inScope
    return new Listing(inScope.rows.filter(({ id }) => !withheldIds.has(id)))
  }

  /**
   * Picks the rows whose links must be checked. Format 1 has no links. A type that the token may
   * not read is refused where it is asked for.
   */
  #linkable(subject: string, rows: readonly Row[]): VersionName[] {
    return rows
      .filter((row) => row.format !== 1 && this.#linkedTypes.includes(typeOf(row)))
      .filter((row) => this.#dependencies.allows(typeOf(row)))
      .map(({ id, version }) => ({ subject, record: id, version }))
  }

  /** The keys of the versions that their links leave open. All are judged together, to share decisions. */
  async #allowedByLinks(versions: readonly VersionName[], depth: number): Promise<Set<string>> {
    const open = new Set<string>()
    // Links that lead too deep count as outside the scopes.
    if (depth > LINK_DEPTH_MAX) return open
    for (const [subject, chartVersions] of bySubject(versions)) {
      const found = await this.#dependencies.findLinks(subject, chartVersions)
      // A version whose links are unknown (null) is dropped here, and so withheld.
      const linksOfVersions = found.flatMap((needs, at) =>
        needs ? { ...needs, key: keyOf(chartVersions[at]!) } : [],
      )
      const madeRecords = linksOfVersions.flatMap(({ made }) => made)
      const linked = madeRecords.concat(linksOfVersions.flatMap(({ citers }) => citers ?? []))
      if (linked.some((each) => each.subject !== subject)) this.#linkedAcrossAccounts.add(subject)

      const readable = await this.#readable(madeRecords, 'made', depth)
      const candidates = linksOfVersions.filter(({ made }) =>
        made.every((each) => readable.has(keyOf(each))),
      )
      for (const key of await this.#withReadableCiter(candidates, depth)) open.add(key)
    }
    return open
  }

  /** Returns the keys of the candidates that need no citer, or have one that the token may read. */
  async #withReadableCiter(
    candidates: readonly { readonly key: string; readonly citers: readonly VersionName[] | null }[],
    depth: number,
  ): Promise<Set<string>> {
    const open = new Set<string>()
    let undecided = candidates
    for (let from = 0, to = 1; undecided.length > 0; from = to, to *= CITERS_GROWTH) {
      const citersToTry = undecided.flatMap(({ citers }) => citers?.slice(from, to) ?? [])
      const readableCiters = await this.#readable(citersToTry, 'citer', depth)
      for (const { key, citers } of undecided) {
        const needsNoCiter = !citers
        if (needsNoCiter || citers.some((each) => readableCiters.has(keyOf(each)))) open.add(key)
      }
      undecided = undecided.filter(({ key, citers }) => !open.has(key) && citers!.length > to)
    }
    return open
  }

  /** The keys of the versions that the token may read, together with the newest of their records. */
  async #readable(
    versions: readonly VersionName[],
    role: 'made' | 'citer',
    depth: number,
  ): Promise<Set<string>> {
    const withoutLinks: string[] = []
    const linked: VersionName[] = []
    for (const [subject, chartVersions] of bySubject(versions)) {
      const chart = this.#dependencies.chart(subject)
      const ids = [...new Set(chartVersions.map(({ record }) => record))]
      const rows = new Map((await chart.rowsInScope(ids)).map((row) => [row.id, row]))
      await forEachBounded(chartVersions, DECISIONS_AT_ONCE, async (each) => {
        const row = rows.get(each.record)
        if (row === undefined || !this.#dependencies.allows(typeOf(row))) return
        // The row is of the newest version. An earlier one needs its own check, unless it is behind
        // an original, which the ledger has checked, and no granular scope limits its type.
        const isCoveredByRow =
          row.version === each.version ||
          (role === 'made' && !this.#dependencies.limits(typeOf(row)))
        if (!isCoveredByRow && !(await chart.isVersionInScope(each.record, each.version))) return
        if (this.#linkedTypes.includes(typeOf(row))) linked.push(each)
        else withoutLinks.push(keyOf(each))
      })
    }
    return new Set([...withoutLinks, ...(await this.#allowedByLinks(linked, depth + 1))])
  }
}
