/** Compiles plain choices to the terms of a directive (docs/reference/spec/consent.md). */
import { ROLES, SPECIALTIES } from '../../primitives/calls/attributes.ts'
import type { Role, Specialty } from '../../primitives/calls/attributes.ts'
import {
  areRulesValid,
  DIRECTIVE_LIMITS,
  groupId,
  localPurposeId,
  NO_END,
  RULE_ACTIONS,
} from '../../primitives/calls/directives/directives.ts'
import type {
  Actor,
  DirectiveTerms,
  Rule,
  RuleAction,
} from '../../primitives/calls/directives/directives.ts'
import { CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import type { Confidentiality } from '../../primitives/calls/labels.ts'
import { PURPOSES } from '../../primitives/calls/purposes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import { compilePeriod, dayStart, invalid } from '../consent-choices.ts'
import { chosen, dataConditions, levelCondition } from './data-choices.ts'
import type { Coding, DataChoices } from './data-choices.ts'

/** The ledger has only a hash of a group's name, so the dictionary keeps the name under this system. */
export const GROUP_SYSTEM = 'urn:stele:staff-group'

export type ActorChoice =
  | { readonly account: Uint8Array }
  /** Every account that this institution enrolled, or with `group`, those in one of its groups. */
  | { readonly member: number; readonly group?: string }
  /** With `anonymous`, they may ask with a credential instead of their account. */
  | { readonly role: Role; readonly anonymous?: boolean }
  | { readonly specialty: Specialty }

/** One rule. All its parts must hold, any item of a list is enough, and a missing part is no limit. */
export interface RuleChoices extends DataChoices {
  readonly effect: 'permit' | 'deny'
  readonly actors?: readonly ActorChoice[] | undefined
  /** Default: `query` and `read` in a permit at the root. Only a refusal that names `collect` forbids storing. */
  readonly actions?: readonly RuleAction[] | undefined
  readonly purposes?: readonly Purpose[] | undefined
  /** Purposes outside HL7 PurposeOfUse, such as one study. They form one list with `purposes`. */
  readonly localPurposes?: readonly Coding[] | undefined
  /** Permits only. Default: `N` at the root. */
  readonly confidentialityMax?: Confidentiality | undefined
  /** First day, `YYYY-MM-DD` in UTC. */
  readonly from?: string | undefined
  /** Whole days, or else the last day. With neither, the rule has no end. */
  readonly days?: number | undefined
  readonly until?: string | undefined
  readonly exceptions?: readonly RuleChoices[] | undefined
}

/**
 * The directive stands beside the network's implicit policy and does not replace it. `tags` learns
 * the meanings used, and may be undefined if no rule names a kind of data. Throws
 * `CLIENT_CONSENT_INVALID`.
 */
export function compileDirective(
  root: RuleChoices,
  tags: TagDictionary | undefined,
  nowMs: number,
): DirectiveTerms {
  const rules: Rule[] = []
  const add = (choices: RuleChoices, parent: number): void => {
    if (rules.length === DIRECTIVE_LIMITS.rulesMax)
      throw invalid('exceptions', `must be fewer than ${DIRECTIVE_LIMITS.rulesMax}`)
    const position = rules.push(compileRule(choices, parent, tags, nowMs)) - 1
    for (const exception of choices.exceptions ?? []) add(exception, position)
  }
  const { actions = ['query', 'read'], confidentialityMax = 'N' } = root
  add(root.effect === 'permit' ? { ...root, actions, confidentialityMax } : root, 0)
  if (rules[0]!.until <= nowMs) throw invalid('until', 'must not be in the past')
  if (!areRulesValid(rules))
    throw invalid('exceptions', `must be nested at most ${DIRECTIVE_LIMITS.depthMax - 1} deep`)
  return { active: true, exclusive: false, document: null, rules }
}

export function compileRule(
  choices: RuleChoices,
  parent: number,
  tags: TagDictionary | undefined,
  nowMs: number,
): Rule {
  const { effect, confidentialityMax: max } = choices
  if (effect !== 'permit' && effect !== 'deny') throw invalid('effect', 'must be permit or deny')
  if (max !== undefined && (effect === 'deny' || !CONFIDENTIALITIES.includes(max)))
    throw invalid(
      'confidentialityMax',
      `must be one of ${CONFIDENTIALITIES.join(', ')}, in a permit`,
    )
  const conditions = dataConditions(choices, tags)
  // In a deny, labels act like any filter, and FHIR has only `securityLabel` for a topic.
  const topics = conditions.find(({ kinds }) => effect === 'deny' && kinds.includes('topic'))
  return {
    parent,
    effect,
    ...periodOf(choices, nowMs),
    actors: chosen('actors', choices.actors, 32).map((each) => actorOf(each, tags)),
    actions: chosen('actions', choices.actions, RULE_ACTIONS.length, RULE_ACTIONS),
    purposes: chosen('purposes', choices.purposes, 16, PURPOSES),
    localPurposes: chosen('localPurposes', choices.localPurposes, 16).map(({ system, code }) => {
      // As the FHIR compiler does, so that the purpose can be shown and exported by name.
      tags?.add({ kind: 'category', system, value: code })
      return localPurposeId(system, code)
    }),
    labels: max === undefined ? (topics ?? null) : levelsUpTo(max),
    filters: conditions.filter((each) => each !== topics),
  }
}

export const levelsUpTo = (max: Confidentiality): NonNullable<Rule['labels']> =>
  levelCondition(CONFIDENTIALITIES.slice(0, CONFIDENTIALITIES.indexOf(max) + 1))

function periodOf({ from, days, until }: RuleChoices, nowMs: number): Pick<Rule, 'from' | 'until'> {
  if (days === undefined && until === undefined)
    return { from: from === undefined ? 0n : BigInt(dayStart('from', from)), until: NO_END }
  return compilePeriod(
    {
      ...(from !== undefined && { from }),
      ...(days !== undefined && { days }),
      ...(until !== undefined && { until }),
    },
    nowMs,
  )
}

/** A plain name stands for `Group/NAME`. Throws `CLIENT_CONSENT_INVALID`. */
export function groupReference(name: string): string {
  if (!/^[^\s\p{C}]{1,256}$/u.test(name))
    throw invalid('group', 'must be a name or a FHIR reference, without spaces')
  return /[/:?]/.test(name) ? name : `Group/${name}`
}

export function actorOf(choice: ActorChoice, tags?: TagDictionary): Actor {
  if ('account' in choice) return { kind: 'account', value: choice.account }
  if ('member' in choice) {
    const { member, group } = choice
    if (group === undefined) return { kind: 'member', value: member }
    const value = groupReference(group)
    tags?.add({ kind: 'source', system: GROUP_SYSTEM, value })
    return { kind: 'group', value: { member, group: groupId(value) } }
  }
  const [kind, table, name] =
    'role' in choice
      ? ([choice.anonymous === true ? 'anonymous' : 'role', ROLES, choice.role] as const)
      : (['specialty', SPECIALTIES, choice.specialty] as const)
  const found = Object.entries(table).find(([each]) => each === name)
  if (found === undefined) throw invalid(kind, `must be one of ${Object.keys(table).join(', ')}`)
  return { kind, value: found[1] }
}
