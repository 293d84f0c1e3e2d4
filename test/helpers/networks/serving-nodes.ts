// Whole nodes with their vaults and RPC servers in this process, so that a test can reach inside them.
// They also cost less than processes, because they load and optimize their code once.
import { appendFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { MEMBER_NAMES, startNode } from '../../../cli/devnet/dev-network.ts'
import { ChartService } from '../../../node/charts/chart-service.ts'
import { VaultService } from '../../../node/records/vault-service.ts'
import { equalBytes } from '../../../primitives/bytes.ts'
import { silentLogger } from '../../../primitives/ports.ts'
import { holderKeys } from '../../../privacy/packs/share-messages.ts'
import { until } from '../cluster.ts'
import { callRpc, eventually, institutionsOf } from '../dev.ts'
import { heightsAt, watchHeights } from '../time/node-heights.ts'
import { electAtOnce, startNodeHere } from './node-here.ts'
import { createQuietNetwork } from './quiet-network.ts'
import { isAwakeProcess } from './service-hosts.ts'

const NAMES = ['hospital-a', 'clinic-b', 'lab-c', 'institute-d']

// A node keeps its chart service to itself.
const services = []
const { open } = ChartService.prototype
ChartService.prototype.open = function (earlier) {
  services.push(this)
  return open.call(this, earlier)
}

/** The vaults of all nodes that this process has started. */
export const startedVaults = []
const { start } = VaultService.prototype
VaultService.prototype.start = function () {
  startedVaults.push(this)
  return start.call(this)
}

/** Writes every level to the node's log, and redacts nothing. */
export function fileLogger(folder) {
  const write = (fields, phrase) =>
    appendFileSync(join(folder, 'node.log'), `${phrase} ${inspect(fields, { depth: 8 })}\n`)
  return { debug: write, info: write, warn: write, error: write }
}

async function startHere({ member, name, config, folder }, logger, clock, onFatal) {
  const node = await startNodeHere(config, logger, clock, onFatal)
  const { publicKey } = holderKeys(node.keys.attestation)
  const charts = services.findLast(({ holder }) => equalBytes(holder.announcement.key, publicKey))
  return { ...node, id: member, name, folder, charts }
}

/** Fits `startChartNetwork`. The nodes at the indexes `apart` are processes, and can be killed. */
export async function startServingNodes(
  directory,
  count,
  {
    names = NAMES,
    apart = [],
    loggerOf = () => silentLogger,
    clockOf = () => undefined,
    onFatal,
    configure = () => {},
    ...plan
  } = {},
) {
  const { members, chain } = await createQuietNetwork(directory, count, { names, ...plan })
  await configure(members)
  const running = new Set()
  const nodes = []
  async function start(i, { isApart = apart.includes(i) } = {}) {
    const { member, name, folder } = members[i]
    nodes[i] = isApart
      ? await startNode(member, name, directory)
      : await startHere(members[i], loggerOf(folder), clockOf(i), onFatal)
    running.add(i)
    const { rpc, child } = nodes[i]
    const isAwake = () => running.has(i) && isAwakeProcess(child.process)
    if (isApart) watchHeights(folder, heightsAt(rpc, isAwake))
  }
  const live = () => [...running].map((i) => nodes[i])
  const here = () => live().flatMap(({ parts }) => parts ?? [])
  const processes = () => live().filter(({ child }) => child !== undefined)

  await Promise.all(members.map((_, i) => start(i)))
  await electAtOnce(here(), count)

  return {
    genesis: join(directory, 'genesis.json'),
    chain,
    nodes,
    members: await institutionsOf(chain, nodes),
    /** Sends SIGKILL to a node that runs apart, and resolves when it is gone. */
    async kill(i) {
      running.delete(i)
      nodes[i].child.process.kill('SIGKILL')
      await nodes[i].child.exited
    },
    /** Stops a node in this process, for a test that needs only its absence. */
    async stopNode(i) {
      running.delete(i)
      await nodes[i].stop()
    },
    /** The same without handing the lead over, for when no successor is left. */
    async haltNode(i) {
      running.delete(i)
      await nodes[i].halt()
    },
    /** The node runs where it first did, unless `isApart` says otherwise. */
    restart: start,
    /** Resolves when every block that a running node has committed is final on all of them. */
    async catchUp() {
      const heads = () => Promise.all(processes().map(({ rpc }) => callRpc(rpc, 'chain_head')))
      const committed = (await eventually(heads, () => true)).map((each) => each.committed.height)
      const newest = Math.max(...committed, ...here().map(({ store }) => store.height))
      await until(() => here().every(({ store }) => store.finalHeight >= newest))
      await eventually(heads, (all) => all.every(({ final }) => final.height >= newest))
    },
    async stop() {
      await Promise.all(processes().map(({ child }) => child.stop()))
      // No successor is left, and a leader would wait a whole election timeout for one.
      for (const { driver } of here()) driver.stop()
      await Promise.all(live().map((node) => node.stop?.()))
      running.clear()
    },
  }
}

/** The same with the members' names of `stele dev`, as the `start` of a scene. */
export const servingNodes = (options) => (directory, count) =>
  startServingNodes(directory, count, { names: MEMBER_NAMES, ...options })
