/** What a patient's grants and directives say about one use, with the implicit policy behind them. */
import { equalBytes } from '../../primitives/bytes.ts'
import { isAllergyRefusal } from '../../primitives/calls/charts/allergy-mark.ts'
import { ROLES } from '../../primitives/calls/attributes.ts'
import { directiveMatcher, isInForce } from '../../primitives/calls/directives/directive-matcher.ts'
import type { RuleUse, Ruling } from '../../primitives/calls/directives/directive-matcher.ts'
import type { Labelled } from '../../primitives/calls/directives/condition-bits.ts'
import type { Action } from '../../primitives/calls/labels.ts'
import { isWithinConfidentiality } from '../../primitives/calls/labels.ts'
import { decodeFlags } from '../../primitives/calls/charts/pack-labels.ts'
import type { ImplicitPolicy } from '../../primitives/calls/policy.ts'
import { purposeCovers } from '../../primitives/calls/purposes.ts'
import { hash } from '../../primitives/hash.ts'
import { memoize } from '../../primitives/collections/memoize.ts'
import { AUTHORITY_PROTOCOL } from '../../primitives/protocol.ts'
import { liveConsents } from '../consent/basis.ts'
import type { Basis } from '../consent/basis.ts'
import { coversUse } from '../consent/coverage.ts'
import { directives as directiveRows, isStopped, liveDirectives } from '../consent/directives.ts'
import type { ListedDirective } from '../consent/directives.ts'
import {
  inheritedRefusals,
  isBinderInDoubt,
  rulingsOnAnything,
  withoutStrangers,
} from '../consent/inherited.ts'
import { personFacts } from '../consent/person-facts.ts'
import { consents } from '../consent/tables.ts'
import { permitCap } from '../guardians/levels.ts'
import { namesPerson } from '../guardians/oversight.ts'
import { keyChanges } from '../guardians/tables.ts'
import { accounts, certifiedValue } from '../identity/accounts.ts'
import { storedMergeRow } from '../identity/merges/tables.ts'
import { lendersTo } from '../identity/persons.ts'
import { authorLimit, isAuthorInDoubt, isFormerAuthor } from './authors.ts'
import { byPreference, entryMatcher } from './entry-matcher.ts'
import { withKeptLimits } from './kept-limits.ts'
import { sensitiveJudge } from './sensitive-judge.ts'
import { NO_CONSENT } from './verdict.ts'
import type { UseSources, Verdict } from './verdict.ts'
import type { ConsentJudge } from './verdict.ts'
import { wasRecordedBy } from '../consent/paper/tables.ts'

/** The basis of a permit that rests on the implicit policy. */
export const IMPLICIT_BASIS: Uint8Array = hash('implicit-basis')

/** Sharing on and exporting always need the patient's own consent. */
const IMPLICIT_ACTIONS: readonly Action[] = ['query', 'read', 'write', 'append']
const CLINICAL_ROLES: readonly (number | undefined)[] = (
  ['physician', 'nurse', 'pharmacist', 'therapist', 'midwife', 'dentist', 'paramedic'] as const
).map((role) => ROLES[role])

export interface ConsentUse extends Pick<
  RuleUse,
  'purpose' | 'localPurpose' | 'scope' | 'formerKeepers'
> {
  /** Only a directive that allows anonymous requests is a ground for one. */
  readonly isAnonymous?: boolean
  readonly subject: Uint8Array
  readonly requester: Uint8Array
  readonly action: Action
  readonly implicit: ImplicitPolicy
  /** A ground that needs no consent. Every refusal and kept limit binds it. */
  readonly standing?: Verdict | undefined
  /** The requester's open emergency for this patient, if the purpose is BTG. */
  readonly emergency: { readonly full: boolean; readonly until: bigint } | undefined
}

const flagsAt = ({ labels, at }: Labelled): ReturnType<typeof decodeFlags> =>
  decodeFlags(labels.flags[at]!)

export const isInSummary = (item: Labelled): boolean => flagsAt(item).summary

export const isUpTo =
  (max: ReturnType<typeof flagsAt>['confidentiality']) =>
  (item: Labelled): boolean =>
    isWithinConfidentiality(flagsAt(item).confidentiality, max)

const isNormal = isUpTo('N')

