/**
 * Describes a patient's consents and refusals for the officer who records her choices on paper. On
 * the ledger, rules name opaque tags. Here they are decoded, so the portal can put them in words.
 *
 * A directive is one consent or refusal on the ledger. A sharing is a directive that permits. A
 * choice is what one paper form adds and ends, with one part for each of her accounts.
 */
import { granteeOf } from '../../../client/directives/targets.ts'
import { emergencyRuleOf } from '../../../client/emergency/rules.ts'
import type { PaperEffect, PaperInForce, PaperTerms } from '../../../client/paper/types.ts'
import { choicesOf, plainRules } from '../../../client/portal/sharing/plain-rules.ts'
import {
  isStopped,
  liveDirectives,
  type ListedDirective,
} from '../../../contracts/consent/directives.ts'
import { isSharing } from '../../../contracts/consent/limits.ts'
import { findEnded } from '../../../contracts/consent/paper/checks.ts'
import type { FamilySources } from '../../../contracts/guardians/read.ts'
import { equalBytes, fromHex, toHex } from '../../../primitives/bytes.ts'
import type { Directive } from '../../../primitives/calls/directives/directives.ts'
import type { PaperChoice } from '../../../primitives/calls/paper.ts'
import type { TagDictionary } from '../../../privacy/tags.ts'

/**
 * The tag dictionary of each of a patient's accounts, by account in hex, in the order of a choice's
 * parts. It is undefined where the custodian has no tag key.
 */
export type AccountTags = ReadonlyMap<string, TagDictionary | undefined>

type Terms = Pick<Directive, 'patient' | 'terms'>

/**
 * Decodes a directive's rules, with its sharing choices if it has any, or else its emergency rule.
 */
function describeTerms(
  { timeMs }: FamilySources,
  accounts: AccountTags,
  { patient, terms }: Terms,
): PaperTerms {
  const tags = accounts.get(toHex(patient))
  const rules = plainRules(terms, tags, Number(timeMs))
  const grantee = granteeOf({ terms })
  const sharingChoices = grantee && choicesOf(terms, grantee, tags, Number(timeMs))
  if (sharingChoices === undefined) return { rules, emergency: emergencyRuleOf(terms) }
  const { grantee: _, ...choices } = sharingChoices
  return { rules, choices }
}

const listInForce = ({ reader, timeMs }: FamilySources, accounts: AccountTags): ListedDirective[] =>
  [...accounts.keys()]
    .flatMap((account) => liveDirectives(reader, fromHex(account)))
    .filter(({ terms }) => terms.active && timeMs < terms.rules[0]!.until)

/** Describes what a choice would add and end, and whether other refusals would remain. */
export function describeChoice(
  sources: FamilySources,
  accounts: AccountTags,
  { kind, parts }: PaperChoice,
): PaperEffect {
  function describeDistinct(list: readonly Terms[]): PaperTerms[] {
    const described = list.map((each) => describeTerms(sources, accounts, each))
    return [...new Map(described.map((each) => [JSON.stringify(each), each])).values()]
  }
  const added = parts.flatMap(({ patient, terms }) => (terms === null ? [] : [{ patient, terms }]))
  const ended = parts.flatMap((part) => findEnded(sources.reader, part))
  const leavesRefusals = listInForce(sources, accounts).some(
    ({ id, terms }) => !isSharing(terms) && !ended.some((each) => equalBytes(each.id, id)),
  )
  return { kind, adds: describeDistinct(added), ends: describeDistinct(ended), leavesRefusals }
}

/** Classifies a directive. A sharing that was stopped counts only for its `limits`. */
function statusOf(directive: ListedDirective): PaperInForce['status'] {
  if (!isSharing(directive.terms)) return 'refusal'
  return isStopped(directive) ? 'limits' : 'sharing'
}

/** Describes the directives in force. Those that mean the same are listed as one. */
export function describeInForce(sources: FamilySources, accounts: AccountTags): PaperInForce[] {
  const described = listInForce(sources, accounts).map((each) => ({
    id: toHex(each.id),
    meaning: { ...describeTerms(sources, accounts, each), status: statusOf(each) },
  }))
  const byMeaning = Map.groupBy(described, ({ meaning }) => JSON.stringify(meaning))
  return [...byMeaning.values()].map((sameMeaning) => ({
    ...sameMeaning[0]!.meaning,
    consents: sameMeaning.map(({ id }) => id),
  }))
}
