/** Sorts the files of a bulk export, and plans each part of it as an import of its own. */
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

export const readPart = (sorted: SortedExport<Origin>, part: IndexedPart): Part => ({
  ...part,
  lines: part.lines.map((line) => ({ ...sorted.read(line), role: line.role })),
})

/** Where the part's own Patients are, or else its first line. A shared number can join strangers. */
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
    const isElsewhere =
      role === 'foreign' || (role === 'shared' && PROVIDER_TYPES.has(note.resourceType))
    const screened = screen([raw], validator, isElsewhere ? () => {} : warn)
    if (role === 'foreign') planner.addForeign(screened)
    else planner.add(screened)
  }
  const decisions = planner.finish()
  if (decisions.refusal !== undefined) throw decisions.refusal
  return new ImportPlan(decisions, labeller, { add: warn, list: () => [], groups: () => [] })
}
