/** `stele restore`: brings a lost institution back with a new node, or only unpacks its backup. */
import { resolve } from 'node:path'
import { Option, type Command } from 'commander'
import { errorCode } from '../../../primitives/error.ts'
import { collect, integer } from '../../support/command-options.ts'
import { hasTerminal } from '../../support/confirm.ts'
import { keyPassphraseOptions } from '../../support/options/key-options.ts'
import { print, printJson, say } from '../../support/output.ts'
import { urlOf } from '../../support/rpc-connection.ts'
import { stepsText } from '../../support/text/steps.ts'
import { usage } from '../../support/usage.ts'
import type { OpenSite } from './offline.ts'
import { backupOptions, describe, summaryOf } from './options.ts'
import type { Source } from './restore-run.ts'
import type { RestoreOptions } from './restore-session.ts'
import type { unpackBackup, Unpacked } from './unpack.ts'

type Options = Omit<RestoreOptions, 'dir' | 'rpc'> & {
  readonly dir?: string
  readonly out?: string
  readonly rpc?: string
}

const HELP = `
Examples:
  stele restore /mnt/backups --dir /srv/stele --offline /media/usb/offline \\
    --rpc https://stele.lake-clinic.example:8602 --rpc-ca lake-clinic-ca.pem
  stele restore /mnt/backups/node1-20270104T020000Z-5f3a9c1e --dir /srv/stele \\
    --rpc https://stele.lake-clinic.example:8545 --governance governance.json
  stele restore --dir /srv/stele --offline /media/usb/offline \\
    --rpc https://stele.lake-clinic.example:8602
  stele restore /mnt/backups --out drill --offline /media/usb/offline

With --dir, it unpacks the backup, announces the key recovery, and proposes a new node, because the
old node's number is never used again. It prints the command with which the other members vote, waits
for them, recovers the keys, and says how to start the services. You can interrupt it and run it
again at any point. It exits with 3 if it must be run again later.

Without a backup, it says what will be missing, and asks. It then rebuilds the institution from the
offline folder and the other members, one of which sends the proposal.

With --out, it only unpacks, and sends nothing to the ledger. With --rpc too, it prints the separate
commands that remain. See docs/operators/backup.md#restore.`

export function register(program: Command): void {
  const out = new Option('--out <dir>', 'only unpack into this folder, instead of --dir')
  const acceptLoss = new Option(
    '--accept-loss <member...>',
    'go on although packs of the members with these numbers would never open again',
  )
  const withoutBackup = new Option(
    '--without-backup',
    'if there is no backup, go on without asking',
  )
  const command = program
    .command('restore')
    .description(
      'bring a lost institution back: unpack, have a new node voted in, recover the keys',
    )
    .argument('[backup]', 'folder of one backup or of all, local or s3://')
    .option('--dir <dir>', 'folder to restore into; no file in it is overwritten')
    .addOption(out.conflicts('dir'))
    .option('--rpc <url>', "another member's node", urlOf)
    .option('--rpc-ca <file>', "the certificate of that member's private authority, if it has one")
    .option(
      '--offline <dir>',
      'the offline folder from `stele setup`; only its passphrase is needed',
    )
    .option('--certificate <file>', 'with --offline: your TLS certificate, unless setup issued it')
    .option('--key <file>', 'the key of --certificate')
    .option('--ca <file>', 'the private authority that issued --certificate')
    .option('--governance <file>', 'governance key file (default: the one in the backup, if any)')
    .option('--operator <file>', 'operator key file, if it was rotated after the backup')
    .option('--address <multiaddr...>', 'where peers reach the new node (default: as the old one)')
    .addOption(withoutBackup.conflicts('out'))
    .addOption(acceptLoss.argParser(collect(integer(1, 0xffff_ffff))).conflicts('out'))
  keyPassphraseOptions(backupOptions(command)).addHelpText('after', HELP).action(restore)
}

async function restore(location: string | undefined, options: Options): Promise<void> {
  const { dir, out, rpc } = options
  if (out !== undefined) {
    if (location === undefined) throw usage('--out needs a backup to unpack')
    return unpackOnly(location, resolve(out), options)
  }
  if (dir === undefined)
    throw usage('give --dir to restore the institution, or --out to only unpack its backup')
  if (rpc === undefined) throw usage("--dir needs --rpc, the URL of another member's node")
  const { runRestore } = await import('./restore-run.ts')
  const given = { ...options, dir: resolve(dir), rpc }
  await runRestore(given, sourceOf(location, given))
}

/** An empty destination may be a share that is not mounted, so somebody must confirm the loss. */
const mayGoOnWithout = (error: unknown, { withoutBackup }: RestoreOptions): boolean =>
  errorCode(error) === 'BACKUP_INCOMPLETE' && (withoutBackup === true || hasTerminal())

function sourceOf(location: string | undefined, options: RestoreOptions): Source {
  return async (folder) => {
    const site = await siteOf(options)
    if (location !== undefined) {
      try {
        const { report, replacement } = await unpack(location, folder, options, site)
        say(`restored into ${folder}\n${describe(report)}`)
        return replacement!.keys
      } catch (error) {
        if (site === undefined || !mayGoOnWithout(error, options)) throw error
        say(`there is no backup in ${location}. If that is a share, check that it is mounted`)
      }
    }
    if (site === undefined)
      throw usage('name the folder of the backups, or give --offline to restore without one')
    return (await import('./rebuild.ts')).rebuildFolder(folder, options, site)
  }
}

async function siteOf(options: Options): Promise<OpenSite | undefined> {
  const { openSite } = await import('./offline.ts')
  return options.offline === undefined ? undefined : openSite(options.offline, options)
}

async function unpack(...args: Parameters<typeof unpackBackup>): Promise<Unpacked> {
  return (await import('./unpack.ts')).unpackBackup(...args)
}

async function unpackOnly(location: string, folder: string, options: Options): Promise<void> {
  const { remainingSteps } = await import('./steps.ts')
  const site = await siteOf(options)
  const { report, replacement, missing } = await unpack(location, folder, options, site)
  const steps = remainingSteps(folder, report.manifest, replacement, missing ?? [])
  const newNode = replacement?.node ?? null
  if (options.json === true)
    return printJson({ folder, ...summaryOf(report), newNode, missing, steps })
  print(`restored into ${folder}\n${describe(report)}\n\n${stepsText(steps)}`)
  if (replacement !== undefined)
    say('\nTo have these steps done for you, repeat this command with --dir in place of --out.')
}
