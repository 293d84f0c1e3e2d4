// A network from which Lakeside Clinic leaves its patients to City Hospital. cut-off.ts first removes
// the fourth member, which leaves three.
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { join } from 'node:path'
import * as sdk from '../../../client/portal/index.ts'
import { startBrowser } from '../../helpers/clients/browser.ts'
import { addPasskeyDevice, joinWithPasskey } from '../../helpers/clients/portal-join.ts'
import { CommandLine } from '../../helpers/command-lines.ts'
import { eventually } from '../../helpers/dev.ts'
import { startOwnNetwork } from '../../helpers/networks/sample-network.ts'
import { ServiceHosts } from '../../helpers/networks/service-hosts.ts'

const LEAVER = 2
const SUCCESSOR = 1
const OTHER = 3

export async function startDepartureScene(t) {
  // The node of a member that leaves ends its process, and both gateways are killed.
  const hosts = new ServiceHosts([`node ${LEAVER}`, `gateway ${LEAVER}`, `gateway ${SUCCESSOR}`])
  const net = await startOwnNetwork(t, { members: 4, hosts })
  const openDevice = await startBrowser(t)
  // `stele member remove` waits in one command line, while the members vote in the other.
  const waiting = new CommandLine(net.network.directory)
  const voting = new CommandLine(net.network.directory)
  t.teardown(() => Promise.all([waiting.stop(), voting.stop()]))
  const portalOf = (member) => ({ member, portal: net.gateway(member).portal })
  const membership = () => net.institution(SUCCESSOR).client.call('cluster_membership', {})
  const configOf = (member) => ['--config', join(net.folderOf(member), 'custodian.yaml')]
  const keyOf = (member) => ['--governance', join(net.folderOf(member), 'governance.json')]

  /** Runs `stele member …` as a member, and returns what it has said. */
  async function member(number, ...args) {
    const { code, stderr } = await voting.run('member', ...args, ...configOf(number))
    // The preflight of a change that would be refused exits with 3.
    assert.ok(code === 0 || (code === 3 && args[0] === 'preflight'), stderr)
    return stderr
  }

  /** Returns once the vote has passed. `ended` is the outcome of `stele member remove`. */
  async function voteOnDeparture(proposer = OTHER) {
    const terms = ['--member', String(LEAVER), '--successor', String(SUCCESSOR)]
    const ended = waiting.run(
      'member',
      'remove',
      ...terms,
      ...configOf(proposer),
      ...keyOf(proposer),
    )
    const { open: proposal } = await Promise.race([
      eventually(membership, ({ open, proposals }) => open && proposals[0].ballots.length > 0),
      ended.then(({ stderr }) => assert.fail(stderr)),
    ])
    const toVoter = await member(SUCCESSOR, 'vote', proposal, ...keyOf(SUCCESSOR))
    const last = proposer === OTHER ? LEAVER : OTHER
    const { open } = await membership()
    if (open === proposal) await member(last, 'vote', proposal, ...keyOf(last))
    return { proposal, ended, toVoter }
  }

  /** Resolves when the leaver is removed, and the successor's portal knows it. */
  async function untilDeparted({ ended }) {
    const { code, stderr } = await ended
    assert.equal(code, 0, stderr)
    await eventually(
      async () => (await fetch(`${portalOf(SUCCESSOR).portal}/settings.json`)).json(),
      ({ departed }) => departed?.some(({ member }) => member === LEAVER),
    )
    return stderr
  }

  /** Ends signed in on a phone of her own. */
  async function joinAtLeaver(name, birthDate) {
    const identifier = { system: 'urn:example:mrn', value: randomUUID() }
    const invitee = { kind: 'patient', name, birthDate, identifier }
    const { client } = net.institution(LEAVER)
    const { link, account } = await sdk.createInvitation(client, portalOf(LEAVER), invitee)
    const page = await openDevice(portalOf(LEAVER).portal)
    await addPasskeyDevice(page)
    return { page, account, code: await joinWithPasskey(page, link, birthDate) }
  }

  const steps = { member, voteOnDeparture, untilDeparted, joinAtLeaver }
  return { net, openDevice, LEAVER, SUCCESSOR, OTHER, portalOf, membership, ...steps }
}
