/**
 * Sorts the files of a bulk export, and plans each part of it as an import of its own.
 *
 * A line is one resource of the export, and its `note` says where in the files it stood. A part is
 * the lines that are stored together, usually one patient's, with all that they cite. Each line has
 * a role in its part:
 *
 * - `own`: the part is there to store it.
 * - `shared`: it is cited and about no patient, as a Medication or a Practitioner is.
 * - `foreign`: it is cited but belongs to another part, so here it only passes on its labels.
 */
import { tiesOf } from '../../interop/fhir/import/export-ties.ts'
import { screen } from '../../interop/fhir/import/imperfect.ts'
import { readBatches, type InputFile } from '../../interop/fhir/import/input.ts'
import type { JsonObject } from '../../interop/fhir/json.ts'
import { ImportPlan } from '../../interop/fhir/import/plan.ts'
import { Planner } from '../../interop/fhir/import/planner.ts'
import { memorySpool } from '../../interop/fhir/import/resource-store.ts'
import { placeOf, type SourcePosition, type RawResource } from '../../interop/fhir/import/source.ts'
import type { Warn } from '../../interop/fhir/import/warnings.ts'
import { PROVIDER_TYPES } from '../../interop/labels/elements.ts'
import type { Labeller } from '../../interop/labels/labeller.ts'
import type { Validator } from '../../interop/validation/validate.ts'
import { SteleError } from '../../primitives/error.ts'
import type { IndexedPart, Role } from './sort-thread.ts'
import type { SortedExport } from './sorted-export.ts'

/** A line's note: its resource type, and its position in the input. */
export type Origin = Pick<RawResource, 'resourceType' | 'entry' | 'file' | 'line'>

export interface Part extends Omit<IndexedPart, 'lines'> {
  readonly lines: readonly { note: Origin; bytes: Uint8Array; role: Role }[]
}

/**
 * Feeds every resource of the files to the sorter. Throws what `readBatches` throws, and
 * `USAGE_INPUT` for a bundle or a message.
 */
export async function sortFiles(
  files: readonly InputFile[],
  sorted: SortedExport<Origin>,
  warn: Warn,
): Promise<void> {
  for await (const batch of readBatches(files, { warn, keepsInvalid: true })) {
    for (const raw of batch) {
      const { resourceType, entry, bytes, bundle } = raw
      if (bundle !== undefined) {
        const message =
          'a first load takes single resources, as in NDJSON; import this file without --first-load'
        throw new SteleError({ code: 'USAGE_INPUT', message, details: { ...placeOf(raw) } })
      }
      await sorted.add(bytes, { resourceType, entry, ...placeOf(raw) }, tiesOf(raw))
    }
  }
}

/** Loads the bytes and the note of each line that the index lists for a part. */
export const readPart = (sorted: SortedExport<Origin>, part: IndexedPart): Part => ({
  ...part,
  lines: part.lines.map((line) => ({ ...sorted.read(line), role: line.role })),
})

/**
 * Locates a part in the input: at each of its own Patients, or else at its first own line. There
 * can be several Patients, because a shared number can join strangers in one part.
 */
export function placesOf({ lines }: Part): SourcePosition[] {
  const own = lines.filter(({ role }) => role === 'own').map(({ note }) => note)
  const patients = own.filter(({ resourceType }) => resourceType === 'Patient')
  return (patients.length > 0 ? patients : own.slice(0, 1)).map(placeOf)
}

/**
 * Validates and labels a part's resources. The plan also lists the patients whom the part only
 * cites; they have no resources in it.
 */
export function planPart(
  { lines, isCutShort }: Part,
  { labeller, validator, warn }: { labeller: Labeller; validator: Validator; warn: Warn },
): ImportPlan {
  if (isCutShort) {
    const message =
      'the patient has too many resources, or cites too many of others; are the ids unique?'
    throw new SteleError({ code: 'FHIR_TOO_LARGE', message })
  }
  const planner = new Planner({ labeller, spool: memorySpool(), warn, isPart: true })
  const decoder = new TextDecoder()
  for (const { note, bytes, role } of lines) {
    const raw = { ...note, bytes, json: JSON.parse(decoder.decode(bytes)) as JsonObject }
    // Another part stores such a line and reports its faults, so this one gives no warning.
    const isStoredElsewhere =
      role === 'foreign' || (role === 'shared' && PROVIDER_TYPES.has(note.resourceType))
    const screened = screen([raw], validator, isStoredElsewhere ? () => {} : warn)
    if (role === 'foreign') planner.addForeign(screened)
    else planner.add(screened)
  }
  const decisions = planner.finish()
  if (decisions.refusal !== undefined) throw decisions.refusal
  return new ImportPlan(decisions, labeller, { add: warn, list: () => [], groups: () => [] })
}
