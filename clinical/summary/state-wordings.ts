/** Chooses which of a state's diagnoses its line names. Diagnoses come newest first. */
import { compare } from '../json.ts'
import type { State } from '../terminology/lasting-states.ts'
import { EPISODE } from '../terminology/state-names.ts'
import { isAbout, type Topic } from '../terminology/topics.ts'
import { codeWords, DAY_MS } from '../values.ts'
import { categoryOf, isOperation, isUnconfirmed, numbersOf } from './state-evidence.ts'
import type { Mention } from './state-evidence.ts'

/** A wording counts as recent if it is at most this much older than the state's last one. */
const RECENT_WORDING_MS = 730 * DAY_MS
/** Emergency departments code this by default, also for a patient who has complications. */
const UNCOMPLICATED: Topic = { names: '^(?!.* with ).* (without|w o), uncompl[a-z]*' }
const COMPLICATED: Topic = { names: `with, w, ${EPISODE.names}` }
const VAGUE: Topic = { names: 'unspecified, unsp, nos, other' }

const isImplied = ({ implied }: State, { terms }: Mention): boolean =>
  implied !== undefined && isAbout(implied, terms)
const isUncomplicated = ({ terms }: Mention): boolean => isAbout(UNCOMPLICATED, terms)
const isVague = ({ forms = [] }: State, each: Mention): boolean =>
  isAbout(VAGUE, each.terms) &&
  numbersOf(each) === '' &&
  !forms.some((form) => isAbout(form, each.terms))

/** Chooses the recent wording that says most about the state itself. */
export function chooseLead(state: State, coded: readonly Mention[]): Mention {
  const confirmed = coded.filter((each) => !isUnconfirmed(each))
  const usable = confirmed.length > 0 ? confirmed : coded
  const sinceMs = usable[0]!.ms - (state.isEvent ? 0 : RECENT_WORDING_MS)
  const recent = usable.filter(({ ms }) => ms >= sinceMs)
  const hasComplication = recent.some(
    (each) => !isUncomplicated(each) && isAbout(COMPLICATED, each.terms),
  )
  const lastSystems = recent
    .filter(({ ms }) => ms === usable[0]!.ms)
    .map((each) => categoryOf(each)?.system)
  // One digit for each fault, the worst first, so that the best wording sorts first.
  const faultsOf = (each: Mention): string =>
    [
      each.record.title === codeWords(each.record.concept),
      isOperation(each),
      isImplied(state, each),
      hasComplication && isUncomplicated(each),
      // A hospital that has moved to ICD-10 has newer words for the same state.
      categoryOf(each)?.system === 'icd9' && !lastSystems.includes('icd9'),
      !state.isEvent && isAbout(EPISODE, each.terms),
      isVague(state, each),
    ]
      .map(Number)
      .join('')
  const candidates = recent.map((each) => ({ each, faults: faultsOf(each) }))
  // Of two stages at one visit, the later one has the higher number.
  candidates.sort(
    (a, b) =>
      compare(a.faults, b.faults) ||
      compare(b.each.ms, a.each.ms) ||
      compare(b.each.record.title, a.each.record.title),
  )
  return candidates[0]!.each
}

/** Whether a diagnosis is in another ICD category than those of its system that are named. */
function isOtherCategory(each: Mention, named: readonly Mention[]): boolean {
  const own = categoryOf(each)
  const rivals = named
    .flatMap((one) => categoryOf(one) ?? [])
    .filter(({ system }) => system === own?.system)
  return rivals.length > 0 && rivals.every(({ code }) => code !== own!.code)
}

/** Chooses the diagnoses that add a form, or a recent ICD category, to those that are `shown`. */
export function chooseOthers(
  state: State,
  shown: readonly Mention[],
  coded: readonly Mention[],
): Mention[] {
  const named = [...shown]
  const candidates = coded
    .filter(
      (each) =>
        !isImplied(state, each) && !isUnconfirmed(each) && (state.isEvent || !isOperation(each)),
    )
    .sort((a, b) => compare(b.ms, a.ms) || compare(a.wording, b.wording))
  for (const each of candidates) {
    const isOtherForm = state.forms?.some(
      (form) => isAbout(form, each.terms) && !named.some(({ terms }) => isAbout(form, terms)),
    )
    const isRecent = each.ms >= coded[0]!.ms - RECENT_WORDING_MS
    if (isOtherForm || (isRecent && isOtherCategory(each, named))) named.push(each)
  }
  return named.slice(shown.length)
}
