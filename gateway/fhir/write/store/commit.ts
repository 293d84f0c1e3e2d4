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
import type { Authorship } from '../../../../client/packs/descriptor.ts'
import { recordIdIn } from '../../../../institution/charts/record-names.ts'
import { latestVersion, readStoredChart } from '../../../../institution/charts/stored-chart.ts'
import { withAnswers } from '../../../../institution/core/answers.ts'
import { flushIndex } from '../../../../institution/ingest/flush-index.ts'
import { importChart } from '../../../../institution/ingest/store-fhir.ts'
import { Overtaken, untilStored } from '../../../../institution/writes/chart-writes.ts'
import { importProviders } from '../../../../institution/writes/institution-chart.ts'
import type { StoredRecord } from '../../../../institution/writes/record-import.ts'
import type { PlannedResource } from '../../../../interop/fhir/import/plan.ts'
import { forEachBounded } from '../../../../primitives/bounded.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../../../primitives/error.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { chartLock } from '../../../core/locks.ts'
import { SOURCE } from '../../ids.ts'
import { OpenChart } from '../shared/chart.ts'
import { Journal, type ChartChange } from './journal.ts'
import { rebase, type CheckedResource } from './overtaken.ts'

const CHARTS_AT_ONCE = 4

/** What one request stores in one chart. */
export interface Change {
  readonly chart: OpenChart
  readonly resources: readonly PlannedResource[]
  /** The resources that become new versions. */
  readonly changed: readonly CheckedResource[]
  /** The change may need several imports. */
  readonly mayBeSplit: boolean
  /** Whether a resource may go on top of a version that was stored after the check. */
  mayFollow(resource: CheckedResource): boolean
}

/** The new version of each record, by its id in hex. */
export type Versions = ReadonlyMap<string, number>

export interface CommitResult {
  readonly versions: Versions
  /** The resources that were left out, because another program's write has replaced them. */
  readonly replaced: ReadonlySet<CheckedResource>
}

/** Stores changes, and keeps track of what is stored. After a failure, `commit` may be called again. */
export class Committer {
  readonly #context: GatewayContext
  readonly #versions = new Map<string, number>()
  readonly #replaced = new Set<CheckedResource>()

  constructor(context: GatewayContext) {
    this.#context = context
  }

  /**
   * Stores the changes, and calls `release` with each chart's lock as soon as that chart is done.
   * Throws `Overtaken` only if it has stored nothing.
   */
  async commit(
    changes: readonly Change[],
    by: Authorship,
    release: (lock: string) => void,
  ): Promise<CommitResult> {
    const byChart = [...Map.groupBy(changes, ({ chart }) => chart)].map(
      ([chart, chartChanges]) => ({
        chart,
        chartChanges,
        resources: chartChanges.flatMap((each) => each.resources),
        changed: chartChanges.flatMap((each) => each.changed),
      }),
    )
    const changing = byChart
      .filter(({ changed }) => changed.length > 0)
      .map(({ chart, changed }) => ({ account: chart.account, resources: changed, by }))
    const hasSeveralSteps = changing.length > 1 || changes.some(({ mayBeSplit }) => mayBeSplit)
    const storeAll = (): Promise<void> =>
      forEachBounded(
        byChart,
        CHARTS_AT_ONCE,
        async ({ chart, chartChanges, resources, changed }) => {
          // A patient's chart is imported even if nothing changes, so that a repeated request
          // finishes what follows the packs, such as relabelling.
          const hasPatientsResources = resources.length > 0 && !chart.isInstitutionChart
          if (changed.length > 0 || hasPatientsResources)
            await this.#store(chart, { resources }).catch(async (error: unknown) => {
              const mayStartAgain = changed.length > 0 && !hasSeveralSteps
              if (!(error instanceof Overtaken) || mayStartAgain) throw error
              for (const change of chartChanges) await this.#completeOvertaken(change)
            })
          for (const change of chartChanges) await this.#addUnreported(chart, change.changed)
          release(chartLock(chart.account))
        },
      )
    if (hasSeveralSteps) await this.#context.service(Journal).runJournalled(changing, storeAll)
    else await storeAll()
    return { versions: this.#versions, replaced: this.#replaced }
  }

  /**
   * Stores a change that can no longer be refused on top of the chart as it is now. Returns the
   * resources that no later write has replaced.
   */
  complete(
    { account, ...change }: ChartChange,
    mayFollow: Change['mayFollow'],
  ): Promise<readonly CheckedResource[]> {
    const { institution } = this.#context
    // Each attempt goes on from the last, whose version may be stored although its response was lost.
    let resources: readonly CheckedResource[] = change.resources
    return untilStored(institution.client, async () => {
      const chart = await OpenChart.open(withAnswers(institution), account)
      resources = await rebase(chart, resources, mayFollow)
      await this.#store(chart, { ...change, resources }, chart.stored.log.head.revision)
      return resources
    })
  }

  /** Completes an overtaken change, and notes its versions and the resources that were replaced. */
  async #completeOvertaken({ chart, resources, changed, mayFollow }: Change): Promise<void> {
    const stored = await this.complete({ account: chart.account, resources }, mayFollow)
    const storedNames = new Set(stored.map(({ name }) => name))
    for (const each of changed) if (!storedNames.has(each.name)) this.#replaced.add(each)
    const changedNames = new Set(changed.map(({ name }) => name))
    await this.#addUnreported(
      chart,
      stored.filter(({ name }) => changedNames.has(name)),
    )
  }

  /** Notes the versions that the importer found stored and so did not report, as after a lost response. */
  async #addUnreported(chart: OpenChart, changed: readonly CheckedResource[]): Promise<void> {
    const versions = this.#versions
    const missing = changed.filter(({ name }) => !versions.has(recordIdIn(name)!))
    if (missing.length === 0) return
    const stored = await readStoredChart(withAnswers(chart.institution), chart.scope.subject)
    for (const each of missing) {
      const chartRecord = stored.find(chart.scope, each)
      if (latestVersion(chartRecord) > each.onlyAfter!)
        versions.set(toHex(chartRecord.record), each.onlyAfter! + 1)
    }
  }

  /** Imports resources into one chart, and notes their versions. */
  async #store(
    { institution, isInstitutionChart, scope: { subject }, tagKey }: OpenChart,
    { resources, by }: Omit<ChartChange, 'account'>,
    atRevision?: number,
  ): Promise<void> {
    const { logger } = this.#context
    const onStored = ({ record, version }: StoredRecord): void => {
      this.#versions.set(toHex(record), version)
    }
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
      const message =
        'format 1 records cite a closed resource and stay open; see stele record repack'
      logger.warn({ records: stillOpen.length }, message)
    }
  }
}

/** Finishes a change from the journal. It skips what is stored already or has been replaced since. */
export async function replay(context: GatewayContext, change: ChartChange): Promise<void> {
  // `mayFollow` is always false, so a replay never goes on top of a later version.
  await context.locks
    .run(chartLock(change.account), () => new Committer(context).complete(change, () => false))
    .catch((error: unknown) => {
      // The patient has been erased since, so there is nothing left to finish.
      if (errorCode(error) !== 'GATEWAY_NO_PATIENT') throw error
    })
  await flushIndex(context.institution.custodian)
}
