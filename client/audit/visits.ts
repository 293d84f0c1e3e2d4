/** Groups the decisions of an audit trail into visits. One reading of a chart can take many. */
import { bytesToText, toHex } from '../../primitives/bytes.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import type { DescribedEntry } from '../actions/audit/describe-audit.ts'
import { listAudit } from '../actions/list-audit.ts'
import type { AuditEntry } from '../actions/list-audit.ts'
import type { Client } from '../create-client.ts'
import { capacityOf } from './capacity.ts'
import type { AuditRecord } from './opened-records.ts'
import { sortByTrueTime } from './outage-mark.ts'
import { isListing } from './sentence.ts'

/** A longer pause between two decisions ends a visit. */
const PAUSE_MS_MAX = 15 * 60_000
/** A program that polls has one endless visit, so a listing stops following it here. */
const DECISIONS_MAX = 5_000
const PAGE = { first: 20, further: 200 } as const

/**
 * The newest decision that opened content, or else the newest. `count` and `records` cover all
 * decisions of that kind, with each version of a record once.
 */
export type Visit<T extends DescribedEntry = DescribedEntry> = Omit<T, 'sentence'> & {
  /** Every decision of the visit, newest first. */
  readonly decisions: readonly T[]
  /** Further records, of which a visit that read content opened only the descriptors. */
  readonly listed: { readonly count: number; readonly records: readonly AuditRecord[] }
}

/** A search, an export and a write each have their own sentence, so they do not join a reading. */
function kindOf(entry: AuditEntry & Partial<Pick<DescribedEntry, 'requester'>>): string {
  const { decision, opened, details, detailsState, search, outage } = entry
  return JSON.stringify([
    toHex(decision.requester),
    // A visit shows one name, which must not cover an earlier entry's name or its mark.
    entry.requester?.name,
    entry.requester?.nameChange,
    toHex(decision.subject),
    decision.purpose,
    opened?.localPurpose && toHex(opened.localPurpose),
    capacityOf(entry),
    decision.decision,
    decision.action === 'query' ? 'read' : decision.action,
    search !== undefined,
    outage?.isFlagged,
    detailsState,
    details,
  ])
}

/** An entry without a time stands alone. */
function partition<T extends AuditEntry>(entries: readonly T[]): T[][] {
  const groups: T[][] = []
  const open = new Map<string, T[]>()
  for (const entry of entries) {
    const kind = kindOf(entry)
    const group = open.get(kind)
    const pauseMs = Math.abs((group?.at(-1)!.timeMs ?? Number.NaN) - (entry.timeMs ?? Number.NaN))
    if (pauseMs <= PAUSE_MS_MAX) group!.push(entry)
    else {
      groups.push([entry])
      if (entry.timeMs !== undefined) open.set(kind, groups.at(-1)!)
    }
  }
  return groups
}

/** Counts what these decisions opened and `seen` lacks, and adds it to `seen`. */
function tally(decisions: readonly DescribedEntry[], seen: Set<string>): Visit['listed'] {
  const isNew = (name: string): boolean => seen.size < seen.add(name).size
  const nameOf = ({ record, version }: Pick<AuditRecord, 'record' | 'version'>): string =>
    `${bytesToText(record)} ${version}`
  const records = new Map<string, AuditRecord>()
  let count = 0
  for (const each of decisions) {
    for (const record of each.records) {
      const name = nameOf(record)
      const known = records.get(name)
      // A later read, of another section or after a relabelling, must not hide a higher level.
      if (
        known
          ? !isWithinConfidentiality(record.confidentiality, known.confidentiality)
          : isNew(name)
      )
        records.set(name, record)
    }
    if (each.records.length > 0) count += each.count! - each.records.length
    else if (each.opened === undefined)
      count += Number(each.count === 1 && isNew(nameOf(each.decision)))
    else {
      // Without the chart's log, only the slots tell records apart.
      for (const { pack, slots } of each.opened.packs)
        count += slots.filter((slot) => isNew(`${bytesToText(pack)}/${slot}`)).length
    }
  }
  return { count: count + records.size, records: [...records.values()] }
}

/**
 * Joins decisions with the same requester, subject, purpose, capacity, outcome and details that
 * are at most 15 minutes apart. Entries and visits are newest first, and each entry is in one visit.
 * Reads of an outage have visits of their own, which stand at their true times.
 */
export function groupVisits<T extends DescribedEntry>(entries: readonly T[]): Visit<T>[] {
  return partition(sortByTrueTime(entries)).map((decisions) => {
    const reads = decisions.filter(({ decision, count }) => !isListing(decision) && count !== 0)
    const listings = decisions.filter(({ decision }) => isListing(decision))
    const main = reads.length > 0 ? reads : decisions
    const seen = new Set<string>()
    const { count, records } = tally(main, seen)
    const { sentence: _, ...shown } = main.find((each) => each.count !== 0) ?? main[0]!
    return {
      ...shown,
      count: main.some((each) => each.count === null) ? null : count,
      records,
      decisions,
      listed: tally(reads.length > 0 ? listings : [], seen),
    } as Visit<T>
  })
}

/** As `listAudit`, but it goes on past `limit` while older decisions belong to the visits found. */
export async function listWholeVisits(
  client: Client,
  options: Parameters<typeof listAudit>[1] = {},
): ReturnType<typeof listAudit> {
  let listing = await listAudit(client, options)
  const first = new Set(listing.entries)
  while (listing.next !== undefined && listing.entries.length < DECISIONS_MAX) {
    const limit = listing.entries.length === first.size ? PAGE.first : PAGE.further
    const older = await listAudit(client, { ...options, limit, atHeight: listing.next })
    const entries = [...listing.entries, ...older.entries]
    const start = partition(entries)
      .filter((group) => first.has(group[0]!))
      .reduce((lowest, group) => Math.min(lowest, group.at(-1)!.height), Infinity)
    if (start > listing.next) break
    const kept = entries.filter(({ height }) => height >= start)
    const warnings = [...listing.warnings, ...older.warnings]
    listing = {
      ...older,
      entries: kept,
      warnings: [...new Map(warnings.map((each) => [JSON.stringify(each), each])).values()],
      ...(kept.length < entries.length && { next: start - 1 }),
    }
  }
  return listing
}
