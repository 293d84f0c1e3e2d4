// What the model knows: it follows the calls that took effect, and never reads the ledger's state.
// No file of this folder imports anything from the product. Ids are hex.
import { demand } from '../finding.ts'
import { CHART_EFFECTS } from './charts.ts'
import { mayAct } from './appointments.ts'
import { endAtMergedAccounts, FAMILY_EFFECTS } from './family.ts'
import { hashOf } from './hash.ts'
import { carryOverReadBack, IDENTITY_EFFECTS, newAccount } from './identity.ts'
import { followMerges } from './merges.ts'
import { OUTAGE_EFFECTS } from './outages.ts'
import { PERSON_EFFECTS } from './persons.ts'
import { PLAN_EFFECTS } from './plans.ts'
import { PAPER_EFFECTS } from './paper.ts'

/** The same value with hex in place of bytes. */
export function plain(value) {
  if (value instanceof Uint8Array) return Buffer.from(value).toString('hex')
  if (Array.isArray(value)) return value.map(plain)
  if (typeof value !== 'object' || value === null) return value
  return Object.fromEntries(Object.entries(value).map(([key, each]) => [key, plain(each)]))
}

const refuses = ({ terms }) => terms.rules?.some(({ effect }) => effect === 'deny')

const keepsLimits = (facts, { terms }) =>
  terms.active && facts.now < terms.rules[0].until && (terms.exclusive || refuses({ terms }))

function write(facts, { by, call }, id, patient, terms) {
  const before = facts.consents.get(id)
  if (before !== undefined && before.patient !== patient) return
  const isLift = call === 'consent.liftLimits'
  if (isLift && before?.stoppedAt === undefined) return
  // A refusal that was carried over as stopped ends only by `revoke` or `liftLimits`.
  if (call === 'consent.revokeFor' && before?.stoppedAt === Infinity) return
  const isStop =
    facts.protocol >= 4 &&
    terms === undefined &&
    !isLift &&
    before?.terms.rules?.[0].effect === 'permit'
  const isAllowed =
    by === patient ||
    (mayAct(facts, patient, by) &&
      (isStop || !(before?.author === patient && refuses(before))) &&
      !(facts.protocol >= 3 && facts.accounts.get(patient).suspended))
  demand(isAllowed, 'authority', () => `${call} changed the consents of another patient`)
  if (terms !== undefined) {
    facts.consents.set(id, { id, patient, author: by, terms, height: facts.height })
    facts.accounts.get(patient).consentedAt = facts.height
  } else if (isStop && keepsLimits(facts, before)) before.stoppedAt ??= facts.height
  else facts.consents.delete(id)
}

const ANYTHING = { actors: [], actions: [], localPurposes: [], labels: null, filters: [] }
const NO_BREAK_GLASS = {
  ...ANYTHING,
  parent: 0,
  effect: 'deny',
  from: 0n,
  until: 2n ** 63n,
  purposes: ['BTG'],
}

const CONSENT_EFFECTS = {
  'consent.carryOptOut'(facts, sent) {
    const { patient } = sent.args
    const isOwn = facts.accounts.get(patient).member === sent.member
    demand(isOwn, 'authority', () => `${sent.call} closed the patient of another member`)
    const terms = { active: true, exclusive: false, document: null, rules: [NO_BREAK_GLASS] }
    write(facts, { ...sent, by: patient }, sent.id, patient, terms)
  },
  'consent.carryRefusal'(facts, sent) {
    const { patient, terms } = sent.args
    const isOwn = facts.custodianOf(facts.accounts.get(patient).member) === sent.member
    demand(isOwn, 'authority', () => `${sent.call} closed the patient of another member`)
    const copy = { id: sent.id, patient, author: patient, terms, height: facts.height }
    // Its permits open nothing. A later consent passes the limits of a sharing, but no refusal.
    if (terms.rules.some(({ effect }) => effect === 'permit'))
      copy.stoppedAt = terms.rules[0].effect === 'permit' ? facts.height : Infinity
    facts.consents.set(sent.id, copy)
  },
  'consent.grant': (facts, sent) => write(facts, sent, sent.id, sent.by, sent.args),
  'consent.amend': (facts, sent) => write(facts, sent, sent.args.consent, sent.by, sent.args),
  'consent.revoke': (facts, sent) => write(facts, sent, sent.args.consent, sent.by),
  'consent.revokeFor': (facts, sent) => write(facts, sent, sent.args.consent, sent.args.patient),
  'consent.liftLimits': (facts, sent) => write(facts, sent, sent.args.consent, sent.args.patient),
  'consent.direct'(facts, sent) {
    const { replaces, patient, terms } = sent.args
    write(facts, sent, replaces?.consent ?? sent.id, patient, terms)
  },
}

const propose = (facts, { id, args }) => facts.proposals.set(id, args)

