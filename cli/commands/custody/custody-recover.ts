/** `stele custody recover`: restores a custodian's keys from the members' shares. */
import { mkdir } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Command } from 'commander'
import type { CustodianConfig } from '../../../custodian-api/config/config.ts'
import { writeRecoveryMark } from '../../../custodian/backup/recovery-mark.ts'
import type { CustodianKeys } from '../../../custodian/stores/master-key.ts'
import { endRecovery, openRecovery, type Recovery } from '../../../custodian/backup/recovery.ts'
import type { RestoreReport } from '../../../custodian/backup/restore-custodian.ts'
import { takeLock } from '../../../host/lock.ts'
import type { Institution } from '../../../institution/core/institution.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { readGovernanceKey } from '../../../keystore/governance-key.ts'
import { errorCode, SteleError } from '../../../primitives/error.ts'
import { createSigner } from '../../../primitives/signature.ts'
import { operatorPassphrase } from '../../support/command-options.ts'
import { offlineOption } from '../../support/options/key-options.ts'
import { institutionOptions } from '../../support/options/network-options.ts'
import { commandText } from '../../support/text/command-text.ts'
import { formatRestored } from '../../support/text/custody-text.ts'
import { mustBeGovernanceKey } from '../../support/membership-checks.ts'
import { EXIT, print, printJson, say } from '../../support/output.ts'
import { configOptions } from '../../support/own-files.ts'

export interface CustodyOptions {
  readonly config: string
  readonly rpc: readonly string[]
  readonly json?: boolean
}

export interface GovernanceOptions extends CustodyOptions {
  readonly governance: string
  readonly governancePassphraseFile?: string
}

/** The command waits for a delay up to this long. For a longer one it exits; ms. */
const WAIT_MS_MAX = 60_000
/** Block time and the holders' clocks may be a little behind this clock; ms. */
const CLOCK_MARGIN_MS = 1_000
const PROGRESS_MS = 2_000

export function governanceOptions(command: Command): Command {
  return offlineOption(command)
    .requiredOption('--governance <file>', "the institution's governance key file")
    .option(
      '--governance-passphrase-file <file>',
      "file containing the governance key's passphrase (default: the institution's passphrase)",
    )
}

/** The governance key's seed, once it is known to be this member's. */
export async function readGovernance(
  options: GovernanceOptions,
  { client, member }: Institution,
): Promise<Uint8Array> {
  const { loadCustodianConfig } = await import('../../../custodian-api/config/config.ts')
  const governance = await readGovernanceKey(
    options.governance,
    options.governancePassphraseFile,
    loadCustodianConfig(options.config),
  )
  const membership = await client.call('cluster_membership', {})
  mustBeGovernanceKey(createSigner(governance).publicKey, member, membership)
  return governance
}

export function registerRecover(custody: Command): void {
  const command = custody
    .command('recover')
    .description("restore the custodian's keys and patient files from the members' key shares")
  governanceOptions(institutionOptions(command))
    .addHelpText(
      'after',
      `
Examples:
  stele custody recover --config city-hospital/custodian.yaml --governance governance.json

Use it when the custodian's folder is lost or out of date, or when you succeed a member that has left.

The first run announces the recovery and exits with 3. After 24 hours, stop the custodian and run it
again: it restores the keys and ends the recovery. On a development network the delay is 3 seconds,
and one run does both. If a run is interrupted, repeat it within 7 days. The members can end the
delay when they vote on a replacement: see \`stele member propose replace --end-delay\`.

Every patient whose keys are restored sees that in the audit trail.`,
    )
    .action(recover)
}

export const heightNow = async ({ client }: Institution): Promise<bigint> =>
  BigInt((await client.callSigned('custody_status', { consistency: 'linearizable' })).asOf.height)

/** A `custody` command with this run's configuration and nodes, since the own node may not run yet. */
export const custodyCommand = ({ config, rpc }: CustodyOptions, ...words: string[]): string =>
  commandText([
    'custody',
    ...words,
    ...configOptions(config),
    ...(rpc.length > 0 ? ['--rpc', ...rpc] : []),
  ])

