/**
 * What one request may see of one chart: what its caller's read session holds, and what new permits
 * open. If the institution's own node is honest, the request sees every revocation and correction
 * that was committed before it began.
 *
 * Three limits apply, in this order: the ledger's decision, a granular scope's query, and the links
 * to records outside the token's scopes. A read session holds all that the ledger permits, so
 * `listing`, `proposal`, `open` and `version` apply the other two for each request. No content
 * leaves in any other way. `rowsOf` and `rowsInScope` return descriptors before all limits have been
 * applied, so their rows must not be served.
 *
 * A record has a descriptor, which says what it is, and a body. A row is the descriptor of its
 * newest version, and a listing is the rows of a chart. A proposal is a listing of only the records
 * that may fit a search. Records are packed (format 2) or older (format 1), and an older one needs
 * a decision of its own. "Unlinked" means before the third limit.
 *
 * The cache is used in this order:
 *
 * 1. `#check` asks the institution's own node whether the read session still holds. Without that
 *    answer there is no read session, and the ledger decides everything.
 * 2. Before it asks for a permit, a method notes `session.seen` as `asOf`.
 * 3. `#cache` caches the result under that `asOf`, and only if the node now watches those records. A
 *    slow permit thus cannot overwrite a change that another request has learned of.
 *
 * In an outage there is no read session, so the custodian journals all that a request opens.
 *
 * A `Chart` remembers the node's answer, so it must not be used for a later request.
 */
import type { UnappliedMessages } from '../../../client/charts/types.ts'
import { unappliedOf } from '../../../client/charts/unapplied.ts'
import type { Question } from '../../../custodian-api/messages/candidates.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import type { EntryPart } from '../../../primitives/calls/charts/chart-requests.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { readableAccountsOf } from '../readable.ts'
import type { ChartOptions } from './chart-options.ts'
import { listPages, partOfAll, requestLists, type Bodies, type Extent } from './chart-pages.ts'
import { gapsIn, retryableIds } from './gaps.ts'
import { decisionsFor, inPackOrder, Listing, wantedOf, type Row, type Wanted } from './listing.ts'
import { OpenedBodies, parseInBatches } from './opened-bodies.ts'
import { listPacked, type PackedListing } from './packed-listing.ts'
import { collect, DECISIONS_AT_ONCE, NEWEST_VERSION, Permits, unavailable } from './permits.ts'
import { NEEDS_NETWORK, rowsIn, type Opened, type Permitted } from './permits.ts'
import { proposeAll, type Propose } from './proposals.ts'
import { Names, type ReferenceTarget } from '../../../interop/fhir/record-references.ts'
import type { UnlinkedChart } from './scope-links.ts'
import { servedOf, withOnePatient, type Served } from './served.ts'
import { askOwnNode, checkedFrom, WITHOUT_QUORUM } from './session-check.ts'
import type { ChartParts, Checked } from './session-check.ts'
import { readSessionName, ReadSessions, type Proposal, type ReadSession } from './read-sessions.ts'

/** The estimated bytes of one record's identifiers in an index of names. */
const IDENTIFIERS_WEIGHT = 1000

export class Chart implements UnlinkedChart {
  readonly subject: Uint8Array
  readonly hex: string
  /** The permitted records that could not be read, each with its error code. */
  readonly missing = new Map<string, string>()
  /** The opened records whose descriptors lack the id that their source gave them. */
  readonly unnamed = new Map<string, ReferenceTarget>()
  /** Set if the chart's keeper has had unapplied messages for minutes. It is never cached. */
  unapplied: UnappliedMessages | undefined
  /** The chart has permitted records, but none of them can be read for now. */
  isOutOfReach = false
  /** A proposal has taken the place of the listing. */
  isProposed = false
  /** This request has got a permit for bodies or for a listing, even one that opened nothing. */
  hasPermit = false
  readonly #context: GatewayContext
  readonly #caller: Caller
  readonly #options: ChartOptions
  readonly #permits: Permits | undefined
  readonly #sessions: ReadSessions | undefined
  readonly #sessionName: string
  readonly #opened = new OpenedBodies()
  /** The versions, as `id/version`, that a granular scope has rejected. */
  readonly #outOfScope = new Set<string>()
  #hasFailed = false
  #checked: Promise<Checked> | undefined
  #checkedWithOlder: Promise<Checked> | undefined
  #unlinked: Promise<Record<'permitted' | 'inScope', Listing>> | undefined
  #listing: Promise<Listing> | undefined

