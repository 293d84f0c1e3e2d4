/** Reconciles allergies, medicines and problems. No record ends what another says is current. */
import { groupBy } from '../../primitives/group-by.ts'
import { endOf } from '../course.ts'
import { hasFlag, type RecordFacts } from '../facts.ts'
import { distinct, joined, textAt } from '../json.ts'
import { conflictOf, factOf, firstOfEach, flagWords, nameKey, nameOf } from './lines.ts'
import { contradicts, deniedBy } from '../denials.ts'
import { standingOf } from '../standing.ts'
import { type Fact, type Summary } from './types.ts'
import { codeWords, conceptWords, dateWords, instantOf } from '../values.ts'
import { text } from '../words/words.ts'

/** Something current. Lists have the newest first. */
export interface Thing {
  readonly lead: RecordFacts
  readonly current: readonly RecordFacts[]
  readonly all: readonly RecordFacts[]
  readonly isDisputed: boolean
}

/** What differs between the lists. */
export interface Rules {
  /** Groups the records that belong on one line, and keeps their order. */
  group(readings: readonly RecordFacts[]): RecordFacts[][]
  /** The records that may speak against a group, its own among them. By default, only those. */
  related?(group: readonly RecordFacts[]): readonly RecordFacts[]
  /** Whether a past record of the group says that what `lead` calls current is not so. */
  disputes(other: RecordFacts, lead: RecordFacts, nowMs: number): boolean
  /** Default: `standingOf`. */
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
  // A hospital stops an order when it renews it.
  if (other.source === lead.source) return statedMs(other) > statedMs(lead)
  const ms = Math.max(statedMs(other), instantOf(endOf(other.json!, nowMs) ?? ''))
  return ms >= statedMs(lead) || ms === -Infinity
}

function addDenial(all: RecordFacts[], things: readonly Thing[], summary: Summary): void {
  const lead = all[0]!
  const denied = deniedBy(lead)!
  const date = textAt(lead.json, 'recordedDate') || lead.date
  const against = things.map((each) => each.lead).filter((each) => contradicts(denied, each))
  const isAllergy = lead.kind === 'allergies'
  const name = conceptWords(lead.concept) || (isAllergy ? words.denials[denied]! : lead.title)
  const line = words.stated(name, lead.source, dateWords(date))
  const stated = { ...lead, title: `“${name}”`, date, flags: [] }
  if (against.length > 0) summary.conflicts.push(conflictOf('denial', stated, against))
  const fact = factOf(lead, all, against.length > 0 ? `${line}; ${words.disputed}` : line)
  if (isAllergy) summary.allergies.push({ ...fact, risk: 'denial', reactions: [] })
  else summary.notes.push(fact)
}

/** Returns what is current, and adds the rest to the summary. */
export function reconcile(
  readings: readonly RecordFacts[],
  nowMs: number,
  summary: Summary,
  rules: Rules,
): Thing[] {
  const { standing = standingOf } = rules
  const things: Thing[] = []
  const denials: RecordFacts[][] = []
  for (const all of rules.group(readings)) {
    const by = Object.fromEntries(groupBy(all, (each) => standing(each, nowMs)))
    const { current = [], denial = [], note = [] } = by
    const lead =
      current.find(
        (each) => !hasFlag(each, 'starts', 'unknown', 'due-to-end', 'of-stay', 'unconfirmed-order'),
      ) ?? current[0]
    const bans = note.filter((each) => hasFlag(each, 'do-not-perform'))
    const last = all.find((each) => !hasFlag(each, 'entered-in-error')) ?? all[0]!
    denials.push(...groupBy(denial, ({ source }) => source).values())
    if (bans[0]) summary.notes.unshift(factOf(bans[0], all))
    else if (!lead && !deniedBy(last))
      summary[note.includes(last) ? 'notes' : 'past'].push(factOf(last, all))
    if (!lead) continue
    const related = groupBy(rules.related?.(all) ?? all, (each) => standing(each, nowMs))
    const banned = (related.get('note') ?? []).filter((each) => hasFlag(each, 'do-not-perform'))
    const against = (related.get('past') ?? []).filter((each) => rules.disputes(each, lead, nowMs))
    const held = current.filter((each) => hasFlag(each, 'on-hold') !== hasFlag(lead, 'on-hold'))
    const others = firstOfEach([...banned, ...against, ...held], ({ source, json }) =>
      JSON.stringify([source, json?.['statusReason'], json?.['note']]),
    )
    if (others.length > 0) summary.conflicts.push(conflictOf('status', lead, others))
    things.push({ lead, current, all, isDisputed: others.length > 0 })
  }
  for (const all of denials) addDenial(all, things, summary)
  return things
}

/** Every name under which it is current is shown, so that a wrong match hides nothing. */
export function lineOf(
  { lead, current, all, isDisputed }: Thing,
  value: string,
  more: string[],
): Fact {
  const named = [lead, ...current].filter(({ title, concept }) => title !== codeWords(concept))
  const [name = nameOf(lead), ...aliases] = firstOfEach(named.map(nameOf), nameKey)
  // One source's doubt does not weaken what another has confirmed.
  const isShared = (code: string): boolean =>
    lead.kind === 'medicines' || current.every((each) => hasFlag(each, code))
  const dangers = current.flatMap((each) => each.flags).filter(({ tone }) => tone === 'danger')
  const own = lead.flags.filter(({ code }) => code !== 'active' && isShared(code))
  const flags = firstOfEach([...dangers, ...own], (flag) => flag.words)
  const also = [aliases[0] ? words.aliases(aliases) : '', isDisputed ? words.disputed : '']
  const line = joined([joined([name, value], ': '), flagWords(flags), ...more, ...also], '; ')
  return { ...factOf(lead, all, line), name, flags, remarks: distinct([...more, ...also]) }
}
