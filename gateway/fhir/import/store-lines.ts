/** Stores lines of a bulk import together, and tells what became of each. */
import type { Fault } from '../../../interop/fhir/import/imperfect.ts'
import { asText } from '../../../interop/fhir/json.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { Refusal } from '../../core/refusal.ts'
import { outcomeOfRefusal, type OutcomeIssue } from '../http.ts'
import { isFhirId } from '../ids.ts'
import { importedWrite, uuidFrom, type Imported } from '../write/parse/imported.ts'
import { parseWrite } from '../write/parse/parse-write.ts'
import { describeEffect } from '../write/responses.ts'
import { requireWritten, transact, type WriteOutcome } from '../write/transact.ts'
import type { ParsedWrite } from '../write/shared/write.ts'
import type { JudgedLine } from './judge-lines.ts'

export type LineResult =
  | { readonly outcome: 'refused'; readonly issue: OutcomeIssue }
  | {
      readonly outcome: 'created' | 'updated' | 'unchanged'
      readonly fault: Fault | undefined
      readonly warnings: readonly string[]
    }

type StoreWrites = (writes: readonly ParsedWrite[]) => Promise<WriteOutcome[]>
/** Wraps `store`, so that a job can refuse writes before it, and correct their outcomes after it. */
export type StoreWrapper = (
  writes: readonly ParsedWrite[],
  store: StoreWrites,
) => Promise<WriteOutcome[]>

/** Makes a line's result from the first issue of a refusal. */
export const refusedLine = (refusal: Refusal): LineResult => ({
  outcome: 'refused',
  issue: (outcomeOfRefusal(refusal) as { issue: OutcomeIssue[] }).issue[0]!,
})

interface StoreOptions {
  readonly isStrict: boolean
  /**
   * Gets the number of new accounts even after a failure, since a repetition would find them and
   * not count them.
   */
  readonly onEnrolled: (count: number) => void
}

/** Stores the lines as one batch, and returns their results in order. */
export async function storeLines(
  context: GatewayContext,
  caller: Caller,
  lines: readonly (JudgedLine & { readonly bytes: Uint8Array })[],
  { isStrict, onEnrolled }: StoreOptions,
  wrapper: StoreWrapper = (writes, store) => store(writes),
): Promise<LineResult[]> {
  const imported: Imported[] = []
  for (const { bytes } of lines) imported.push(await parseLine(caller, bytes))
  const patientAt = lines.findIndex(({ kind }) => kind === 'patient')
  const writes = imported.map(({ write, refusal }, at) => {
    const { floor, hasItsFiles, hasStayCopy, owner } = lines[at]!
    // A line of the batch's Patient gets that Patient's position, and any other line none.
    const patientIndex = patientAt >= 0 && owner === lines[patientAt]!.owner ? patientAt : undefined
    // The write gets what only the whole import shows, such as the line's least confidentiality.
    const inExport = { floor, hasItsFiles, hasStayCopy, patientIndex }
    return { write: { ...write, inExport }, refusal }
  })
  let enrolled = 0
  const options = {
    isAtomic: false,
    isImport: true,
    refusesDoubled: isStrict,
    onEnrolled() {
      enrolled++
    },
  }
  const store: StoreWrites = (screened) => transact(context, caller, screened, options)
  const outcomes = await wrapper(writes, store).finally(() => onEnrolled(enrolled))
  return imported.map(({ fault }, at) => {
    const outcome = outcomes[at]!
    if (outcome.kind === 'refused') return refusedLine(outcome.refusal)
    const written = requireWritten(outcome)
    return { outcome: describeEffect(written), fault, warnings: written.warnings }
  })
}

/** Turns a line into a PUT if its resource has a valid id, and otherwise into a POST. */
async function parseLine(caller: Caller, bytes: Uint8Array): Promise<Imported> {
  return importedWrite(bytes, await loadValidator(), (type, resource) => {
    const id = asText(resource['id']) ?? ''
    const request = isFhirId(id)
      ? { method: 'PUT', url: `${type}/${id}` }
      : { method: 'POST', url: type, fullUrl: `urn:uuid:${uuidFrom(bytes)}` }
    return parseWrite(caller, request, resource, [])
  })
}
