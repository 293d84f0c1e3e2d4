/** The reads of one request. Nothing outlives it, so every request is decided again. */
import { provenAccount } from '../../../client/charts/sources.ts'
import { directoryOf } from '../../../client/packs/directory-record.ts'
import { parseSearch } from '../../../interop/fhir/search.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { firstHalf, idInChart } from '../../../primitives/calls/pack-labels.ts'
import { genesisAccountId } from '../../../primitives/genesis.ts'
import { groupBy } from '../../../primitives/group-by.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { OutcomeIssue } from '../http.ts'
import { Aliases } from '../aliases.ts'
import { isLedgerId, prefixOf } from '../ids.ts'
import { locate } from '../locate.ts'
import { Chart, unavailable } from './chart.ts'
import { Names, referencesIn, subjectIn, typeOfReference, type Reference } from './references.ts'
import type { Served } from './served.ts'

export const DIRECTORY_TYPES = ['Location', 'Organization', 'Practitioner', 'PractitionerRole']
export const CHARTS_AT_ONCE = 16

const LEDGER_REFERENCE = /^([A-Z][A-Za-z]+)\/([0-9a-f]{64})(\/_history\/\d+)?$/

/** A reference, and the `fullUrl` and the writer's account of the resource that holds it. */
interface Open {
  readonly holder: Reference
  readonly from: string | undefined
  readonly writer: string | undefined
}

export class Reading {
  readonly context: GatewayContext
  readonly caller: Caller
  readonly #charts = new Map<string, Chart>()
  readonly #issues: OutcomeIssue[] = []
  /** The references of each linked resource, as `Type/id` on the ledger. */
  readonly #links = new Map<Served, Map<Reference, string>>()
  readonly #aliasOf: ReturnType<Aliases['reader']>

  constructor(context: GatewayContext, caller: Caller) {
    this.context = context
    this.caller = caller
    this.#aliasOf = context.service(Aliases).reader(caller)
  }

  chart(subject: Uint8Array): Chart {
    const hex = toHex(subject)
    if (!this.#charts.has(hex)) this.#charts.set(hex, new Chart(this.context, this.caller, subject))
    return this.#charts.get(hex)!
  }

  /** Whether the account is an institution's own. */
  isDirectory(subject: Uint8Array): boolean {
    return (
      directoryOf(this.caller.client.chain, idInChart(subject, firstHalf(subject))) !== undefined
    )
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
      const [records, patients] = await Promise.all([
        chart.records([...ids].map(fromHex)),
        list.some(({ type }) => type === 'Patient') ? chart.ofTypes(['Patient']) : [],
      ])
      for (const each of records.filter(({ type }) => type !== 'Patient').concat(patients))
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
  linksOf(served: Served): ReadonlyMap<object, string> {
    return this.#links.get(served) ?? new Map()
  }

  /** The directory resources that linked resources cite, and those that these cite in turn. */
  async citedDirectory(list: readonly Served[]): Promise<Served[]> {
    const seen = new Set<string>()
    const cited: Served[] = []
    for (let last = list; last.length > 0;) {
      const byChart = new Map<Chart, Uint8Array[]>()
      for (const served of last) {
        for (const name of this.linksOf(served).values()) {
          if (seen.has(name)) continue
          seen.add(name)
          const record = fromHex(name.slice(-64))
          const directory = directoryOf(this.caller.client.chain, record)
          if (directory === undefined) continue
          const chart = this.chart(directory)
          byChart.set(chart, [...(byChart.get(chart) ?? []), record])
        }
      }
      last = (await Promise.all([...byChart].map(([chart, ids]) => chart.records(ids)))).flat()
      await this.link(last)
      cited.push(...last)
    }
    return cited
  }

  async #linkChart(list: readonly Served[]): Promise<void> {
    const chart = this.chart(list[0]!.subject)
    const { chain } = this.caller.client
    const isDirectory = this.isDirectory(chart.subject)
    const patient = `Patient/${chart.hex}`
    const verdicts = new Map<string, boolean>()
    const isOnLedger = (reference: string): boolean => {
      const [, type, id] = LEDGER_REFERENCE.exec(reference) ?? []
      if (id === undefined) return false
      const prefix = prefixOf(type!, id)
      if (chart.hex.startsWith(prefix)) return true
      if (!verdicts.has(prefix)) verdicts.set(prefix, directoryOf(chain, fromHex(id)) !== undefined)
      return verdicts.get(prefix)!
    }

    const open: Open[] = []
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
    const outside = (await resolveIn(this.context, chart, open, isDirectory)).filter(
      ({ holder }) => {
        const type = typeOfReference(holder.reference)
        return type === undefined || DIRECTORY_TYPES.includes(type)
      },
    )
    if (!isDirectory && outside.length > 0) {
      const { member } = await provenAccount(this.caller.client, chart.subject, {})
      await resolveIn(this.context, this.chart(genesisAccountId(chain.id, member)), outside, true)
    }

    for (const [at, served] of list.entries()) {
      const links = new Map<Reference, string>()
      served.json['id'] = (await this.#aliasOf(served.type, served.id)) ?? served.id
      for (const holder of holders[at]!) {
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

/** Returns the references that name no permitted record of the chart. They stay as written. */
async function resolveIn(
  context: GatewayContext,
  chart: Chart,
  open: readonly Open[],
  isDirectory: boolean,
): Promise<Open[]> {
  if (open.length === 0) return []
  const searches = open.flatMap(({ holder }) => parseSearch(holder.reference)?.type ?? [])
  // A reference by identifier needs the bodies of its type.
  const types = [...new Set(searches)].filter(
    (type) => DIRECTORY_TYPES.includes(type) === isDirectory,
  )
  if (isDirectory && types.length > 0) await chart.all()
  const bodies = isDirectory || types.length === 0 ? [] : await chart.ofTypes(types)
  const targets = await chart.targets()
  // A reference that was written before its target holds the writer's alias.
  const names = new Map<string | undefined, Names>()
  for (const writer of new Set(open.map((each) => each.writer))) {
    const aliases = await context.service(Aliases).ofChart(chart.hex, writer)
    const aliased = targets.flatMap((target) =>
      (aliases.get(`${target.type}/${target.id}`) ?? []).map((sourceId) => ({
        ...target,
        sourceId,
      })),
    )
    names.set(writer, new Names([...targets, ...aliased, ...bodies.map(({ target }) => target)]))
  }
  return open.filter(({ holder, from, writer }) => {
    const target = names.get(writer)!.find(holder.reference, from)
    if (target !== undefined) holder.reference = `${target.type}/${target.id}`
    return target === undefined
  })
}
