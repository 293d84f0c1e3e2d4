/**
 * The table of who decides each kind of fact. A type without a row has no owner.
 *
 * A claim is one value that one sender gave for a fact, such as `stopped` for an order's status.
 * From a record's claims follows each sender's authority over the record. The version with the
 * higher authority wins a field, however old it is, and time decides only between equals.
 */
import { textAt } from '../../clinical/json.ts'
import { authorityOverRecord, AUTHORITY, withClaims } from './claims.ts'
import { dosageClaims } from './dosage-claims.ts'
import { typeOf } from './elements.ts'
import { allergyClaims, diagnosisClaims, deriveAllergy, deriveDiagnosis } from './entries.ts'
import { orderClaims, authorityOverOrder, deriveOrder } from './order-status.ts'
import type { Claim, Stamp, State, Stated } from './state.ts'
import { isFinal, newest, rankOf, type Version } from './versions.ts'
import type { Resource } from './view.ts'

/** How the senders' claims decide the records of one type. */
interface Rule {
  /** What a version says about the disputed facts, apart from its `hints.claims`. */
  readonly claims: (resource: Resource) => Stated
  /** What a record says about those facts, if an earlier release or a FHIR write stored it. */
  readonly inherited?: (resource: Resource) => Stated
  /** Gives the authority of a version's sender, as a value of `AUTHORITY`. */
  readonly standing: (stamp: Stamp, claims: readonly Claim[]) => number
  /** Gives the elements that follow from the claims. `versions` are the two that were merged. */
  readonly derive?: (merged: Resource, claims: Claim[], versions: Resource[]) => Resource
}

/**
 * A result belongs to the first sender that finished it. A fact with an empty list, here and below,
 * claims no value: it only records that this sender has spoken.
 */
const RESULT_RULE: Rule = {
  claims: (result) => (isFinal(rankOf(result)) ? { issued: [] } : {}),
  inherited: () => ({}),
  standing: authorityOverRecord,
}
/** An order belongs to its placer. */
const ORDER_RULE: Rule = {
  claims: dosageClaims,
  inherited: orderClaims,
  standing: authorityOverOrder,
  derive: deriveOrder,
}
const DIAGNOSIS_RULE: Rule = {
  claims: diagnosisClaims,
  standing: authorityOverRecord,
  derive: deriveDiagnosis,
}

const OWNERS: Readonly<Record<string, Rule>> = {
  Observation: RESULT_RULE,
  DiagnosticReport: RESULT_RULE,
  ServiceRequest: ORDER_RULE,
  MedicationRequest: ORDER_RULE,
  AllergyIntolerance: {
    claims: allergyClaims,
    standing: authorityOverRecord,
    derive: deriveAllergy,
  },
  Condition: DIAGNOSIS_RULE,
  Procedure: DIAGNOSIS_RULE,
  Encounter: { claims: () => ({ described: [] }), standing: authorityOverRecord },
}

/** Who decides what about one record. */
export interface Ownership {
  /** The claims to store with the record. Undefined if it has never had any. */
  readonly claims: Claim[] | undefined
  /** The authority of the sender that wrote a version, as a value of `AUTHORITY`. */
  readonly standing: (stamp: Stamp) => number
  /** Gives a merged version the elements that follow from the claims, such as its status. */
  readonly derive: (merged: Resource) => Resource
}

/**
 * Adds a version's claims to a record's, and returns who then decides what. `before` is the state
 * of `stored`.
 */
export function decideOwnership(
  stored: Resource | undefined,
  before: State,
  version: Version,
): Ownership {
  const { resource, stamp, hints } = version
  const rule = OWNERS[typeOf(stored ?? resource)]
  // A version without a role, such as a document's, makes no claim, and so only time decides.
  if (!rule || !stamp.role)
    return { claims: before.claims, standing: () => AUTHORITY.owner, derive: (merged) => merged }
  const storedClaims = stored ? inferClaims(stored, before) : []
  // An inferred claim names no sender. It gets this version's sender if that is taken to have made
  // it.
  const attributed = storedClaims.map((each) =>
    isSenderOfInferredClaim(version, each, before) ? { ...each, by: stamp.by } : each,
  )
  const claims = withClaims(attributed, stamp, { ...rule.claims(resource), ...hints?.claims })
  return {
    claims,
    standing: (each) => rule.standing(each, claims),
    derive: (merged) => ({ ...merged, ...rule.derive?.(merged, claims, [resource, stored ?? {}]) }),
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
  const isEnded = !['', 'active'].includes(textAt(stated, 'status'))
  // An order or an ended entry counts as an action, which is the strongest role.
  const role = isEnded || rule === ORDER_RULE ? 'action' : 'statement'
  // `written` pairs each stamp with the fields that it set. The claims take the stamp of the
  // status, or else the newest one.
  const stamp = written.find(([, names]) => names.includes('status'))?.[0]
  const last = stamp ?? newest(written.map(([each]) => each))
  return withClaims([], { ...last, by: undefined, role }, stated)
}

/**
 * Whether this version's sender is taken to have made a claim that names no sender. A copy's sender
 * never is. The record's creator gets the claim `placed`, and every claim if the last sender is not
 * known. Otherwise the last sender gets the claim, and so does the creator unless it is an action.
 */
function isSenderOfInferredClaim(
  { stamp, state, isCreator = false }: Version,
  claim: Claim,
  before: State,
): boolean {
  if (claim.by !== undefined || stamp.role === 'copy') return false
  if (claim.fact === 'placed' || before.sender === undefined) return isCreator
  return before.sender === state?.sender || (isCreator && claim.role !== 'action')
}
