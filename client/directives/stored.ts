/** Lists an account's grants and directives in one form, and finds a consent's counterparts. */
import { compareBytes, equalBytes, fromHex, toHex } from '../../primitives/bytes.ts'
import { actor, condition, directiveTerms } from '../../primitives/calls/directives/directives.ts'
import type {
  Condition,
  DirectiveTerms,
  Rule,
} from '../../primitives/calls/directives/directives.ts'
import type { Action, CoarseClass } from '../../primitives/calls/labels.ts'
import type { Purpose } from '../../primitives/calls/purposes.ts'
import { encode } from '../../primitives/codec.ts'
import type { Schema } from '../../primitives/codec.ts'
import { errorCode } from '../../primitives/error.ts'
import type { RpcConsent } from '../../primitives/rpc-types.ts'
import type { TagDictionary } from '../../privacy/tags.ts'
import type { Account } from '../account.ts'
import { listDirectives } from '../actions/directives.ts'
import type { ListedDirective } from '../actions/directives.ts'
import type { ListedTerms } from '../charts/same-consent.ts'
import type { Client } from '../create-client.ts'
import { canonicalCondition } from '../fhir-consent/conditions.ts'
import { guessDataPeriod } from '../fhir-consent/data-period.ts'
import { withCommonMeanings } from '../fhir-consent/export-conditions.ts'
import { collectPages } from '../pages.ts'
import { levelsUpTo } from './choices.ts'
import { dateCondition, isAboutDates, NO_CONDITION } from './data-choices.ts'

/** A patient's account at one hospital, and who signs for it. */
export interface PatientAccount {
  readonly patient: Uint8Array
  readonly member: number
  /** The patient's own account, or a representative's. */
  readonly account: Account
  /** Undefined if the wallet has no tag key. */
  readonly tags: TagDictionary | undefined
}

/** A grant has the terms of a directive that means the same. */
export interface StoredConsent extends Pick<
  ListedDirective,
  'id' | 'version' | 'status' | 'keepsLimits' | 'carried' | 'restriction' | 'ended' | 'terms'
> {
  readonly kind: 'grant' | 'directive'
  readonly author: Uint8Array
  /** The block of this version. */
  readonly changedAt?: number
  /** Known for directives only. */
  readonly changedAtMs?: number
}

type Cancel = { readonly signal?: AbortSignal | undefined }

/** As `listDirectives`, but empty on a network that has none yet. */
export function directivesIfAny(
  client: Client,
  options: Parameters<typeof listDirectives>[1],
): Promise<ListedDirective[]> {
  return listDirectives(client, options).catch((error: unknown) => {
    // A node of release 0.1.0 does not know the method.
    if (['UPGRADE_VOTE_MISSING', 'RPC_METHOD_UNKNOWN'].includes(errorCode(error) ?? '')) return []
    throw error
  })
}

/** A lagging node would hide the very consent that is looked for, so these reads are linearizable. */
export async function storedDirectives(
  client: Client,
  { patient, account }: PatientAccount,
  { signal }: Cancel = {},
): Promise<StoredConsent[]> {
  const options = { patient, account, consistency: 'linearizable' } as const
  const listed = await directivesIfAny(client, { ...options, ...(signal && { signal }) })
  return listed.map((each) => ({ ...each, kind: 'directive' }))
}

/** Grants, then directives, each newest first. */
export async function storedConsents(
  client: Client,
  at: PatientAccount,
  { signal }: Cancel = {},
): Promise<StoredConsent[]> {
  const params = { patient: toHex(at.patient), consistency: 'linearizable' } as const
  const signed = { account: at.account, ...(signal && { signal }) }
  const [grants, directives] = await Promise.all([
    collectPages((page) => client.callSigned('consent_list', { ...params, ...page }, signed)),
    storedDirectives(client, at, { signal }),
  ])
  const tags = at.tags && withCommonMeanings(at.tags)
  return [...grants.map((each) => storedGrant(each, at.patient, tags)), ...directives]
}

