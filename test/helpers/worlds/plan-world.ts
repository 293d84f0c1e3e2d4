// A production chain in memory, whose members plan changes. Member 1 keeps the patient's chart.
import {
  executeActivation,
  pendingStep,
  readGovernance,
  readMember,
  readRoster,
} from '../../../contracts/index.ts'
import { planTable } from '../../../contracts/membership/plan-tables.ts'
import { awaitedMembers } from '../../../contracts/membership/plan.ts'
import { proposals } from '../../../contracts/membership/tables.ts'
import { ballotBytes } from '../../../primitives/calls/index.ts'
import { riskAcceptanceBytes } from '../../../primitives/calls/planned-change.ts'
import { nodeCertificationBytes } from '../../../primitives/genesis.ts'
import { releaseQuorum } from '../../../primitives/signed-head.ts'
import { ChartWorld, DAY_MS } from './chart-world.ts'
import { bytes32, signerOf, testGenesis } from '../contract-world.ts'

export const SUCCESSION_KEY = bytes32('succession key')
export const removal = (member) => ({ kind: 'remove', value: { member } })

export class PlanWorld extends ChartWorld {
  /** A patient of member 2. */
  readonly other = this.enroll(2, 'patient', 'other')

  constructor(members = 5, genesis = {}) {
    super({ members: testGenesis(members).members, kind: 'production', ...genesis })
    this.store(['a'])
    this.send(2, 'charts.registerPack', this.packArgs(['b'], { subject: this.other.account }))
  }

  get roster() {
    return readRoster(this.reader)
  }

  get plan() {
    return this.reader.get(planTable)
  }

  get awaited() {
    return awaitedMembers(this.reader, this.plan)
  }

  stateOf = (proposal) => this.reader.get(proposals, proposal).state

  dealing(pack, number, nodes = this.roster.nodes, threshold = releaseQuorum(nodes.length)) {
    return super.dealing(pack, number, nodes, threshold)
  }

  signed(member, name, args) {
    return this.transaction(this.institution(member), ...name.split('.'), args)
  }

  /** Returns the result code, after the activation blocks that the call makes due. */
  send(member, name, args) {
    const { code } = this.run(this.signed(member, name, args))
    this.activate(({ due }) => due)
    return code
  }

  /** Takes the pending steps, as a leader would, for as long as `isWanted` holds. */
  activate(isWanted = () => true) {
    for (let step; (step = pendingStep(this.reader)) && isWanted(step);) {
      const { state, registry, timeMs, chain: chainId } = this
      const block = { height: ++this.height, timeMs, parentTimeMs: timeMs, chainId }
      executeActivation({ state, registry, window: this.window.layer() }, block)
    }
  }

  certifiedNode(member, node, label = `node ${node}`) {
    const keys = {
      node,
      transportKey: signerOf(`transport of ${label}`).publicKey,
      attestationKey: signerOf(label).publicKey,
    }
    const certification = signerOf(`governance ${member}`).sign(
      nodeCertificationBytes({ member, ...keys }),
    )
    return { ...keys, addresses: [], certification }
  }

  replacement(member) {
    const node = this.certifiedNode(member, readGovernance(this.reader).nextNode)
    return {
      kind: 'replace',
      value: { member, old: readMember(this.reader, member).nodes[0], node },
    }
  }

  propose(change, terms, by = 3) {
    const args = { change, until: this.timeMs + 7n * DAY_MS }
    const transaction = terms
      ? this.signed(by, 'membership.proposeWithTerms', {
          ...args,
          terms: { isPlanned: true, successor: null, ...terms },
        })
      : this.signed(by, 'membership.propose', args)
    return { id: transaction.id, code: this.run(transaction).code }
  }

  ballot(member, proposal, changes = {}) {
    const ballot = { proposal, vote: 'yes', reason: 'agreed', text: SUCCESSION_KEY, ...changes }
    return {
      ballot,
      signature: signerOf(`governance ${member}`).sign(ballotBytes(this.chain, ballot)),
    }
  }

  vote = (member, ...rest) => this.send(member, 'membership.vote', this.ballot(member, ...rest))

  /** Proposes a change, and has the members vote until it passes. */
  decide(change, terms) {
    const { id, code } = this.propose(change, terms)
    if (code !== 'OK') throw new Error(code)
    for (const member of this.roster.members) if (this.stateOf(id) === 'open') this.vote(member, id)
    return id
  }

  confirm = (member, height = this.height) =>
    this.send(member, 'membership.confirmDealt', { proposal: this.plan.proposal, height })

  riskVote(voter, member, key = `governance ${voter}`) {
    const { proposal } = this.plan
    return {
      proposal,
      member,
      signature: signerOf(key).sign(riskAcceptanceBytes(this.chain, proposal, member)),
    }
  }

  acceptRisk = (voter, ...rest) =>
    this.send(voter, 'membership.acceptRisk', this.riskVote(voter, ...rest))

  /** Stores a pack of the patient. `deal` gets its id, and returns its dealing. */
  storeDealt(deal, changes) {
    const args = this.packArgs([`entry ${this.height}`], changes)
    return this.send(1, 'charts.registerPack', { ...args, dealing: deal(args.pack) })
  }

  /** The decision on a member's request to recover a chart. */
  recover(member, subject = this.patient.account, readerKey = SUCCESSION_KEY) {
    return this.ask(this.institution(member), { capacity: 'recovery', subject, readerKey }).decision
      .decision
  }
}
