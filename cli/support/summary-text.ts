import { bad, good, plain, print, table } from './output.ts'
import { formatReading } from './options/table-options.ts'
import { describePeople } from '../../datasets/anonymize/people/person-finder.ts'
import type { ReleaseSummary } from '../../datasets/anonymize/summary.ts'
import type { Warning } from '../../datasets/anonymize/protections.ts'

const percent = (share: string): string => `${(Number(share) * 100).toFixed(2)} %`

/** One line each. Column names come from the user's file, so control characters are removed. */
const formatWarnings = (warnings: readonly Warning[]): string[] => warnings.map(({ message }) => `${bad('warning')}: ${plain(message)}`)

export function printWarnings(warnings: readonly Warning[]): void {
  for (const line of formatWarnings(warnings)) print(line)
}

/** A release in a screenful: what was done, whether every rule is met, what it costs in detail, and what to look at next. */
export function formatSummary({ input, output, algorithm, columns, counts, metrics, risk, rules, warnings, utility, riskBefore }: ReleaseSummary, report: string | undefined): string {
  return [
    `${input.file} → ${output.file}`,
    formatReading(input.reading), '',
    plain(describePeople(input.person)),
    `${counts.released} rows released, ${counts.suppressed} suppressed, ${counts.dropped} dropped as incomplete; ${counts.classes} classes of ${counts.smallest} to ${counts.largest} rows; ${algorithm}`,
    `information loss ${percent(metrics.loss)} · highest risk of one person ${percent(risk.prosecutorMax)} · of all ${percent(risk.marketer)} · average class size ÷ k ${metrics.averageClassSize} · discernibility ${metrics.discernibility}`,
    ...(riskBefore === undefined ? [] : [`before: ${percent(riskBefore.unique)} of the rows unique · ${percent(riskBefore.belowK)} in classes smaller than k · risk driven most by ${riskBefore.drivers[0]!.column}`]),
    ...(algorithm.startsWith('mondrian') ? ['`--algorithm local` is recommended: it usually loses less at the same k'] : []), '',
    table([['COLUMN', 'ROLE', 'LOSS', 'HIERARCHY'], ...columns.map(({ name, role, loss, hierarchy }) => [name, role, role === 'quasi-identifier' ? percent(loss) : '-', hierarchy])]),
    ...(input.leftOut.length === 0 ? [] : [`left out: ${input.leftOut.join(', ')}`]), '',
    ...rules.map(({ rule, required, measured, ok }) => `${ok ? good('✓') : bad('✗')} ${rule}: ${measured}${required === '' ? '' : ` (asked ${required})`}`),
    ...(warnings.length === 0 ? [] : ['', ...formatWarnings(warnings)]),
    ...(utility === undefined ? [] : ['', `counting queries of at least 5 % of the rows: median error ${percent(utility.queries.medianError)}`, ...utility.classifiers.map(({ target, original, released, baseline }) => `predicting ${target}: ${percent(released)} from the release, ${percent(original)} from the original, ${percent(baseline)} by the most frequent value`)]), '',
    `release hash  ${output.releaseHash}`, `original      ${input.sha256} (SHA-256 before and after; for yourself: it can confirm a guess at the rows)`, ...(report === undefined ? [] : [`report        ${report}`]),
    'A release protects only those who know no other release of the same people: keep a list of what you gave to whom.',
  ].join('\n')
}
