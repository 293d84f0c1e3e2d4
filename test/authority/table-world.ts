// A chain in memory with every feature on, a patient with a chart and a family, and every kind of caller.
import { ReplayWindow } from '../../contracts/index.ts'
import { pendingStep } from '../../contracts/membership/activation.ts'
import { governanceTable, proposals, rosterTable } from '../../contracts/membership/tables.ts'
import { coinAccountId } from '../../primitives/calls/coin.ts'
import { ballotBytes } from '../../primitives/calls/membership.ts'
import { DAY_MS } from '../helpers/worlds/chart-world.ts'
import { SETTINGS } from '../helpers/worlds/coin-world.ts'
import { keysOf, person, ruleOf, tagged } from '../helpers/worlds/consent-world.ts'
import { signerOf } from '../helpers/contract-world.ts'
import { CredentialWorld } from '../helpers/worlds/credential-world.ts'
import { sampleSettings } from '../helpers/worlds/drug-world.ts'
import { setFeature } from '../helpers/worlds/features.ts'
import { activate } from '../helpers/worlds/replacement-vote.ts'

export class AuthorityWorld extends CredentialWorld {
  #seq = 1_000n

  constructor() {
    super()
    setFeature(this, 'coin', { ...SETTINGS, confirmers: [1] })
    for (const feature of ['claims', 'drugs']) setFeature(this, feature, sampleSettings(feature))
    this.store(['lab', 'note', 'wrong', 'old'])
    this.callers = this.#callers()
    const { patient, representative, 'refused representative': refused } = this.callers
    for (const { account } of [representative, refused]) {
      const args = { seq: this.seq, representative: account, until: this.later }
      this.must(patient, 'guardians.appoint', args)
    }
    const refusal = ruleOf('deny', { actors: [person(refused)], labels: tagged('psychiatry') })
    const terms = { active: true, exclusive: false, document: null, rules: [refusal] }
    this.must(patient, 'consent.direct', {
      seq: this.seq,
      patient: patient.account,
      replaces: null,
      terms,
    })
  }

  #callers() {
    const as = (actor, member, words) => ({ ...actor, member, words: words.split(' ') })
    const patient = (label, words = '') =>
      as(this.enroll(1, 'patient', label), 1, `account anyPatient ${words}`)
    const staff = (role, member, words = '') =>
      as(this.staff(`${role} ${member}`, role, member), member, `account ${role} ${words}`)
    const operator = (member) => as(this.institution(member), member, 'account member institution')
    const { signKey, sealKey } = keysOf('coins')
    this.must(this.hospital, 'coin.open', { signKey, sealKey })
    const coins = { account: coinAccountId(signKey, sealKey), signer: signerOf('coins') }
    return {
      patient: as(this.patient, 1, 'account anyPatient patient'),
      'another patient': patient('other'),
      representative: patient('representative', 'representative anyRepresentative'),
      'refused representative': patient('refused', 'anyRepresentative'),
      guardian: patient('guardian', 'guardian'),
      'second guardian': patient('second guardian', 'guardian'),
      doctor: as(this.doctor, 2, 'account physician anyClinician grantee author'),
      'doctor without consent': staff('physician', 1, 'anyClinician'),
      researcher: staff('researcher', 2, 'anyResearcher'),
      clerk: staff('clerk', 1),
      administrator: staff('administrator', 1),
      'privacy officer': staff('privacy-officer', 1),
      'privacy officer of another member': staff('privacy-officer', 3),
      auditor: as(this.enroll(1, 'auditor', 'auditor'), 1, 'account auditor'),
      service: as(this.enroll(1, 'service', 'service'), 1, 'account service'),
      device: as(this.enroll(1, 'device', 'device'), 1, 'account'),
      'anonymous account': as(
        this.anonymous(this.issue('holder'), this.readOfPatient),
        2,
        'anonymous',
      ),
      'coin account': as(coins, 1, 'coinAccount'),
      ...Object.fromEntries([1, 2, 3, 4].map((member) => [`operator ${member}`, operator(member)])),
      'operator 1 with governance key': {
        ...as(this.hospital, 1, 'account member institution governance'),
        governanceKey: signerOf('governance 1'),
      },
    }
  }

  /** Higher than every sequence number so far. */
  get seq() {
    return ++this.#seq
  }

  get later() {
    return this.timeMs + 300n * DAY_MS
  }

  /** The receipt, or only the code if no block may hold the transaction. */
  attempt(caller, name, args) {
    const [contract, call] = name.split(/[. ]/)
    const outcome = this.block([this.transaction(caller, contract, call, args)])
    return outcome.receipts?.[0] ?? { code: outcome.refused.code }
  }

  /** Returns the transaction's id. */
  must(caller, name, args) {
    const { code, tx } = this.attempt(caller, name, args)
    if (code !== 'OK') throw new Error(`${name}: ${code}`)
    return tx
  }

  /** Runs `act`, and undoes it. */
  fork(act) {
    const { height, timeMs, window } = this
    // The window remembers reader keys, and a second use of one is denied to anybody.
    this.window = new ReplayWindow()
    this.state.begin()
    try {
      return act()
    } finally {
      this.state.rollback()
      Object.assign(this, { height, timeMs, window })
    }
  }

  ballot(proposal, key) {
    const ballot = { proposal, vote: 'yes', reason: 'agreed', text: null }
    return { ballot, signature: key.sign(ballotBytes(this.chain, ballot)) }
  }

  remove(member) {
    const { open } = this.reader.get(governanceTable)
    if (open !== null) {
      const proposer = this.institution(this.reader.get(proposals, open).member)
      this.must(proposer, 'membership.withdraw', { proposal: open })
    }
    const change = { kind: 'remove', value: { member } }
    const args = { change, until: this.timeMs + DAY_MS }
    const id = this.must(this.institution(member), 'membership.propose', args)
    for (const voter of this.reader.get(rosterTable).members) {
      if (pendingStep(this.reader) !== undefined) break
      const ballot = this.ballot(id, signerOf(`governance ${voter}`))
      this.must(this.institution(voter), 'membership.vote', ballot)
    }
    activate(this)
  }
}
