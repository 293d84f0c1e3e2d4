// The model's representatives, guardians and emergencies.
import { demand } from '../finding.ts'
import {
  appointmentOf,
  demandCustodian,
  demandTwoPeople,
  giveRole,
  hasLapsed,
  lowerTo,
  setTerms,
  voidConsents,
} from './appointments.ts'
import { isEverNamed } from './directives.ts'
import { endOverrule, noteVeto, overrulingTerms, signOverrule } from './overrules.ts'
import { areTwoPeople, ofPerson } from './persons.ts'

const HOUR = 3_600_000n
const DAY = 24n * HOUR

export function familyOf(facts, subject) {
  if (!facts.families.has(subject))
    facts.families.set(subject, { circle: null, appointed: new Map(), successors: new Set() })
  return facts.families.get(subject)
}

/** From protocol 3, an approval ends with a suspension, and with a key that its giver loses. */
function standing(facts, { approvals }) {
  const counts = ([id, height]) => {
    const { suspended, keyLostAt = -1n } = facts.accounts.get(id)
    return facts.protocol < 3 || (!suspended && keyLostAt < height)
  }
  return new Map([...approvals].filter(counts))
}

/** The highest level that the account reads as a guardian. Undefined if it reads nothing. */
export function guardianLevel(facts, subject, account) {
  const { access, circle } = familyOf(facts, subject)
  if (access?.readyMs === undefined || access.isVoid) return undefined
  const approvals = standing(facts, access)
  if (!approvals.has(account) || approvals.size < access.needed) return undefined
  const isOpen = access.readyMs <= facts.now && facts.now < access.readyMs + 3n * DAY
  return isOpen ? circle.confidentialityMax : undefined
}

const emergenciesOf = (facts, subject, clinician) =>
  [...facts.emergencies.values()].filter(
    (each) => each.subject === subject && each.clinician === clinician,
  )

const emergenciesOfPerson = (facts, subject, clinician) =>
  ofPerson(facts, clinician).flatMap((id) => emergenciesOf(facts, subject, id))

/** A new declaration replaces the one before. */
export function openEmergency(facts, subject, clinician) {
  const newest = emergenciesOf(facts, subject, clinician).findLast((each) => !each.isReported)
  return newest !== undefined && facts.now < newest.until ? newest : undefined
}

function voidPetitions(facts, subject, spared) {
  for (const petition of facts.petitions.values())
    if (petition.subject === subject && petition !== spared) petition.isVoid = true
}

/** What ends with a key, from protocol 3 (contracts/guardians/README.md, "Changes of keys"). */
function loseKey(facts, id, cause, { keepsKey = false } = {}) {
  if (facts.protocol < 3) return
  const account = facts.accounts.get(id)
  account.keyLostAt = facts.height
  if (account.kind !== 'patient') return
  const family = familyOf(facts, id)
  voidPetitions(facts, id)
  endOverrule(facts, id)
  if (cause !== 'removal') endRepresentation(family)
  if (cause !== 'removal' && facts.protocol >= 6) {
    const guardian = keepsKey ? account.givenSinceLapse?.guardian : new Set()
    account.givenSinceLapse = { guardian, representative: new Set() }
    account.recoveredAt = facts.height
  }
  if (cause === 'theft') Object.assign(family, { circle: null, pausedUpTo: facts.height })
}

const endTakeover = ({ successors }) => successors.clear()

function endRepresentation({ appointed, successors }) {
  appointed.clear()
  successors.clear()
}

function approve(facts, petition, by) {
  const family = familyOf(facts, petition.subject)
  const isEntitled =
    petition.guardians === undefined ||
    (petition.guardians.includes(by) && !hasLapsed(facts, petition.subject, by, 'guardian'))
  demand(isEntitled && !petition.isVoid, 'authority', () => 'a petition took a wrong approval')
  // The model leaves out whom refusals bar from new keys, so there `readyMs` is only the earliest.
  if (petition.aim.value.signKey === undefined) petition.approvals = standing(facts, petition)
  const isRunning = petition.readyMs !== undefined && petition.approvals.size >= petition.needed
  petition.approvals.set(by, facts.height)
  if (isRunning) return
  const isEnough = petition.approvals.size >= petition.needed
  petition.readyMs = isEnough ? facts.now + petition.delayMs : undefined
  if (isEnough && petition.aim.kind === 'access') family.access = petition
}

/** Officers also stand in for guardians whom the patient's refusals name. */
function mayOfficersAct(facts, subject) {
  const { circle, allowsOfficers } = familyOf(facts, subject)
  return (
    circle === null ||
    allowsOfficers ||
    circle.guardians.some((id) => isEverNamed(facts, subject, id))
  )
}

