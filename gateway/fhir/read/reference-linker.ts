/**
 * Links the resources of one request: it rewrites their ids and references, in place, from the form
 * in which their source wrote them to the form in which this gateway serves them.
 *
 * A holder is the JSON object that has a reference. A logical reference names its target only by an
 * identifier. The directory is a hospital's institution chart, which has its provider records.
 */
import { localName } from '../../../interop/fhir/references.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { genesisAccountId } from '../../../primitives/genesis.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { Aliases } from '../aliases.ts'
import { enrollerOf } from '../chart-facts.ts'
import { prefixOf } from '../ids.ts'
import type { Chart } from './chart.ts'
import { logicalReferencesIn, resolvedMembers } from './logical-references.ts'
import type { LogicalReference } from './logical-references.ts'
import {
  attachmentsIn,
  onlyTarget,
  referencesIn,
  subjectIn,
  typeOfReference,
  type Reference,
} from '../../../interop/fhir/record-references.ts'
import { nameRecords } from './record-names.ts'
import { Resolver, type Unresolved, type Sought } from './resolve.ts'
import type { ScopeLinks } from './scope-links.ts'
import type { Served } from './served.ts'

export const PROVIDER_TYPES = ['Location', 'Organization', 'Practitioner', 'PractitionerRole']
export const CHARTS_AT_ONCE = 16

/** After a merge, a Patient's links and a Consent still name the account that they mean. */
const ABOUT_ONE_ACCOUNT = ['Patient', 'Consent']
/** `Type/id` with an id on the ledger, and perhaps `/_history/version`. */
const LEDGER_REFERENCE = /^([A-Z][A-Za-z]+)\/([0-9a-f]{64})(\/_history\/\d+)?$/

/** A logical reference that is being looked up, and the resource that holds it. */
type Lookup = LogicalReference & Sought & { readonly served: Served }

/** The request's view of the charts, which `RequestReading` provides. */
interface LinkSource {
  readonly context: GatewayContext
  readonly caller: Caller
  readonly usesSession: boolean
  readonly scopeLinks: ScopeLinks | undefined
  chart(subject: Uint8Array): Chart
  /** All charts that are served as this account's patient. The first has her id. */
  chartsOf(subject: Uint8Array): Promise<readonly Chart[]>
  mergedWith(chart: Chart): Promise<readonly Chart[]>
  /** Whether the chart is one of those that the response serves as one Patient. */
  isJoined(chart: Chart): boolean
  isInstitutionChart(subject: Uint8Array): boolean
  isProviderRecord(id: string): boolean
  /** Whether the token may read or search the type. */
  allows(type: string): boolean
}

export class ReferenceLinker {
  readonly #source: LinkSource
  /** The references of each linked resource, as `Type/id` on the ledger. */
  readonly #links = new WeakMap<object, Map<object, string>>()
  /** The logical references of each linked resource that has any. */
  readonly #logical = new WeakMap<Served, readonly LogicalReference[]>()
  readonly #aliasOf: ReturnType<Aliases['reader']>
  readonly #resolverOf = memoize(
    (chart: Chart) => new Resolver(chart, this.#source.context.service(Aliases)),
  )

  constructor(source: LinkSource) {
    this.#source = source
    const { context, caller } = source
    // An application's token names the patient by her id on the ledger.
    const hasAliases = caller.grant.connection === undefined
    this.#aliasOf = hasAliases ? context.service(Aliases).reader(caller) : async () => undefined
  }

