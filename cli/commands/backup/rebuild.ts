/** Fills the folder of a restore without a backup, from the offline folder and another member's node. */
import { join } from 'node:path'
import { chainFromGenesisBytes } from '../../../client/chain.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { startAfresh } from '../../../gateway/start-afresh.ts'
import { exists } from '../../../host/files.ts'
import { yamlText } from '../../../host/yaml-writer.ts'
import { newSeed, signPublicKey, writeKeys } from '../../../keystore/keys.ts'
import { cardOf } from '../../../keystore/member-card.ts'
import { fromHex, toHex } from '../../../primitives/bytes.ts'
import { REBUILD_MEMBERS_MIN } from '../../../primitives/calls/rebuild.ts'
import { SteleError } from '../../../primitives/error.ts'
import { REBUILD_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { configsOf, writeSiteGenesis } from '../../setup/complete.ts'
import { readSite, sitePaths, writeSiteFile } from '../../setup/site.ts'
import { confirm } from '../../support/confirm.ts'
import { writeMemberFile } from '../../support/member-file.ts'
import { say } from '../../support/output.ts'
import { connect } from '../../support/rpc-connection.ts'
import { usage } from '../../support/usage.ts'
import type { OpenSite } from './offline.ts'
import { foreignTls, requireAddresses, writeConfigs, type OpenKeys } from './replacement.ts'
import { fillFolder } from './restore-folder.ts'
import type { RestoreOptions } from './restore-session.ts'
import { isOldNodeRunning } from './restore-standing.ts'

const WHAT_IS_MISSING = `The other members give back your charts, and your patients' accounts, numbers, consents and refusals.
But whoever signs in through your identity provider gets a new account, which works only once an
administrator has linked it to her old one. Her suspension and patients' refusals then hold for it.
Without a backup, these will be missing:
  - every setting that you changed after \`stele setup\`, such as senders, MLLP and e-mail
  - the readers that officers barred and the charts that they closed for an outage, so reading in an outage is turned off
  - registered clients, with their suspensions and the consents and refusals that name one of them
  - applications' connections, subscriptions, and the ids that clients chose
  - patients' recovery codes and e-mail addresses, open invitations and health links
  - the details of appointments by staff, which fall to ordinary records until the desk renews them
  - HL7 v2 messages that were acknowledged from the queue, and not yet charted
  - trial entries, drug events, a payer's plan, and format 1 records that were not repacked`

const notPossible = (message: string): SteleError =>
  new SteleError({ code: 'RESTORE_NEEDS_BACKUP', message: `${message}; nothing was changed` })

/** Finds the member with this governance key. Throws unless its network can rebuild it. */
export function findLostMember(
  membership: RpcMembership,
  governanceKey: Uint8Array,
): RpcMembership['members'][number] {
  const active = membership.members.filter((each) => each.active)
  const lost = active.find((each) => each.governanceKey === toHex(governanceKey))
  if (lost === undefined) {
    const message =
      "no member of the network at --rpc has this offline folder's governance key; if you have rotated it, use a newer copy"
    throw new SteleError({ code: 'RESTORE_NOT_A_MEMBER', message })
  }
  if (active.length < REBUILD_MEMBERS_MIN)
    throw notPossible(
      `a restore without a backup needs ${REBUILD_MEMBERS_MIN} members, and this network has ${active.length}: with so few, the other nodes lack the key shares that bring your records back. See docs/operators/backup.md#fewer-than-four-members`,
    )
  if (!runsProtocol(membership, REBUILD_PROTOCOL))
    throw notPossible(
      `a restore without a backup needs protocol ${REBUILD_PROTOCOL}, for which the other members can still vote: see docs/reference/operations/backups.md#a-rebuild-without-a-backup`,
    )
  return lost
}

async function requireConfirmed({ withoutBackup }: RestoreOptions): Promise<void> {
  if (withoutBackup === true) return
  const instead = 'name the folder of the backups, or add --without-backup'
  if (await confirm('Go on without a backup?', instead)) return
  throw new SteleError({ code: 'USAGE_NOT_CONFIRMED', message: 'nothing was changed' })
}

/** Checks everything, and says what will be missing, before it writes. */
export async function rebuildFolder(
  folder: string,
  options: RestoreOptions,
  site: OpenSite,
): Promise<OpenKeys> {
  if ((options.operator ?? options.governance) !== undefined)
    throw usage('--operator and --governance are for a restore from a backup')
  requireAddresses(options.address)
  const { governance, passphrases } = site.recovery
  const peer = connect(options.rpc, { rpcTls: foreignTls(folder, {}, options, exists) })
  const membership = await peer.call('cluster_membership', {})
  const { member, name, node: old } = findLostMember(membership, signPublicKey(governance))
  const { genesis } = chainFromGenesisBytes(fromHex((await peer.call('chain_info', {})).genesis))
  const { items } = await peer.call('identity_members', {})
  const formerOperatorKey = items.find((each) => each.member === member)!.operatorKey
  say(`rebuilding ${name}, member ${member} of the network ${genesis.network}\n${WHAT_IS_MISSING}`)
  if (isOldNodeRunning(member, membership))
    say(
      `warning: node ${old} still answers, and the others cannot vote until it is stopped. If its machine is yours, back it up instead`,
    )
  await requireConfirmed(options)

  const paths = sitePaths(folder)
  const node = membership.nextNode
  // The node may have moved since the offline folder was written.
  const address = options.address ?? membership.nodes.find((each) => each.node === old)!.addresses
  await fillFolder(folder, async () => {
    await site.furnish(folder, address[0])
    const operator = { sign: newSeed(), seal: newSeed() }
    const keys = { transport: newSeed(), attestation: newSeed() }
    await writeKeys(paths.operatorKeys, 'operator', operator, passphrases.operator)
    await writeKeys(paths.nodeKeys, 'node', keys, passphrases.node)
    const card = cardOf({ member, node, name, addresses: address }, { governance }, operator, keys)
    writeMemberFile(join(folder, 'member.json'), card)
    await writeSiteGenesis(folder, genesis)
    const place = { genesis, member, nodeId: node }
    const { config, custodian, gateway } = configsOf(readSite(folder), place, exists(paths.ca))
    await writeSiteFile(paths.gateway, yamlText(gateway))
    await startAfresh(loadGatewayConfig(paths.gateway), passphrases.operator)
    await writeConfigs(
      folder,
      { configs: { node: config, custodian, gateway }, hasVault: false, formatOne: 0 },
      { node, isSite: true, membership, formerOperatorKey },
      { address, ...(options.rpcCa !== undefined && { rpcCa: options.rpcCa }) },
    )
  })
  return { governance, operatorPassphrase: passphrases.operator, nodePassphrase: passphrases.node }
}
