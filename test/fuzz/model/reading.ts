// Who may read what, after docs/reference/spec/consent.md and the contracts' READMEs.
import { appointmentOf, mayAct } from './appointments.ts'
import { chartOf, isWaiting, LEVELS } from './charts.ts'
import { mayBeClosedByMerge } from './merges.ts'
import { ancestry, covers, inForce, isPaused, rulings } from './directives.ts'
import { guardianLevel, openEmergency } from './family.ts'
import { attributeOf, mayReadBack } from './identity.ts'
import { lendersOf } from './persons.ts'
import { inSuccession } from './plans.ts'

const ROLES = [undefined, 'physician', 'nurse', 'pharmacist', 'clerk', 'researcher']
const CLINICAL_ROLES = [1, 2, 3, 6, 7, 8, 10]
const ACTIVE = 1
const LAPSED = 3

/** The Cedar policies that the members vote on, and what each means. */
export const POLICIES = {
  'permit (principal, action, resource);': () => true,
  'permit (principal, action, resource) when { principal.role == Role::"physician" };': (role) =>
    role === 'physician',
  'permit (principal, action, resource) unless { resource.class == Class::"imaging" };': (
    _,
    labels,
  ) => labels.class !== 'imaging',
}

const isUpTo = (max, { level }) => LEVELS.indexOf(level) <= LEVELS.indexOf(max)
const isReading = ({ action }) => action === 'query' || action === 'read'

function policyAllows(facts, { account, purpose }, labels) {
  if (facts.departed.has(account.member)) return false
  const role = ROLES[attributeOf(facts, account, 'role')]
  if (facts.policy !== undefined) return POLICIES[facts.policy.text](role, labels)
  // A licence that has expired counts as lapsed.
  const licence =
    account.attributes.has('licence') && (attributeOf(facts, account, 'licence') ?? LAPSED)
  const rows = ancestry(purpose).map((each) =>
    facts.parameters.policy.find((row) => row.purpose === each),
  )
  const row = rows.find((each) => each !== undefined)
  return (
    licence !== LAPSED && row?.roles.includes(role) === true && (!row.licence || licence === ACTIVE)
  )
}

function isGranted(facts, use, labels) {
  if (use.localPurpose || use.account.kind === 'anonymous') return false
  return [...facts.consents.values()].some(
    ({ patient, terms, height }) =>
      patient === use.subject &&
      !isPaused(facts, patient, height) &&
      [...lendersOf(facts, use.requester), use.account.member].includes(terms.grantee?.value) &&
      terms.from <= facts.now &&
      facts.now < terms.until &&
      terms.actions.includes(use.action) &&
      terms.purposes.some((each) => covers(each, use.purpose)) &&
      (terms.classes.length === 0 || terms.classes.includes(labels.class)) &&
      isUpTo(terms.confidentialityMax, labels) &&
      terms.requires.every((group) => group.some((tag) => labels.tags.includes(tag))),
  )
}

function isImplied(facts, use, labels, bound) {
  const { account, purpose, localPurpose, emergency } = use
  const isOverridden =
    isPaused(facts, use.subject) ||
    inForce(facts, use.subject, bound).some(({ terms }) => terms.exclusive)
  if (isOverridden || account.kind === 'anonymous' || !isReading(use) || !isUpTo('N', labels))
    return false
  const implicit = facts.policy?.implicit
  if (implicit === 'break-glass-only') return emergency && (emergency.isFull || labels.isSummary)
  if (implicit !== 'basic-normal') return implicit === 'all-normal'
  const isClinical = CLINICAL_ROLES.includes(attributeOf(facts, account, 'role'))
  return isClinical && !localPurpose && covers('TREAT', purpose)
}

function byConsent(facts, use, labels, bound) {
  const asked = { ...use, isDeclared: use.emergency?.isFull }
  const { isRefused, isPermitted } = rulings(facts, asked, labels, 'all', bound)
  const hasGround =
    isPermitted || isGranted(facts, use, labels) || isImplied(facts, use, labels, bound)
  return !isRefused && hasGround && policyAllows(facts, use, labels)
}

function inEmergency(facts, use, labels, bound) {
  const { emergency, account, patient } = use
  if (!emergency || !isReading(use) || use.localPurpose) return false
  if (attributeOf(facts, account, 'licence') !== ACTIVE || !policyAllows(facts, use, labels))
    return false
  if (!emergency.isFull && !labels.isSummary) return false
  const { isRefused, isPermitted } = rulings(
    facts,
    { ...use, isDeclared: true },
    labels,
    'emergency',
    bound,
  )
  return !isRefused && (isUpTo('N', labels) || (isPermitted && !patient.suspended))
}

const isNamed = (facts, use, labels, bound) =>
  rulings(facts, use, labels, 'personal', bound).isRefused

