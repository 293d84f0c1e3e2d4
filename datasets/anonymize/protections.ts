// Sets up a table and its definition so that the kernel enforces what the steward asked for:
// one spelling per value, unknown values marked, and the steward's own bands.
import { MISSING_DEFAULT, modelFindings } from '../../contracts/anonymization/kernel/index.ts'
import type {
  AttributeDefinition,
  DatasetDefinition,
  Finding,
  Policy,
  Release,
  Table,
} from '../../contracts/anonymization/kernel/index.ts'
import type { Plan } from './plan.ts'
import { meansUnknown, mergeSpellings, numberKey, spellingKey } from './spellings.ts'

export interface Warning {
  readonly code:
    | 'looks-like-identifier'
    | 'free-text'
    | 'numbers-as-categories'
    | 'homogeneous-classes'
    | 'information-lost'
    | 'spellings-merged'
    | 'bands-not-used'
    | 'hierarchy-not-found'
    | 'exact-range-ends'
    | 'values-counted-apart'
    | 'rows-repeat'
    | 'person-missing'
  readonly column: string
  readonly message: string
  /** Of rows (`homogeneous-classes`) or of information (`information-lost`), such as `0.3900`. */
  readonly share?: string
  readonly rows?: number
}

export interface ProtectedTable {
  readonly table: Table
  readonly plan: Plan
  /** What the steward should know about the preparation. */
  readonly warnings: readonly Warning[]
}

export function applyProtections(table: Table, plan: Plan): ProtectedTable {
  const { definition } = plan
  const { algorithm, policy } = definition
  const { markers } = definition.missing ?? MISSING_DEFAULT
  const usesHierarchies = algorithm.name === 'mondrian' && algorithm.mode === 'hierarchy'
  const columns = [...table.columns]
  const origins = new Map(plan.origins)
  const warnings: Warning[] = []
  const attributes = definition.attributes.map((attribute): AttributeDefinition => {
    const { name, role, type } = attribute
    const at = columns.findIndex((column) => column.name === name)
    const column = columns[at]!
    const isOwn = hasOwnHierarchy(origins.get(name))
    if (hasModel(policy, name)) {
      const listed = attribute.order ?? (isOwn ? attribute.hierarchy?.leaves : undefined)
      // The kernel already counts `7` and `7.0` as one number.
      if (type === 'categorical') {
        const keyOf = plan.gapTypes?.get(name) === 'decimal' ? numberKey : spellingKey
        columns[at] = mergeSpellings(column, keyOf, [...(listed ?? []), ...markers])
      }
      if (columns[at] !== column) warnings.push(spellingsMerged(name))
      return withUnknown(attribute, columns[at]!.values, listed)
    } else if (role === 'quasi-identifier' && algorithm.name === 'local') {
      if (keepsLabels(attribute, origins.get(name))) return attribute
      const isSet = type === 'categorical'
      origins.set(name, `automatic: ${isSet ? 'sets of values' : 'rounded ranges'}`)
      return { ...attribute, hierarchy: undefined, ...(!isSet && { ranges: 'rounded' }) }
    } else if (role === 'quasi-identifier' && type !== 'categorical') {
      if (usesHierarchies) return { ...attribute, ranges: isOwn ? 'bands' : 'rounded' }
      if (algorithm.name === 'mondrian' && isOwn) {
        origins.set(name, `${origins.get(name)!} (not used)`)
        warnings.push(bandsNotUsed(name, algorithm.mode))
      }
    }
    return attribute
  })
  for (const { name, ranges } of attributes) {
    if (usesHierarchies && ranges === 'rounded')
      origins.set(name, 'automatic: ranges cut at the median')
  }
  return {
    table: { ...table, columns },
    plan: { ...plan, origins, definition: { ...definition, attributes } },
    warnings,
  }
}

/** Whether l-diversity, t-closeness or β-likeness protects the column. */
export function hasModel({ diversity, closeness, likeness }: Policy, column: string): boolean {
  const models = [...(diversity ?? []), ...(closeness ?? []), ...(likeness ?? [])]
  return models.some(({ attribute }) => attribute === column)
}

/**
 * The classes that break a model once spellings count as one value and unknown values as none.
 * For releases whose rows were not prepared here: older ones, and those pooled from several sites.
 */
export function hiddenBreaches(release: Release, definition: DatasetDefinition): Finding[] {
  const attributes = [...definition.attributes]
  const payload = release.payload.map((column) => {
    if (column.type !== 'categorical' || !hasModel(definition.policy, column.name)) return column
    const at = attributes.findIndex(({ name }) => name === column.name)
    const listed = attributes[at]!.order ?? attributes[at]!.hierarchy?.leaves
    const merged = mergeSpellings(column, spellingKey, listed)
    attributes[at] = withUnknown(attributes[at]!, merged.values, listed)
    return { ...column, ...merged }
  })
  return modelFindings({ ...release, payload }, { ...definition, attributes })
}

/** The definition as version 0.1.0 planned it, to check a release that it made. */
export function withoutProtections(definition: DatasetDefinition): DatasetDefinition {
  const plain = { ranges: undefined, unknown: undefined }
  return { ...definition, attributes: definition.attributes.map((each) => ({ ...each, ...plain })) }
}

function withUnknown(
  attribute: AttributeDefinition,
  values: readonly string[],
  listed: readonly string[] = [],
): AttributeDefinition {
  const unknown = values.filter(
    (value) => value === '' || (meansUnknown(value) && !listed.includes(value)),
  )
  return unknown.length === 0 ? attribute : { ...attribute, unknown }
}

/**
 * Local recoding loses less with ranges and sets than with a generated hierarchy. It keeps one only
 * for a limit on its level, and for text that has an order, such as postcodes or ages with `90+`.
 */
function keepsLabels(
  { type, hierarchy, maxLevel }: AttributeDefinition,
  origin: string | undefined,
): boolean {
  if (maxLevel !== undefined || origin?.startsWith('automatic') !== true) return true
  return type === 'categorical' && hierarchy !== undefined && hierarchy.levels.length > 2
}

/** A flat hierarchy has no bands to use. */
const hasOwnHierarchy = (origin: string | undefined): boolean =>
  origin !== undefined && !origin.startsWith('automatic') && origin !== 'values under *'

const spellingsMerged = (column: string): Warning => ({
  code: 'spellings-merged',
  column,
  message:
    `${column} has values that differ only in case, blanks or Unicode form. Each counts as one ` +
    'value and is published in one spelling. To keep them apart, list them under `order` in a ' +
    'definition file.',
})

const bandsNotUsed = (column: string, mode: string): Warning => ({
  code: 'bands-not-used',
  column,
  message:
    `The hierarchy of ${column} is not used: the ${mode} algorithm cuts numbers and dates at ` +
    'the median. Use the hierarchy algorithm to publish your bands.',
})