  constructor(context: GatewayContext, caller: Caller, subject: Uint8Array, options: ChartOptions) {
    this.subject = subject
    this.hex = toHex(subject)
    this.#context = context
    this.#caller = caller
    this.#options = options
    this.#permits = options.isClosed ? undefined : new Permits(context, caller, subject)
    const mayCache = options.usesSession && context.outage === undefined
    this.#sessions = mayCache ? context.service(ReadSessions) : undefined
    this.#sessionName = readSessionName(caller, this.hex) + (options.filter?.name ?? '')
  }

  get isListed(): boolean {
    return this.#listing !== undefined
  }

  /** Whether a permitted read failed in a way that a retry may cure. */
  get isUnsettled(): boolean {
    return this.#hasFailed || retryableIds(this.missing).length > 0
  }

  /** The patient's accounts that the caller may open, the survivor first; or else only this one. */
  async accounts(): Promise<readonly string[]> {
    const { accounts } = await (this.#checked ?? this.#checkToList())
    return accounts ?? readableAccountsOf(this.#context, this.#caller, this.hex)
  }

  /**
   * Lists the records that the caller may see: none, if the chart is withheld or does not exist. If
   * the ledger must be asked, the same decisions also open the `bodies`.
   */
  listing(bodies: Bodies = 0): Promise<Listing> {
    this.#listing ??= this.#listUnlinked(bodies).then(
      ({ permitted, inScope }) =>
        this.#options.links?.narrow(this.hex, permitted, inScope) ?? inScope,
    )
    return this.#listing
  }

  /** Lists only the records that may fit (see proposals.ts). Undefined means: use `listing`. */
  async proposed(question: Question, bodiesMax = 0): Promise<Listing | undefined> {
    return (await this.proposal((parts) => proposeAll(parts, question, bodiesMax)))?.listing
  }

  /** As `proposed`, with the caller's choice of how to ask the custodian. */
  async proposal(propose: Propose): Promise<Proposal | undefined> {
    if (this.isListed || this.#options.filter) return undefined
    const { isDivided, session, older, revision } = await this.#checkToList()
    // A proposal is only for a large chart that its read session has not listed, and that is known
    // to have no format 1 records.
    const isAllPacked = older?.length === 0
    if (!isDivided || !session || session.listed || !isAllPacked) return undefined
    const describe = (ids: readonly string[]) =>
      this.#fetch(session, ids.map(wantedOf), 'descriptor')
    const open = async (ids: readonly string[]) => {
      const asOf = session.seen
      const pages = await this.#fetch(session, ids.map(wantedOf), 'body')
      this.#cache(session, asOf, pages ?? [])
      return pages
    }
    const readsAllTypes = this.#options.links === undefined
    const found = await this.#catchChartFailure(
      propose({ ...this.#dependencies, session, revision, readsAllTypes, describe, open }),
    )
    // Null means that nothing could be proposed. Undefined means that there is nothing to serve.
    if (found === null) return undefined
    if (found === undefined) return { listing: new Listing([]) }
    this.isProposed = true
    this.#updateCacheWeight(session)
    const { rows } = found.listing
    const withheld = await this.#options.links?.withheldRows(this.hex, rows)
    if (!withheld?.size) return found
    return { ...found, listing: new Listing(rows.filter(({ id }) => !withheld.has(id))) }
  }

  /**
   * Lets a proposal stand for the whole chart in this request, so that references and the Patient
   * are looked for in it alone.
   */
  limitTo(listing: Listing): void {
    this.#listing = Promise.resolve(listing)
  }

  /** Forgets the bodies and gaps of a proposal that was given up, before the chart is listed. */
  forgetOpened(): void {
    this.#opened.clear()
    if (!this.isListed) this.missing.clear()
  }

  /** Returns the rows of those records that the ledger and the granular scopes permit. */
  async rowsInScope(ids: readonly string[]): Promise<Row[]> {
    const session = await this.#session()
    const hasListing = this.#unlinked !== undefined || session?.listed !== undefined
    if (hasListing) {
      const { inScope } = await this.#listUnlinked(0)
      return ids.flatMap((id) => inScope.byId.get(id) ?? [])
    }
    const openedRows = ids.flatMap((id) => this.#opened.find(session, id)?.row ?? [])
    const wanted = ids.filter((id) => !this.#opened.find(session, id)).map(wantedOf)
    const pages =
      (await this.#catchChartFailure(this.#fetch(undefined, wanted, 'descriptor'))) ?? []
    const inScope = await this.#inScope(new Listing(openedRows.concat(rowsIn(pages))))
    return [...inScope.rows]
  }

  async isVersionInScope(id: string, version: number): Promise<boolean> {
    const read = this.#version(fromHex(id), version).then((item) => item && this.#serve(item))
    return (await this.#catchRecordFailure(id, read)) !== undefined
  }

  /** The rows of the permitted ones among these records. */
  async rowsOf(ids: readonly string[]): Promise<Row[]> {
    const wanted = ids.map(wantedOf)
    const pages = await this.#fetch(undefined, wanted, 'descriptor')
    if (pages === undefined) return []
    const packed = new Listing(rowsIn(pages))
    const isDone = ids.every((id) => packed.byId.has(id) || !this.#mayBeFormatOne(id))
    const { byId } = isDone ? packed : await this.listing()
    return ids.flatMap((id) => byId.get(id) ?? [])
  }

  /**
   * Returns the cache of results by row that has this name. It lasts for the read session, so later
   * pages reuse it. `isFresh` replaces it with an empty one.
   */
  async memo<T>(name: string, isFresh = false): Promise<WeakMap<Row, T>> {
    const memos = (await this.#session())?.memos
    const memo = (isFresh ? undefined : memos?.get(name)) ?? new WeakMap()
    memos?.set(name, memo)
    return memo as WeakMap<Row, T>
  }

  targetOf({ id, descriptor }: Row): ReferenceTarget {
    const { resourceType: type = 'DocumentReference', id: sourceId, fullUrl } = descriptor
    return { type, id: type === 'Patient' ? this.hex : id, sourceId, fullUrl }
  }

  /** Indexes the records that references can point at. A `type` adds its bodies' identifiers. */
  async names(type = ''): Promise<Names> {
    const listing = await this.listing()
    const cachedNames = listing.names.get(type)
    if (cachedNames !== undefined) return cachedNames
    const targets = type
      ? (await this.ofTypes([type])).map(({ target }) => target)
      : listing.rows.map((row) => this.targetOf(row))
    const names = new Names(targets)
    // Cache the index, unless another request has done so meanwhile, or some bodies did not open.
    const mayLackBodies = type !== '' && (this.missing.size > 0 || this.#hasFailed)
    if (listing.names.has(type) || mayLackBodies) return names
    listing.names.set(type, names)
    if (type) listing.weight += IDENTIFIERS_WEIGHT * targets.length
    this.#updateCacheWeight(await this.#session())
    return names
  }

  /** Opens the bodies of these types only. */
  async ofTypes(types: readonly string[]): Promise<Served[]> {
    const isOnlyPatient = String(types) === 'Patient'
    const patients = isOnlyPatient ? await this.#patientsUnlisted() : []
    const rows = patients.length > 0 ? patients : (await this.listing()).ofTypes(types)
    const served = await collect(this.open(rows))
    return withOnePatient(served).filter(({ type }) => types.includes(type))
  }

  /** The newest versions of the permitted ones among these records. */
  async records(records: readonly Uint8Array[]): Promise<Served[]> {
    const listing = await this.#listing
    const ids = [...new Set(records.map((record) => toHex(record)))]
    const wanted = ids.map((id) => listing?.byId.get(id) ?? wantedOf(id))
    return collect(this.open(wanted))
  }

  /** Reads one version of a record, if it is permitted. Version 0 means the newest. */
  async version(record: Uint8Array, version: number): Promise<Served | undefined> {
    const found = await this.#version(record, version)
    if (found === undefined) return undefined
    const [item] = await this.#withinLinks([found])
    if (item === undefined && this.isUnsettled) throw unavailable('a linked record did not open')
    return item && this.#serve(item)
  }

  /** Reads the newest versions of the permitted records, in bounded batches and in no order. */
  open(wanted: readonly Wanted[]): AsyncGenerator<Served[]> {
    return this.#batches(wanted, async (part) => this.#withinLinks(await this.#bodies(part)))
  }

  /** Drops the records that are withheld for their links to records outside the token's scopes. */
  async #withinLinks(items: Opened[]): Promise<Opened[]> {
    const withheld = await this.#options.links?.withheldRows(
      this.hex,
      items.map(({ row }) => row),
    )
    return withheld?.size ? items.filter(({ row }) => !withheld.has(row.id)) : items
  }

  async #version(record: Uint8Array, version: number): Promise<Opened | undefined> {
    const session = await this.#session()
    const cached = this.#opened.find(session, toHex(record))
    if (cached && [NEWEST_VERSION, cached.row.version].includes(version)) return cached
    const asOf = session?.seen ?? 0
    const found = await this.#permits?.single(session?.id, record, version)
    if (found) this.hasPermit = true
    if (found && version === NEWEST_VERSION) this.#cache(session, asOf, [found])
    return found?.items[0]
  }

  /** Fetches and parses records in batches, and leaves out those that fail. */
  #batches(
    wanted: readonly Wanted[],
    fetch: (part: readonly Wanted[]) => Promise<Opened[]>,
  ): AsyncGenerator<Served[]> {
    return parseInBatches(
      wanted,
      (part) => this.#catchChartFailure(fetch(part)),
      (item) => this.#catchRecordFailure(item.row.id, this.#serve(item)),
    )
  }

  /** Gets these bodies with as few decisions as possible, for `open` to serve later. */
  async preload(wanted: readonly Wanted[]): Promise<void> {
    await this.#catchChartFailure(
      this.#bodies(inPackOrder(wanted.filter(({ format }) => format !== 1))),
    )
  }

  #listUnlinked(bodies: Bodies): Promise<Record<'permitted' | 'inScope', Listing>> {
    this.#unlinked ??= this.#list('listed', bodies).then(async (permitted) => ({
      permitted,
      inScope: await this.#inScope(permitted),
    }))
    return this.#unlinked
  }

  /** Applies the granular scopes. That needs the bodies, so the result for each row is cached. */
  async #inScope(all: Listing): Promise<Listing> {
    const { filter } = this.#options
    const limitedRows = new Set(
      filter && all.ofTypes(all.types.filter((type) => filter.limits(type))),
    )
    if (limitedRows.size === 0) return all
    const isAdmitted = await this.memo<boolean>('scopes')
    const untested = [...limitedRows].filter((row) => !isAdmitted.has(row))
    for await (const batch of this.#batches(untested, (part) => this.#bodies(part)))
      for (const { record } of batch) isAdmitted.set(all.byId.get(toHex(record))!, true)
    for (const row of untested)
      if (this.#outOfScope.has(`${row.id}/${row.version}`)) isAdmitted.set(row, false)
    return new Listing(all.rows.filter((row) => !limitedRows.has(row) || isAdmitted.get(row)))
  }

  /** Asks the own node about the read session. With `older`, it also lists the format 1 records. */
  async #check({ older }: { older: boolean }): Promise<Checked> {
    if (this.#options.isClosed)
      return { session: undefined, isDivided: false, older: [], accounts: [this.hex] }
    const asked = { older, ...this.#sessions?.position(this.#sessionName) }
    const freshness = this.#context.outage ? WITHOUT_QUORUM : this.#caller.freshness?.('read')
    const state = await askOwnNode(this.#dependencies, { ...asked, ...freshness })
    if (state?.unapplied) this.unapplied = unappliedOf(state.unapplied)
    return checkedFrom(state, this.#sessions?.resume(this.#sessionName, state), this.hex)
  }

  get #dependencies(): ChartParts {
    return { context: this.#context, caller: this.#caller, subject: this.subject }
  }

  /** Returns the read session, once the node has confirmed it for this request. */
  async #session(): Promise<ReadSession | undefined> {
    if (this.#sessions === undefined) return undefined
    this.#checked ??= this.#check({ older: false })
    return (await this.#checked).session
  }

  /** As `#check`, with the list of format 1 records that a listing needs. It asks only once. */
  #checkToList(): Promise<Checked> {
    this.#checkedWithOlder ??= this.#check({ older: true })
    this.#checked = this.#checkedWithOlder
    return this.#checked
  }

  /** Finds the Patient rows without listing all of a large chart. Empty if that is no gain. */
  async #patientsUnlisted(): Promise<Row[]> {
    const { isDivided, session } = await this.#checkToList()
    if (!isDivided || this.isListed || session?.listed) return []
    return (await this.#list('summary', 0)).ofTypes(['Patient'])
  }

  /**
   * Lists the packed records, and adds those in format 1. Records that do not open go to `missing`.
   */
  async #list(extent: Extent, bodies: Bodies): Promise<Listing> {
    const { session, older: olderFromNode } = await this.#checkToList()
    const list = () => this.#listPacked(session, extent, bodies)
    const packed = await this.#catchChartFailure(session ? session.lock.run(extent, list) : list())
    if (packed === undefined) return new Listing([])
    const { listing, permit } = packed
    for (const [id, code] of listing.gaps) this.missing.set(id, code)
    const inFormatOne =
      olderFromNode?.map((each) => ({ ...each, record: fromHex(each.record) })) ??
      (await this.#permits!.listOlder(permit!, (warning) => void (this.unapplied = warning)))
    const isPacked = (id: string): boolean => listing.byId.has(id) || listing.gaps.has(id)
    const older = inFormatOne.filter(({ record }) => !isPacked(toHex(record)))
    if (extent === 'listed' && listing.rows.length + older.length === 0)
      this.isOutOfReach = retryableIds(listing.gaps).length > 0
    if (older.length === 0) return listing
    const { items, missing } = await this.#permits!.older(older, partOfAll(bodies))
    for (const [id, code] of missing) this.missing.set(id, code)
    this.#opened.add(items)
    return new Listing([...listing.rows, ...items.map(({ row }) => row)])
  }

  /** Lists the packed records, and caches the bodies that open with them. Undefined for a denial. */
  async #listPacked(
    session: ReadSession | undefined,
    extent: Extent,
    bodies: Bodies,
  ): Promise<PackedListing | undefined> {
    const permits = this.#permits
    const parts = { ...this.#dependencies, checked: await this.#checkToList() }
    return listPacked(session, extent, {
      askAll: async () => permits && listPages({ ...parts, permits }, extent, bodies),
      askFor: (ids) => this.#fetch(session, ids.map(wantedOf), partOfAll(bodies)),
      onPages: (pages, asOf) => {
        if (bodies === 'clinical') this.#opened.hold(pages)
        this.#cache(session, asOf, pages)
      },
    })
  }

  /** Asks for records in parallel decisions, and adds gaps to `missing`. Undefined for a denial. */
  async #fetch(
    session: ReadSession | undefined,
    wanted: readonly Wanted[],
    part: EntryPart,
  ): Promise<Permitted[] | undefined> {
    const pages = await requestLists(this.#permits, session?.id, decisionsFor(wanted), () => part)
    for (const [id, code] of gapsIn(pages ?? [])) this.missing.set(id, code)
    return pages
  }

  /**
   * Gets the permitted bodies: from the caches, then from packs, and then one by one in format 1.
   */
  async #bodies(wanted: readonly Wanted[]): Promise<Opened[]> {
    if (this.#options.isClosed) return []
    const session = await this.#session()
    const asOf = session?.seen ?? 0
    const bodiesById = new Map(wanted.map(({ id }) => [id, this.#opened.find(session, id)]))
    const cacheAndKeep = (pages: readonly Permitted[]): void => {
      this.#cache(session, asOf, pages)
      for (const item of pages.flatMap(({ items }) => items))
        if (bodiesById.has(item.row.id)) bodiesById.set(item.row.id, item)
    }
    const packed = wanted.filter(({ id, format }) => format !== 1 && !bodiesById.get(id))
    if (packed.length > 0) cacheAndKeep((await this.#fetch(session, packed, 'body')) ?? [])
    const older = wanted.filter(
      ({ id }) => !bodiesById.get(id) && !this.missing.has(id) && this.#mayBeFormatOne(id),
    )
    if (this.#context.outage && older.length > 0) await this.#noteOlderAsMissing(older.splice(0))
    await forEachBounded(older, DECISIONS_AT_ONCE, async ({ id, record, format }) => {
      const read = this.#permits!.single(session?.id, record, NEWEST_VERSION)
      // Only a listed record is known to be permitted, and may be reported as missing.
      const page = await (format === undefined ? read : this.#catchRecordFailure(id, read))
      if (page !== undefined) cacheAndKeep([page])
    })
    return [...bodiesById.values()].filter((each) => each !== undefined)
  }

  /** Reports the permitted format 1 records among these, none of which opens in an outage. */
  async #noteOlderAsMissing(wanted: readonly Wanted[]): Promise<void> {
    const permitted = new Set((await this.#checkToList()).older?.map(({ record }) => record))
    for (const { id } of wanted) if (permitted.has(id)) this.missing.set(id, NEEDS_NETWORK)
  }

  /** An id that does not end in the chart's prefix may be that of a format 1 record. */
  #mayBeFormatOne(id: string): boolean {
    return !id.endsWith(this.hex.slice(0, 32))
  }

  /** Keeps opened bodies for this request, and in the read session if the node watches them. */
  #cache(session: ReadSession | undefined, asOf: number, pages: readonly Permitted[]): void {
    for (const page of pages) {
      this.hasPermit = true
      this.#opened.addPage(session, asOf, page)
    }
    this.#updateCacheWeight(session)
  }

  #updateCacheWeight(session: ReadSession | undefined): void {
    if (session !== undefined) this.#sessions!.weigh(this.#sessionName, session)
  }

  /** Parses a record, or gives undefined if out of scope. Updates `unnamed` and `#outOfScope`. */
  async #serve({ row, content }: Opened): Promise<Served | undefined> {
    const { id, record, version, descriptor, timeMs } = row
    const bytes = typeof content === 'function' ? await content() : content!
    const served = servedOf({ subject: this.subject, record, version, descriptor, bytes }, timeMs)
    const { mark, filter } = this.#options
    await mark(served)
    if (filter && !(await filter.admits(served))) {
      this.#outOfScope.add(`${id}/${version}`)
      return undefined
    }
    if (served.target.sourceId !== descriptor.id) this.unnamed.set(id, served.target)
    return served
  }

  /** Hands a failed read to `onFailure`, which throws, or reports the whole chart as a gap. */
  #catchChartFailure<T>(read: Promise<T>): Promise<T | undefined> {
    return read.catch((error: unknown) => {
      this.#hasFailed = true
      return this.#options.onFailure(error)
    })
  }

  /** Notes a failed read of one record in `missing`, and gives undefined for it. */
  #catchRecordFailure<T>(id: string, read: Promise<T>): Promise<T | undefined> {
    return read.catch((error: unknown) => {
      if (this.#context.signal.aborted || !(error instanceof SteleError)) throw error
      this.missing.set(id, error.code)
      return undefined
    })
  }
}
