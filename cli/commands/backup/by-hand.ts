/** `stele backup create`: one full backup, which the schedule never deletes. */
import { randomBytes } from 'node:crypto'
import { ownPassphrase } from '../../../keystore/key-passphrase.ts'
import { readNewPassphrase } from '../../../keystore/new-passphrase.ts'
import { createBackup, type Made } from '../../../node/backup/backup.ts'
import { listBackups, nextStamp, ownerOf } from '../../../node/backup/catalogue.ts'
import { isOnOwnDisk } from '../../../node/backup/destination.ts'
import { unless } from '../../../node/backup/backup-storage.ts'
import { presentMoment } from '../../../node/backup/retention.ts'
import { ON_OWN_DISK, readLastRun, writeState } from '../../../node/backup/status.ts'
import { errorCode } from '../../../primitives/error.ts'
import { say } from '../../support/output.ts'
import { collectPlan } from './gateway-data.ts'
import { placeOf, progress, type BackupOptions } from './options.ts'
import type { ConfigPaths } from './setup.ts'

export interface ByHandOptions extends BackupOptions, ConfigPaths {
  readonly to: string
  readonly vault: boolean
}

export async function backUpByHand(options: ByHandOptions): Promise<Made & { location: string }> {
  const plan = await collectPlan(options)
  const { config } = plan
  const time = new Date().toISOString().replaceAll(/[-:]|\.\d+/g, '')
  const name = `node${config.node}-${time}-${randomBytes(4).toString('hex')}`
  const folder = await placeOf(options.to, options)
  const passphrase =
    (await ownPassphrase('backup', options)) ?? (await readNewPassphrase(undefined))
  // Making a backup needs no right to read the others. Without it, the backup gets no number.
  const who = { node: config.node, owner: ownerOf(plan.chain, plan.setup.member) }
  const others = await listBackups(folder, who).catch(unless('EACCES')).catch(unless('S3_DENIED'))
  const numbered = others && { stamp: nextStamp(others, presentMoment()) }
  const settings = { ...plan, ...numbered, hasVault: options.vault, passphrase }
  const made = await createBackup(folder.at(name), settings, progress())
  if (await isOnOwnDisk(config, folder.location)) say(`note: ${ON_OWN_DISK}`)
  // A backup by hand must not hide a schedule that fails.
  const last = config.backup ? await readLastRun(config) : { to: folder.location, name }
  await writeState(config, 'last-backup', { ...last, lastMs: made.manifest.createdMs }).catch(
    (error: unknown) =>
      say(`note: the node will not know of this backup (${errorCode(error)} for last-backup.json)`),
  )
  return { ...made, location: folder.at(name).location }
}
