/** Says which method of 45 CFR §164.514(b) a table can claim, and what became of its free text. */
import type { Mapping } from './mapping.ts'
import type { DeidentifyReport } from './report.ts'

export type Method = 'safe-harbor' | 'needs-review' | 'needs-expert-determination'

/** A column that may keep free text rules out Safe Harbor, even if none was recognised in it. */
const keepsFreeText = ({ columns }: Mapping): boolean =>
  columns.some(({ take, freeText }) => take === 'text' && freeText === 'keep')

/** The columns whose output holds values that may be free text. */
export const unreviewedColumns = ({ columns }: DeidentifyReport): string[] =>
  columns.filter(({ doubtful }) => doubtful > 0).map(({ name }) => name)

export function methodOf(mapping: Mapping, report: DeidentifyReport): Method {
  if (mapping.dates !== 'year' || keepsFreeText(mapping)) return 'needs-expert-determination'
  return unreviewedColumns(report).length > 0 ? 'needs-review' : 'safe-harbor'
}

export function methodLine(mapping: Mapping, report: DeidentifyReport): string {
  const expert = "needs an expert's determination, 45 CFR §164.514(b)(1)"
  if (keepsFreeText(mapping)) return `method: none; a table that keeps free text ${expert}`
  if (mapping.dates === 'shift')
    return `method: dates moved per person; this is not Safe Harbor but ${expert}`
  if (methodOf(mapping, report) === 'needs-review')
    return (
      'method: none yet; these columns may still hold free text, so read them or export codes ' +
      `in their place: ${unreviewedColumns(report).join(', ')}`
    )
  return (
    'method: Safe Harbor, 45 CFR §164.514(b)(2); whether the remaining columns single anybody ' +
    'out is what `stele anonymize` measures'
  )
}

export function freeTextLines({ columns }: DeidentifyReport, mapping: Mapping): string[] {
  const lines = columns.flatMap(({ name, freeText }, at) => {
    if (freeText === 0) return []
    const values = freeText === 1 ? '1 value was' : `${freeText} values were`
    return mapping.columns[at]!.freeText === 'keep'
      ? `! ${name}: ${values} kept as free text, which may name people and places`
      : `! ${name}: ${values} removed as free text; export a code in their place`
  })
  const worded = columns
    .filter(({ phrases, doubtful }) => phrases + doubtful > 0)
    .map(({ name }) => name)
  if (worded.length === 0) return lines
  return [...lines, `read before release, since a name can pass for a label: ${worded.join(', ')}`]
}
