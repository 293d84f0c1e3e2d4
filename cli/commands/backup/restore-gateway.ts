/** `stele backup restore-gateway`: puts a backup's gateway data back, and leaves the node alone. */
import { existsSync } from 'node:fs'
import { chown, mkdir, rename, rm, stat, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { hasWorked, IN_USE } from '../../../gateway/clients/mark.ts'
import { loadGatewayConfig, type GatewayConfig } from '../../../gateway/config/config.ts'
import { query } from '../../../gateway/database/connection.ts'
import { DatabaseRows } from '../../../gateway/database/database-rows.ts'
import { folderRows, openRows, RESTORING } from '../../../gateway/database/rows.ts'
import { syncDirectory, writeDurably } from '../../../host/durable-file.ts'
import { readGenesis } from '../../../host/genesis-file.ts'
import { takeLock } from '../../../host/lock.ts'
import { readBackup, type OpenBackup } from '../../../node/backup/backup.ts'
import { isHealthLink } from '../../../node/backup/format.ts'
import { toHex } from '../../../primitives/bytes.ts'
import { chainIdOf } from '../../../primitives/genesis.ts'
import { namesIn } from '../../../state/snapshot/folder.ts'
import { print, printJson } from '../../support/output.ts'
import { usage } from '../../support/usage.ts'
import { open, progress, type BackupOptions } from './options.ts'

export type GatewayRestoreOptions = BackupOptions & { config: string; replace?: boolean }

const RESTORED = /^gateway\/(.*)/

export async function restoreGateway(
  location: string,
  options: GatewayRestoreOptions,
): Promise<void> {
  const config = loadGatewayConfig(options.config)
  const backup = await open(location, options)
  const folder = config.file(config.dataDir)
  await mkdir(folder, { recursive: true, mode: 0o700 })
  const { uid, gid } = await stat(folder)
  // Only root may be able to read the backups, and the gateway runs as the folder's owner.
  const assign = async (path: string) => process.getuid?.() === 0 && chown(path, uid, gid)
  const unlock = await takeLock(join(folder, 'lock'))
  for (const name of ['lock', 'lock.pid']) await assign(join(folder, name))
  const rows = await openRows(config)
  const stage = join(folder, '.unpacked')
  const clearStage = () => rm(stage, { recursive: true, force: true })
  try {
    if (rows instanceof DatabaseRows) await requireStopped(rows)
    const isInUse =
      !(await rows.get(RESTORING)) &&
      (!!(await rows.get(`${IN_USE}/check`)) || (await hasWorked(rows)))
    if (isInUse && options.replace !== true)
      throw usage('the gateway has data; give --replace to set it aside')
    await clearStage()
    const { createdMs } = await unpack(backup, config, stage, assign)
    const setAside = await (rows instanceof DatabaseRows
      ? intoDatabase(stage, rows)
      : intoFolder(stage, folder))
    const created = new Date(createdMs).toISOString()
    if (options.json === true)
      return printJson({ location: backup.place.location, created, setAside })
    print(`restored the gateway's data as of ${created}`)
    if (setAside !== null) print(`what was there is now in ${setAside}; delete it once all is well`)
    print('Start the gateway. It is ready once it has rebuilt the newer ids from the charts.')
  } finally {
    await clearStage()
    await Promise.all([rows.close(), unlock()])
  }
}

async function unpack(
  backup: OpenBackup,
  config: GatewayConfig,
  stage: string,
  assign: (path: string) => Promise<unknown>,
) {
  const { member, genesis } = loadCustodianConfig(config.file(config.custodian))
  const chain = toHex(chainIdOf(readGenesis(genesis)))
  const folders = new Set([stage])
  const { manifest } = await readBackup(backup, 'restoring', progress(), async (item, check) => {
    if (
      item.kind === 'manifest' &&
      (check.manifest.chain !== chain || check.manifest.member !== member)
    )
      throw usage("the backup is another institution's")
    const name = item.kind === 'file' && RESTORED.exec(item.value.path)?.[1]
    if (!name || isHealthLink(item.value.path)) return
    const path = join(stage, name)
    await mkdir(dirname(path), { recursive: true, mode: 0o700 })
    for (let at = dirname(path); !folders.has(at); at = dirname(at)) folders.add(at)
    await writeFile(path, item.value.data, { flag: 'a', mode: 0o600, flush: !config.database })
    await assign(path)
  })
  if (!existsSync(join(stage, 'key.json'))) throw usage('the backup holds no gateway; name another')
  for (const each of folders) await assign(each).then(() => syncDirectory(each))
  return manifest
}

/** Store by store, because the folder may be a mount point. Returns where the old data is. */
async function intoFolder(stage: string, folder: string): Promise<string | null> {
  const names = await namesIn(stage)
  const aside = join(folder, `.replaced-${Date.now()}`)
  await writeDurably(join(folder, RESTORING), '')
  const old = (await namesIn(folder)).filter(
    (name) => names.includes(name) || existsSync(join(folder, name, 'check')),
  )
  if (old.length > 0) await mkdir(aside, { mode: 0o700 })
  for (const name of old) await rename(join(folder, name), join(aside, name))
  for (const name of names) await rename(join(stage, name), join(folder, name))
  await syncDirectory(folder)
  await rm(join(folder, RESTORING))
  return old.length > 0 ? aside : null
}

/** A standby has a session too. Call it first, while the pool has one connection. */
async function requireStopped({ pool }: DatabaseRows): Promise<void> {
  const active = `SELECT FROM pg_stat_activity WHERE pid <> pg_backend_pid() AND usename = user
    AND datname = current_database() AND application_name = current_setting('application_name')`
  if ((await query(pool, active)).length > 0) throw usage('stop every gateway first')
}

async function intoDatabase(stage: string, rows: DatabaseRows): Promise<string | null> {
  const aside = (await rows.get('key.json')) ? `stele_replaced_${Date.now()}` : null
  if (aside) await query(rows.pool, `CREATE TABLE ${aside} AS TABLE stele_rows`)
  await rows.write([{ path: RESTORING, bytes: new Uint8Array(1) }])
  // A gateway that has started meanwhile loses its lease, and then sees that row.
  await query(rows.pool, 'UPDATE stele_lease SET term = gen_random_uuid()')
  await query(rows.pool, 'DELETE FROM stele_rows WHERE path <> $1', [RESTORING])
  await rows.write(folderRows(stage).list())
  await query(rows.pool, 'DELETE FROM stele_rows WHERE path = $1', [RESTORING])
  return aside
}
