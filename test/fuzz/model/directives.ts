// What a patient's directives say, after docs/reference/spec/consent.md.
//
// The model gives two bounds, not one answer. `may`: the ledger is allowed to open this. `must`: it
// has to. They differ only where exceptions nest, which keeps the model small.
import { capOf, represents } from './appointments.ts'
import { attributeOf, isInGroup } from './identity.ts'
import { inheritedBy } from './merges.ts'
import { couldBe, lendersOf, ofPerson } from './persons.ts'

const NO = 0
const MAYBE = 1
const YES = 2

/** The purposes that the generators use, each with its parent in HL7 PurposeOfUse. */
export const PARENTS = {
  TREAT: null,
  COC: 'TREAT',
  ETREAT: 'TREAT',
  BTG: 'ETREAT',
  HRESCH: null,
  HOPERAT: null,
  HPAYMT: null,
  HMARKT: null,
  PATRQT: null,
  FAMRQT: 'PATRQT',
  PWATRNY: 'PATRQT',
}

export const ancestry = (purpose) => (purpose ? [purpose, ...ancestry(PARENTS[purpose])] : [])
export const covers = (wider, purpose) => ancestry(purpose).includes(wider)

function isActor(facts, { kind, value }, id) {
  const account = facts.accounts.get(id)
  if (kind === 'account') return value === id
  if (kind === 'member') return value === account.member
  if (kind === 'group')
    return value.member === account.member && isInGroup(facts, account, value.group)
  return value === attributeOf(facts, account, kind === 'specialty' ? kind : 'role')
}

/** Whether the actor is, or for a sign-in could be, an account of the requester's person. */
const isOfPerson = (facts, actor, { requester, account }) =>
  ofPerson(facts, requester).some((id) => isActor(facts, actor, id)) ||
  (actor.kind === 'account' && couldBe(facts, account, actor.value))

function matchActor(facts, actor, use) {
  const { kind, value } = actor
  const { requester, account } = use
  const isRole = kind === 'role' || kind === 'anonymous'
  if ((isRole ? [requester] : lendersOf(facts, requester)).some((id) => isActor(facts, actor, id)))
    return YES
  const isAnonymous = account.kind === 'anonymous'
  const isPossible =
    isOfPerson(facts, actor, use) ||
    (kind === 'group' &&
      value.member === account.member &&
      (isAnonymous || account.signIn === 'unmatched')) ||
    (isAnonymous &&
      (kind === 'account' || (kind === 'specialty' && !attributeOf(facts, account, kind))))
  return isPossible ? MAYBE : NO
}

function matchPurpose({ purposes, localPurposes }, { purpose, localPurpose, isDeclared }) {
  if (purposes.length + localPurposes.length === 0 || localPurposes.includes(localPurpose))
    return YES
  const matching = purposes.filter((each) => covers(each, purpose))
  if (matching.length === 0) return NO
  return localPurpose || (!isDeclared && matching.every((each) => each === 'BTG')) ? MAYBE : YES
}

function meets(condition, labels) {
  const hasAny = (tags) => labels.tags.some((tag) => tags.includes(tag))
  if (condition === null || condition.levels.includes(labels.level)) return YES
  if (condition.classes.includes(labels.class) || hasAny(condition.tags)) return YES
  const isUnsure = condition.kinds.some((kind) => !labels.kinds.includes(kind))
  return isUnsure || hasAny(condition.doubtful) ? MAYBE : NO
}

function matchRule(facts, rule, use, labels) {
  if (facts.now < rule.from || facts.now >= rule.until) return NO
  if (rule.actions.length > 0 && !rule.actions.includes(use.action)) return NO
  const actors = rule.actors.map((actor) => matchActor(facts, actor, use))
  const filters = rule.filters.map((each) => meets(each, labels))
  return Math.min(
    actors.length === 0 ? YES : Math.max(...actors),
    matchPurpose(rule, use),
    ...filters,
  )
}

const isForEmergencies = ({ purposes }) => purposes.some((each) => covers('ETREAT', each))

/** Each rule with the path from the root to it, and how surely that whole path applies. */
function judged(facts, { rules }, use, labels) {
  const all = []
  for (const [at, rule] of rules.entries()) {
    const parent = at === 0 ? undefined : all[rule.parent]
    const unlabelled = Math.min(parent?.below ?? YES, matchRule(facts, rule, use, labels))
    const match = Math.min(unlabelled, meets(rule.labels, labels))
    // The labels of a permit root do not bind its exceptions.
    const below = at === 0 && rule.effect === 'permit' ? unlabelled : match
    const own = Math.min(matchRule(facts, rule, use, labels), meets(rule.labels, labels))
    all.push({ rule, path: [...(parent?.path ?? []), rule], match, below, own })
  }
  return all
}

const directivesOf = (facts, subject) =>
  [...facts.consents.values()].filter(
    ({ patient, terms }) => patient === subject && terms.rules && terms.active,
  )

/** It means the same at every account, and is left out of what the model inherits. */
const isAllergyRefusal = ({ rules }) =>
  rules.length === 1 && String(rules[0].purposes) === 'BTG' && rules[0].actions.length === 2

