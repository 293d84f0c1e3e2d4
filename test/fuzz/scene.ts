// One run's world: the replicas, the model beside them, and the accounts and things made so far.
import { pendingStep, readRoster } from '../../contracts/index.ts'
import { accounts, sequences } from '../../contracts/identity/accounts.ts'
import { members, nodes } from '../../contracts/membership/tables.ts'
import { abortCauseOf } from '../../contracts/runtime/aborts.ts'
import { toHex } from '../../primitives/bytes.ts'
import { callSchema, eventSchema } from '../../primitives/calls/index.ts'
import { decode, encode } from '../../primitives/codec.ts'
import { DEFAULT_PARAMETERS, genesisAccountId } from '../../primitives/genesis.ts'
import { ed25519KeyId } from '../../primitives/signature.ts'
import { createTransaction } from '../../primitives/transaction.ts'
import { bytes32, signerOf, testGenesis } from '../helpers/contract-world.ts'
import { Checks } from './checks.ts'
import { Facts } from './model/facts.ts'
import { guarded, Replicas } from './replicas.ts'
import { SupplyChecks } from './supply-checks.ts'

export const MINUTE = 60_000n
export const HOUR = 60n * MINUTE
export const DAY = 24n * HOUR

const SIGNERS = new Map()

/** A key pair by label. The scene can later sign with whichever public key the state names. */
export function keyOf(label) {
  const signer = signerOf(label)
  SIGNERS.set(toHex(signer.publicKey), signer)
  return signer
}

for (const role of ['governance', 'operator', 'node'])
  for (const member of [1, 2, 3, 4]) keyOf(`${role} ${member}`)

export const keysOf = (label) => ({
  signKey: ed25519KeyId(keyOf(label).publicKey),
  sealKey: bytes32(`seal ${label}`),
})

export const same = (a, b) => Buffer.compare(a, b) === 0

export class Scene {
  /** The number of the step that runs, or 'setup'. Things are named after it. */
  step = 'setup'
  /** What the step did, for the report. */
  log = []
  /** The names of the accounts that this run chooses most often. */
  favourites = []
  #pools = new Map()
  #sent = 0

  constructor(protocol, tally) {
    const genesis = { ...testGenesis(4, DEFAULT_PARAMETERS), kind: 'production', v: protocol }
    this.replicas = new Replicas(genesis)
    this.chain = this.replicas.chain
    this.reader = this.replicas.proposer.reader
    this.facts = new Facts(
      genesis,
      (member) => toHex(genesisAccountId(this.chain, member)),
      this.chain,
    )
    this.checks = new Checks(this, tally)
    this.supply = new SupplyChecks(this)
    for (const { member } of genesis.members) this.addInstitution(member)
  }

  begin(step) {
    this.step = step
    this.log = []
    this.#sent = 0
  }

  get now() {
    return this.replicas.timeMs
  }

  get roster() {
    return readRoster(this.reader)
  }

  all(pool) {
    if (!this.#pools.has(pool)) this.#pools.set(pool, [])
    return this.#pools.get(pool)
  }

  add(pool, thing) {
    const named = { name: `${pool}-${this.step}`, ...thing }
    this.all(pool).push(named)
    return named
  }

  /** The names of the things that have an id, by its hex. */
  names() {
    const things = [...this.#pools.values()].flat().filter(({ id }) => id !== undefined)
    return new Map(things.map(({ id, name }) => [toHex(id), name]))
  }

  /** Remembers a time at which something begins or ends, so that a wait can stop right there. */
  expect(timeMs) {
    if (timeMs > this.now && timeMs < this.now + 400n * DAY) this.add('deadline', { timeMs })
  }

  addInstitution(member) {
    const id = genesisAccountId(this.chain, member)
    return this.add('account', { name: `member-${member}`, id, kind: 'institution', member })
  }

  accounts(...kinds) {
    return this.all('account').filter(({ kind }) => kinds.length === 0 || kinds.includes(kind))
  }

  account(id) {
    return this.all('account').find((each) => same(each.id, id))
  }

  institution(member) {
    return this.accounts('institution').find((each) => each.member === member)
  }

  /** The institution that keeps the account's chart. */
  custodian({ member }) {
    return this.institution(this.facts.custodianOf(member))
  }

  row(account) {
    return this.reader.get(accounts, account.id)
  }

  seq(account) {
    return (this.reader.get(sequences, account.id) ?? 0n) + 1n
  }

  governanceKey(member) {
    return SIGNERS.get(toHex(this.reader.get(members, member).governanceKey))
  }

  /** Every voting node signs what `messageOf` gives for it. */
  signedByNodes(messageOf) {
    return this.roster.nodes.map((node) => {
      const signer = SIGNERS.get(toHex(this.reader.get(nodes, node).attestationKey))
      return { node, signature: signer.sign(messageOf(node)) }
    })
  }

  /** `signKey` chooses a key that the account may have lost. The default is its newest. */
  #transaction({ call, by, args, signKey }) {
    const [contract, name] = call.split('.')
    const known = (key) => SIGNERS.get(toHex(key.subarray(1)))
    const key = signKey ?? this.row(by)?.signKeys.findLast((each) => known(each.key))?.key
    const body = {
      chain: this.chain,
      account: by.id,
      contract,
      call: name,
      args: encode(callSchema(contract, name), args),
      validUntil: this.now + MINUTE,
      salt: bytes32(`${this.step} ${this.#sent++}`).subarray(0, 16),
    }
    return createTransaction(body, (key && known(key)) ?? keyOf('stranger'))
  }

  /**
   * Offers drafts `{ call, by, args, done }` for one block, and checks the outcome. Returns a result
   * for each. `done` runs if the call took effect.
   */
  block(drafts, stepMs = 1n) {
    const candidates = drafts.map((draft) => this.#transaction(draft))
    const results = drafts.map((draft, at) => {
      const { id, body } = candidates[at]
      return { ...draft, id, signKey: body.signers[0], code: 'not reached', events: {} }
    })
    this.log.push(...results)
    const names = [...new Set(drafts.map(({ call }) => call))].join(', ') || 'an empty block'
    const proposal = guarded(names, () => this.replicas.block(candidates, stepMs))
    for (const { position, code, cause } of proposal.dropped)
      Object.assign(results[position], { code, cause, isDropped: true })
    const included = proposal.included.map((position, at) => {
      const { code, events } = proposal.receipts[at]
      const decoded = events.map(({ contract, name, data }) => [
        name,
        decode(eventSchema(contract, name), data),
      ])
      const cause = abortCauseOf(proposal.receipts[at])
      return Object.assign(results[position], { code, cause, events: Object.fromEntries(decoded) })
    })
    this.checks.block(results, included, proposal)
    this.supply.block(included)
    for (const result of included) if (result.code === 'OK') result.done?.(result)
    this.#activate(({ due }) => due)
    return results
  }

  send(draft) {
    return this.block([draft])[0]
  }

  #activate(isWanted) {
    for (let step; (step = pendingStep(this.reader)) && isWanted(step);)
      guarded('an activation', () => this.replicas.activate())
    this.facts.advance(this.replicas)
  }

  /** A change of members that was left to the leader's leisure ends meanwhile. */
  wait(ms) {
    this.#activate(() => true)
    this.log.push(`${Number(ms) / 1000} s pass`)
    this.block([], ms)
  }
}
