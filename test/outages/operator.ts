// What operators do on the command line: back up, restore, and change members.
import assert from 'node:assert/strict'
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { restoreWithVotes } from '../../examples/operations/restore-command.ts'
import { CommandLine } from '../helpers/command-lines.ts'
import { eventually } from '../helpers/dev.ts'
import { MEMBERS } from '../helpers/networks/production.ts'
import { PATIENCE_MS } from '../hospital/engine.ts'

export const OWN_KEYS = ['--config', 'custodian.yaml', '--governance', 'governance.json']
/** What a backup does not hold, or a restore moves. */
const KEPT_SAFE = ['passphrase', 'status-token', 'tls', 'governance.json']
/** A survey asks every node about every pack, and so slows the repair that it waits for. */
const SURVEY_PAUSE_MS = 2_000

export class Operator {
  #net
  #line
  /** The clients with a rebuilt member's old key, whose connections the test may still share. */
  #formerDesks = []

  /** The members whose machines run. */
  members = []

  constructor(net) {
    this.#net = net
    for (const { member } of net.sites) this.#register(member)
  }

  #register(member) {
    this.members.push(member)
    for (const name of KEPT_SAFE)
      cpSync(join(this.#net.folderOf(member), name), this.safe(member, name), { recursive: true })
  }

  safe = (member, name = '') => join(`${this.#net.folderOf(member)}-safe`, name)

  /** Returns what the command printed. */
  async #stele(cwd, args, expected = 0) {
    const { env, ca } = this.#net
    this.#line ??= new CommandLine(cwd, { ...env, NODE_EXTRA_CA_CERTS: ca })
    const { code, stdout, stderr } = await this.#line.runIn(cwd, ...args)
    assert.equal(code, expected, `stele ${args.join(' ')}\n${stdout}${stderr}`)
    return stdout.trim()
  }

  at = (member, ...rest) => this.#stele(this.#net.folderOf(member), ...rest)

  json = async (member, args) => JSON.parse(await this.at(member, [...args, '--json']))

  stop = () => Promise.all([this.#line?.stop(), ...this.#formerDesks.map((each) => each.close())])

  membership = (member) => this.#net.institution(member).client.call('cluster_membership', {})

  async #vote(command, members) {
    for (const member of members) await this.at(member, command)
  }

  async backUp(member) {
    const to = ['--to', this.safe(member), '--passphrase-file', 'passphrase']
    const printed = await this.at(member, ['backup', '--config', 'config.yaml', ...to, '--json'])
    return JSON.parse(printed).location
  }

  destroy(member) {
    const folder = this.#net.folderOf(member)
    for (const disk of Object.values(this.#net.disks ?? {}))
      if (disk.path.startsWith(folder)) disk.unmount()
    rmSync(folder, { recursive: true })
    this.members = this.members.filter((each) => each !== member)
  }

  /** Counts a rebuilt member as running again. */
  readmit(member, formerDesk) {
    this.members = [...this.members, member].sort((a, b) => a - b)
    this.#formerDesks.push(formerDesk)
  }

  /** Runs `stele restore` and the vote that it prints, and starts the node. Returns the steps. */
  async restore(member, backup, through = this.members[0]) {
    const net = this.#net
    const folder = net.folderOf(member)
    const others = [...this.members]
    this.members = [...others, member].sort((a, b) => a - b)
    for (const name of KEPT_SAFE)
      cpSync(this.safe(member, name), join(folder, name), { recursive: true })
    const secret = this.safe(member, 'passphrase')
    const source = ['--rpc', net.site(through).rpc, '--rpc-ca', net.ca]
    const secrets = ['', 'operator-', 'node-'].flatMap((key) => [`--${key}passphrase-file`, secret])
    const { needed } = await this.membership(through)
    const { steps } = await restoreWithVotes(
      [backup, '--dir', folder, ...source, ...secrets],
      (command) => this.#vote(command, others.slice(0, needed - 1)),
      { ...process.env, NODE_OPTIONS: undefined, ...net.env },
    )
    await net.start(member, 'node')
    const wait = steps.find(({ id }) => id === 'wait')
    if (wait !== undefined) await this.at(member, wait.command)
    return steps
  }

  /** Repeats the printed step that checks the queue, until it succeeds. */
  untilQueueIsWhole(member, steps) {
    const { command } = steps.find(({ id }) => id === 'queue')
    const isWhole = (printed) => printed.includes('no acknowledged message is missing')
    return eventually(() => this.at(member, command), isWhole, PATIENCE_MS)
  }

  /** Passes the vote on a further member, whose node does not run yet. Returns its number. */
  async admit() {
    const { nextMember, nextNode, needed } = await this.membership()
    const { card } = await this.#net.addSite(nextMember, nextNode)
    await this.#pass(['add', '--card', card], needed)
    await this.#writePeers(nextMember, 1)
    return nextMember
  }

  async #writePeers(newcomer, through) {
    const { folder, node } = this.#net.site(newcomer)
    const from = ['--rpc', this.#net.site(through).rpc, '--tls-from', 'custodian.yaml']
    await eventually(
      () => this.membership(through),
      ({ learners }) => learners.includes(node),
    )
    await this.at(through, ['member', 'peers', ...from, '--out', join(folder, 'peers.json')])
  }

  async startNewcomer(member, through) {
    await this.#writePeers(member, through)
    await this.#net.start(member, 'node')
    this.#register(member)
  }

  /** Starts the newcomer's custodian and gateway. */
  welcome = (member) => this.#net.open(member, true)

  untilSharesAreSound(member) {
    const status = ['custody', 'status', '--all', '--config', 'custodian.yaml']
    const survey = () => sleep(SURVEY_PAUSE_MS).then(() => this.at(member, status))
    return eventually(survey, () => true, PATIENCE_MS)
  }

  async remove(member) {
    await this.#pass(['remove', '--member', String(member)], (await this.membership()).needed)
    await this.untilVoters(MEMBERS.length)
    await this.#net.kill(member, 'node')
  }

  untilVoters(count) {
    const isDone = ({ voters, underWay }) => voters.length === count && underWay === null
    return eventually(this.membership, isDone, PATIENCE_MS)
  }

  async #pass(change, needed) {
    const id = await this.at(1, ['member', 'propose', ...change, ...OWN_KEYS])
    await this.#vote(['member', 'vote', id, ...OWN_KEYS], MEMBERS.slice(1, needed))
  }
}
