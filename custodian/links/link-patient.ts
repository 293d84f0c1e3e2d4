/** Adds the missing links to one patient's charts. It is safe to repeat after any interruption. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { sendAndWait } from '../../client/actions/wait-for-receipt.ts'
import { followChartLog } from '../../client/charts/log-cache.ts'
import { resultOf } from '../../client/failed-call.ts'
import { withRoom } from '../../client/packs/chart-index.ts'
import { parseDescriptor, type Descriptor } from '../../client/packs/descriptor.ts'
import { entryContent } from '../../client/packs/open-entries.ts'
import { packLabelsOf, type EntryLabels } from '../../client/packs/plan-packs.ts'
import { BUNDLE_LIMITS } from '../../interop/fhir/source.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { historyOf, type ChartEntry } from '../../primitives/calls/chart-log.ts'
import type { LabelKind } from '../../primitives/calls/pack-labels.ts'
import { retry } from '../../primitives/retry.ts'
import { BACKUP_TIMES } from '../backup/backups.ts'
import type { CustodianKeys } from '../stores/master-key.ts'
import { findEntries, unlessDamaged } from '../keys/read-entries.ts'
import type { LeftoverParts } from './leftovers.ts'

/** How often a call is sent while other writers get ahead of it. */
const ATTEMPTS = 5

export interface OpenedRecord {
  readonly entry: ChartEntry
  readonly descriptor: Descriptor
  /** Downloads a large one. Undefined if it is damaged. */
  content(): Promise<Uint8Array | undefined>
}

export interface AccountToLink {
  readonly log: ChartLog
  readonly tagKey: Uint8Array
  /** Leaves out the entries whose key or blob is missing. */
  open(entries: readonly ChartEntry[]): AsyncIterable<OpenedRecord>
}

/** One `relabel` call. Each record has the version and height at which its labels were read. */
export interface LinkCall {
  readonly subject: Uint8Array
  readonly kinds: readonly LabelKind[]
  readonly records: readonly (EntryLabels & Pick<ChartEntry, 'version' | 'changedAt'>)[]
}

export interface LinkPlan {
  /** In the order in which they must be sent. */
  readonly calls: readonly LinkCall[]
  /** False if a record did not open, so that links are still missing after the calls. */
  readonly isComplete: boolean
}

/**
 * The importer's code, which lies above this folder. It takes all accounts of a merged patient,
 * and the height up to which their entries have been linked.
 */
export type PlanLinks = (accounts: readonly AccountToLink[], since: bigint) => Promise<LinkPlan>

export interface LinkParts extends LeftoverParts {
  readonly keys: Pick<CustodianKeys, 'packs' | 'tagKey'>
  readonly planLinks: PlanLinks
}

/** False if it must be tried again, because a record did not open or the chart is being written. */
export async function linkPatient(
  parts: LinkParts,
  logs: readonly ChartLog[],
  since: bigint,
): Promise<boolean> {
  const accounts: AccountToLink[] = []
  for (const log of logs) {
    const { subject, entries } = log.chart
    // Only the labels of a FHIR resource have this kind.
    const hasResources = entries.some(({ labels }) => labels.kinds.includes('instance'))
    if (log.head.erased || !hasResources) continue
    const tagKey = await parts.keys.tagKey(subject)
    if (tagKey === undefined) return false
    accounts.push({ log, tagKey, open: (wanted) => openRecords(parts, subject, wanted) })
  }
  if (accounts.length === 0) return true
  const { calls, isComplete } = await parts.planLinks(accounts, since)
  const when = (error: unknown): boolean => resultOf(error) === 'CHART_CHANGED'
  for (const call of calls)
    if (!(await retry(() => relabel(parts, call), { when, attempts: ATTEMPTS }))) return false
  return isComplete
}

async function* openRecords(
  { client, keys, signal }: LinkParts,
  subject: Uint8Array,
  entries: readonly ChartEntry[],
): AsyncGenerator<OpenedRecord> {
  // The log is the node's word, and could pass another patient's pack off as this one's.
  const getIntact: CustodianKeys['packs']['getIntact'] = async (pack) => {
    const held = await keys.packs.getIntact(pack)
    return held && equalBytes(held.subject, subject) ? held : undefined
  }
  const found = findEntries({ client, packs: { getIntact }, signal }, entries)
  for await (const { entry, open } of found) {
    const opened = await Promise.resolve().then(open).catch(unlessDamaged)
    if (opened === undefined) continue
    const content = (): Promise<Uint8Array | undefined> =>
      entryContent(client, opened, BUNDLE_LIMITS.bundleBytesMax, { signal }).catch(unlessDamaged)
    yield { entry, descriptor: parseDescriptor(opened.descriptor), content }
  }
}

/** Sends nothing, and returns false, if the call would undo a newer change or drop an import. */
async function relabel(
  { client, signal }: LinkParts,
  { subject, kinds, records }: LinkCall,
): Promise<boolean> {
  const { head, rows, chart } = await followChartLog(client, subject, { signal })
  const isImporting =
    head.pending !== null && client.nowMs() - Number(rows.at(-1)!.timeMs) < BACKUP_TIMES.overdueMs
  const isCurrent = records.every(({ record, version, changedAt }) => {
    const newest = historyOf(chart, record).at(-1)
    return newest?.version === version && newest.changedAt === changedAt
  })
  if (isImporting || !isCurrent) return false
  const labels = packLabelsOf(records, kinds, client.random)
  const args = { subject, revision: head.revision, labels }
  await withRoom(client, subject, { signal }, () =>
    sendAndWait(client, { contract: 'charts', call: 'relabel', args }, { signal }),
  )
  return true
}
