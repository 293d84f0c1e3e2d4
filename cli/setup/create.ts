/** Makes a new institution's keys, its offline folder and its own folder. */
import { readdirSync } from 'node:fs'
import { mkdir, rm } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { SOCKET_PATH_MAX } from '../../custodian/server/socket-server.ts'
import { exists } from '../../host/files.ts'
import { takeLock } from '../../host/lock.ts'
import { newSeed, readKeys, writeKeys } from '../../keystore/keys.ts'
import { SteleError } from '../../primitives/error.ts'
import { usage } from '../support/usage.ts'
import { certificateFor, type GivenTls } from './certificates.ts'
import { furnishSite, newSecret } from './furnish.ts'
import { offlinePaths, writeRecovery } from './offline.ts'
import { signFirstOutageSwitch } from '../support/outage-switch.ts'
import { hostNames, sitePaths, writeSiteFile, type Site } from './site.ts'

export interface SitePlan {
  readonly dir: string
  readonly site: Site
  readonly administrator: string
  /** Without it, the institution gets a private authority. */
  readonly tls: GivenTls | undefined
}

/** Marks a folder whose keys no network can know yet, so that a retry may replace them. */
const UNFINISHED = 'setup.partial'

function requireUnused({ dir, site }: SitePlan): void {
  const paths = sitePaths(dir)
  const kept = (folder: string, files: object): string[] =>
    exists(resolve(folder, UNFINISHED)) ? [] : Object.values(files)
  const offline = kept(site.offline, offlinePaths(site.offline))
  const path = [paths.site, paths.config, ...kept(dir, paths), ...offline].find(exists)
  if (path === undefined) return
  const message = 'an institution is set up here already; choose another --dir or --offline'
  throw new SteleError({ code: 'OUTPUT_EXISTS', message, details: { path } })
}

/** The folder will be closed to other users, so it cannot be /srv or a home. */
function requireOwnFolder(dir: string): void {
  if (!exists(dir) || exists(resolve(dir, UNFINISHED))) return
  for (const entry of readdirSync(dir, { withFileTypes: true }))
    if (entry.isDirectory() && !['lost+found', 'offline', 'backups'].includes(entry.name))
      throw usage(`${dir} holds the folder ${entry.name}; give the institution a --dir of its own`)
}

/** Checks everything before it asks for the passphrase or writes. Safe to repeat after a crash. */
export async function createSite(plan: SitePlan, ask: () => Promise<string>): Promise<void> {
  const { dir, site, tls } = plan
  const paths = sitePaths(dir)
  const excess = Buffer.byteLength(paths.socket) - SOCKET_PATH_MAX
  if (excess > 0) throw usage(`--dir is ${excess} bytes too long for the custodian's socket`)
  if (resolve(dir) === site.offline) throw usage('--offline must be a folder of its own')
  requireUnused(plan)
  requireOwnFolder(dir)
  if (tls !== undefined) await certificateFor({ site }, tls)
  const passphrase = await ask()

  const unlocks = []
  const markers = [site.offline, dir].map((folder) => resolve(folder, UNFINISHED))
  // The services' users must be able to pass through the folders above.
  await mkdir(dirname(resolve(dir)), { recursive: true })
  requireUnused(plan)
  for (const marker of markers) {
    await mkdir(dirname(marker), { recursive: true, mode: 0o700 })
    unlocks.push(await takeLock(marker))
  }
  const { governance } = offlinePaths(site.offline)
  if (!exists(governance))
    await writeKeys(governance, 'governance', { governance: newSeed() }, passphrase)
  // Fails now, and not in a disaster, on a medium that cannot keep a file private.
  const { governance: seed } = await readKeys(governance, 'governance', passphrase)
  await writeSiteFile(paths.outageSwitch, signFirstOutageSwitch(seed))

  const node = newSecret()
  const operator = newSecret()
  const { createAuthority } = await import('./authority.ts')
  const recovery = {
    site,
    passphrases: { node, operator, master: newSecret(), backup: newSecret() },
    ...(tls === undefined && { authority: await createAuthority(site.name, hostNames(site)) }),
  }
  await writeRecovery(site.offline, recovery, passphrase)
  for (const path of [paths.nodeKeys, paths.operatorKeys]) await rm(path, { force: true })
  await writeKeys(paths.nodeKeys, 'node', { transport: newSeed(), attestation: newSeed() }, node)
  await writeKeys(paths.operatorKeys, 'operator', { sign: newSeed(), seal: newSeed() }, operator)
  await mkdir(dirname(paths.administrator), { recursive: true, mode: 0o700 })
  await writeSiteFile(paths.administrator, plan.administrator)
  await furnishSite(dir, recovery, { ...tls, offline: site.offline })
  for (const path of markers.flatMap((marker) => [marker, `${marker}.pid`])) await rm(path)
  for (const unlock of unlocks) await unlock()
}
