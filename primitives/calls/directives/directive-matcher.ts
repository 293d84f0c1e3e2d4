/**
 * Decides what a patient's directives say about one use of an entry (docs/reference/spec/consent.md). It is
 * part of the contracts, and importers and clients call it too, so it must stay deterministic.
 */
import { bytesToText, equalBytes } from '../../bytes.ts'
import { AUTHORITY_PROTOCOL } from '../../protocol.ts'
import { conditionBits, filterBits, LABELS_BIT } from './condition-bits.ts'
import { conditionsOf } from './directives.ts'
import type { Actor, DirectiveTerms, Rule, RuleAction } from './directives.ts'
import { purposeCovers } from '../purposes.ts'
import type { Purpose } from '../purposes.ts'
import type { Labelled } from './condition-bits.ts'

export interface RuleUse {
  readonly timeMs: bigint
  readonly action: RuleAction
  readonly purpose: Purpose
  readonly localPurpose: Uint8Array | null
  /** The requester has declared an emergency for this patient. A permit for BTG needs that. */
  readonly declared: boolean
  /**
   * `all`: every rule counts. `emergency`: only directives that name an emergency purpose, and
   * refusals that name the requester's account. `personal`: only those refusals.
   */
  readonly scope: 'all' | 'emergency' | 'personal'
  /**
   * The members that kept the chart before the requester's institution inherited it. If there are
   * any, refusals of that institution count in every scope.
   */
  readonly formerKeepers?: readonly number[]
  readonly requester: {
    readonly account: Uint8Array
    readonly member: number
    readonly role: number | undefined
    readonly specialty: number | undefined
    readonly groups: readonly Uint8Array[]
    /** It could be any account of its institution, in any group, and of any hidden specialty. */
    readonly isAnonymous?: boolean
    /** The other accounts that are, or may be, of the same person. */
    readonly others?: readonly OtherAccount[]
    /** It could be in any group of its institution, under another account. */
    readonly isUnmatched?: boolean
  }
}

/** A refusal of this account holds for the requester too. */
export interface OtherAccount extends Omit<RuleUse['requester'], 'others'> {
  /** A permit for this account, its specialty or its groups also holds for the requester. */
  readonly lends: boolean
}

/** What one directive says, and the position of the rule that decided. */
export type Ruling =
  | { readonly effect: 'permit' | 'deny'; readonly rule: number }
  | { readonly effect: 'none' }

export interface DirectiveMatcher {
  /** For each directive: `deny` if it refuses every entry, `permit` if it could open one. */
  readonly overall: readonly Ruling[]
  /** One ruling for each directive. */
  rulingsOn(entry: Labelled): readonly Ruling[]
}

const NO = 0
export const MAYBE = 1
export const YES = 2
export const NONE: Ruling = { effect: 'none' }

/** A rule that applies, or may apply, to the use. */
export interface Node {
  readonly rule: Rule
  readonly ruling: Ruling
  readonly use: number
  /** False for a refusal that is outside the scope, and for a permit that may not open anything. */
  readonly counts: boolean
  /** A permit that only cancels its parent's refusal, leaving the permit above that to decide. */
  readonly onlyCancels: boolean
  /** The bits of the conditions that an entry must meet for the rule to apply. */
  readonly needs: number
  /** Its position among the nodes of all directives. */
  place: number
  readonly exceptions: Node[]
}

export const isInForce = ({ active, rules }: DirectiveTerms, timeMs: bigint): boolean =>
  active && rules[0]!.from <= timeMs && timeMs < rules[0]!.until

/** Where a matcher charges for its work, which it does before each piece of it. */
export interface MatchMeter {
  readonly protocol: number
  readonly charge?: (units: number) => void
}

/**
 * One unit for each 16 rules, so the largest chart under the most rules takes a fifth of a default
 * block. Part of consensus.
 */
const costPerEntry = (rules: number): number => (rules + 15) >> 4

export function directiveMatcher(
  directives: readonly DirectiveTerms[],
  use: RuleUse,
  meter?: MatchMeter,
): DirectiveMatcher {
  const roots = directives.map((terms) => (terms.active ? treeOf(terms.rules, use) : undefined))
  const nodes = roots.flatMap((root) => (root === undefined ? [] : nodesOf(root)))
  for (const [place, node] of nodes.entries()) node.place = place
  const rules = nodes.map(({ rule }) => rule)
  const bitsOf = conditionBits(rules)
  const pay = tariff(rules, meter)
  return {
    overall: roots.map((root) => (root === undefined ? NONE : overall(root))),
    rulingsOn(entry) {
      const bits = bitsOf(entry)
      pay(bits)
      return roots.map((root) => (root && decide(root, bits, true, NONE)) ?? NONE)
    },
  }
}

