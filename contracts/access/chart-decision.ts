/** Decides a request for packed entries, and checks such a permit again before keys are released. */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import type { DecisionEvent } from '../../primitives/calls/access.ts'
import { flagsOf, newestOf } from '../../primitives/calls/chart-log.ts'
import type { Chart, ChartEntry } from '../../primitives/calls/chart-log.ts'
import { PAGE_LIMITS, RECIPIENTS_MAX } from '../../primitives/calls/chart-requests.ts'
import type {
  ChartSelection,
  EntryPart,
  OpenedEvent,
  OpenedPack,
} from '../../primitives/calls/chart-requests.ts'
import { dealingHash } from '../../primitives/calls/charts.ts'
import { decodeFlags } from '../../primitives/calls/pack-labels.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { readSlots } from '../charts/excerpt.ts'
import { detailsRecipients } from '../charts/read.ts'
import { dealings } from '../charts/tables.ts'
import { unrestrictedRepresentatives } from '../guardians/oversight.ts'
import { accounts } from '../identity/accounts.ts'
import type { StateView } from '../runtime/ports.ts'
import { readerOf } from '../runtime/table.ts'
import { authorityFor } from './authority.ts'
import type { Authority, ChartUse, UseSources } from './authority.ts'
import type { GoneCode } from './recheck.ts'
import { sourcesAt } from './sources.ts'
import { NOT_FOUND } from './verdict.ts'
import type { Ground, Verdict } from './verdict.ts'

/** What a permit for packed entries says. */
export interface Grant extends Pick<OpenedEvent, 'bases' | 'recipients' | 'packs' | 'more'> {
  readonly untilMs: bigint
}

/** A permit names section 0 alone for descriptors, and section 1 for bodies. */
export const partOf = ({ sections }: Pick<DecisionEvent, 'sections'>): EntryPart =>
  sections.includes(1) ? 'body' : 'descriptor'

/** The entries that are selected and permitted, in the order of the chart. `counts` gets every verdict. */
export function permittedEntries(
  chart: Chart,
  authority: Authority,
  { capacity }: Pick<ChartUse, 'capacity'>,
  { classes, keys, changedAfter, after }: ChartSelection,
  counts?: Map<Verdict, number>,
): ChartEntry[] {
  const named = new Set(keys.map(bytesToText))
  // Only the pack is looked up, not the slot, so a cursor cannot test whether a slot is in use.
  const start =
    after && chart.entries.find(({ pack }) => equalBytes(pack.pack, after.pack))?.position
  if (start === undefined) return []
  const isAfterCursor = ({ position, slot }: ChartEntry): boolean =>
    start === null || position > start || (position === start && slot > after!.slot)
  const isOpen = (entry: ChartEntry): boolean => {
    const verdict = authority.verdictOn(entry)
    if (verdict !== NOT_FOUND) counts?.set(verdict, (counts.get(verdict) ?? 0) + 1)
    return verdict.ground !== undefined
  }
  return chart.entries.filter(
    (entry) =>
      (capacity === 'recovery' || entry === newestOf(entry)) &&
      entry.changedAt > changedAfter &&
      isAfterCursor(entry) &&
      (named.size === 0 || named.has(bytesToText(entry.key))) &&
      (classes.length === 0 || classes.includes(decodeFlags(flagsOf(entry)).class)) &&
      isOpen(entry),
  )
}

/** The end of a permit on these grounds. */
export const permitEnd = ({ timeMs, parameters }: UseSources, grounds: readonly Ground[]): bigint =>
  grounds.reduce(
    (end, { until }) => (until !== undefined && until < end ? until : end),
    timeMs + BigInt(parameters.permitMsMax),
  )

/** Representatives get the room that the patient's keys and the auditors leave. */
function recipientsOf(sources: UseSources, { subject, subjectId }: Authority): Uint8Array[] {
  const { reader } = sources
  const representatives = unrestrictedRepresentatives(sources, subjectId)
    .map((id) => reader.get(accounts, id)!)
    .filter(({ suspended }) => !suspended)
    .map(({ sealKeys }) => sealKeys.at(-1)!.key)
  return [...detailsRecipients(sources, subject), ...representatives].slice(0, RECIPIENTS_MAX)
}

/** The permit for the first page of `entries`, all of which `authority` opens. */
export function grantOf(
  sources: UseSources,
  authority: Authority,
  entries: readonly ChartEntry[],
): Grant {
  const { reader } = sources
  const opened: ChartEntry[] = []
  const used = new Set<Ground>()
  let packCount = 0
  for (const entry of entries.slice(0, PAGE_LIMITS.entriesMax)) {
    const ground = authority.groundFor(entry)!
    if (entry.pack !== opened.at(-1)?.pack && ++packCount > PAGE_LIMITS.packsMax) break
    if (!used.has(ground) && used.size === PAGE_LIMITS.basesMax) break
    used.add(ground)
    opened.push(entry)
  }
  const page = [...groupBy(opened, ({ pack }) => pack)]
  const grounds = used.size === 0 ? [authority.overall.ground!] : [...used]
  const packs = page.map(([{ pack, root }, list]): OpenedPack => {
    const dealing = dealingHash(reader.get(dealings, pack)!.current)
    return { pack, root, dealing, slots: list.map(({ slot }) => slot) }
  })
  return {
    bases: grounds.map(({ id }) => id),
    recipients: recipientsOf(sources, authority),
    packs,
    more: opened.length < entries.length,
    untilMs: permitEnd(sources, grounds),
  }
}

/**
 * Whether every entry of a permit still passes at a newer state and time, on the grounds that the
 * permit named. If one does not, nothing is released and the reader asks again.
 */
export function recheckEntries(
  view: StateView,
  permit: DecisionEvent,
  opened: OpenedEvent,
  timeMs: bigint,
): 'ok' | { readonly gone: GoneCode } {
  if (permit.decision !== 'permit') return { gone: 'PERMIT_NONE' }
  if (timeMs >= permit.until) return { gone: 'PERMIT_ENDED' }
  const reader = readerOf(view)
  const { capacity, localPurpose } = opened
  const use = { ...permit, part: partOf(permit), capacity, localPurpose }
  const authority = authorityFor(sourcesAt(reader, timeMs), use, opened.bases)
  if (typeof authority === 'string')
    return { gone: authority === 'CONSENT' ? 'BASIS_GONE' : authority }
  const { entries } = readSlots(reader, permit.subject, opened.packs)
  const byPlace = new Map(entries.map((each) => [bytesToText(each.pack.pack) + each.slot, each]))
  const isOpen = ({ pack, slots }: OpenedPack): boolean => {
    const name = bytesToText(pack)
    return slots.every((slot) => {
      const entry = byPlace.get(name + slot)
      return entry !== undefined && authority.groundFor(entry) !== undefined
    })
  }
  return opened.packs.every(isOpen) ? 'ok' : { gone: 'ENTRY_CLOSED' }
}
