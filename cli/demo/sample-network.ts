/** The processes and the folder of `stele up`: four nodes, their custodians and gateways, and sample people. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { flushCompileCache } from 'node:module'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { SOCKET_PATH_MAX } from '../../custodian/server/socket-server.ts'
import { replaceFile, writeDurably } from '../../host/durable-file.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import { buildPortalIfChanged } from '../../host/portal-build.ts'
import { takeLock } from '../../host/lock.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { readKeys } from '../../keystore/keys.ts'
import { loadConfig } from '../../node/config/config.ts'
import { retry } from '../../primitives/async/retry.ts'
import { utf8Bytes } from '../../primitives/bytes.ts'
import { errorCode, SteleError } from '../../primitives/error.ts'
import type { Child, startChild } from '../devnet/children.ts'
import { startDevNetwork } from '../devnet/dev-network.ts'
import type { DevNode } from '../devnet/dev-network.ts'
import { mustBeFree } from '../devnet/free-ports.ts'
import { allReady } from '../devnet/ready.ts'
import { signFirstOutageSwitch } from '../support/outage-switch.ts'
import type { EnrolledPerson } from './enrol-samples.ts'
import { INSTITUTIONS } from './people.ts'
import { sampleFeed, UNSENT_FEED } from './sample-feed.ts'
import { configureGateways, prepareGateway, startDevGateway } from './sample-gateways.ts'
import type { DevGateway } from './sample-gateways.ts'
import { listSampleNodes } from './sample-nodes.ts'
import { allEnded, SetupSteps } from './setup-steps.ts'
import { startCustodian } from './start-custodian.ts'

/** Marks a folder that is deleted when its network ends. */
const TEMPORARY = '.temporary'
const LOCK = 'up.lock'
/** The services of a start that was killed need a moment to notice that, and to free their ports. */
const PORT_RETRIES = { attempts: 25, pauseMs: 200 }
const NAMES = INSTITUTIONS.map(({ slug }) => slug)

export interface SampleOptions {
  readonly portBase?: number | undefined
  /** How many of the four institutions take part. A test that needs fewer saves their nodes' work. */
  readonly members?: number
  /** The nodes' heartbeat and election settings, if not the defaults. */
  readonly consensus?: { readonly tickMs: number; readonly electionTicks: number }
  /** May change the members' configuration files before anything starts. */
  readonly configure?: ((folders: readonly string[]) => Promise<void>) | undefined
  /** Gives the staff of a new network a held message and a likely duplicate. */
  readonly hasFeed?: boolean
  /** Starts each service, in place of `startChild`. Tests run several in one process. */
  readonly launch?: typeof startChild
  readonly signal: AbortSignal
  readonly onProgress: (text: string) => void
  /** Is told what a slow step is waiting for. Default: `onProgress`. */
  readonly onWaiting?: (text: string) => void
  readonly onWarning: (text: string) => void
}

export class SampleNetwork {
  readonly directory: string
  readonly isTemporary: boolean
  nodes: readonly DevNode[] = []
  /** In the order of `nodes`, once `start` has resolved. */
  readonly custodians: Child[] = []
  readonly gateways: DevGateway[] = []
  people: readonly EnrolledPerson[] = []
  /** Runs further steps of the setup, once `start` has resolved. */
  steps: SetupSteps | undefined
  #socketFolder: string | undefined
  #unlock: (() => Promise<void>) | undefined

  /** Without `data`, the folder is temporary. */
  constructor(data: string | undefined) {
    this.isTemporary = data === undefined
    this.directory = resolve(data ?? mkdtempSync(join(tmpdir(), 'stele-up-')))
  }

  get genesis(): string {
    return join(this.directory, 'genesis.json')
  }

  /** Call `stop` afterwards, also if this rejects. */
  async start({
    portBase,
    members = NAMES.length,
    consensus,
    configure,
    hasFeed = false,
    launch: startService,
    signal,
    onProgress,
    onWaiting = onProgress,
    onWarning,
  }: SampleOptions): Promise<void> {
    const { directory } = this
    const names = NAMES.slice(0, members)
    mkdirSync(directory, { recursive: true, mode: 0o700 })
    this.#unlock = await lockFolder(directory)
    if (this.isTemporary) writeFileSync(join(directory, TEMPORARY), '')
    const isNew = !existsSync(this.genesis)
    const folders = names.map((name) => join(directory, name))
    const whenPortsAreFree = (step: () => Promise<void>): Promise<void> =>
      retry(step, {
        ...PORT_RETRIES,
        signal,
        when: (error) => errorCode(error) === 'DEV_PORT_IN_USE',
      })
    if (!isNew) {
      this.#checkExisting(names, portBase, onWarning)
      await whenPortsAreFree(() => requireNodePorts(folders))
    }

    const steps = new SetupSteps({ signal, onWaiting, launch: startService })
    this.steps = steps
    const { launch, run } = steps
    await steps.waitFor('the portal to be built', buildPortalIfChanged)
    const network = await startDevNetwork({
      nodes: names.length,
      names,
      directory,
      signal,
      onProgress,
      tied: true,
      launch,
      async onCreate(made) {
        await configureGateways(made, portBase)
        await Promise.all(made.map(turnOnOutageReads))
      },
      async beforeStart() {
        await whenPortsAreFree(() => configureGateways(folders, undefined))
        for (const folder of consensus === undefined ? [] : folders)
          await setYamlValue(join(folder, 'config.yaml'), ['consensus'], consensus)
        await configure?.(folders)
      },
      ...(isNew && portBase !== undefined && { portBase }),
    })
    this.nodes = network.nodes

    onProgress('starting their custodians')
    const started = await Promise.allSettled(
      this.nodes.map(async ({ folder, id }) => {
        await this.#placeSocket(folder, id)
        return startCustodian(folder, signal, launch)
      }),
    )
    for (const each of started) if (each.status === 'fulfilled') this.custodians.push(each.value)
    for (const each of started) if (each.status === 'rejected') throw each.reason

    // Loading the importer takes a moment, which the nodes spend on their election.
    const { enrolledSamples, enrolSamples, listSamples } = await import('./enrol-samples.ts')
    await run('the nodes to elect a leader', (step) => allReady(this.nodes, Infinity, step))
    const enrolled = enrolledSamples(directory)
    if (enrolled === undefined) onProgress('enrolling sample people and importing their records')
    if (enrolled === undefined && hasFeed)
      await writeDurably(join(folders[0]!, UNSENT_FEED), sampleFeed(Date.now()))
    // Both spend much of their time waiting for blocks, so they run side by side.
    const enrolling = enrolled ? Promise.resolve(enrolled) : enrolSamples(directory, members, run)
    await allEnded([enrolling, ...folders.map((folder) => prepareGateway(folder, run))])
    this.people = await enrolling

    onProgress('starting their gateways')
    // This process has compiled much of a gateway's code. Node would share that only at its exit.
    flushCompileCache()
    listSamples(directory, this.people)
    listSampleNodes(directory, this.nodes)
    const gateways = await Promise.allSettled(
      folders.map((each) => startDevGateway(each, signal, launch)),
    )
    for (const each of gateways) if (each.status === 'fulfilled') this.gateways.push(each.value)
    for (const each of gateways) if (each.status === 'rejected') throw each.reason
  }

