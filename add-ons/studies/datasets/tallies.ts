/** Adds up what the engine found for a site's patients. These counts are exact, and stay at the site. */
import type { Outcome } from './outcome.ts'

/** One account's outcome, without its row. */
export interface PatientOutcome {
  /** The same for all accounts of a merged patient. */
  readonly patient: string
  /** Null if the patient is in the cohort. */
  readonly removedBy: string | null
  readonly matched: readonly string[]
  readonly flags: readonly string[]
}

export interface Tallies {
  /** By step: the patients whom it is the first to remove. */
  readonly removed: ReadonlyMap<string, number>
  /** By code: the patients who have it. */
  readonly matches: ReadonlyMap<string, number>
  /** Sorted. One patient is enough for a flag about an empty cell, and any other needs `floor`. */
  readonly flags: readonly string[]
}

export const metFlag = (path: string): string => `met ${path}`
export const doubtFlag = (path: string, reason: string): string => `${reason} ${path}`
/** The site runs the study without this code, because its own lists call the code sensitive. */
export const unreadFlag = (code: string): string => `unread ${code}`
export const undecidedFlag = (step: string): string => `undecided ${step}`
export const valueFlag = (column: string, reason: string): string => `value ${reason} ${column}`
/** For a cell that looks like any other. */
export const hiddenFlag = (column: string, reason: string): string => `hidden ${reason} ${column}`
export const isUnreadFlag = (flag: string): boolean => flag.startsWith('unread ')
/** It explains an empty cell. The other flags tell what the table does not show. */
export const isValueFlag = (flag: string): boolean => flag.startsWith('value ')

export const flagsOfOutcome = ({
  met,
  doubts = [],
  warnings,
  removedBy,
  isUndecided,
}: Outcome): string[] => [
  ...met.map(metFlag),
  ...doubts.map(({ path, reason }) => doubtFlag(path, reason)),
  ...(isUndecided ? [undecidedFlag(removedBy!)] : []),
  ...warnings.map(({ column, reason, isEmpty }) =>
    (isEmpty ? valueFlag : hiddenFlag)(column, reason),
  ),
]

/** A merged patient counts once, and is removed only if all of the accounts are. */
export function tally(outcomes: readonly PatientOutcome[], floor = 1): Tallies {
  const removed = new Map<string, number>()
  const matches = new Map<string, number>()
  const flagged = new Map<string, number>()
  const add = (counts: Map<string, number>, key: string): void =>
    void counts.set(key, (counts.get(key) ?? 0) + 1)
  for (const accounts of Map.groupBy(outcomes, ({ patient }) => patient).values()) {
    if (accounts.every(({ removedBy }) => removedBy !== null)) add(removed, accounts[0]!.removedBy!)
    for (const code of new Set(accounts.flatMap(({ matched }) => matched))) add(matches, code)
    for (const flag of new Set(accounts.flatMap(({ flags }) => flags))) add(flagged, flag)
  }
  const flags = [...flagged.keys()].filter(
    (flag) => isValueFlag(flag) || flagged.get(flag)! >= floor,
  )
  return { removed, matches, flags: flags.toSorted() }
}
