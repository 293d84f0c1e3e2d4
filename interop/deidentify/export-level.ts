/** Tracks the highest confidentiality level that a table holds, and applies its ceiling. */
import { SteleError } from '../../primitives/error.ts'
import type { Labeller } from '../labels/labeller.ts'
import {
  compareConfidentiality,
  highest,
  type Confidentiality,
  type Verdict,
} from '../labels/verdict.ts'
import { createCellJudge, judgeColumnName } from './cell-level.ts'
import type { ColumnMapping, Mapping } from './mapping.ts'
import { valuesAlong } from './path.ts'
import type { ReportDraft } from './report.ts'

export interface ExportLevel {
  readonly allows: (level: Confidentiality) => boolean
  /** Records that data of this level is in the table. */
  readonly note: (level: Confidentiality) => void
  /** The level of what the mapping reads from one row of a flat table. */
  readonly ofRow: (record: Readonly<Record<string, string>>) => Confidentiality
}

const CACHED_CELLS_MAX = 10_000

/**
 * Creates the tracker, which keeps the highest level in `report`, starting with that of the columns
 * themselves. Throws `DEIDENTIFY_ABOVE_CEILING` for a column that asks for data above the ceiling.
 */
export function createExportLevel(
  { columns }: Mapping,
  labeller: Labeller,
  report: ReportDraft,
): ExportLevel {
  const { confidentiality: reportedLevels } = report
  // V is the highest level, so without a ceiling everything is allowed.
  const allows = (level: Confidentiality): boolean =>
    compareConfidentiality(level, reportedLevels.ceiling ?? 'V') <= 0
  const note = (level: Confidentiality): void => {
    reportedLevels.highest = highest(reportedLevels.highest, level)
  }
  for (const column of columns) {
    for (const { confidentiality: level, topics } of judgeColumn(column, labeller)) {
      // Leaving its resources out would write "no" for everybody, and an empty cell would tell who
      // has such data. So the whole mapping is refused.
      if (!allows(level)) {
        throw new SteleError({
          code: 'DEIDENTIFY_ABOVE_CEILING',
          message: `a column of the mapping asks for data of level ${level}, above the ceiling`,
          details: { column: column.name, topics, level, ceiling: reportedLevels.ceiling },
        })
      }
      note(level)
    }
  }
  const rowColumns = columns
    .filter(({ from, take }) => from === 'Row' && (take === 'text' || take === 'number'))
    .map(({ path }) => ({ path, levelOf: cachedLevels(createCellJudge(labeller, path[0]!.name)) }))
  const ofRow: ExportLevel['ofRow'] = (record) =>
    rowColumns
      .flatMap(({ path, levelOf }) =>
        valuesAlong(record, path).map((cell) => levelOf(String(cell))),
      )
      .reduce(highest, 'N')
  return { allows, note, ofRow }
}

/** What a column says by its name and its filters, even where its cell is "no". */
function judgeColumn({ name, from, path, where }: ColumnMapping, labeller: Labeller): Verdict[] {
  const steps = [...path, ...(where?.path ?? [])]
  const filters = [
    ...steps.flatMap((step) => step.where ?? []),
    ...(where === undefined ? [] : [{ path: where.path.at(-1)!.name, value: where.value }]),
  ]
  const names = [name, ...(from === 'Row' ? steps.map((step) => step.name) : [])]
  // The word "vaccine" keeps the disease that a vaccine prevents from counting as a diagnosis.
  const context = from === 'Immunization' ? 'vaccine ' : ''
  const verdicts = names.map((each) => judgeColumnName(labeller, context + each))
  for (const filter of filters) {
    const elementName = filter.path.split('.').at(-1)!
    const verdict = createCellJudge(labeller, context + elementName)(filter.value)
    if (verdict !== undefined) verdicts.push(verdict)
  }
  return verdicts
}

/** Returns a cached lookup of a cell's level. A cell that needs no verdict has level N. */
function cachedLevels(
  judge: (cell: string) => Verdict | undefined,
): (cell: string) => Confidentiality {
  const levelByCell = new Map<string, Confidentiality>()
  return (cell) => {
    const cachedLevel = levelByCell.get(cell)
    if (cachedLevel !== undefined) return cachedLevel
    const verdict = judge(cell)
    const level = verdict === undefined ? 'N' : verdict.confidentiality
    if (levelByCell.size < CACHED_CELLS_MAX) levelByCell.set(cell, level)
    return level
  }
}
