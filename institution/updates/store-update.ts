/** Stores one converted message or document in its patient's chart. */
import type { Authorship } from '../../client/packs/descriptor.ts'
import type { Conversion } from '../../interop/conversion.ts'
import { warningsOf } from '../../interop/fhir/converters.ts'
import { planImport } from '../../interop/fhir/plan.ts'
import { memorySpool } from '../../interop/fhir/resource-store.ts'
import { groupLines, WarningList } from '../../interop/fhir/warnings.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { isForDirectory } from '../directory.ts'
import { requireTagKey } from '../identity-check.ts'
import { ImportRun } from '../import-run.ts'
import { IMPORTER } from '../record-lookup.ts'
import { canPack, NO_PACKS } from '../stored-chart.ts'
import { applyUpdates, type ApplyOptions } from './apply-updates.ts'

export interface UpdateOptions extends ApplyOptions {
  readonly by: Authorship
}

export interface StoredUpdate {
  /** New record versions. */
  readonly stored: number
  /** Resources that were left out, because the patient has forbidden their collection. */
  readonly refused: number
  /** They may quote the input, so they are for its sender and never for a log. */
  readonly warnings: readonly string[]
}

/** The caller has checked that the account is the patient's. Safe to repeat. */
export async function storeUpdate(
  parts: ImportRun['parts'],
  subject: Uint8Array,
  conversion: Conversion,
  options: UpdateOptions,
): Promise<StoredUpdate> {
  const { labeller, by, lock = (_accounts, task) => task() } = options
  let stored = 0
  const onStored = (): number => stored++
  const run = new ImportRun(parts, { source: IMPORTER, by, indexSoon: true, onStored })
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
    const [drafted] = await applyUpdates(run, subject, [conversion], options)
    // Also after a resend: the first delivery may have ended before the directory.
    const shared = (drafted?.planned ?? (await plan()).directory()).filter(
      (each) => isForDirectory(each) && !run.placed.has(each.name),
    )
    const refusal = shared.length === 0 ? undefined : await run.storeDirectory(shared)
    if (refusal !== undefined) warnings.add({ kind: 'left-out', message: refusal })
  } catch (error) {
    if (!NO_PACKS.includes(errorCode(error) ?? '') || (await canPack(parts.client, { subject })))
      throw error
    const route = { subject, tagKey: await requireTagKey(parts.door, subject) }
    await lock([toHex(subject)], async () =>
      run.storeFormatOne(route, (await plan()).allResources()),
    )
  }
  const closed = run.skipped.withdrawn + run.skipped.erased
  const message = `${closed} resources were not stored, because their records were withdrawn or erased`
  if (closed > 0) warnings.add({ kind: 'left-out', message })
  return { stored, refused: run.refused, warnings: warnings.groups().flatMap(groupLines) }
}
