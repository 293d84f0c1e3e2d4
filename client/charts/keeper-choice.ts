/** Puts a reader's questions about one long chart to its keeper, and gathers the records that it names. */
import { forEachBounded } from '../../primitives/bounded.ts'
import { toHex } from '../../primitives/bytes.ts'
import type { KeeperKind, ProposalOf, QuestionOf } from '../../privacy/keeper-kinds.ts'
import type { RecordVersion } from '../../privacy/keeper-kinds.ts'

/** The records that a page lists. It also has those that are read with them. */
const PAGE_RECORDS = 100
/** A keeper takes only a few questions about one chart at a time. */
const QUESTIONS_AT_ONCE = 2

export type Listed = Pick<QuestionOf<'page'>, 'types' | 'like'>

/** Returns undefined if the keeper proposes nothing. */
export type Ask = <K extends KeeperKind>(
  kind: K,
  question: QuestionOf<K>,
) => Promise<{ readonly proposal: ProposalOf<K>; readonly height: number } | undefined>

/** How far the pages of one part go. */
interface Paged {
  readonly listed: Listed
  readonly pages: number
  /** -Infinity once no page is left. */
  readonly sinceMs: number
}

/** The records that the summary and the pages so far need. */
export interface Choice {
  /** By each record's id in hex. */
  readonly records: ReadonlyMap<string, RecordVersion>
  /** By `listedKey`. */
  readonly parts: ReadonlyMap<string, Paged>
  /** Every answer reflects the changes up to this block. */
  readonly height: number
}

export const NO_CHOICE: Choice = { records: new Map(), parts: new Map(), height: Infinity }

const listedKey = ({ types, like }: Listed): string =>
  JSON.stringify([types && [...types].sort(), like.map((id) => toHex(id)).sort()])

const pagedOf = ({ parts }: Choice, listed: Listed): Paged =>
  parts.get(listedKey(listed)) ?? { listed, pages: 0, sinceMs: Infinity }

/** The choice has every listed record whose date starts at or after this. */
export const chosenSinceMs = (choice: Choice, listed: Listed): number =>
  pagedOf(choice, listed).sinceMs

/** Joins choices. Of two versions of a record, the newer counts. */
function union(...choices: readonly Choice[]): Choice {
  const records = new Map<string, RecordVersion>()
  for (const [id, named] of choices.flatMap((each) => [...each.records]))
    if (named.version >= (records.get(id)?.version ?? 0)) records.set(id, named)
  const parts = new Map(choices.flatMap((each) => [...each.parts]))
  return { records, parts, height: Math.min(...choices.map(({ height }) => height)) }
}

const choiceOf = (chosen: readonly RecordVersion[], height: number): Choice => ({
  records: new Map(chosen.map((each) => [toHex(each.record), each])),
  parts: new Map(),
  height,
})

/** Adds the next pages of a part. Returns undefined if the keeper proposes none. */
export async function withPages(
  ask: Ask,
  choice: Choice,
  listed: Listed,
  count = 1,
): Promise<Choice | undefined> {
  const before = pagedOf(choice, listed)
  const beforeMs = before.pages === 0 ? null : String(before.sinceMs)
  const answer = await ask('page', { ...listed, beforeMs, count: count * PAGE_RECORDS })
  if (answer === undefined) return undefined
  const sinceMs = Number(answer.proposal.sinceMs ?? -Infinity)
  // A page that gets no further would be asked for without end.
  if (sinceMs >= before.sinceMs) return undefined
  const parts = new Map([[listedKey(listed), { listed, pages: before.pages + count, sinceMs }]])
  return union(choice, { ...choiceOf(answer.proposal.chosen, answer.height), parts })
}

/** Asks again for the pages of a part, until they go back as far as before. */
async function repeatPages(
  ask: Ask,
  { listed, pages, sinceMs }: Paged,
): Promise<Choice | undefined> {
  let choice = await withPages(ask, NO_CHOICE, listed, pages)
  while (choice !== undefined && chosenSinceMs(choice, listed) > sinceMs)
    choice = await withPages(ask, choice, listed)
  return choice
}

/**
 * Asks anew for the summary, and for all pages of an earlier choice. Returns undefined if the chart
 * must be read whole.
 */
export async function chooseAnew(
  ask: Ask,
  earlier: Choice,
  { nowMs, isMerged }: { readonly nowMs: number; readonly isMerged: boolean },
): Promise<Choice | undefined> {
  const parts: Choice[] = []
  let isDeclined = false
  await forEachBounded([...earlier.parts.values()], QUESTIONS_AT_ONCE, async (paged) => {
    const choice = isDeclined ? undefined : await repeatPages(ask, paged)
    if (choice === undefined) isDeclined = true
    else parts.push(choice)
  })
  if (isDeclined) return undefined
  // The summary comes last, so that no page is newer than what it rests on.
  const answer = await ask('summary', { nowMs: BigInt(Math.floor(nowMs)), types: null })
  // Only a listing tells an empty summary from a chart of which the reader sees nothing.
  if (answer === undefined || answer.proposal.chosen.length === 0) return undefined
  // References cross between merged accounts, but a keeper chooses within one.
  if (isMerged && answer.proposal.citesOthers) return undefined
  return union(choiceOf(answer.proposal.chosen, answer.height), ...parts)
}
