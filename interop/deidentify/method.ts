/** Says which method of 45 CFR §164.514(b) a table can claim, and what became of its rare values. */
import type { Mapping } from './mapping.ts'
import type { DeidentifyReport } from './report.ts'
import { SHARED_PEOPLE_MIN } from './value-tally.ts'

export type Method = 'safe-harbor' | 'needs-review' | 'needs-expert-determination'

/** A column that may keep free text rules out Safe Harbor, even if it holds no rare value. */
const keepsFreeText = ({ columns }: Mapping): boolean =>
  columns.some(({ take, freeText }) => take === 'text' && freeText === 'keep')

/** The columns that nobody has confirmed, or whose output holds values that are not declared. */
export const unreviewedColumns = (mapping: Mapping, { columns }: DeidentifyReport): string[] =>
  columns
    .filter(({ doubtful }, at) => doubtful > 0 || !mapping.columns[at]!.isConfirmed)
    .map(({ name }) => name)

export function methodOf(mapping: Mapping, report: DeidentifyReport): Method {
  if (mapping.dates !== 'year' || keepsFreeText(mapping)) return 'needs-expert-determination'
  return unreviewedColumns(mapping, report).length > 0 ? 'needs-review' : 'safe-harbor'
}

export function methodLine(mapping: Mapping, report: DeidentifyReport): string {
  const expert = "needs an expert's determination, 45 CFR §164.514(b)(1)"
  if (keepsFreeText(mapping)) return `method: none; a table that keeps free text ${expert}`
  if (mapping.dates === 'shift')
    return `method: dates moved per person; this is not Safe Harbor but ${expert}`
  if (methodOf(mapping, report) === 'needs-review')
    return (
      'method: none yet (needs-review); nobody has confirmed what these columns hold: ' +
      unreviewedColumns(mapping, report).join(', ')
    )
  return (
    'method: Safe Harbor, 45 CFR §164.514(b)(2); whether the remaining columns single anybody ' +
    'out is what `stele anonymize` measures'
  )
}

const valuesWere = (count: number): string => (count === 1 ? '1 value was' : `${count} values were`)

export function rareValueLines({ columns }: DeidentifyReport, mapping: Mapping): string[] {
  return columns.flatMap(({ name, freeText, outOfRange }, at) => {
    const outcome =
      mapping.columns[at]!.freeText === 'keep'
        ? 'kept as free text, which may name people and places'
        : `removed as rare (fewer than ${SHARED_PEOPLE_MIN} people); list harmless ones under values, or export a code`
    const lines: string[] = []
    if (freeText > 0) lines.push(`! ${name}: ${valuesWere(freeText)} ${outcome}`)
    if (outOfRange > 0) lines.push(`! ${name}: ${valuesWere(outOfRange)} removed as out of range`)
    return lines
  })
}
