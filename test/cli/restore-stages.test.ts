// The stages of `stele restore` against the real membership contract. Runs are killed before and
// after each step, while the others vote, refuse, wait too long, and propose nodes of their own.
import assert from 'node:assert/strict'
import * as fc from 'fast-check'
import t from 'tap'
import { admitNode } from '../../cli/commands/backup/restore-stages.ts'
import { findLostMember } from '../../cli/commands/backup/rebuild.ts'
import { checkAndVote } from '../../cli/commands/member/member.ts'
import { propose } from '../../cli/commands/member/rebuild-vote.ts'
import { changeOfCard } from '../../cli/support/membership-change.ts'
import { fingerprintOfRebuild } from '../../cli/support/rebuild-request.ts'
import { executeActivation, pendingStep, readerOf, readMember } from '../../contracts/index.ts'
import { cardOf } from '../../keystore/member-card.ts'
import { membershipOf } from '../../node/api/membership.ts'
import { fromHex, toHex } from '../../primitives/bytes.ts'
import { ballotBytes } from '../../primitives/calls/membership.ts'
import { rebuildBytes } from '../../primitives/calls/rebuild.ts'
import { SteleError } from '../../primitives/error.ts'
import { DEFAULT_PARAMETERS } from '../../primitives/genesis.ts'
import { NEWEST_PROTOCOL } from '../../primitives/protocol.ts'
import { bytes32, ContractWorld, signerOf } from '../helpers/contract-world.ts'
import { rebuildRequest } from '../helpers/worlds/rebuild-request.ts'

const DAY_MS = 86_400_000n
const LOST = 1
const RIVAL = 2
const KILLED = new Error('killed')
/** The errors with which a run may end. After each, the operator runs it again. */
const ENDINGS = ['PROPOSAL_NOT_ACCEPTED', 'PROPOSER_WAITS', 'RESTORE_NUMBER_SPENT']
const keyOf = (card) => toHex(card.nodes[0].transportKey)

class Scene {
  /** Each node number that the ledger has listed → its transport key. */
  listed = new Map()
  isAnnounced = false
  #cards = 0

  constructor(members, protocol, events, seen) {
    this.world = new ContractWorld(members, DEFAULT_PARAMETERS, protocol)
    this.events = [...events]
    this.seen = seen
    this.unpack()
  }

  unpack() {
    this.folder = { card: this.newCard(LOST), hasStarted: false }
  }

  newCard(member) {
    const seed = (name) => bytes32(`${name} ${this.#cards}`)
    this.#cards++
    return cardOf(
      { member, node: this.membership.nextNode, name: 'any', addresses: ['/ip4/127.0.0.1/tcp/9'] },
      { governance: bytes32(`key governance ${member}`) },
      { sign: bytes32(`key operator ${member}`), seal: seed('seal') },
      { transport: seed('transport'), attestation: seed('attestation') },
    )
  }

  /** As a node answers it. No old node of the lost member runs. */
  get membership() {
    const { state, height, timeMs, genesis } = this.world
    const parts = {
      world: { view: () => state, height: Number(height) },
      driver: { status: { peers: [], lastIndex: 0 } },
      network: { raft: { reachable: () => genesis.members.slice(1).map(({ member }) => member) } },
      config: { node: 3 },
      executor: { executedIndex: 0 },
      presence: { refused: () => undefined },
      clock: { nowMs: () => Number(timeMs) },
    }
    return membershipOf(parts, { height: Number(height) }, [])
  }

  /** Takes one pending step of a change, as the leader does. */
  activate(isWanted) {
    const { state, registry, timeMs, chain: chainId, window } = this.world
    const step = pendingStep(readerOf(state))
    if (step === undefined || !isWanted(step)) return false
    const block = { height: ++this.world.height, timeMs, parentTimeMs: timeMs, chainId }
    executeActivation({ state, registry, window: window.layer() }, block)
    for (const { node, transportKey } of this.membership.nodes) {
      assert.equal(this.listed.get(node) ?? transportKey, transportKey)
      this.listed.set(node, transportKey)
    }
    return true
  }

