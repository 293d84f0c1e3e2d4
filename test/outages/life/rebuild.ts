// A hospital loses its machine and its backups, and comes back from its offline folder alone.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { LAUNCHER } from '../../../cli/devnet/children.ts'
import { SERVICE_KEYS, writeRecovery } from '../../../cli/setup/offline.ts'
import { erasePatient, getChartLog } from '../../../client/actions/all.ts'
import { getOutageReads } from '../../../client/actions/outage-reads.ts'
import { getDirectories } from '../../../client/actions/staff/get-directories.ts'
import { publishDirectory } from '../../../client/actions/staff/publish-directory.ts'
import { sendAndWait } from '../../../client/actions/wait-for-receipt.ts'
import { withTransport } from '../../../client/create-client.ts'
import { endRepresentative, listAppointmentsToReview } from '../../../client/portal/index.ts'
import { findOwnPatients } from '../../../gateway/core/own-patients.ts'
import { plainYaml, setYamlValue } from '../../../host/yaml-writer.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { isBackupCopy } from '../../../primitives/calls/charts/chart-log.ts'
import { appointParent } from '../../e2e/custody/appointment-steps.ts'
import { newClerk, newNumber, pid, resultOf } from '../../helpers/clients/feed.ts'
import { eventually } from '../../helpers/dev.ts'
import { ROLES } from '../../helpers/networks/production.ts'
import { Connection, PATIENCE_MS, persist } from '../../hospital/engine.ts'
import { OWN_KEYS } from '../operator.ts'
import { Queue } from '../queue/queue.ts'
import { turnOn } from './cut.ts'

const SECOND_CHILD = { name: 'Odile Former', birthDate: `${new Date().getFullYear() - 3}-06-06` }
const CLERK = 'Remy Rebuilt'
/** The settings that the operator enters again, by role. */
const SETTINGS = {
  node: ['consensus', 'admin'],
  custodian: ['senders', 'admin'],
  gateway: ['institutions', 'fhir', 'mllp', 'admin', 'clients'],
}

export class Rebuild {
  #net
  #operator
  #member
  #erased = { number: newNumber('Erased') }
  #configs
  #appointment
  #queue

  constructor(net, operator, member) {
    this.#net = net
    this.#operator = operator
    this.#member = member
  }

  #safe = (name) => this.#operator.safe(this.#member, name)