/**
 * Protocol 2 charges for every rule and condition, once for each pattern of met conditions. That can
 * be more than a block for a large chart. Protocol 3 charges a little for every entry.
 */
function tariff(rules: readonly Rule[], meter?: MatchMeter): (bits: Uint8Array) => void {
  const charge = meter?.charge
  if (charge === undefined) return () => {}
  if (meter!.protocol >= AUTHORITY_PROTOCOL) {
    const perEntry = costPerEntry(rules.length)
    return () => charge(perEntry)
  }
  const perPattern = rules.length + rules.flatMap(conditionsOf).length
  const paid = new Set<string>()
  return (bits) => {
    const pattern = bytesToText(bits)
    if (paid.has(pattern)) return
    paid.add(pattern)
    charge(perPattern)
  }
}

export const nodesOf = (node: Node): Node[] => [node, ...node.exceptions.flatMap(nodesOf)]

/** Builds the tree of the rules that apply, or may apply, to the use. */
export function treeOf(rules: readonly Rule[], use: RuleUse): Node | undefined {
  const isAboutEmergencies = rules.some(({ purposes }) =>
    purposes.some((each) => purposeCovers('ETREAT', each)),
  )
  const isInScope = use.scope === 'all' || (use.scope === 'emergency' && isAboutEmergencies)
  const nodes: (Node | undefined)[] = []
  const pathTo = (position: number): Rule[] =>
    position === 0 ? [rules[0]!] : [...pathTo(rules[position]!.parent), rules[position]!]

  rules.forEach((rule, position) => {
    const parent = position === 0 ? undefined : nodes[rule.parent]
    const match = position > 0 && parent === undefined ? NO : matchUse(rule, use)
    if (match === NO) return void nodes.push(undefined)
    const path = pathTo(position)
    const isPersonal = path.some(({ actors }) =>
      actors.some((each) => each.kind === 'account' && isOfPerson(each, use.requester)),
    )
    const isForEmergencies = path.some(({ purposes }) =>
      purposes.some((each) => purposeCovers('ETREAT', each)),
    )
    const mayOpen =
      use.requester.isAnonymous !== true ||
      path.some(
        ({ effect, actors }) =>
          effect === 'permit' &&
          actors.some((each) => each.kind === 'anonymous' && isActor(each, use.requester)),
      )
    const counts =
      rule.effect === 'permit'
        ? mayOpen && (use.scope === 'all' || (use.scope === 'emergency' && isForEmergencies))
        : use.action === 'collect'
          ? path.some(({ actions }) => actions.includes('collect'))
          : isInScope || isPersonal || refusesSuccessor(rules, position, path, use)
    const onlyCancels =
      parent?.rule.effect === 'deny' &&
      rule.labels === null &&
      path.slice(0, -1).some(({ effect }) => effect === 'permit')
    const ruling = { effect: rule.effect, rule: position }
    const isLabelled = rule.labels !== null && (position > 0 || rule.effect === 'deny')
    const needs = filterBits(rule) | (isLabelled ? LABELS_BIT : 0)
    const node = { rule, ruling, use: match, counts, onlyCancels, needs, place: 0, exceptions: [] }
    parent?.exceptions.push(node)
    nodes.push(node)
  })
  return nodes[0]
}

/**
 * Whether the deny rule at `position` sets the successor apart from the hospital that the patient
 * chose: it or a rule above it names the successor, or it has an exception for a former keeper.
 */
function refusesSuccessor(
  rules: readonly Rule[],
  position: number,
  path: readonly Rule[],
  { formerKeepers = [], requester }: RuleUse,
): boolean {
  if (formerKeepers.length === 0) return false
  const isSuccessor = ({ kind, value }: Actor): boolean =>
    (kind === 'member' && value === requester.member) ||
    (kind === 'group' && value.member === requester.member)
  const isFormerKeeper = ({ kind, value }: Actor): boolean =>
    kind === 'member' && formerKeepers.includes(value)
  const exemptsFormerKeeper = ({ parent, effect, actors }: Rule): boolean =>
    parent === position && effect === 'permit' && actors.some(isFormerKeeper)
  return (
    path.some(({ actors }) => actors.some(isSuccessor)) || rules.slice(1).some(exemptsFormerKeeper)
  )
}

function isActor(actor: Actor, requester: RuleUse['requester']): boolean {
  switch (actor.kind) {
    case 'account':
      return equalBytes(actor.value, requester.account)
    case 'member':
      return actor.value === requester.member
    case 'role':
    case 'anonymous':
      return actor.value === requester.role
    case 'specialty':
      return actor.value === requester.specialty
    case 'group':
      return (
        actor.value.member === requester.member &&
        requester.groups.some((group) => equalBytes(group, actor.value.group))
      )
  }
}

