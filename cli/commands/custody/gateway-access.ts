/** Writes both ends of the link between a custodian and a gateway on another machine. */
import { X509Certificate } from 'node:crypto'
import { chmod, chown, mkdir, readdir, stat } from 'node:fs/promises'
import { join, resolve } from 'node:path'
import { loadCustodianConfig, type CustodianConfig } from '../../../custodian-api/config/config.ts'
import { GATEWAY_NAME } from '../../../custodian-api/config/link-config.ts'
import { exists } from '../../../host/files.ts'
import { lastValidTo, readKeyPair } from '../../../host/tls.ts'
import { plainYaml, setYamlValue, yamlText } from '../../../host/yaml-writer.ts'
import { readText } from '../../../host/yaml.ts'
import { makePrivateFolder } from '../../../keystore/member-keys.ts'
import { createLinkAuthority, issueCertificates } from '../../setup/authority.ts'
import { listenHost, portOf, writeSiteFile } from '../../setup/site.ts'
import { usage } from '../../support/usage.ts'

export interface GatewayAccess {
  readonly config: string
  readonly out: string
  readonly url?: readonly string[]
}

/** A certificate shares a file with its key, so that a renewal replaces both at once. */
const AUTHORITY = 'link/authority.pem'
const OWN = {
  certificate: 'link/custodian.pem',
  key: 'link/custodian.pem',
  clientCa: 'link/ca.pem',
}
const REMOTE = { certificate: 'gateway.pem', key: 'gateway.pem', ca: 'custodian-ca.pem' }

export async function addGateway(name: string, { config: path, out, url }: GatewayAccess) {
  const config = loadCustodianConfig(path)
  const { listen } = config
  const at = (file: string): string => resolve(path, '..', file)
  const urls = url ?? listen?.urls ?? []
  const isOrigin = (each: string) =>
    /^https:\/\/[a-z0-9.-]+:[1-9]\d*$/.test(each) && URL.canParse(each)
  if (!new RegExp(GATEWAY_NAME).test(name))
    throw usage('the name may have only lower-case letters, digits, dots and hyphens')
  if (urls.length === 0 || urls.length > 8 || !urls.every(isOrigin))
    throw usage('give --url with 1 to 8 addresses of the form https://host:port')
  if (!exists(config.dataDir))
    throw usage(
      "`dataDir` is missing; run this on the active custodian's machine, after its first start",
    )
  if (listen !== undefined && (listen.tls.clientCa !== at(OWN.clientCa) || !exists(at(AUTHORITY))))
    throw usage(
      `${AUTHORITY} did not issue \`listen.tls\`; use that authority, or remove \`listen\``,
    )
  if (exists(out) && !exists(join(out, REMOTE.ca)) && (await readdir(out)).length > 0)
    throw usage('--out must be an empty folder, or one that this command wrote')

  await mkdir(at('link'), { recursive: true })
  await chmod(at('link'), 0o755)
  if (!exists(at(AUTHORITY))) {
    const made = await createLinkAuthority(config.member)
    await writeSiteFile(at(AUTHORITY), made.cert + made.key)
  }
  const { key } = readKeyPair(at(AUTHORITY), at(AUTHORITY))
  const authority = { key, cert: new X509Certificate(key).toString() }
  const hosts = urls.map((each) => new URL(each).hostname)
  const server = await issueCertificates(authority, hosts)
  const client = await issueCertificates(authority, [name], 'clientAuth')

  makePrivateFolder(out)
  await writeSiteFile(join(out, REMOTE.ca), authority.cert)
  await writeSiteFile(join(out, REMOTE.key), client.cert + client.key)
  const settings = { ...(await copySettings(path, config, out)), remote: { urls, tls: REMOTE } }
  await writeSiteFile(join(out, 'custodian.yaml'), yamlText(settings))

  await writeSiteFile(at(OWN.clientCa), authority.cert)
  await writeSiteFile(at(OWN.key), server.cert + server.key)
  const { uid } = await stat(config.dataDir)
  for (const file of [OWN.clientCa, OWN.key]) await chown(at(file), uid, -1)
  const gateways = [...new Set([...(listen?.gateways ?? []), name])]
  const needsRestart = urls[0] !== listen?.urls?.[0]
  const { host, port } = needsRestart
    ? { host: listenHost(urls[0]!), port: portOf(urls[0]!) }
    : listen!
  await setYamlValue(path, ['listen'], { host, port, urls, tls: OWN, gateways })
  return { name, out: resolve(out), urls, validTo: lastValidTo(client.cert), needsRestart }
}

/** What a gateway reads of the configuration, with its files. The master key stays behind. */
async function copySettings(path: string, config: CustodianConfig, out: string): Promise<object> {
  const copy = async (from: string | undefined, file: string): Promise<string | undefined> =>
    from && writeSiteFile(join(out, file), readText(from)).then(() => file)
  const { version, member, rpc, senders, passphraseCommand } = plainYaml(path)
  const { rpcTls, announce } = config
  const files = {
    genesis: await copy(config.genesis, 'genesis.json'),
    operator: await copy(config.operator, 'operator.json'),
    passphraseFile: await copy(config.passphraseFile, 'operator-passphrase'),
    statusTokenFile: await copy(config.statusTokenFile, 'status-token'),
    announce: announce && { ...announce, ca: await copy(announce.ca, 'announced-ca.pem') },
    rpcTls: rpcTls && {
      ca: await copy(rpcTls.ca, 'node-ca.pem'),
      certificate: await copy(rpcTls.certificate, 'node-client.pem'),
      key: await copy(rpcTls.key, 'node-client.key'),
    },
  }
  return { version, member, rpc, senders, passphraseCommand, ...files, dataDir: 'unused' }
}