  send(member, call, args) {
    while (this.activate(({ due }) => due));
    return this.world.call(this.world.institution(member), 'membership', call, args)
  }

  propose(card, membership = this.membership) {
    const change = changeOfCard('replace', card, membership)
    return this.send(card.member, 'propose', { change, until: this.world.timeMs + 7n * DAY_MS })
  }

  vote(member, id, vote = 'yes') {
    const ballot = { proposal: fromHex(id), vote, reason: 'agreed', text: null }
    const signature = signerOf(`governance ${member}`).sign(ballotBytes(this.world.chain, ballot))
    return this.send(member, 'vote', { ballot, signature })
  }

  othersVote(vote) {
    const { open, members } = this.membership
    for (const { member } of members.slice(1))
      if (this.membership.open !== null) this.vote(member, open, vote)
  }

  /** Every new node catches up, except one of the lost member that has not started. */
  catchUp() {
    const mayGoOn = ({ stage, node }) =>
      stage !== 'swap' ||
      this.membership.nodes.find((each) => each.node === node).member !== LOST ||
      (this.folder.hasStarted && this.listed.get(node) === keyOf(this.folder.card))
    while (this.activate(mayGoOn));
  }

  withdraw() {
    const { open, underWay, proposals } = this.membership
    const found = proposals.find(({ proposal }) => proposal === (open ?? underWay?.proposal))
    if (found) this.send(found.member, 'withdraw', { proposal: fromHex(found.proposal) })
  }

  /** Lets the next event happen. A kill ends the run. */
  disturb() {
    const event = this.events.shift()
    if (event === 'kill') throw KILLED
    if (event === 'yes' || event === 'no') this.othersVote(event)
    if (event === 'withdraw') this.withdraw()
    if (event === 'week') this.passDays(8n)
    if (event === 'blocks') this.catchUp()
    if (event === 'start') this.folder.hasStarted = true
    if (event === 'rival' || event === 'rival passes') this.propose(this.newCard(RIVAL))
    if (event === 'rival passes') this.othersVote('yes')
  }

  passDays(days) {
    while (this.activate(({ due }) => due));
    this.world.block([], days * DAY_MS)
  }

  /** Once the events have run out, everybody does what the command waits for. */
  cooperate(reason) {
    this.seen.add(reason.kind)
    if (this.events.length > 0) return
    if (reason.kind === 'held-up') this.withdraw()
    else this.othersVote('yes')
    this.catchUp()
  }

  /** The ports of one run. Something may happen before and after each of its steps. */
  ports() {
    let proposals = 0
    let turns = 0
    // A node that starts later in the turn has a spent number, with which it can cast no vote.
    let hadStarted = false
    const must = ({ code, tx }) => {
      if (code !== 'OK') throw new SteleError({ code, message: 'the contract refused' })
      return toHex(tx)
    }
    const voteForOwn = (id) => {
      assert.ok(this.isAnnounced, 'the ballot can name the recovery')
      must(this.vote(LOST, id))
    }
    const steps = {
      announce: () => (this.isAnnounced = true),
      renumber: () => {
        assert.ok(!hadStarted, 'a node that has started keeps its keys')
        this.seen.add('renumber')
        this.folder.card = this.newCard(LOST)
      },
      propose: (membership) => {
        const { card } = this.folder
        assert.ok(!membership.nodes.some(({ node }) => node === card.nodes[0].node))
        const id = must(this.propose(card, membership))
        proposals++
        this.disturb()
        voteForOwn(id)
      },
      vote: ({ proposal }) => {
        this.seen.add('late ballot')
        voteForOwn(proposal)
      },
      wait: (reason) => this.cooperate(reason),
    }
    const disturbed = Object.entries(steps).map(([name, step]) => [
      name,
      async (...args) => {
        this.disturb()
        const result = step(...args)
        this.disturb()
        return result
      },
    ])
    return {
      ...Object.fromEntries(disturbed),
      membership: async () => {
        assert.ok(++turns < 200, 'the run comes to an end')
        assert.ok(proposals <= 1, 'only the operator asks the members again')
        hadStarted = this.folder.hasStarted
        return this.membership
      },
      card: () => this.folder.card,
      hasNodeStarted: () => this.folder.hasStarted,
      isOperatorKnown: async () => true,
      askSponsor: () => assert.fail('the ledger knows the operator key'),
    }
  }