/** `only` limits the grounds to those that an earlier decision named. Refusals always count. */
export function consentJudge(
  sources: UseSources,
  use: ConsentUse,
  only?: readonly Uint8Array[],
): ConsentJudge {
  const { reader, timeMs } = sources
  const isPaused = pauseOf(sources, use)
  const mayRestOn = (id: Uint8Array): boolean =>
    (only?.some((each) => equalBytes(each, id)) ?? true) && !isPaused(id)
  const directives = liveDirectives(reader, use.subject).filter(({ terms }) =>
    isInForce(terms, timeMs),
  )
  const merged = storedMergeRow(sources, use.subject)
  const inherited = (merged ? inheritedRefusals(sources, use.subject) : []).filter(({ terms }) =>
    isInForce(terms, timeMs),
  )
  const isOverridden =
    use.isAnonymous === true ||
    [...directives, ...inherited].some(({ terms }) => terms.exclusive) ||
    (merged !== undefined && isBinderInDoubt(reader, merged, use.subject))
  // A representative must not share what an inherited refusal closes to them.
  const isAuthorFree = ({ author, patient }: ListedDirective): boolean =>
    equalBytes(author, patient) || !namesPerson(sources, inherited, author)
  const binding =
    merged && use.scope === 'emergency' ? withoutStrangers(inherited, merged) : inherited
  const exact = binding.filter(({ terms }) => isAllergyRefusal(terms))
  const blurred = binding.filter((each) => !exact.includes(each))
  const opensSensitive =
    use.scope === 'emergency' &&
    sources.protocol >= AUTHORITY_PROTOCOL &&
    mayRestOn(IMPLICIT_BASIS) &&
    !(merged !== undefined && isBinderInDoubt(reader, merged, use.subject))
  const consentJudges = (isGround: (id: Uint8Array) => boolean): (ConsentJudge | undefined)[] => [
    grantsJudge(sources, use, isGround),
    directivesJudge(sources, use, directives, (each) => isGround(each.id) && isAuthorFree(each)),
  ]
  const judgeSensitive = (): ConsentJudge => {
    const asked = ruleUse(sources, use, [...directives, ...blurred])
    const isSecondStep = use.emergency?.full === true
    const facts = { subject: use.subject, isSecondStep, asked, own: directives, exact, blurred }
    return sensitiveJudge(sources, facts, IMPLICIT_BASIS)
  }
  const { standing } = use
  const judge = strongestOf([
    ...consentJudges(mayRestOn),
    inheritedJudge(
      sources,
      use,
      blurred.filter((each) => !isStopped(each)),
    ),
    directivesJudge(sources, use, exact, () => false),
    opensSensitive ? judgeSensitive() : undefined,
    standing && { overall: standing, on: () => standing },
    isOverridden || !mayRestOn(IMPLICIT_BASIS) ? undefined : implicitJudge(sources, use),
  ])
  const stopped = { own: directives.filter(isStopped), inherited: blurred.filter(isStopped) }
  if (stopped.own.length + stopped.inherited.length === 0) return judge
  const asked = ruleUse(sources, use, [...stopped.own, ...stopped.inherited])
  return withKeptLimits(sources, { ...stopped, use: asked }, judge, (isUnbound) =>
    strongestOf(consentJudges((id) => mayRestOn(id) && isUnbound(id))),
  )
}

function strongestOf(candidates: readonly (ConsentJudge | undefined)[]): ConsentJudge {
  const judges = candidates.filter((each) => each !== undefined)
  const strongest = (verdicts: readonly Verdict[]): Verdict =>
    verdicts.find(({ cause }) => cause === 'refusal') ??
    verdicts.find(({ ground }) => ground !== undefined) ??
    NO_CONSENT
  return {
    overall: strongest(judges.map(({ overall }) => overall)),
    on: (items) => strongest(judges.map((judge) => judge.on(items))),
  }
}

/**
 * After a theft, earlier consents permit nothing until the patient has reviewed them. The implicit
 * policy waits too, because the thief may have lifted the refusals that limited it.
 */
function pauseOf({ reader, protocol }: UseSources, use: ConsentUse): (id: Uint8Array) => boolean {
  const mayPause = protocol >= AUTHORITY_PROTOCOL && use.scope !== 'personal'
  const upTo = mayPause ? (reader.get(keyChanges, use.subject)?.pausedUpTo ?? null) : null
  if (upTo === null) return () => false
  return (id) =>
    ((reader.get(consents, id) ?? reader.get(directiveRows, id))?.sinceHeight ?? 0n) <= upTo
}

function grantsJudge(
  sources: UseSources,
  use: ConsentUse,
  mayRestOn: (id: Uint8Array) => boolean,
): ConsentJudge | undefined {
  if (use.scope !== 'all' || use.localPurpose !== null || use.isAnonymous) return undefined
  const { reader, timeMs, charge } = sources
  const { member } = reader.get(accounts, use.requester)!
  const lenders = lendersTo(sources, use.requester)
  const grants = liveConsents(reader, use.subject, use.requester, member, lenders)
    .filter(({ id, terms }) => coversUse(terms, { ...use, timeMs }) && mayRestOn(id))
    .sort(byPreference)
  if (grants.length === 0) return undefined
  for (const { terms } of grants) for (const group of terms.requires) charge?.(group.length)
  const match = entryMatcher(grants)
  const verdictOf = memoize((grant: Basis | undefined): Verdict => {
    if (grant === undefined) return NO_CONSENT
    const { id, terms } = grant
    const consent = { id, version: reader.get(consents, id)!.version, rule: 0 }
    return { cause: 'consent', ground: { id, until: terms.until }, consent }
  })
  return { overall: verdictOf(grants[0]), on: (items) => verdictOf(match(items)) }
}

