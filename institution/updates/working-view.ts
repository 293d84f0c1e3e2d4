/** One patient's accounts as the update rules see them, with the changes that are not stored yet. */
import { keysOf, isFoundByKey } from '../../interop/updates/keys.ts'
import type { ChartView, Resource } from '../../interop/updates/view.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { ResourceDraft } from '../writes/pack-import.ts'
import type { CurrentRecord, CurrentChart } from './current-chart.ts'

/** A record as it is stored, as it is about to be, or both. */
export interface KnownRecord extends Partial<CurrentRecord> {
  readonly chart: CurrentChart
  readonly resource: Resource
  readonly draft?: ResourceDraft
}

export const nameOf = ({ resourceType, id }: Resource): string => `${resourceType}/${id}`

export class WorkingView implements ChartView {
  /**
   * The charts of the patient's merged accounts. The first is the one addressed, and has the
   * Patient.
   */
  readonly charts: readonly CurrentChart[]
  /** The chart that takes all new records but the Patient. */
  readonly receivingChart: CurrentChart
  /** All that the rules have seen or made, by `Type/id`. */
  readonly known = new Map<string, KnownRecord>()
  /** The key in `known` of each entry that was opened. */
  readonly #namesByEntry = new Map<ChartEntry, string>()
  /** The names of the changed resources, by type and by key, in the order of their last change. */
  readonly #changedNames = new Map<string, Set<string>>()

  constructor(charts: readonly CurrentChart[]) {
    this.charts = charts
    const { home } = charts[0]!.stored.log
    this.receivingChart = charts.find(({ scope }) => toHex(scope.subject) === home) ?? charts[0]!
  }

  /** Reads in one request what the rules would ask for one by one. */
  async prefetch(references: readonly string[]): Promise<void> {
    await this.#read(this.charts, (chart) => [
      ...chart.ofType('Patient'),
      ...references.flatMap((each) => chart.named(each)),
    ])
  }

  /** Opens entries of the first chart. */
  async open(entries: ChartEntry[]): Promise<Resource[]> {
    const names = await this.#read(this.charts.slice(0, 1), () => entries)
    return names.map((name) => this.known.get(name)!.resource)
  }

  async get(reference: string): Promise<Resource | undefined> {
    if (this.known.has(reference)) return this.known.get(reference)!.resource
    const names = await this.#read(this.charts, (chart) => chart.named(reference))
    const name = names.at(-1)
    return name === undefined ? undefined : this.known.get(name)?.resource
  }

  async find(type: string, key: string, limit = Infinity): Promise<Resource[]> {
    const stored = await this.#read(this.charts, (chart) => chart.withKey(type, key, limit))
    const found = this.#withChanged(stored, `${type} ${key}`)
    return found.filter((each) => isFoundByKey(each, key)).slice(-limit)
  }

  async all(type: string, limit = Infinity): Promise<Resource[]> {
    const charts = type === 'Patient' ? this.charts.slice(0, 1) : this.charts
    const stored = await this.#read(charts, (chart) => chart.ofType(type).slice(-limit))
    return this.#withChanged(stored, type)
  }

  isRetired(reference: string, keys: readonly string[]): boolean {
    return [...new Set([this.charts[0]!, this.receivingChart])].some((each) =>
      each.isRetired(reference, keys),
    )
  }

  hasClosed(type: string, key: string): boolean {
    return this.charts.some((each) => each.hasClosed(type, key))
  }

  async previous(reference: string): Promise<Resource | undefined> {
    const { chart, record } = this.known.get(reference) ?? {}
    if (chart === undefined || record === undefined) return undefined
    const secondNewest = chart.stored.byId(record).packed.slice(-2, -1)
    const [previous] = await chart.read(secondNewest)
    return previous?.resource
  }

  /** Adds a drafted version, which lookups then return in place of the stored one. */
  put(known: KnownRecord): void {
    const name = nameOf(known.resource)
    const type = String(known.resource['resourceType'])
    this.known.set(name, known)
    for (const term of [type, ...keysOf(known.resource).map((key) => `${type} ${key}`)]) {
      const names = this.#changedNames.get(term) ?? new Set<string>()
      // Adding the name anew moves it to the end.
      names.delete(name)
      names.add(name)
      this.#changedNames.set(term, names)
    }
  }

  /** Takes back the `put` of a new record that will not be stored in these accounts. */
  forget(name: string): void {
    this.known.delete(name)
    for (const names of this.#changedNames.values()) names.delete(name)
  }

  /** Returns the stored resources of these names, and then the drafts under this type or key. */
  #withChanged(stored: readonly string[], term: string): Resource[] {
    const changed = this.#changedNames.get(term) ?? new Set()
    const names = [...stored.filter((name) => !changed.has(name)), ...changed]
    return names.map((name) => this.known.get(name)!.resource)
  }

  /**
   * Opens the selected entries into `known`. Returns their names, those of the first chart last.
   */
  async #read(
    charts: readonly CurrentChart[],
    select: (chart: CurrentChart) => ChartEntry[] | Promise<ChartEntry[]>,
  ): Promise<string[]> {
    let names: string[] = []
    for (const chart of charts) {
      const entries = await select(chart)
      for (const found of await chart.read(
        entries.filter((each) => !this.#namesByEntry.has(each)),
      )) {
        // Only the first chart's Patient counts.
        const isOtherPatient =
          chart !== this.charts[0] && found.resource['resourceType'] === 'Patient'
        if (isOtherPatient || this.#namesByEntry.has(found.entry)) continue
        // Two sources may use one id, so a resource whose id is taken or missing gets its record
        // id.
        const hasName = 'id' in found.resource && !this.known.has(nameOf(found.resource))
        const resource = hasName ? found.resource : { ...found.resource, id: toHex(found.record) }
        this.#namesByEntry.set(found.entry, nameOf(resource))
        this.known.set(nameOf(resource), { ...found, resource, chart })
      }
      names = [...entries.flatMap((entry) => this.#namesByEntry.get(entry) ?? []), ...names]
    }
    return names
  }
}
