/** `stele restore --dir`: fills the folder, has the new node voted in, and recovers the keys. */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { replaceSetting } from '../../../host/durable-file.ts'
import { exists } from '../../../host/files.ts'
import { takeLock } from '../../../host/lock.ts'
import { ownMasterPassphrase } from '../../../keystore/key-passphrase.ts'
import { peersFileText } from '../../../node/membership/roster.ts'
import { fromHex } from '../../../primitives/bytes.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { sitePaths } from '../../setup/site.ts'
import { followAuthority } from '../../setup/upkeep.ts'
import { readMemberFile } from '../../support/member-file.ts'
import { say } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'
import { takeOver } from './rebuild-takeover.ts'
import type { OpenKeys } from './replacement.ts'
import { hasNodeStarted, isFilled, markFilled, requireFree } from './restore-folder.ts'
import { bringKeysBack } from './restore-keys.ts'
import { restorePorts } from './restore-ports.ts'
import { reportMissingFiles, reportOutcome } from './restore-report.ts'
import { openSession, type RestoreOptions, type Session } from './restore-session.ts'
import { admitNode, canRecoverKeys } from './restore-stages.ts'
import { NO_SPARE_STEP } from './steps.ts'

/** Writes the folder of a new node, inside `fillFolder`, with config.yaml last. */
export type Source = (folder: string) => Promise<OpenKeys>

const MASTER_KEY_NOTE =
  "note: the custodian's new master key will take the operator's passphrase, which importers know. If the custodian gets its own as a credential, press Ctrl-C, set CREDENTIALS_DIRECTORY to the folder that holds master-passphrase, and run this again"

export async function runRestore(options: RestoreOptions, source: Source): Promise<void> {
  const { dir } = options
  if (!isFilled(dir)) requireFree(dir)
  await mkdir(dir, { recursive: true, mode: 0o700 })
  const unlock = await takeLock(join(dir, 'restore.lock'))
  try {
    const opened = isFilled(dir) ? await resume(options) : await source(dir)
    if (lacksPassphrase(options, opened)) return reportMissingFiles(options)
    const session = await openSession(options, opened)
    await finish(session).finally(() => session.desk.close())
  } finally {
    await unlock()
  }
}

/** Repeats what follows config.yaml, in case an earlier run ended just there. */
async function resume({ dir, address }: RestoreOptions): Promise<undefined> {
  const { addresses } = readMemberFile(join(dir, 'member.json')).nodes[0]!
  if (address !== undefined && address.join(' ') !== addresses.join(' '))
    throw usage(
      `this folder's node has the address ${addresses.join(' ')}; for another --address, restore into an empty folder`,
    )
  say(`continuing the restore in ${dir}, which is unpacked already`)
  if (exists(sitePaths(dir).site) && !hasNodeStarted(dir)) await followAuthority(dir)
  await markFilled(dir)
  return undefined
}

/** Whether a passphrase file that the restore itself needs is absent. Other files can come later. */
function lacksPassphrase(options: RestoreOptions, opened: OpenKeys | undefined): boolean {
  const config = loadCustodianConfig(sitePaths(options.dir).custodian)
  const hasOperator = (opened ?? options.operatorPassphraseFile) !== undefined
  const needed = [config.masterPassphraseFile, hasOperator ? undefined : config.passphraseFile]
  return needed.some((path) => path !== undefined && !exists(path))
}

async function finish(session: Session): Promise<void> {
  const ports = restorePorts(session)
  const before = await ports.membership()
  await warnEarly(session, before)
  const membership = await admitNode(ports)
  const { options, note } = session
  // The node cannot start before it has its peers, so this comes first.
  const suspended =
    note.formerOperatorKey === undefined ? [] : await takeOver(session, note.formerOperatorKey)
  await writePeers(options.dir, membership)
  const node = ports.card().nodes[0]!.node
  say(`the members have accepted node ${node}`)
  const { plan, underWay } = before
  const isOvertaking =
    (plan !== undefined && plan.incoming !== node) || (underWay !== null && underWay.node !== node)
  const outcome = await bringKeysBack(session, membership)
  reportOutcome(session, { node, membership, isOvertaking, suspended }, outcome)
}

/** Says what the operator can still put right while the members vote. */
async function warnEarly({ config, isDevelopment }: Session, membership: RpcMembership) {
  if (exists(config.keystore)) return
  if (!canRecoverKeys(membership)) return say(`warning: ${NO_SPARE_STEP.text}`)
  if (!isDevelopment && (await ownMasterPassphrase(config)) === undefined) say(MASTER_KEY_NOTE)
}

async function writePeers(dir: string, { nodes, asOf: { height } }: RpcMembership): Promise<void> {
  const path = sitePaths(dir).peers
  if (hasNodeStarted(dir) && exists(path)) return
  const peers = nodes.map(({ node, member, transportKey, addresses }) => ({
    node,
    member,
    transportKey: fromHex(transportKey),
    addresses,
  }))
  await replaceSetting(path, peersFileText({ height, nodes: peers }))
}
