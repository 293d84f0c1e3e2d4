/** Plans a release from what the table reader found: declared types, postcodes and kept gaps. */
import {
  ANY,
  columnOf,
  distinctValues,
  hierarchyFromPaths,
  MISSING_DEFAULT,
  peopleByGroup,
  zipHierarchy,
} from '../../contracts/anonymization/kernel/index.ts'
import type { AttributeType, Table } from '../../contracts/anonymization/kernel/index.ts'
import type { ColumnReading } from '../../interop/table/options.ts'
import { BRITISH_POSTCODE } from '../../interop/table/postcodes.ts'
import { foldName } from '../../interop/table/text.ts'
import { typeOfValues } from './columns.ts'
import type { NamedHierarchy } from './columns.ts'
import { halvedRanges, hasRareBranch, isOpenEnd, withGap } from './extra-leaves.ts'
import type { RowCounts } from './extra-leaves.ts'
import type { LoadedTable } from './load-table.ts'
import { hierarchyOf, needsHierarchy, planRelease } from './plan.ts'
import type { Plan } from './plan.ts'
import type { AttributeSpec, ReleaseSpec } from './spec.ts'

/**
 * `files`: the hierarchies that were read from files, by column. With `labelGaps`, numbers and dates
 * with gaps are published as labels of a hierarchy under every algorithm.
 */
export function planFromReading(
  spec: ReleaseSpec,
  { table, reading }: LoadedTable,
  files: ReadonlyMap<string, NamedHierarchy>,
  labelGaps = false,
): Plan {
  const { markers, treatment } = spec.missing ?? MISSING_DEFAULT
  const keepsGaps = markers.length === 0
  const hierarchies = new Map(files)
  const gapTypes = new Map<string, AttributeType>()
  const ranged = new Set<string>()
  const attributes = spec.attributes.map((attribute): AttributeSpec => {
    const { name, order } = attribute
    const column = reading.columns.find((each) => each.name === name)
    if (column === undefined) return attribute
    const values = distinctValues(table, name).filter((value) => value !== '')
    const type = typeOf(attribute, column, spec) ?? typeOfValues(name, values)
    const hasGaps = keepsGaps && column.missing > 0
    if (needsHierarchy(attribute, spec) && values.length > 0) {
      const rows = rowCounts(table, name)
      const { k } = spec.policy
      const named = files.get(name) ?? hierarchyFor(attribute, type, column, { rows, k, hasGaps })
      const hierarchy = hasGaps ? withGap(named.hierarchy, rows, k) : named.hierarchy
      hierarchies.set(name, { ...named, hierarchy })
    }
    if (!hasGaps) return { ...attribute, type }
    const isMeasured = type !== 'categorical' && !values.some(isOpenEnd)
    const hasClass = peopleWithValue(table, name) >= spec.policy.k
    if (!labelGaps && isMeasured && hasClass && takesRanges(attribute, spec, files.has(name))) {
      ranged.add(name)
      return { ...attribute, type }
    }
    // In a hierarchy or a published column, the gap is one more category.
    gapTypes.set(name, type)
    const listed = order !== undefined && !order.includes('') && { order: [...order, ''] }
    return { ...attribute, type: 'categorical', ...listed }
  })
  // The reader has made every missing cell empty.
  const needsEmpty = !keepsGaps && !markers.includes('')
  const missing = needsEmpty && { missing: { markers: ['', ...markers], treatment } }
  const { definition, origins } = planRelease(
    { ...spec, attributes, ...missing },
    table,
    hierarchies,
  )
  const marked = definition.attributes.map((each) =>
    ranged.has(each.name) ? { ...each, gaps: true } : each,
  )
  return { definition: { ...definition, attributes: marked }, origins, gapTypes }
}

