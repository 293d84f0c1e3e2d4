/** Collects what became of each line of a bulk import, and makes the report for its caller. */
import type { Counts } from '../../../institution/load/store-parts.ts'
import { faultWarning } from '../../../interop/fhir/import/imperfect.ts'
import { WarningList } from '../../../interop/fhir/import/warnings.ts'
import type { Refusal } from '../../core/refusal.ts'
import { outcomeOf, type OutcomeIssue } from '../http.ts'
import { groupedWarnings, warningOf, writeWarning } from '../write/responses.ts'
import { refusedLine, type LineResult } from './store-lines.ts'

const ISSUES_MAX = 1000
const OUTCOMES = ['created', 'updated', 'unchanged', 'refused'] as const
const PAGE_LINES = 65_536

/** Adds up counts by name. */
export function addCounts(a: Counts, b: Counts): Counts {
  const sum = { ...a }
  for (const [name, count] of Object.entries(b)) sum[name] = (sum[name] ?? 0) + count
  return sum
}

export class ImportReport {
  /**
   * One byte for each line, in pages: its index in `OUTCOMES` plus one, or 0 if it has no outcome
   * yet.
   */
  readonly #outcomes: Uint8Array[] = []
  readonly #errorsByLine = new Map<number, OutcomeIssue>()
  readonly #warnings = new WarningList()

  /**
   * Records the results of some lines, and returns by how much they change the counts.
   *
   * A line that goes to several patients counts once, by the first of its outcomes in `OUTCOMES`.
   * So it counts as refused only if no chart takes it.
   */
  record(results: readonly { readonly line: number; readonly result: LineResult }[]): Counts {
    const counts: Counts = {}
    for (const { line, result } of results) {
      const { outcome } = result
      const page = this.#pageFor(line)
      const earlier = OUTCOMES[page[line % PAGE_LINES]! - 1]
      if (earlier !== undefined && OUTCOMES.indexOf(earlier) <= OUTCOMES.indexOf(outcome)) continue
      if (earlier !== undefined) counts[earlier] = (counts[earlier] ?? 0) - 1
      counts[outcome] = (counts[outcome] ?? 0) + 1
      page[line % PAGE_LINES] = OUTCOMES.indexOf(outcome) + 1
      this.#noteIssues(line, result)
    }
    return counts
  }

  /** As `record`, for lines that all have one refusal. */
  refuse(lines: readonly { readonly number: number }[], refusal: Refusal): Counts {
    const result = refusedLine(refusal)
    return this.record(lines.map(({ number }) => ({ line: number, result })))
  }

  /** Builds the report: the counts, and an OperationOutcome if there are errors or warnings. */
  toParameters(counts: Counts, warnings: readonly string[]): object {
    const issues = [
      ...this.#errorsByLine.values(),
      ...warnings.map(warningOf),
      ...groupedWarnings(this.#warnings),
    ]
    const parameter: object[] = [...OUTCOMES, 'enrolled'].map((name) => ({
      name,
      valueInteger: counts[name] ?? 0,
    }))
    if (issues.length > 0) parameter.push({ name: 'outcome', resource: outcomeOf(issues) })
    return { resourceType: 'Parameters', parameter }
  }

  #pageFor(line: number): Uint8Array {
    const at = Math.floor(line / PAGE_LINES)
    this.#outcomes[at] ??= new Uint8Array(PAGE_LINES)
    return this.#outcomes[at]
  }

  /** Keeps a refused line's error. For a stored line, it drops that and keeps the warnings. */
  #noteIssues(line: number, result: LineResult): void {
    if (result.outcome === 'refused') {
      const { issue } = result
      if (this.#errorsByLine.size < ISSUES_MAX)
        this.#errorsByLine.set(line, {
          ...issue,
          diagnostics: `line ${line}: ${issue.diagnostics}`,
        })
      return
    }
    this.#errorsByLine.delete(line)
    if (result.fault) this.#warnings.add(faultWarning(`line ${line}: it`, result.fault))
    for (const each of result.warnings) this.#warnings.add(writeWarning(`line ${line}`, each))
  }
}
