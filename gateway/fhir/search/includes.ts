/** Adds to a page the permitted resources that it cites, and those that cite it. */
import type { Caller } from '../../auth/caller.ts'
import { collect } from '../read/permits.ts'
import type { RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { buildProvenances } from '../us-core/provenance.ts'
import { LINKS_MAX, type Include } from './conditions.ts'
import {
  findPatientCharts,
  resolveParameter,
  nameOf,
  resourcesIn,
  targetsOf,
  typeIn,
} from './filter.ts'
import type { TypeParameters } from './parameters.ts'

/** The types that includes may add under the token. Finding what cites a resource is a search. */
export function includedTypes({ scopes }: Caller, includes: readonly Include[]): string[] {
  const types = includes.flatMap(({ source, parameter, target, isReverse }) =>
    isReverse ? [source].filter((type) => scopes.allows(type, 's')) : (target ?? parameter.targets),
  )
  return [...new Set(types)].filter((type) => scopes.allows(type, 'r'))
}

/** The only type that an include follows, if any. The parameter `patient` implies Patient. */
function targetTypeOf({ parameter, target }: Include): string | undefined {
  if (target !== undefined) return target
  return parameter.name === 'patient' ? 'Patient' : undefined
}

/** Reads and links the page's includes. They are sorted by name, to hide how they are stored. */
export async function readIncludes(
  reading: RequestReading,
  page: readonly Served[],
  includes: readonly Include[],
  parameters: TypeParameters,
): Promise<Served[]> {
  const { caller } = reading
  const seen = new Set(page.map(nameOf))
  /**
   * The `Type/id` of each resource that `served` cites through the parameters of these includes.
   */
  const citedNames = (served: Served, rules: readonly Include[]): string[] =>
    rules
      .filter(({ source }) => source === served.type)
      .flatMap((rule) => {
        const type = targetTypeOf(rule)
        const names = targetsOf(reading, served, rule.parameter, parameters)
        return type ? names.filter((name) => typeIn(name) === type) : names
      })

  async function linkFor(list: readonly Served[], rules: readonly Include[]): Promise<void> {
    await reading.link(list)
    const byType = Map.groupBy(list, ({ type }) => type)
    for (const { source, parameter } of rules)
      await resolveParameter(reading, byType.get(source) ?? [], parameter, parameters)
  }

  /**
   * Yields what the resources cite, and then what cites them, as far as the includes ask for it.
   */
  async function* neighbours(
    list: readonly Served[],
    rules: readonly Include[],
  ): AsyncGenerator<Served[]> {
    const forward = rules.filter(({ isReverse }) => !isReverse)
    await linkFor(list, forward)
    const cited = list.flatMap((served) => citedNames(served, forward))
    yield reading.named(
      cited.filter((name) => !seen.has(name) && caller.scopes.allows(typeIn(name), 'r')),
    )
    const reverse = rules.filter(({ isReverse }) => isReverse)
    const names = new Set(list.map(nameOf))
    const cites = (served: Served): boolean =>
      citedNames(served, reverse).some((name) => names.has(name))
    if (reverse.some(({ source }) => source === 'Provenance'))
      yield (await buildProvenances(reading, list)).filter(cites)
    const types = includedTypes(caller, reverse)
    for (const chart of types.length > 0 ? await findPatientCharts(reading, list) : []) {
      for await (const batch of resourcesIn(reading, chart, types)) {
        await linkFor(batch, reverse)
        yield batch.filter(cites)
      }
    }
  }

  // Each round follows one more reference from what the last has added. After the first, only the
  // includes with `:iterate` go on.
  let included: Served[] = []
  let frontier = page
  let rules = includes
  for (let round = 0; frontier.length > 0 && rules.length > 0; round++) {
    const found = await collect(neighbours(frontier, rules))
    const unseen: Served[] = []
    for (const each of found) {
      if (seen.has(nameOf(each))) continue
      seen.add(nameOf(each))
      unseen.push(each)
    }
    frontier = unseen
    if (round === LINKS_MAX && frontier.length > 0) {
      reading.warn('too-costly', `:iterate stopped after ${LINKS_MAX} references`)
      break
    }
    await reading.link(frontier)
    included = included.concat(frontier)
    rules = rules.filter(({ iterates }) => iterates)
  }
  return included.sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1))
}
