/**
 * Opens the fixture of release 0.2.0 or later: four nodes, custodians and gateways with the sample
 * people of `stele up`. It uses only the command line and the package's entries, so any checkout
 * can run it.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { freePorts } from '../../../cli/devnet/free-ports.ts'
import { unpackFolder } from '../archive.ts'
import { Stele, waitUntilReady } from '../network.ts'
import { setClock } from '../past-clock.js'
import { folderOf, importFrom, THIS_CHECKOUT, type Release } from '../release.ts'
import { SteleInSharedProcesses } from '../shared-processes.ts'
import { loadDatabases } from './database.ts'

export const archiveOf = (release: Release): string => join(folderOf(release), 'network.tar.gz')
export const expectedOf = (release: Release): string => join(folderOf(release), 'expected.json')
export const MEMBERS = ['city-hospital', 'lakeside-clinic', 'st-brigid', 'north-university']
/** In the archive: the ids and secrets that the people would hold, and when the network stopped. */
export const NOTES = 'notes.json'

/**
 * Unpacks the fixture into a temporary folder, and sets the clock of this process and its children
 * to the moment when the fixture stopped, so that nothing in it has expired. Starts nothing.
 */
export async function openFixture(checkout: string, release: Release): Promise<Fixture> {
  const fixture = await Fixture.empty(checkout)
  unpackFolder(archiveOf(release), fixture.folder)
  fixture.notes = JSON.parse(fixture.read(NOTES))
  setClock(fixture.notes.stoppedMs)
  return fixture
}

export class Fixture {
  // Not tap's test directory: that path can be too long for the custodian's Unix socket.
  readonly folder = mkdtempSync(join(tmpdir(), 'stele-compat-'))
  readonly stele: Stele
  notes = {}
  /** The checkout's entries: `sdk` is `stele`, `portal` is `stele/portal`, and so on. */
  sdk
  portal
  credentials
  emergency
  family
  node
  /** The output of `stele up --json`, while the network runs. */
  running
  mllpPort = 0
  #transport
  readonly #teardowns = new AsyncDisposableStack()

  private constructor(checkout: string) {
    this.stele =
      checkout === THIS_CHECKOUT
        ? new SteleInSharedProcesses(this.folder)
        : new Stele(checkout, this.folder)
    process.env['STELE_CONTEXTS'] = join(this.folder, 'contexts.json')
  }

  static async empty(checkout: string): Promise<Fixture> {
    const { exports } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'))
    const entry = (name: string) => importFrom(checkout, exports[name]['stele-source'])
    const [sdk, portal, credentials, emergency, family, node] = await Promise.all(
      ['.', './portal', './credentials', './emergency', './family', './node'].map(entry),
    )
    return Object.assign(new Fixture(checkout), {
      sdk,
      portal,
      credentials,
      emergency,
      family,
      node,
    })
  }

  /** Moves every listener to a free port, and starts the twelve services. */
  async start(beforeUp = async () => {}): Promise<void> {
    await this.#relocate()
    await beforeUp()
    this.running = await this.stele.up()
    const { fallback, http } = this.sdk
    this.#transport = fallback(this.running.nodes.map(({ rpc }) => http(rpc)))
  }

  /** The first start after `openFixture`. The time that was spent offline does not count. */
  async resume(beforeUp?: () => Promise<void>): Promise<void> {
    await loadDatabases(this)
    setClock(this.notes.stoppedMs)
    await this.start(beforeUp)
  }

  /** Runs `work` while only these members' nodes are up. Call it from `beforeUp`. */
  async withNodesAlone<T>(members: number[], work: () => Promise<T>): Promise<T> {
    const configs = members.map((member) => `${MEMBERS[member - 1]}/config.yaml`)
    const nodes = await Promise.all(configs.map((config) => this.stele.start('start', config)))
    await Promise.all(nodes.map(({ metrics }) => waitUntilReady(metrics)))
    this.running = { genesis: join(this.folder, 'genesis.json'), gateways: [] }
    this.#transport = this.sdk.fallback(nodes.map(({ rpc }) => this.sdk.http(rpc)))
    try {
      return await work()
    } finally {
      await this.#transport.close()
      await this.stele.stop(configs)
      this.running = this.#transport = undefined
    }
  }

  async stop(): Promise<void> {
    await this.#transport?.close()
    await this.stele.stop()
    // `stele up` would reuse the saved context, with the ports of this run.
    rmSync(join(this.folder, 'contexts.json'), { force: true })
    this.running = this.#transport = undefined
  }

