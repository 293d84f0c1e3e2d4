/** The resource types and search parameters that the gateway supports. `metadata` lists these. */
import type { SearchParameter } from '../../../interop/fhir/search-parameters.ts'
import { RESOURCE_TYPES } from '../../../primitives/resource-types.ts'

export type { SearchParameter }

/** Each applies to the types for which R4 defines it. */
const FILTERS = [
  'identifier',
  'code',
  'category',
  'type',
  'date',
  'onset-date',
  'authoredon',
  'status',
  'clinical-status',
  'encounter',
]

/** They say in which chart to search. Every type but Patient has them. */
export const PATIENT_PARAMETERS = ['patient', 'subject']

/** These come from the ledger, not from a chart. */
export const LEDGER_TYPES = ['AuditEvent', 'Consent']

export const SERVED_TYPES: readonly string[] = RESOURCE_TYPES.filter(
  (type) => !['Parameters', 'OperationOutcome', 'Resource', 'DomainResource'].includes(type),
)

export interface TypeParameters {
  readonly filters: ReadonlyMap<string, SearchParameter>
  /** For `_include`. */
  readonly references: ReadonlyMap<string, SearchParameter>
  /** The values that a parameter covers in a resource. */
  readonly valuesOf: (parameter: SearchParameter, resource: unknown) => unknown[]
}

let loaded: Promise<(type: string) => TypeParameters> | undefined

async function load(): Promise<(type: string) => TypeParameters> {
  const { readSearchParameters, valuesOf } =
    await import('../../../interop/fhir/search-parameters.ts')
  const all = readSearchParameters()
  const common = ['_id', '_lastUpdated'].map((name) => all.get('Resource')!.get(name)!)
  return (type) => {
    const own = [...(all.get(type)?.values() ?? [])]
    const filters = own.filter(({ name }) => FILTERS.includes(name))
    const references = own.filter(
      (each) =>
        each.type === 'reference' && each.targets.length > 0 && !LEDGER_TYPES.includes(type),
    )
    const byName = (list: SearchParameter[]): Map<string, SearchParameter> =>
      new Map(list.map((each) => [each.name, each]))
    return { filters: byName([...common, ...filters]), references: byName(references), valuesOf }
  }
}

export const parametersOf = async (type: string): Promise<TypeParameters> =>
  (await (loaded ??= load()))(type)
