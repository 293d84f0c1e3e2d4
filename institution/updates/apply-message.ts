/** Applies one converted message or document to its patient's chart and to the directory. */
import type { Conversion } from '../../interop/conversion.ts'
import { warningsOf } from '../../interop/fhir/converters.ts'
import { planImport } from '../../interop/fhir/plan.ts'
import { memorySpool } from '../../interop/fhir/resource-store.ts'
import { groupLines, WarningList } from '../../interop/fhir/warnings.ts'
import { errorCode } from '../../primitives/error.ts'
import { isForDirectory } from '../directory.ts'
import { requireTagKey } from '../identity-check.ts'
import { canPack, NO_PACKS } from '../stored-chart.ts'
import { applyUpdates, type Update } from './apply-updates.ts'
import { draftUpdate } from './drafts.ts'

/** Returns the warnings for its sender. */
export async function applyMessage(update: Update, conversion: Conversion): Promise<string[]> {
  const { run, subject, labeller } = update
  const { parts } = run
  // Without those of the rules: they tell of the chart, which the sender may have no right to read.
  const warnings = new WarningList()
  warningsOf(conversion).forEach(warnings.add)
  const plan = () => {
    const open = async function* (): AsyncGenerator<Uint8Array> {
      yield conversion.bundle
    }
    const files = [{ name: 'the message', inFolder: false, open }]
    return planImport(files, { labeller, spool: memorySpool() })
  }
  try {
    const [drafted] = await applyUpdates(update, [conversion], draftUpdate)
    // Also after a resend: the first delivery may have ended before the directory.
    const shared = (drafted?.fresh ?? (await plan()).directory()).filter(
      (each) => isForDirectory(each) && !run.placed.has(each.name),
    )
    const refusal = shared.length === 0 ? undefined : await run.storeDirectory(shared)
    if (refusal !== undefined) warnings.add({ kind: 'left-out', message: refusal })
  } catch (error) {
    if (!NO_PACKS.includes(errorCode(error) ?? '') || (await canPack(parts.client, { subject })))
      throw error
    const route = { subject, tagKey: await requireTagKey(parts.door, subject) }
    await run.storeFormatOne(route, (await plan()).allResources())
  }
  const closed = run.skipped.withdrawn + run.skipped.erased
  const message = `${closed} resources were not stored, because their records were withdrawn or erased`
  if (closed > 0) warnings.add({ kind: 'left-out', message })
  return warnings.groups().flatMap(groupLines)
}