  stopNode(member: number): Promise<void> {
    const { name, pid } = this.running.nodes[member - 1]
    return this.stele.stopPartOfUp(`${name}/config.yaml`, pid)
  }

  stopCustodian(member: number): Promise<void> {
    const { name, custodianPid } = this.running.members[member - 1]
    return this.stele.stopPartOfUp(`${name}/custodian.yaml`, custodianPid)
  }

  /** Stops the network and deletes its folder. */
  close(): Promise<void> {
    return this.stop()
      .finally(() => this.#teardowns.disposeAsync())
      .finally(() => rmSync(this.folder, { recursive: true }))
  }

  /** Runs `close` once the fixture closes. Helpers that expect a test can thus take the fixture. */
  teardown(close: () => unknown): void {
    this.#teardowns.defer(close)
  }

  read(file: string): string {
    return readFileSync(join(this.folder, file), 'utf8')
  }

  write(file: string, data: string): void {
    writeFileSync(join(this.folder, file), data, { mode: 0o600 })
  }

  /** Runs a command as a sample person or an institution. `line` is split at its spaces. */
  as(name: string, line: string, ...more: string[]) {
    return this.stele.json(...line.split(' '), ...more, '--as', name)
  }

  /** A sample person's wallet, with the id and a client of one of their accounts. */
  async person(name: string, relation = 0) {
    const path = join(this.folder, 'people', name, 'wallet.json')
    const wallet = await this.node.openWallet(path, this.read(`people/${name}/passphrase`).trim())
    const account = wallet.account(relation)
    const { member } = wallet.relations[relation]
    const client = this.clientOf(account)
    const at = this.gateway(member)
    /** Calls a method of the person's own gateway. */
    const call = (method: string, params = {}) =>
      this.portal.callPortalSigned(client, at, method, params)
    return { wallet, id: this.sdk.toHex(account.id), client, at, call }
  }

  clientOf(account) {
    const chain = this.sdk.chainFromGenesis(this.node.readGenesis(this.running.genesis))
    return this.sdk.createClient({ chain, transport: this.#transport, account })
  }

  gateway(member: number) {
    return this.running.gateways[member - 1]
  }

  /** A request to the first gateway's FHIR listener, as its development client. Throws unless 2xx. */
  fhir(method: string, path: string, body?: object, headers = {}): Promise<Response> {
    return this.fhirAt(1, method, path, body, headers)
  }

  /** The same at any member's gateway. */
  async fhirAt(member: number, method: string, path: string, body?: object, headers = {}) {
    const { fhir, token } = this.gateway(member)
    const response = await fetch(new URL(path, `${fhir}/`), {
      method,
      body: body && JSON.stringify(body),
      headers: {
        authorization: `Bearer ${token}`,
        ...(body && { 'content-type': 'application/fhir+json' }),
        ...headers,
      },
    })
    if (response.ok) return response
    const { status } = response
    throw Object.assign(new Error(`${method} ${path}: ${status} ${await response.text()}`), {
      status,
    })
  }

  async #relocate(): Promise<void> {
    const free = await freePorts(7 * MEMBERS.length + 1)
    this.mllpPort = free.pop()!
    const ports = MEMBERS.map(() => {
      const [p2p, rpc, admin, portal, fhir, custodian, gateway] = free.splice(0, 7)
      return { address: `/ip4/127.0.0.1/tcp/${p2p}`, rpc, admin, portal, fhir, custodian, gateway }
    })
    const institutions = ports.map(({ rpc, portal }, i) => ({
      member: i + 1,
      node: `http://127.0.0.1:${rpc}`,
      portal: `http://localhost:${portal}`,
    }))
    for (const [i, member] of MEMBERS.entries()) {
      const own = ports[i]!
      this.stele.configure(`${member}/config.yaml`, {
        'p2p.listen': [own.address],
        // Genesis fixes the peer addresses, so each node gets a route to every peer's real port.
        'p2p.routes': ports.map(({ address }, peer) => `${peer + 1}=${address}`),
        'rpc.port': own.rpc,
        'rpc.allowedOrigins': institutions.map(({ portal }) => portal),
        'admin.port': own.admin,
      })
      this.stele.configure(`${member}/custodian.yaml`, {
        rpc: institutions[i]!.node,
        'admin.port': own.custodian,
      })
      this.stele.configure(`${member}/gateway.yaml`, {
        institutions,
        'portal.port': own.portal,
        'portal.url': institutions[i]!.portal,
        'fhir.port': own.fhir,
        'fhir.url': `http://127.0.0.1:${own.fhir}`,
        'admin.port': own.gateway,
        ...(i === 0 && { 'mllp.port': this.mllpPort }),
      })
    }
  }
}
