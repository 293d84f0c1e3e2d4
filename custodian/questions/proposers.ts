/** Answers each kind of question from the records that its reader may open. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import type { PageQuestion } from '../../clinical/evidence/page.ts'
import { bytesToText, compareBytes } from '../../primitives/bytes.ts'
import { placeNumberOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { CHOSEN_MAX, PROPOSED_MAX } from '../../privacy/keeper-kinds.ts'
import type { KeeperKind, ProposalOf, QuestionOf } from '../../privacy/keeper-kinds.ts'
import type { RecordVersion } from '../../privacy/keeper-kinds.ts'
import type { CandidateIndex } from '../candidates/candidate-index.ts'
import { isCandidate } from '../candidates/facts.ts'
import { pickFirst, type Match } from '../candidates/rank.ts'
import type { SummaryRecords } from '../candidates/summary-records.ts'
import { permittedPage, withoutWithheldClinical } from './traced-records.ts'
import type { Permitted, TracedRecord } from './traced-records.ts'

/** A summary's choice serves only a reader whose clock is this close to the keeper's. */
const CLOCKS_APART_MS_MAX = 10 * 60_000

export interface ProposerParts {
  readonly subject: Uint8Array
  readonly candidates: CandidateIndex
  readonly summaries: SummaryRecords
  /**
   * Returns those of a log's entries that the question's reader may open. Call it before any
   * ranking, count or choice.
   */
  readonly permitted: (log: ChartLog, entries: readonly ChartEntry[]) => Promise<ChartEntry[]>
}

/** Gives null if the reader must list the chart. */
type Proposer<K extends KeeperKind> = (
  question: QuestionOf<K>,
  parts: ProposerParts,
) => Promise<ProposalOf<K> | null>

/** Whether the reader may open a record whose loss was accepted. Only a listing reports those. */
export async function hasPermittedLoss(
  log: ChartLog,
  { permitted }: ProposerParts,
): Promise<boolean> {
  const { chart, lost } = log
  if (lost === undefined) return false
  const entries = chart.entries.filter((each) => isCandidate(each) && lost.has(placeNumberOf(each)))
  return (await permitted(log, entries)).length > 0
}

const search: Proposer<'search'> = async ({ ranking, categories, ...fields }, parts) => {
  const { subject, candidates, permitted } = parts
  const tokens = categories?.map(({ system, code }) => ({
    system: system ?? undefined,
    code: code ?? undefined,
  }))
  const found = await candidates.matches(subject, { ...fields, categories: tokens })
  if (found === undefined || (await hasPermittedLoss(found.log, parts))) return null
  const entries = found.matches.map(({ entry }) => entry)
  const open = new Set(await permitted(found.log, entries))
  const matches = found.matches.filter(({ entry }) => open.has(entry))
  const { first, unranked, hasMore } = ranking
    ? pickFirst({ subject }, matches, ranking)
    : { first: [], unranked: matches, hasMore: false }
  if (first.length + unranked.length > PROPOSED_MAX) return null
  const versionOf = ({ entry }: Match): RecordVersion => ({
    record: recordIdOf({ subject }, entry),
    version: entry.version,
  })
  return {
    first: first.map(versionOf),
    unranked: unranked.map(versionOf).sort((a, b) => compareBytes(a.record, b.record)),
    hasMore,
    further: matches.length - first.length - unranked.length,
  }
}

/** Reads a chart's index as `withoutWithheldClinical` does. Undefined if the reader must list the chart. */
async function tracedChart(
  parts: ProposerParts,
): Promise<{ records: TracedRecord[]; permitted: Permitted } | undefined> {
  const { subject, candidates } = parts
  const log = await candidates.logOf(subject)
  const all = await candidates.candidatesIn(log)
  if (all === undefined || (await hasPermittedLoss(log, parts))) return undefined
  const permitted: Permitted = (entries) => parts.permitted(log, entries)
  const records = await withoutWithheldClinical(all, permitted)
  return records && { records, permitted }
}

const versionsOf = (subject: Uint8Array, entries: readonly ChartEntry[]): RecordVersion[] =>
  entries.map((entry) => ({ record: recordIdOf({ subject }, entry), version: entry.version }))

const summary: Proposer<'summary'> = async ({ nowMs: readerMs, types }, parts) => {
  const { subject, summaries } = parts
  const nowMs = Date.now()
  if (Math.abs(Number(readerMs) - nowMs) > CLOCKS_APART_MS_MAX) return null
  const read = types && new Set(types)
  const records = (await tracedChart(parts))?.records.filter(
    ({ type, trace }) => trace.role !== 'unread' && (read?.has(type) ?? true),
  )
  const choice = records && (await summaries.choose(subject, records, nowMs))
  if (choice === undefined || choice.entries.length > CHOSEN_MAX) return null
  const { entries, citesOthers, isServedAlike } = choice
  return { chosen: versionsOf(subject, entries), citesOthers, isServedAlike }
}

const page: Proposer<'page'> = async ({ types, like, beforeMs, count }, parts) => {
  const { subject } = parts
  const chart = await tracedChart(parts)
  if (chart === undefined) return null
  const all = chart.records
  const listed = types && new Set(types)
  // An example that the reader may not open counts as one that does not exist.
  const examples = new Set(like.map((record) => bytesToText(firstHalf(record))))
  const question: PageQuestion<TracedRecord> = {
    isListed: ({ type, mayBeFile }) =>
      !listed || listed.has(type) || (mayBeFile && listed.has('DocumentReference')),
    like:
      like.length > 0 ? all.filter(({ entry }) => examples.has(bytesToText(entry.key))) : undefined,
    beforeMs: beforeMs === null ? undefined : Number(beforeMs),
    count,
  }
  const { records, sinceMs } = await permittedPage(all, question, chart.permitted)
  if (records.size > CHOSEN_MAX) return null
  const entries = all.filter((each) => records.has(each)).map(({ entry }) => entry)
  return { chosen: versionsOf(subject, entries), sinceMs: sinceMs?.toString() ?? null }
}

export const PROPOSERS: { readonly [K in KeeperKind]: Proposer<K> } = { search, summary, page }
