/**
 * Keeps the resources that meet the conditions of a search. Chains and `_has` see the other end only
 * through `RequestReading`, so a withheld record acts as one that does not exist.
 *
 * A join is a chain or a `_has`, and has a branch of conditions for each type at its other end. To
 * link a resource is to resolve its references. A row is a record's descriptor in a chart's
 * listing, and its outline is a resource with only the elements that the descriptor states.
 */
import { asList, asObject, asText } from '../../../interop/fhir/json.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { requireScope, type Caller } from '../../auth/caller.ts'
import { Aliases } from '../aliases.ts'
import { baseUrlOf } from '../http.ts'
import { isFhirId } from '../ids.ts'
import type { Chart } from '../read/chart.ts'
import type { Row } from '../read/listing.ts'
import { CHARTS_AT_ONCE, type RequestReading } from '../read/reading.ts'
import type { Served } from '../read/served.ts'
import { comparesLinks, type Conditions, type Filter, type Join } from './conditions.ts'
import { decides, outlineOf, type Comparable } from './described.ts'
import { unescaped } from './matching.ts'
import type { SearchParameter, TypeParameters } from './parameters.ts'
import { isCanonical, valuesTest } from './values.ts'

export const nameOf = ({ type, id }: Served): string => `${type}/${id}`
export const typeIn = (name: string): string => name.split('/', 1)[0]!
/** Whether a reference starts with `Type/id`, as opposed to a URL. */
export const isTypeAndId = (name: string): boolean => /^[A-Z]\w+\/[^/]/.test(name)

/** `Type/id`, or a bare id, of a value that may be a URL of this server. */
export function relative({ context }: RequestReading, value: string): string {
  const base = `${baseUrlOf(context)}/`
  return value.startsWith(base) ? value.slice(base.length) : value
}

/** The references that a filter asks for. A bare id stands for each type of target. */
export const wantedReferences = (
  reading: RequestReading,
  { parameter, values }: Filter,
): string[] =>
  values.flatMap((value) => {
    const name = relative(reading, unescaped(value))
    return isFhirId(name) ? parameter.targets.map((target) => `${target}/${name}`) : name
  })

/** Links the resources, with every reference that the parameter covers. */
export const resolveParameter = (
  reading: RequestReading,
  list: readonly Served[],
  parameter: SearchParameter,
  { valuesOf }: TypeParameters,
): Promise<void> => reading.follow(list, parameter.targets, ({ json }) => valuesOf(parameter, json))

/** Where a parameter leads from a resource after `resolveParameter`, as `Type/id` on the ledger. */
export const targetsOf = (
  reading: RequestReading,
  served: Served,
  parameter: SearchParameter,
  { valuesOf }: TypeParameters,
): string[] =>
  valuesOf(parameter, served.json).flatMap(
    (value) => reading.linksOf(served).get(value as object) ?? [],
  )

/** The branches that the token may search. Throws if there is none. */
function permittedBranches(caller: Caller, { branches }: Join): Conditions[] {
  const allowed = branches.filter(({ type }) => caller.scopes.allows(type, 's'))
  if (allowed.length === 0) requireScope(caller, branches[0]!.type, 's')
  return allowed
}

/**
 * Lists the branches of all chains and `_has` at every depth, and checks the token's scopes for
 * them. Call it before reading, so that a refusal does not depend on the records.
 */
export const authorizeAndListJoins = (
  caller: Caller,
  { joins }: Conditions,
): { branch: Conditions; isReverse: boolean }[] =>
  joins.flatMap((join) =>
    permittedBranches(caller, join).flatMap((branch) => [
      { branch, isReverse: join.isReverse },
      ...authorizeAndListJoins(caller, branch),
    ]),
  )

/** The charts in which references to these resources are looked for. */
export async function findPatientCharts(
  reading: RequestReading,
  list: readonly Served[],
): Promise<Set<Chart>> {
  const ownCharts = [...new Set(list.map(({ subject }) => reading.chart(subject)))]
  return new Set(
    (await Promise.all(ownCharts.map(({ subject }) => reading.chartsOf(subject)))).flat(),
  )
}

/**
 * Reads a chart's resources of these types in batches, without linking them. It yields one Patient,
 * however many Patient records the chart has.
 */
