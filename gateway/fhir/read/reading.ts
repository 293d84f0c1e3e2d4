/**
 * The entry point for all that one FHIR request reads. It opens each chart once, follows merges,
 * and collects the warnings for the response.
 *
 * Resources come out with their references as stored. `link` rewrites those for serving, after
 * which a resource is called linked. A confined caller has a token for only one patient.
 *
 * Charts are joined if they are one patient's at several hospitals, and are served under one
 * Patient. A gap is a permitted record or chart that could not be read. An institution chart holds
 * a hospital's provider records. The last 32 hex digits of a packed record's id are the first 32 of
 * its chart's account.
 */
import { earliestByKeeper, unappliedText } from '../../../client/charts/unapplied.ts'
import { institutionChartOf } from '../../../client/packs/institution-record.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { firstHalf } from '../../../primitives/calls/charts/pack-labels.ts'
import { SteleError } from '../../../primitives/error.ts'
import { genesisAccountId } from '../../../primitives/genesis.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import { RECORD_LOST } from '../../../primitives/custody/pack-fault.ts'
import { RESOURCE_TYPES } from '../../../primitives/terminology/resource-types.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { outageWarning } from '../../core/outage-rules.ts'
import { forbidden, recordLost, type Refusal } from '../../core/refusal.ts'
import type { OutcomeIssue } from '../http.ts'
import { isLedgerId, prefixOf } from '../ids.ts'
import { enrollerOf } from '../chart-facts.ts'
import type { Copy } from '../copies/served-copies.ts'
import { copiesAmong } from './copy.ts'
import { locate } from '../locate.ts'
import type { ScopeFilter } from './chart-options.ts'
import { Chart } from './chart.ts'
import { retryableIds } from './gaps.ts'
import { linkFinder } from './ledger-links.ts'
import { onePatient, patientAt } from './merged.ts'
import { unavailable } from './permits.ts'
import { CHARTS_AT_ONCE, PROVIDER_TYPES, ReferenceLinker } from './reference-linker.ts'
import { ScopeLinks } from './scope-links.ts'
import type { Served } from './served.ts'
import { markSource, findSourceHospital } from './sources.ts'

export { CHARTS_AT_ONCE, PROVIDER_TYPES }

/** The first half of the account of a packed record's chart. */
const chartPrefixOf = (recordId: string): string => recordId.slice(32)

