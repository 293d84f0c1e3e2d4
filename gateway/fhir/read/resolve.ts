/**
 * Finds the records of one chart that references name as their source did: by id, URL or
 * identifier.
 *
 * A `Names` is an index of records by those names. A proposal is a listing of only the records that
 * the custodian says may fit, which spares listing a large chart (proposals.ts).
 */
import { checksumOf, nameChecksumOf } from '../../../custodian-api/messages/candidates.ts'
import { parseSearch } from '../../../interop/fhir/search.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import type { Aliases } from '../aliases.ts'
import type { Chart } from './chart.ts'
import { collect, DECISIONS_AT_ONCE } from './permits.ts'
import { firstRivals, Names, namesSought } from '../../../interop/fhir/record-references.ts'
import type {
  Reference,
  ReferenceTarget,
  TypedIdentifier,
} from '../../../interop/fhir/record-references.ts'

/** A reference, and the `fullUrl` and the writer's account of the resource that holds it. */
export interface Unresolved {
  readonly holder: Reference
  readonly from: string | undefined
  readonly writer: string | undefined
}

/** What a logical reference asks for. */
export interface Sought {
  readonly identifier: TypedIdentifier
  readonly types: readonly string[]
}

/** The values of the identifiers by which conditional references cite records of the type. */
const valuesCiting = (type: string, unresolved: readonly Unresolved[]): string[] =>
  unresolved.flatMap(({ holder }) => {
    const search = parseSearch(holder.reference)
    if (search?.type !== type) return []
    return search.identifiers.slice(0, 1).map(({ value }) => value)
  })

export class Resolver {
  readonly #chart: Chart
  readonly #aliases: Aliases
  readonly #byWriter = new Map<string | undefined, Names>()
  /** For each type, the last proposal of this request, and the values that it covers. */
  readonly #proposed = new Map<string, { values: ReadonlySet<string>; names: Names }>()

  constructor(chart: Chart, aliases: Aliases) {
    this.#chart = chart
    this.#aliases = aliases
  }

  /**
   * Rewrites references to the ledger ids of their targets, and returns those that name no
   * permitted record of this chart. A reference by identifier needs the bodies of its type, so it
   * is looked up only if `mayHold` accepts the type.
   */
  async resolve(
    unresolved: readonly Unresolved[],
    mayHold: (type: string) => boolean,
  ): Promise<Unresolved[]> {
    const chart = this.#chart
    const remaining: Unresolved[] = []
    const indexes = new Map<string, Names>()
    for (const each of unresolved) {
      const { holder, from, writer } = each
      const search = parseSearch(holder.reference)
      // A reference by identifier needs an index of its type, and any other one of its writer's ids.
      const isByIdentifier = search?.identifiers[0] !== undefined
      const key = isByIdentifier ? search.type : `by ${writer}`
      if (!indexes.has(key)) {
        if (!isByIdentifier) {
          const names =
            (await this.#proposedNames(unresolved, writer)) ??
            (await this.#indexWithAliases(writer))
          indexes.set(key, new Names(chart.unnamed.values(), names))
        } else if (mayHold(search.type)) {
          const values = valuesCiting(search.type, unresolved)
          indexes.set(key, await this.#indexByIdentifier(search.type, values))
        }
      }
      const target = indexes.get(key)?.find(holder.reference, from)
      if (target === undefined) remaining.push(each)
      else holder.reference = `${target.type}/${target.id}`
    }
    return remaining
  }

  /** For each reference, the first permitted records of the chart that it may mean. */
  async candidatesFor(sought: readonly Sought[]): Promise<ReferenceTarget[][]> {
    // An element may allow every type. One listing is then cheaper than a proposal for each.
    const isBroad = sought.some(({ types }) => types.length > 1)
    const typesInChart = isBroad ? (await this.#chart.listing()).types : undefined
    const soughtTypes = [...new Set(sought.flatMap(({ types }) => types))]
    const indexes = new Map<string, Names>()
    const typesToIndex = typesInChart
      ? soughtTypes.filter((type) => typesInChart.includes(type))
      : soughtTypes
    await forEachBounded(typesToIndex, DECISIONS_AT_ONCE, async (type) => {
      const citing = sought.filter(({ types }) => types.includes(type))
      const values = citing.map(({ identifier }) => identifier.value)
      indexes.set(type, await this.#indexByIdentifier(type, values))
    })
    const candidatesByKey = new Map<string, ReferenceTarget[]>()
    return sought.map(({ types, identifier }) => {
      const key = JSON.stringify([types, identifier])
      if (!candidatesByKey.has(key)) {
        const all = types.flatMap(
          (type) => indexes.get(type)?.withIdentifier(type, identifier) ?? [],
        )
        candidatesByKey.set(key, firstRivals(all))
      }
      return candidatesByKey.get(key)!
    })
  }

  /**
   * Indexes only the records that these references may mean. Undefined if the chart must be listed.
   */
  async #proposedNames(
    unresolved: readonly Unresolved[],
    writer: string | undefined,
  ): Promise<Names | undefined> {
    const chart = this.#chart
    if (!chart.isProposed) return undefined
    const sought = unresolved.flatMap(({ holder, from }) => namesSought(holder.reference, from))
    const names = new Set(sought.map(nameChecksumOf))
    // The custodian does not know the gateway's aliases, so a reference by alias needs the listing.
    for (const [, aliases] of await this.#aliases.ofChart(chart.hex, writer))
      for (const alias of aliases) if (names.has(nameChecksumOf(alias))) return undefined
    const listing = await chart.proposed({ names: [...names].sort((a, b) => a - b) })
    if (listing === undefined) return undefined
    return new Names(listing.rows.map((row) => chart.targetOf(row)))
  }

  /**
   * Indexes at least the records with these identifier values. In a large chart it opens no others.
   */
  async #indexByIdentifier(type: string, values: readonly string[]): Promise<Names> {
    const chart = this.#chart
    const lastProposal = this.#proposed.get(type)
    if (lastProposal && values.every((value) => lastProposal.values.has(value)))
      return lastProposal.names
    const distinct = new Set(values)
    const identifiers = [...distinct].map(checksumOf)
    const listing = type === 'Patient' ? undefined : await chart.proposed({ type, identifiers })
    if (!listing) return chart.names(type)
    const served = await collect(chart.open(listing.ofTypes([type])))
    const names = new Names(served.map(({ target }) => target))
    this.#proposed.set(type, { values: distinct, names })
    return names
  }

  /**
   * Indexes the whole chart, with the ids that this writer chose. A reference that was written
   * before its target holds the writer's alias.
   */
  async #indexWithAliases(writer: string | undefined): Promise<Names> {
    const chart = this.#chart
    if (this.#byWriter.has(writer)) return this.#byWriter.get(writer)!
    const listing = await chart.listing()
    const aliased: ReferenceTarget[] = []
    for (const [name, aliases] of await this.#aliases.ofChart(chart.hex, writer)) {
      const [type, id] = name.split('/') as [string, string]
      const row = type === 'Patient' ? listing.ofTypes([type])[0] : listing.byId.get(id)
      if (row === undefined) continue
      const target = chart.targetOf(row)
      if (target.type === type)
        for (const sourceId of aliases) aliased.push({ ...target, sourceId })
    }
    const names = new Names(aliased, await chart.names())
    this.#byWriter.set(writer, names)
    return names
  }
}
