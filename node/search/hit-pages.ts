/** Turns the matches of a query into one page of handles, with only what the ledger would disclose. */
import type { UseSources } from '../../contracts/access/verdict.ts'
import { grantOf } from '../../contracts/access/chart-decision.ts'
import { inChartOrder } from '../../contracts/charts/volumes/entries.ts'
import { disclosureOf, indexedPatient } from '../../contracts/search/hits.ts'
import type { Disclosure } from '../../contracts/search/hits.ts'
import { gaps, handleKeys } from '../../contracts/search/tables.ts'
import type { Pause } from '../../host/gently.ts'
import { bytesToText, compareBytes } from '../../primitives/bytes.ts'
import type { ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { mayMissHits, SEARCH_LIMITS } from '../../primitives/calls/search.ts'
import { sealHandle } from '../../privacy/search/handle.ts'
import type { HitPage } from '../../privacy/search/messages.ts'
import type { CursorPosition } from './cursors.ts'
import type { Match } from './matches.ts'
import type { SearchPermit } from './permit.ts'

/** Splits entries, which are in the order of the chart, so that one decision opens each part. */
function decisionsOf(sources: UseSources, { authority, entries }: Disclosure): Uint8Array[][] {
  const parts: Uint8Array[][] = []
  for (let at = 0; at < entries.length; at += parts.at(-1)!.length) {
    const next = entries.slice(at, at + SEARCH_LIMITS.handleKeysMax)
    const count = grantOf(sources, authority, next).packs.flatMap(({ slots }) => slots).length
    parts.push(next.slice(0, count).map(({ key }) => key))
  }
  return parts
}

/** Undefined if nothing of the account may be disclosed. A patient alone has no `Disclosure`. */
function permitted(
  sources: UseSources,
  { requester, open }: SearchPermit,
  member: number,
  { subject, items }: Match,
): Disclosure | 'patient' | undefined {
  if (open.kind === 'enrolment') return indexedPatient(sources.reader, member, subject) && 'patient'
  const keys = items.map(({ key }) => key)
  const disclosure = disclosureOf(sources, requester, open, member, { subject, keys })
  if (open.kind !== 'records' || disclosure === undefined) return disclosure && 'patient'
  const name = ({ key, version }: Pick<ChartEntry, 'key' | 'version'>): string =>
    bytesToText(key) + version
  const indexed = new Set(items.map(name))
  const entries = disclosure.entries.filter((entry) => indexed.has(name(entry)))
  return entries.length === 0 ? undefined : { ...disclosure, entries }
}

/** Records that are judged between two pauses. */
const ITEMS_AT_ONCE = 128

/** As `permitted`, but it goes by key and stops once it has more than `room` records. */
async function firstPermitted(
  judge: (part: Match) => ReturnType<typeof permitted>,
  match: Match,
  room: number,
  pause: Pause,
): Promise<ReturnType<typeof permitted>> {
  const sorted = match.items.toSorted((a, b) => compareBytes(a.key, b.key))
  const entries = new Map<string, ChartEntry>()
  let authority: Disclosure['authority'] | undefined
  for (let at = 0; at === 0 || (at < sorted.length && entries.size <= room); at += ITEMS_AT_ONCE) {
    await pause()
    const part = judge({ ...match, items: sorted.slice(at, at + ITEMS_AT_ONCE) })
    if (part === 'patient') return part
    if (part === undefined) continue
    authority = part.authority
    // The rights may have narrowed during the pause.
    for (const [name, entry] of entries)
      if (authority.groundFor(entry) === undefined) entries.delete(name)
    for (const entry of part.entries) entries.set(bytesToText(entry.key), entry)
  }
  return authority && { authority, entries: [...inChartOrder([...entries.values()])] }
}

/** The part of a match that follows `after`, which is a place of the same member. */
function following(match: Match, after: CursorPosition | undefined): Match | undefined {
  const order = after === undefined ? 1 : compareBytes(match.subject, after.subject)
  if (order > 0) return match
  const last = order === 0 ? after?.keys.at(-1) : undefined
  return last && { ...match, items: match.items.filter(({ key }) => compareBytes(key, last) > 0) }
}

/** `next` is the last hit, which the caller seals into a cursor. */
export type Page = Omit<HitPage, 'next'> & { readonly next: CursorPosition | null }

/**
 * The page depends only on the permitted hits: it is full unless it is the last, and has a cursor
 * only if a further permitted hit exists. `matchesOf` yields undefined when an index cannot be read.
 */
export async function pageOf(
  sources: UseSources,
  permit: SearchPermit,
  { after, limit }: { readonly after: CursorPosition | undefined; readonly limit: number },
  matchesOf: (target: number) => AsyncIterable<Match | undefined>,
  pause: Pause,
): Promise<Page> {
  const { search } = permit
  const handles: HitPage['handles'] = []
  // A client that does not read the gaps itself learns of them here.
  const skipped = permit.targets
    .map(({ member }) => member)
    .filter((member) => mayMissHits(sources.reader.get(gaps, member), permit.kind))
  const seal = ({ member, ...hits }: CursorPosition): Uint8Array[] =>
    sealHandle(sources.reader.get(handleKeys, member)!, search, hits)
  let last: CursorPosition | undefined
  let room = limit
  const full = (): Page => ({ handles, skipped, next: last! })

  for (const [target, { member }] of permit.targets.entries()) {
    if (member < (after?.member ?? 0)) continue
    const before = { count: handles.length, last, room }
    for await (const whole of matchesOf(target)) {
      if (whole === undefined) {
        // Nodes that fail at different parts must still give the same page.
        handles.length = before.count
        last = before.last
        room = before.room
        if (!skipped.includes(member)) skipped.push(member)
        break
      }
      const match = following(whole, after?.member === member ? after : undefined)
      if (match === undefined) continue
      const judge = (part: Match): ReturnType<typeof permitted> =>
        permitted(sources, permit, member, part)
      const found = await firstPermitted(judge, match, room, pause)
      if (found === undefined) continue
      if (room === 0) return full()
      const { subject } = match
      if (found === 'patient') {
        last = { member, subject, keys: [] }
        const flagged = permit.kind === 'enrolment' && match.flagged
        handles.push({ member, handle: seal(last), flagged })
        room--
        continue
      }
      const taken = found.entries.toSorted((a, b) => compareBytes(a.key, b.key)).slice(0, room)
      const onPage = new Set(taken)
      const entries = found.entries.filter((entry) => onPage.has(entry))
      for (const keys of decisionsOf(sources, { ...found, entries }))
        handles.push({ member, handle: seal({ member, subject, keys }), flagged: false })
      last = { member, subject, keys: [taken.at(-1)!.key] }
      room -= taken.length
      if (taken.length < found.entries.length) return full()
    }
  }
  return { handles, skipped, next: null }
}
