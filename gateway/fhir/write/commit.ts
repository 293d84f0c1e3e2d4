/** Stores checked resources through the importer: in all of their charts, or in none. */
import type { Authorship } from '../../../client/packs/descriptor.ts'
import { importDirectory } from '../../../institution/directory.ts'
import { importChart } from '../../../institution/fhir-import.ts'
import { flushIndex } from '../../../institution/flush-index.ts'
import type { StoredRecord } from '../../../institution/record-import.ts'
import type { PlannedResource } from '../../../interop/fhir/plan.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { OpenChart, SOURCE } from './chart.ts'
import { Journal, type ChartChange } from './journal.ts'
import { chartLock } from '../../core/locks.ts'

const CHARTS_AT_ONCE = 4

export interface Change {
  readonly chart: OpenChart
  readonly resources: readonly PlannedResource[]
  /** Those that become new versions. */
  readonly changed: readonly PlannedResource[]
  readonly mayBeSplit: boolean
}

/** The new version of each record, by its id in hex. */
export type Versions = Map<string, number>

export const authorshipOf = ({ details, client }: Caller): Authorship => ({
  writer: details.who,
  writerAccount: toHex(client.signer().id),
})

/** The caller holds the lock of each chart, and `release` is called as soon as a chart is done. */
export async function commit(
  context: GatewayContext,
  changes: readonly Change[],
  by: Authorship,
  release: (key: string) => void,
): Promise<Versions> {
  const versions: Versions = new Map()
  const storeAll = (): Promise<void> =>
    forEachBounded(changes, CHARTS_AT_ONCE, async ({ chart, resources, changed }) => {
      // A repeated request also finishes what follows a patient's packs, such as relabelling.
      if (changed.length > 0 || (resources.length > 0 && !chart.isDirectory))
        await store(context, chart, { resources }, versions)
      release(chartLock(chart.account))
    })
  const changing = changes
    .filter(({ changed }) => changed.length > 0)
    .map(({ chart, changed }) => ({ account: chart.account, resources: changed, by }))
  const hasSteps = changing.length > 1 || changes.some(({ mayBeSplit }) => mayBeSplit)
  await (hasSteps ? context.service(Journal).cover(changing, storeAll) : storeAll())
  return versions
}

/** The importer skips what is stored already, and what a later write has replaced. */
export async function replay(
  context: GatewayContext,
  changes: readonly ChartChange[],
): Promise<void> {
  const failures: unknown[] = []
  for (const { account, ...change } of changes) {
    await context.locks
      .run(chartLock(account), async () => {
        await store(context, await OpenChart.open(context.institution, account), change)
      })
      .catch((error: unknown) => {
        // The patient has been erased since.
        if (errorCode(error) !== 'GATEWAY_NO_PATIENT') failures.push(error)
      })
  }
  if (failures.length > 0) throw failures[0]
  await flushIndex(context.institution.door)
}

/** Adds what it stores to `versions`. */
export async function store(
  { logger }: GatewayContext,
  { institution, isDirectory, scope: { subject }, tagKey }: OpenChart,
  { resources, by }: Omit<ChartChange, 'account'>,
  versions: Versions = new Map(),
): Promise<void> {
  const onStored = ({ record, version }: StoredRecord): void =>
    void versions.set(toHex(record), version)
  if (isDirectory) {
    const message = await importDirectory(institution, SOURCE, resources, {
      by,
      onStored: (_resource, stored) => onStored(stored),
    })
    if (message !== undefined) throw new SteleError({ code: 'IMPORT_CHART_FULL', message })
    return
  }
  const { stillOpen } = await importChart(institution, { subject, tagKey }, resources, {
    source: SOURCE,
    by,
    onStored: (_subject, _resource, stored) => onStored(stored),
  })
  // The caller may not know of those records, so only the operator is told.
  if (stillOpen.length > 0) {
    const message = 'format 1 records cite a closed resource and stay open; see stele record repack'
    logger.warn({ records: stillOpen.length }, message)
  }
}
