/**
 * The types and helpers of the planners in this folder. A planner reads stored records, and returns
 * the `relabel` calls that give them the labels which they lack.
 */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { Descriptor } from '../../client/packs/descriptor.ts'
import { divideLabels, type EntryLabels } from '../../client/packs/plan-packs.ts'
import type { Institution } from '../../institution/core/institution.ts'
import type { PackParts } from '../../institution/charts/stored-chart.ts'
import {
  flagsOf,
  recordIdOf,
  tagsOf,
  type ChartEntry,
} from '../../primitives/calls/charts/chart-log.ts'
import { decodeFlags, type LabelKind } from '../../primitives/calls/charts/pack-labels.ts'
import { BACKUP_TIMES } from '../backup/backups.ts'

/** What it takes to store a new version. */
export interface NameParts extends PackParts {
  readonly custodian: Institution['custodian']
  readonly signal: AbortSignal
}

export interface OpenedRecord {
  readonly entry: ChartEntry
  readonly descriptor: Descriptor
  /** The entry's descriptor and note, undecoded. */
  readonly raw: {
    readonly descriptor: Uint8Array
    readonly note: Uint8Array
    readonly isInline: boolean
  }
  /** Returns the record's bytes, downloading them if it is large. Undefined if it is damaged. */
  content(): Promise<Uint8Array | undefined>
}

export interface AccountToLink {
  readonly log: ChartLog
  readonly tagKey: Uint8Array
  /** Opens entries, and leaves out those whose key or blob is missing. */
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
  /** False if a record did not open, so that labels are still missing after the calls. */
  readonly isComplete: boolean
}

/** Divides the records, in their order, into as many calls as they need. */
export function divideIntoCalls(
  subject: Uint8Array,
  kinds: LinkCall['kinds'],
  records: LinkCall['records'],
): LinkCall[] {
  const calls: LinkCall[] = []
  let start = 0
  for (const { length } of divideLabels(records)) {
    calls.push({ subject, kinds, records: records.slice(start, start + length) })
    start += length
  }
  return calls
}

/** Whether a change of the chart would drop an import that is under way. */
export const isBeingImported = (client: PackParts['client'], { head, rows }: ChartLog): boolean =>
  head.pending !== null && client.nowMs() - Number(rows.at(-1)!.timeMs) < BACKUP_TIMES.overdueMs

/** The calls that change some labels of these entries, and keep the rest. */
export function relabelCalls(
  { chart }: ChartLog,
  entries: readonly ChartEntry[],
  change: (entry: ChartEntry) => Partial<EntryLabels>,
): LinkCall[] {
  const byKinds = Map.groupBy(entries, ({ labels }) => labels.kinds.join())
  return [...byKinds.values()].flatMap((alike) => {
    const records = alike.map((entry) => ({
      ...decodeFlags(flagsOf(entry)),
      tags: tagsOf(entry),
      record: recordIdOf(chart, entry),
      version: entry.version,
      changedAt: entry.changedAt,
      ...change(entry),
    }))
    return divideIntoCalls(chart.subject, alike[0]!.labels.kinds, records)
  })
}
