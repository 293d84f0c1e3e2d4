/** The reads of one request. */
import { institutionChartOf } from '../../../client/packs/institution-record.ts'
import { localName } from '../../../interop/fhir/references.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { firstHalf } from '../../../primitives/calls/pack-labels.ts'
import { SteleError } from '../../../primitives/error.ts'
import { genesisAccountId } from '../../../primitives/genesis.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import { memoize } from '../../../primitives/memoize.ts'
import { RECORD_LOST } from '../../../primitives/pack-fault.ts'
import { RESOURCE_TYPES } from '../../../primitives/resource-types.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { forbidden, recordLost } from '../../core/refusal.ts'
import type { OutcomeIssue } from '../http.ts'
import { Aliases } from '../aliases.ts'
import { isLedgerId, prefixOf } from '../ids.ts'
import { enrollerOf } from '../chart-facts.ts'
import type { Copy } from '../copies/served-copies.ts'
import { copiesAmong } from './copy.ts'
import { locate } from '../locate.ts'
import type { ScopeFilter } from './chart-options.ts'
import { Chart } from './chart.ts'
import { linkFinder } from './ledger-links.ts'
import { logicalReferencesIn, resolvedMembers } from './logical-references.ts'
import type { LogicalReference } from './logical-references.ts'
import { onePatient, patientAt } from './merged.ts'
import { unavailable } from './permits.ts'
import {
  attachmentsIn,
  onlyTarget,
  referencesIn,
  subjectIn,
  typeOfReference,
} from './references.ts'
import { nameRecords } from './record-names.ts'
import { Resolver, type Open, type Sought } from './resolve.ts'
import { ScopeLinks } from './scope-links.ts'
import type { Served } from './served.ts'
import { markSource, sourceOf } from './sources.ts'

export const PROVIDER_TYPES = ['Location', 'Organization', 'Practitioner', 'PractitionerRole']
export const CHARTS_AT_ONCE = 16

/** After a merge, a Patient's links and a Consent still name the account that they mean. */
const ABOUT_ONE_ACCOUNT = ['Patient', 'Consent']
const LEDGER_REFERENCE = /^([A-Z][A-Za-z]+)\/([0-9a-f]{64})(\/_history\/\d+)?$/

interface ReadingOptions {
  /** Shares permits with the caller's other requests. Background work does not. */
  readonly usesSession?: boolean
  readonly filter?: ScopeFilter | undefined
}

/** A logical reference that is being looked up, and the resource that holds it. */
type Lookup = LogicalReference & Sought & { readonly served: Served }

