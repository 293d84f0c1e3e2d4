/** Answers each kind of question from the records that its reader may open. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { choosePage, type Listed } from '../../clinical/evidence/page.ts'
import { bytesToText, compareBytes } from '../../primitives/bytes.ts'
import { placeNumberOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { firstHalf } from '../../primitives/calls/charts/pack-labels.ts'
import { CHOSEN_MAX, PROPOSED_MAX } from '../../privacy/keeper-kinds.ts'
import type { KeeperKind, ProposalOf, QuestionOf } from '../../privacy/keeper-kinds.ts'
import type { RecordVersion } from '../../privacy/keeper-kinds.ts'
import type { CandidateIndex } from '../candidates/candidate-index.ts'
import { isCandidate, type Facts } from '../candidates/facts.ts'
import { pickFirst, type Match } from '../candidates/rank.ts'
import type { SummaryRecords, TracedEntry } from '../candidates/summary-records.ts'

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

type OpenRecord = TracedEntry & Listed & Pick<Facts, 'type' | 'mayBeFile'>

/** Lists the records that the reader may open. Undefined if one of them is lost, or has no trace. */
async function permittedRecords(parts: ProposerParts): Promise<OpenRecord[] | undefined> {
  const { subject, candidates, permitted } = parts
  const log = await candidates.logOf(subject)
  const all = await candidates.candidatesIn(log)
  if (all === undefined || (await hasPermittedLoss(log, parts))) return undefined
  const entries = all.map(({ entry }) => entry)
  const open = new Set(await permitted(log, entries))
  const records: OpenRecord[] = []
  for (const { entry, facts, timeMs } of all) {
    if (!open.has(entry)) continue
    if (!facts?.trace) return undefined
    const { trace, type, mayBeFile } = facts
    records.push({ entry, timeMs, trace, type, mayBeFile })
  }
  return records
}

const versionsOf = (subject: Uint8Array, entries: readonly ChartEntry[]): RecordVersion[] =>
  entries.map((entry) => ({ record: recordIdOf({ subject }, entry), version: entry.version }))

const summary: Proposer<'summary'> = async ({ nowMs: readerMs, types }, parts) => {
  const { subject, summaries } = parts
  const nowMs = Date.now()
  if (Math.abs(Number(readerMs) - nowMs) > CLOCKS_APART_MS_MAX) return null
  const read = types && new Set(types)
  const records = (await permittedRecords(parts))?.filter(({ type }) => read?.has(type) ?? true)
  const choice = records && (await summaries.choose(subject, records, nowMs))
  if (choice === undefined || choice.entries.length > CHOSEN_MAX) return null
  const { entries, citesOthers, isServedAlike } = choice
  return { chosen: versionsOf(subject, entries), citesOthers, isServedAlike }
}

const page: Proposer<'page'> = async ({ types, like, beforeMs, count }, parts) => {
  const { subject } = parts
  const all = await permittedRecords(parts)
  if (all === undefined) return null
  const listed = types && new Set(types)
  // An example that the reader may not open counts as one that does not exist.
  const examples = new Set(like.map((record) => bytesToText(firstHalf(record))))
  const { records, sinceMs } = choosePage(all, {
    isListed: ({ type, mayBeFile }) =>
      !listed || listed.has(type) || (mayBeFile && listed.has('DocumentReference')),
    like:
      like.length > 0 ? all.filter(({ entry }) => examples.has(bytesToText(entry.key))) : undefined,
    beforeMs: beforeMs === null ? undefined : Number(beforeMs),
    count,
  })
  if (records.size > CHOSEN_MAX) return null
  const entries = all.filter((each) => records.has(each)).map(({ entry }) => entry)
  return { chosen: versionsOf(subject, entries), sinceMs: sinceMs?.toString() ?? null }
}

export const PROPOSERS: { readonly [K in KeeperKind]: Proposer<K> } = { search, summary, page }