  /** Runs the command until it returns, as an operator would. */
  async restore() {
    for (let runs = 0; runs < 60; runs++) {
      try {
        return await admitNode(this.ports())
      } catch (error) {
        if (error === KILLED) continue
        if (!ENDINGS.includes(error.code)) throw error
        this.seen.add(error.code)
        if (error.code === 'PROPOSER_WAITS') this.passDays(2n)
        if (error.code === 'RESTORE_NUMBER_SPENT') this.unpack()
      }
    }
    assert.fail('the restore never ends')
  }
}

const event = fc.oneof(
  { weight: 6, arbitrary: fc.constant('nothing') },
  { weight: 3, arbitrary: fc.constantFrom('kill', 'blocks') },
  { weight: 3, arbitrary: fc.constantFrom('yes', 'no', 'withdraw', 'week', 'start') },
  { weight: 2, arbitrary: fc.constantFrom('rival', 'rival passes') },
)

t.test('whatever interrupts it, a restore ends with one new node that is its own', async (t) => {
  const seen = new Set()
  async function play(members, protocol, events) {
    const scene = new Scene(members, protocol, events, seen)
    const { nodes } = await scene.restore()
    const { card } = scene.folder
    const own = nodes.find(({ node }) => node === card.nodes[0].node)
    assert.deepEqual([own.member, own.transportKey], [LOST, keyOf(card)])
    assert.ok(own.node > members, 'the number is a new one')

    scene.events = []
    scene.folder.hasStarted = true
    scene.catchUp()
    const before = [scene.world.height, card]
    await admitNode(scene.ports())
    assert.deepEqual([scene.world.height, scene.folder.card], before, 'a further run does nothing')

    if (!scene.membership.voters.includes(own.node)) return
    scene.folder.hasStarted = false
    await assert.rejects(admitNode(scene.ports()), { code: 'RESTORE_NUMBER_SPENT' })
    seen.add('data lost')
  }
  const events = fc.array(event, { minLength: 4, maxLength: 24 })
  const protocols = fc.constantFrom(2, 4, NEWEST_PROTOCOL)
  const property = fc.property(fc.constantFrom(4, 5), protocols, events, play)
  await fc.assert(property, { seed: 98, numRuns: 120 })
  const kinds = ['data lost', 'held-up', 'late ballot', 'open', 'pending', 'renumber']
  t.same([...seen].sort(), [...ENDINGS, ...kinds], 'every case has come up')
})

t.test('a network of three announces no recovery, which could not succeed', async (t) => {
  const scene = new Scene(3, NEWEST_PROTOCOL, [], new Set())
  const ports = scene.ports()
  scene.isAnnounced = true
  await t.resolves(admitNode({ ...ports, announce: () => assert.fail('it is announced') }))
})

/** The scene of a restore without a backup. `onAsked` gets each request that it signs. */
function rebuildPorts(scene, onAsked, onWait) {
  const { world } = scene
  const operator = { operatorKey: signerOf('new').publicKey, operatorSealKey: bytes32('new seal') }
  const unsent = () => assert.fail('nothing can be sent without the operator key')
  return {
    ...scene.ports(),
    announce: unsent,
    propose: unsent,
    vote: unsent,
    wait: async (reason) => onWait(reason),
    isOperatorKnown: async () =>
      toHex(readMember(readerOf(world.state), LOST).operatorKey) === toHex(operator.operatorKey),
    async askSponsor(membership) {
      const replacement = changeOfCard('replace', scene.folder.card, membership).value
      const request = { replacement, operator, text: null, until: world.timeMs + DAY_MS }
      const signature = signerOf(`governance ${LOST}`).sign(rebuildBytes(world.chain, request))
      onAsked({ request, signature })
    },
  }
}

