/** The votes and commands that remain after `stele restore`. */
import { join } from 'node:path'
import { canEndDelay } from '../../../custodian/backup/recovery.ts'
import type { Manifest } from '../../../node/backup/format.ts'
import { OUTAGES_PROTOCOL, PLANS_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { MANUAL_FILES, siteFiles, voteCommand } from '../../support/own-files.ts'
import { commandText } from '../../support/text/command-text.ts'
import { step, type Step } from '../../support/text/steps.ts'
import type { SuspendedAccount } from './rebuild-takeover.ts'
import type { Replacement } from './replacement.ts'
import type { RestoreNote } from './restore-folder.ts'

/** A restored folder, as far as the steps that start and check it depend on it. */
export interface Restored extends Omit<RestoreNote, 'height'> {
  readonly folder: string
  readonly isSite: boolean
  readonly configs: Manifest['configs']
  /** Whether another change of members waits behind this one. */
  readonly isOvertaking: boolean
  /** The options with which a command reaches the other member's node. */
  readonly foreign: readonly string[]
  /** Whether the network's protocol has reading in an outage. */
  readonly hasOutages: boolean
  /** The names of the members whose charts have passed to this one. */
  readonly predecessors: readonly string[]
  /** Only without a backup. */
  readonly suspended?: readonly SuspendedAccount[]
}

type MaybeStep = Step | false | undefined

const NO_SHARES = 'The new node has no key shares. Change no other node until'

export const NO_SPARE_STEP = step(
  'no-spare',
  "With fewer than four nodes, records need every node's key shares, and a backup holds none. Only the custodian's own folder and master key file, or a copy of them, bring its records back. Keep the old disk, and see docs/operators/backup.md#fewer-than-four-members",
)

const RESTRICTIONS_STEP = step(
  'restrictions',
  'The readers that are barred and the charts that are closed in an outage are as of the backup. Have a privacy officer check `stele outage list`, and repeat any later change.',
)

const OTHER_GATEWAY_STEP = step(
  'other-gateway',
  'This backup holds no gateway. If you ran one and its data is lost too, run `stele gateway --start-afresh` before you start it. Otherwise staff get new accounts, for which no suspension or refusal holds.',
)

export const predecessorsOf = ({ members }: RpcMembership, member: number): string[] =>
  members.filter(({ successor }) => successor === member).map(({ name }) => name)

const predecessorsStep = ({ predecessors }: Restored): MaybeStep =>
  predecessors.length > 0 &&
  step(
    'predecessors',
    `You keep the charts of ${predecessors.join(', ')}. If this backup is from before they passed to you, those patients' recovery codes and e-mail addresses are missing. Ask that operator to keep the old portal running, where a patient can save a wallet file, and tell your Patient desk.`,
  )

export const presentSteps = (steps: readonly MaybeStep[]): Step[] =>
  steps.filter((each) => typeof each === 'object')

export const filesStep = (missing: readonly string[]): MaybeStep =>
  missing.length > 0 &&
  step(
    'files',
    `A backup holds no passphrases, tokens or TLS files. Provide: ${missing.join(', ')}`,
  )

const ownOptions = ({ folder, isSite }: Restored): readonly string[] =>
  isSite ? siteFiles(folder).config : ['--config', join(folder, 'custodian.yaml')]

const sharesCommand = (restored: Restored): string[] => [
  ...['custody', 'status', '--all'],
  ...ownOptions(restored),
]

/** The steps that start the services. */
export function startSteps(restored: Restored): MaybeStep[] {
  const { folder, isSite, configs, foreign, isOvertaking, wasOnS3, hasVault } = restored
  const config = (name: string): string[] => ['--config', join(folder, name)]
  const vault = hasVault
    ? step(
        'vault',
        'The vault is on this disk now. To move it back to S3, see docs/operators/storage.md.',
      )
    : step('vault', "Take over the old node's bucket:", 'vault', 'claim', ...config('config.yaml'))
  const run = step(
    'run',
    `Take the offline folder away again. ${NO_SHARES} \`${commandText(sharesCommand(restored))}\` exits with 0, which it can once everything runs. Start everything; add --systemd to install it as services:`,
    ...['run', '--dir', folder],
  )
  const byHand = [
    step('node', 'Start the node:', 'start', ...config('config.yaml')),
    // That command would also wait for the other change, which may in turn wait for this custodian.
    !isOvertaking && step('wait', 'Wait until it votes:', 'member', 'wait', ...foreign),
    step('custodian', 'Start the custodian:', 'custodian', ...config('custodian.yaml')),
    configs.gateway
      ? step('gateway', 'Start the gateway:', 'gateway', ...config('gateway.yaml'))
      : OTHER_GATEWAY_STEP,
  ]
  return [wasOnS3 && vault, ...(isSite ? [run] : byHand)]
}

function suspendedStep({ suspended = [] }: Restored): MaybeStep {
  const rows = suspended.map(({ name, account }) => `\n      ${account}  ${name}`).join('')
  const text = `A client that you register again gets a new account, so leave out any that is among these suspended accounts:${rows}`
  return suspended.length > 0 && step('suspended', text)
}

/** What is left to do after a restore without a backup, whose settings say nothing of the old ones. */
const rebuildSteps = (restored: Restored): MaybeStep[] => [
  step(
    'queue',
    'If you ever had a sender with `acknowledge: queued`, writes wait until you give up the old queue. This says how, and otherwise exits with 0:',
    ...['feed', 'status', ...ownOptions(restored)],
  ),
  suspendedStep(restored),
  step(
    'settings',
    'Enter your settings again, and register your clients. Set `senders` as it was before you connect a feed, or patients can get second accounts. See docs/reference/operations/backups.md#a-rebuild-without-a-backup',
  ),
  step(
    'link',
    'Whoever signs in through your identity provider is refused until `stele staff link --with` joins her new account to her old ones. Link all of them, also a portal account, since only that passes on refusals and suspensions. Add --offline to pass on consents too. Use --only just for people who never signed in before. This lists those who wait:',
    ...['staff', 'accounts', ...ownOptions(restored)],
  ),
  step(
    'outage',
    "Reading in an outage is off, because the officers' restrictions are lost. Turn it on only once they have barred those readers and closed those charts again:",
    ...['outage', 'on', ...siteFiles(restored.folder).keys],
  ),
  step(
    'desk',
    'Have the Patient desk go through its Appointments to review, and tell patients to make new recovery codes.',
  ),
]

/** The steps that check the running services. */
export function checkSteps(restored: Restored): MaybeStep[] {
  const { configs, isSite, formatOne } = restored
  const senders = configs.custodian['senders'] as { acknowledge?: string }[] | null | undefined
  return [
    ...(restored.formerOperatorKey === undefined ? [] : rebuildSteps(restored)),
    configs.gateway &&
      restored.formerOperatorKey === undefined &&
      senders?.some(({ acknowledge }) => acknowledge === 'queued') &&
      step(
        'queue',
        'The gateway now asks every member for the messages that it had queued, and applies them first. This exits with 0 once none is missing, and otherwise says what to do:',
        ...['feed', 'status', ...ownOptions(restored)],
      ),
    restored.formerOperatorKey === undefined && restored.hasOutages && RESTRICTIONS_STEP,
    restored.formerOperatorKey === undefined && predecessorsStep(restored),
    !isSite && step('shares', `${NO_SHARES} this exits with 0:`, ...sharesCommand(restored)),
    formatOne > 0 &&
      step(
        'format-1',
        `The custodian had the keys of ${formatOne} format 1 record versions. Any that ` +
          'were not repacked need a copy of its folder: see ' +
          'docs/reference/operations/older-releases.md#format-1-records',
      ),
  ]
}

/** All steps after `stele restore --out`, which only unpacks. */
export function remainingSteps(
  folder: string,
  manifest: Manifest,
  replacement: Replacement | undefined,
  missing: readonly string[],
): Step[] {
  const at = (name: string): string => join(folder, name)
  if (replacement === undefined) {
    const verify = ['verify', '--data', at('data'), '--genesis', at('genesis.json')]
    return [
      step('inspect', 'Check the signatures, and execute the blocks again:', ...verify),
      step('rejoin', 'No node can start here. To rejoin, restore again with --rpc, elsewhere.'),
    ]
  }
  const { rpc, governance, isDevelopment, isSite, config, membership } = replacement
  const { configs, hasVault, formatOne } = manifest
  const isOwnConfig = isSite && config === 'custodian.yaml'
  const files = isOwnConfig ? siteFiles(folder).config : ['--config', at(config)]
  const signing = [...files, '--rpc', rpc, ...governance]
  const recover = ['custody', 'recover', ...signing]
  const foreign = ['--rpc', rpc, '--tls-from', at(config)]
  const endsDelay = !isDevelopment && canEndDelay(membership)
  const isPlanned =
    runsProtocol(membership, PLANS_PROTOCOL) &&
    membership.nodes.some(({ member, connected }) => member === manifest.member && connected)
  const isOvertaking = Boolean(membership.plan ?? membership.underWay)
  const wasOnS3 = (configs.node['vault'] as { driver?: string } | null)?.driver === 's3'
  const hasOutages = runsProtocol(membership, OUTAGES_PROTOCOL)
  const contents = { configs, wasOnS3, hasVault, formatOne }
  const predecessors = predecessorsOf(membership, manifest.member)
  const restored = { ...contents, folder, isSite, foreign, isOvertaking, hasOutages, predecessors }
  const delay = isDevelopment ? '' : ' This run announces it, and exits with 3.'
  const { masterPassphraseFile, masterPassphraseCommand } = configs.custodian
  return presentSteps([
    membership.voters.length < 4 && NO_SPARE_STEP,
    filesStep(missing),
    !isDevelopment &&
      (masterPassphraseFile ?? masterPassphraseCommand) === undefined &&
      step(
        'master',
        "The next step creates a master key. If the custodian gets its passphrase as a credential, set CREDENTIALS_DIRECTORY to the folder that holds master-passphrase, for both runs of `custody recover`. Otherwise the key takes the operator's passphrase, which importers know, and that custodian does not start.",
      ),
    step(
      'recover',
      `Recover the custodian's keys from the members' shares, unless its folder survived.${delay}`,
      ...recover,
    ),
    ...voteSteps(folder, manifest, replacement, signing, endsDelay ? ['--end-delay'] : []),
    isPlanned &&
      step(
        'dealt',
        'Keep the old node and its custodian running until this exits with 0, and then stop them. If that custodian is lost, stop the old node now, and skip this step:',
        ...['member', 'wait', '--dealt', ...foreign],
      ),
    step(
      'peers',
      'Once it has passed, list the peers:',
      ...['member', 'peers', ...foreign, '--out', at('peers.json')],
    ),
    endsDelay &&
      step(
        'finish',
        'Restore the keys. If the members kept the delay, this exits with 3: go on, and repeat it at the time that it prints, with the custodian stopped.',
        ...recover,
      ),
    ...startSteps(restored),
    !isDevelopment &&
      !endsDelay &&
      step(
        'finish',
        'Until this step, the gateway answers 503. 24 hours after the announcement, stop the custodian, run this, and start it again:',
        ...recover,
      ),
    ...checkSteps(restored),
  ])
}

function voteSteps(
  folder: string,
  { member }: Manifest,
  { node, isSite, membership }: Replacement,
  signing: readonly string[],
  endDelay: readonly string[],
): Step[] {
  const { needed, members, nodes, voters } = membership
  const others = members.filter((each) => each.active && each.member !== member)
  const old = nodes.find((each) => each.member === member)!
  const steps = [
    step(
      'propose',
      `Propose node ${node} in place of node ${old.node}${old.connected ? ', which is still running' : ''}. This casts your vote, and prints the ID:`,
      ...['member', 'propose', 'replace', '--card', join(folder, 'member.json'), ...endDelay],
      ...(old.connected ? [] : ['--now']),
      ...signing,
    ),
    step(
      'vote',
      `${needed - 1} of ${others.map(({ name }) => name).join(', ')} must vote, with their own files. Give them the ID by telephone${endDelay.length > 0 ? ', because their vote also ends the 24-hour delay and releases all your keys' : ''}:`,
      ...voteCommand('ID', isSite ? siteFiles(folder) : MANUAL_FILES, ...endDelay),
    ),
  ]
  if (voters.filter((voter) => voter !== old.node).length >= needed) return steps
  const text = `The other nodes cannot finalize a vote without node ${old.node}. If it is lost, these steps cannot work: see docs/operators/membership.md#a-lost-majority`
  return [step('majority', text), ...steps]
}