function ruleUse(
  sources: UseSources,
  use: ConsentUse,
  listed: readonly ListedDirective[],
): RuleUse {
  const requester = personFacts(sources, use.requester, listed)
  // An ordinary request must not get around the second step, of which the patient is told.
  const declared = use.emergency !== undefined && (use.emergency.full || use.scope === 'emergency')
  return { ...use, timeMs: sources.timeMs, requester, declared }
}

/** Another account's tags mean nothing here, so its refusal of anything closes everything. */
function inheritedJudge(
  sources: UseSources,
  use: ConsentUse,
  inherited: readonly ListedDirective[],
): ConsentJudge | undefined {
  if (inherited.length === 0) return undefined
  const rulings = rulingsOnAnything(inherited, ruleUse(sources, use, inherited))
  for (const [at, ruling] of rulings.entries()) {
    if (ruling.effect !== 'deny') continue
    const { id, version } = inherited[at]!
    const overall: Verdict = { cause: 'refusal', consent: { id, version, rule: ruling.rule } }
    return { overall, on: () => overall }
  }
  return undefined
}

function directivesJudge(
  sources: UseSources,
  use: ConsentUse,
  listed: readonly ListedDirective[],
  mayPermit: (directive: ListedDirective) => boolean,
): ConsentJudge | undefined {
  const directives = listed.filter((each) => !isStopped(each))
  if (directives.length === 0) return undefined
  const matcher = directiveMatcher(
    directives.map(({ terms }) => terms),
    ruleUse(sources, use, directives),
    sources,
  )
  const caps = directives.map((each) => permitCap(sources, each))
  const grounds = directives.map((each, position) =>
    mayPermit(each) &&
    !wasRecordedBy(sources, each, use.requester) &&
    !isFormerAuthor(sources, each, use.requester) &&
    caps[position] !== null &&
    !isAuthorInDoubt(sources, each)
      ? { id: each.id, until: each.terms.rules[0]!.until }
      : undefined,
  )
  const verdicts = directives.map(({ id, version, terms }, position) =>
    memoize((rule: number): Verdict => {
      const consent = { id, version, rule }
      // A permit that only cancels a refusal names the permit above it, so the effect is the rule's.
      if (terms.rules[rule]!.effect === 'deny') return { cause: 'refusal', consent }
      return { cause: 'consent', ground: grounds[position]!, consent }
    }),
  )
  const limit = use.scope === 'personal' ? undefined : authorLimit(sources, listed, use)
  const combine = (
    perItem: readonly (readonly Ruling[])[],
    items?: readonly Labelled[],
  ): Verdict => {
    for (const rulings of perItem) {
      const position = rulings.findIndex(({ effect }) => effect === 'deny')
      const ruling = position === -1 ? undefined : rulings[position]
      if (ruling?.effect === 'deny') return verdicts[position]!(ruling.rule)
    }
    for (const [position, ruling] of perItem[0]!.entries()) {
      if (ruling.effect !== 'permit' || grounds[position] === undefined) continue
      const cap = caps[position]!
      if (cap !== 'V' && items !== undefined && !items.every(isUpTo(cap))) continue
      if (items !== undefined && limit?.(directives[position]!, items) === false) continue
      if (perItem.every((rulings) => rulings[position]!.effect === 'permit'))
        return verdicts[position]!(ruling.rule)
    }
    return NO_CONSENT
  }
  return {
    overall: combine([matcher.overall]),
    on: (items) => combine(items.map(matcher.rulingsOn), items),
  }
}

/** The base policies of IHE PCF. None of them opens restricted data. */
export function implicitJudge(
  { reader, timeMs }: UseSources,
  use: Omit<ConsentUse, 'subject'>,
): ConsentJudge | undefined {
  const { implicit, emergency, requester } = use
  if (implicit === 'deny' || use.scope !== 'all' || !IMPLICIT_ACTIONS.includes(use.action))
    return undefined
  if (implicit === 'break-glass-only' && emergency === undefined) return undefined
  if (implicit === 'basic-normal') {
    const { member } = reader.get(accounts, requester)!
    const isTreatment = use.localPurpose === null && purposeCovers('TREAT', use.purpose)
    const role = certifiedValue(reader, requester, 'role', member, timeMs)
    if (!isTreatment || !CLINICAL_ROLES.includes(role)) return undefined
  }
  const limit = implicit === 'break-glass-only' ? emergency : undefined
  const overall: Verdict = {
    cause: 'implicit',
    ground: { id: IMPLICIT_BASIS, until: limit?.until },
  }
  const opens = (item: Labelled): boolean =>
    isNormal(item) && (limit?.full !== false || isInSummary(item))
  return { overall, on: (items) => (items.every(opens) ? overall : NO_CONSENT) }
}
