/** Parses the conditions and includes of a search. No refusal here depends on any record. */
import { Refusal } from '../../core/refusal.ts'
import { tooCostly } from '../read/permits.ts'
import { PROVIDER_TYPES } from '../read/reading.ts'
import type { SearchParameter, TypeParameters } from './parameters.ts'
import { valuesTest } from './values.ts'

/** The references that one chain, `_has` or `:iterate` follows. */
export const LINKS_MAX = 3
/** The most types that a search's chains may try. An untyped link tries every possible target. */
const BRANCHES_MAX = 1000

/**
 * The modifiers of each type of parameter. Every type also has `missing`, and a reference has the
 * types of its targets.
 */
export const MODIFIERS: Readonly<Partial<Record<SearchParameter['type'], readonly string[]>>> = {
  token: ['not', 'text'],
  string: ['exact', 'contains'],
  reference: ['identifier', 'text'],
  uri: ['below'],
}

/** One occurrence of a parameter. Any of its values may match. */
export interface Filter {
  readonly parameter: SearchParameter
  readonly modifier?: string | undefined
  /** The values as sent, with their backslash escapes. */
  readonly values: readonly string[]
}

/** A chain, or with `isReverse` a `_has`. A resource at the other end must meet its type's branch. */
export interface Join {
  readonly parameter: SearchParameter
  readonly isReverse: boolean
  readonly branches: readonly Conditions[]
}

export interface Conditions {
  readonly type: string
  readonly filters: Filter[]
  readonly joins: Join[]
}

export interface Include {
  /** The type that holds the reference. */
  readonly source: string
  readonly parameter: SearchParameter
  readonly target: string | undefined
  readonly isReverse: boolean
  readonly iterates: boolean
}

/**
 * Refuses a parameter. With `isIgnorable`, `Prefer: handling=lenient` drops the parameter instead.
 */
export const notSupported = (diagnostics: string, isIgnorable = true): Refusal =>
  new Refusal(400, 'GATEWAY_BAD_REQUEST', diagnostics, {
    isIgnorable,
    issues: [{ severity: 'error', code: 'not-supported', diagnostics }],
  })

/** For `notSupported`: even a lenient request is refused. */
const NOT_IGNORABLE = false

/** Whether the filter compares the targets of references, and not their identifiers or texts. */
export const comparesLinks = ({ parameter, modifier }: Filter): boolean =>
  parameter.type === 'reference' && modifier === undefined

/** Whether finding the `source` resources that cite a `target` would search every chart. */
const isAcrossCharts = (source: string, target: string): boolean =>
  PROVIDER_TYPES.includes(target) && ![...PROVIDER_TYPES, 'Provenance'].includes(source)

const acrossCharts = (source: string): Refusal =>
  notSupported(
    `_has and _revinclude stay within one chart; search for ${source} by patient`,
    NOT_IGNORABLE,
  )

function parseFilter(
  parameter: SearchParameter,
  modifier: string | undefined,
  values: readonly string[],
): Filter {
  if (modifier !== undefined && parameter.targets.includes(modifier))
    return { parameter: { ...parameter, targets: [modifier] }, values }
  const allowed = ['missing', ...(MODIFIERS[parameter.type] ?? [])]
  if (modifier !== undefined && !allowed.includes(modifier))
    throw notSupported(
      `the modifier of ${parameter.name} must be one of: ${allowed.join(', ')}`,
      NOT_IGNORABLE,
    )
  const filter = { parameter, modifier, values }
  // Building the test refuses a malformed value now, before anything is read.
  if (!comparesLinks(filter)) valuesTest(parameter, modifier, values)
  return filter
}

/** Counts the branches of all chains in one search, and refuses too many. */
export class BranchBudget {
  #spent = 0

