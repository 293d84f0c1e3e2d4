/**
 * Turns a reader's authority into a permit for one page of packed entries, and checks that permit
 * again before keys are released.
 *
 * A permit lists its packs and slots, and pins the root and the dealing of each pack. The reader
 * can therefore verify the ciphertext and the shares, whichever node delivers them. A permit stays
 * within `PAGE_LIMITS`. It ends with the first of its grounds, and after `permitMsMax` at the
 * latest.
 *
 * 1. `entryFilter` or `permittedEntries` drops the entries that the reader may not open. This comes
 *    before paging, so that withheld entries take up no room on a page.
 * 2. `grantOf` makes the permit for the first page. It trusts that its entries have passed step 1.
 * 3. Each holder calls `judgePermit` before it releases shares. One closed entry fails the whole
 *    permit, and a consent that the permit does not name cannot replace one that has ended.
 *
 * Steps 1 and 2 run inside a block, so their results under a released protocol must never change.
 */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { flagsOf, newestOf } from '../../primitives/calls/charts/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/charts/chart-log.ts'
import { PAGE_LIMITS, RECIPIENTS_MAX } from '../../primitives/calls/charts/chart-requests.ts'
import type {
  ChartSelection,
  EntryPart,
  OpenedEvent,
  OpenedPack,
} from '../../primitives/calls/charts/chart-requests.ts'
import { dealingHash } from '../../primitives/calls/charts/charts.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { VOLUME_LIMITS } from '../../primitives/calls/charts/volumes.ts'
import { VOLUMES_PROTOCOL } from '../../primitives/protocol.ts'
import { originsOf, placeFinder, type Placement } from '../charts/placement.ts'
import { detailsRecipients } from '../charts/read.ts'
import { dealings } from '../charts/tables.ts'
import { ChartIndex } from '../charts/volumes/chart-index.ts'
import { IndexedEntries } from '../charts/volumes/entries.ts'
import { sizeOf } from '../charts/volumes/volumes.ts'
import { unrestrictedRepresentatives } from '../guardians/oversight.ts'
import { accounts } from '../identity/accounts.ts'
import type { StateView } from '../runtime/ports.ts'
import { readerOf, type Reader } from '../runtime/table.ts'
import { authorityFor } from './authority.ts'
import type { Authority, ChartUse, UseSources } from './authority.ts'
import type { GoneCode } from './recheck.ts'
import { sourcesAt } from './sources.ts'
import { NOT_FOUND } from './verdict.ts'
import type { Ground, Verdict } from './verdict.ts'

/** What a permit for packed entries says. */
export interface Grant extends Pick<OpenedEvent, 'bases' | 'recipients' | 'packs' | 'more'> {
  readonly untilMs: bigint
  /** In the order of `packs` and their slots. After a compaction that is not the order of the log. */
  readonly entries: readonly ChartEntry[]
}

/** A permit names section 0 alone for descriptors, and section 1 for bodies. */
export const partOf = ({ sections }: Pick<DecisionEvent, 'sections'>): EntryPart =>
  sections.includes(1) ? 'body' : 'descriptor'

/** The place in the log of the last entry of a page. */
export type Cursor = Pick<ChartEntry, 'position' | 'slot'>

/** Tests whether an entry follows the cursor, and is selected and permitted. `counts` gets every verdict. */
export function entryFilter(
  authority: Authority,
  { capacity }: Pick<ChartUse, 'capacity'>,
  { classes, keys, changedAfter }: Omit<ChartSelection, 'after'>,
  cursor: Cursor | null,
  counts?: Map<Verdict, number>,
): (entry: ChartEntry) => boolean {
  const named = new Set(keys.map(bytesToText))
  const isAfterCursor = (entry: ChartEntry): boolean =>
    cursor === null ||
    entry.position > cursor.position ||
    (entry.position === cursor.position && entry.slot > cursor.slot)
  const isOpen = (entry: ChartEntry): boolean => {
    const verdict = authority.verdictOn(entry)
    if (verdict !== NOT_FOUND) counts?.set(verdict, (counts.get(verdict) ?? 0) + 1)
    return verdict.ground !== undefined
  }
  return (entry) =>
    (capacity === 'recovery' || entry === newestOf(entry)) &&
    (changedAfter === 0n || entry.changedAt > changedAfter) &&
    isAfterCursor(entry) &&
    (named.size === 0 || named.has(bytesToText(entry.key))) &&
    (classes.length === 0 || classes.includes(decodeFlags(flagsOf(entry)).class)) &&
    isOpen(entry)
}

