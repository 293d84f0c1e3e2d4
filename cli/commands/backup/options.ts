/** What `stele backup` and `stele restore` share: locations, the passphrase, and progress. */
import type { Command } from 'commander'
import { keyPassphrase } from '../../../keystore/key-passphrase.ts'
import type { BackupReport, OpenBackup, Progress } from '../../../node/backup/backup.ts'
import { placeAt, type BackupStorage } from '../../../node/backup/backup-storage.ts'
import { say } from '../../support/output.ts'

const PROGRESS_MS = 2_000

export interface BackupOptions {
  readonly passphraseFile?: string
  readonly s3Endpoint?: string | undefined
  readonly s3Region?: string | undefined
  readonly s3Credentials?: string | undefined
  readonly s3VirtualHosted?: boolean | undefined
  readonly s3AllowInsecure?: boolean | undefined
  readonly json?: boolean
}

export function backupOptions(command: Command): Command {
  return command
    .option(
      '--passphrase-file <file>',
      "file containing the backup's passphrase (default: the credential backup-passphrase, STELE_PASSPHRASE, or a prompt)",
    )
    .option('--s3-endpoint <url>', 'for s3://BUCKET/FOLDER: URL of the object store')
    .option('--s3-region <name>', 'region in the signature (default: us-east-1)')
    .option(
      '--s3-credentials <file>',
      'file with aws_access_key_id and aws_secret_access_key (default: the AWS_ variables)',
    )
    .option('--s3-virtual-hosted', 'put the bucket in the host name instead of the path')
    .option('--s3-allow-insecure', 'allow plain HTTP to an endpoint beyond loopback')
    .option('--json', 'print JSON')
}

export function placeOf(location: string, options: BackupOptions): Promise<BackupStorage> {
  const { s3Endpoint: endpoint, s3Region: region, s3Credentials: credentialsFile } = options
  const { s3VirtualHosted: virtualHosted, s3AllowInsecure: allowInsecure } = options
  return placeAt(location, { endpoint, region, credentialsFile, virtualHosted, allowInsecure })
}

/** `location` is one backup, or a folder whose newest backup is meant. */
export async function open(
  location: string,
  options: BackupOptions,
  passphrase?: string,
): Promise<OpenBackup> {
  const { openBackup } = await import('../../../node/backup/backup.ts')
  const { newestIn } = await import('../../../node/backup/catalogue.ts')
  const given = await placeOf(location, options)
  const place = await newestIn(given)
  if (place.location !== given.location) say(`the newest backup is ${place.location}`)
  return openBackup(place, async () => passphrase ?? keyPassphrase('backup', options))
}

const mebibytes = (bytes: number): string => (bytes / 2 ** 20).toFixed(1)

/** One line when a stage begins, and then one every two seconds. */
export function progress(): Progress {
  let shown = { stage: '', atMs: 0 }
  return (stage, bytes, total) => {
    if (stage === shown.stage && performance.now() - shown.atMs < PROGRESS_MS) return
    shown = { stage, atMs: performance.now() }
    const of = total === undefined ? '' : ` of ${mebibytes(total)}`
    say(bytes === 0 ? stage : `${stage}: ${mebibytes(bytes)}${of} MiB`)
  }
}

/** The fields of `--json`. */
export function summaryOf({ manifest, ...counts }: BackupReport): object {
  const { createdMs, chain, member, node, height, hasVault, formatOne, configs } = manifest
  const created = new Date(createdMs).toISOString()
  const hasGateway = configs.gateway !== undefined
  return { created, chain, member, node, height, hasVault, hasGateway, formatOne, ...counts }
}

export function describe({ manifest, blocks, blobs, files, bytes }: BackupReport): string {
  const { node, height, createdMs, hasVault } = manifest
  return [
    `node ${node} at certified height ${height}, taken ${new Date(createdMs).toISOString()}`,
    `${blocks} blocks, ${hasVault ? `${blobs} blobs` : 'no vault'}, ${files} files, ${mebibytes(bytes)} MiB`,
  ].join('\n')
}
