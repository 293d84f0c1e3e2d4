/** Installs an institution's units, and gives each service's user its own files only. */
import { spawnSync } from 'node:child_process'
import { chmodSync, mkdirSync, readFileSync, realpathSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { mailSecretFile } from '../../gateway/config/mail.ts'
import { exists } from '../../host/files.ts'
import { SteleError } from '../../primitives/error.ts'
import { LAUNCHER } from '../devnet/children.ts'
import { say } from '../support/output.ts'
import { usage } from '../support/usage.ts'
import { servicesOf, type Configs } from './services.ts'
import { sitePaths, type Site } from './site.ts'
import { accountOf, foldersOf, groupOf, unitOf, writeUnits } from './units.ts'

/** A running service may delete files while `chown -R` walks its folder. */
const ONLY_VANISHED = /^(chown: .*: No such file or directory\n)+$/

const NODE_COPY = '/opt/node/bin/node'

/** Runs a system command, and returns its output. */
function system(call: string, ...args: string[]): string {
  const env = { ...process.env, LC_ALL: 'C' }
  const { status, stdout, stderr, error } = spawnSync(call, args, { encoding: 'utf8', env })
  if (status === 0 || (status === 1 && ONLY_VANISHED.test(stderr))) return stdout
  const details = { call, reason: error?.message ?? stderr.trim() }
  throw new SteleError({ code: 'SYSTEM_REFUSED', message: 'a system command failed', details })
}

/** Says why the sandbox hides a place, or why the services' users cannot get to it. */
function obstacleTo(path: string): string | undefined {
  const real = exists(path) ? realpathSync(path) : path
  if (/^\/(home|root|tmp|var\/tmp|run\/user)(\/|$)/.test(real))
    return `the services cannot see ${real}: use a folder outside /home, /root and /tmp`
  for (let above = dirname(real); above !== '/'; above = dirname(above))
    if (exists(above) && (statSync(above).mode & 0o001) === 0)
      return `the services' users cannot enter ${above}; allow it with chmod o+x`
  return undefined
}

export function requireReachable(path: string): void {
  const obstacle = obstacleTo(path)
  if (obstacle !== undefined) throw usage(obstacle)
}

/** Names the file, or a folder above it, that a user other than root may change. */
function replaceablePart(path: string): string | undefined {
  const { uid, gid, mode } = statSync(path)
  const othersMayWrite = (mode & (gid === 0 ? 0o002 : 0o022)) !== 0
  if (uid !== 0 || othersMayWrite) return path
  return path === '/' ? undefined : replaceablePart(dirname(path))
}

function obstacleToNode(node: string): string | undefined {
  if ((statSync(node).mode & 0o001) === 0) return `the services' users may not run ${node}`
  const obstacle = obstacleTo(node)
  if (obstacle !== undefined) return obstacle
  const part = replaceablePart(node)
  return part && `the services hold keys, and a user other than root may change ${part}`
}

/**
 * Refuses the running Node if the services could not start it, or if another user could replace it.
 * nvm keeps its own in a home folder.
 */
function requireReachableNode(): void {
  const node = process.execPath
  const obstacle = obstacleToNode(node)
  if (obstacle === undefined) return
  const copy = `install -D '${node}' ${NODE_COPY}`
  throw usage(
    `${obstacle}. To give them a copy of this Node, run \`${copy}\`, ` +
      `and repeat this command with STELE_NODE=${NODE_COPY}`,
  )
}

function assignFiles(dir: string, site: Site, configs: Configs, root: string): void {
  const idOf = (list: string, name: string): string =>
    new RegExp(`^${name}:[^:]*:(\\d+)`, 'm').exec(
      readFileSync(join(root, 'etc', list), 'utf8'),
    )?.[1] ?? name
  const give = (user: string, group: string, mode: number, paths: string[], ...flags: string[]) => {
    for (const path of paths.filter(exists)) {
      const owner = `${idOf('passwd', user)}:${idOf('group', group)}`
      system('chown', ...flags, owner, realpathSync(path))
      chmodSync(path, mode)
    }
  }
  const at = sitePaths(dir)
  const all = accountOf(site, 'all')
  give('root', all, 0o750, [dir, dirname(at.statusToken), dirname(at.key)])
  give('root', all, 0o640, [at.site, at.genesis, at.peers, at.config, at.custodian, at.gateway])
  const shared = [at.statusToken, at.certificate, at.key, at.ca]
  give('root', all, 0o640, shared)
  give('root', accountOf(site, 'import'), 0o640, [at.operatorKeys, at.operatorPassphrase])
  const { node, custodian, gateway } = configs
  // Other programs may use a path that the operator has configured elsewhere.
  const isOurs = (path: string): boolean => path.startsWith(`${dir}/`) || path === site.backups
  const files = {
    node: [node.keystore, at.nodePassphrase, node.vault.s3?.credentialsFile],
    custodian: [at.masterPassphrase, ...Object.values(custodian.listen?.tls ?? {})],
    gateway: [gateway.database?.passwordFile, mailSecretFile(gateway.mail)],
    backup: [at.backupPassphrase],
  }
  for (const service of servicesOf(configs)) {
    const owner = [accountOf(site, service), groupOf(site, service)] as const
    const named = files[service].flatMap((file) => (file ? resolve(dir, file) : []))
    give(
      ...owner,
      0o600,
      named.filter((path) => isOurs(path) && !shared.includes(path)),
    )
    for (const folder of foldersOf(dir, site, configs)[service]) {
      if (exists(folder) && !isOurs(folder)) {
        say(`note: ${folder} keeps its owner; ${owner[0]} must be able to write there`)
        continue
      }
      mkdirSync(folder, { recursive: true })
      // The gateway uses the socket, and the node reads when the last backup was made.
      const isShared = folder === dirname(at.socket) || folder === at.backupState
      give(...owner, isShared ? 0o750 : 0o700, [folder], '-R')
    }
  }
}

/** Whether the unit's process started before the package or Node was installed, or the unit was written. */
function isOutdated(unit: string): boolean {
  const show = (name: string): number =>
    Number(system('systemctl', 'show', '--value', `--property=${name}`, unit))
  if (show('MainPID') === 0) return false
  const ageMs =
    Number(process.hrtime.bigint()) / 1e6 - show('ExecMainStartTimestampMonotonic') / 1e3
  const files = [LAUNCHER, process.execPath, join('/etc/systemd/system', unit)]
  return files.some((path) => statSync(path).ctimeMs > Date.now() - ageMs)
}

/** Leaves alone the services that are up to date, so that a repeated command causes no outage. */
function startUnits(units: readonly string[]): void {
  const outdated = units.filter(isOutdated)
  if (outdated.length > 0) {
    say(`the program, Node or the units have changed; restarting ${outdated.join(', ')}`)
    // systemctl queues them one by one, and the gateway needs the node to finish its requests.
    system('systemctl', 'restart', ...outdated.toReversed())
  }
  system('systemctl', 'start', ...units)
}

/** With `root`, users and units go into that tree, and nothing starts. Safe to repeat. */
export async function installUnits(dir: string, site: Site, configs: Configs, root?: string) {
  if (process.getuid?.() !== 0) throw usage('--systemd creates users, so run it as root')
  if (root === undefined) {
    if (!exists('/run/systemd/system')) throw usage('systemd does not run here; omit --systemd')
    requireReachableNode()
    const folders = Object.values(foldersOf(dir, site, configs)).flat()
    const outside = folders.filter((folder) => !folder.startsWith(`${dir}/`))
    for (const path of [LAUNCHER, dir, ...outside]) requireReachable(path)
  }
  if (/[:\\]/.test(dir)) throw usage('a unit cannot mount a folder with : or \\ in its path')
  const tree = resolve(root ?? '/')
  const within = root === undefined ? [] : [`--root=${tree}`]
  for (const [name, text] of await writeUnits(dir, site, configs)) {
    const folder = join(tree, name.endsWith('.conf') ? 'etc/sysusers.d' : 'etc/systemd/system')
    mkdirSync(folder, { recursive: true })
    const path = join(folder, name)
    const isCurrent = exists(path) && readFileSync(path, 'utf8') === text
    if (!isCurrent) writeFileSync(path, text, { mode: 0o644 })
  }
  system('systemd-sysusers', ...within, `stele-${site.name}.conf`)
  // A unit can hide only a folder that exists when it starts.
  mkdirSync(sitePaths(dir).link, { recursive: true, mode: 0o700 })
  assignFiles(dir, site, configs, tree)
  const units = servicesOf(configs).map((service) => unitOf(site, service))
  system('systemctl', ...within, 'enable', ...units)
  if (root === undefined) startUnits(units)
  return units
}
