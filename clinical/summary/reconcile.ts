/**
 * Reconciles the records that several sources have of one allergy, medicine, problem or implant. If
 * any record calls it current, it stays current, and a record that says otherwise becomes a
 * conflict.
 */
import { endOf } from '../course.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, joined, textAt } from '../json.ts'
import { buildConflict, buildFact, firstOfEach, flagWords, nameKey, displayName } from './lines.ts'
import { contradicts, deniedBy } from '../denials.ts'
import { standingOf } from '../standing.ts'
import { mergeParts, type SummaryPart } from './parts.ts'
import type { Fact } from './types.ts'
import { codeWords, conceptWords, dateWords, instantOf } from '../values.ts'
import { text } from '../words/words.ts'

/** One current allergy, medicine or the like, with its records, newest first. */
export interface CurrentItem {
  /** The current record that gives the line its name, date and flags. */
  readonly lead: RecordFacts
  readonly current: readonly RecordFacts[]
  readonly all: readonly RecordFacts[]
  readonly isDisputed: boolean
}

/** What differs between the lists. */
export interface Rules {
  /** Groups the records that belong on one line, and keeps their order. */
  group(records: readonly RecordFacts[]): RecordFacts[][]
  /** The records that may speak against a group, its own among them. By default, only those. */
  related?(group: readonly RecordFacts[]): readonly RecordFacts[]
  /** Whether a past record of the group says that what `lead` calls current is not so. */
  disputes(other: RecordFacts, lead: RecordFacts, nowMs: number): boolean
  /** Classifies a record as current, past, a denial or a note. Default: `standingOf`. */
  readonly standing?: typeof standingOf
}

const words = text.summary

/** When it was last stated. An onset may lie long before that. */
export const statedMs = ({ json, ms }: RecordFacts): number =>
  Math.max(ms, instantOf(textAt(json, 'recordedDate', 'dateAsserted')))

/** Whether a record says that what `lead` calls current is not so. An earlier episode does not. */
export function disputes(other: RecordFacts, lead: RecordFacts, nowMs: number): boolean {
  if (hasFlag(other, 'entered-in-error', 'cancelled', 'do-not-perform')) return false
  if (hasFlag(other, 'refuted') || other.kind === 'allergies') return true
  if (other.kind === 'medicines' && !hasFlag(other, 'stopped', 'not-taken')) return false
  // A hospital stops an order when it renews it, so its own stop counts only if it is the newer.
  if (other.source === lead.source) return statedMs(other) > statedMs(lead)
  // Another source's record counts unless it is known to be older, and to have ended earlier.
  const endDate = endOf(other.json!, nowMs)
  const endMs = endDate === undefined ? -Infinity : instantOf(endDate)
  const latestMs = Math.max(statedMs(other), endMs)
  const isUndated = latestMs === -Infinity
  return isUndated || latestMs >= statedMs(lead)
}

/** Builds the line of a statement such as "no known allergies", and a conflict if an item refutes it. */
function summarizeDenial(all: RecordFacts[], items: readonly CurrentItem[]): SummaryPart {
  const lead = all[0]!
  const denied = deniedBy(lead)!
  const date = textAt(lead.json, 'recordedDate') || lead.date
  const contradictions = items.map((each) => each.lead).filter((each) => contradicts(denied, each))
  const isAllergy = lead.kind === 'allergies'
  const fallbackName = isAllergy ? words.denials[denied]! : lead.title
  const name = conceptWords(lead.concept) || fallbackName
  const line = words.stated(name, lead.source, dateWords(date))
  const quotedDenial = { ...lead, title: `“${name}”`, date, flags: [] }
  const conflicts =
    contradictions.length > 0 ? [buildConflict('denial', quotedDenial, contradictions)] : []
  const fact = buildFact(lead, all, contradictions.length > 0 ? `${line}; ${words.disputed}` : line)
  if (isAllergy) return { conflicts, allergies: [{ ...fact, risk: 'denial', reactions: [] }] }
  return { conflicts, notes: [fact] }
}

const isProhibition = (record: RecordFacts): boolean => hasFlag(record, 'do-not-perform')

/** Whether a record is in force today without a doubt, which makes it the best one to lead a line. */
const isCertain = (record: RecordFacts): boolean =>
  !hasFlag(record, 'starts', 'unknown', 'due-to-end', 'of-stay', 'unconfirmed-order')

