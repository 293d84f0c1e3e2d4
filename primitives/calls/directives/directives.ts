/** Directives: the consents of protocol 2, each a tree of permit and deny rules (docs/reference/spec/consent.md). */
import { utf8Bytes } from '../../bytes.ts'
import {
  array,
  boolean,
  fixedBytes,
  oneOf,
  optional,
  struct,
  u32,
  u64,
  variant,
} from '../../codec.ts'
import type { Infer } from '../../codec.ts'
import { hash } from '../../hash.ts'
import { accountId, hash32, memberId, transactionId } from '../../ids.ts'
import {
  ACTIONS,
  coarseClass,
  COARSE_CLASSES,
  CONFIDENTIALITIES,
  confidentiality,
  purpose,
  tag,
} from '../labels.ts'
import { LABEL_KINDS } from '../charts/pack-labels.ts'

export const DIRECTIVE_LIMITS = {
  rulesMax: 32,
  /** The root is at depth 1. */
  depthMax: 4,
  /** Enough for a period of data with an open end, which names each year. */
  tagsMax: 512,
  /** A decision reads all of a patient's directives, so these three bound its cost. */
  perPatientMax: 32,
  rulesPerPatientMax: 128,
  bytesPerPatientMax: 96 * 1024,
} as const

/** The `until` of a rule without an end. */
export const NO_END = 2n ** 63n

/** `collect` is storing by the patient's own institution. Only a rule that names it refuses it. */
export const RULE_ACTIONS = [...ACTIONS, 'collect'] as const
export type RuleAction = (typeof RULE_ACTIONS)[number]

const codeHash = fixedBytes(16)

/** Names a purpose outside HL7 PurposeOfUse, such as one study. */
export const localPurposeId = (system: string, code: string): Uint8Array =>
  hash('local-purpose', utf8Bytes(`${system}\0${code}`)).slice(0, 16)

/** Names a group of an institution's staff, such as `Group/on-call`. */
export const groupId = (reference: string): Uint8Array =>
  hash('staff-group', utf8Bytes(reference)).slice(0, 16)

/** Accounts in this group read back the charts that their own institution keeps, without a consent. */
export const READ_BACK_GROUP = 'urn:stele:read-back'

/**
 * `role` and `specialty` are numbers from `ROLES` and `SPECIALTIES`. `anonymous` is a role too, whose
 * holders need not say who they are. No other permit counts for an anonymous request.
 */
export const actor = variant({
  account: accountId,
  member: memberId,
  group: struct({ member: memberId, group: codeHash }),
  role: u32,
  specialty: u32,
  anonymous: u32,
})
export type Actor = Infer<typeof actor>

/**
 * An entry meets a condition by its level, its class or one of its tags. It may meet it if it has
 * a `doubtful` tag, or if its importer did not look for one of the `kinds`.
 */
export const condition = struct({
  levels: array(confidentiality, { max: CONFIDENTIALITIES.length }),
  classes: array(coarseClass, { max: COARSE_CLASSES.length }),
  kinds: array(oneOf(...LABEL_KINDS), { max: LABEL_KINDS.length }),
  tags: array(tag, { max: DIRECTIVE_LIMITS.tagsMax }),
  doubtful: array(tag, { max: 16 }),
})
export type Condition = Infer<typeof condition>

/** One FHIR provision. All parts must hold. Any item of a list is enough; an empty list is no limit. */
export const rule = struct({
  /** The position of the rule that this one is an exception to. The root has 0. */
  parent: u32,
  effect: oneOf('permit', 'deny'),
  /** Block time in ms. `until` is exclusive. */
  from: u64,
  until: u64,
  actors: array(actor, { max: 32 }),
  actions: array(oneOf(...RULE_ACTIONS), { max: RULE_ACTIONS.length }),
  /** These two form one list. */
  purposes: array(purpose, { max: 16 }),
  localPurposes: array(codeHash, { max: 16 }),
  /** Security labels. On a permit root, an exception may open what they leave closed. */
  labels: optional(condition),
  /** Every one must be met. */
  filters: array(condition, { max: 6 }),
})
export type Rule = Infer<typeof rule>

export const directiveTerms = struct({
  /** A directive that is not active decides nothing. */
  active: boolean,
  /** While it is in force, the network's implicit policy does not apply to this patient. */
  exclusive: boolean,
  /** A salted hash of the document that it was compiled from. */
  document: optional(hash32),
  /** The root, then each exception after its parent. */
  rules: array(rule, { min: 1, max: DIRECTIVE_LIMITS.rulesMax }),
})
export type DirectiveTerms = Infer<typeof directiveTerms>

/** One version of a directive, as the state holds it. `author` is the account that signed it. */
export const directiveRow = /* @__PURE__ */ (() =>
  struct({
    patient: accountId,
    author: accountId,
    state: oneOf('live', 'revoked'),
    version: u32,
    sinceHeight: u64,
    sinceMs: u64,
    terms: directiveTerms,
  }))()
export type Directive = Infer<typeof directiveRow>

/** `widened`: the meaning of a tag was unknown, so the copy closes more than the patient chose. */
export const carriedAs = oneOf('exact', 'widened')

/** Sent by the patient or a representative. `seq` continues the sender's own sequence. */
export const directiveCalls = {
  /** The exception: an institution sends this one, for an unclaimed account. */
  carryOptOut: struct({ patient: accountId }),
  /** From protocol 5 on, also by an institution. An account takes each `origin` once. */
  carryRefusal: struct({
    patient: accountId,
    origin: hash32,
    terms: directiveTerms,
    carried: carriedAs,
  }),
  /** A new directive's id is that of this transaction. */
  direct: struct({
    seq: u64,
    patient: accountId,
    replaces: optional(struct({ consent: transactionId, version: u32 })),
    terms: directiveTerms,
  }),
  /** Like `revoke`, which also ends directives, but for the patient that it names. */
  revokeFor: struct({ seq: u64, patient: accountId, consent: transactionId }),
  /** From protocol 4 on: ends the limits that a stopped sharing has kept. */
  liftLimits: struct({ seq: u64, patient: accountId, consent: transactionId }),
} as const

export const directiveEvents = {
  directed: struct({ consent: transactionId, patient: accountId, author: accountId, version: u32 }),
  /** Follows `revoked` when a representative sent it. */
  revokedFor: struct({ consent: transactionId, patient: accountId, author: accountId }),
} as const

const isEmpty = ({ levels, classes, tags }: Condition): boolean =>
  levels.length + classes.length + tags.length === 0

/** Tags without their kinds would let a refusal pass over entries that were never labelled. */
const isConditionValid = (each: Condition): boolean =>
  !isEmpty(each) && each.kinds.length > 0 === each.tags.length > 0

export const conditionsOf = ({ labels, filters }: Rule): readonly Condition[] =>
  labels === null ? filters : [labels, ...filters]

/** An exclusive directive refuses what the implicit policy would permit. */
export const isRefusal = ({ active, exclusive, rules }: DirectiveTerms): boolean =>
  active && (exclusive || rules.some(({ effect }) => effect === 'deny'))

/** The rules that the schema cannot express. */
export function areRulesValid(rules: readonly Rule[]): boolean {
  const depths: number[] = []
  return rules.every((each, position) => {
    if (position === 0 ? each.parent !== 0 : each.parent >= position) return false
    const depth = position === 0 ? 1 : depths[each.parent]! + 1
    depths.push(depth)
    return (
      depth <= DIRECTIVE_LIMITS.depthMax &&
      each.from < each.until &&
      conditionsOf(each).every(isConditionValid)
    )
  })
}
