/** Tells a writer which records have a name of their own, and nothing else of their descriptors. */
import { followChartLog } from '../../client/charts/log-cache.ts'
import { parseDescriptor } from '../../client/packs/descriptor.ts'
import { findEntries, rethrowUnlessDamaged } from '../../institution/charts/read-entries.ts'
import type { ReadParts } from '../../institution/charts/read-entries.ts'
import { historyOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'

/**
 * Lists those of the records whose descriptor has a title. Leaves out a record that does not open,
 * so that the writer keeps the name that it has.
 */
export async function findTitledRecords(
  parts: Omit<ReadParts, 'signal'>,
  subject: Uint8Array,
  records: readonly Uint8Array[],
): Promise<Uint8Array[]> {
  const signal = AbortSignal.timeout(60_000)
  const { chart } = await followChartLog(parts.client, subject, { signal })
  const entries = records.flatMap((record) => historyOf(chart, record).at(-1) ?? [])
  const titled: Uint8Array[] = []
  for await (const { entry, openDescriptor } of findEntries({ ...parts, signal }, entries)) {
    const descriptor = await Promise.resolve().then(openDescriptor).catch(rethrowUnlessDamaged)
    if (descriptor && parseDescriptor(descriptor).title) titled.push(recordIdOf(chart, entry))
  }
  return titled
}