/** The entries that are selected and permitted, in their order. The cursor must name a logged pack. */
export function permittedEntries(
  { entries }: Pick<Chart, 'entries'>,
  authority: Authority,
  use: Pick<ChartUse, 'capacity'>,
  { after, ...selection }: ChartSelection,
  counts?: Map<Verdict, number>,
): ChartEntry[] {
  // Only the pack is looked up, not the slot, so a cursor cannot test whether a slot is in use.
  const start = after && entries.find(({ pack }) => equalBytes(pack.pack, after.pack))
  if (start === undefined) return []
  const cursor = start && { position: start.position, slot: after!.slot }
  return entries.filter(entryFilter(authority, use, selection, cursor, counts))
}

/** The end of a permit on these grounds. */
export const permitEnd = ({ timeMs, parameters }: UseSources, grounds: readonly Ground[]): bigint =>
  grounds.reduce(
    (end, { until }) => (until !== undefined && until < end ? until : end),
    timeMs + BigInt(parameters.permitMsMax),
  )

/** Representatives get the room that the patient's keys and the auditors leave. */
export function recipientsOf(
  sources: UseSources,
  { subject, subjectId }: Pick<Authority, 'subject' | 'subjectId'>,
): Uint8Array[] {
  const { reader } = sources
  const representatives = unrestrictedRepresentatives(sources, subjectId)
    .map((id) => reader.get(accounts, id)!)
    .filter(({ suspended }) => !suspended)
    .map(({ sealKeys }) => sealKeys.at(-1)!.key)
  return [...detailsRecipients(sources, subject), ...representatives].slice(0, RECIPIENTS_MAX)
}

interface Placed extends Placement {
  readonly name: string
  readonly entry: ChartEntry
  readonly ground: Ground
}

interface Page {
  /** The entries by the pack that stores them. */
  readonly groups: readonly Placed[][]
  readonly grounds: readonly Ground[]
  readonly more: boolean
}

const loggedPlace = ({ pack: { pack, root }, slot }: ChartEntry): Placement => ({
  pack,
  root,
  slot,
})

const byPack = (places: readonly Placed[]): Placed[][] => [
  ...Map.groupBy(places, ({ name }) => name).values(),
]

/**
 * Readers go on after the last slot listed. Compaction shuffles, so the last entry stands alone. A
 * page with no room for that item ends with the first entry of its last pack.
 */
function withLastApart(places: readonly Placed[]): Placed[] {
  const last = byPack(places)[PAGE_LIMITS.packsMax - 1]?.[0] ?? places.at(-1)!
  return [...places.slice(0, places.indexOf(last)), { ...last, name: '' }]
}

