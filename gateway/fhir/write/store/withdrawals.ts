/** Carries out the DELETEs of a request. The caller holds the lock of each chart. */
import { withdrawRecords } from '../../../../client/actions/erasure/withdraw-records.ts'
import { latestVersion } from '../../../../institution/charts/stored-chart.ts'
import { toHex } from '../../../../primitives/bytes.ts'
import type { Caller } from '../../../auth/caller.ts'
import type { GatewayContext } from '../../../core/context.ts'
import { badRequest } from '../../../core/refusal.ts'
import { noteDeletion } from '../../deletions.ts'
import { Unfiled } from '../../unfiled.ts'
import { OpenCharts } from '../shared/chart.ts'
import { checkEach, RefusedStep } from '../shared/outcome.ts'
import { staleVersion } from '../shared/refusals.ts'
import { allTargets, type WriteTargets } from '../shared/targets.ts'
import type { Write, Deleted } from '../shared/write.ts'

/** Lists the records that the DELETEs among the writes have found. */
export const recordsToDelete = (writes: readonly Write[]): Deleted[] =>
  writes.flatMap(({ deletes }) => deletes?.served ?? [])

/** Refuses the deletion of a record that the request also writes, or that has changed since it was read. */
export async function checkDeletions(
  { institution }: GatewayContext,
  writes: readonly Write[],
  targets: WriteTargets,
): Promise<RefusedStep | undefined> {
  const deletions = writes.filter(({ deletes }) => deletes?.served)
  if (deletions.length === 0) return undefined
  const charts = new OpenCharts(institution)
  const writtenIds = new Set([...writes, ...allTargets(targets)].map(({ id }) => id))
  const { refusals } = await checkEach(deletions, ({ deletes }) =>
    checkWithdrawal(charts, deletes!.served!, writtenIds),
  )
  return RefusedStep.ifAny(refusals)
}

async function checkWithdrawal(
  charts: OpenCharts,
  { id, subject, record, version, size }: Deleted,
  writtenIds: ReadonlySet<string | undefined>,
): Promise<void> {
  if (writtenIds.has(id)) throw badRequest('another entry of the request writes the same resource')
  // A record without a size is in no chart, so it has no version there to compare.
  if (size === undefined) return
  const { stored } = await charts.open(toHex(subject))
  // Refuse if there is a newer version, since it may be one that the caller cannot read.
  if (latestVersion(stored.byId(record)) !== version) throw staleVersion()
}

/** Deletes catalogue entries and uploads, and withdraws the records of charts on the ledger. */
export async function withdraw(
  context: GatewayContext,
  caller: Caller,
  deletions: readonly Deleted[],
): Promise<void> {
  const { institution, signal, logger } = context
  const unfiled = context.service(Unfiled)
  for (const { type, id } of deletions) {
    const entry = await unfiled.find(caller, type, id)
    await (entry ? unfiled.delete(entry) : noteDeletion(context, caller, type, id))
  }
  // Only a record of a chart has a size.
  const inCharts = deletions.filter(({ size }) => size !== undefined)
  for (const ofOneChart of Map.groupBy(inCharts, ({ subject }) => toHex(subject)).values()) {
    const records = ofOneChart.map(({ record }) => record)
    const withdrawal = {
      subject: ofOneChart[0]!.subject,
      records,
      reason: 'deleted-at-source',
    } as const
    await withdrawRecords(institution.client, withdrawal, { signal })
    const account = toHex(caller.client.signer().id)
    logger.info({ account, records: records.length }, 'withdrew records for a FHIR caller')
  }
}
