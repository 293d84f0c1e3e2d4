// Warnings for the steps of a data set that come before its release exists.
import { tableFromColumns } from '../../contracts/anonymization/kernel/index.ts'
import type { DatasetDefinition } from '../../contracts/anonymization/kernel/index.ts'
import { identifierSigns } from '../anonymize/identifiers.ts'
import { exactRangeEnds, looksLikeIdentifier } from '../anonymize/warnings.ts'
import type { Warning } from '../anonymize/protections.ts'

/** Published columns that look like identifiers. `rows` follow the definition's columns; without any, names decide. */
export function identifierWarnings(
  { attributes }: DatasetDefinition,
  rows: readonly (readonly string[])[],
): Warning[] {
  return attributes.flatMap(({ name, role, type }, at) => {
    if (role !== 'sensitive' && role !== 'insensitive') return []
    const cells = rows.length === 0 ? [''] : rows.map((row) => row[at]!)
    const [column] = tableFromColumns([{ name, cells }]).columns
    const signs = identifierSigns({ ...column!, role, type })
    return signs.length === 0 ? [] : [looksLikeIdentifier(name, signs)]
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