function firstPage(
  { reader, protocol }: UseSources,
  authority: Authority,
  entries: Iterable<ChartEntry>,
  isCut: () => boolean,
): Page {
  const isIndexed = protocol >= VOLUMES_PROTOCOL
  const placeOf = isIndexed ? placeFinder(reader) : loggedPlace
  const places: Placed[] = []
  const names = new Set<string>()
  const grounds = new Set<Ground>()
  let position = -1
  let name = ''
  let bytes = 0
  let hasMoved = false
  let more = false
  for (const entry of entries) {
    more = true
    if (places.length === PAGE_LIMITS.entriesMax || (places.length > 0 && isCut())) break
    const ground = authority.groundFor(entry)!
    const place = placeOf(entry)
    if (entry.position !== position) {
      position = entry.position
      name = bytesToText(place.pack)
      bytes += isIndexed ? sizeOf({ kind: 'pack', value: entry.pack }) : 0
      if (names.add(name).size > PAGE_LIMITS.packsMax || bytes > VOLUME_LIMITS.pageBytes) break
      hasMoved ||= !equalBytes(place.pack, entry.pack.pack)
    }
    if (!grounds.has(ground) && grounds.size === PAGE_LIMITS.basesMax) break
    grounds.add(ground)
    places.push({ pack: place.pack, root: place.root, slot: place.slot, name, entry, ground })
    more = false
  }
  more ||= places.length > 0 && isCut()
  const listed = more && hasMoved ? withLastApart(places) : places
  const groups = byPack(listed)
  for (const group of groups) group.sort((a, b) => a.slot - b.slot)
  return { groups, grounds: [...new Set(listed.map(({ ground }) => ground))], more }
}

/**
 * The permit for the first page of `entries`, all of which `authority` opens. Once `isCut` is true,
 * entries may have been left out for lack of time. The page then ends, and the next judges them.
 */
export function grantOf(
  sources: UseSources,
  authority: Authority,
  entries: Iterable<ChartEntry>,
  isCut = (): boolean => false,
): Grant {
  const page = firstPage(sources, authority, entries, isCut)
  const grounds = page.grounds.length === 0 ? [authority.overall.ground!] : page.grounds
  const packs = page.groups.map((places): OpenedPack => {
    const { pack, root } = places[0]!
    const dealing = dealingHash(sources.reader.get(dealings, pack)!.current)
    return { pack, root, dealing, slots: places.map(({ slot }) => slot) }
  })
  return {
    bases: grounds.map(({ id }) => id),
    recipients: recipientsOf(sources, authority),
    packs,
    entries: page.groups.flat().map(({ entry }) => entry),
    more: page.more,
    untilMs: permitEnd(sources, grounds),
  }
}

/** A permit that still holds. Its entries read the state when they are used, so use them at once. */
export interface OpenPermit {
  readonly authority: Authority
  /** In the order of the permit's packs and slots. */
  readonly entries: readonly ChartEntry[]
}

/** Judges every entry of a permit at a newer state and time, on the grounds that the permit named. */
export function judgePermit(
  reader: Reader,
  permit: DecisionEvent,
  opened: OpenedEvent,
  timeMs: bigint,
): OpenPermit | { readonly gone: GoneCode } {
  if (permit.decision !== 'permit') return { gone: 'PERMIT_NONE' }
  if (timeMs >= permit.until) return { gone: 'PERMIT_ENDED' }
  const { capacity, localPurpose } = opened
  const use = { ...permit, part: partOf(permit), capacity, localPurpose }
  const authority = authorityFor(sourcesAt(reader, timeMs), use, opened.bases)
  if (typeof authority === 'string')
    return { gone: authority === 'CONSENT' ? 'BASIS_GONE' : authority }
  const chart = new IndexedEntries(new ChartIndex(reader, permit.subject))
  const entries: ChartEntry[] = []
  for (const { pack, slots } of opened.packs) {
    const origins = originsOf(reader, pack)
    for (const slot of slots) {
      const place = origins?.of(slot)
      const entry = place && chart.inSlot(place.position, place.slot)
      if (entry === undefined || authority.groundFor(entry) === undefined)
        return { gone: 'ENTRY_CLOSED' }
      entries.push(entry)
    }
  }
  return { authority, entries }
}

/**
 * Whether every entry of a permit still passes (`judgePermit`). If one does not, nothing is released
 * and the reader asks again.
 */
export function recheckEntries(
  view: StateView,
  permit: DecisionEvent,
  opened: OpenedEvent,
  timeMs: bigint,
): 'ok' | { readonly gone: GoneCode } {
  const outcome = judgePermit(readerOf(view), permit, opened, timeMs)
  return 'gone' in outcome ? outcome : 'ok'
}
