/** Decides which lasting states and grave events a diagnosis states, and which it only mentions. */
import { HISTORY, MENTION } from './conditions.ts'
import { RESISTANT_ORGANISM, STATES, TUMOURS, type State } from './lasting-states.ts'
import { isAbout, type Terms, type Topic } from './topics.ts'

/** Words that name an illness, and do not say that this patient has it. */
const NOT_STATED: Topic = {
  names: `${MENTION.names}, rule[ds]? out, r o, suspected, suspicion, suspect, possible, probable,
    query, questionable, versus, vs, excluded, negative for, (hiv|test|screen) negative, ^no, ^not,
    ^denies, risk (of|for), at risk, risk$, concern for, exposure, contact with, prophyla[a-z]+,
    prevention, carrier, predisposition, susceptibility, testing, test for, work ?up, wait ?list[a-z]*,
    waiting, listed for, planned, pre ?transplant, pre [a-z]+ transplant, assessment,
    (?<!(living|deceased|cadaveric|related|unrelated) )donor, donor (of|for|status), ^(?!.*from).*donor$,
    donation, (mother|father|sister|brother|spouse|wife|husband|partner|caregiver)s?, in family,
    gesta[ct]ional, pre ?diabet[a-z]+, sospecha, descartar, verdacht, ausschluss`,
}
const OVER: Topic = {
  names: `${HISTORY.names}, ^old, ^prior, ^previous, ^former, ^past, ^remote, healed, resolved, survivor,
    antecedentes? de`,
  unless: 'not in remission',
}
/** Diagnoses that are only a screening, or the history of the patient or her family. */
export const NO_ILLNESS: Topic = {
  icd10: 'Z1[1-3], Z8[0-7]',
  icd9: 'V1[0-36-9], V7[3-9], V8[0-2]',
  names: '^(family |personal )?(history|hx) of, ^fhx?, ^(encounter for )?screening',
}
/** A visit's code for an allergic reaction, which names nothing to avoid. */
export const NO_ALLERGEN: Topic = {
  names: '^allergy (unspecified|nos)( [a-z]+ encounter| not elsewhere classified)?$',
}
/** Words for one episode of a lasting state. The state outlasts it. */
export const EPISODE: Topic = {
  names: `acute(?! [a-z]+ leuka?emia), exacerbation, decompensated, crisis, attack, ketoacidosis,
    hyperosmolar[a-z]*, coma, hyp(o|er)glyca?emia, ulcer, gangrene, with status, rapid, rvr, unstable`,
}
/** The part of a name that denies something, as in "hypertensive heart disease without heart failure". */
const DENIED_PART = / (?:without|w o|sin|ohne|no|not on) .*/
/** The part of a name that adds another illness, as in "epilepsy with history of stroke". */
const EARLIER_PART =
  / (?:with|and|due to|after|following) (?:an? )?(?:history|hx|h o|old|prior|previous) .*| (?:s p|status post|following) .*/

/** The part of a name that gives an old cause, as in "dysphagia as a late effect of stroke". */
const OLD_CAUSE = /\b(?:late effects?|sequelae?|residual [a-z ]+?) (?:of|from|after) .*/

/** To carry a resistant organism is to have it, unlike to carry a gene. */
const CARRIER = /\bcarrier(?: or suspected carrier)?\b/

/** The states that a diagnosis says the patient has, and those that it says are over. */
export interface NamedStates {
  readonly stated: readonly State[]
  readonly over: readonly State[]
}

const without = (terms: Terms, part: RegExp): Terms =>
  terms.map(({ field, term }) => ({ field, term: term.replace(part, '') }))

/** Finds the states that a diagnosis names, the gravest first. */
export function statesNamed(terms: Terms): NamedStates {
  const names = terms.filter(({ field }) => field === 'names')
  const claims = isAbout(RESISTANT_ORGANISM, terms) ? without(names, CARRIER) : names
  if (isAbout(NOT_STATED, claims)) return { stated: [], over: [] }
  // An ICD code is more exact than any words, which can only deny it or put it in the past.
  const hasExactCode = terms.some(({ field }) => /^(?:icd|pcs)/.test(field))
  const whole = hasExactCode
    ? terms.filter(({ field }) => field !== 'names')
    : without(terms, DENIED_PART)
  const present = without(without(whole, EARLIER_PART), OLD_CAUSE)
  const found = STATES.filter((state) => isAbout(state, state.isOperation ? whole : present))
  const isKnownTumour = found.some((state) => TUMOURS.includes(state))
  const named = found.filter((state) => !(state.isOtherTumour && isKnownTumour))

  const saysOver = isAbout(OVER, without(names, EARLIER_PART))
  const over = STATES.filter((state) => {
    if (state.history && isAbout(state.history, whole)) return true
    // "History of diabetes" often means that the patient has it, so only a tumour ends that way.
    return saysOver && named.includes(state) && (isKnownTumour || state.isOtherTumour)
  })
  const stated = named.filter((state) => state.isOperation || !(saysOver || over.includes(state)))
  return { stated, over }
}
