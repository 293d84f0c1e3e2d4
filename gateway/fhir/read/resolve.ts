/** Finds the records of one chart that references name as their source did. */
import { nameChecksumOf } from '../../../custodian-api/messages/candidates.ts'
import { parseSearch } from '../../../interop/fhir/search.ts'
import type { Aliases } from '../aliases.ts'
import type { Chart } from './chart.ts'
import { collect } from './permits.ts'
import { Names, namesSought, type Reference, type ReferenceTarget } from './references.ts'

/** A reference, and the `fullUrl` and the writer's account of the resource that holds it. */
export interface Open {
  readonly holder: Reference
  readonly from: string | undefined
  readonly writer: string | undefined
}

export class Resolver {
  readonly #chart: Chart
  readonly #aliases: Aliases
  readonly #byWriter = new Map<string | undefined, Names>()

  constructor(chart: Chart, aliases: Aliases) {
    this.#chart = chart
    this.#aliases = aliases
  }

  /**
   * Returns the references that name no permitted record of the chart. They stay as written. One by
   * identifier needs the bodies of its type, so it is looked up only where `mayHold` says.
   */
  async resolve(open: readonly Open[], mayHold: (type: string) => boolean): Promise<Open[]> {
    const chart = this.#chart
    const left: Open[] = []
    const known = new Map<string, Names>()
    for (const each of open) {
      const { holder, from, writer } = each
      const search = parseSearch(holder.reference)
      const type = search?.identifiers[0] && search.type
      const key = type ?? `by ${writer}`
      if (!known.has(key)) {
        if (!type) {
          const names = (await this.#proposedNames(open, writer)) ?? (await this.#namesBy(writer))
          known.set(key, new Names(chart.unnamed.values(), names))
        } else if (mayHold(type)) known.set(key, await this.#identifiersOf(type))
      }
      const target = known.get(key)?.find(holder.reference, from)
      if (target === undefined) left.push(each)
      else holder.reference = `${target.type}/${target.id}`
    }
    return left
  }

  /** Only the names that these references may mean. Undefined if the chart must be listed. */
  async #proposedNames(
    open: readonly Open[],
    writer: string | undefined,
  ): Promise<Names | undefined> {
    const chart = this.#chart
    if (!chart.isProposed) return undefined
    const sought = open.flatMap(({ holder, from }) => namesSought(holder.reference, from))
    const names = new Set(sought.map(nameChecksumOf))
    // The custodian does not know the gateway's aliases.
    for (const [, aliases] of await this.#aliases.ofChart(chart.hex, writer))
      for (const alias of aliases) if (names.has(nameChecksumOf(alias))) return undefined
    const listing = await chart.proposed({ names: [...names].sort((a, b) => a - b) })
    return listing && new Names(listing.rows.map((row) => chart.targetOf(row)))
  }

  async #identifiersOf(type: string): Promise<Names> {
    const chart = this.#chart
    const listing = chart.isProposed && type !== 'Patient' && (await chart.proposed({ type }))
    if (!listing) return chart.names(type)
    const served = await collect(chart.open(listing.ofTypes([type])))
    return new Names(served.filter((each) => each.type === type).map(({ target }) => target))
  }

  /** A reference that was written before its target holds the writer's alias. */
  async #namesBy(writer: string | undefined): Promise<Names> {
    const chart = this.#chart
    if (this.#byWriter.has(writer)) return this.#byWriter.get(writer)!
    const listing = await chart.listing()
    const aliased: ReferenceTarget[] = []
    for (const [name, aliases] of await this.#aliases.ofChart(chart.hex, writer)) {
      const [type, id] = name.split('/') as [string, string]
      const row = type === 'Patient' ? listing.ofTypes([type])[0] : listing.byId.get(id)
      const target = row && chart.targetOf(row)
      if (target?.type === type)
        for (const sourceId of aliases) aliased.push({ ...target, sourceId })
    }
    const names = new Names(aliased, await chart.names())
    this.#byWriter.set(writer, names)
    return names
  }
}