  /** Stops every process. The caller removes a temporary folder last, with `removeFolder`. */
  async stop(): Promise<void> {
    await Promise.all(this.gateways.map(({ child }) => child.stop()))
    await Promise.all(this.custodians.map((child) => child.stop()))
    await Promise.all(this.nodes.map(({ child }) => child.stop()))
    if (this.#socketFolder !== undefined) rmSync(this.#socketFolder, { recursive: true })
    await this.#unlock?.()
  }

  removeFolder(): void {
    if (this.isTemporary) rmSync(this.directory, { recursive: true, force: true, maxRetries: 5 })
  }

  #checkExisting(
    names: readonly string[],
    portBase: number | undefined,
    warn: (text: string) => void,
  ): void {
    const { kind, members } = readGenesis(this.genesis)
    if (kind !== 'development' || String(members.map(({ name }) => name)) !== String(names)) {
      throw new SteleError({
        code: 'USAGE_CHOICE',
        message: '--data holds a network that `stele up` did not create; choose another folder',
        details: { path: this.directory },
      })
    }
    const first = loadConfig(join(this.directory, names[0]!, 'config.yaml')).rpc.port
    if (portBase !== undefined && portBase !== first) {
      warn(`--port-base is ignored: this network keeps its ports, and the first is ${first}`)
    }
  }

  /** The path of a Unix socket is short, so a custodian in a deep folder listens elsewhere. */
  async #placeSocket(folder: string, member: number): Promise<void> {
    if (Buffer.byteLength(join(folder, 'custodian', 'custodian.sock')) <= SOCKET_PATH_MAX) return
    this.#socketFolder ??= mkdtempSync('/tmp/stele-sockets-')
    const path = join(folder, 'custodian.yaml')
    const others = readFileSync(path, 'utf8').replace(/^socket:.*\n/m, '')
    const socket = join(this.#socketFolder, `${member}.sock`)
    await replaceFile(path, `${path}.new`, utf8Bytes(`${others}socket: ${socket}\n`))
  }
}

async function requireNodePorts(folders: readonly string[]): Promise<void> {
  for (const folder of folders) {
    const { rpc, admin, p2p } = loadConfig(join(folder, 'config.yaml'))
    const peerPorts = p2p.listen.map((address) => Number(address.split('/').at(-1)))
    for (const port of [rpc.port, admin.port, ...peerPorts]) {
      await mustBeFree(port, 'a port of the network in --data is in use; stop what listens on it')
    }
  }
}

/** A sample hospital reads its own charts in an outage, as one from `stele setup` does. */
async function turnOnOutageReads(folder: string): Promise<void> {
  const passphrase = readFileSync(join(folder, 'passphrase'), 'utf8').trim()
  const { governance } = await readKeys(join(folder, 'governance.json'), 'governance', passphrase)
  const signature = signFirstOutageSwitch(governance)
  await setYamlValue(join(folder, 'custodian.yaml'), ['outageReads'], signature)
}

async function lockFolder(directory: string): Promise<() => Promise<void>> {
  try {
    return await takeLock(join(directory, LOCK))
  } catch (error) {
    if (!(error instanceof SteleError) || error.code !== 'LEDGER_LOCKED') throw error
    throw new SteleError({
      code: 'LEDGER_LOCKED',
      message: '`stele up` is already running in this folder',
      details: { path: directory, pid: error.details['pid'] },
    })
  }
}

/** Removes the temporary folder of a `stele up` that was killed. Leaves any other folder alone. */
export async function removeIfAbandoned(directory: string): Promise<void> {
  if (!existsSync(join(directory, TEMPORARY))) return
  try {
    const unlock = await lockFolder(directory)
    rmSync(directory, { recursive: true, force: true })
    await unlock()
  } catch (error) {
    if (errorCode(error) !== 'LEDGER_LOCKED') throw error
  }
}
