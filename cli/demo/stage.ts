import { mkdirSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { getClusterStatus } from '../../client/actions/index.ts'
import { chainFromGenesis } from '../../client/chain.ts'
import type { Chain } from '../../client/chain.ts'
import { createClient } from '../../client/create-client.ts'
import type { Client } from '../../client/create-client.ts'
import { fallback } from '../../client/transports/fallback.ts'
import { nodeTransports } from '../../institution/core/node-transports.ts'
import type { Child } from '../devnet/children.ts'
import { startDevNetwork, startNode } from '../devnet/dev-network.ts'
import type { DevNode } from '../devnet/dev-network.ts'
import { readGenesis } from '../../host/genesis-file.ts'
import type { ActorName } from './actor-modules.ts'
import { startActor } from './actor-process.ts'
import type { Actor } from './actor-process.ts'
import { INSTITUTIONS } from './people.ts'
import { startCustodian } from './start-custodian.ts'

/**
 * The processes of the demo: a node, a custodian and a desk for each institution, and people with devices of their own. Everything started here is
 * stopped by `stop`, in reverse and whatever happened, and its temporary folder removed.
 */
export class Stage {
  readonly folder: string = mkdtempSync(join(tmpdir(), 'stele-demo-'))
  readonly desks: Actor[] = []
  readonly custodians: Child[] = []
  #nodes: DevNode[] = []
  #chain: Chain | undefined
  #stopping = false
  readonly #starting = new Set<Promise<unknown>>()
  readonly #actors: Actor[] = []

  get nodes(): readonly DevNode[] { return this.#nodes }
  get urls(): readonly string[] { return this.#nodes.map(({ rpc }) => rpc) }
  get processCount(): number { return this.#nodes.length + this.custodians.length + this.#actors.length }

  /** What everybody trusts: the chain of the genesis file. */
  get chain(): Chain {
    this.#chain ??= chainFromGenesis(readGenesis(join(this.folder, 'genesis.json')))
    return this.#chain
  }

  /** A client that signs nothing, for what anybody may ask. */
  client(urls: readonly string[] = this.urls): Client {
    return createClient({ transport: fallback(nodeTransports(urls)), chain: this.chain })
  }

  async startNodes(count: number, beforeStart: () => Promise<void> = async () => {}): Promise<void> {
    const names = INSTITUTIONS.map(({ slug }) => slug)
    const network = await this.#started(startDevNetwork({ nodes: count, directory: this.folder, names, tied: true, beforeStart }))
    this.#nodes = network.nodes
  }

  /** A custodian and a desk per institution. */
  async startInstitutions(): Promise<void> {
    this.custodians.push(...(await Promise.all(this.#nodes.map((node) => this.#startCustodian(node)))))
    for (const { folder, rpc } of this.#nodes) this.desks.push(this.#actor('actor-desk', folder, [join(folder, 'custodian.yaml'), rpc, ...this.urls.filter((url) => url !== rpc)]))
  }

  /** A process for one person, or for several who only need to exist. They ask their own institution's node first. */
  startPerson(name: string, member: number): Actor {
    const folder = join(this.folder, `people-${name}`)
    mkdirSync(folder, { mode: 0o700 })
    const own = this.#nodes[member - 1]!.rpc
    return this.#actor('actor-person', folder, [join(this.folder, 'genesis.json'), own, ...this.urls.filter((url) => url !== own)])
  }

  /** The node that leads, as one of the others sees it. */
  async leader(): Promise<DevNode> {
    for (let attempt = 0; attempt < 100; attempt++) {
      const { leader } = await getClusterStatus(this.client())
      const found = this.#nodes.find(({ id }) => id === leader)
      if (found !== undefined) return found
      await new Promise((resolve) => setTimeout(resolve, 100))
    }
    throw new Error('no node leads')
  }

  /** kill -9, then waits until the process is gone. */
  async kill({ child, pid }: DevNode): Promise<void> {
    process.kill(pid, 'SIGKILL')
    await child.exited
  }

  /** Starts a killed node again on the data it left and waits until it has all blocks that the others have. */
  async restart({ id, name }: DevNode): Promise<void> {
    this.#mustGoOn()
    const { committed } = await this.client(this.#nodes.filter((node) => node.id !== id).map(({ rpc }) => rpc)).call('chain_head', {})
    const node = await this.#started(startNode(id, name, this.folder, undefined, true))
    this.#nodes = this.#nodes.map((old) => (old.id === id ? node : old))
    const client = this.client([node.rpc])
    while ((await client.call('chain_head', {})).committed.height < committed.height) await new Promise((resolve) => setTimeout(resolve, 50))
  }

  async stopCustodian(member: number): Promise<void> {
    await this.custodians[member - 1]!.stop()
  }

  async restartCustodian(member: number): Promise<void> {
    this.custodians[member - 1] = await this.#startCustodian(this.#nodes[member - 1]!)
  }

  /** Ends every process that was started, also those still on their way up. Safe to call twice. */
  async stop(): Promise<void> {
    this.#stopping = true
    await Promise.allSettled(this.#starting)
    await Promise.all(this.#actors.map((actor) => actor.stop()))
    await Promise.all(this.custodians.map((child) => child.stop()))
    await Promise.all(this.#nodes.map(({ child }) => child.stop()))
  }

  removeFolder(): void {
    rmSync(this.folder, { recursive: true, force: true })
  }

  async #startCustodian({ folder }: DevNode): Promise<Child> {
    this.#mustGoOn()
    return this.#started(startCustodian(folder))
  }

  #actor(script: ActorName, folder: string, args: readonly string[]): Actor {
    this.#mustGoOn()
    const actor = startActor(script, folder, args)
    this.#actors.push(actor)
    return actor
  }

  /** The story may still be at it when the demo is interrupted; nothing new begins then. */
  #mustGoOn(): void {
    if (this.#stopping) throw new Error('the demo is stopping')
  }

  /** Remembers what is on its way up: a process that comes up after `stop` began is stopped too. */
  async #started<T>(work: Promise<T & { stop?(): Promise<void>; child?: Child }>): Promise<T> {
    const guarded = work.then(async (started) => {
      if (this.#stopping) await (started.stop?.() ?? started.child?.stop())
      return started
    })
    this.#starting.add(guarded)
    try {
      return await guarded
    } finally {
      this.#starting.delete(guarded)
    }
  }
}
