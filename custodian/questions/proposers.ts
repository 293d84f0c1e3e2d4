/** Answers each kind of question from the records that its reader may open. */
import type { ChartLog } from '../../client/actions/get-chart-log.ts'
import { compareBytes } from '../../primitives/bytes.ts'
import { placeNumberOf, recordIdOf } from '../../primitives/calls/charts/chart-log.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { CHOSEN_MAX, PROPOSED_MAX } from '../../privacy/keeper-kinds.ts'
import type { KeeperKind, ProposalOf, QuestionOf } from '../../privacy/keeper-kinds.ts'
import type { RecordVersion } from '../../privacy/keeper-kinds.ts'
import type { CandidateIndex } from '../candidates/candidate-index.ts'
import { isCandidate } from '../candidates/facts.ts'
import { pickFirst, type Match } from '../candidates/rank.ts'
import type { SummaryRecords } from '../candidates/summary-records.ts'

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

const summary: Proposer<'summary'> = async ({ nowMs: readerMs, types }, parts) => {
  const { subject, summaries, permitted } = parts
  const nowMs = Date.now()
  if (Math.abs(Number(readerMs) - nowMs) > CLOCKS_APART_MS_MAX) return null
  const log = await summaries.logOf(subject)
  const open = await permitted(log, log.chart.entries.filter(isCandidate))
  if (await hasPermittedLoss(log, parts)) return null
  const choice = await summaries.choose(subject, open, { nowMs, types })
  if (choice === undefined || choice.entries.length > CHOSEN_MAX) return null
  const chosen = choice.entries.map((entry) => ({
    record: recordIdOf({ subject }, entry),
    version: entry.version,
  }))
  return { chosen, citesOthers: choice.citesOthers }
}

const page: Proposer<'page'> = async (question, parts) => {
  const { subject, candidates, permitted } = parts
  const found = await candidates.matches(subject, {
    type: null,
    codes: null,
    identifiers: null,
    names: null,
  })
  if (found === undefined || (await hasPermittedLoss(found.log, parts))) return null
  const open = new Set(
    await permitted(
      found.log,
      found.matches.map(({ entry }) => entry),
    ),
  )
  const typed = await Promise.all(
    (question.types ?? [null]).map((type) =>
      candidates.matches(subject, { type, codes: null, identifiers: null, names: null }),
    ),
  )
  const before = question.beforeMs === null ? Infinity : Number(question.beforeMs)
  const all = typed
    .flatMap((each) => each!.matches)
    .filter(
      ({ entry, timeMs }) =>
        open.has(entry) && (timeMs === undefined ? before === Infinity : timeMs < before),
    )
  const times = all.flatMap(({ timeMs }) => timeMs ?? []).sort((a, b) => b - a)
  const since = times[question.count - 1] ?? -Infinity
  const chosen = [
    ...new Set(all.filter(({ timeMs = Infinity }) => timeMs >= since).map(({ entry }) => entry)),
  ].map((entry) => ({ record: recordIdOf({ subject }, entry), version: entry.version }))
  return { chosen, sinceMs: times.some((ms) => ms < since) ? String(since) : null }
}

export const PROPOSERS: { readonly [K in KeeperKind]: Proposer<K> } = { search, summary, page }