export async function* resourcesIn(
  reading: RequestReading,
  chart: Chart,
  types: readonly string[],
  mayMatch: (row: Row) => boolean = () => true,
): AsyncGenerator<Served[]> {
  const others = types.filter((type) => type !== 'Patient')
  for await (const batch of chart.open((await chart.listing()).ofTypes(others).filter(mayMatch)))
    yield batch.filter(({ type }) => others.includes(type))
  if (types.includes('Patient')) yield reading.named([`Patient/${chart.hex}`])
}

/** Whether the filter is `_id` or `_id:not`. */
const comparesIds = ({ parameter, modifier }: Filter): boolean =>
  parameter.name === '_id' && (modifier === undefined || modifier === 'not')

/** Turns a filter into a test of one resource. The values of `_id` may be aliases. */
async function compileFilter(
  reading: RequestReading,
  type: string,
  filter: Filter,
  { valuesOf }: TypeParameters,
): Promise<(served: Comparable) => boolean> {
  const { parameter, modifier, values } = filter
  if (comparesIds(filter)) {
    const aliases = reading.context.service(Aliases)
    const ids = new Set(
      await Promise.all(
        values.map(async (id) => (await aliases.resolve(reading.caller, type, id)) ?? id),
      ),
    )
    if (modifier === 'not') return ({ id }) => !ids.has(id)
    return ({ id }) => ids.has(id)
  }
  const test = valuesTest(parameter, modifier, values)
  return ({ json }) => test(valuesOf(parameter, json))
}

/** Returns those resources of `list` that meet one kind of condition. It may link them. */
type Keep<Condition> = (
  reading: RequestReading,
  list: readonly Served[],
  condition: Condition,
  parameters: TypeParameters,
  /** Is told of the permitted records that joins open, at any depth. */
  onJoined?: (batch: readonly Served[]) => void,
) => Promise<readonly Served[]>

/** The text of a Reference, or else the value itself, which may be a canonical URL. */
const referenceOrUrlIn = (value: unknown): unknown => asObject(value)?.['reference'] ?? value

/** Applies a reference parameter, whose values may be ids, aliases or canonical URLs. */
const keepReferring: Keep<Filter> = async (reading, list, filter, parameters) => {
  const { parameter, values } = filter
  const aliases = reading.context.service(Aliases)
  await resolveParameter(reading, list, parameter, parameters)
  const links = list.map((served) => targetsOf(reading, served, parameter, parameters))
  const types = new Set(links.flat().map(typeIn))
  const wantedNames = wantedReferences(reading, filter)
  const names = new Set<unknown>(wantedNames)
  for (const name of wantedNames.filter((each) => types.has(typeIn(each)))) {
    const [type, id = ''] = name.split('/')
    const resolved = await aliases.resolve(reading.caller, type!, id)
    if (resolved !== undefined) names.add(`${type}/${resolved}`)
  }
  const urls = values.map(unescaped)
  const matchesAsStored = (value: unknown): boolean =>
    names.has(referenceOrUrlIn(value)) || urls.some((url) => isCanonical(url, value))
  return list.filter(
    ({ json }, at) =>
      links[at]!.some((name) => names.has(name)) ||
      parameters.valuesOf(parameter, json).some(matchesAsStored),
  )
}

/** Applies a chain: keeps the resources that cite a matching resource. */
const keepChained: Keep<Join> = async (reading, list, join, parameters, onJoined) => {
  const branches = permittedBranches(reading.caller, join)
  const types = new Set(branches.map(({ type }) => type))
  const links = list.map((served) => targetsOf(reading, served, join.parameter, parameters))
  const chainTargets = await reading.named(links.flat().filter((name) => types.has(typeIn(name))))
  onJoined?.(chainTargets)
  const names = new Set<string>()
  for (const branch of branches)
    for (const each of await keepMatches(reading, chainTargets, branch, parameters, onJoined))
      names.add(nameOf(each))

  // A chain may end in a contained resource, such as the Medication of a request.
  const meetsChain = (contained: unknown): boolean => {
    const containedType = asObject(contained)?.['resourceType']
    const filter = branches.find(({ type }) => type === containedType)?.filters[0]
    if (filter === undefined || comparesLinks(filter)) return false
    const { parameter, modifier, values } = filter
    return valuesTest(parameter, modifier, values)(parameters.valuesOf(parameter, contained))
  }
  const containsMatch = ({ json }: Served): boolean => {
    const cited = new Set(
      parameters.valuesOf(join.parameter, json).map((each) => asObject(each)?.['reference']),
    )
    return asList(json['contained']).some(
      (contained) => cited.has(`#${asText(asObject(contained)?.['id'])}`) && meetsChain(contained),
    )
  }
  return list.filter(
    (served, at) => links[at]!.some((name) => names.has(name)) || containsMatch(served),
  )
}

