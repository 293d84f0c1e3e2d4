/** Words the line of a lasting state or a recent grave event, and says where it comes from. */
import { compare, joined } from '../json.ts'
import type { State } from '../terminology/lasting-states.ts'
import { EPISODE } from '../terminology/state-names.ts'
import { isAbout, type Topic } from '../terminology/topics.ts'
import { codeWords, dateWords, DAY_MS } from '../values.ts'
import { text } from '../words/words.ts'
import { displayName, firstOfEach, recordWords, toSource } from './lines.ts'
import { buildItemLine, statedMs } from './reconcile.ts'
import {
  countVisits,
  isOperation,
  isUnconfirmed,
  numbersOf,
  type Mention,
} from './state-evidence.ts'
import { whenStated } from './stated.ts'
import type { Fact, Source } from './types.ts'

/** A wording counts as recent if it is at most this much older than the state's last one. */
const RECENT_WORDING_MS = 730 * DAY_MS
/** Emergency departments code this by default, also for a patient who has complications. */
const UNCOMPLICATED: Topic = { names: 'without (mention of )?complications?, uncompl[a-z]*' }
const VAGUE: Topic = { names: 'unspecified, unsp, nos, other' }

/** Chooses the recent wording that says most about the state itself. */
export function chooseLead(state: State, coded: readonly Mention[]): Mention {
  const confirmed = coded.filter((each) => !isUnconfirmed(each))
  const usable = confirmed.length > 0 ? confirmed : coded
  const sinceMs = usable[0]!.ms - (state.isEvent ? 0 : RECENT_WORDING_MS)
  // One digit for each fault, the worst first, so that the best wording sorts first.
  const faultsOf = (each: Mention): string =>
    [
      each.record.title === codeWords(each.record.concept),
      isOperation(each),
      state.implied !== undefined && isAbout(state.implied, each.terms),
      !state.isEvent && isAbout(EPISODE, each.terms),
      isAbout(UNCOMPLICATED, each.terms),
      isAbout(VAGUE, each.terms) && numbersOf(each) === '',
    ]
      .map(Number)
      .join('')
  const candidates = usable
    .filter(({ ms }) => ms >= sinceMs)
    .map((each) => ({ each, faults: faultsOf(each) }))
  // Of two stages at one visit, the later one has the higher number.
  candidates.sort(
    (a, b) =>
      compare(a.faults, b.faults) ||
      compare(b.each.ms, a.each.ms) ||
      compare(b.each.record.title, a.each.record.title),
  )
  return candidates[0]!.each
}

/** A source of a state's line, with its own wording, since the line shows only one. */
function wordedSource({ record, date }: Mention): Source {
  const source = toSource(record)
  return { ...source, date, text: joined([displayName(record), source.text], ', ') }
}

/** Says at how many visits a state was coded, and when last. */
function describeVisits(coded: readonly Mention[]): string {
  const diagnoses = coded.filter((each) => !isOperation(each))
  const [last = coded[0]!] = diagnoses
  const count = countVisits(diagnoses)
  return count > 1 ? text.lists.codedAt(count, dateWords(last.date)) : whenStated(last.record)
}

/** Builds a state's line. `denial` is an older record that ruled it out. */
export function buildStateLine(
  state: State,
  lead: Mention,
  coded: readonly Mention[],
  denial: Mention | undefined,
): Fact {
  const otherForms = (state.forms ?? [])
    .filter((form) => !isAbout(form, lead.terms))
    .flatMap((form) => coded.find(({ terms }) => isAbout(form, terms)) ?? [])
  const current = [lead, ...otherForms].map(({ record }) => record)
  const fact = buildItemLine({ lead: lead.record, current, all: [], isDisputed: false }, '', [
    coded.every(isOperation) ? text.lists.fromOperation : text.lists.fromVisits,
    describeVisits(coded),
    denial ? text.summary.also(recordWords(denial.record)) : '',
  ])
  const records = [...coded, ...(denial ? [denial] : [])].map(wordedSource)
  return { ...fact, kind: 'conditions', date: coded[0]!.date, records }
}

/** What the visits say beyond an older entry of the problem list: a new event, stage or certainty. */
export function describeNews(state: State, lead: Mention, listed: Mention): string {
  const isOtherStage = numbersOf(lead) !== '' && numbersOf(lead) !== numbersOf(listed)
  const isConfirmation = isUnconfirmed(listed) && !isUnconfirmed(lead)
  const isNew = state.isEvent || isOtherStage || isConfirmation
  if (!isNew || lead.ms <= statedMs(listed.record)) return ''
  return text.summary.also(`${displayName(lead.record)} ${whenStated(lead.record)}`)
}

/** Adds records to a line, each once. */
export function withSources(fact: Fact, sources: readonly Source[]): Fact {
  const all = [...fact.records, ...sources]
  const records = firstOfEach(all, ({ source, record }) => JSON.stringify([source, record]))
  return { ...fact, records }
}