/** Finds the records that forbid, end or pause a current item, one for each source and reason. */
function findContradictions(
  { lead, current, all }: Omit<CurrentItem, 'isDisputed'>,
  nowMs: number,
  rules: Rules,
): RecordFacts[] {
  const { standing = standingOf } = rules
  const relatedRecords = rules.related ? rules.related(all) : all
  const related = Map.groupBy(relatedRecords, (each) => standing(each, nowMs))
  const prohibitions = (related.get('note') ?? []).filter(isProhibition)
  const contradictions = (related.get('past') ?? []).filter((each) =>
    rules.disputes(each, lead, nowMs),
  )
  const differOnPause = current.filter(
    (each) => hasFlag(each, 'on-hold') !== hasFlag(lead, 'on-hold'),
  )
  return firstOfEach([...prohibitions, ...contradictions, ...differOnPause], ({ source, json }) =>
    JSON.stringify([source, json?.['statusReason'], json?.['note']]),
  )
}

/** Builds the line of a group with no current record: a note or a past item, as its newest record is. */
function summarizeNotCurrent(all: RecordFacts[], notes: readonly RecordFacts[]): SummaryPart {
  const newest = all.find((each) => !hasFlag(each, 'entered-in-error')) ?? all[0]!
  // A denial gets its line from `summarizeDenial`.
  if (deniedBy(newest)) return {}
  // A dose that was left out does not hide a recent one that was given.
  const lead = hasFlag(newest, 'not-done') ? (notes[0] ?? newest) : newest
  const lines = [buildFact(lead, all)]
  return notes.includes(lead) ? { notes: lines } : { past: lines }
}

/**
 * Groups records into current items, whose lines the caller builds. `rest` has the lines of
 * everything else: prohibitions, notes, past items, denials and conflicts.
 */
export function reconcile(
  records: readonly RecordFacts[],
  nowMs: number,
  rules: Rules,
): { items: CurrentItem[]; rest: SummaryPart } {
  const { standing = standingOf } = rules
  const items: CurrentItem[] = []
  const parts: SummaryPart[] = []
  const denials: RecordFacts[][] = []
  for (const all of rules.group(records)) {
    const byStanding = Map.groupBy(all, (each) => standing(each, nowMs))
    const { current = [], denial = [], note = [] } = Object.fromEntries(byStanding)
    const lead = current.find(isCertain) ?? current[0]
    const prohibition = note.find(isProhibition)
    denials.push(...Map.groupBy(denial, ({ source }) => source).values())
    if (prohibition) parts.push({ prohibitions: [buildFact(prohibition, all)] })
    else if (!lead) parts.push(summarizeNotCurrent(all, note))
    if (!lead) continue
    const contradictions = findContradictions({ lead, current, all }, nowMs, rules)
    const isDisputed = contradictions.length > 0
    if (isDisputed) parts.push({ conflicts: [buildConflict('status', lead, contradictions)] })
    items.push({ lead, current, all, isDisputed })
  }
  for (const all of denials) parts.push(summarizeDenial(all, items))
  return { items, rest: mergeParts(parts) }
}

/**
 * Builds a current item's line, with these remarks. Every name under which it is current is
 * shown, so that a wrong match hides nothing.
 */
export function buildItemLine(
  { lead, current, all, isDisputed }: CurrentItem,
  value: string,
  remarks: string[],
): Fact {
  const namedRecords = [lead, ...current].filter(
    ({ title, concept }) => title !== codeWords(concept),
  )
  const [name = displayName(lead), ...aliases] = firstOfEach(namedRecords.map(displayName), nameKey)
  // One source's doubt does not weaken what another has confirmed. So, except for a medicine, a flag
  // is shown only if all current records have it. A danger is shown if any has it.
  const isShared = (code: string): boolean =>
    lead.kind === 'medicines' || current.every((each) => hasFlag(each, code))
  const dangers = current.flatMap((each) => each.flags).filter(({ tone }) => tone === 'danger')
  const sharedFlags = lead.flags.filter(({ code }) => code !== 'active' && isShared(code))
  const flags = firstOfEach([...dangers, ...sharedFlags], (flag) => flag.words)
  const closingRemarks = [
    aliases[0] ? words.aliases(aliases) : '',
    isDisputed ? words.disputed : '',
  ]
  const line = joined(
    [joined([name, value], ': '), flagWords(flags), ...remarks, ...closingRemarks],
    '; ',
  )
  return {
    ...buildFact(lead, all, line),
    name,
    flags,
    remarks: distinct([...remarks, ...closingRemarks]),
  }
}
