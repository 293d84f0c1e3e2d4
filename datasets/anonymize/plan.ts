import { MISSING_DEFAULT, dateHierarchy, distinctValues, flatHierarchy, intervalHierarchy, zipHierarchy } from '../../contracts/anonymization/kernel/index.ts'
import type { AttributeDefinition, DatasetDefinition, Table } from '../../contracts/anonymization/kernel/index.ts'
import { automaticHierarchy, typeOfValues } from './columns.ts'
import type { NamedHierarchy } from './columns.ts'
import type { AttributeSpec, ReleaseSpec } from './spec.ts'

/** A definition that the kernel takes, and for reports where each column's hierarchy came from. */
export interface Plan {
  readonly definition: DatasetDefinition
  readonly origins: ReadonlyMap<string, string>
  /** The types of columns that the definition calls categorical only because their gaps are kept. */
  readonly gapTypes?: ReadonlyMap<string, AttributeDefinition['type']>
}

/**
 * Completes a specification from the table: types from the values, hierarchies from `given`, the definition, or the values themselves.
 * Every quasi-identifier gets a hierarchy, so that every algorithm can run.
 */
export function planRelease(spec: ReleaseSpec, table: Table, given: ReadonlyMap<string, NamedHierarchy>): Plan {
  const origins = new Map<string, string>()
  const attributes: AttributeDefinition[] = []
  const markers = new Set((spec.missing ?? MISSING_DEFAULT).markers)
  for (const attribute of spec.attributes) {
    const { name, role, order, person, weight, maxLevel, maxWidth } = attribute
    if (role === 'identifier' && person !== true) continue
    const values = distinctValues(table, name).filter((value) => !markers.has(value))
    const type = attribute.type ?? typeOfValues(name, values)
    const named = needsHierarchy(attribute, spec) ? given.get(name) ?? hierarchyOf(attribute, type, values) : undefined
    if (named !== undefined) origins.set(name, named.origin)
    attributes.push({ name, role, type, ...(order !== undefined && { order }), ...(person !== undefined && { person }), ...(named !== undefined && { hierarchy: named.hierarchy }), ...(weight !== undefined && { weight }), ...(maxLevel !== undefined && { maxLevel }), ...(maxWidth !== undefined && { maxWidth }) })
  }
  const { policy, algorithm, missing, statistics } = spec
  return { definition: { attributes, policy, algorithm, ...(missing && { missing }), ...(statistics && { statistics }) }, origins }
}

export function needsHierarchy({ name, role }: AttributeSpec, { policy }: ReleaseSpec): boolean {
  return role === 'quasi-identifier' || (policy.closeness ?? []).some(({ attribute, distance }) => attribute === name && distance === 'hierarchical')
}

export function hierarchyOf({ name, hierarchy: spec }: AttributeSpec, type: AttributeDefinition['type'], values: readonly string[]): NamedHierarchy {
  switch (spec.kind) {
    case 'intervals': return { hierarchy: intervalHierarchy(name, values, spec.widths, spec.origin), origin: `ranges of ${spec.widths.join(', ')}` }
    case 'dates': return { hierarchy: dateHierarchy(name, values), origin: 'day, month, year, decade' }
    case 'zip': return { hierarchy: zipHierarchy(name, values, spec.kept), origin: 'shrinking prefixes' }
    case 'flat': return { hierarchy: flatHierarchy(name, values), origin: 'values under *' }
    default: return automaticHierarchy(name, type, values)
  }
}
