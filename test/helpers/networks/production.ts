// Four institutions on a production network: TLS, a status token each, and up to twelve real processes.
import { randomUUID } from 'node:crypto'
import { cpSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { getCACertificates, setDefaultCACertificates } from 'node:tls'
import { approveDevClients } from '../../../cli/demo/approve-clients.ts'
import { startChild } from '../../../cli/devnet/children.ts'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { composeGenesis, writeMemberFile } from '../../../cli/support/member-file.ts'
import { loadCustodianConfig } from '../../../custodian-api/config/config.ts'
import { masterKeyOf } from '../../../custodian/stores/master-key.ts'
import { loadGatewayConfig } from '../../../gateway/config/config.ts'
import { gatewayKeyOf } from '../../../gateway/gateway.ts'
import { writeGenesis } from '../../../host/genesis-file.ts'
import { setYamlValue } from '../../../host/yaml-writer.ts'
import { openInstitution } from '../../../institution/core/institution.ts'
import { KEYSTORE_TEST_COST } from '../../../keystore/keystore.ts'
import {
  createMemberKeys,
  makePrivateFolder,
  writeMemberConfigs,
} from '../../../keystore/member-keys.ts'
import { createAuthority } from './certificates.ts'
import { eventually } from '../dev.ts'
import { sendAll } from '../clients/feed.ts'
import { newClientKeys, signInSystem } from '../clients/fhir-clients.ts'
import '../home.ts'

export const MEMBERS = [1, 2, 3, 4]
export const ROLES = ['node', 'custodian', 'gateway']
const COMMANDS = {
  node: ['start', 'config.yaml'],
  custodian: ['custodian', 'custodian.yaml'],
  gateway: ['gateway', 'gateway.yaml'],
}
/** Loaded on first use, because most tests run every service as a process. */
const START_HERE = {
  node: async (folder) =>
    (await import('./node-here.ts')).startNodeHere(join(folder, 'config.yaml')),
  custodian: async (folder) => (await import('./custodian-here.ts')).startCustodianHere(folder),
  gateway: async (folder) => (await import('./gateway-here.ts')).startGatewayHere(folder),
}
/** A role's name stands for its health port. */
const PORTS = [...ROLES, 'p2p', 'rpc', 'portal', 'fhir', 'mllp']
const HOST = '127.0.0.1'
const TOKEN_MS = 120_000

async function planSite(directory, member, node = member) {
  const free = await freePorts(PORTS.length)
  const ports = Object.fromEntries(PORTS.map((name, i) => [name, free[i]]))
  const name = `hospital-${member}`
  return {
    member,
    node,
    name,
    ports,
    folder: join(directory, name),
    passphrase: randomUUID(),
    clientKeys: await newClientKeys(),
    addresses: [`/ip4/${HOST}/tcp/${ports.p2p}`],
    rpc: `https://${HOST}:${ports.rpc}`,
    portal: `https://localhost:${ports.portal}`,
    fhir: `https://${HOST}:${ports.fhir}/fhir`,
    children: {},
    /** Further variables for the process of a role. */
    env: {},
  }
}

/** What `stele keygen` writes, with a cheap key derivation, and then the gateway's files. */
async function writeSite(site, sites, authority) {
  const { member, node, name, folder, ports, passphrase, addresses } = site
  const write = (file, text) => writeFileSync(join(folder, file), text, { mode: 0o600 })
  makePrivateFolder(folder)
  write('passphrase', passphrase)
  const { config, custodian } = writeMemberConfigs({
    folder,
    member,
    node,
    genesis: 'genesis.json',
    passphraseFile: 'passphrase',
    listen: addresses,
    rpcName: HOST,
    rpc: { host: HOST, port: ports.rpc },
    admin: { host: HOST, port: ports.node },
    custodianPort: ports.custodian,
  })
  const { certificate, key } = authority.issue(name)
  write('tls/chain.pem', readFileSync(certificate))
  write('tls/key.pem', readFileSync(key))
  write('tls/ca.pem', readFileSync(authority.ca))
  write('feed.jwks.json', JSON.stringify(site.clientKeys.keys))
  // Heartbeats at the usual rate take a third of a core from the test.
  await setYamlValue(config, ['consensus'], { tickMs: 300, electionTicks: 7 })
  await setYamlValue(
    config,
    ['rpc', 'allowedOrigins'],
    sites.map(({ portal }) => portal),
  )
  await setYamlValue(custodian, ['rpcTls'], { ca: 'tls/ca.pem' })
  const feed = { id: 'feed', name: 'Interface engine', keys: 'feed.jwks.json' }
  await setYamlValue(join(folder, 'gateway.yaml'), [], {
    version: 1,
    custodian: 'custodian.yaml',
    tls: { certificate: 'tls/chain.pem', key: 'tls/key.pem' },
    institutions: sites.map(({ member, rpc, portal }) => ({ member, node: rpc, portal })),
    portal: { port: ports.portal, url: site.portal },
    fhir: { port: ports.fhir, url: new URL(site.fhir).origin },
    mllp: { port: ports.mllp, client: feed.id },
    admin: { port: ports.gateway },
    clients: [{ ...feed, scopes: 'system/*.cruds', role: 'physician', readBack: true }],
  })
  return createMemberKeys({ ...site, cost: KEYSTORE_TEST_COST })
}

class ProductionNetwork {
  #institutions = []
  #tokens = new Map()
  #isHere

  constructor(sites, authority, isHere) {
    this.#isHere = isHere
    const { ca } = authority
    Object.assign(this, { sites, authority, ca, env: { STELE_TLS_CA: ca } })
  }

  site = (member = 1) => this.sites[member - 1]
  /** As on the sample network: `member`, `portal` and `fhir`. */
  gateway = this.site
  folderOf = (member) => this.site(member).folder
  institution = (member = 1) => this.#institutions[member - 1]
  child = (member, role) => this.site(member).children[role]
  configOf = (member, role) => join(this.folderOf(member), COMMANDS[role][1])
  /** Each answer is like `AA`. */
  mllp = (member, ...messages) => sendAll(this.site(member).ports.mllp, ...messages)

  /** Resolves once it listens. It logs to `ROLE.log` in the member's folder. */
  async start(member, role) {
    const { folder, children, env } = this.site(member)
    const args = [COMMANDS[role][0], '--config', this.configOf(member, role), '--json']
    children[role] = this.#isHere(member, role)
      ? await START_HERE[role](folder)
      : await startChild(role, args, folder, { env: { ...this.env, ...env[role] }, tied: true })
  }

  async kill(member, role) {
    const child = this.child(member, role)
    child?.process.kill('SIGKILL')
    await child?.exited
  }

  /** The answer of /readyz. The status is 0 if there is none. */
  async probe(member, role, timeoutMs = 15_000) {
    const url = `http://${HOST}:${this.site(member).ports[role]}/readyz?verbose`
    try {
      const response = await fetch(url, { signal: AbortSignal.timeout(timeoutMs) })
      return { status: response.status, text: await response.text() }
    } catch (error) {
      return { status: 0, text: error.message }
    }
  }

  ready(member, role) {
    const ask = async () => ({ member, role, ...(await this.probe(member, role)) })
    return eventually(ask, ({ status }) => status === 200, 180_000)
  }

  /** One FHIR request as the client `feed`. `path` is relative to the base, or a full URL. */
  fhir = async (member, method, path, body, headers = {}) => {
    const isRaw = body === undefined || typeof body === 'string' || body instanceof Uint8Array
    const url = path.startsWith('http') ? path : `${this.site(member).fhir}/${path}`
    const response = await fetch(url, {
      method,
      body: isRaw ? body : JSON.stringify(body),
      headers: {
        ...(await this.#signIn(member)),
        ...(body !== undefined && { 'content-type': 'application/fhir+json' }),
        ...headers,
      },
    })
    const text = await response.text()
    const isJson = /[/+]json/.test(response.headers.get('content-type') ?? '') && text !== ''
    const { status } = response
    return { status, headers: response.headers, text, json: isJson ? JSON.parse(text) : undefined }
  }

  /** Gets a new token now, so that the next requests need none. */
  signInAgain = (member) => this.#signIn(member, true)

  async #signIn(member, isRenewal = false) {
    const kept = this.#tokens.get(member)
    if (!isRenewal && kept?.untilMs > Date.now()) return kept.headers
    const site = this.site(member)
    const headers = await signInSystem(site, 'feed', site.clientKeys).catch((error) => {
      throw Object.assign(error, { retryable: error.message.startsWith('temporarily_unavailable') })
    })
    this.#tokens.set(member, { headers, untilMs: Date.now() + TOKEN_MS })
    return headers
  }

  async open(member, isServing) {
    const { passphrase } = this.site(member)
    const custodian = loadCustodianConfig(this.configOf(member, 'custodian'))
    const urls = this.sites.map(({ rpc }) => rpc)
    this.#institutions[member - 1] = await openInstitution(custodian, passphrase, urls)
    await masterKeyOf(custodian, passphrase, KEYSTORE_TEST_COST)
    if (!this.child(member, 'node')) await this.start(member, 'node')
    // A lone node need not wait for its election timeout.
    if (this.sites.length === 1) this.child(member, 'node').parts?.driver.campaign()
    // The custodian starts during the election.
    await Promise.all([this.ready(member, 'node'), isServing && this.start(member, 'custodian')])
    if (!isServing) return
    await this.ready(member, 'custodian')
    const gateway = loadGatewayConfig(this.configOf(member, 'gateway'))
    await approveDevClients(gateway, await gatewayKeyOf(gateway, passphrase, KEYSTORE_TEST_COST))
    await this.start(member, 'gateway')
    await this.ready(member, 'gateway')
  }

  /** Writes the folder of a member that is to join. Its node also needs `peers.json` there. */
  async addSite(member, node) {
    const site = await planSite(dirname(this.folderOf(1)), member, node)
    const { folder } = site
    this.sites.push(site)
    const card = join(folder, 'member.json')
    writeMemberFile(card, await writeSite(site, this.sites, this.authority))
    cpSync(join(this.folderOf(1), 'genesis.json'), join(folder, 'genesis.json'))
    await setYamlValue(this.configOf(member, 'node'), ['p2p', 'peers'], 'peers.json')
    return { folder, card }
  }

  async stop() {
    await Promise.all(this.#institutions.map((each) => each.close()))
    await Promise.all(
      this.sites.flatMap(({ member }) => ROLES.map((role) => this.#end(member, role))),
    )
  }

  #end(member, role) {
    if (!this.#isHere(member, role)) return this.kill(member, role)
    const service = this.child(member, role)
    return role === 'node' ? service?.halt() : service?.stop()
  }
}

/**
 * `t` needs only `teardown`. With `serving`, the other members run only a node, and a test that needs
 * no such node may ask for fewer `members`. `configure(net)` may change the files before anything
 * starts. This process trusts the network's authority meanwhile. A service for which
 * `isHere(member, role)` holds runs in this process, where it costs less but cannot be killed.
 */
export async function startProduction(
  t,
  directory,
  { members = MEMBERS.length, serving, protocol, configure, isHere = () => false } = {},
) {
  const authority = createAuthority(directory)
  const sites = []
  for (let member = 1; member <= members; member++) sites.push(await planSite(directory, member))
  const founders = await Promise.all(sites.map((site) => writeSite(site, sites, authority)))
  const { genesis } = composeGenesis('region', 'production', Date.now(), founders)
  for (const { folder } of sites)
    writeGenesis(join(folder, 'genesis.json'), { ...genesis, v: protocol ?? genesis.v })

  const net = new ProductionNetwork(sites, authority, isHere)
  const trusted = getCACertificates()
  setDefaultCACertificates([...trusted, readFileSync(authority.ca, 'utf8')])
  t.teardown(async () => {
    await net.stop()
    setDefaultCACertificates(trusted)
  })
  await configure?.(net)
  await Promise.all(sites.map(({ member }) => net.open(member, serving?.includes(member) ?? true)))
  const { chain, transport } = net.institution().client
  return Object.assign(net, { chain, transport })
}
