/** Settles an allergy, a diagnosis or a procedure from what each sender has said about it. */
import { textAt, textsAt, valuesAt } from '../../clinical/json.ts'
import { wordsOf } from '../../clinical/names.ts'
import { groupBy } from '../../primitives/collections/group-by.ts'
import { currentClaims, latestClaim, ownerStanding, STANDING, upheldValues } from './claims.ts'
import { statusConcept, typeOf } from './elements.ts'
import { digestOf, type Claim, type Stated } from './state.ts'
import type { Resource } from './view.ts'

const WORST_FIRST = ['severe', 'moderate', 'mild']
const SUREST_FIRST = ['confirmed', 'provisional']
const UNTRUE = /^(?:entered-in-error|refuted)$/
const NO_REACTION =
  /^(?:u|unk|unknown(?: reaction)?|not (?:known|specified)|unspecified|other|n ?a|)$/

/** The code of an entry's `verificationStatus`. */
export const verificationCode = (entry: unknown): string =>
  textAt(entry, 'verificationStatus.coding.code')
const ifAny = (values: string[]): string[] | undefined => (values.length > 0 ? values : undefined)

/** Digests the words of a reaction, for comparison. It is empty if they name no reaction. */
function reactionKey(manifestation: unknown): string {
  const words = wordsOf(textAt(manifestation, 'text', 'coding.display', 'coding.code')).join(' ')
  return NO_REACTION.test(words) ? '' : digestOf(words)
}

/**
 * Decides an entry's status, or returns '' if no claim decides it. A sender that lists the entry
 * again undoes only its own deletion. To undo another sender's takes an explicit action.
 */
function decideStatus(claims: readonly Claim[]): string {
  const all = currentClaims(claims, 'status')
  const decisive = all.filter(
    (each) =>
      each.role === 'action' ||
      (each.value !== 'active' && ownerStanding(each, claims) === STANDING.owner),
  )
  const decision = latestClaim(decisive)
  if (decision) return decision.value
  if (all.some(({ value }) => value === 'active')) return ''
  return latestClaim(all)?.value ?? ''
}

/** Reads what one version of an allergy says about the facts that senders may dispute. */
export function allergyClaims(allergy: Resource): Stated {
  const verdict = verificationCode(allergy)
  return {
    status: UNTRUE.test(verdict)
      ? [verdict]
      : ifAny(textsAt(allergy, 'clinicalStatus.coding.code')),
    severity: ifAny(textsAt(allergy, 'reaction.severity')),
    reaction: ifAny(valuesAt(allergy, 'reaction.manifestation').map(reactionKey).filter(Boolean)),
  }
}

/** Returns the status and the reactions that follow from all senders' claims. */
export function settleAllergy(merged: Resource, claims: Claim[], versions: Resource[]): Resource {
  const status = decideStatus(claims) || 'active'
  const reaction = combineReactions(merged, claims, versions)
  if (UNTRUE.test(status)) {
    const verificationStatus = statusConcept('allergyintolerance-verification', status)
    return { clinicalStatus: undefined, verificationStatus, reaction }
  }
  const clinicalStatus = statusConcept('allergyintolerance-clinical', status)
  if (UNTRUE.test(verificationCode(merged)))
    return { clinicalStatus, verificationStatus: undefined, reaction }
  return { clinicalStatus, reaction }
}

/** Every reaction that is upheld, with the worst severity. */
function combineReactions(merged: Resource, claims: Claim[], versions: Resource[]): unknown {
  const keys = new Set(upheldValues(claims, 'reaction'))
  const severity = WORST_FIRST.find((each) => upheldValues(claims, 'severity').includes(each))
  if (keys.size === 0 && !severity) return merged['reaction']
  const named = groupBy(valuesAt([merged, ...versions], 'reaction.manifestation'), reactionKey)
  const signs = [...named].flatMap(([key, [first]]) => (keys.has(key) ? [first] : []))
  const blank = named.get('')?.find((each) => !textAt(each, 'text')) ?? { text: 'unknown' }
  const manifestation = signs.length > 0 ? signs : [blank]
  return [{ ...(valuesAt(merged, 'reaction')[0] as Resource), manifestation, severity }]
}

export function diagnosisClaims(entry: Resource): Stated {
  const verdict = verificationCode(entry) || textAt(entry, 'status')
  return {
    status: [UNTRUE.test(verdict) ? verdict : 'active'],
    certainty: SUREST_FIRST.includes(verdict) ? [verdict] : undefined,
  }
}

/** Returns the status of a Condition or a Procedure that follows from all senders' claims. */
export function settleDiagnosis(merged: Resource, claims: Claim[]): Resource {
  const status = decideStatus(claims)
  const isUntrue = UNTRUE.test(status)
  if (typeOf(merged) === 'Procedure') {
    if (isUntrue) return { status }
    const valid = merged['performedDateTime'] ? 'completed' : 'unknown'
    return UNTRUE.test(textAt(merged, 'status')) ? { status: valid } : {}
  }
  const certainty = SUREST_FIRST.find((each) => upheldValues(claims, 'certainty').includes(each))
  const verdict = isUntrue ? status : certainty
  if (verdict) return { verificationStatus: statusConcept('condition-ver-status', verdict) }
  return UNTRUE.test(verificationCode(merged)) ? { verificationStatus: undefined } : {}
}
