/** `stele backup` and its subcommands. */
import type { Command } from 'commander'
import type { Made } from '../../../node/backup/backup.ts'
import { EXIT, print, printJson, say } from '../../support/output.ts'
import type { GatewayRestoreOptions } from './restore-gateway.ts'
import { backupOptions, describe, open, progress, summaryOf } from './options.ts'
import type { BackupOptions } from './options.ts'
import type { ByHandOptions } from './by-hand.ts'

const HELP = `
Examples:
  stele backup --config config.yaml --to /mnt/backups --passphrase-file backup.pass
  stele backup --config config.yaml --to s3://backups/stele --s3-endpoint https://s3.example.org
  stele backup verify /mnt/backups/node1-20270104T020000Z-5f3a9c1e

The node, the custodian and the gateway can keep running. Each run makes a new, full backup in a
folder of its own, and reads it back. A backup holds no record keys, tag keys or key shares. The
exit code is 5 if damaged blobs were left out. \`stele backup create --help\` lists the options.
See docs/operators/backup.md.`

const RUN_HELP = `
Examples:
  stele backup run --config config.yaml
  stele backup run --config config.yaml --once

It follows \`backup\` in the configuration, runs in the foreground, and makes up for a missed backup
when it starts. \`stele run\` starts it for you. See docs/operators/backup.md#the-schedule.`

const GATEWAY_HELP = `
Examples:
  stele backup restore-gateway /mnt/backups --config gateway.yaml --passphrase-file backup.pass

Stop every gateway first; the node and the custodian keep running. If the command is interrupted,
repeat it. See docs/operators/backup.md#restore-the-gateway-alone.`

export function register(program: Command): void {
  const backup = program
    .command('backup')
    .description('make or verify an encrypted backup of a running institution')
    .addHelpText('after', HELP)
  const making = backup
    .command('create', { isDefault: true })
    .description('make a backup and verify it (the default)')
    .requiredOption('--config <file>', 'node configuration file (config.yaml)')
    .requiredOption('--to <folder>', 'local folder, or s3://BUCKET/FOLDER')
    .option(
      '--custodian <file>',
      'custodian configuration (default: beside the node configuration)',
    )
    .option('--gateway <file>', 'gateway configuration (default: beside the node configuration)')
    .option('--no-vault', 'leave the ciphertext out; a restored node fetches it from other members')
  backupOptions(making).addHelpText('after', HELP).action(create)
  const verifying = backup
    .command('verify')
    .description('read a whole backup and check it; exits with 4 if it is damaged or incomplete')
    .argument('<backup>', 'one backup, or their folder for the newest; local or s3://')
  backupOptions(verifying).addHelpText('after', HELP).action(verify)
  backup
    .command('run')
    .description('make incremental backups on a schedule, and delete expired ones')
    .requiredOption('--config <file>', 'node configuration file (config.yaml)')
    .option('--once', 'make one backup now, and exit')
    .option('--json', 'print JSON')
    .addHelpText('after', RUN_HELP)
    .action(run)
  const restoring = backup
    .command('restore-gateway')
    .description("restore only the gateway's data, into its folder or database")
    .argument('<backup>', 'one backup, or their folder for the newest; local or s3://')
    .requiredOption('--config <file>', 'gateway configuration file (gateway.yaml)')
    .option('--replace', 'restore although the gateway has data, and set that aside')
  backupOptions(restoring)
    .addHelpText('after', GATEWAY_HELP)
    .action(async (location: string, options: GatewayRestoreOptions) =>
      (await import('./restore-gateway.ts')).restoreGateway(location, options),
    )
}

async function run(options: BackupOptions & { config: string; once?: boolean }): Promise<void> {
  const { openSchedule, serve } = await import('./schedule.ts')
  if (options.once !== true) return serve(options.config, options.json === true)
  const made = await (await openSchedule(options.config, progress())).run()
  show(made.location, made, options)
}

async function create(options: ByHandOptions): Promise<void> {
  const { location, ...made } = await (await import('./by-hand.ts')).backUpByHand(options)
  show(location, made, options)
}

function show(location: string, report: Made, options: BackupOptions): void {
  if (options.json === true) printJson({ location, ...summaryOf(report) })
  else print(`${location}\n${describe(report)}\nverified`)
  const { formatOne } = report.manifest
  if (formatOne > 0) {
    say(
      `warning: the custodian holds the keys of ${formatOne} format 1 record versions, and this ` +
        `backup does not. Any that are not repacked are lost with the custodian's folder. Run ` +
        '`stele record repack --all`, or copy that folder: see ' +
        'docs/reference/operations/older-releases.md#format-1-records',
    )
  }
  if (report.damagedBlobs.length === 0) return
  say(
    `warning: ${report.damagedBlobs.length} damaged blobs were left out; --json lists them. The node repairs blobs from other members. Back up again afterwards`,
  )
  process.exitCode = EXIT.incomplete
}

async function verify(location: string, options: BackupOptions): Promise<void> {
  const { readBackup } = await import('../../../node/backup/backup.ts')
  const report = await readBackup(await open(location, options), 'verifying', progress())
  if (options.json === true) printJson({ location, ...summaryOf(report) })
  else print(`${describe(report)}\nverified`)
}
