/** Prints how a run of `stele restore --dir` ended, and what the operator does next. */
import { exists } from '../../../host/files.ts'
import { plainYaml } from '../../../host/yaml-writer.ts'
import type { Manifest } from '../../../node/backup/format.ts'
import { OUTAGES_PROTOCOL, runsProtocol } from '../../../primitives/protocol.ts'
import type { RpcMembership } from '../../../primitives/rpc-types.ts'
import { readSite, sitePaths } from '../../setup/site.ts'
import { unitOf } from '../../setup/units.ts'
import { nextSteps } from '../../support/membership-progress.ts'
import { EXIT, print, printJson } from '../../support/output.ts'
import { ownFiles } from '../../support/own-files.ts'
import { formatRestored } from '../../support/text/custody-text.ts'
import { step, stepsText, type Step } from '../../support/text/steps.ts'
import { timeText } from '../../support/usage.ts'
import { givingUpCommands } from '../custody/custody-recover.ts'
import type { SuspendedAccount } from './rebuild-takeover.ts'
import { missingFiles } from './replacement.ts'
import { hasNodeStarted } from './restore-folder.ts'
import type { KeysOutcome } from './restore-keys.ts'
import type { RestoreOptions, Session } from './restore-session.ts'
import { checkSteps, filesStep, predecessorsOf, presentSteps, startSteps } from './steps.ts'

/** The new node, and the membership once it was accepted. */
interface Admitted {
  readonly node: number
  readonly membership: RpcMembership
  /** Whether another change of members waits behind this one. */
  readonly isOvertaking: boolean
  /** Empty after a restore from a backup, where suspensions go on holding. */
  readonly suspended: readonly SuspendedAccount[]
}

const EXIT_CODES = {
  complete: EXIT.ok,
  'needs-copy': EXIT.ok,
  waiting: EXIT.notReady,
  'custodian-running': EXIT.notReady,
  incomplete: EXIT.failure,
} as const

function readConfigs(dir: string): Manifest['configs'] {
  const { config, custodian, gateway } = sitePaths(dir)
  return {
    node: plainYaml(config),
    custodian: plainYaml(custodian),
    ...(exists(gateway) && { gateway: plainYaml(gateway) }),
  }
}

/** Ends a run that cannot go on until the operator has provided a passphrase file. */
export function reportMissingFiles({ dir, json }: RestoreOptions): void {
  const missing = missingFiles(dir, readConfigs(dir))
  const steps = presentSteps([filesStep(missing), step('again', 'Run this command again.')])
  if (json === true)
    printJson({ event: 'ended', state: 'needs-files', folder: dir, missing, steps })
  else print(`nothing has been sent yet\n\n${stepsText(steps)}`)
  process.exitCode = EXIT.notReady
}

export function reportOutcome(session: Session, admitted: Admitted, outcome: KeysOutcome): void {
  const { dir: folder, json, rpc } = session.options
  const configs = readConfigs(folder)
  const missing = missingFiles(folder, configs)
  const steps = stepsAfter(session, admitted, outcome, { configs, missing })
  const isIncomplete = outcome.state === 'incomplete'
  const next = isIncomplete ? givingUpCommands({ config: session.configPath, rpc: [rpc] }) : []
  process.exitCode = EXIT_CODES[outcome.state]
  if (json === true)
    return printJson({
      event: 'ended',
      ...outcome,
      folder,
      newNode: admitted.node,
      missing,
      steps,
      next,
    })
  print(`${headline(folder, outcome, next)}\n\n${stepsText(steps)}`)
}

function headline(folder: string, outcome: KeysOutcome, next: readonly string[]): string {
  switch (outcome.state) {
    case 'waiting':
      return `the delay of the key recovery was not ended, so the members release the keys from ${timeText(outcome.from)}`
    case 'custodian-running':
      return 'the members release the keys now, but the custodian is running'
    case 'needs-copy':
      return "this network's key shares cannot bring the custodian's keys back"
    default:
      if (outcome.report !== undefined) return formatRestored(outcome.report, next)
      return hasNodeStarted(folder)
        ? 'the restore is complete, and its node has started; nothing was changed. To restore the institution anew, use an empty folder'
        : 'the keys are back already'
  }
}

function stepsAfter(
  session: Session,
  { node, membership, isOvertaking, suspended }: Admitted,
  outcome: KeysOutcome,
  { configs, missing }: { readonly configs: Manifest['configs']; readonly missing: string[] },
): Step[] {
  const { options, isSite, note, configPath } = session
  const stop = isSite
    ? `stop the custodian (\`systemctl stop ${unitOf(readSite(options.dir), 'custodian')}\`, or Ctrl-C for a plain \`stele run\`)`
    : 'stop the custodian'
  if (outcome.state === 'custodian-running')
    return [step('again', `Now ${stop}, and run this command again.`)]
  if (outcome.state === 'incomplete')
    return [step('again', 'Then run this command again. It says how to start the services.')]

  const restored = {
    ...note,
    folder: options.dir,
    isSite,
    configs,
    foreign: ['--rpc', options.rpc, '--tls-from', configPath],
    isOvertaking,
    hasOutages: runsProtocol(membership, OUTAGES_PROTOCOL),
    predecessors: predecessorsOf(membership, session.config.member),
    suspended,
  }
  const oldNode = nextSteps(membership, { own: ownFiles(configPath) }).filter(
    ({ id }) => id === 'stop-old' || id === 'keep',
  )
  const stopOld = step('stop-old-services', 'Stop the old custodian and gateway.')
  return presentSteps([
    filesStep(missing),
    outcome.state === 'needs-copy' && copyStep(session),
    ...(membership.plan?.incoming === node ? [...oldNode, stopOld] : []),
    ...startSteps(restored),
    outcome.state === 'waiting' &&
      step(
        'again',
        `Until this step, the gateway answers 503. Between ${timeText(outcome.from)} and ${timeText(outcome.until)}, ${stop}, and run this command again.`,
      ),
    ...checkSteps(restored),
  ])
}

function copyStep({ config: { dataDir, keystore } }: Session): Step {
  const where = `${dataDir} and ${keystore}`
  const advice = 'see docs/operators/backup.md#fewer-than-four-members'
  return step(
    'custodian-copy',
    exists(keystore)
      ? `The custodian will use the copy in ${where}. It lacks the keys of newer records: ${advice}`
      : `Before you start the custodian, put a copy of its folder and master key file at ${where}. Without one, its records are lost: ${advice}`,
  )
}
