/** Settles an allergy, a diagnosis or a procedure from what each sender has said about it. */
import { textAt, textsAt, valuesAt } from '../../clinical/json.ts'
import { wordsOf } from '../../clinical/names.ts'
import { groupBy } from '../../primitives/group-by.ts'
import { current, keeperStanding, latest, upheld } from './claims.ts'
import { statusConcept, typeOf } from './elements.ts'
import { digestOf, type Claim, type Stated } from './state.ts'
import type { Resource } from './view.ts'

const WORST_FIRST = ['severe', 'moderate', 'mild']
const SUREST_FIRST = ['confirmed', 'provisional']
const UNTRUE = /^(?:entered-in-error|refuted)$/
const NO_REACTION =
  /^(?:u|unk|unknown(?: reaction)?|not (?:known|specified)|unspecified|other|n ?a|)$/

export const verdictOf = (entry: unknown): string => textAt(entry, 'verificationStatus.coding.code')
const ifAny = (values: string[]): string[] | undefined => (values.length > 0 ? values : undefined)

/** Empty if it names no reaction. */
function reactionKey(manifestation: unknown): string {
  const words = wordsOf(textAt(manifestation, 'text', 'coding.display', 'coding.code')).join(' ')
  return NO_REACTION.test(words) ? '' : digestOf(words)
}

/** To list an entry undoes only the sender's own deletion. Another's takes an action. */
function statusOf(claims: readonly Claim[]): string {
  const all = current(claims, 'status')
  const decisive = all.filter(
    (each) =>
      each.role === 'action' || (each.value !== 'active' && keeperStanding(each, claims) === 0),
  )
  const status = latest(decisive)?.value
  return status ?? (all.every(({ value }) => value !== 'active') ? latest(all)?.value : '') ?? ''
}

export function allergyClaims(allergy: Resource): Stated {
  const verdict = verdictOf(allergy)
  return {
    status: UNTRUE.test(verdict)
      ? [verdict]
      : ifAny(textsAt(allergy, 'clinicalStatus.coding.code')),
    severity: ifAny(textsAt(allergy, 'reaction.severity')),
    reaction: ifAny(valuesAt(allergy, 'reaction.manifestation').map(reactionKey).filter(Boolean)),
  }
}

export function settleAllergy(merged: Resource, claims: Claim[], versions: Resource[]): Resource {
  const status = statusOf(claims) || 'active'
  const isUntrue = UNTRUE.test(status)
  return {
    clinicalStatus: isUntrue ? undefined : statusConcept('allergyintolerance-clinical', status),
    ...(UNTRUE.test(verdictOf(merged)) && { verificationStatus: undefined }),
    ...(isUntrue && {
      verificationStatus: statusConcept('allergyintolerance-verification', status),
    }),
    reaction: reactionOf(merged, claims, versions),
  }
}

/** Every reaction that is upheld, with the worst severity. */
function reactionOf(merged: Resource, claims: Claim[], versions: Resource[]): unknown {
  const keys = new Set(upheld(claims, 'reaction'))
  const severity = WORST_FIRST.find((each) => upheld(claims, 'severity').includes(each))
  if (keys.size === 0 && !severity) return merged['reaction']
  const named = groupBy(valuesAt([merged, ...versions], 'reaction.manifestation'), reactionKey)
  const signs = [...named].flatMap(([key, [first]]) => (keys.has(key) ? [first] : []))
  const blank = named.get('')?.find((each) => !textAt(each, 'text')) ?? { text: 'unknown' }
  const manifestation = signs.length > 0 ? signs : [blank]
  return [{ ...(valuesAt(merged, 'reaction')[0] as Resource), manifestation, severity }]
}

export function diagnosisClaims(entry: Resource): Stated {
  const verdict = verdictOf(entry) || textAt(entry, 'status')
  return {
    status: [UNTRUE.test(verdict) ? verdict : 'active'],
    certainty: SUREST_FIRST.includes(verdict) ? [verdict] : undefined,
  }
}

/** For a procedure too. */
export function settleDiagnosis(merged: Resource, claims: Claim[]): Resource {
  const status = statusOf(claims)
  const isUntrue = UNTRUE.test(status)
  if (typeOf(merged) === 'Procedure') {
    if (isUntrue) return { status }
    const valid = merged['performedDateTime'] ? 'completed' : 'unknown'
    return UNTRUE.test(textAt(merged, 'status')) ? { status: valid } : {}
  }
  const certainty = SUREST_FIRST.find((each) => upheld(claims, 'certainty').includes(each))
  const verdict = isUntrue ? status : certainty
  if (verdict) return { verificationStatus: statusConcept('condition-ver-status', verdict) }
  return UNTRUE.test(verdictOf(merged)) ? { verificationStatus: undefined } : {}
}
