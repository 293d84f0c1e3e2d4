/**
 * Stores the checked resources of one FHIR request in their charts.
 *
 * The ledger makes one import into one chart visible at once. A request that changes several
 * charts, or may need several imports, takes more than one step. The two cases fail differently:
 *
 * - One step is stored whole or not at all. If another program has changed one of its records,
 *   `commit` throws `Overtaken`, and `transact` has the request checked again.
 * - Several steps are written to the journal first, and are then completed and never undone. An
 *   overtaken resource goes on top of the other change, or counts as replaced by it. Readers may
 *   see one chart change before another.
 *
 * Lock each chart before the check, and hold the lock until `commit` releases it or ends. After a
 * failure or a restart, the journal calls `replay` for up to a week. So a request that got an error
 * may still be stored. `replay` takes the locks itself, and never overwrites a later version.
 */
import type { Authorship } from '../../../client/packs/descriptor.ts'
import { withAnswers } from '../../../institution/core/answers.ts'
import { importProviders } from '../../../institution/writes/institution-chart.ts'
import { importChart } from '../../../institution/ingest/store-fhir.ts'
import { flushIndex } from '../../../institution/ingest/flush-index.ts'
import { Overtaken, untilStored } from '../../../institution/writes/chart-writes.ts'
import { recordIdIn } from '../../../institution/charts/record-names.ts'
import { latestVersion, readStoredChart } from '../../../institution/charts/stored-chart.ts'
import type { StoredRecord } from '../../../institution/writes/record-import.ts'
import type { PlannedResource } from '../../../interop/fhir/plan.ts'
import { forEachBounded } from '../../../primitives/bounded.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import type { Caller } from '../../auth/caller.ts'
import type { GatewayContext } from '../../core/context.ts'
import { SOURCE } from '../ids.ts'
import { OpenChart } from './chart.ts'
import { Journal, type ChartChange } from './journal.ts'
import { rebase, type Checked } from './overtaken.ts'
import { chartLock } from '../../core/locks.ts'

const CHARTS_AT_ONCE = 4

export interface Change {
  readonly chart: OpenChart
  readonly resources: readonly PlannedResource[]
  /** Those that become new versions. */
  readonly changed: readonly Checked[]
  readonly mayBeSplit: boolean
  /** Whether it may go on top of a version that was stored after the check. */
  mayFollow(resource: Checked): boolean
  onReplaced(resource: Checked): void
}

/** The new version of each record, by its id in hex. */
export type Versions = Map<string, number>

export function authorshipOf({ details, client, grant: { author } }: Caller): Authorship {
  if (author === undefined) return { writer: details.who, writerAccount: toHex(client.signer().id) }
  const person = author.isPatient ? 'The patient' : details.who
  return { writer: `${person} (${details.device})`, writerAccount: author.account }
}

interface CommitParts {
  readonly by: Authorship
  /** Takes what is stored. */
  readonly versions: Versions
  /** Called with a chart's lock as soon as that chart is done. */
  readonly release: (key: string) => void
}

