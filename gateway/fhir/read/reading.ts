/** The reads of one request. */
import { directoryOf } from '../../../client/packs/directory-record.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { firstHalf } from '../../../primitives/calls/pack-labels.ts'
import { genesisAccountId } from '../../../primitives/genesis.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import { memoize } from '../../../primitives/memoize.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { OutcomeIssue } from '../http.ts'
import { Aliases } from '../aliases.ts'
import { isLedgerId, prefixOf } from '../ids.ts'
import { enrollerOf } from '../ledger.ts'
import { locate } from '../locate.ts'
import { Chart } from './chart.ts'
import { patientAt } from './merged.ts'
import { unavailable } from './permits.ts'
import { referencesIn, subjectIn, typeOfReference, type Reference } from './references.ts'
import { Resolver, type Open } from './resolve.ts'
import type { Served } from './served.ts'

export const DIRECTORY_TYPES = ['Location', 'Organization', 'Practitioner', 'PractitionerRole']
export const CHARTS_AT_ONCE = 16

/** After a merge, a Patient's links and a Consent still name the account that they mean. */
const ABOUT_ONE_ACCOUNT = ['Patient', 'Consent']
const LEDGER_REFERENCE = /^([A-Z][A-Za-z]+)\/([0-9a-f]{64})(\/_history\/\d+)?$/

