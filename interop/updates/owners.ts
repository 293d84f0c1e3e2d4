/**
 * The table of who decides each kind of fact. A version of higher standing wins a field, however
 * old it is, and time decides only between equals. A type without a row has no owner.
 */
import { textAt } from '../../clinical/json.ts'
import { ownerStanding, STANDING, withClaims } from './claims.ts'
import { typeOf } from './elements.ts'
import { allergyClaims, diagnosisClaims, settleAllergy, settleDiagnosis } from './entries.ts'
import { doseClaims, orderClaims, placerStanding, settleOrder } from './order-status.ts'
import type { Claim, Stamp, State, Stated } from './state.ts'
import { isFinal, newest, rankOf, type Version } from './versions.ts'
import type { Resource } from './view.ts'

/** How the senders' claims decide the records of one type. */
interface Rule {
  /** What a version says about the disputed facts, apart from its `hints.claims`. */
  readonly claims: (resource: Resource) => Stated
  /** What a record says about those facts, if an earlier release or a FHIR write stored it. */
  readonly inherited?: (resource: Resource) => Stated
  readonly standing: (stamp: Stamp, claims: readonly Claim[]) => number
  /** Gives the elements that follow from the claims. `versions` are the two that were merged. */
  readonly settle?: (merged: Resource, claims: Claim[], versions: Resource[]) => Resource
}

/** A result belongs to the first sender that finished it. */
const LABORATORY: Rule = {
  claims: (result) => (isFinal(rankOf(result)) ? { issued: [] } : {}),
  inherited: () => ({}),
  standing: ownerStanding,
}
const PLACER: Rule = {
  claims: doseClaims,
  inherited: orderClaims,
  standing: placerStanding,
  settle: settleOrder,
}
const CODER: Rule = { claims: diagnosisClaims, standing: ownerStanding, settle: settleDiagnosis }

const OWNERS: Readonly<Record<string, Rule>> = {
  Observation: LABORATORY,
  DiagnosticReport: LABORATORY,
  ServiceRequest: PLACER,
  MedicationRequest: PLACER,
  AllergyIntolerance: { claims: allergyClaims, standing: ownerStanding, settle: settleAllergy },
  Condition: CODER,
  Procedure: CODER,
  Encounter: { claims: () => ({ described: [] }), standing: ownerStanding },
}

export interface Ruling {
  readonly claims: Claim[] | undefined
  readonly standing: (stamp: Stamp) => number
  readonly settle: (merged: Resource) => Resource
}

/**
 * Adds a version's claims to a record's, and returns who then decides what. `before` is the state
 * of `stored`.
 */
export function decideOwnership(
  stored: Resource | undefined,
  before: State,
  version: Version,
): Ruling {
  const { resource, stamp, hints } = version
  const rule = OWNERS[typeOf(stored ?? resource)]
  if (!rule || !stamp.role)
    return { claims: before.claims, standing: () => STANDING.owner, settle: (merged) => merged }
  const known = stored ? inferClaims(stored, before) : []
  const attributed = known.map((each) =>
    isAuthor(version, each, before) ? { ...each, by: stamp.by } : each,
  )
  const claims = withClaims(attributed, stamp, { ...rule.claims(resource), ...hints?.claims })
  return {
    claims,
    standing: (each) => rule.standing(each, claims),
    settle: (merged) => ({ ...merged, ...rule.settle?.(merged, claims, [resource, stored ?? {}]) }),
  }
}

/**
 * Returns a record's claims. What is stored without claims counts as the word of an owner whose
 * name is not known yet.
 */
export function inferClaims(stored: Resource, { claims, written = [] }: State): Claim[] {
  const rule = OWNERS[typeOf(stored)]
  if (claims || !rule) return claims ?? []
  const stated = (rule.inherited ?? rule.claims)(stored)
  const isEnded = !/^(?:active)?$/.test(textAt(stated, 'status'))
  const role = isEnded || rule === PLACER ? 'action' : 'statement'
  const stamp = written.find(([, names]) => names.includes('status'))?.[0]
  const last = stamp ?? newest(written.map(([each]) => each))
  return withClaims([], { ...last, by: undefined, role }, stated)
}

/** Whether an inherited claim is this sender's. The last writer ended a record, and the first placed it. */
function isAuthor(
  { stamp, state, isCreator = false }: Version,
  claim: Claim,
  before: State,
): boolean {
  if (claim.by !== undefined || stamp.role === 'copy') return false
  if (claim.fact === 'placed' || before.sender === undefined) return isCreator
  return before.sender === state?.sender || (isCreator && claim.role !== 'action')
}
