/** Stores lines of a bulk import together, and tells what became of each. */
import type { Fault } from '../../../interop/fhir/imperfect.ts'
import { asText } from '../../../interop/fhir/json.ts'
import { loadValidator } from '../../../interop/validation/validate.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import type { Refusal } from '../../core/refusal.ts'
import { outcomeOfRefusal, type OutcomeIssue } from '../http.ts'
import { isFhirId } from '../ids.ts'
import { importedWrite, uuidFrom, type Imported } from '../write/imported.ts'
import type { Written } from '../write/results.ts'
import { transact } from '../write/transact.ts'
import { writeOf, type Write } from '../write/write.ts'
import type { JudgedLine } from './judge-lines.ts'

export type LineResult =
  | { readonly outcome: 'refused'; readonly issue: OutcomeIssue }
  | {
      readonly outcome: 'created' | 'updated' | 'unchanged'
      readonly fault: Fault | undefined
      readonly warnings: readonly string[]
    }

type Results = Promise<ReadonlyMap<Write, Written>>
/** Lets a job refuse writes before `store`, and correct their results after it. */
export type Around = (writes: readonly Write[], store: () => Results) => Results

export const refusedLine = (refusal: Refusal): LineResult => ({
  outcome: 'refused',
  issue: (outcomeOfRefusal(refusal) as { issue: OutcomeIssue[] }).issue[0]!,
})

/** `onEnrolled` gets the number of new accounts also if it throws, since a repetition finds them. */
export async function storeLines(
  context: GatewayContext,
  caller: Caller,
  lines: readonly (JudgedLine & { readonly bytes: Uint8Array })[],
  onEnrolled: (count: number) => void,
  around: Around = (_writes, store) => store(),
): Promise<LineResult[]> {
  const imported: Imported[] = []
  for (const { bytes } of lines) imported.push(await writeOfLine(caller, bytes))
  const writes = imported.map(({ write }) => write)
  const patientAt = lines.findIndex(({ kind }) => kind === 'patient')
  lines.forEach(({ floor, hasItsFiles, hasStayCopy, owner }, at) => {
    const patient = owner === lines[patientAt]?.owner ? writes[patientAt] : undefined
    writes[at]!.inExport = { floor, hasItsFiles, hasStayCopy, patient }
  })
  const store = () => transact(context, caller, writes, { isAtomic: false, isImport: true })
  const written = await around(writes, store).finally(() =>
    onEnrolled(writes.filter(({ enrolled }) => enrolled?.isNew).length),
  )
  return imported.map(({ write, fault }) => {
    if (write.refusal !== undefined) return refusedLine(write.refusal)
    const { status, isChanged, warnings } = written.get(write)!
    const outcome = status === 201 ? 'created' : isChanged ? 'updated' : 'unchanged'
    return { outcome, fault, warnings }
  })
}

async function writeOfLine(caller: Caller, bytes: Uint8Array): Promise<Imported> {
  return importedWrite(bytes, await loadValidator(), (type, resource) => {
    const id = asText(resource['id']) ?? ''
    const request = isFhirId(id)
      ? { method: 'PUT', url: `${type}/${id}` }
      : { method: 'POST', url: type, fullUrl: `urn:uuid:${uuidFrom(bytes)}` }
    return writeOf(caller, request, resource, [])
  })
}