function install(facts, nomination) {
  demandTwoPeople(facts, nomination)
  familyOf(facts, nomination.subject).appointed.set(nomination.representative, 2n ** 63n)
  lowerTo(facts, nomination, { byStaff: true })
  const approvedAt = [...nomination.approvals.values()][0]
  if (facts.accounts.get(nomination.representative).recoveredAt < approvedAt)
    giveRole(facts, nomination.subject, nomination.representative, 'representative')
  nomination.isVoid = true
}

/** The model forgets its groups at an unmerge, so it also follows the ledger's event. */
export function endAtMergedAccounts(facts, { call, events: { ended } }) {
  const isClaimed = (id) => facts.accounts.get(id).keys.size > 0
  for (const [id, group] of facts.groups)
    if (!isClaimed(id) && group.some(isClaimed)) endRepresentation(familyOf(facts, id))
  if (ended && !['guardians.end', 'guardians.approveEnd', 'guardians.dismiss'].includes(call))
    endRepresentation(familyOf(facts, ended.subject))
}

function appoint(facts, { by, args: { representative, until, level } }) {
  const { appointed, successors } = familyOf(facts, by)
  appointed.set(representative, until)
  successors.delete(representative)
  giveRole(facts, by, representative, 'representative')
  setTerms(facts, by, representative, { byStaff: false, ...(level && { level }) })
}

function nameCircle(facts, subject, circle) {
  const family = familyOf(facts, subject)
  for (const id of circle?.guardians ?? [])
    if (!family.circle?.guardians.includes(id)) giveRole(facts, subject, id, 'guardian')
  family.circle = circle
}

function termsOf(facts, { subject, aim: { kind } }, { approved }) {
  const { circle } = familyOf(facts, subject)
  if (kind === 'handover') return { needed: 1, delayMs: 7n * DAY }
  const mayStandIn = kind === 'recovery' && mayOfficersAct(facts, subject)
  if (circle === null || (mayStandIn && approved.by === 'officers'))
    return { needed: 2, delayMs: 7n * DAY }
  const delayMs = kind === 'access' ? circle.accessDelayMs : circle.recoveryDelayMs
  return { needed: circle.threshold, delayMs, guardians: circle.guardians }
}

