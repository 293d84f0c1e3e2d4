/** `stele restore`: rebuilds an institution's folder from a backup, for a replacement node. */
import { mkdir, rm } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import type { Command } from 'commander'
import { exists } from '../../../host/files.ts'
import { takeLock } from '../../../host/lock.ts'
import { SteleError } from '../../../primitives/error.ts'
import type { GivenTls } from '../../setup/certificates.ts'
import { keyPassphraseOptions } from '../../support/options/key-options.ts'
import { print, printJson } from '../../support/output.ts'
import { urlOf } from '../../support/rpc-connection.ts'
import { backupOptions, describe, open, progress, summaryOf } from './options.ts'
import type { BackupOptions } from './options.ts'
import type { Replacement, ReplacementOptions } from './replacement.ts'
import { stepsText } from '../../support/text/steps.ts'

type Options = BackupOptions &
  ReplacementOptions &
  GivenTls & { readonly out: string; readonly rpc?: string }

/** Everything that a restore writes. Other files, such as certificates, may be there already. */
const WRITTEN = [
  ...['config.yaml', 'custodian.yaml', 'gateway.yaml', 'data', 'gateway', 'original', 'files'],
  ...['genesis.json', 'operator.json', 'node.json', 'member.json', 'restore.yaml'],
]
const UNFINISHED = 'restore.partial'

export function register(program: Command): void {
  const command = program
    .command('restore')
    .description('restore a backup for a new node, and print the votes and commands that remain')
    .argument('<backup>', 'folder of one backup, local or s3://')
    .requiredOption('--out <dir>', 'folder to restore into; no file in it is overwritten')
    .option('--rpc <url>', "another member's node; without it, only the data is unpacked", urlOf)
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
  keyPassphraseOptions(backupOptions(command))
    .addHelpText(
      'after',
      `
Examples:
  stele restore /mnt/backups --out /srv/stele --offline /media/usb/offline \\
    --rpc https://stele.lake-clinic.example:8545 --rpc-ca lake-clinic-ca.pem
  stele restore /mnt/backups/node1-20270104T020000Z-5f3a9c1e --out /srv/stele \\
    --rpc https://stele.lake-clinic.example:8545 --governance governance.json
  stele restore /mnt/backups/node1-20270104T020000Z-5f3a9c1e --out drill

The old node may have voted after the backup, so its number is never used again. The restored node
gets a new number and new keys, and the members must vote it in. The command itself sends nothing
to the ledger. If it is interrupted, repeat it. See docs/operators/backup.md#restore.`,
    )
    .action(restore)
}

async function restore(location: string, options: Options): Promise<void> {
  const { extractBackup } = await import('../../../node/backup/extract.ts')
  const { prepareReplacement, writeConfigs } = await import('./replacement.ts')
  const { remainingSteps } = await import('./steps.ts')
  const folder = resolve(options.out)
  const { openSite } = await import('./offline.ts')
  const site = options.offline === undefined ? undefined : await openSite(options.offline, options)
  const backup = await open(location, options, site?.backupPassphrase)
  const unlock = await claim(folder)
  try {
    let replacement: Replacement | undefined
    const report = await extractBackup(backup, folder, progress(), async (manifest) => {
      if (options.rpc === undefined) return
      const furnished = (await site?.furnish(folder)) ?? options
      replacement = await prepareReplacement(folder, manifest, options.rpc, furnished)
    })
    const missing =
      replacement && (await writeConfigs(folder, report.manifest, replacement, options))
    if (site && replacement) await (await import('../../setup/upkeep.ts')).followAuthority(folder)
    for (const name of [UNFINISHED, `${UNFINISHED}.pid`]) await rm(join(folder, name))
    const steps = remainingSteps(folder, report.manifest, replacement, missing ?? [])
    const newNode = replacement?.node ?? null
    if (options.json === true) printJson({ folder, ...summaryOf(report), newNode, missing, steps })
    else print(`restored into ${folder}\n${describe(report)}\n\n${stepsText(steps)}`)
  } finally {
    await unlock()
  }
}

/** Locks the folder, and removes what an interrupted restore left. Throws `RESTORE_FOLDER_TAKEN`. */
async function claim(folder: string): Promise<() => Promise<void>> {
  // config.yaml is written last. Once it is there, a node may have run here.
  const isUnfinished = exists(join(folder, UNFINISHED)) && !exists(join(folder, 'config.yaml'))
  const paths = WRITTEN.map((name) => join(folder, name))
  const path = paths.find(exists)
  if (path !== undefined && !isUnfinished) {
    const message = 'the folder already holds a file that the restore would write'
    throw new SteleError({ code: 'RESTORE_FOLDER_TAKEN', message, details: { path } })
  }
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const unlock = await takeLock(join(folder, UNFINISHED))
  for (const each of paths) await rm(each, { recursive: true, force: true })
  return unlock
}
