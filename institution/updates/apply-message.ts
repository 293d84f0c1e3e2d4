/**
 * Applies one converted message or document to its patient's chart and to the institution chart.
 */
import { LRUCache } from 'lru-cache'
import type { Conversion } from '../../interop/conversion.ts'
import { warningsOf } from '../../interop/fhir/converters.ts'
import { planImport, type PlannedResource } from '../../interop/fhir/plan.ts'
import { memorySpool } from '../../interop/fhir/resource-store.ts'
import { groupLines, WarningList } from '../../interop/fhir/warnings.ts'
import { toHex } from '../../primitives/bytes.ts'
import { errorCode } from '../../primitives/error.ts'
import { isForInstitutionChart } from '../writes/institution-chart.ts'
import { requireTagKey } from '../enrolment/identity-check.ts'
import type { ImportRun } from '../writes/import-run.ts'
import { canPack, NO_PACKS } from '../charts/stored-chart.ts'
import { draftOrCount } from './resends.ts'
import { applyUpdates, type Update } from './apply-updates.ts'

/**
 * The digests of what went into an institution chart lately. Most messages name the same few
 * doctors and wards.
 */
const storedProviders = new LRUCache<string, string>({ max: 20_000, ttl: 60_000 })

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
    const [drafted] = await applyUpdates(update, [conversion], draftOrCount(run))
    // Also after a resend: the first delivery may have ended before the institution chart.
    const shared = (drafted?.fresh ?? (await plan()).shared()).filter(
      (each) => isForInstitutionChart(each) && !run.placed.has(each.name),
    )
    const refusal = await storeShared(run, shared)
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

/** Returns why the institution chart took nothing, if so. */
async function storeShared(
  run: ImportRun,
  shared: readonly PlannedResource[],
): Promise<string | undefined> {
  const institutionChart = toHex(run.parts.client.signer().id)
  const keyOf = ({ name }: PlannedResource): string => `${institutionChart} ${name}`
  if (shared.every((each) => storedProviders.get(keyOf(each)) === each.digest)) return undefined
  const refusal = await run.storeProviders(shared)
  if (refusal === undefined)
    for (const each of shared) storedProviders.set(keyOf(each), each.digest)
  return refusal
}
