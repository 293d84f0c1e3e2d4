/** Evaluates a query on one institution's segments. Consent is not considered here. */
import { bytesToText, compareBytes, equalBytes } from '../../primitives/bytes.ts'
import { groupBy } from '../../primitives/group-by.ts'
import type { SearchQuery } from '../../privacy/search/messages.ts'
import { PATIENT_KEY } from '../../privacy/search/segment.ts'
import type { Item, Segment, Token } from '../../privacy/search/segment.ts'
import type { Pause } from './pacer.ts'

export interface Match {
  readonly subject: Uint8Array
  /** A record can be here in several versions. */
  readonly items: Item[]
  flagged: boolean
}

export interface LoadedSegment {
  readonly segment: Segment
  /** A higher one is newer. */
  readonly revision: number
  /** One for each term. */
  readonly tokens: readonly Token[]
}

const ITEMS_PER_PAUSE = 1024

/** The positions that have a term of every clause, each with its flag. */
async function positionsIn(
  { segment, tokens }: LoadedSegment,
  terms: SearchQuery['terms'],
  pause: Pause,
): Promise<Map<number, boolean>> {
  let passing: Map<number, boolean> | undefined
  for (const clause of groupBy([...terms.keys()], (i) => terms[i]!.clause).values()) {
    const found = new Map<number, boolean>()
    for (const i of clause) {
      for (const [position, flagged] of segment.find(terms[i]!.field, tokens[i]!))
        if (passing?.has(position) ?? true) found.set(position, flagged)
      await pause()
    }
    passing = found
    if (passing.size === 0) break
  }
  return passing!
}

/** Ascending by account. Throws `SEARCH_SEGMENT_DAMAGED`. */
export async function matchesIn(
  segments: readonly LoadedSegment[],
  terms: SearchQuery['terms'],
  pause: Pause,
): Promise<Match[]> {
  const bySubject = new Map<string, Match>()
  let count = 0
  for (const loaded of segments) {
    const newer = segments.filter(({ revision }) => revision > loaded.revision)
    const isSuperseded = ({ subject, key }: Item): boolean =>
      equalBytes(key, PATIENT_KEY) && newer.some(({ segment }) => segment.has(subject, key))
    for (const [position, flagged] of await positionsIn(loaded, terms, pause)) {
      if (++count % ITEMS_PER_PAUSE === 0) await pause()
      const item = loaded.segment.item(position)
      if (isSuperseded(item)) continue
      const name = bytesToText(item.subject)
      const match = bySubject.get(name) ?? { subject: item.subject, items: [], flagged: false }
      bySubject.set(name, match)
      match.items.push(item)
      match.flagged ||= flagged
    }
  }
  return [...bySubject.values()].sort((a, b) => compareBytes(a.subject, b.subject))
}
