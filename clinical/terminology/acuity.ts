/** Model-labelled codes and names that tell which of a visit's diagnoses says most about it. */
import { CIRCUMSTANCE } from './conditions.ts'
import { STATES } from './lasting-states.ts'
import { EPISODE, NO_ILLNESS, statesNamed } from './state-names.ts'
import { isAbout, type Terms, type Topic } from './topics.ts'

/** How a sender marks a visit's main diagnosis, other than by its rank. */
export const PRINCIPAL: Topic = { snomed: '8319008', names: 'principal, (primary|main) diagnosis' }

/** Infections, injuries and other acute illnesses. */
const ACUTE: Topic = {
  icd10: 'A, J1, J69, K35, K56, K8[015], L0[23], N39, S, T[0-57-8]',
  icd9: '0[0-3], 48[0-8], 507, 54[01], 560, 57[45], 5770, 68[12], 5990, 8, 9[0-8], 99[6-8]',
  names: `${EPISODE.names}, fracture, injury, pneumonia, abscess, cellulitis, obstruction, poisoning`,
  unless: 'classified elsewhere, pressure ulcer, posthemorrhagic',
}
const SYMPTOM: Topic = { icd10: 'R[0-6]', icd9: '78' }

/** Where or how an injury happened. It says nothing beside the injury itself. */
export const EXTERNAL_CAUSE: Topic = { icd10: '[V-Y]', icd9: 'E' }

/**
 * Ranks a diagnosis, the lowest first: grave events, episodes of lasting states, other acute
 * illnesses, symptoms, lasting states, other illnesses, and circumstances.
 */
export function acuityRank(terms: Terms): number {
  const { stated } = statesNamed(terms)
  const event = stated.find(({ isEvent }) => isEvent)
  const isIllness = !isAbout(NO_ILLNESS, terms)
  const isAcute = isIllness && isAbout(ACUTE, terms)
  const tiers = [
    event !== undefined,
    isAcute && stated.length > 0,
    isAcute,
    isIllness && isAbout(SYMPTOM, terms),
    stated.length > 0,
    isIllness && !isAbout(CIRCUMSTANCE, terms),
    true,
  ]
  // Within a tier, the graver state comes first.
  const state = event ?? stated[0]
  return tiers.indexOf(true) * STATES.length + (state ? STATES.indexOf(state) : 0)
}
