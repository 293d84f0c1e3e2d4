/** Sorts a chart's diagnoses and operations by the lasting state or grave event that each names. */
import { hasFlag, type RecordFacts } from '../facts.ts'
import { compare, textAt } from '../json.ts'
import { standingOf } from '../standing.ts'
import { STATES, type State } from '../terminology/lasting-states.ts'
import { statesNamed, type NamedStates } from '../terminology/state-names.ts'
import { extractTerms, type Terms } from '../terminology/topics.ts'
import { folded, instantOf } from '../values.ts'
import { displayName, nameKey } from './lines.ts'
import { isType, isVisitDiagnosis, isVoid } from './stated.ts'

/** A record, with what it says about the states. */
export interface Mention extends NamedStates {
  readonly record: RecordFacts
  readonly terms: Terms
  /** Its name, as names are compared. */
  readonly wording: string
  /** When it was coded, or done. */
  readonly date: string
  readonly ms: number
}

/** Reads each record's states, newest first. A long chart repeats few diagnoses, so each is read once. */
function readMentions(records: readonly RecordFacts[]): Mention[] {
  const known = new Map<string, NamedStates>()
  const mentions = records.flatMap((record): Mention[] => {
    const terms = extractTerms(record.concept)
    const key = JSON.stringify(terms)
    if (!known.has(key)) known.set(key, statesNamed(terms))
    const { stated, over } = known.get(key)!
    // A question mark is a doubt, and the terms have lost it.
    if (stated.length + over.length === 0 || record.title.includes('?')) return []
    const date = codedDate(record)
    const wording = nameKey(displayName(record))
    return [{ record, terms, wording, stated, over, date, ms: instantOf(date) }]
  })
  return mentions.sort((a, b) => compare(b.ms, a.ms))
}

/** The day of a diagnosis's visit. Its own date may be an onset long before. */
export function codedDate(record: RecordFacts): string {
  if (!isVisitDiagnosis(record)) return record.date
  return textAt(record.visit, 'period.start') || textAt(record.json, 'recordedDate') || record.date
}

export const isOperation = ({ record }: Mention): boolean => isType(record, 'Procedure')
export const isCoded = (each: Mention): boolean =>
  isVisitDiagnosis(each.record) || isOperation(each)
export const isUnconfirmed = ({ record }: Mention): boolean =>
  hasFlag(record, 'provisional', 'unconfirmed')
/** The digits in a name, which tell its stage or type. */
export const numbersOf = ({ record }: Mention): string =>
  folded(record.title)
    .match(/\b\d\b/g)
    ?.join() ?? ''

/** Counts visits by their days, because a stay and the emergency visit before it are often two records. */
export const countVisits = (all: readonly Mention[]): number =>
  new Set(
    all.map(({ date, record }) => date.slice(0, 10) || textAt(record.json, 'encounter.reference')),
  ).size

/** The records of one state, by what they say of it. */
export interface Evidence {
  readonly state: State
  /** They say that the patient has it. */
  readonly holding: readonly Mention[]
  /** They are resolved or refuted. */
  readonly past: readonly Mention[]
  /** They call it history. */
  readonly history: readonly Mention[]
}

/** Collects the evidence of each state that some record names, the gravest first. */
export function collectEvidence(records: readonly RecordFacts[], nowMs: number): Evidence[] {
  const pairs = readMentions(records).flatMap((mention) =>
    [...mention.stated, ...mention.over].map((state) => ({ state, mention })),
  )
  const byState = Map.groupBy(pairs, ({ state }) => state)
  return STATES.flatMap((state) => {
    const all = (byState.get(state) ?? []).map(({ mention }) => mention)
    const roleOf = (each: Mention): string => {
      if (isOperation(each)) return state.isOperation && !isVoid(each.record) ? 'holding' : ''
      if (standingOf(each.record, nowMs) === 'past') return 'past'
      if (hasFlag(each.record, 'differential')) return ''
      return each.over.includes(state) ? 'history' : 'holding'
    }
    const illnesses = Map.groupBy(all, (each) => (state.isOtherTumour ? tumourKey(each) : ''))
    return [...illnesses.values()].map((own) => {
      const { holding = [], past = [], history = [] } = Object.fromEntries(Map.groupBy(own, roleOf))
      return { state, holding, past, history }
    })
  })
}

/** The system and the first three characters of a record's ICD code. */
export function categoryOf({ terms }: Mention): { system: string; code: string } | undefined {
  const found = terms.find(({ field }) => /^(?:icd|pcs)/.test(field))
  return found && { system: found.field, code: found.term.slice(0, 3) }
}

/** The category of a tumour's ICD code, or else its name. */
const tumourKey = (mention: Mention): string =>
  categoryOf(mention)?.code ??
  folded(mention.record.title).replace(
    /^(?:personal )?(?:history of|hx of|h o) | in remission$/,
    '',
  )
