/** What a planner of missing labels takes, and what it returns. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { Descriptor } from '../../client/packs/descriptor.ts'
import { divideLabels, type EntryLabels } from '../../client/packs/plan-packs.ts'
import type { Institution } from '../../institution/core/institution.ts'
import type { PackParts } from '../../institution/charts/stored-chart.ts'
import { flagsOf, recordIdOf, tagsOf, type ChartEntry } from '../../primitives/calls/chart-log.ts'
import { decodeFlags, type LabelKind } from '../../primitives/calls/pack-labels.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { BACKUP_TIMES } from '../backup/backups.ts'

/** What it takes to store a new version. */
export interface NameParts extends PackParts {
  readonly door: Institution['door']
  readonly signal: AbortSignal
}

export interface OpenedRecord {
  readonly entry: ChartEntry
  readonly descriptor: Descriptor
  /** As it is stored. */
  readonly raw: {
    readonly descriptor: Uint8Array
    readonly note: Uint8Array
    readonly isInline: boolean
  }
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
  /** False if a record did not open, so that labels are still missing after the calls. */
  readonly isComplete: boolean
}

/** As many calls as the records need, in their order. */
export function callsOf(
  subject: Uint8Array,
  kinds: LinkCall['kinds'],
  records: LinkCall['records'],
): LinkCall[] {
  const left = [...records]
  return divideLabels(records).map(({ length }) => ({
    subject,
    kinds,
    records: left.splice(0, length),
  }))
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
  return [...groupBy(entries, ({ labels }) => labels.kinds.join()).values()].flatMap((alike) => {
    const records = alike.map((entry) => ({
      ...decodeFlags(flagsOf(entry)),
      tags: tagsOf(entry),
      record: recordIdOf(chart, entry),
      version: entry.version,
      changedAt: entry.changedAt,
      ...change(entry),
    }))
    return callsOf(chart.subject, alike[0]!.labels.kinds, records)
  })
}
