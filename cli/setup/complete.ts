/** Writes an institution's configuration, once it knows its network and its numbers. */
import { readFile, rm } from 'node:fs/promises'
import { exists } from '../../host/files.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { yamlText } from '../../host/yaml-writer.ts'
import { readKeys } from '../../keystore/keys.ts'
import { listenAddresses } from '../../keystore/member-keys.ts'
import { readPassphrase } from '../../keystore/passphrase.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { toJson } from '../../primitives/codec.ts'
import { SteleError } from '../../primitives/error.ts'
import { chainIdOf, genesisSchema, type Genesis } from '../../primitives/genesis.ts'
import { listenHost, portOf, portsOf, readSite, sitePaths, writeSiteFile } from './site.ts'
import { SITE_FILES as FILES, type Site } from './site.ts'

export interface Membership {
  readonly genesis: Genesis
  readonly member: number
  readonly nodeId: number
  /** The text of `peers.json`, for a node that the genesis file does not list. */
  readonly peers?: string | undefined
}

export async function siteKeys(dir: string) {
  const paths = sitePaths(dir)
  const open = async <K extends 'node' | 'operator'>(kind: K) =>
    readKeys(paths[`${kind}Keys`], kind, await readPassphrase({ file: paths[`${kind}Passphrase`] }))
  return { operator: await open('operator'), node: await open('node') }
}

export function configsOf(site: Site, { member, nodeId, peers }: Membership, hasCa: boolean) {
  const { urls } = site
  const ports = portsOf(site)
  const tls = { certificate: FILES.certificate, key: FILES.key }
  const listener = (url: string) => ({ host: listenHost(url), port: portOf(url) })
  const shared = { version: 1, genesis: FILES.genesis, statusTokenFile: FILES.statusToken }
  return {
    config: {
      ...shared,
      node: nodeId,
      dataDir: FILES.nodeData,
      keystore: FILES.nodeKeys,
      passphraseFile: FILES.nodePassphrase,
      p2p: { listen: listenAddresses([site.address]), peers: peers && FILES.peers },
      rpc: { ...listener(urls.node), tls },
      admin: { port: ports.nodeHealth },
      backup: {
        to: site.backups,
        passphraseFile: FILES.backupPassphrase,
        stateDir: FILES.backupState,
      },
    },
    custodian: {
      ...shared,
      member,
      rpc: urls.node,
      ...(hasCa && { rpcTls: { ca: FILES.ca } }),
      announce: { node: urls.node, portal: urls.portal, ...(hasCa && { ca: FILES.ca }) },
      operator: FILES.operatorKeys,
      passphraseFile: FILES.operatorPassphrase,
      masterPassphraseFile: FILES.masterPassphrase,
      dataDir: FILES.custodianData,
      socket: FILES.socket,
      socketAccess: 'group',
      admin: { port: ports.custodianHealth },
    },
    gateway: {
      version: 1,
      custodian: FILES.custodian,
      dataDir: FILES.gatewayData,
      tls,
      portal: { ...listener(urls.portal), url: urls.portal },
      fhir: { ...listener(urls.fhir), url: urls.fhir },
      admin: { port: ports.gatewayHealth },
      orders: { refuseUnconfirmed: true },
    },
  }
}

export async function writeSiteGenesis(dir: string, genesis: Genesis): Promise<void> {
  const text = JSON.stringify(toJson(genesisSchema, genesis), null, 2)
  await writeSiteFile(sitePaths(dir).genesis, `${text}\n`)
}

/** `config.yaml` comes last. Safe to repeat. Throws `OUTPUT_EXISTS` for another network. */
export async function completeSite(dir: string, membership: Membership): Promise<void> {
  const paths = sitePaths(dir)
  const configs = configsOf(readSite(dir), membership, exists(paths.ca))
  if (exists(paths.config)) {
    if (equalBytes(chainIdOf(readGenesis(paths.genesis)), chainIdOf(membership.genesis))) return
    const message = 'the institution belongs to another network'
    throw new SteleError({ code: 'OUTPUT_EXISTS', message, details: { path: paths.config } })
  }
  await writeSiteGenesis(dir, membership.genesis)
  if (membership.peers !== undefined) await writeSiteFile(paths.peers, membership.peers)
  if (exists(paths.outageSwitch))
    Object.assign(configs.custodian, { outageReads: await readFile(paths.outageSwitch, 'utf8') })
  for (const name of ['gateway', 'custodian', 'config'] as const)
    await writeSiteFile(paths[name], yamlText(configs[name]))
  await rm(paths.outageSwitch, { force: true })
}