export const isOfPerson = (actor: Actor, requester: RuleUse['requester']): boolean =>
  isActor(actor, requester) || (requester.others ?? []).some((other) => isActor(actor, other))

/** A role is never lent, because policy judges each account by its own. */
const isLent = (actor: Actor, { others = [] }: RuleUse['requester']): boolean =>
  actor.kind !== 'role' &&
  actor.kind !== 'anonymous' &&
  others.some((other) => other.lends && isActor(actor, other))

function mayBeActor(actor: Actor, requester: RuleUse['requester']): boolean {
  const { kind, value } = actor
  if (isOfPerson(actor, requester)) return true
  if (kind === 'group' && requester.isUnmatched === true) return value.member === requester.member
  if (requester.isAnonymous !== true) return false
  if (kind === 'group') return value.member === requester.member
  return kind === 'account' || (kind === 'specialty' && requester.specialty === undefined)
}

function matchUse(rule: Rule, use: RuleUse): number {
  const { from, until, actors, actions } = rule
  if (use.timeMs < from || use.timeMs >= until) return NO
  if (actions.length > 0 && !actions.includes(use.action)) return NO
  if (
    actors.length === 0 ||
    actors.some((each) => isActor(each, use.requester) || isLent(each, use.requester))
  )
    return matchPurpose(rule, use)
  const isPossible = actors.some((each) => mayBeActor(each, use.requester))
  return isPossible ? Math.min(MAYBE, matchPurpose(rule, use)) : NO
}

function matchPurpose({ purposes, localPurposes }: Rule, use: RuleUse): number {
  if (purposes.length + localPurposes.length === 0) return YES
  const { localPurpose } = use
  if (localPurpose !== null && localPurposes.some((each) => equalBytes(each, localPurpose)))
    return YES
  const covering = purposes.filter((each) => purposeCovers(each, use.purpose))
  if (covering.length === 0) return NO
  // So neither a local purpose nor an undeclared emergency gains a permit or escapes a refusal.
  return localPurpose === null && (use.declared || covering.some((each) => each !== 'BTG'))
    ? YES
    : MAYBE
}

/**
 * A refusal holds if it may apply. A permit holds only if it and every rule above it certainly
 * apply. Undefined: the rule has no effect on its parent.
 */
export function decide(
  node: Node,
  bits: Uint8Array,
  isParentCertain: boolean,
  above: Ruling,
): Ruling | undefined {
  const { rule, ruling, counts, needs } = node
  const met = bits[2 * node.place]!
  if (((met | bits[2 * node.place + 1]!) & needs) !== needs) return undefined
  const isMatch = node.use === YES && (met & needs) === needs
  const isCertain = isParentCertain && isMatch
  const isPermit = rule.effect === 'permit'

  let own: Ruling | undefined
  if (!isPermit) own = counts ? ruling : undefined
  else if (!isMatch) own = undefined
  else if (!isCertain) own = NONE
  else if (node.onlyCancels) own = above
  else own = counts && (rule.labels === null || (met & LABELS_BIT) !== 0) ? ruling : NONE

  const inherited = isPermit ? (own ?? NONE) : above
  let permit: Ruling | undefined
  let isCancelled = false
  for (const each of node.exceptions) {
    const result = decide(each, bits, isCertain, inherited)
    if (result === undefined) continue
    if (result.effect === 'deny') return result
    if (result.effect === 'permit') permit ??= result
    else if (each.rule.effect === 'permit') isCancelled = true
  }
  return permit ?? (!isPermit && isCancelled ? NONE : own)
}

/** What holds whatever the entry is, so that a decision can be taken without reading the chart. */
function overall(root: Node): Ruling {
  const refusal = refusalOfAll(root)
  if (refusal !== undefined) return refusal
  const firstPermit = (node: Node): Ruling | undefined => {
    if (node.use !== YES) return undefined
    if (node.rule.effect === 'permit' && node.counts) return node.ruling
    return node.exceptions.map(firstPermit).find((each) => each !== undefined)
  }
  return firstPermit(root) ?? NONE
}

function refusalOfAll(node: Node): Ruling | undefined {
  const { rule, ruling } = node
  const isRoot = 'rule' in ruling && ruling.rule === 0
  const limits = isRoot && rule.effect === 'permit' ? rule.filters : conditionsOf(rule)
  if (limits.length > 0) return undefined
  const below = node.exceptions.map(refusalOfAll).find((each) => each !== undefined)
  if (below !== undefined || rule.effect === 'permit' || !node.counts) return below
  const mayCancel = (each: Node): boolean => each.rule.effect === 'permit' && each.use === YES
  return nodesOf(node).some(mayCancel) ? undefined : ruling
}