async function recover(options: GovernanceOptions): Promise<void> {
  const { loadCustodianConfig } = await import('../../../custodian-api/config/config.ts')
  const config = loadCustodianConfig(options.config)
  const passphrase = await operatorPassphrase(config)
  const desk = await openInstitution(config, passphrase, options.rpc)
  try {
    const governance = await readGovernance(options, desk)
    const { masterKeyOf } = await import('../../../custodian/stores/master-key.ts')
    // A wrong passphrase should show now, not after the delay.
    const masterKey = await masterKeyOf({ ...config, mayBeEmpty: true }, passphrase)
    const opened = await announceRecovery(desk, governance)
    const { number, from, until } = opened.recovery
    if (!isDue(opened.recovery)) {
      const time = new Date(from).toISOString()
      if (options.json === true) printJson({ state: 'waiting', number, from, until })
      else
        print(
          `stop the custodian and run this command again after ${time}, or once the members have voted to end the delay`,
        )
      process.exitCode = EXIT.notReady
      return
    }
    const report = await recoverKeys(desk, config, masterKey, opened)
    const isComplete = report.failed.length === 0
    if (!isComplete) process.exitCode = EXIT.failure
    const state = isComplete ? 'complete' : 'incomplete'
    const next = isComplete ? [] : givingUpCommands(options)
    if (options.json === true)
      printJson({ state, number, from, until, ...report, ...(!isComplete && { next }) })
    else print(formatRestored(report, next))
  } finally {
    await desk.close()
  }
}

type OpenRecovery = Awaited<ReturnType<typeof openRecovery>>

/** Returns the open recovery, or announces one and says so. */
export async function announceRecovery(
  { client, member }: Institution,
  governance: Uint8Array,
): Promise<OpenRecovery> {
  const opened = await openRecovery(client, member, governance)
  const { number, from } = opened.recovery
  const time = new Date(from).toISOString()
  if (opened.isNew) say(`recovery ${number} is announced; the members release keys from ${time}`)
  return opened
}

/** Whether the delay has ended, or ends so soon that `recoverKeys` waits for it. */
export const isDue = ({ from }: Recovery): boolean => from - Date.now() <= WAIT_MS_MAX

/** The commands that list what a recovery could not restore, give it up, and end the recovery. */
export const givingUpCommands = (options: CustodyOptions): string[] =>
  [['losses'], ['accept-loss', '--yes'], ['cancel']].map((words) =>
    custodyCommand(options, ...words),
  )

/** Restores the keys, and ends the recovery if none is missing. Safe to repeat. */
export async function recoverKeys(
  desk: Institution,
  config: CustodianConfig,
  masterKey: Uint8Array,
  { recovery: { number, from }, keys: recoveryKeys }: OpenRecovery,
): Promise<RestoreReport> {
  const { restoreCustodian } = await import('../../../custodian/backup/restore-custodian.ts')
  const { lacksPatients } = await import('../../../custodian/health/lost-patients.ts')
  const { scanAtNextStart } = await import('../../../custodian/search/index-progress.ts')
  const { client, member } = desk
  const directory = config.dataDir
  const report = await withKeys(config, masterKey, async (keys) => {
    await sleep(Math.max(0, from + CLOCK_MARGIN_MS - Date.now()))
    // The custodian compares only a sample, which a folder that is half restored could pass.
    if (await lacksPatients({ directory, member, client, packs: keys.packs }))
      await writeRecoveryMark(directory, 'unfinished')
    scanAtNextStart(directory, masterKey)
    const height = await heightNow(desk)
    const restored = await restoreCustodian({ client, member, keys, recoveryKeys }, progress())
    if (restored.failed.length === 0) await writeRecoveryMark(directory, height)
    return restored
  })
  if (report.failed.length === 0) await endRecovery(client, number)
  return report
}

/** Opens the custodian's folder under its lock. Throws `CUSTODY_CUSTODIAN_RUNNING`. */
export async function withKeys<T>(
  { dataDir }: CustodianConfig,
  masterKey: Uint8Array,
  task: (keys: CustodianKeys) => Promise<T>,
): Promise<T> {
  const { CustodianKeys } = await import('../../../custodian/stores/master-key.ts')
  await mkdir(dataDir, { recursive: true, mode: 0o700 })
  const unlock = await takeLock(join(dataDir, 'lock')).catch((cause: unknown) => {
    if (errorCode(cause) !== 'LEDGER_LOCKED') throw cause
    throw new SteleError({
      code: 'CUSTODY_CUSTODIAN_RUNNING',
      message: "another process is using the custodian's folder",
      details: { dataDir },
      cause,
    })
  })
  const keys = new CustodianKeys({ directory: dataDir }, masterKey)
  try {
    await keys.start()
    return await task(keys)
  } finally {
    keys.stop()
    await unlock()
  }
}

function progress(): (done: number, total: number) => void {
  let shownAt = performance.now()
  return (done, total) => {
    if (performance.now() - shownAt < PROGRESS_MS) return
    shownAt = performance.now()
    say(`restored ${done} of ${total} charts`)
  }
}
