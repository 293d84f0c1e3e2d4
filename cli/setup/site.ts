/** The folder that `stele setup` makes for an institution: its files, addresses and ports. */
import { resolve } from 'node:path'
import { Type, type Static } from 'typebox'
import { Compile } from 'typebox/compile'
import { URL_PATH } from '../../gateway/config/url-path.ts'
import { replaceSetting } from '../../host/durable-file.ts'
import { exists } from '../../host/files.ts'
import { parseYaml, readText } from '../../host/yaml.ts'
import { usage } from '../support/usage.ts'

export const SITE_FILES = {
  site: 'site.json',
  genesis: 'genesis.json',
  peers: 'peers.json',
  config: 'config.yaml',
  custodian: 'custodian.yaml',
  gateway: 'gateway.yaml',
  nodeKeys: 'node.json',
  operatorKeys: 'operator.json',
  nodeData: 'data',
  custodianData: 'custodian/data',
  socket: 'custodian/custodian.sock',
  gatewayData: 'gateway',
  backupState: 'backup-state',
  nodePassphrase: 'secrets/node-passphrase',
  operatorPassphrase: 'secrets/operator-passphrase',
  masterPassphrase: 'secrets/master-passphrase',
  backupPassphrase: 'secrets/backup-passphrase',
  statusToken: 'secrets/status-token',
  certificate: 'tls/chain.pem',
  key: 'tls/key.pem',
  /** Absent if a public authority issued the certificate. */
  ca: 'tls/ca.pem',
  /** The first administrator's name, until `stele run` has made the invitation. */
  administrator: 'secrets/first-administrator',
  invitation: 'secrets/first-invitation',
  /** The signature for `outageReads`, until custodian.yaml is written. A restored folder has none. */
  outageSwitch: 'outage-switch',
  /** The keys of `stele custody add-gateway`. */
  link: 'link',
  units: 'systemd',
  logs: 'logs',
} as const

export type SitePaths = Readonly<Record<keyof typeof SITE_FILES, string>>

export const sitePaths = (dir: string): SitePaths =>
  Object.fromEntries(
    Object.entries(SITE_FILES).map(([name, file]) => [name, resolve(dir, file)]),
  ) as SitePaths

const ORIGIN = 'https://[a-z0-9.-]+(:[0-9]{1,5})?'
const origin = Type.String({ pattern: `^${ORIGIN}$` })
const originAndPath = Type.String({ pattern: `^${ORIGIN}${URL_PATH}$` })

const siteSchema = Type.Object({
  version: Type.Literal(1),
  name: Type.String({ pattern: '^[a-z0-9][a-z0-9-]{0,63}$' }),
  urls: Type.Object({ node: origin, portal: origin, fhir: originAndPath }),
  /** The multiaddress at which other nodes reach this one. */
  address: Type.String(),
  portBase: Type.Integer({ minimum: 1024, maximum: 65_526 }),
  /** Where the offline folder was written. */
  offline: Type.String(),
  /** Absolute, or relative to the institution's folder. */
  backups: Type.String(),
})
export type Site = Static<typeof siteSchema>
const compiled = Compile(siteSchema)

/** Throws `USAGE_CHOICE` or `CONFIG_*`. */
export function readSite(dir: string): Site {
  const path = sitePaths(dir).site
  if (!exists(path)) throw usage(`${path} is missing; run \`stele setup\` first, or correct --dir`)
  return parseYaml<Site>(siteSchema, compiled, readText(path), path)
}

/** `portal` and `fhir` are defaults: those two listen on the ports of their URLs. */
export const portsOf = ({ portBase }: Pick<Site, 'portBase'>) => ({
  portal: portBase,
  fhir: portBase + 1,
  rpc: portBase + 2,
  peers: portBase + 3,
  nodeHealth: portBase + 6,
  custodianHealth: portBase + 7,
  gatewayHealth: portBase + 8,
})

export const portOf = (url: string): number => Number(new URL(url).port || 443)

export const listenHost = (url: string): string =>
  new URL(url).hostname === 'localhost' ? '127.0.0.1' : '0.0.0.0'

export const hostNames = ({ urls }: Site): string[] => [
  ...new Set(Object.values(urls).map((url) => new URL(url).hostname)),
]

/** Atomic. A new file is private. A replaced one keeps its owner and mode, for its service. */
export const writeSiteFile = replaceSetting