export const FAMILY_EFFECTS = {
  'identity.removeKey'(facts, { by, args }) {
    if (args.key.kind === 'sign') loseKey(facts, by, 'removal')
  },
  'identity.resume'(facts, { args }) {
    endOverrule(facts, args.account)
    if (args.without.length > 0) loseKey(facts, args.account, 'theft', { keepsKey: true })
  },
  'guardians.name'(facts, { by, args }) {
    voidPetitions(facts, by)
    const family = familyOf(facts, by)
    if (family.circle === null) family.allowsOfficers = false
    nameCircle(facts, by, args.circle)
  },
  'guardians.nameWithChoice'(facts, { by, args: { circle, barsOfficers } }) {
    voidPetitions(facts, by)
    familyOf(facts, by).allowsOfficers = !barsOfficers
    nameCircle(facts, by, circle)
  },
  'guardians.reconfirm'(facts, { by, args: { guardian } }) {
    const isNamed = familyOf(facts, by).circle?.guardians.includes(guardian) === true
    demand(isNamed, 'authority', () => 'a stranger was confirmed as a guardian')
    voidPetitions(facts, by)
    giveRole(facts, by, guardian, 'guardian')
  },
  'guardians.appoint': appoint,
  'guardians.appointUpTo': appoint,
  'guardians.nominate'(facts, sent) {
    const { id, args } = sent
    demandCustodian(facts, sent)
    demand(mayOfficersAct(facts, args.subject), 'authority', () => 'barred officers nominated')
    const hasJoined = facts.accounts.get(args.subject).keys.size > 0
    const terms = hasJoined ? { needed: 2, delayMs: 7n * DAY } : { needed: 1, delayMs: 0n }
    const aim = { kind: 'appointment', value: {} }
    facts.petitions.set(id, { ...args, ...terms, aim, approvals: new Map() })
  },
  'guardians.lower'(facts, sent) {
    demandCustodian(facts, sent)
    lowerTo(facts, sent.args)
  },
  'guardians.end'(facts, sent) {
    const { subject, representative, voidsConsents } = sent.args
    demandCustodian(facts, sent)
    demand(
      appointmentOf(facts, subject, representative).byStaff,
      'authority',
      () => "staff ended the patient's own appointment",
    )
    familyOf(facts, subject).appointed.delete(representative)
    if (voidsConsents) voidConsents(facts, sent.args)
  },
  'guardians.approveEnd'(facts, { by, args, events: { ended } }) {
    const family = familyOf(facts, args.subject)
    family.endApprovals ??= []
    const { representative, voidsConsents } = args
    family.endApprovals.push({ by, representative, voidsConsents, atMs: facts.now })
    if (!ended) return
    const recent = family.endApprovals.filter(
      (each) => each.representative === representative && facts.now < each.atMs + 7n * DAY,
    )
    const areTwo = recent.some((each) => areTwoPeople(facts, each.by, by))
    demand(areTwo, 'authority', () => 'one officer ended an appointment')
    const mayVoid = recent.some((each) => each.voidsConsents)
    demand(mayVoid || !ended.voidsConsents, 'authority', () => 'consents were voided unasked')
    family.endApprovals = family.endApprovals.filter(
      (each) => each.representative !== representative,
    )
    family.appointed.delete(representative)
    family.successors.delete(representative)
    if (ended.voidsConsents) voidConsents(facts, args)
  },
  'guardians.stop'(facts, { args }) {
    const petition = facts.petitions.get(args.petition)
    demand(
      petition.guardians === undefined,
      'authority',
      () => "the guardians' request was stopped",
    )
    petition.isVoid = true
  },
  'identity.claim'(facts, { args }) {
    endRepresentation(familyOf(facts, args.account))
  },
  'guardians.dismiss'(facts, { args: { subject, representative } }) {
    const { appointed, successors } = familyOf(facts, subject)
    appointed.delete(representative)
    successors.delete(representative)
  },
  'guardians.attest'(facts, { args: { subject, attested } }) {
    if (!attested) endTakeover(familyOf(facts, subject))
  },
  'guardians.veto'(facts, sent) {
    voidPetitions(facts, sent.by, noteVeto(facts, sent))
    endTakeover(familyOf(facts, sent.by))
  },
  'guardians.overrule'(facts, sent) {
    signOverrule(facts, sent, mayOfficersAct(facts, sent.args.subject))
  },
  'guardians.petition'(facts, { id, by, args, events }) {
    const terms = { ...termsOf(facts, args, events), ...overrulingTerms(facts, { args, events }) }
    facts.petitions.set(id, { ...args, ...terms, approvals: new Map() })
    approve(facts, facts.petitions.get(id), by)
  },
  'guardians.approve'(facts, { by, args, events: { approved } }) {
    const petition = facts.petitions.get(args.petition)
    if (approved) petition.ledgerReadyMs = approved.readyMs
    approve(facts, petition, by)
    if (petition.delayMs === 0n) install(facts, petition)
  },
  'guardians.complete'(facts, { args }) {
    const petition = facts.petitions.get(args.petition)
    const { subject, aim, needed, readyMs, isVoid } = petition
    const approvals = standing(facts, petition)
    const isDue = !isVoid && facts.now >= readyMs && approvals.size >= needed
    demand(isDue, 'authority', () => 'a petition completed out of turn')
    if (aim.kind === 'appointment') return install(facts, petition)
    const isTrusted = [...approvals.keys()]
      .map((account) => appointmentOf(facts, subject, account))
      .some(({ level, byStaff }) => level === 'V' && !byStaff)
    demand(
      aim.kind !== 'handover' || isTrusted,
      'authority',
      () => 'a limited representative handed the account over',
    )
    const family = familyOf(facts, subject)
    voidPetitions(facts, subject)
    if (aim.kind === 'takeover') {
      endTakeover(family)
      for (const account of approvals.keys()) {
        if (!facts.accounts.get(account).suspended) family.successors.add(account)
      }
      return
    }
    const keys = new Set([aim.value.signKey])
    const handedOver = facts.protocol >= 3 && { handedOverMs: facts.now }
    Object.assign(facts.accounts.get(subject), { keys, ...handedOver })
    if (aim.kind === 'handover') endRepresentation(family)
    loseKey(facts, subject, facts.accounts.get(subject).suspended ? 'theft' : aim.kind)
  },
  'guardians.confirm'(facts, { by }) {
    familyOf(facts, by).pausedUpTo = undefined
  },
  'emergency.declare'(facts, { id, by: clinician, args: { subject } }) {
    const earlier = emergenciesOfPerson(facts, subject, clinician)
    const isBarred = earlier.some(({ barredUntil }) => facts.now < barredUntil)
    demand(!isBarred, 'authority', () => 'a barred clinician declared an emergency')
    facts.emergencies.set(id, { subject, clinician, until: facts.now + 4n * HOUR, barredUntil: 0n })
  },
  'emergency.extend'(facts, { args }) {
    facts.emergencies.get(args.emergency).isFull = true
  },
  'emergency.review'(facts, { args }) {
    if (args.outcome !== 'unjustified') return
    const reviewed = facts.emergencies.get(args.emergency)
    const all = emergenciesOfPerson(facts, reviewed.subject, reviewed.clinician)
    for (const each of facts.protocol >= 3 ? all : [reviewed]) each.until = 0n
    if (facts.protocol >= 3 || reviewed === all.at(-1)) reviewed.barredUntil = facts.now + DAY
  },
}
