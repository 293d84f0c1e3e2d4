/**
 * Recognizes the erasures that only destroyed what earlier ones had left over. A row of the log does
 * not name its call, so this repeats the check of `charts.eraseLinked` as of that row's block.
 */
import { equalBytes } from '../../primitives/bytes.ts'
import { historyOf, type ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartRow } from '../../primitives/calls/charts/chart-row.ts'
import { marksOf } from '../../primitives/calls/charts/link-tags.ts'
import { leftoverOf, linkedFold } from '../../primitives/calls/charts/record-links.ts'
import type { ChartLog } from '../actions/get-chart-log.ts'
import { listErasures, type Erasure, type SubjectOptions } from '../actions/on-demand.ts'
import { followChartLog } from '../charts/log-cache.ts'
import type { Client } from '../create-client.ts'
import { withMergedLogs, type MergedOptions } from './merged-logs.ts'
import { mergedAmong } from './opening.ts'

export interface ExplainedErasure extends Erasure {
  /** Set if it has only the originals, files and drugs of records that were erased before. */
  readonly isFollowUp?: true
}

/** As `listErasures`, with the follow-ups marked. */
export async function explainErasures(
  client: Client,
  { subject: given, accounts = [], ...signed }: SubjectOptions & MergedOptions = {},
): Promise<ExplainedErasure[]> {
  const subject = given ?? client.signer(signed.account).id
  const listed = await listErasures(client, { ...signed, subject })
  const log = await followChartLog(client, subject, signed)
  const candidates = listed.filter((each) => mayFollowUp(log, each))
  if (candidates.length === 0) return listed
  const { logs } = await withMergedLogs(client, log, { ...signed, accounts })
  const followUps = followUpsAmong(candidates, logs)
  return listed.map((each) => (followUps.has(each) ? { ...each, isFollowUp: true } : each))
}

/** Whether it names only originals, files and drugs. This needs no other account's log. */
const mayFollowUp = ({ chart }: ChartLog, { records }: Erasure): boolean =>
  records.length > 0 &&
  records.every((record) => historyOf(chart, record).some((each) => marksOf(each) !== undefined))

/** The erasures are those of the first log. The others are the logs of merged accounts. */
function followUpsAmong(erasures: readonly Erasure[], logs: readonly ChartLog[]): Set<Erasure> {
  const erasedBy = erasingRows(logs)
  const folds = logs.map(({ chart }) => linkedFold(chart))
  const followsUp = ({ id, height, records }: Erasure): boolean => {
    const storedThen = (at: number, entries: Iterable<ChartEntry>): ChartEntry[] =>
      [...entries].filter(({ position }) => logs[at]!.rows[position]!.height <= height)
    const views = folds.map((fold, at) => ({
      ...fold,
      citing: (tag: Uint8Array) => storedThen(at, fold.citing(tag)),
    }))
    const wasErased = (entry: ChartEntry): boolean => {
      const row = erasedBy.get(entry)
      return row !== undefined && row.height <= height && !equalBytes(row.transaction, id)
    }
    return records.every((record) => {
      const history = storedThen(0, historyOf(logs[0]!.chart, record))
      return leftoverOf(views[0]!, history, mergedAmong(views), wasErased) !== undefined
    })
  }
  return new Set(erasures.filter(followsUp))
}

/** For each erased version, the row that erased it. */
function erasingRows(logs: readonly ChartLog[]): Map<ChartEntry, ChartRow> {
  const found = new Map<ChartEntry, ChartRow>()
  for (const { chart, rows } of logs) {
    for (const [position, row] of rows.entries()) {
      if (row.change.kind !== 'erasure') continue
      const { records } = row.change.value
      const named = records.flatMap((record) => historyOf(chart, record))
      for (const entry of records.length === 0 ? chart.entries : named)
        if (entry.position < position && !found.has(entry)) found.set(entry, row)
    }
  }
  return found
}