/** The highest level that the requester reads as a representative or a guardian. */
export function familyLevel(facts, { subject, requester, purpose }) {
  if (purpose !== 'FAMRQT' && purpose !== 'PWATRNY') return undefined
  if (mayAct(facts, subject, requester)) return appointmentOf(facts, subject, requester).level
  return guardianLevel(facts, subject, requester)
}

function asFamily(facts, use, labels, bound) {
  const level = familyLevel(facts, use)
  return (
    level !== undefined &&
    isReading(use) &&
    isUpTo(level, labels) &&
    !isNamed(facts, use, labels, bound)
  )
}

function readsBack(facts, use) {
  const { account, patient, purpose } = use
  return (
    patient.kind === 'patient' &&
    account.member === facts.custodianOf(patient.member) &&
    mayReadBack(facts, account) &&
    isReading(use) &&
    !use.localPurpose &&
    !use.isFormatOne &&
    purpose !== 'BTG' &&
    ['TREAT', 'HPAYMT', 'HOPERAT'].some((each) => covers(each, purpose))
  )
}

/** Before protocol 6, a successor that she has refused may get a permit, but is owed nothing. */
function formerKeepersOf(facts, { patient }, bound) {
  if (facts.protocol < 6 && bound === 'may') return []
  const from = (member) =>
    facts.successors.has(member) ? [member, ...from(facts.successors.get(member))] : []
  return from(patient.member)
}

function inRecovery(facts, { account, patient, readerKey }) {
  const recovery = facts.recoveries.get(account.member)
  return (
    account.kind === 'institution' &&
    account.member === facts.custodianOf(patient.member) &&
    recovery?.key === readerKey &&
    recovery.from <= facts.now &&
    facts.now < recovery.until
  )
}

function opensLabels(facts, use, labels, bound) {
  const { account, patient, capacity } = use
  if (account.kind === 'anonymous') {
    // Whether its proof still fits the policy is beyond the model, so it is owed nothing.
    const isOpen = bound === 'may' && patient.kind === 'patient' && !patient.suspended
    return isOpen && byConsent(facts, use, labels, bound)
  }
  if (capacity === 'emergency') return inEmergency(facts, use, labels, bound)
  if (patient.suspended || capacity === 'anonymous') return false
  if (capacity === 'guardian') return asFamily(facts, use, labels, bound)
  if (readsBack(facts, use))
    return !isNamed(
      facts,
      { ...use, formerKeepers: formerKeepersOf(facts, use, bound) },
      labels,
      bound,
    )
  if (capacity === 'custodian') return false
  if (patient.kind === 'institution')
    return !facts.departed.has(account.member) && labels.level === 'U'
  return use.requester === use.subject || byConsent(facts, use, labels, bound)
}

/** An earlier version must also pass under the labels of the newest. */
function labelsOf(version, sections) {
  const newest = version.record.versions.at(-1)
  const corrected = newest.isPlain && version.isPlain ? [newest] : []
  const lists = [version, ...corrected].map((each) => each.sections)
  return [...new Set(lists.flatMap((list) => sections.map((number) => list[number])))].filter(
    Boolean,
  )
}

/**
 * Whether the ledger `may` or `must` open these sections of a version. `asked` has the requester,
 * subject, action, purpose, localPurpose, capacity, sections and readerKey.
 */
export function opens(facts, asked, version, bound) {
  const { requester, subject, action, purpose, sections } = asked
  const account = facts.accounts.get(requester)
  const patient = facts.accounts.get(subject)
  if (account.suspended || chartOf(facts, subject).isErased || version.state === 'erased')
    return false
  if (!['query', 'read', 'reshare', 'decrypt'].includes(action)) return false
  if (action === 'query' && sections.some((number) => number > 0)) return false
  const emergency = purpose === 'BTG' ? openEmergency(facts, subject, requester) : undefined
  const use = { ...asked, account, patient, emergency }
  if (asked.capacity === 'recovery')
    return inRecovery(facts, use) || (bound !== 'must' && inSuccession(facts, use))
  if (isWaiting(chartOf(facts, subject), version)) return false
  if (version.state !== 'live' || sections.some((number) => !version.sections[number])) return false
  if (version.sections[0].isInternal) return false
  // The model knows only the least that a merge closes to others than the patient.
  if (bound === 'must' && facts.merged.has(subject) && requester !== subject) return false
  if (bound === 'must' && mayBeClosedByMerge(facts, subject)) return false
  const all = labelsOf(version, sections)
  // One consent must cover all the labels together, which the model does not work out.
  if (bound === 'must' && all.length > 1 && requester !== subject) return false
  return all.every((labels) => opensLabels(facts, use, labels, bound))
}