  spend(branches: number): void {
    this.#spent += branches
    if (this.#spent > BRANCHES_MAX)
      throw tooCostly('the chains lead to too many types; name them, as in subject:Patient.name')
  }
}

/** Parses a filter, a chain or a `_has`. Returns undefined if the type has no such parameter. */
export function parseCondition(
  parameters: TypeParameters,
  name: string,
  values: readonly string[],
  budget: BranchBudget,
): Conditions | undefined {
  const { type } = parameters
  const linkCount = name.split(/\.|_has:/).length - 1
  if (linkCount > LINKS_MAX)
    throw tooCostly(`the chain is too deep: a parameter follows at most ${LINKS_MAX} references`)
  /** Parses the rest of the name for each type at the other end. Undefined if none has it. */
  const join = (
    parameter: SearchParameter,
    types: readonly string[],
    rest: string,
    { isReverse }: Pick<Join, 'isReverse'>,
  ) => {
    budget.spend(types.length)
    const branches = types.flatMap(
      (each) => parseCondition(parameters.of(each), rest, values, budget) ?? [],
    )
    if (branches.length === 0) return undefined
    return { type, filters: [], joins: [{ parameter, isReverse, branches }] }
  }
  // The name is `_has:Type:reference:condition`.
  const [, source, referenceName, condition] = /^_has:(\w+):([\w-]+):(.+)$/.exec(name) ?? []
  if (source !== undefined) {
    const parameter = parameters.of(source).references.get(referenceName!)
    if (!parameter?.targets.includes(type)) return undefined
    if (isAcrossCharts(source, type)) throw acrossCharts(source)
    return join(parameter, [source], condition!, { isReverse: true })
  }
  // The name is `parameter`, then perhaps `:modifier` or `:Type`, and then the rest of a chain.
  const [, key = '', modifier, rest] = /^([\w-]+)(?::([^.]*))?(?:\.(.+))?$/.exec(name) ?? []
  const reference = parameters.references.get(key)
  if (rest !== undefined) {
    if (reference === undefined) return undefined
    const types = reference.targets.filter((each) => modifier === undefined || each === modifier)
    return join(reference, types, rest, { isReverse: false })
  }
  const parameter = parameters.filters.get(key) ?? reference
  if (parameter === undefined) return undefined
  return { type, filters: [parseFilter(parameter, modifier, values)], joins: [] }
}

/** The values of `_revinclude` for a type. */
export const reverseIncludesOf = ({ type, referrers }: TypeParameters): string[] =>
  referrers.filter((each) => !isAcrossCharts(each.split(':', 1)[0]!, type))

/** Parses one value of `_include` or `_revinclude`, with or without `:iterate`. */
export function parseInclude(parameters: TypeParameters, name: string, value: string): Include[] {
  const isReverse = name.startsWith('_rev')
  const iterates = name.endsWith(':iterate')
  const [source = '', key, ...rest] = value.split(':')
  const target = rest.join(':') || undefined
  const isWildcard = value === '*'
  const sourceParameters = iterates && !isWildcard ? parameters.of(source) : parameters
  const pointsAtSearchedType = isReverse && (!iterates || isWildcard)
  // List the values that are possible here, as `Type:parameter`, and then pick those that were
  // named.
  const allowed = pointsAtSearchedType
    ? reverseIncludesOf(parameters)
    : [...sourceParameters.references.keys()].map((each) => `${sourceParameters.type}:${each}`)
  const isNamed = (type: string, parameterName: string): boolean => {
    if (isWildcard) return true
    return type === source && (key === parameterName || key === '*')
  }
  const named = allowed
    .map((each) => each.split(':') as [string, string])
    .filter(([type, parameterName]) => isNamed(type, parameterName))
  if (named.length === 0 && !isWildcard) {
    if (pointsAtSearchedType && parameters.referrers.includes(`${source}:${key}`))
      throw acrossCharts(source)
    throw notSupported(`${name} must be one of: ${['*', ...allowed].join(', ')}`)
  }
  return named.map(([type, parameterName]) => {
    const parameter = parameters.of(type).references.get(parameterName)!
    if (target && key !== '*' && !parameter.targets.includes(target))
      throw notSupported(`the target of ${name} must be one of: ${parameter.targets.join(', ')}`)
    return { source: type, parameter, target, isReverse, iterates }
  })
}