const GOVERNANCE_EFFECTS = {
  'membership.propose': propose,
  'membership.proposeWithTerms': propose,
  'membership.proposeRebuild'(facts, { id, member, args: { request } }) {
    const { replacement: value, operator, text } = request
    demand(value.member !== member, 'authority', () => 'a member sent its own rebuild')
    const ballots = [{ member: value.member, vote: 'yes', text }]
    facts.proposals.set(id, { change: { kind: 'replace', value }, operator, ballots })
  },
  'policy.propose': propose,
  'charts.endRecoveryDelay'(facts, { member, args }) {
    const recovery = facts.recoveries.get(member)
    const proposal = facts.proposals.get(args.proposal)
    const { change, ballots = [] } = proposal ?? {}
    const numbers = [member, recovery?.number ?? 0].map((n) => n.toString(16).padStart(8, '0'))
    const statement = Buffer.from([facts.chain, ...numbers, recovery?.key].join(''), 'hex')
    const text =
      Buffer.from('recovery').toString('hex') + hashOf('key-recovery', statement).slice(16)
    const agreed = ballots.filter((each) => each.vote === 'yes' && each.text === text)
    const members = [...facts.accounts.values()].filter(
      (each) => each.kind === 'institution' && !each.suspended,
    )
    const isVoted =
      change?.kind === 'replace' &&
      change.value.member === member &&
      agreed.some((each) => each.member === member) &&
      2 * agreed.length > members.length
    demand(isVoted, 'authority', () => 'a delay ended without a vote for that recovery')
    Object.assign(recovery, { from: facts.now, until: facts.now + recovery.until - recovery.from })
  },
  'membership.vote'(facts, { member, args: { ballot }, events: { decided } }) {
    const proposal = facts.proposals.get(ballot.proposal)
    proposal.ballots = [...(proposal.ballots ?? []), { ...ballot, member }]
    if (decided?.state !== 'passed' || proposal.terms?.isPlanned) return
    const { change } = facts.proposals.get(decided.proposal)
    const height = change.kind === 'activate' ? change.value.height : facts.height + 1n
    facts.changes.push({ ...change, height })
    if (proposal.operator === undefined) return
    const value = { member: change.value.member, ...proposal.operator }
    facts.changes.push({ kind: 'rotateMember', value, height })
  },
  'policy.vote'(facts, { events: { decided } }) {
    if (decided?.state === 'passed') facts.policy = facts.proposals.get(decided.proposal).policy
  },
}

const EFFECTS = [
  IDENTITY_EFFECTS,
  PERSON_EFFECTS,
  CONSENT_EFFECTS,
  CHART_EFFECTS,
  FAMILY_EFFECTS,
  GOVERNANCE_EFFECTS,
  PLAN_EFFECTS,
  PAPER_EFFECTS,
  OUTAGE_EFFECTS,
]

export class Facts {
  accounts = new Map()
  /** Grants and directives that are not revoked, and stopped sharings that keep their limits. */
  consents = new Map()
  charts = new Map()
  families = new Map()
  appointments = new Map()
  invitedKeys = new Map()
  petitions = new Map()
  emergencies = new Map()
  /** By member: the revision of its switch for reading in an outage. */
  outageSwitches = new Map()
  /** The signatures of the reads that were reported. */
  outageReads = new Set()
  /** By member. */
  recoveries = new Map()
  successors = new Map()
  successionKeys = new Map()
  endedSuccessions = new Set()
  departed = new Set()
  proposals = new Map()
  /** Decided by the members, and waiting for their height. */
  changes = []
  /** Undefined until the members vote one. */
  policy
  readerKeys = new Set()
  /** The accounts that a merge has ever named. */
  merged = new Set()
  /** By account: those that it is merged with, and the directives that an unmerge has left on it. */
  groups = new Map()
  kept = new Map()

  constructor({ v, parameters, members }, accountOf, chain) {
    this.chain = plain(chain)
    this.protocol = v
    this.parameters = parameters
    this.accountOf = accountOf
    for (const member of members) this.#admit(plain(member))
  }

  #admit({ member, operatorKey }) {
    this.accounts.set(this.accountOf(member), newAccount('institution', member, `01${operatorKey}`))
  }

  advance({ height, timeMs }) {
    this.height = height
    this.now = timeMs
    for (const { kind, value } of this.changes.filter((each) => each.height <= height)) {
      const account = value.member && this.accounts.get(this.accountOf(value.member))
      if (kind === 'activate') this.#upgrade(value.version)
      if (kind === 'parameters') this.parameters = value
      if (kind === 'add') this.#admit(value)
      if (kind === 'rotateMember') account.keys = new Set([`01${value.operatorKey}`])
      if (kind === 'remove') this.#depart(value.member)
    }
    this.changes = this.changes.filter((each) => each.height > height)
  }

  #upgrade(protocol) {
    this.protocol = protocol
    carryOverReadBack(this)
  }

  #depart(member) {
    this.departed.add(member)
    this.accounts.get(this.accountOf(member)).suspended = true
  }

  custodianOf(member) {
    return this.successors.has(member) ? this.custodianOf(this.successors.get(member)) : member
  }

  /** `sent`: `{ call, id, by, signKey, args, events }` of a call that took effect. */
  apply(sent) {
    const caller = this.accounts.get(sent.by)
    demand(
      caller?.keys.has(sent.signKey),
      'authority',
      () => `${sent.call} took a key that had ended`,
    )
    for (const effects of EFFECTS) effects[sent.call]?.(this, { ...sent, member: caller.member })
    followMerges(this, sent)
    endAtMergedAccounts(this, sent)
  }
}
