/** The refusals of other accounts that hold for a merged account (docs/reference/spec/merges.md). */
import { bytesToText, equalBytes } from '../../primitives/bytes.ts'
import { directiveMatcher, isInForce } from '../../primitives/calls/directives/directive-matcher.ts'
import type { Ruling, RuleUse } from '../../primitives/calls/directives/directive-matcher.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import { conditionsOf, isRefusal } from '../../primitives/calls/directives/directives.ts'
import type { Condition, Directive, Rule } from '../../primitives/calls/directives/directives.ts'
import { CONFIDENTIALITIES } from '../../primitives/calls/labels.ts'
import { isSuspended, type FamilySources } from '../guardians/read.ts'
import { keyChanges } from '../guardians/tables.ts'
import { bindersIn, memberOf, restatements, storedMergeRow } from '../identity/merges/tables.ts'
import type { MergeRow } from '../identity/merges/tables.ts'
import type { PersonSources } from '../identity/persons.ts'
import type { Reader } from '../runtime/table.ts'
import { asBinding, directives, earlierDirectives, liveDirectives } from './directives.ts'
import type { ListedDirective } from './directives.ts'

export function liveVersion(
  reader: Reader,
  { id, version }: Pick<ListedDirective, 'id' | 'version'>,
): Directive | undefined {
  const found = reader.get(directives, id)
  return found?.state === 'live' && found.version === version ? found : undefined
}

/** It lapses when either directive changes, and when the account that vouched loses a key. */
function isRestated(sources: FamilySources, refusal: ListedDirective, at: Uint8Array): boolean {
  const { reader, timeMs } = sources
  const found = reader.get(restatements, refusal.id, at)
  if (found?.item.refusal.version !== refusal.version) return false
  if (found.height <= (reader.get(keyChanges, refusal.patient)?.height ?? -1n)) return false
  const { id, version } = found.item.copy
  const copy = asBinding(sources, id, reader.get(directives, id)!)
  return (
    copy?.version === version &&
    (isInForce(copy.terms, timeMs) || !isInForce(refusal.terms, timeMs))
  )
}

/** Each as it stood at the unmerge, until nothing is left of it. */
export const keptRefusals = (sources: PersonSources, { kept }: MergeRow): ListedDirective[] =>
  kept.flatMap(({ id, version }) => {
    const newest = asBinding(sources, id, sources.reader.get(directives, id)!)
    if (newest === undefined) return []
    const { author, terms } = sources.reader.get(earlierDirectives, id, version) ?? newest
    return [{ ...newest, author, terms, version }]
  })

/** Those that have not ended, and that the patient has not signed again for `subject`. */
export function inheritedRefusals(sources: FamilySources, subject: Uint8Array): ListedDirective[] {
  const row = storedMergeRow(sources, subject)
  if (row === undefined) return []
  const { reader, timeMs } = sources
  return bindersIn(row.group, subject)
    .flatMap((account) => liveDirectives(reader, account))
    .filter((each) => isRefusal(each.terms) && !isRestated(sources, each, subject))
    .concat(keptRefusals(sources, row))
    .filter(({ terms }) => timeMs < terms.rules[0]!.until)
}

/** A wrong merge that is undone must not leave a patient closed to break-glass. */
export function withoutStrangers(
  inherited: readonly ListedDirective[],
  { kept }: MergeRow,
): ListedDirective[] {
  const foreign = new Set(kept.flatMap(({ id, isOwn }) => (isOwn ? [] : [bytesToText(id)])))
  return inherited.filter(({ id }) => !foreign.has(bytesToText(id)))
}

/** Those that name `collect`. None outlasts an unmerge, because what is not stored is lost. */
export function inheritedOnCollection(
  sources: FamilySources,
  subject: Uint8Array,
): ListedDirective[] {
  const group = storedMergeRow(sources, subject)?.group
  if (group === undefined) return []
  return inheritedRefusals(sources, subject).filter(
    ({ patient, terms }) =>
      memberOf(group, patient) && terms.rules.some(({ actions }) => actions.includes('collect')),
  )
}

/** Whether a thief may have lifted the refusals of an account that `subject` is merged with. */
export const isBinderInDoubt = (
  reader: Reader,
  { group }: MergeRow,
  subject: Uint8Array,
): boolean =>
  bindersIn(group, subject).some(
    (id) => isSuspended(reader, id) || (reader.get(keyChanges, id)?.pausedUpTo ?? null) !== null,
  )

/** An entry without labels may meet this condition, and never certainly does. */
const UNKNOWN: Condition = { levels: [], classes: [], kinds: ['type'], tags: [], doubtful: [] }
const ALWAYS: Condition = { ...UNKNOWN, levels: [...CONFIDENTIALITIES] }
const UNLABELLED: Labelled = {
  labels: { kinds: [], tags: [], keys: [], flags: [0], indexes: [[]] },
  at: 0,
}

const covers = (wider: Condition, { levels, classes, tags }: Condition): boolean =>
  levels.every((each) => wider.levels.includes(each)) &&
  classes.every((each) => wider.classes.includes(each)) &&
  tags.every((tag, at) => at < wider.tags.length && equalBytes(tag, wider.tags[at]!))

/** An exception that repeats a condition of its refusal meets it wherever that refusal holds. */
function blur(rule: Rule, _: number, rules: readonly Rule[]): Rule {
  const parent = rules[rule.parent]!
  const refused = rule.effect === 'permit' && parent.effect === 'deny' ? conditionsOf(parent) : []
  const blurred = (own: Condition): Condition =>
    refused.some((each) => covers(own, each)) ? ALWAYS : UNKNOWN
  return {
    ...rule,
    labels: rule.labels && blurred(rule.labels),
    filters: rule.filters.map(blurred),
  }
}

/** For each directive, `deny` if it could refuse this use of any entry at all. */
export function rulingsOnAnything(listed: readonly Directive[], use: RuleUse): readonly Ruling[] {
  const blurred = listed.map(({ terms }) => ({ ...terms, rules: terms.rules.map(blur) }))
  return directiveMatcher(blurred, use).rulingsOn(UNLABELLED)
}
