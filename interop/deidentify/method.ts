/** Says which method of 45 CFR §164.514(b) a table can claim, and what became of its free text. */
import type { Mapping } from './mapping.ts'
import type { DeidentifyReport } from './report.ts'

export type Method = 'safe-harbor' | 'needs-expert-determination'

/** A column that may keep free text rules out Safe Harbor, even if none was recognised in it. */
const keepsFreeText = ({ columns }: Mapping): boolean =>
  columns.some(({ take, freeText }) => take === 'text' && freeText === 'keep')

export const methodOf = (mapping: Mapping): Method =>
  mapping.dates === 'year' && !keepsFreeText(mapping) ? 'safe-harbor' : 'needs-expert-determination'

export function methodLine(mapping: Mapping): string {
  const expert = "needs an expert's determination, 45 CFR §164.514(b)(1)"
  if (keepsFreeText(mapping)) return `method: none; a table that keeps free text ${expert}`
  if (mapping.dates === 'shift')
    return `method: dates moved per person; this is not Safe Harbor but ${expert}`
  return (
    'method: Safe Harbor, 45 CFR §164.514(b)(2); whether the remaining columns single anybody ' +
    'out is what `stele anonymize` measures'
  )
}

export function freeTextLines({ columns }: DeidentifyReport, mapping: Mapping): string[] {
  const lines = columns.flatMap(({ name, freeText }, at) => {
    if (freeText === 0) return []
    return mapping.columns[at]!.freeText === 'keep'
      ? `! ${name}: ${freeText} values are free text and were kept; they may name people and places`
      : `! ${name}: ${freeText} values were removed as free text; export a code in their place`
  })
  const worded = columns.filter(({ phrases }) => phrases > 0).map(({ name }) => name)
  if (worded.length === 0) return lines
  return [...lines, `read before release, since a name can pass for a label: ${worded.join(', ')}`]
}