  /** Gives the hospital an offline folder, and everything that its lost keys had a part in. */
  async prepare() {
    const net = this.#net
    const member = this.#member
    const institution = net.institution(member)
    this.#configs = Object.fromEntries(
      ROLES.map((role) => [role, plainYaml(net.configOf(member, role))]),
    )
    cpSync(join(net.folderOf(member), 'feed.jwks.json'), this.#safe('feed.jwks.json'))
    await this.#writeOfflineFolder()
    this.#appointment = await appointParent(net, member)
    const { clerk, at, patient, account } = await appointParent(net, member, SECOND_CHILD)
    await endRepresentative(clerk, at, { patient, account, voidsConsents: false })
    const entry = { account: clerk.signer().id, name: CLERK, title: null }
    await publishDirectory(institution.client, { add: [entry] })
    await this.#erasePatient()
    await turnOn(net, member)
    if (this.#configs.custodian.senders === undefined) return
    this.#queue = new Queue(net, member)
    await this.#queue.fill()
    this.#queue.resume()
    await this.#queue.untilEmpty()
  }

  #writeOfflineFolder() {
    const { name, ports, portal, fhir, addresses, passphrase } = this.#net.site(this.#member)
    const local = (url) => new URL(url).origin.replace('127.0.0.1', 'localhost')
    const site = {
      version: 1,
      name,
      urls: { node: `https://localhost:${ports.rpc}`, portal, fhir: local(fhir) },
      address: addresses[0],
      portBase: ports.node,
      offline: this.#safe(),
      backups: 'backups',
    }
    const passphrases = Object.fromEntries(SERVICE_KEYS.map((key) => [key, passphrase]))
    return writeRecovery(this.#safe(), { site, passphrases }, passphrase)
  }

  async #sendOldResult() {
    const text = resultOf(pid(this.#erased.number, 'Erased^Edda', '19030303'), 7)
    const connection = new Connection(this.#net, this.#net.site(this.#member).ports.mllp)
    const sending = persist(() => connection.send({ id: '7', route: 'mllp', text }))
    return (await sending.finally(() => connection.close())).answer
  }

  #findErased = () =>
    findOwnPatients(this.#net.institution(this.#member), this.#erased.number.split('^')[0])

  async #erasePatient() {
    const keeper = this.#member
    const { client } = this.#net.institution(keeper)
    await this.#sendOldResult()
    const [{ account }] = await this.#findErased()
    await erasePatient(client, { subject: fromHex(account) })
    const skip = ['erasure', 'skip-delay', '--all', '--yes', ...OWN_KEYS]
    await this.#operator.at(keeper, skip)
    const hasTombstone = ({ key }) => toHex(key).endsWith(account.slice(0, 24))
    async function findStored() {
      const { entries } = (await getChartLog(client, client.signer().id)).chart
      return { tombstone: entries.some(hasTombstone), itsKey: entries.some(isBackupCopy) }
    }
    await eventually(findStored, ({ tombstone, itsKey }) => tombstone && itsKey)
  }

  /** Starts `stele restore`. `next(name)` resolves with the next event of that name. */
  #startRestore(through) {
    const net = this.#net
    const args = [
      ...['restore', '--dir', net.folderOf(this.#member), '--without-backup', '--json'],
      ...['--offline', this.#safe(), '--governance-passphrase-file', this.#safe('passphrase')],
      ...['--rpc', net.site(through).rpc, '--rpc-ca', net.ca, '--ca', net.ca],
      ...['--certificate', this.#safe('tls/chain.pem'), '--key', this.#safe('tls/key.pem')],
    ]
    const child = spawn(LAUNCHER, args, { timeout: 3 * PATIENCE_MS, killSignal: 'SIGKILL' })
    const closed = once(child, 'close')
    const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
    let log = ''
    child.stderr.on('data', (part) => (log += part))
    return {
      async next(name) {
        for (;;) {
          const { done, value } = await lines.next()
          assert.ok(!done, `the restore ended before the event "${name}"\n${log}`)
          log += `${value}\n`
          if (JSON.parse(value).event === name) return JSON.parse(value)
        }
      },
      closed,
      [Symbol.asyncDispose]: async () => void (child.kill('SIGKILL'), await closed),
    }
  }

  #vote(voter, { command, fingerprint }) {
    const heard = command.map((word) => (word === 'FINGERPRINT' ? fingerprint : word))
    return this.#operator.json(voter, [...heard.slice(0, heard.indexOf('--dir')), ...OWN_KEYS])
  }

  /** The first run is killed once its request is proposed. Returns the last steps of the second. */
  async #restore(through) {
    const { needed } = await this.#operator.membership(through)
    const [sender, ...others] = this.#operator.members.slice(0, needed - 1)
    let request
    {
      await using first = this.#startRestore(through)
      request = await first.next('requested')
      await this.#vote(sender, request)
    }
    await using second = this.#startRestore(through)
    const proposed = await second.next('proposed')
    assert.equal((await this.#vote(sender, request)).state, 'open', 'a repeated vote is no error')
    for (const voter of others.slice(1)) await this.#vote(voter, request)
    await this.#vote(others[0], proposed)
    const { state, steps } = await second.next('ended')
    assert.deepEqual([state, (await second.closed)[0]], ['complete', 0])
    return steps
  }

  /** Rebuilds the destroyed hospital, starts it, and checks what must have survived. */
  async play(through) {
    const net = this.#net
    const member = this.#member
    const old = net.institution(member)
    const steps = await this.#restore(through)
    const folder = net.folderOf(member)
    // The life's other steps use these files, and its clients have the old status token.
    for (const name of ['passphrase', 'governance.json', 'feed.jwks.json'])
      cpSync(this.#safe(name), join(folder, name))
    cpSync(this.#safe('status-token'), join(folder, 'secrets', 'status-token'))
    for (const role of ROLES)
      for (const key of SETTINGS[role])
        await setYamlValue(net.configOf(member, role), [key], this.#configs[role][key])
    await net.start(member, 'node')
    const accepting = this.#queue && this.#acceptGap(steps)
    await Promise.all([net.open(member, true), accepting])
    await net.signInAgain(member)
    this.#operator.readmit(member, old)
    await this.#verify(old, through)
  }

  async #acceptGap(steps) {
    const { command } = steps.find(({ id }) => id === 'queue')
    const status = () => this.#operator.at(this.#member, command, 3)
    const printed = await eventually(status, (text) => text.includes('--gap'), PATIENCE_MS)
    assert.match(printed, /only that gateway's key opens/)
    await this.#operator.at(this.#member, printed.split('\n').at(-1).trim().split(' ').slice(1))
  }

  async #verify(old, through) {
    const net = this.#net
    const member = this.#member
    const other = net.institution(through).client
    const withdrawal = { contract: 'membership', call: 'announce', args: { record: null } }
    const byOldKey = sendAndWait(withTransport(old.client, other.transport), withdrawal)
    await assert.rejects(byOldKey, { code: 'SIGNER_NOT_ACTIVE' })
    const { isOn } = await getOutageReads(other, { member })
    assert.equal(isOn, false, "without the officers' restrictions, nothing opens in an outage")

    assert.match(await this.#sendOldResult(), /erased/)
    assert.deepEqual(await this.#findErased(), [], 'an erased patient has not returned')
    await eventually(
      () => getDirectories(other, { members: [member] }),
      ([directory]) => directory?.staff.some(({ name }) => name === CLERK),
    )
    const clerk = await newClerk(net.institution(member))
    const isLowered = ({ kind, account, level }) =>
      kind === 'lost' && account === this.#appointment.account && level === 'N'
    await eventually(
      () => listAppointmentsToReview(clerk, net.gateway(member)),
      ({ items }) => items.some(isLowered),
    )
    const { client } = net.institution(member)
    await eventually(
      () => client.callSigned('family_inherited', { departed: member, withEnded: true }),
      ({ items }) => items.length === 2 && items.every(({ level }) => level === 'N'),
    )
    if (this.#queue === undefined) return
    await this.#queue.fill()
    this.#queue.resume()
    await this.#queue.untilEmpty()
    await this.#queue.verify()
  }
}
