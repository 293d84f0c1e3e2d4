/**
 * Derives the status of an allergy, a diagnosis or a procedure from what each sender has said.
 *
 * A claim is one value that one sender gave for a fact, such as the status. A value is upheld while
 * the sender that decides on it has not taken it back. An action is an explicit change, such as an
 * IAM with an action code. An entry's owners are the senders of actions, and the first to list it.
 */
import { textAt, textsAt, valuesAt } from '../../clinical/json.ts'
import { wordsOf } from '../../clinical/names.ts'
import {
  currentClaims,
  latestClaim,
  authorityOverRecord,
  AUTHORITY,
  upheldValues,
} from './claims.ts'
import { isPlanStatus, statusConcept, typeOf } from './elements.ts'
import { digestOf, type Claim, type Stated } from './state.ts'
import type { Resource } from './view.ts'

const WORST_FIRST = ['severe', 'moderate', 'mild']
const SUREST_FIRST = ['confirmed', 'provisional']
const UNTRUE = /^(?:entered-in-error|refuted)$/
/** Words that name no reaction, or no words at all. */
const NO_REACTION =
  /^(?:u|unk|unknown(?: reaction)?|not (?:known|specified)|unspecified|other|n ?a|)$/

/** The code of an entry's `verificationStatus`. */
export const verificationCode = (entry: unknown): string =>
  textAt(entry, 'verificationStatus.coding.code')
/** Turns an empty list into undefined, which says nothing. An empty list would take values back. */
const ifAny = (values: string[]): string[] | undefined => (values.length > 0 ? values : undefined)

/** The key of every manifestation that names no reaction. */
const UNNAMED = ''

/** Digests the words of a reaction, for comparison. */
function reactionKey(manifestation: unknown): string {
  const words = wordsOf(textAt(manifestation, 'text', 'coding.display', 'coding.code')).join(' ')
  return NO_REACTION.test(words) ? UNNAMED : digestOf(words)
}

/**
 * Decides an entry's status, or returns undefined if no claim does. A sender that lists the entry
 * again undoes only its own deletion. To undo another sender's takes an explicit action.
 */
function decideStatus(claims: readonly Claim[]): string | undefined {
  const all = currentClaims(claims, 'status')
  const isEndedByOwner = (claim: Claim): boolean =>
    claim.value !== 'active' && authorityOverRecord(claim, claims) === AUTHORITY.owner
  const decision = latestClaim(all.filter((each) => each.role === 'action' || isEndedByOwner(each)))
  if (decision) return decision.value
  // Any other sender ends the entry only if nobody still lists it as active.
  if (all.some(({ value }) => value === 'active')) return undefined
  return latestClaim(all)?.value
}

/** Reads what one version of an allergy says about the facts that senders may dispute. */
export function allergyClaims(allergy: Resource): Stated {
  const verification = verificationCode(allergy)
  const reactions = valuesAt(allergy, 'reaction.manifestation').map(reactionKey)
  return {
    status: UNTRUE.test(verification)
      ? [verification]
      : ifAny(textsAt(allergy, 'clinicalStatus.coding.code')),
    severity: ifAny(textsAt(allergy, 'reaction.severity')),
    reaction: ifAny(reactions.filter((key) => key !== UNNAMED)),
  }
}

/**
 * Returns the status and the reactions that follow from all senders' claims. The result is spread
 * over `merged`, so an undefined member removes that element.
 */
export function deriveAllergy(merged: Resource, claims: Claim[], versions: Resource[]): Resource {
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
  // If no claim holds, the merged reactions stay as they are.
  if (keys.size === 0 && !severity) return merged['reaction']
  // A claim has only a digest, so the words come from the versions.
  const byKey = Map.groupBy(valuesAt([merged, ...versions], 'reaction.manifestation'), reactionKey)
  const upheld = [...byKey].flatMap(([key, [first]]) => (keys.has(key) ? [first] : []))
  // FHIR requires a manifestation, so a severity alone gets a placeholder.
  const placeholder = byKey.get(UNNAMED)?.find((each) => !textAt(each, 'text'))
  const manifestation = upheld.length > 0 ? upheld : [placeholder ?? { text: 'unknown' }]
  return [{ ...(valuesAt(merged, 'reaction')[0] as Resource), manifestation, severity }]
}

/** Reads what one version of a Condition or a Procedure says about its status and certainty. */
export function diagnosisClaims(entry: Resource): Stated {
  const status = verificationCode(entry) || textAt(entry, 'status')
  return {
    status: [UNTRUE.test(status) ? status : 'active'],
    certainty: SUREST_FIRST.includes(status) ? [status] : undefined,
  }
}

/**
 * Returns the status of a Condition or a Procedure that follows from all senders' claims, or `{}`
 * to leave it as it is. If the merged version is deleted or refuted and the claims do not bear that
 * out, the entry is restored.
 */
export function deriveDiagnosis(merged: Resource, claims: Claim[], versions: Resource[]): Resource {
  const status = decideStatus(claims) ?? 'active'
  const isUntrue = UNTRUE.test(status)
  if (typeOf(merged) === 'Procedure') {
    if (isUntrue) return { status }
    const plan = versions.map((each) => each['status']).find(isPlanStatus)
    const restored = plan ?? (merged['performedDateTime'] ? 'completed' : 'unknown')
    return UNTRUE.test(textAt(merged, 'status')) ? { status: restored } : {}
  }
  const certainty = SUREST_FIRST.find((each) => upheldValues(claims, 'certainty').includes(each))
  const code = isUntrue ? status : certainty
  if (code) return { verificationStatus: statusConcept('condition-ver-status', code) }
  return UNTRUE.test(verificationCode(merged)) ? { verificationStatus: undefined } : {}
}
