/** Writes an institution's systemd units and the list of its users. */
import { mkdir, readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { PACKAGE_ROOT } from '../../host/package-root.ts'
import { LAUNCHER } from '../devnet/children.ts'
import { argumentsOf, SERVICES, servicesOf, type Configs, type Service } from './services.ts'
import { portOf, sitePaths, writeSiteFile, type Site } from './site.ts'

/** The port base is unique on a machine and, unlike the name, fits a user name's 31 characters. */
export const accountOf = (site: Site, role: Service | 'import' | 'all'): string =>
  `stele${site.portBase}-${role}`

export const groupOf = (site: Site, service: Service): string =>
  accountOf(site, service === 'custodian' || service === 'gateway' ? 'import' : 'all')

export const unitOf = (site: Site, service: Service): string =>
  `stele-${site.name}-${service}.service`

/** The folders that each service owns. It can write nowhere else. */
export function foldersOf(dir: string, site: Site, configs?: Configs): Record<Service, string[]> {
  const paths = sitePaths(dir)
  const { to = site.backups, stateDir = paths.backupState } = configs?.backup ?? {}
  const home = dirname(paths.socket)
  const keys = configs?.custodian.dataDir ?? paths.custodianData
  return {
    node: [configs?.node.dataDir ?? paths.nodeData],
    custodian: keys.startsWith(`${home}/`) ? [home] : [home, keys],
    gateway: [resolve(dir, configs?.gateway.dataDir ?? paths.gatewayData)],
    backup: [stateDir, ...(to.startsWith('s3://') ? [] : [resolve(dir, to)])],
  }
}

const quoted = (text: string): string => JSON.stringify(text).replaceAll('%', '%%')

function unitText(dir: string, site: Site, service: Service, configs?: Configs): string {
  const paths = sitePaths(dir)
  const user = accountOf(site, service)
  const earlier = SERVICES.slice(0, SERVICES.indexOf(service)).map((each) => unitOf(site, each))
  const { portal, fhir } = configs?.gateway ?? {}
  const port = Math.min(
    portal?.port ?? portOf(site.urls.portal),
    fhir?.port ?? portOf(site.urls.fhir),
  )
  const bind = service === 'gateway' && port < 1024 ? 'CAP_NET_BIND_SERVICE' : ''
  const capability = service === 'backup' ? 'CAP_DAC_READ_SEARCH' : bind
  const hidden = [paths.statusToken, paths.key].map((path) => quoted(`${dirname(path)}:ro`))
  const closed = [site.offline, paths.link].map((path) => quoted(`-${path}`))
  const needed = [
    configs?.backup?.passphraseFile ?? paths.backupPassphrase,
    configs?.backup?.s3?.credentialsFile,
    configs?.node.vault.s3?.credentialsFile,
    configs?.gateway.database?.passwordFile,
    configs?.gateway.database?.ca,
  ].flatMap((path) => (path === undefined ? [] : quoted(resolve(dir, path))))
  const own =
    service === 'backup'
      ? `# It can read every user's files, so the other secrets are hidden from it.
TemporaryFileSystem=${hidden.join(' ')}
BindReadOnlyPaths=${needed.join(' ')}
InaccessiblePaths=${closed.join(' ')} -/etc/shadow -/etc/ssh
ExecReload=/bin/true`
      : 'ExecReload=/bin/kill -HUP $MAINPID'
  const folders = foldersOf(dir, site, configs)[service].map(quoted).join(' ')
  return `# \`stele run --systemd\` rewrites this file. Make changes with \`systemctl edit\`.
[Unit]
Description=Stele ${service} of ${site.name}
Wants=network-online.target
After=${['network-online.target time-sync.target', ...earlier].join(' ')}
RequiresMountsFor=${folders}
StartLimitIntervalSec=0

[Service]
Type=exec
User=${user}
Group=${groupOf(site, service)}
ExecStart=${[`:${LAUNCHER}`, ...argumentsOf(dir, service)].map(quoted).join(' ')}
Environment=${quoted(`STELE_NODE=${process.execPath}`)}
${own}
ReadWritePaths=${folders}
CacheDirectory=${user}
Environment=NODE_COMPILE_CACHE=/var/cache/${user}
AmbientCapabilities=${capability}
CapabilityBoundingSet=${capability}
`
}

/** Returns the texts by file name. With `configs`, they follow the operator's edits. */
export async function writeUnits(dir: string, site: Site, configs?: Configs) {
  // The limits and the sandbox are those of the unit for manual installations.
  const manual = await readFile(join(PACKAGE_ROOT, 'ops/systemd/stele.service'), 'utf8')
  const shared = manual
    .slice(manual.indexOf('Restart='))
    .replaceAll(
      /^(StateDirectory\w*|CacheDirectory|Environment=NODE_COMPILE_CACHE|CapabilityBoundingSet)=.*\n/gm,
      '',
    )
  const files = new Map<string, string>()
  let users = `g ${accountOf(site, 'all')} -\ng ${accountOf(site, 'import')} -\n`
  for (const service of configs === undefined ? SERVICES : servicesOf(configs)) {
    files.set(unitOf(site, service), unitText(dir, site, service, configs) + shared)
    const user = accountOf(site, service)
    users += `u ${user} -:${groupOf(site, service)}\nm ${user} ${accountOf(site, 'all')}\n`
  }
  files.set(`stele-${site.name}.conf`, users)
  const { units } = sitePaths(dir)
  await mkdir(units, { recursive: true, mode: 0o700 })
  for (const [name, text] of files) await writeSiteFile(join(units, name), text)
  return files
}
