// Warnings for the steps of a data set that come before its release exists.
import { tableFromColumns } from '../../contracts/anonymization/kernel/index.ts'
import type { DatasetDefinition } from '../../contracts/anonymization/kernel/index.ts'
import { identifierSigns } from '../anonymize/identifiers.ts'
import { exactRangeEnds, freeTextWarning, looksLikeIdentifier } from '../anonymize/warnings.ts'
import type { Warning } from '../anonymize/protections.ts'

/** Published columns that look like identifiers. `rows` follow the definition's columns; without any, names decide. */
export function identifierWarnings(
  { attributes }: DatasetDefinition,
  rows: readonly (readonly string[])[],
): Warning[] {
  return attributes.flatMap(({ name, role, type, order = [] }, at) => {
    if (role !== 'sensitive' && role !== 'insensitive') return []
    const cells = rows.length === 0 ? [''] : rows.map((row) => row[at]!)
    const [column] = tableFromColumns([{ name, cells }]).columns
    const signs = identifierSigns({ ...column!, role, type })
    // In mode joint, `order` may be copied from the table, so nobody has read its values.
    const notes = freeTextWarning({ name, role, type }, [...order, ...column!.values])
    return signs.length === 0 ? notes : [...notes, looksLikeIdentifier(name, signs)]
  })
}

export function definitionWarnings(definition: DatasetDefinition): Warning[] {
  const cutAtMedian = definition.attributes.filter(
    ({ role, type, ranges, hierarchy, coded = 0 }) =>
      (definition.algorithm.name === 'mondrian' ||
        (definition.algorithm.name === 'local' && hierarchy === undefined)) &&
      role === 'quasi-identifier' &&
      type !== 'categorical' &&
      ranges !== 'bands' &&
      coded === 0,
  )
  return [
    ...identifierWarnings(definition, []),
    ...cutAtMedian.map(({ name }) => exactRangeEnds(name)),
  ]
}