/** Another account's refusal of any data closes all data. Its permits open nothing. */
const inheritedOf = (facts, subject, scope) =>
  inheritedBy(facts, subject, scope)
    .filter(({ terms }) => terms.rules && terms.active && !isAllergyRefusal(terms))
    .map(({ terms, ...rest }) => {
      const rules = terms.rules.map((rule) => ({ ...rule, labels: null, filters: [] }))
      return { ...rest, terms: { ...terms, rules } }
    })

/** Once a consent follows a stop, the model leaves open whether the kept limits bind it. */
export function inForce(facts, subject, bound, scope = 'all') {
  const isPassed = ({ patient, stoppedAt }) =>
    [subject, patient].some((id) => facts.accounts.get(id).consentedAt >= stoppedAt)
  return [...directivesOf(facts, subject), ...inheritedOf(facts, subject, scope)]
    .filter(({ terms: { rules } }) => rules[0].from <= facts.now && facts.now < rules[0].until)
    .filter((each) => bound === 'must' || !isPassed(each))
}

/** Whether a directive that refuses anything has an account of this person in any of its rules. */
export const isEverNamed = (facts, subject, id) =>
  directivesOf(facts, subject).some(
    ({ terms: { rules } }) =>
      rules.some(({ effect }) => effect === 'deny') &&
      rules.some(({ actors }) => actors.some(({ value }) => ofPerson(facts, id).includes(value))),
  )

/** After a theft, what was written before permits nothing until the patient has reviewed it. */
export const isPaused = (facts, subject, height = 0n) =>
  height <= facts.families.get(subject)?.pausedUpTo

/** Whether a deny rule names the requester's institution, or spares one that kept the chart before. */
function isAgainstSuccessor({ account, formerKeepers = [] }, path, all) {
  const named = (rule, kinds) =>
    rule.actors.filter(({ kind }) => kinds.includes(kind)).map(({ value }) => value.member ?? value)
  const exceptions = all.filter((each) => each.path.at(-2) === path.at(-1))
  const isSpared = (member) =>
    exceptions.some(
      ({ rule }) => rule.effect === 'permit' && named(rule, ['member']).includes(member),
    )
  const isNamed = path.some((rule) => named(rule, ['member', 'group']).includes(account.member))
  return formerKeepers.some((member) => isNamed || isSpared(member))
}

/**
 * `scope` says which refusals hold: `all`, those for an `emergency`, or only the `personal` ones,
 * which name the requester's account. With `use.formerKeepers`, those of a successor hold too.
 */
export function rulings(facts, use, labels, scope, bound) {
  const isAnonymous = use.account.kind === 'anonymous'
  const names = (kind) => (rule) =>
    rule.actors.some((actor) => actor.kind === kind && isOfPerson(facts, actor, use))
  let isRefused = false
  let isPermitted = false
  for (const { terms, patient, author, height, stoppedAt, cap, officers = [] } of inForce(
    facts,
    use.subject,
    bound,
    scope,
  )) {
    const highest = capOf(facts, { patient, author, height, cap }, bound)
    const isWithinCap =
      highest !== null && 'ULMNRV'.indexOf(labels.level) <= 'ULMNRV'.indexOf(highest)
    const isInDoubt =
      facts.protocol >= 3 &&
      author !== patient &&
      (facts.accounts.get(author).suspended ||
        isPaused(facts, author, height) ||
        height <= facts.accounts.get(author).recoveredAt)
    const isRecorder = ofPerson(facts, use.requester).some((id) => officers.includes(id))
    const isFormerAuthor =
      facts.protocol >= 5 &&
      author !== patient &&
      ofPerson(facts, use.requester).includes(author) &&
      !represents(facts, patient, author)
    const mayPermit =
      !isRecorder &&
      !isFormerAuthor &&
      !isInDoubt &&
      isWithinCap &&
      patient === use.subject &&
      stoppedAt === undefined
    // How far a refusal of a representative limits what that one wrote is left open.
    const isLimited =
      bound === 'must' && author !== use.subject && isEverNamed(facts, use.subject, author)
    const all = judged(facts, terms, use, labels)
    const isInScope =
      scope === 'all' || (scope === 'emergency' && terms.rules.some(isForEmergencies))
    const permits = all.filter(({ rule }) => rule.effect === 'permit')
    for (const { rule, path, match } of all) {
      if (rule.effect === 'deny') {
        const isAimed = path.some(names('account')) || isAgainstSuccessor(use, path, all)
        const holds = match !== NO && (isInScope || isAimed)
        const hasException = permits.some((each) => each.own === YES && each.path.includes(rule))
        isRefused ||= holds && (bound === 'must' || !hasException)
      } else if (mayPermit && !isLimited && !isPaused(facts, use.subject, height)) {
        isPermitted ||=
          match === YES &&
          (scope === 'all' || path.some(isForEmergencies)) &&
          (!isAnonymous ||
            path.some((each) => each.effect === 'permit' && names('anonymous')(each))) &&
          (bound === 'may' ||
            terms.rules.every(({ effect }) => effect === 'permit') ||
            path.length === 1)
      }
    }
  }
  return { isRefused, isPermitted }
}