/** The directive that means the same. */
export function grantAsDirective(
  grant: ListedTerms,
  tags: TagDictionary | undefined,
): DirectiveTerms {
  const { grantee, requires, classes } = grant
  const groups = requires.map((group): Condition => {
    const bytes = group.map(fromHex)
    return { ...NO_CONDITION, kinds: [tags?.meaningOf(bytes[0]!)?.kind ?? 'code'], tags: bytes }
  })
  const root: Rule = {
    parent: 0,
    effect: 'permit',
    from: BigInt(grant.from),
    until: BigInt(grant.until),
    actors: [
      typeof grantee?.account === 'string'
        ? { kind: 'account', value: fromHex(grantee.account) }
        : { kind: 'member', value: grantee?.member ?? 0 },
    ],
    actions: grant.actions as Action[],
    purposes: grant.purposes as Purpose[],
    localPurposes: [],
    labels: levelsUpTo(grant.confidentialityMax),
    filters:
      classes.length > 0
        ? [...groups, { ...NO_CONDITION, classes: classes as CoarseClass[] }]
        : groups,
  }
  return { active: true, exclusive: false, document: null, rules: [root] }
}

export function storedGrant(
  grant: RpcConsent,
  patient: Uint8Array,
  tags: TagDictionary | undefined,
): StoredConsent {
  return {
    kind: 'grant',
    id: fromHex(grant.id),
    version: grant.version,
    status: grant.status === 'active' ? 'active' : 'revoked',
    author: patient,
    changedAt: grant.changedAt,
    ...(grant.restriction && { restriction: grant.restriction }),
    ...(grant.ended && { ended: grant.ended }),
    terms: grantAsDirective(grant, tags),
  }
}

/** Not revoked and not expired. It may begin later. */
export const isCurrent = ({ status, terms }: StoredConsent, nowMs: number): boolean =>
  status === 'active' && terms.rules[0]!.until > nowMs

/** Whether the ledger lets it permit nothing, whatever its terms say. */
export const opensNothing = ({
  restriction,
  ended,
}: {
  readonly restriction?: StoredConsent['restriction']
  readonly ended?: StoredConsent['ended']
}): boolean => ended !== undefined || restriction === 'paused' || restriction === 'void'

/** A stopped sharing whose limits have not ended. */
export const isLimiting = ({ keepsLimits, terms }: StoredConsent, nowMs: number): boolean =>
  keepsLimits === true && terms.rules[0]!.until > nowMs

export const hasEffect = ({ rules }: DirectiveTerms, effect: Rule['effect']): boolean =>
  rules.some((rule) => rule.effect === effect)

function mapConditions(
  terms: DirectiveTerms,
  convert: (each: Condition) => Condition,
): DirectiveTerms {
  const rules = terms.rules.map((rule) => ({
    ...rule,
    labels: rule.labels && convert(rule.labels),
    filters: rule.filters.map(convert),
  }))
  return { ...terms, rules }
}

/** Whether two directives of one account have the same rules from now on, in any order of their lists. */
export function meansTheSame(a: DirectiveTerms, b: DirectiveTerms, nowMs: number): boolean {
  const sorted = <T>(items: readonly T[], schema: Schema<T>): T[] =>
    items.toSorted((x, y) => compareBytes(encode(schema, x), encode(schema, y)))
  const canonical = (terms: DirectiveTerms): Uint8Array => {
    const rules = mapConditions(terms, canonicalCondition).rules.map((rule) => ({
      ...rule,
      from: rule.from <= nowMs ? 0n : rule.from,
      actors: sorted(rule.actors, actor),
      actions: rule.actions.toSorted(),
      purposes: rule.purposes.toSorted(),
      filters: sorted(rule.filters, condition),
    }))
    return encode(directiveTerms, { ...terms, document: null, rules })
  }
  return equalBytes(canonical(a), canonical(b))
}

/** The same terms under another account's tags. Undefined if the wallet cannot name a tag. */
export function translated(
  terms: DirectiveTerms,
  from: TagDictionary | undefined,
  to: TagDictionary | undefined,
): DirectiveTerms | undefined {
  const source = from && withCommonMeanings(from)
  let isComplete = true
  const translate = (tag: Uint8Array): Uint8Array => {
    const meaning = source?.meaningOf(tag)
    if (meaning !== undefined && to !== undefined) return to.tagOf(meaning)
    isComplete = false
    return tag
  }
  const result = mapConditions(terms, (each) => {
    const period = from && isAboutDates(each) ? guessDataPeriod(each, from) : undefined
    if (period !== undefined && to !== undefined) return dateCondition(period, to)
    return { ...each, tags: each.tags.map(translate), doubtful: each.doubtful.map(translate) }
  })
  return isComplete ? result : undefined
}
