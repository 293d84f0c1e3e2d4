/** What a person's directives say about exporting their row of a table (docs/reference/spec/consent.md). */
import { equalBytes } from '../../primitives/bytes.ts'
import { directiveMatcher } from '../../primitives/calls/directives/directive-matcher.ts'
import { conditionsOf } from '../../primitives/calls/directives/directives.ts'
import type {
  Actor,
  Directive,
  DirectiveTerms,
  Rule,
} from '../../primitives/calls/directives/directives.ts'
import { CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import type { Confidentiality } from '../../primitives/calls/labels.ts'
import { encodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import { purposeCovers } from '../../primitives/calls/purposes.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { STOPPING_PROTOCOL } from '../../primitives/protocol.ts'
import {
  asBinding,
  directiveCounts,
  earlierDirectives,
  listDirectives,
} from '../consent/directives.ts'
import type { ListedDirective } from '../consent/directives.ts'
import { hasLimits } from '../consent/limits.ts'
import type { Reader } from '../runtime/table.ts'

/** One account, an institution as a whole, or with neither, anyone. */
export interface Party {
  readonly account?: Uint8Array
  readonly member?: number
}

export interface Export {
  readonly party: Party
  readonly purpose: Purpose
  readonly level: Confidentiality
  readonly timeMs: bigint
}

/** The directives that were binding, each in its newest version that `isTooLate` accepts. */
export function directivesAsOf(
  reader: Reader,
  patient: Uint8Array,
  isTooLate: (version: Directive) => boolean,
): ListedDirective[] {
  const count = reader.get(directiveCounts, patient) ?? 0
  return listDirectives(reader, patient, 0, count).flatMap(({ id, ...newest }) => {
    let found: Directive | undefined = newest
    while (found !== undefined && isTooLate(found))
      found = found.version > 1 ? reader.get(earlierDirectives, id, found.version - 1) : undefined
    if (found === undefined || !found.terms.active) return []
    // Only a sharing with limits, or a directive that was carried over as stopped, can have kept
    // any. Each row costs a remote reader a proof.
    if (found.state === 'revoked' && found.version > 1 && !hasLimits(found.terms)) return []
    return asBinding({ reader, protocol: STOPPING_PROTOCOL }, id, found) ?? []
  })
}

const levelsUpTo = (level: Confidentiality): Confidentiality[] =>
  CONFIDENTIALITIES.slice(0, CONFIDENTIALITIES.indexOf(level) + 1)

/** Whether the directive permits research data of any content, up to the table's level. */
export function permitsExport(terms: DirectiveTerms, use: Export): boolean {
  const { party, purpose, level, timeMs } = use
  const { account = new Uint8Array(32), member = 0 } = party
  const matcher = directiveMatcher([terms], {
    timeMs,
    action: 'export',
    purpose,
    localPurpose: null,
    declared: false,
    scope: 'all',
    requester: { account, member, role: undefined, specialty: undefined, groups: [] },
  })
  return levelsUpTo(level).every((confidentiality) => {
    const flags = encodeFlags({
      class: 'research',
      confidentiality,
      summary: false,
      internal: false,
    })
    const labels = { kinds: [], tags: [], keys: [], flags: [flags], indexes: [[]] }
    return matcher.rulingsOn({ labels, at: 0 })[0]!.effect === 'permit'
  })
}

/** The content of a table is unknown, so a refusal of any part of the data counts. */
export function refusesExport({ rules }: DirectiveTerms, use: Export): boolean {
  const refuses = (position: number): boolean => {
    if (appliesTo(rules[position]!, use) === 'no') return false
    const exceptions = [...rules.keys()].filter((at) => at > 0 && rules[at]!.parent === position)
    if (exceptions.some(refuses)) return true
    return rules[position]!.effect === 'deny' && !exceptions.some((at) => lifts(rules[at]!, use))
  }
  return refuses(0)
}

/** Whether a rule certainly permits the whole row. */
function lifts(rule: Rule, use: Export): boolean {
  return (
    rule.effect === 'permit' &&
    appliesTo(rule, use) === 'yes' &&
    conditionsOf(rule).every(
      ({ classes, levels }) =>
        classes.includes('research') ||
        levelsUpTo(use.level).every((level) => levels.includes(level)),
    )
  )
}

type Match = 'yes' | 'maybe' | 'no'

function appliesTo(rule: Rule, { party, purpose, timeMs }: Export): Match {
  const { from, until, actions, purposes, localPurposes, actors } = rule
  if (timeMs < from || timeMs >= until) return 'no'
  if (actions.length > 0 && !actions.includes('export')) return 'no'
  const isForAnyPurpose = purposes.length + localPurposes.length === 0
  if (!isForAnyPurpose && !purposes.some((each) => purposeCovers(each, purpose))) return 'no'
  const matches = actors.map((actor) => isActor(actor, party))
  if (actors.length === 0 || matches.includes('yes')) return 'yes'
  return matches.includes('maybe') ? 'maybe' : 'no'
}

/** The ledger keeps no history of roles, specialties and groups, so a later check cannot use them. */
function isActor(actor: Actor, { account, member }: Party): Match {
  if (member === undefined) return 'maybe'
  if (actor.kind === 'member') return actor.value === member ? 'yes' : 'no'
  if (account === undefined) return 'no'
  if (actor.kind === 'account') return equalBytes(actor.value, account) ? 'yes' : 'no'
  return actor.kind === 'group' && actor.value.member !== member ? 'no' : 'maybe'
}