/** Caches the targets of each `_has` in a chart. A `Chart` lasts for one request. */
const citedIn = new WeakMap<Chart, Map<Join, Set<string>>>()

/** Applies a `_has`: keeps the resources that a matching resource cites. */
const keepCited: Keep<Join> = async (reading, list, join, parameters, onJoined) => {
  const branch = permittedBranches(reading.caller, join)[0]!
  const test = await compileDescriptorTest(reading, branch, parameters)
  const scan = async (chart: Chart): Promise<Set<string>> => {
    const names = new Set<string>()
    // Null means that the descriptor rules the row out. All other rows must be opened.
    const mayMatch = (row: Row): boolean => test(row) !== null
    for await (const batch of resourcesIn(reading, chart, [branch.type], mayMatch)) {
      onJoined?.(batch)
      const matches = await keepMatches(reading, batch, branch, parameters, onJoined)
      await resolveParameter(reading, matches, join.parameter, parameters)
      for (const served of matches)
        for (const name of targetsOf(reading, served, join.parameter, parameters)) names.add(name)
    }
    return names
  }
  const cited: Set<string>[] = []
  await forEachBounded(
    [...(await findPatientCharts(reading, list))],
    CHARTS_AT_ONCE,
    async (chart) => {
      const names = citedIn.get(chart)?.get(join) ?? (await scan(chart))
      citedIn.set(chart, new Map(citedIn.get(chart)).set(join, names))
      cited.push(names)
    },
  )
  return list.filter((served) => cited.some((names) => names.has(nameOf(served))))
}

/**
 * Compiles the conditions into a test of descriptors, which opens no body. The test returns the
 * outline of a row that matches, null if it does not, and undefined if only its body can tell.
 */
export async function compileDescriptorTest(
  reading: RequestReading,
  { type, filters, joins }: Conditions,
  parameters: TypeParameters,
): Promise<(row: Row) => Comparable | null | undefined> {
  // A descriptor has the codes, but not their texts or any references, so those filters need the
  // body.
  const descriptorFilters = filters.filter(
    (each) => !comparesLinks(each) && each.modifier !== 'text',
  )
  const coversAllConditions = descriptorFilters.length === filters.length && joins.length === 0
  const tests = await Promise.all(
    descriptorFilters.map((each) => compileFilter(reading, type, each, parameters)),
  )
  return (row) => {
    const outline = outlineOf(row)
    if (outline === undefined) return undefined
    const results = descriptorFilters.map((filter, at) =>
      comparesIds(filter) || decides(outline, filter.parameter, parameters)
        ? tests[at]!(outline)
        : undefined,
    )
    if (results.includes(false)) return null
    return coversAllConditions && !results.includes(undefined) ? outline : undefined
  }
}

/** Applies every parameter but those that name the patient. */
export const keepMatches: Keep<Conditions> = async (
  reading,
  candidates,
  conditions,
  parameters,
  onJoined,
) => {
  const { type, filters, joins } = conditions
  let found: readonly Served[] = candidates.filter((each) => each.type === type)
  // References cost the most, so they are tested last, on what the other filters have left.
  const needsLinks = ({ parameter }: Filter): boolean => parameter.type === 'reference'
  const referencesLast = filters.toSorted((a, b) => Number(needsLinks(a)) - Number(needsLinks(b)))
  for (const filter of referencesLast) {
    if (found.length === 0) break
    if (needsLinks(filter)) await reading.link(found)
    found = comparesLinks(filter)
      ? await keepReferring(reading, found, filter, parameters)
      : found.filter(await compileFilter(reading, type, filter, parameters))
  }
  for (const join of joins) {
    if (found.length === 0) break
    if (!join.isReverse) await resolveParameter(reading, found, join.parameter, parameters)
    const keepJoined = join.isReverse ? keepCited : keepChained
    found = await keepJoined(reading, found, join, parameters, onJoined)
  }
  return found
}
