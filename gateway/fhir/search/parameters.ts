/** The resource types and search parameters that the gateway supports. `metadata` lists these. */
import type { SearchParameter } from '../../../interop/fhir/search-parameters.ts'
import { memoize } from '../../../primitives/collections/memoize.ts'
import { RESOURCE_TYPES } from '../../../primitives/terminology/resource-types.ts'

export type { SearchParameter }

/** The parameters that say which chart to search. Every type but Patient has them. */
export const PATIENT_PARAMETERS = ['patient', 'subject']

/** These come from the ledger, not from a chart. */
export const LEDGER_TYPES = ['AuditEvent', 'Consent']

export const SERVED_TYPES: readonly string[] = RESOURCE_TYPES.filter(
  (type) => !['Parameters', 'OperationOutcome', 'Resource', 'DomainResource'].includes(type),
)

export interface TypeParameters {
  readonly type: string
  /** The type's search parameters by name, except `PATIENT_PARAMETERS`. */
  readonly filters: ReadonlyMap<string, SearchParameter>
  /** The type's reference parameters by name, for `_include` and chains. */
  readonly references: ReadonlyMap<string, SearchParameter>
  /** The references of other types that may lead to this one, as `Type:parameter`. */
  readonly referrers: readonly string[]
  /** Looks up another type. An unknown type has only the parameters that all share. */
  readonly of: (type: string) => TypeParameters
  /** The values that a parameter covers in a resource. */
  readonly valuesOf: (parameter: SearchParameter, resource: unknown) => unknown[]
}

let loaded: Promise<(type: string) => TypeParameters> | undefined

/** Reads FHIR's definitions, and returns a function that builds each type's parameters once. */
async function load(): Promise<(type: string) => TypeParameters> {
  const { readSearchParameters, valuesOf } =
    await import('../../../interop/fhir/search-parameters.ts')
  const all = readSearchParameters()
  const definedFor = (type: string): SearchParameter[] => [...(all.get(type)?.values() ?? [])]
  const referencesOf = memoize((type: string) =>
    definedFor(type).filter(({ targets }) => targets.length > 0 && !LEDGER_TYPES.includes(type)),
  )
  const byName = (list: SearchParameter[]): Map<string, SearchParameter> =>
    new Map(list.map((each) => [each.name, each]))
  const build = memoize((type: string): TypeParameters => {
    const own = definedFor(type).filter(({ name }) => !PATIENT_PARAMETERS.includes(name))
    const filters = byName([...definedFor('Resource'), ...own])
    const referrers = SERVED_TYPES.flatMap((source) =>
      referencesOf(source)
        .filter(({ targets }) => targets.includes(type))
        .map(({ name }) => `${source}:${name}`),
    )
    return { type, filters, references: byName(referencesOf(type)), referrers, of, valuesOf }
  })
  // All unknown types share the cache key '', and so one result.
  const of = (type: string): TypeParameters => build(SERVED_TYPES.includes(type) ? type : '')
  return of
}

/** Returns a type's search parameters. The definitions are loaded on first use. */
export async function parametersOf(type: string): Promise<TypeParameters> {
  loaded ??= load()
  const lookUp = await loaded
  return lookUp(type)
}