/** Whether the algorithm would publish this number or date as ranges if it had no gaps. */
function takesRanges(
  { name, role, hierarchy, maxLevel }: AttributeSpec,
  { algorithm, statistics }: ReleaseSpec,
  hasFile: boolean,
): boolean {
  if (role !== 'quasi-identifier' || statistics?.columns.includes(name) === true) return false
  if (algorithm.name === 'mondrian' && algorithm.mode !== 'hierarchy') return true
  const hasBands = hasFile || hierarchy.kind !== 'auto' || maxLevel !== undefined
  return !hasBands && (algorithm.name === 'local' || algorithm.name === 'mondrian')
}

/** The type that the command line or the definition gives, or that the values cannot show. */
function typeOf(
  { name, type }: AttributeSpec,
  column: ColumnReading,
  { reading }: ReleaseSpec,
): AttributeType | undefined {
  const declared = reading?.type?.findLast(([each]) => foldName(each) === foldName(name))?.[1]
  if (declared === undefined)
    return type ?? (column.type === 'postcode' ? 'categorical' : undefined)
  return declared === 'integer' || declared === 'decimal' || declared === 'date'
    ? declared
    : 'categorical'
}

function hierarchyFor(
  attribute: AttributeSpec,
  type: AttributeType,
  column: ColumnReading,
  { rows, k, hasGaps }: { readonly rows: RowCounts; readonly k: number; readonly hasGaps: boolean },
): NamedHierarchy {
  const { name, hierarchy } = attribute
  const values = [...rows.keys()].filter((value) => value !== '')
  const isFree = hierarchy.kind === 'auto' || (hierarchy.kind === 'zip' && !hierarchy.kept)
  if (column.type === 'postcode' && isFree) {
    if (values.every((value) => BRITISH_POSTCODE.test(value))) return britishHierarchy(name, values)
    if (values[0]!.length > 2 && values.every(({ length }) => length === values[0]!.length)) {
      return { hierarchy: zipHierarchy(name, values), origin: 'automatic: shrinking prefixes' }
    }
  }
  const isOrdered = isFree && column.type !== 'text' && column.type !== 'postcode'
  if (!isOrdered || !(hasGaps || values.some(isOpenEnd)))
    return hierarchyOf(attribute, type, values)
  if (column.type === 'integer' && !hasGaps) {
    const pooled = hierarchyOf(attribute, type, values)
    if (pooled.hierarchy.levels.length > 2 && !hasRareBranch(pooled.hierarchy, rows, k))
      return pooled
  }
  const plain = values.filter((value) => !isOpenEnd(value))
  if (column.type !== 'date') plain.sort((a, b) => Number(a) - Number(b))
  const { hierarchy: ranges } = hierarchyOf(attribute, column.type, plain)
  return { hierarchy: halvedRanges(ranges, rows), origin: 'automatic: ranges halved by rows' }
}

/** Counts the rows of each value. Several rows of one person count once, as they do for k. */
function rowCounts(table: Table, name: string): RowCounts {
  const { values, codes } = columnOf(table, name)!
  const counts = peopleIn(table, codes, values.length)
  return new Map(values.map((value, code) => [value, counts[code]!]))
}

function peopleWithValue(table: Table, name: string): number {
  const { values, codes } = columnOf(table, name)!
  const hasValue = codes.map((code) => Number(values[code] !== ''))
  return peopleIn(table, hasValue, 2)[1]!
}

function peopleIn({ persons }: Table, groupOf: Int32Array, groups: number): Int32Array {
  if (persons !== undefined) return peopleByGroup(persons, groupOf, groups)
  const counts = new Int32Array(groups)
  for (const group of groupOf) counts[group]!++
  return counts
}

/** `SW1A 1AA`, sector `SW1A 1**`, district `SW1A ***`, area `SW*`. */
function britishHierarchy(name: string, values: readonly string[]): NamedHierarchy {
  const paths = values.toSorted().map((code) => {
    const [, area, district, inward] = BRITISH_POSTCODE.exec(code)!
    const sector = inward === undefined ? code : `${area}${district} ${inward[0]}**`
    return [code, sector, `${area}${district} ***`, `${area}*`, ANY]
  })
  return { hierarchy: hierarchyFromPaths(name, paths), origin: 'automatic: sector, district, area' }
}