/** The caller holds the lock of each chart. Throws `Overtaken` only if it has stored nothing. */
export async function commit(
  context: GatewayContext,
  changes: readonly Change[],
  { by, versions, release }: CommitParts,
): Promise<void> {
  const byChart = [...Map.groupBy(changes, ({ chart }) => chart)].map(([chart, parts]) => ({
    chart,
    parts,
    resources: parts.flatMap((each) => each.resources),
    changed: parts.flatMap((each) => each.changed),
  }))
  const storeAll = (): Promise<void> =>
    forEachBounded(byChart, CHARTS_AT_ONCE, async ({ chart, parts, resources, changed }) => {
      // A repeated request also finishes what follows a patient's packs, such as relabelling.
      if (changed.length > 0 || (resources.length > 0 && !chart.isInstitutionChart))
        await store(context, chart, { resources }, versions).catch(async (error: unknown) => {
          if (!(error instanceof Overtaken) || (changed.length > 0 && !hasSteps)) throw error
          for (const part of parts) {
            const change = { account: chart.account, resources: part.resources }
            const stored = await complete(context, change, part.mayFollow, versions)
            const kept = new Set(stored.map(({ name }) => name))
            for (const each of part.changed) if (!kept.has(each.name)) part.onReplaced(each)
            const names = new Set(part.changed.map(({ name }) => name))
            await addUnreported(
              { ...part, changed: stored.filter(({ name }) => names.has(name)) },
              versions,
            )
          }
        })
      for (const each of parts) await addUnreported(each, versions)
      release(chartLock(chart.account))
    })
  const changing = byChart
    .filter(({ changed }) => changed.length > 0)
    .map(({ chart, changed }) => ({ account: chart.account, resources: changed, by }))
  const hasSteps = changing.length > 1 || changes.some(({ mayBeSplit }) => mayBeSplit)
  await (hasSteps ? context.service(Journal).cover(changing, storeAll) : storeAll())
}

/** For a change that can no longer be refused. Returns the resources that nothing has replaced. */
function complete(
  context: GatewayContext,
  { account, ...change }: ChartChange,
  mayFollow: Change['mayFollow'],
  versions: Versions,
): Promise<readonly Checked[]> {
  // Each attempt goes on from the last, whose version may be stored although its response was lost.
  let resources: readonly Checked[] = change.resources
  return untilStored(context.institution.client, async () => {
    const chart = await OpenChart.open(withAnswers(context.institution), account)
    resources = await rebase(chart, resources, mayFollow)
    await store(context, chart, { ...change, resources }, versions, chart.stored.log.head.revision)
    return resources
  })
}

/** The importer reports no version that it finds stored, as after a lost response. */
async function addUnreported({ chart, changed }: Change, versions: Versions): Promise<void> {
  const missing = changed.filter(({ name }) => !versions.has(recordIdIn(name)!))
  if (missing.length === 0) return
  const stored = await readStoredChart(withAnswers(chart.institution), chart.scope.subject)
  for (const each of missing) {
    const place = stored.find(chart.scope, each)
    if (latestVersion(place) > each.onlyAfter!)
      versions.set(toHex(place.record), each.onlyAfter! + 1)
  }
}

/** The importer skips what is stored already, and what a later write has replaced. */
export async function replay(context: GatewayContext, change: ChartChange): Promise<void> {
  await context.locks
    .run(chartLock(change.account), () => complete(context, change, () => false, new Map()))
    .catch((error: unknown) => {
      // The patient has been erased since.
      if (errorCode(error) !== 'GATEWAY_NO_PATIENT') throw error
    })
  await flushIndex(context.institution.door)
}

/** Adds what it stores to `versions`. */
async function store(
  { logger }: GatewayContext,
  { institution, isInstitutionChart, scope: { subject }, tagKey }: OpenChart,
  { resources, by }: Omit<ChartChange, 'account'>,
  versions: Versions,
  atRevision?: number,
): Promise<void> {
  const onStored = ({ record, version }: StoredRecord): void =>
    void versions.set(toHex(record), version)
  if (isInstitutionChart) {
    const message = await importProviders(institution, SOURCE, resources, {
      by,
      atRevision,
      onStored: (_resource, stored) => onStored(stored),
    })
    if (message !== undefined) throw new SteleError({ code: 'IMPORT_CHART_FULL', message })
    return
  }
  const { stillOpen } = await importChart(institution, { subject, tagKey }, resources, {
    source: SOURCE,
    by,
    atRevision,
    onStored: (_subject, _resource, stored) => onStored(stored),
    onLateFailure: (error) =>
      logger.warn({ account: toHex(subject), error }, 'the labels of a write were not finished'),
  })
  // The caller may not know of those records, so only the operator is told.
  if (stillOpen.length > 0) {
    const message = 'format 1 records cite a closed resource and stay open; see stele record repack'
    logger.warn({ records: stillOpen.length }, message)
  }
}