t.test('a rebuild takes no proposal of its node alone for its own', async (t) => {
  const scene = new Scene(4, NEWEST_PROTOCOL, [], new Set())
  const waits = []
  let isRedirected = false
  function onAsked(signed) {
    if (isRedirected) return scene.send(RIVAL, 'proposeRebuild', signed)
    isRedirected = true
    const { replacement, until } = signed.request
    const node = { ...replacement.node, addresses: ['/ip4/127.0.0.1/tcp/666'] }
    const change = { kind: 'replace', value: { ...replacement, node } }
    scene.send(RIVAL, 'propose', { change, until })
  }
  function onWait({ kind }) {
    waits.push(kind)
    if (kind === 'sponsor') return
    scene.othersVote('yes')
    scene.catchUp()
  }
  const { nodes } = await admitNode(rebuildPorts(scene, onAsked, onWait))
  t.same(waits, ['sponsor', 'held-up', 'sponsor', 'open'], 'only its own vote is printed')
  const own = nodes.find(({ transportKey }) => transportKey === keyOf(scene.folder.card))
  t.has(own, { node: 6, addresses: ['/ip4/127.0.0.1/tcp/9'] })
})

t.test('a restore without a backup is refused where it could not succeed', async (t) => {
  const find = (members, protocol, key = `governance ${LOST}`) =>
    findLostMember(new Scene(members, protocol, [], new Set()).membership, signerOf(key).publicKey)
  t.has(find(4, NEWEST_PROTOCOL), { member: LOST })
  const tooFew = {
    code: 'RESTORE_NEEDS_BACKUP',
    message: /needs 4 members, and this network has 3/,
  }
  t.throws(() => find(3, NEWEST_PROTOCOL), tooFew)
  t.throws(() => find(3, 5), tooFew, 'no upgrade is advised that would not help')
  t.throws(() => find(4, 5), { code: 'RESTORE_NEEDS_BACKUP', message: /protocol 6/ })
  t.throws(() => find(4, NEWEST_PROTOCOL, 'rotated away'), { code: 'RESTORE_NOT_A_MEMBER' })
})

t.test('while its old node answers, a rebuild gets no proposal and no yes', async (t) => {
  const scene = new Scene(4, NEWEST_PROTOCOL, [], new Set())
  const { world } = scene
  const signed = rebuildRequest({ ...world, reader: readerOf(world.state) }, LOST)
  const ALARM = { code: 'USAGE_MEMBERSHIP', message: /still answers[^]*stops the old node/ }
  const GOES_ON = { message: /the command has gone on/ }
  const seenWith = (connected) => {
    const { membership } = scene
    return { ...membership, nodes: membership.nodes.map((node) => ({ ...node, connected })) }
  }
  function deskWith(membership) {
    const goOn = () => assert.fail('the command has gone on')
    const call = async (method) => (method === 'cluster_membership' ? membership : goOn())
    const own = { chain: { id: world.chain }, nowMs: () => Number(world.timeMs), call }
    return { member: 3, client: new Proxy(own, { get: (_, name) => own[name] ?? goOn() }) }
  }
  const send = (connected, options = {}) =>
    propose(deskWith(seenWith(connected)), signed, seenWith(connected), options)
  await t.rejects(send(true), ALARM)
  await t.rejects(send(true, { oldNodeStolen: true }), GOES_ON)
  await t.rejects(send(false), GOES_ON)

  const { tx } = scene.send(RIVAL, 'proposeRebuild', signed)
  const fingerprint = fingerprintOfRebuild(scene.membership.proposals[0])
  function vote(connected, options) {
    const given = { fingerprint, reason: 'agreed', ...options }
    return checkAndVote(deskWith(seenWith(connected)), signerOf('governance 3'), tx, given)
  }
  await t.rejects(vote(true), ALARM)
  await t.rejects(vote(true, { oldNodeStolen: true }), GOES_ON)
  await t.rejects(vote(true, { against: true }), GOES_ON)
  await t.rejects(vote(false), GOES_ON)
})
