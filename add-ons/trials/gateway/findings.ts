/** Checks what the sites produced against the ledger's entries, and finds late and edited ones. */
import type { EntryFinding } from '../client/types.ts'
import { equalBytes, toHex } from '../../../primitives/bytes.ts'
import type { TrialEntryRow } from '../../../primitives/calls/trials.ts'
import { DAY_MS } from '../../../primitives/time.ts'
import { bodyHash, commitmentOf, type Opening } from './site-store.ts'

/** A visit that is given as a day counts from 00:00 UTC, which is 14:00 in the easternmost zone. */
export const CLOCK_TOLERANCE_MS: number = 14 * 3_600_000

export interface CheckedEntry extends TrialEntryRow {
  /** Only if it matches the commitment. */
  readonly opening?: Opening
  readonly fault?: 'missing' | 'mismatch'
}

/** `needsValues`: the reader is owed the body, so a header alone does not count. */
export function checkEntry(
  row: TrialEntryRow,
  opening: Opening | null | undefined,
  needsValues: boolean,
): CheckedEntry {
  if (!opening || (needsValues && !opening.body)) return { ...row, fault: 'missing' }
  const matches =
    equalBytes(commitmentOf(opening), row.commitment) &&
    (!opening.body || bodyHash(opening.body) === opening.header.body)
  return matches ? { ...row, opening } : { ...row, fault: 'mismatch' }
}

export interface FormHistory {
  readonly form: string | null
  /** Oldest first. */
  readonly revisions: readonly CheckedEntry[]
}

/** Groups by the form's name, so that a site cannot hide an edit in a fresh slot. */
export function historiesOf(entries: readonly CheckedEntry[]): FormHistory[] {
  const slotOf = ({ participant, slot }: CheckedEntry): string => `${participant} ${toHex(slot)}`
  const forms = new Map<string, string>()
  for (const entry of entries)
    if (entry.opening) forms.set(slotOf(entry), entry.opening.header.form.toLowerCase())
  const groups = Map.groupBy(entries, (entry) => {
    const form = forms.get(slotOf(entry))
    return form === undefined ? slotOf(entry) : `${entry.participant}/${form}`
  })
  return [...groups.values()]
    .map((revisions) => ({ form: forms.get(slotOf(revisions[0]!)) ?? null, revisions }))
    .sort((a, b) => a.revisions[0]!.participant - b.revisions[0]!.participant)
}

function editOf(before?: Opening, after?: Opening): Pick<EntryFinding, 'fields' | 'reason'> {
  const reason = after?.body?.reason
  if (!before?.body || !after?.body) return reason === undefined ? {} : { reason }
  const [old, now] = [before.body, after.body].map(({ values }) => new Map(Object.entries(values)))
  const names = new Set([...old!.keys(), ...now!.keys()])
  const fields = [...names].filter((name) => old!.get(name) !== now!.get(name)).sort()
  if (before.header.visitMs !== after.header.visitMs) fields.push('visit time')
  return { fields, ...(reason !== undefined && { reason }) }
}

export function entryFindings(
  histories: readonly FormHistory[],
  windowDays: number,
): EntryFinding[] {
  return histories.flatMap(({ form, revisions }) => {
    const firstMs = Number(revisions[0]!.timeMs)
    const visits = new Set<number>()
    return revisions.flatMap(({ site, participant, timeMs, opening, fault }, at) => {
      const common = { site, participant, form, revision: at + 1, committedMs: Number(timeMs) }
      const found: EntryFinding[] = fault ? [{ kind: fault, ...common }] : []
      const visitMs = opening?.header.visitMs
      // Each stated visit is compared with the form's first commitment. So a correction is not
      // late in itself, but it cannot move the visit unnoticed.
      if (visitMs !== undefined && !visits.has(visitMs)) {
        visits.add(visitMs)
        const timing = { ...common, committedMs: firstMs, visitMs }
        if (firstMs - visitMs > windowDays * DAY_MS) found.push({ kind: 'late', ...timing })
        if (visitMs - firstMs > CLOCK_TOLERANCE_MS) found.push({ kind: 'early', ...timing })
      }
      if (at > 0)
        found.push({ kind: 'edited', ...common, ...editOf(revisions[at - 1]!.opening, opening) })
      return found
    })
  })
}