  /** Links the resources that are not linked yet. */
  async link(list: readonly Served[]): Promise<void> {
    const unlinked = list.filter((each) => !this.#links.has(each))
    const byChart = [...Map.groupBy(unlinked, ({ subject }) => toHex(subject)).values()]
    await forEachBounded(byChart, CHARTS_AT_ONCE, (each) => this.#linkChart(each))
  }

  /** Links the resources, and resolves the logical references among the given elements too. */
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
    const byChart = [...Map.groupBy(lookups, ({ served }) => this.#source.chart(served.subject))]
    await forEachBounded(byChart, CHARTS_AT_ONCE, ([chart, chartLookups]) =>
      this.#linkLogical(chart, chartLookups),
    )
  }

  /** `Type/id` on the ledger, for each reference of a linked resource that leads there. */
  linksOf(served: Pick<Served, 'json'>): ReadonlyMap<object, string> {
    return this.#links.get(served) ?? new Map()
  }

  /** Links resources that are all from one chart. */
  async #linkChart(list: readonly Served[]): Promise<void> {
    const chart = this.#source.chart(list[0]!.subject)
    const charts = await this.#source.chartsOf(chart.subject)
    // Two hospitals can each have an `Encounter/1`, so a source's names are looked up only in this
    // chart and those merged with it.
    const sameHospital = [...new Set([chart, ...(await this.#source.mergedWith(chart))])]
    const holders = await this.#pointAtLedgerIds(list, chart, sameHospital)
    await this.#applyMergesAndAliases(list, holders, chart, charts)
    if (this.#source.isInstitutionChart(chart.subject)) return
    // Logical references need the listing. Without a read session, each notification would list the
    // chart anew, so they are then resolved only if it is listed already.
    if (this.#source.usesSession || chart.isListed) {
      const typed = list.flatMap((served) => this.#lookupsIn(served, []))
      const clinical = typed.filter(({ type }) => !PROVIDER_TYPES.includes(type!))
      await this.#linkLogical(chart, clinical)
    }
    await nameRecords(list, {
      charts: sameHospital,
      scopeLinks: this.#source.scopeLinks,
      allowsType: (type) => this.#source.allows(type),
      findLinks: (served) => this.linksOf(served),
    })
  }

  /** Points references at the records in `sameHospital`, and returns those of each resource. */
  async #pointAtLedgerIds(
    list: readonly Served[],
    chart: Chart,
    sameHospital: readonly Chart[],
  ): Promise<Reference[][]> {
    const isInstitutionChart = this.#source.isInstitutionChart(chart.subject)
    const patient = `Patient/${chart.hex}`
    const isOnLedger = (reference: string): boolean => {
      const [, type, id] = LEDGER_REFERENCE.exec(reference) ?? []
      if (id === undefined) return false
      const prefix = prefixOf(type!, id)
      const isOwn = sameHospital.some(({ hex }) => hex.startsWith(prefix))
      return isOwn || this.#source.isProviderRecord(id)
    }

    let unresolved: Unresolved[] = []
    const holders = list.map(({ json, target, writerAccount: writer }) => {
      const subject = isInstitutionChart ? undefined : subjectIn(json)
      const storedSubject = subject?.['reference']
      if (subject !== undefined) subject['reference'] = patient
      const references = referencesIn(json, attachmentsIn(json, this.#source.isJoined(chart)))
      for (const holder of references) {
        if (holder.reference === storedSubject) holder.reference = patient
        else if (!isOnLedger(holder.reference))
          unresolved.push({ holder, from: target.fullUrl, writer })
      }
      return references
    })
    // Providers are looked for in an institution chart, and all else in a patient's. Release 0.1.0
    // stored practitioners under the patient, so a chart that is listed anyway is searched for any
    // type.
    const mayHold = (type: string): boolean =>
      chart.isListed || chart.isProposed || PROVIDER_TYPES.includes(type) === isInstitutionChart
    for (const each of sameHospital)
      unresolved = await this.#resolverOf(each).resolve(unresolved, mayHold)
    const possibleProviders = unresolved.filter(({ holder }) => {
      const type = typeOfReference(holder.reference)
      return type === undefined || PROVIDER_TYPES.includes(type)
    })
    if (!isInstitutionChart && possibleProviders.length > 0)
      await this.#resolverOf(await this.#findDirectory(chart)).resolve(
        possibleProviders,
        () => true,
      )
    return holders
  }

  /** Points references to merged Patients at the survivor, and swaps ledger ids for the caller's aliases. */
  async #applyMergesAndAliases(
    list: readonly Served[],
    holders: readonly Reference[][],
    chart: Chart,
    charts: readonly Chart[],
  ): Promise<void> {
    const replacedPatients = new Set(charts.slice(1).map(({ hex }) => `Patient/${hex}`))
    for (const [at, served] of list.entries()) {
      const links = new Map<object, string>()
      served.json['id'] = (await this.#aliasOf(served.type, served.id)) ?? served.id
      const isJoined = (): boolean => this.#source.isJoined(chart) && served.type !== 'Patient'
      const namesReplacedPatient = (reference: string): boolean => {
        if (isJoined()) return replacedPatients.has(localName(reference))
        return replacedPatients.has(reference) && !ABOUT_ONE_ACCOUNT.includes(served.type)
      }
      for (const holder of holders[at]!) {
        if (namesReplacedPatient(holder.reference)) holder.reference = `Patient/${charts[0]!.hex}`
        const [, type, id, version = ''] = LEDGER_REFERENCE.exec(holder.reference) ?? []
        if (id === undefined) continue
        const name = `${type}/${id}`
        links.set(holder, name)
        const alias = await this.#aliasOf(type!, id)
        if (alias !== undefined) holder.reference = `${type}/${alias}${version}`
      }
      this.#links.set(served, links)
      // What the gateway builds from the ledger has no size. Its identifiers name no records, so
      // they are not looked up.
      const logical = served.size === undefined ? [] : logicalReferencesIn(served.json)
      if (logical.length > 0) this.#logical.set(served, logical)
    }
  }

  /** The institution chart of the hospital that enrolled the patient. */
  async #findDirectory({ subject }: Chart): Promise<Chart> {
    const member = await enrollerOf(this.#source.context, subject)
    return this.#source.chart(genesisAccountId(this.#source.caller.client.chain.id, member))
  }

  /**
   * Lists a resource's logical references that can be looked up. A lookup opens bodies, so it needs a
   * scope for their type. Patients are left out, because a Patient's links name other accounts.
   */
  #lookupsIn(served: Served, targets: readonly string[]): Lookup[] {
    return (this.#logical.get(served) ?? []).flatMap((each) => {
      if ('reference' in each.holder) return []
      const possible = each.type === undefined ? targets : [each.type]
      const types = possible.filter((type) => type !== 'Patient' && this.#source.allows(type))
      return types.length > 0 ? { ...each, served, types } : []
    })
  }

  /** Resolves logical references in the chart, or else in merged charts, or else in the directory. */
  async #linkLogical(chart: Chart, lookups: readonly Lookup[]): Promise<void> {
    if (lookups.length === 0) return
    const merged = (await this.#source.mergedWith(chart)).filter((each) => each !== chart)
    const notInChart = await this.#linkWithin([chart], lookups)
    const providerLookups = (await this.#linkWithin(merged, notInChart))
      .map((each) => ({ ...each, types: each.types.filter((it) => PROVIDER_TYPES.includes(it)) }))
      // Many senders fill the directory, and their bare numbers may collide, so require a system.
      .filter(({ types, identifier }) => types.length > 0 && identifier.system !== '')
    if (providerLookups.length > 0 && !this.#source.isInstitutionChart(chart.subject))
      await this.#linkWithin([await this.#findDirectory(chart)], providerLookups)
  }

  /** Points each holder at its target in these charts. Returns the lookups without a candidate. */
  async #linkWithin(charts: readonly Chart[], lookups: readonly Lookup[]): Promise<Lookup[]> {
    const found = await Promise.all(
      charts.map((each) => this.#resolverOf(each).candidatesFor(lookups)),
    )
    // A record that did not open may be the target. So while a chart has such a record
    // (`isUnsettled`), neither one that was entered in error nor one in a further chart stands in
    // for it.
    const hasOpenedAll = charts.every(({ isUnsettled }) => !isUnsettled)
    const withoutCandidate: Lookup[] = []
    for (const [at, lookup] of lookups.entries()) {
      const { served, holder } = lookup
      const candidates = found.flatMap((each) => each[at]!).filter(({ id }) => id !== served.id)
      if (candidates.length === 0 && hasOpenedAll) withoutCandidate.push(lookup)
      const target = onlyTarget(candidates)
      if (target === undefined || (target.isVoid && !hasOpenedAll)) continue
      const { type, id } = target
      const alias = await this.#aliasOf(type, id)
      Object.assign(holder, resolvedMembers(holder, `${type}/${alias ?? id}`))
      this.#links.get(served)!.set(holder, `${type}/${id}`)
    }
    return withoutCandidate
  }
}
