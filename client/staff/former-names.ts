/** Keeps the names that staff had before a rename, so that an audit entry shows the name of its time. */
import { equalBytes, toHex } from '../../primitives/bytes.ts'
import type { FormerName } from '../../primitives/staff-directory/staff-directory-parts.ts'
import type { StaffEntry } from '../../primitives/staff-directory/staff-directory.ts'

/** The former names after `before` has become `after`. A forgotten entry loses them too. */
export function formerNamesAfter(
  former: readonly FormerName[],
  before: readonly StaffEntry[],
  after: readonly StaffEntry[],
  untilMs: bigint,
): FormerName[] {
  const names = new Map(after.map(({ account, name }) => [toHex(account), name]))
  const kept = former.filter(({ account }) => names.has(toHex(account)))
  for (const { account, name } of before) {
    if ((names.get(toHex(account)) ?? name) === name) continue
    // An interrupted rename has recorded this name already, but the name held until now.
    const last = kept.findLastIndex((each) => equalBytes(each.account, account))
    if (kept[last]?.name === name) kept.splice(last, 1)
    kept.push({ account, name, untilMs })
  }
  return kept
}

/**
 * `former` is oldest first. An entry of a pruned block has no time, and any of the person's names
 * may have held then, so it gets them all.
 */
export function nameAt(
  entry: StaffEntry,
  former: readonly FormerName[],
  timeMs: number | undefined,
): string {
  const own = former.filter(({ account }) => equalBytes(account, entry.account))
  if (timeMs === undefined) return [...new Set([...own, entry].map(({ name }) => name))].join(' / ')
  return own.find(({ untilMs }) => timeMs < untilMs)?.name ?? entry.name
}
