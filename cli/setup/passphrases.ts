/** Copies the services' passphrases to the offline folder, and back. */
import { chown, mkdir, stat } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { writeDurably } from '../../host/durable-file.ts'
import { exists } from '../../host/files.ts'
import { ownMasterPassphrase, ownPassphrase } from '../../keystore/key-passphrase.ts'
import { readKeys } from '../../keystore/keys.ts'
import { openMasterKey } from '../../keystore/master-key-file.ts'
import { readPassphrase } from '../../keystore/passphrase.ts'
import { errorCode } from '../../primitives/error.ts'
import { usage } from '../support/usage.ts'
import { newSecret } from './furnish.ts'
import { offlinePaths, SERVICE_KEYS, writeRecovery, type Recovery } from './offline.ts'
import { loadConfigs, type Configs } from './services.ts'
import { readSite, sitePaths } from './site.ts'
import { findOffline, openOwn, replaceLostAuthority, type UpkeepOptions } from './upkeep.ts'

type ServiceKey = (typeof SERVICE_KEYS)[number]

/** Throws `KEYSTORE_*` unless the passphrase opens its key file. Backups have no such file. */
async function checkOpens({ node, custodian }: Configs, key: ServiceKey, passphrase: string) {
  if (key === 'node') await readKeys(node.keystore, key, passphrase)
  if (key === 'operator') await readKeys(custodian.operator, key, passphrase)
  // The custodian makes its master key at its first start.
  if (key === 'master' && exists(custodian.keystore))
    await openMasterKey(custodian.keystore, passphrase)
}

/** Finds each passphrase as its service does, and asks `fallback` for one that is not configured. */
async function passphrasesInUse(
  { node, custodian, backup }: Configs,
  fallback: (key: ServiceKey) => string | Promise<string>,
): Promise<Recovery['passphrases']> {
  return {
    node: (await ownPassphrase('node', node)) ?? (await fallback('node')),
    operator: (await ownPassphrase('operator', custodian)) ?? (await fallback('operator')),
    master: (await ownMasterPassphrase(custodian)) ?? (await fallback('master')),
    backup: (await ownPassphrase('backup', backup ?? {})) ?? (await fallback('backup')),
  }
}

/** The content of a new offline folder, from the institution's disk alone. */
async function newRecovery(dir: string, configs: Configs): Promise<Recovery> {
  const site = readSite(dir)
  const passphrases = await passphrasesInUse(configs, (key) =>
    readPassphrase({ file: sitePaths(dir)[`${key}Passphrase`] }),
  )
  for (const key of SERVICE_KEYS) await checkOpens(configs, key, passphrases[key])
  const authority = await replaceLostAuthority(dir, site)
  return { site, passphrases, ...(authority && { authority }) }
}

export interface Saved {
  readonly offline: string
  readonly hasNewAuthority: boolean
}

/** Updates the offline folder. A folder with only a governance key becomes a new offline folder. */
export async function savePassphrases(options: UpkeepOptions): Promise<Saved> {
  const { dir } = options
  const configs = loadConfigs(dir)
  const offline = await findOffline(options)
  const { folder, passphrase } = offline
  if (exists(offlinePaths(folder).recovery)) {
    const old = await openOwn(dir, offline)
    const passphrases = await passphrasesInUse(configs, (key) => old.passphrases[key])
    await checkOpens(configs, 'operator', passphrases.operator)
    await writeRecovery(folder, { ...old, passphrases }, passphrase)
    return { offline: folder, hasNewAuthority: false }
  }
  if (resolve(folder) === resolve(dir)) throw usage('--offline must be a folder of its own')
  await readKeys(offlinePaths(folder).governance, 'governance', passphrase)
  const recovery = await newRecovery(dir, configs)
  await writeRecovery(folder, recovery, passphrase)
  return { offline: folder, hasNewAuthority: recovery.authority !== undefined }
}

/** Creates a private file for the owner of `dir`, also when root runs the command. */
async function createSecret(dir: string, path: string, secret: string): Promise<void> {
  const newFolder = await mkdir(dirname(path), { recursive: true, mode: 0o700 })
  await writeDurably(path, `${secret}\n`)
  const { uid } = await stat(dir)
  await chown(path, uid, -1)
  if (newFolder !== undefined) await chown(newFolder, uid, -1)
}

/**
 * Writes the passphrase files that are missing inside the institution's folder, and a new status
 * token if that is missing too. It replaces no file. Returns the paths that it wrote.
 */
export async function fetchPassphrases(options: UpkeepOptions): Promise<string[]> {
  const dir = resolve(options.dir)
  const configs = loadConfigs(dir)
  const { node, custodian, backup } = configs
  const { passphrases } = await openOwn(dir, await findOffline(options))
  const files = {
    node: node.passphraseFile,
    operator: custodian.passphraseFile,
    master: custodian.masterPassphraseFile,
    backup: backup?.passphraseFile,
  }
  const isMissing = (path: string | undefined): path is string =>
    path !== undefined && path.startsWith(`${dir}/`) && !exists(path)
  const secrets = new Map<string, string>()
  for (const key of SERVICE_KEYS) {
    const path = files[key]
    if (!isMissing(path)) continue
    await checkOpens(configs, key, passphrases[key]).catch((error: unknown) => {
      if (errorCode(error) !== 'KEYSTORE_WRONG_PASSPHRASE') throw error
      throw usage(`the ${key} passphrase changed after this folder was saved; use a newer copy`)
    })
    secrets.set(path, passphrases[key])
  }
  if (isMissing(node.statusTokenFile)) secrets.set(node.statusTokenFile, newSecret())
  for (const [path, secret] of secrets) await createSecret(dir, path, secret)
  return [...secrets.keys()]
}
