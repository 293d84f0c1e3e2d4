/**
 * Finds the patient and the level of confidentiality of each line in one part of a bulk import. It
 * runs the planner of `record put` on the lines as they were sent.
 *
 * A write sees the lines of one patient. The part also holds all that they cite in other charts, so
 * the planner gives each line the level that it has in the whole export. No write stores it lower.
 *
 * A line's role is `own` if it belongs to this part's patient, and `foreign` if it is another
 * patient's and is here only to pass on its level. `floor` is the least level with which a line may
 * be stored.
 */
import { gently } from '../../../host/gently.ts'
import type { SortedExport } from '../../../institution/load/sorted-export.ts'
import { screen } from '../../../interop/fhir/import/imperfect.ts'
import type { JsonObject } from '../../../interop/fhir/json.ts'
import { Planner } from '../../../interop/fhir/import/planner.ts'
import { memorySpool } from '../../../interop/fhir/import/resource-store.ts'
import type { RawResource } from '../../../interop/fhir/import/source.ts'
import { isClosed } from '../../../interop/fhir/import/spread.ts'
import type { Labeller } from '../../../interop/labels/labeller.ts'
import { loadValidator, type Validator } from '../../../interop/validation/validate.ts'
import { errorCode } from '../../../primitives/error.ts'
import type { ExportLineFindings } from '../write/shared/write.ts'
import { indexLines, rawResourceOf, type Line, type LineNote } from './lines.ts'

export interface JudgedLine extends Line, ExportLineFindings {
  /** The planner's number for its patient, or one of `OWNER`. */
  readonly owner: number
}

/** Drops the planner's warnings. The write reports the faults of each line that it stores. */
const warn = (): void => {}

/** Whether the lines include another patient's, or Patient resources of more than one person. */
export const hasSeveralPatients = (lines: readonly Line[]): boolean =>
  lines.some(({ role }) => role === 'foreign') ||
  new Set(lines.filter(({ kind }) => kind === 'patient').map(({ patient }) => patient)).size > 1

/**
 * Whether one write sees all that decides the lines' levels. It does not if a level could leave the
 * patient's lines, and return through another patient's.
 */
function staysInOneWrite(lines: readonly Line[]): boolean {
  const ownLines = lines.filter(({ role }) => role === 'own')
  const findCitedLines = indexLines(
    ownLines.filter(({ patient }) => patient !== undefined),
    'offers',
  )
  const isCited = lines.some(
    ({ role, needs }) => role === 'foreign' && findCitedLines(needs).length > 0,
  )
  return !isCited && !hasSeveralPatients(ownLines)
}

/**
 * Returns the lines with their owners and levels. It holds one resource in memory at a time, and
 * lets other requests run in between.
 */
export async function judgeLines(
  sorted: SortedExport<LineNote>,
  lines: readonly Line[],
  { labeller, signal }: { readonly labeller: Labeller; readonly signal: AbortSignal },
): Promise<JudgedLine[]> {
  // A Binary that the export lacks may be stored already, which only its own patient's write knows.
  // So missing files are left to that write, if it sees all that matters.
  const isOneWrite = staysInOneWrite(lines)
  const roles: Line['role'][] = []
  const planner = new Planner({
    labeller,
    judgesOwnFiles: (row) => isOneWrite && roles[row] !== 'foreign',
    spool: memorySpool(),
    warn,
    isPart: true,
    isPreview: true,
  })
  const validator = await loadValidator()
  const yieldToOthers = gently(signal, 1)
  const decoder = new TextDecoder()
  const rows: number[] = []
  for (const line of lines) {
    const { bytes } = sorted.read(line)
    const json = JSON.parse(decoder.decode(bytes)) as JsonObject
    planner.add(screenForPlanner(rawResourceOf(json, bytes, line.number), validator))
    // A resource that is kept as an original has two rows, and the second is the one to store.
    rows.push(planner.count - 1)
    while (roles.length < planner.count) roles.push(line.role)
    await yieldToOthers()
  }
  // The planner would refuse the whole part for a repeated id. `refusedRepeats` refuses only lines.
  const { graph, owners, lacksBinary, store, stayCopyOf } = planner.finish()
  return rows.map((row, at) => ({
    ...lines[at]!,
    owner: owners[row]!,
    // `isClosed` means above normal confidentiality, or sensitive. Other lines get 0, for no floor.
    floor: isClosed(graph.levelOf(row)) ? graph.levelOf(row) : 0,
    // The planner's `lacksBinary` has one flag for each row, with 0 for false.
    hasItsFiles: lacksBinary[row] === 0,
    hasStayCopy: stayCopyOf(row, store.head(row)) !== undefined,
  }))
}

/**
 * Prepares a possibly invalid resource for the planner. An unreadable Patient stops a file. Here it
 * passes on its labels, and its write refuses it.
 */
function screenForPlanner(raw: RawResource, validator: Validator): RawResource[] {
  try {
    return screen([raw], validator, warn)
  } catch (error) {
    if (errorCode(error) !== 'FHIR_BAD_ENTRY') throw error
    return [raw]
  }
}