export class Reading {
  readonly context: GatewayContext
  readonly caller: Caller
  readonly #charts = new Map<string, Chart>()
  readonly #issues: OutcomeIssue[] = []
  /** The references of each linked resource, as `Type/id` on the ledger. */
  readonly #links = new WeakMap<object, Map<Reference, string>>()
  readonly #aliasOf: ReturnType<Aliases['reader']>
  readonly #resolverOf = memoize(
    (chart: Chart) => new Resolver(chart, this.context.service(Aliases)),
  )
  readonly #directoryOf = memoize((prefix: string) =>
    directoryOf(this.caller.client.chain, fromHex(prefix.padStart(64, '0'))),
  )
  readonly #mergedWith = memoize(async (chart: Chart) =>
    this.isDirectory(chart.subject)
      ? [chart]
      : (await chart.accounts()).map((account) => this.chart(fromHex(account))),
  )
  readonly #isVisit: boolean

  /** With `isVisit`, it shares permits with the caller's other requests. Background work does not. */
  constructor(context: GatewayContext, caller: Caller, { isVisit = false } = {}) {
    this.#isVisit = isVisit
    this.context = context
    this.caller = caller
    this.#aliasOf = context.service(Aliases).reader(caller)
  }

  chart(subject: Uint8Array): Chart {
    const hex = toHex(subject)
    if (!this.#charts.has(hex))
      this.#charts.set(hex, new Chart(this.context, this.caller, subject, this.#isVisit))
    return this.#charts.get(hex)!
  }

  /** The charts of the account's patient, the survivor first. Each has its own permits. */
  chartsOf(subject: Uint8Array): Promise<readonly Chart[]> {
    return this.#mergedWith(this.chart(subject))
  }

  /** Not linked yet. */
  async patient(subject: Uint8Array): Promise<Served | undefined> {
    return patientAt(this.chart(subject), await this.chartsOf(subject))
  }

  /** Whether the account is an institution's own. */
  isDirectory(subject: Uint8Array): boolean {
    return this.#directoryOf(toHex(firstHalf(subject))) !== undefined
  }

  warn(code: string, diagnostics: string): void {
    if (!this.#issues.some((each) => each.diagnostics === diagnostics))
      this.#issues.push({ severity: 'warning', code, diagnostics })
  }

  /** What the response lacks although the caller may see it. */
  get issues(): OutcomeIssue[] {
    const causes = [...this.#charts.values()].flatMap(({ missing }) => [...missing.values()])
    const unread = [...groupBy(causes, (cause) => cause)].map(([cause, { length }]) => {
      const diagnostics = `${length} permitted records could not be read (${cause})`
      return { severity: 'warning', code: 'incomplete', diagnostics } as const
    })
    return [...this.#issues, ...unread]
  }

  /** For callers that would take a gap for an absence. */
  requireComplete(): void {
    const gap = this.issues.find(({ code }) => code === 'incomplete')
    if (gap !== undefined) throw unavailable(gap.diagnostics)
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

  /** `Type/id` on the ledger, for each reference of a linked resource that leads there. */
  linksOf(served: Pick<Served, 'json'>): ReadonlyMap<object, string> {
    return this.#links.get(served) ?? new Map()
  }

  /** The ids of the directory records that a linked resource cites. */
  citedBy(served: Served): string[] {
    const ids = [...this.linksOf(served).values()].map((name) => name.slice(-64))
    return ids.filter((id) => this.#directoryOf(id.slice(32)) !== undefined)
  }

  /** These directory records, and those that they cite in turn. Linked. */
  async directoryRecords(ids: Iterable<string>): Promise<Served[]> {
    const seen = new Set<string>()
    const cited: Served[][] = []
    for (let next = new Set(ids); next.size > 0;) {
      for (const id of next) seen.add(id)
      const reads = [...groupBy([...next], (id) => id.slice(32))].map(([prefix, own]) =>
        this.chart(this.#directoryOf(prefix)!).records(own.map(fromHex)),
      )
      const found = (await Promise.all(reads)).flat()
      await this.link(found)
      cited.push(found)
      next = new Set(found.flatMap((each) => this.citedBy(each)).filter((id) => !seen.has(id)))
    }
    return cited.flat()
  }

  async #linkChart(list: readonly Served[]): Promise<void> {
    const chart = this.chart(list[0]!.subject)
    const { chain } = this.caller.client
    const isDirectory = this.isDirectory(chart.subject)
    const patient = `Patient/${chart.hex}`
    const charts = await this.chartsOf(chart.subject)
    const own = [...new Set([chart, ...charts])]
    const isOnLedger = (reference: string): boolean => {
      const [, type, id] = LEDGER_REFERENCE.exec(reference) ?? []
      if (id === undefined) return false
      const prefix = prefixOf(type!, id)
      const isOwn = own.some(({ hex }) => hex.startsWith(prefix))
      return isOwn || this.#directoryOf(id.slice(32)) !== undefined
    }

    let open: Open[] = []
    const holders = list.map(({ json, target, writerAccount: writer }) => {
      const subject = isDirectory ? undefined : subjectIn(json)
      const stored = subject?.['reference']
      if (subject !== undefined) subject['reference'] = patient
      const found = referencesIn(json)
      for (const holder of found) {
        if (holder.reference === stored) holder.reference = patient
        else if (!isOnLedger(holder.reference)) open.push({ holder, from: target.fullUrl, writer })
      }
      return found
    })
    // Release 0.1.0 stored practitioners under the patient. Looking for them is worth no listing.
    const mayHold = (type: string): boolean =>
      chart.isListed || DIRECTORY_TYPES.includes(type) === isDirectory
    for (const each of own) open = await this.#resolverOf(each).resolve(open, mayHold)
    const outside = open.filter(({ holder }) => {
      const type = typeOfReference(holder.reference)
      return type === undefined || DIRECTORY_TYPES.includes(type)
    })
    if (!isDirectory && outside.length > 0) {
      const member = await enrollerOf(this.context, chart.subject)
      const directory = this.chart(genesisAccountId(chain.id, member))
      await this.#resolverOf(directory).resolve(outside, () => true)
    }

    const replaced = new Set(charts.slice(1).map(({ hex }) => `Patient/${hex}`))
    for (const [at, served] of list.entries()) {
      const links = new Map<Reference, string>()
      served.json['id'] = (await this.#aliasOf(served.type, served.id)) ?? served.id
      for (const holder of holders[at]!) {
        if (replaced.has(holder.reference) && !ABOUT_ONE_ACCOUNT.includes(served.type))
          holder.reference = `Patient/${charts[0]!.hex}`
        const [, type, id, version = ''] = LEDGER_REFERENCE.exec(holder.reference) ?? []
        if (id === undefined) continue
        const name = `${type}/${id}`
        links.set(holder, name)
        const alias = await this.#aliasOf(type!, id)
        if (alias !== undefined) holder.reference = `${type}/${alias}${version}`
      }
      this.#links.set(served, links)
    }
  }
}