interface ReadingOptions {
  /** Shares permits with the caller's other requests. Background work does not. */
  readonly usesSession?: boolean
  readonly filter?: ScopeFilter | undefined
}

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
  readonly #linker: ReferenceLinker
  readonly #institutionChartOf = memoize((prefix: string) =>
    institutionChartOf(this.caller.client.chain, fromHex(prefix.padStart(64, '0'))),
  )
  readonly #mergedWith = memoize(async (chart: Chart) => {
    const accounts = this.isInstitutionChart(chart.subject) ? [] : await chart.accounts()
    const coveredAccounts = accounts
      .map(fromHex)
      .filter((account) => !this.#isOutsideToken(account))
    return coveredAccounts.length === 0
      ? [chart]
      : coveredAccounts.map((account) => this.chart(account))
  })
  readonly #usesSession: boolean
  /** For a confined caller: who signs for each account that it may open. */
  readonly #signers = new Map<string, Caller['client']>()
  /** The charts that are served as one Patient, with the names of their hospitals. */
  readonly #joined = new Map<Chart, string>()
  /** The error code of each chart that failed. Undefined if a failure ends the request. */
  #outages: Map<Chart, string> | undefined
  /** The 429 of a lookup at other hospitals that the day's budget did not cover. */
  #spentBudget: Refusal | undefined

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
    this.#linker = new ReferenceLinker({
      context,
      caller,
      usesSession,
      scopeLinks: this.scopeLinks,
      chart: (subject) => this.chart(subject),
      chartsOf: (subject) => this.chartsOf(subject),
      mergedWith: this.#mergedWith,
      isJoined: (chart) => this.#joined.has(chart),
      isInstitutionChart: (subject) => this.isInstitutionChart(subject),
      isProviderRecord: (id) => this.#isProviderRecord(id),
      allows: (type) => this.#allows(type),
    })
  }

  /** Opens the approved charts to a confined caller, who sees no patient until this has run. */
  async openApprovedCharts(): Promise<void> {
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
    if (charts.length > 1) this.tolerateChartOutages()
    await this.join(charts.map(({ subject }) => subject))
  }

  /** Serves these accounts, and those merged with them, as one Patient with the id of the first. */
  async join(subjects: readonly Uint8Array[]): Promise<void> {
    const charts = subjects.map((subject) => this.chart(subject))
    const merged = await Promise.all(charts.map((chart) => this.#mergedWith(chart)))
    for (const chart of [charts[0]!, ...merged.flat()])
      this.#joined.set(chart, (await findSourceHospital(this.context, chart.subject)).name)
  }

  /** From now on, a chart that is unavailable is a gap in `issues`, and the others are served. */
  tolerateChartOutages(): void {
    this.#outages ??= new Map()
  }

  /**
   * The charts of a token for one patient, of which the first has her id. Undefined for any other
   * token.
   */
  get confined(): readonly Chart[] | undefined {
    return this.caller.charts && [...this.#joined.keys()]
  }

  /**
   * The charts of provider records: this institution's, and a confined caller's other hospitals'.
   */
  get institutionCharts(): Chart[] {
    const ownAccount = toHex(this.context.institution.client.signer().id)
    const accounts = [...new Set([ownAccount, ...this.#signers.keys()])].map(fromHex)
    return accounts.filter((each) => this.isInstitutionChart(each)).map((each) => this.chart(each))
  }

  /** Returns the name of a joined chart's hospital, and undefined for any other chart. */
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

  /** The charts of the accounts that are merged with this one, which is among them. */
  mergedWith(chart: Chart): Promise<readonly Chart[]> {
    return this.#mergedWith(chart)
  }

  /** Reads the account's Patient, with what merges add. It is not linked yet. */
  async patient(subject: Uint8Array): Promise<Served | undefined> {
    const chart = this.chart(subject)
    const charts = await this.chartsOf(subject)
    if (!this.#joined.has(chart)) return patientAt(chart, charts)
    if (chart !== charts[0]) return undefined
    // The id stays through a merge, but the survivor has the right details, so it goes first.
    return onePatient(chart, [...new Set([...(await this.#mergedWith(chart)), ...charts])])
  }

  /** Whether the account is an institution's own. */
  isInstitutionChart(subject: Uint8Array): boolean {
    return this.#institutionChartOf(toHex(firstHalf(subject))) !== undefined
  }

  /** Adds a warning to the response, unless it has one with this text. `code` is an issue type. */
  warn(code: string, diagnostics: string): void {
    if (!this.#issues.some((each) => each.diagnostics === diagnostics))
      this.#issues.push({ severity: 'warning', code, diagnostics })
  }

  /** Notes that other hospitals were not asked for a patient, because the day's budget is spent. */
  noteSpentBudget(refusal: Refusal): void {
    this.#spentBudget = refusal
  }

  /**
   * Throws a 429 if the budget did not cover a lookup. Call it before reporting that a patient is
   * unknown, and before an answer that has no place for a warning.
   */
  requireEveryLookupMade(): void {
    if (this.#spentBudget !== undefined) throw this.#spentBudget
  }

  /** What the response lacks although the caller may see it. */
  get issues(): OutcomeIssue[] {
    const gaps = new Set([...this.#gaps.map(({ text }) => text), ...this.unapplied])
    const warning = { severity: 'warning', code: 'incomplete' } as const
    const { outage } = this.context
    return [
      ...(outage ? [{ ...warning, diagnostics: outageWarning(outage) }] : []),
      ...this.#issues,
      ...[...gaps].map((diagnostics) => ({ ...warning, diagnostics })),
    ]
  }

  /** Whether `issues` names something that is missing, apart from what every answer of an outage lacks. */
  get isIncomplete(): boolean {
    return this.hasGaps || this.#issues.some(({ code }) => code === 'incomplete')
  }

  /** Whether this request has got a permit. If it asks about a patient, one for providers is not enough. */
  get hasPermit(): boolean {
    const all = [...this.#charts.values()]
    const ofPatients = all.filter(({ subject }) => !this.isInstitutionChart(subject))
    return (ofPatients.length > 0 ? ofPatients : all).some(({ hasPermit }) => hasPermit)
  }

  /**
   * A warning for each keeper of these charts that has unapplied messages. Unlike a gap, it fails
   * no request: the messages may be anybody's, and may wait for days.
   */
  get unapplied(): string[] {
    const all = [...this.#charts.values()].flatMap(({ unapplied }) => unapplied ?? [])
    return earliestByKeeper(all).map(unappliedText)
  }

  /** Whether a permitted record or chart did not open. */
  get hasGaps(): boolean {
    return this.#gaps.length > 0
  }

  /**
   * Describes what could not be read. The type of a record that did not open is unknown, so only a
   * token for every type gets a count.
   */
  get #gaps(): { readonly text: string; readonly isLost: boolean }[] {
    const describeGap = (chart: Chart, cause: string) => {
      const from = this.#joined.has(chart) ? ` from ${this.#joined.get(chart)}` : ''
      const isLost = cause === RECORD_LOST
      const fate = isLost ? 'are missing, and lost for good' : 'could not be read'
      return { text: `records${from} ${fate} (${cause})`, isLost }
    }
    const mayCount = (): boolean =>
      this.filter === undefined &&
      RESOURCE_TYPES.every((type) => this.caller.scopes.allows(type, 'r'))
    const recordGaps = [...this.#charts.values()].flatMap((chart) =>
      [...chart.missing.values()].map((cause) => describeGap(chart, cause)),
    )
    const counted = [...Map.groupBy(recordGaps, ({ text }) => text)].map(([text, sameGaps]) => ({
      text: mayCount() ? `${sameGaps.length} permitted ${text}` : text,
      isLost: sameGaps[0]!.isLost,
    }))
    const outages = [...(this.#outages ?? [])].map(([chart, cause]) => describeGap(chart, cause))
    return [...counted, ...outages]
  }

  /**
   * Throws a 429 for a spent budget, a 503 for an outage, and a 409 for a permitted record that is
   * lost for good. Call it before reporting that something does not exist.
   */
  requireNoOutageOrLoss(): void {
    this.requireEveryLookupMade()
    this.requireNoOutage()
    if (this.#gaps.length > 0) throw recordLost()
  }

  /**
   * Throws a 503 if something permitted could not be read, and a retry may cure that. A record that
   * is lost for good passes, because waiting would not bring it back.
   */
  requireNoOutage(): void {
    const warning = this.#issues.find(({ code }) => code === 'incomplete')
    const reason = warning?.diagnostics ?? this.#gaps.find(({ isLost }) => !isLost)?.text
    if (reason !== undefined) throw unavailable(reason)
  }

  /**
   * Throws if an empty response is due to an outage: a chart that cannot be read must not look
   * empty. Proposed records are counted without being opened, so their `total` proves nothing.
   */
  requireInReach(total = 0): void {
    const looksEmpty = ({ isOutOfReach, isProposed, missing }: Chart): boolean => {
      if (isOutOfReach && total === 0) return true
      if (this.context.outage && total === 0 && missing.size > 0) return true
      return isProposed && retryableIds(missing).length > 0
    }
    if ([...this.#charts.values()].some(looksEmpty)) this.requireNoOutage()
  }

  /** Throws if the request for a whole chart failed. */
  requireEveryChartRead(): void {
    if (this.#outages?.size) throw unavailable(this.#gaps.at(-1)!.text)
  }

  /** Reads the permitted resources among those named as `Type/id`. They are not linked yet. */
  async named(names: Iterable<string>): Promise<Served[]> {
    const located: { type: string; id: string; subject: Uint8Array }[] = []
    const subjectByPrefix = new Map(
      [...this.#charts].map(([hex, { subject }]) => [hex.slice(0, 32), subject]),
    )
    await forEachBounded([...new Set(names)], CHARTS_AT_ONCE, async (name) => {
      const [type, id] = name.split('/') as [string, string]
      // A record of a chart that is open already needs no lookup, since its id shows the chart.
      const idShowsChart = type !== 'Patient' && isLedgerId(id)
      const subject = idShowsChart ? subjectByPrefix.get(prefixOf(type, id)) : undefined
      const location = subject ? { id, subject } : await locate(this, type, id)
      located.push({ type, ...location })
    })
    const found = new Map<string, Served>()
    const byChart = [...Map.groupBy(located, ({ subject }) => toHex(subject)).values()]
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
    const wanted = new Set(located.map(({ type, id }) => `${type}/${id}`))
    return [...wanted].sort().flatMap((name) => found.get(name) ?? [])
  }

  /** Gives resources the ids and references under which this gateway serves them. */
  link(list: readonly Served[]): Promise<void> {
    return this.#linker.link(list)
  }

  /**
   * As `link`, and also resolves the logical references that are too costly for every read, if they
   * are among the `elementsOf` a resource. One without a type may mean any of `targets`.
   */
  follow(
    list: readonly Served[],
    targets: readonly string[],
    elementsOf: (served: Served) => readonly unknown[],
  ): Promise<void> {
    return this.#linker.follow(list, targets, elementsOf)
  }

  /** Notes that the caller gets these linked records, so that it is told when they are gone. */
  recordAsServed(list: readonly Served[]): void {
    for (const copy of copiesAmong(list)) this.copies.push(copy)
  }

  /** `Type/id` on the ledger, for each reference of a linked resource that leads there. */
  linksOf(served: Pick<Served, 'json'>): ReadonlyMap<object, string> {
    return this.#linker.linksOf(served)
  }

  /** The ids of the provider records that a linked resource cites. */
  citedBy(served: Served): string[] {
    const ids = [...this.linksOf(served).values()].map((name) => name.slice(-64))
    return ids.filter((id) => this.#isProviderRecord(id))
  }

  /** Reads and links these provider records, and those that they cite in turn. */
  async providerRecords(ids: Iterable<string>): Promise<Served[]> {
    const seen = new Set<string>()
    const cited: Served[][] = []
    for (let unreadIds = new Set(ids); unreadIds.size > 0;) {
      for (const id of unreadIds) seen.add(id)
      const reads = [...Map.groupBy([...unreadIds], chartPrefixOf)].map(([prefix, idsInChart]) =>
        this.chart(this.#institutionChartOf(prefix)!).records(idsInChart.map(fromHex)),
      )
      const found = (await Promise.all(reads)).flat()
      await this.link(found)
      cited.push(found)
      unreadIds = new Set(found.flatMap((each) => this.citedBy(each)).filter((id) => !seen.has(id)))
    }
    return cited.flat()
  }

  #isProviderRecord(id: string): boolean {
    return this.#institutionChartOf(chartPrefixOf(id)) !== undefined
  }

  #allows(type: string): boolean {
    return this.caller.scopes.allows(type, 'r') || this.caller.scopes.allows(type, 's')
  }

  /** Whether a token for one patient does not cover this chart, which then reads as empty. */
  #isOutsideToken(subject: Uint8Array): boolean {
    if (this.caller.charts === undefined || this.#signers.has(toHex(subject))) return false
    return !this.isInstitutionChart(subject)
  }

  #isOtherInstitutionChart({ subject, hex }: Chart): boolean {
    const ownAccount = toHex(this.context.institution.client.signer().id)
    return hex !== ownAccount && this.isInstitutionChart(subject)
  }

  #newChart(subject: Uint8Array): Chart {
    const { context, caller, filter } = this
    const client = this.#signers.get(toHex(subject)) ?? caller.client
    const chart: Chart = new Chart(context, { ...caller, client, charts: undefined }, subject, {
      usesSession: this.#usesSession,
      isClosed: this.#isOutsideToken(subject),
      filter,
      links: this.scopeLinks,
      mark: async ({ json }) => {
        if (this.#joined.size > 0) markSource(json, await findSourceHospital(context, subject))
      },
      onFailure: (error) => {
        const isOutage = error instanceof SteleError && error.retryable && !context.signal.aborted
        // An inherited chart cites the providers of its former hospital, and can do without them.
        if (isOutage && context.outage && this.#isOtherInstitutionChart(chart))
          return void this.warn('incomplete', "another hospital's providers could not be read")
        if (!isOutage || this.#outages === undefined) throw error
        this.#outages.set(chart, error.code)
      },
    })
    return chart
  }
}
