/** Evaluates a query on one institution's segments. It does not judge consent. */
import type { Pause } from '../../host/gently.ts'
import { compareBytes, equalBytes } from '../../primitives/bytes.ts'
import { byAccount } from '../../privacy/search/by-account.ts'
import type { SearchQuery } from '../../privacy/search/messages.ts'
import { PATIENT_KEY } from '../../privacy/search/segment.ts'
import type { Item, Token } from '../../privacy/search/segment.ts'
import { EVERYONE } from './candidates.ts'
import type { Candidates, HasCandidate } from './candidates.ts'
import type { OpenPart, OpenSegment } from './open-segment.ts'

export interface Match {
  readonly subject: Uint8Array
  /** A record can be here in several versions. */
  readonly items: Item[]
  flagged: boolean
}

export interface LoadedSegment {
  readonly segment: OpenSegment
  /** A higher one is newer. */
  readonly revision: number
  /** One for each term. */
  readonly tokens: readonly Token[]
}

type Terms = SearchQuery['terms']

/** Out of order, each item costs a query for every name of the searcher. */
const ITEMS_PER_PAUSE = 16
/** Parts of one segment that are read at once, because each may be a round trip away. */
const PARTS_AT_ONCE_MAX = 8

const clausesOf = (terms: Terms): number[][] => [
  ...Map.groupBy([...terms.keys()], (i) => terms[i]!.clause).values(),
]

/** The positions that have a term of every clause, each with its flag. */
async function positionsIn(
  part: OpenPart,
  tokens: readonly Token[],
  terms: Terms,
  pause: Pause,
): Promise<Map<number, boolean>> {
  let passing: Map<number, boolean> | undefined
  for (const clause of clausesOf(terms)) {
    const found = new Map<number, boolean>()
    for (const i of clause) {
      for (const [position, flagged] of await part.find(terms[i]!.field, tokens[i]!))
        if (passing?.has(position) ?? true) found.set(position, flagged)
      await pause()
    }
    passing = found
    if (passing.size === 0) break
  }
  return passing!
}

async function hasPatient(
  segments: readonly LoadedSegment[],
  subject: Uint8Array,
  pause: Pause,
): Promise<boolean> {
  await pause()
  for (const { first, last, open } of segments.flatMap(({ segment }) => segment.parts)) {
    if (compareBytes(first, subject) > 0 || compareBytes(last, subject) < 0) continue
    if ((await open()).tables.has(subject, PATIENT_KEY)) return true
    await pause()
  }
  return false
}

/** Reads only the parts that may have a match. It reads further ahead the more it is asked for. */
async function* matchingParts(
  { segment, tokens }: LoadedSegment,
  terms: Terms,
  pause: Pause,
  from: Uint8Array,
  hasCandidate: HasCandidate,
): AsyncGenerator<readonly [OpenPart, Map<number, boolean>]> {
  const byTerm: boolean[][] = []
  for (const { key } of tokens) {
    byTerm.push(await segment.mayHave(key))
    await pause()
  }
  const clauses = clausesOf(terms)
  const read = async ({ open }: OpenSegment['parts'][number]) => {
    const part = await open()
    return [part, await positionsIn(part, tokens, terms, pause)] as const
  }
  const wanted: OpenSegment['parts'][number][] = []
  let count = 1
  for (const [n, part] of segment.parts.entries()) {
    if (compareBytes(part.last, from) < 0) continue
    if (!clauses.every((clause) => clause.some((i) => byTerm[i]![n]))) continue
    await pause()
    if (!hasCandidate(part.first, part.last) || wanted.push(part) < count) continue
    yield* await Promise.all(wanted.splice(0).map(read))
    count = Math.min(count + 1, PARTS_AT_ONCE_MAX)
  }
  yield* await Promise.all(wanted.map(read))
}

/** Ascending by account, beginning with `from`, and only of `candidates`. Throws as `openSegment`. */
export async function* matchesIn(
  segments: readonly LoadedSegment[],
  terms: Terms,
  pause: Pause,
  from: Uint8Array = new Uint8Array(32),
  candidates: Candidates = EVERYONE,
): AsyncGenerator<Match> {
  let count = 0
  async function* inSegment(loaded: LoadedSegment): AsyncGenerator<Match, undefined> {
    const newer = segments.filter(({ revision }) => revision > loaded.revision)
    const hasCandidate = candidates()
    const parts = matchingParts(loaded, terms, pause, from, candidates())
    for await (const [{ tables }, found] of parts) {
      let match: Match | undefined
      for (const position of Uint32Array.from(found.keys()).sort()) {
        if (++count % ITEMS_PER_PAUSE === 0) await pause()
        const item = tables.item(position)
        const { subject, key } = item
        if (compareBytes(subject, from) < 0 || !hasCandidate(subject, subject)) continue
        if (equalBytes(key, PATIENT_KEY) && (await hasPatient(newer, subject, pause))) continue
        if (match === undefined || !equalBytes(match.subject, subject)) {
          if (match !== undefined) yield match
          match = { subject, items: [], flagged: false }
        }
        match.items.push(item)
        match.flagged ||= found.get(position)!
      }
      if (match !== undefined) yield match
    }
  }
  for await (const same of byAccount(segments.map(inSegment))) {
    const items = same.flatMap((each) => each.items)
    yield { subject: same[0]!.subject, items, flagged: same.some(({ flagged }) => flagged) }
  }
}