export class RequestReading {
  readonly context: GatewayContext
  readonly caller: Caller
  readonly filter: ScopeFilter | undefined
  /** Undefined for a token that may read everything. */
  readonly scopeLinks: ScopeLinks | undefined
  /** The records that go into the answer, as opposed to those that were only opened. */
  readonly copies: Copy[] = []
  readonly #charts = new Map<string, Chart>()
  readonly #issues: OutcomeIssue[] = []
  /** The references of each linked resource, as `Type/id` on the ledger. */
  readonly #links = new WeakMap<object, Map<object, string>>()
  /** The logical references of each linked resource that has any. */
  readonly #logical = new WeakMap<Served, readonly LogicalReference[]>()
  readonly #aliasOf: ReturnType<Aliases['reader']>
  readonly #resolverOf = memoize(
    (chart: Chart) => new Resolver(chart, this.context.service(Aliases)),
  )
  readonly #institutionChartOf = memoize((prefix: string) =>
    institutionChartOf(this.caller.client.chain, fromHex(prefix.padStart(64, '0'))),
  )
  readonly #mergedWith = memoize(async (chart: Chart) => {
    const accounts = this.isInstitutionChart(chart.subject) ? [] : await chart.accounts()
    const open = accounts.map(fromHex).filter((account) => !this.#isClosed(account))
    return open.length === 0 ? [chart] : open.map((account) => this.chart(account))
  })
  readonly #usesSession: boolean
  /** For a confined caller: who signs for each account that it may open. */
  readonly #signers = new Map<string, Caller['client']>()
  /** The charts that are served as one Patient, with the names of their hospitals. */
  readonly #joined = new Map<Chart, string>()
  /** The error code of each chart that failed. Undefined if a failure ends the request. */
  #outages: Map<Chart, string> | undefined

  constructor(
    context: GatewayContext,
    caller: Caller,
    { usesSession = false, filter }: ReadingOptions = {},
  ) {
    this.filter = filter
    this.#usesSession = usesSession
    this.context = context
    this.caller = caller
    this.scopeLinks = ScopeLinks.of({
      allows: (type) => this.#allows(type),
      limits: (type) => filter?.limits(type) === true,
      findLinks: linkFinder(context),
      chart: (subject) => this.chart(fromHex(subject)),
    })
    // An application's token names the patient by her id on the ledger.
    const hasAliases = caller.grant.connection === undefined
    this.#aliasOf = hasAliases ? context.service(Aliases).reader(caller) : async () => undefined
  }

  /** Until this has run, a confined caller sees no patient's chart. */
  async admitApproved(): Promise<void> {
    const { charts, grant } = this.caller
    if (charts === undefined) return
    if (charts.length === 0) throw forbidden('the token is for no patient')
    for (const { subject, client } of charts) {
      const institutionChart = genesisAccountId(
        client.chain.id,
        await enrollerOf(this.context, subject),
      )
      this.#signers.set(toHex(subject), client).set(toHex(institutionChart), client)
      // A clinician approves a patient. A patient approves each of her accounts.
      if (grant.profile.kind === 'clinician')
        for (const hex of await this.chart(subject).accounts()) this.#signers.set(hex, client)
    }
    if (charts.length > 1) this.reportOutages()
    await this.join(charts.map(({ subject }) => subject))
  }

  /** Serves these accounts, and those merged with them, as one Patient with the id of the first. */
  async join(subjects: readonly Uint8Array[]): Promise<void> {
    const charts = subjects.map((subject) => this.chart(subject))
    const merged = await Promise.all(charts.map((chart) => this.#mergedWith(chart)))
    for (const chart of [charts[0]!, ...merged.flat()])
      this.#joined.set(chart, (await sourceOf(this.context, chart.subject)).name)
  }

  /** From now on, a chart that is unavailable is a gap in `issues`, and the others are served. */
  reportOutages(): void {
    this.#outages ??= new Map()
  }

  /** The charts of a caller that is confined to one patient. The first has her id. */
  get confined(): readonly Chart[] | undefined {
    return this.caller.charts && [...this.#joined.keys()]
  }

  /** This institution's, and those of a confined caller's other hospitals. */
  get institutionCharts(): Chart[] {
    const own = toHex(this.context.institution.client.signer().id)
    const accounts = [...new Set([own, ...this.#signers.keys()])].map(fromHex)
    return accounts.filter((each) => this.isInstitutionChart(each)).map((each) => this.chart(each))
  }

  /** Undefined unless the chart is joined. */
  hospitalOf(chart: Chart): string | undefined {
    return this.#joined.get(chart)
  }

  chart(subject: Uint8Array): Chart {
    const hex = toHex(subject)
    if (!this.#charts.has(hex)) this.#charts.set(hex, this.#newChart(subject))
    return this.#charts.get(hex)!
  }

  /** The charts of the account's patient, the survivor first. Each has its own permits. */
  async chartsOf(subject: Uint8Array): Promise<readonly Chart[]> {
    const chart = this.chart(subject)
    const merged = await this.#mergedWith(chart)
    return this.#joined.has(merged[0]!) ? [...this.#joined.keys()] : merged
  }

  /** Not linked yet. */
  async patient(subject: Uint8Array): Promise<Served | undefined> {
    const chart = this.chart(subject)
    const charts = await this.chartsOf(subject)
    if (!this.#joined.has(chart)) return patientAt(chart, charts)
    if (chart !== charts[0]) return undefined
    // The id stays through a merge, but the survivor has the right details.
    return onePatient(chart, [...new Set([...(await this.#mergedWith(chart)), ...charts])])
  }

  /** Whether the account is an institution's own. */
  isInstitutionChart(subject: Uint8Array): boolean {
    return this.#institutionChartOf(toHex(firstHalf(subject))) !== undefined
  }

  warn(code: string, diagnostics: string): void {
    if (!this.#issues.some((each) => each.diagnostics === diagnostics))
      this.#issues.push({ severity: 'warning', code, diagnostics })
  }

  /** What the response lacks although the caller may see it. */
  get issues(): OutcomeIssue[] {
    const gaps = new Set(this.#gaps.map(({ text }) => text))
    const warning = { severity: 'warning', code: 'incomplete' } as const
    return [...this.#issues, ...[...gaps].map((diagnostics) => ({ ...warning, diagnostics }))]
  }

  /** Whether a permitted record or chart did not open. */
  get hasGaps(): boolean {
    return this.#gaps.length > 0
  }

  /** The type of a record that did not open is unknown, so only a token for every type gets a count. */
  get #gaps(): { readonly text: string; readonly isLost: boolean }[] {
    const gapIn = (chart: Chart, cause: string) => {
      const from = this.#joined.has(chart) ? ` from ${this.#joined.get(chart)}` : ''
      const isLost = cause === RECORD_LOST
      const fate = isLost ? 'are missing, and lost for good' : 'could not be read'
      return { text: `records${from} ${fate} (${cause})`, isLost }
    }
    const mayCount = (): boolean =>
      this.filter === undefined &&
      RESOURCE_TYPES.every((type) => this.caller.scopes.allows(type, 'r'))
    const records = [...this.#charts.values()].flatMap((chart) =>
      [...chart.missing.values()].map((cause) => gapIn(chart, cause)),
    )
    const counted = [...groupBy(records, ({ text }) => text)].map(([text, alike]) => ({
      text: mayCount() ? `${alike.length} permitted ${text}` : text,
      isLost: alike[0]!.isLost,
    }))
    return [...counted, ...[...(this.#outages ?? [])].map(([chart, cause]) => gapIn(chart, cause))]
  }

  /** For callers that would take a gap for an absence. */
  requireComplete(): void {
    this.requireSettled()
    if (this.#gaps.length > 0) throw recordLost()
  }

  /** As `requireComplete`, but an accepted loss passes, because waiting would not end it. */
  requireSettled(): void {
    const gap =
      this.#issues.find(({ code }) => code === 'incomplete')?.diagnostics ??
      this.#gaps.find(({ isLost }) => !isLost)?.text
    if (gap !== undefined) throw unavailable(gap)
  }

  /**
   * For an answer that is empty: a chart of which nothing opens for now must not look empty.
   * Proposed records are counted without being opened, so their `total` proves nothing.
   */
  requireInReach(total = 0): void {
    const looksEmpty = ({ isOutOfReach, isProposed, missing }: Chart): boolean =>
      (isOutOfReach && total === 0) ||
      (isProposed && [...missing.values()].some((code) => code !== RECORD_LOST))
    if ([...this.#charts.values()].some(looksEmpty)) this.requireSettled()
  }

  /** Throws if the request for a whole chart failed. */
  requireEachChart(): void {
    if (this.#outages?.size) throw unavailable(this.#gaps.at(-1)!.text)
  }

  /** The permitted ones among resources named as `Type/id`, not linked yet. */
  async named(names: Iterable<string>): Promise<Served[]> {
    const places: { type: string; id: string; subject: Uint8Array }[] = []
    const known = new Map(
      [...this.#charts].map(([hex, { subject }]) => [hex.slice(0, 32), subject]),
    )
    await forEachBounded([...new Set(names)], CHARTS_AT_ONCE, async (name) => {
      const [type, id] = name.split('/') as [string, string]
      const subject =
        type === 'Patient' || !isLedgerId(id) ? undefined : known.get(prefixOf(type, id))
      const place = subject ? { id, subject } : await locate(this, type, id)
      places.push({ type, ...place })
    })
    const found = new Map<string, Served>()
    const byChart = [...groupBy(places, ({ subject }) => toHex(subject)).values()]
    await forEachBounded(byChart, CHARTS_AT_ONCE, async (list) => {
      const chart = this.chart(list[0]!.subject)
      const ids = new Set(list.filter(({ type }) => type !== 'Patient').map(({ id }) => id))
      const [records, patient] = await Promise.all([
        chart.records([...ids].map(fromHex)),
        list.some(({ type }) => type === 'Patient') ? this.patient(chart.subject) : undefined,
      ])
      for (const each of records.filter(({ type }) => type !== 'Patient').concat(patient ?? []))
        found.set(`${each.type}/${each.id}`, each)
    })
    const wanted = new Set(places.map(({ type, id }) => `${type}/${id}`))
    return [...wanted].sort().flatMap((name) => found.get(name) ?? [])
  }

  /** Gives resources the ids and references under which this gateway serves them. */
  async link(list: readonly Served[]): Promise<void> {
    const fresh = list.filter((each) => !this.#links.has(each))
    const byChart = [...groupBy(fresh, ({ subject }) => toHex(subject)).values()]
    await forEachBounded(byChart, CHARTS_AT_ONCE, (each) => this.#linkChart(each))
  }

  /**
   * As `link`, and also resolves the logical references that are too costly for every read, if they
   * are among the `elementsOf` a resource. One without a type may mean any of `targets`.
   */
  async follow(
    list: readonly Served[],
    targets: readonly string[],
    elementsOf: (served: Served) => readonly unknown[],
  ): Promise<void> {
    await this.link(list)
    const lookups = list
      .filter((served) => this.#logical.has(served))
      .flatMap((served) => {
        const elements = new Set(elementsOf(served))
        return this.#lookupsIn(served, targets).filter(({ holder }) => elements.has(holder))
      })
    const byChart = [...groupBy(lookups, ({ served }) => this.chart(served.subject))]
    await forEachBounded(byChart, CHARTS_AT_ONCE, ([chart, own]) => this.#linkLogical(chart, own))
  }

  /** Notes that the caller gets these linked records, so that it is told when they are gone. */
  handOut(list: readonly Served[]): void {
    for (const copy of copiesAmong(list)) this.copies.push(copy)
  }

  /** `Type/id` on the ledger, for each reference of a linked resource that leads there. */
  linksOf(served: Pick<Served, 'json'>): ReadonlyMap<object, string> {
    return this.#links.get(served) ?? new Map()
  }

  /** The ids of the provider records that a linked resource cites. */
  citedBy(served: Served): string[] {
    const ids = [...this.linksOf(served).values()].map((name) => name.slice(-64))
    return ids.filter((id) => this.#institutionChartOf(id.slice(32)) !== undefined)
  }

  /** These provider records, and those that they cite in turn. Linked. */
  async providerRecords(ids: Iterable<string>): Promise<Served[]> {
    const seen = new Set<string>()
    const cited: Served[][] = []
    for (let next = new Set(ids); next.size > 0;) {
      for (const id of next) seen.add(id)
      const reads = [...groupBy([...next], (id) => id.slice(32))].map(([prefix, own]) =>
        this.chart(this.#institutionChartOf(prefix)!).records(own.map(fromHex)),
      )
      const found = (await Promise.all(reads)).flat()
      await this.link(found)
      cited.push(found)
      next = new Set(found.flatMap((each) => this.citedBy(each)).filter((id) => !seen.has(id)))
    }
    return cited.flat()
  }

  #allows(type: string): boolean {
    return this.caller.scopes.allows(type, 'r') || this.caller.scopes.allows(type, 's')
  }

  #isClosed(subject: Uint8Array): boolean {
    if (this.caller.charts === undefined || this.#signers.has(toHex(subject))) return false
    return !this.isInstitutionChart(subject)
  }

  #newChart(subject: Uint8Array): Chart {
    const { context, caller, filter } = this
    const client = this.#signers.get(toHex(subject)) ?? caller.client
    const chart: Chart = new Chart(context, { ...caller, client, charts: undefined }, subject, {
      usesSession: this.#usesSession,
      isClosed: this.#isClosed(subject),
      filter,
      links: this.scopeLinks,
      mark: async ({ json }) => {
        if (this.#joined.size > 0) markSource(json, await sourceOf(context, subject))
      },
      onFailure: (error) => {
        const isOutage = error instanceof SteleError && error.retryable && !context.signal.aborted
        if (!isOutage || this.#outages === undefined) throw error
        this.#outages.set(chart, error.code)
      },
    })
    return chart
  }

  async #linkChart(list: readonly Served[]): Promise<void> {
    const chart = this.chart(list[0]!.subject)
    const isInstitutionChart = this.isInstitutionChart(chart.subject)
    const patient = `Patient/${chart.hex}`
    const charts = await this.chartsOf(chart.subject)
    // Two hospitals can each have an `Encounter/1`, so a source's name holds only at its own.
    const own = [...new Set([chart, ...(await this.#mergedWith(chart))])]
    const isOnLedger = (reference: string): boolean => {
      const [, type, id] = LEDGER_REFERENCE.exec(reference) ?? []
      if (id === undefined) return false
      const prefix = prefixOf(type!, id)
      const isOwn = own.some(({ hex }) => hex.startsWith(prefix))
      return isOwn || this.#institutionChartOf(id.slice(32)) !== undefined
    }

    let open: Open[] = []
    const holders = list.map(({ json, target, writerAccount: writer }) => {
      const subject = isInstitutionChart ? undefined : subjectIn(json)
      const stored = subject?.['reference']
      if (subject !== undefined) subject['reference'] = patient
      const found = referencesIn(json, attachmentsIn(json, this.#joined.has(chart)))
      for (const holder of found) {
        if (holder.reference === stored) holder.reference = patient
        else if (!isOnLedger(holder.reference)) open.push({ holder, from: target.fullUrl, writer })
      }
      return found
    })
    // Release 0.1.0 stored practitioners under the patient. Looking for them is worth no listing.
    const mayHold = (type: string): boolean =>
      chart.isListed || chart.isProposed || PROVIDER_TYPES.includes(type) === isInstitutionChart
    for (const each of own) open = await this.#resolverOf(each).resolve(open, mayHold)
    const outside = open.filter(({ holder }) => {
      const type = typeOfReference(holder.reference)
      return type === undefined || PROVIDER_TYPES.includes(type)
    })
    if (!isInstitutionChart && outside.length > 0)
      await this.#resolverOf(await this.#directoryOf(chart)).resolve(outside, () => true)

    const replaced = new Set(charts.slice(1).map(({ hex }) => `Patient/${hex}`))
    for (const [at, served] of list.entries()) {
      const links = new Map<object, string>()
      served.json['id'] = (await this.#aliasOf(served.type, served.id)) ?? served.id
      for (const holder of holders[at]!) {
        const isJoined = this.#joined.has(chart) && served.type !== 'Patient'
        const isReplaced = isJoined
          ? replaced.has(localName(holder.reference))
          : replaced.has(holder.reference) && !ABOUT_ONE_ACCOUNT.includes(served.type)
        if (isReplaced) holder.reference = `Patient/${charts[0]!.hex}`
        const [, type, id, version = ''] = LEDGER_REFERENCE.exec(holder.reference) ?? []
        if (id === undefined) continue
        const name = `${type}/${id}`
        links.set(holder, name)
        const alias = await this.#aliasOf(type!, id)
        if (alias !== undefined) holder.reference = `${type}/${alias}${version}`
      }
      this.#links.set(served, links)
      // What the gateway builds from the ledger has no size, and its identifiers name no records.
      const logical = served.size === undefined ? [] : logicalReferencesIn(served.json)
      if (logical.length > 0) this.#logical.set(served, logical)
    }
    if (isInstitutionChart) return
    // Without a read session, each notification would list the chart anew.
    if (this.#usesSession || chart.isListed) {
      const typed = list.flatMap((served) => this.#lookupsIn(served, []))
      const clinical = typed.filter(({ type }) => !PROVIDER_TYPES.includes(type!))
      await this.#linkLogical(chart, clinical)
    }
    await nameRecords(list, {
      charts: own,
      scopeLinks: this.scopeLinks,
      allowsType: (type) => this.#allows(type),
      findLinks: (served) => this.linksOf(served),
    })
  }

  /** The institution chart of the hospital that enrolled the patient. */
  async #directoryOf({ subject }: Chart): Promise<Chart> {
    const member = await enrollerOf(this.context, subject)
    return this.chart(genesisAccountId(this.caller.client.chain.id, member))
  }

  /** A lookup opens bodies, so it needs a scope for their type. A Patient's links name other accounts. */
  #lookupsIn(served: Served, targets: readonly string[]): Lookup[] {
    return (this.#logical.get(served) ?? []).flatMap((each) => {
      if ('reference' in each.holder) return []
      const possible = each.type === undefined ? targets : [each.type]
      const types = possible.filter((type) => type !== 'Patient' && this.#allows(type))
      return types.length > 0 ? { ...each, served, types } : []
    })
  }

  /** The nearest place that has the identifier decides: the chart, merged charts, or the directory. */
  async #linkLogical(chart: Chart, lookups: readonly Lookup[]): Promise<void> {
    if (lookups.length === 0) return
    const merged = (await this.#mergedWith(chart)).filter((each) => each !== chart)
    const notInChart = await this.#linkWithin([chart], lookups)
    const outside = (await this.#linkWithin(merged, notInChart))
      .map((each) => ({ ...each, types: each.types.filter((it) => PROVIDER_TYPES.includes(it)) }))
      // Many senders fill the directory, and their bare numbers may collide.
      .filter(({ types, identifier }) => types.length > 0 && identifier.system !== '')
    if (outside.length > 0 && !this.isInstitutionChart(chart.subject))
      await this.#linkWithin([await this.#directoryOf(chart)], outside)
  }

  /** Returns the lookups for which these charts have no candidate. */
  async #linkWithin(charts: readonly Chart[], lookups: readonly Lookup[]): Promise<Lookup[]> {
    const found = await Promise.all(
      charts.map((each) => this.#resolverOf(each).candidatesFor(lookups)),
    )
    // A record that did not open may be the target, so no void or more distant one stands in for it.
    const isSettled = charts.every(({ isUnsettled }) => !isUnsettled)
    const left: Lookup[] = []
    for (const [at, lookup] of lookups.entries()) {
      const { served, holder } = lookup
      const candidates = found.flatMap((each) => each[at]!).filter(({ id }) => id !== served.id)
      if (candidates.length === 0 && isSettled) left.push(lookup)
      const target = onlyTarget(candidates)
      if (target === undefined || (target.isVoid && !isSettled)) continue
      const { type, id } = target
      const alias = await this.#aliasOf(type, id)
      Object.assign(holder, resolvedMembers(holder, `${type}/${alias ?? id}`))
      this.#links.get(served)!.set(holder, `${type}/${id}`)
    }
    return left
  }
}
