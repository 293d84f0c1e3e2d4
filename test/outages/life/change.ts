// Plays one change of members. After the proposal, the operators take the steps that `member list` prints.
import assert from 'node:assert/strict'
import { cpSync, readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { eventually } from '../../helpers/dev.ts'
import { ROLES } from '../../helpers/networks/production.ts'
import { PATIENCE_MS } from '../../hospital/engine.ts'
import { OWN_KEYS } from '../operator.ts'
import { Rebuild } from './rebuild.ts'

const POLL_MS = 300
/** These steps ask for nothing but patience, or apply only to a member that never returns. */
const WAITING = ['wait', 'obstacle', 'accept-risk', 'succession', 'node-away', 'old-away']

export class Change {
  #net
  #operator
  #feeds
  /** The queue of a member that leaves, if it has one. */
  #queue
  #step
  #tell
  #isImmediate
  /** A member that the change and the loss leave alone. */
  #observer
  #backup
  /** In place of the backup, if that is lost too. */
  #rebuild
  #proposal
  #taken = new Set()

  constructor({ net, operator, feeds, queue, isImmediate }, step, tell) {
    this.#net = net
    this.#operator = operator
    this.#feeds = feeds
    this.#queue = queue
    this.#isImmediate = isImmediate
    this.#step = step
    this.#tell = tell
    this.#observer = operator.members.find(
      (each) => each !== step.member && each !== step.loss?.victim,
    )
  }

  async play() {
    const { kind, member, successor, loss } = this.#step
    if (loss?.hasBackup) this.#backup = await this.#operator.backUp(loss.victim)
    else if (loss) this.#rebuild = new Rebuild(this.#net, this.#operator, loss.victim)
    await this.#rebuild?.prepare()
    await this.#queue?.fill()
    const { proposal } = await this.#propose()
    this.#proposal = proposal
    await this.#followSteps()
    if (successor) {
      await this.#retire()
      await this.#feeds.inherit(member, successor)
    }
    if (kind === 'join') await this.#operator.welcome(member)
    await this.#operator.untilSharesAreSound(this.#observer)
    this.#tell('all is repaired')
    await this.#queue?.verify(successor)
    await this.#loseMachineAt('repaired')
    assert.ok(!loss || this.#taken.has('loss'), `the moment "${loss?.moment}" came`)
    if (loss?.moment === 'repaired') await this.#operator.untilSharesAreSound(this.#observer)
  }

  #list = () =>
    this.#operator.json(this.#observer, [
      'member',
      'list',
      '--rpc',
      this.#net.site(this.#observer).rpc,
    ])

  #file = (...names) => join(this.#net.folderOf(this.#step.member), ...names)

  async #propose() {
    const { kind, member, successor } = this.#step
    const { nextNode, members } = await this.#list()
    const propose = (by, ...words) =>
      this.#operator.json(by, ['member', 'propose', ...words, ...OWN_KEYS])
    const now = kind === 'remove' || this.#isImmediate ? ['--now'] : []
    if (kind === 'join')
      return propose(
        this.#observer,
        'add',
        '--card',
        (await this.#net.addSite(member, nextNode)).card,
      )
    if (kind === 'replace')
      return propose(member, 'replace', '--card', await this.#makeCard(nextNode), ...now)
    if (kind === 'rekey')
      return propose(member, 'rotate', '--card', await this.#makeCard(members[member - 1].node))
    if (kind === 'remove') await this.#destroy(member)
    return propose(
      this.#observer,
      'remove',
      '--member',
      `${member}`,
      '--successor',
      `${successor}`,
      ...now,
    )
  }

  async #makeCard(node) {
    const { member, name, addresses } = this.#net.site(this.#step.member)
    const files = ['--from', '.', '--out', 'next', '--passphrase-file', 'passphrase']
    const card = [
      '--member',
      `${member}`,
      '--name',
      name,
      '--node',
      `${node}`,
      '--address',
      ...addresses,
    ]
    rmSync(this.#file('next'), { recursive: true, force: true })
    return this.#operator.at(member, ['member', 'card', '--renew', 'node', ...files, ...card])
  }

  async #followSteps() {
    const { kind } = this.#step
    await this.#vote()
    await this.#loseMachineAt('voted')
    if (this.#queue) await this.#resumeQueueOnceAwaited()
    if (kind === 'join') await this.#operator.startNewcomer(this.#step.member, this.#observer)
    for (const deadline = Date.now() + 3 * PATIENCE_MS; ; await sleep(POLL_MS)) {
      const listed = await this.#list()
      const { plan, underWay, next } = listed
      assert.ok(
        Date.now() < deadline,
        `the change is stuck: ${JSON.stringify({ plan, underWay, next })}`,
      )
      const isImminent = plan?.stage === 'succession' || next.some(({ id }) => id === 'stop-old')
      if (isImminent && (await this.#loseMachineAt('before'))) continue
      for (const step of next) await this.#take(step, listed)
      if (
        plan === undefined &&
        underWay === null &&
        (kind !== 'rekey' || this.#taken.has('install-keys'))
      )
        break
    }
    this.#tell('the change has taken effect')
    await this.#loseMachineAt('after')
  }

  async #resumeQueueOnceAwaited() {
    const log = this.#file('custodian.log')
    const isAwaited = async () => readFileSync(log, 'utf8').includes('messages are still queued')
    await eventually(isAwaited, Boolean, PATIENCE_MS)
    assert.equal((await this.#list()).plan.stage, 'dealing')
    this.#tell('the departure waits for the queue')
    this.#queue.resume()
  }

  async #vote() {
    const { successor } = this.#step
    const isKnown = ({ proposals }) => proposals[0]?.proposal === this.#proposal
    const { next } = await eventually(this.#list, isKnown)
    const { by, command } = next.find(({ id }) => id === 'vote')
    const { proposals } = await this.#list()
    const voters = by.filter(
      (each) => this.#operator.members.includes(each) && each !== proposals[0].member,
    )
    for (const voter of voters.toSorted((a, b) => (b === successor) - (a === successor))) {
      if ((await this.#operator.json(voter, command)).state !== 'open') break
    }
    await eventually(this.#list, (listed) => listed.proposals[0].state === 'passed')
    this.#tell('the vote has passed')
  }

  async #take({ id, command }, { underWay }) {
    const { member } = this.#step
    if (WAITING.includes(id) || this.#taken.has(id)) return
    this.#taken.add(id)
    if (id === 'peers') await this.#operator.at(member, command)
    else if (id === 'stop-old') await this.#net.kill(member, 'node')
    else if (id === 'start-new') await this.#startReplacement(underWay.node)
    else if (id === 'install-keys') await this.#installKeys()
    else assert.fail(`the operator was not meant to need the step "${id}"`)
  }

  async #startReplacement(node) {
    const { member } = this.#step
    const config = this.#net.configOf(member, 'node')
    await this.#net.kill(member, 'node')
    cpSync(this.#file('next', 'node.json'), this.#file('node.json'))
    await setYamlValue(config, ['node'], node)
    await setYamlValue(config, ['dataDir'], `data-${node}`)
    await setYamlValue(config, ['p2p', 'peers'], 'peers.json')
    await this.#net.start(member, 'node')
  }

  async #installKeys() {
    const { member, loss } = this.#step
    await this.#net.child(member, 'node').exited
    // The custodians deal again within seconds, so the machine must go before the node is back.
    if (loss) await this.#destroy(loss.victim)
    cpSync(this.#file('next', 'node.json'), this.#file('node.json'))
    await this.#net.start(member, 'node')
  }

  /** Wipes the departed member's machine as soon as the command says that its node may be stopped. */
  async #retire() {
    const { member } = this.#step
    const ask = () =>
      this.#operator.json(this.#observer, [
        'member',
        'remove',
        '--member',
        `${member}`,
        ...OWN_KEYS,
      ])
    await eventually(ask, ({ stoppable }) => stoppable, PATIENCE_MS)
    await this.#destroy(member)
  }

  async #destroy(member) {
    if (!this.#operator.members.includes(member)) return
    await Promise.all(ROLES.map((role) => this.#net.kill(member, role)))
    this.#operator.destroy(member)
  }

  /** Loses and restores the machine, if this is its moment. Returns whether it did. */
  async #loseMachineAt(moment) {
    const { loss, member, successor } = this.#step
    if (loss?.moment !== moment || this.#taken.has('loss')) return false
    this.#taken.add('loss')
    await this.#destroy(loss.victim)
    if (moment === 'after' && successor) await this.#destroy(member)
    const { plan } = await this.#list()
    this.#tell(`machine ${loss.victim} is lost${plan ? `, in the stage ${plan.stage}` : ''}`)
    await this.#feeds.verify(loss.victim)
    this.#tell('all is read without it')
    await this.#restore(loss.victim)
    this.#tell('it is restored')
    return true
  }

  async #restore(victim) {
    if (this.#rebuild) {
      await this.#rebuild.play(this.#observer)
      return this.#feeds.findAgain(victim)
    }
    await this.#operator.restore(victim, this.#backup, this.#observer)
    for (const role of ['custodian', 'gateway']) await this.#net.start(victim, role)
  }
}
