// Whole nodes with their vaults and RPC servers in this process, so that a test can reach inside them.
// They also cost less than processes, because they load and optimize their code once.
import { randomInt } from 'node:crypto'
import { appendFileSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { MEMBER_NAMES, startNode } from '../../cli/devnet/dev-network.ts'
import { readKeys } from '../../keystore/keys.ts'
import { ChartService } from '../../node/charts/chart-service.ts'
import { loadConfig } from '../../node/config/config.ts'
import { NodeProcess } from '../../node/node-process.ts'
import { VaultService } from '../../node/records/vault-service.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { holderKeys } from '../../privacy/packs/share-messages.ts'
import { LEAN, until } from './cluster.ts'
import { callRpc, eventually } from './dev.ts'
import { createQuietNetwork } from './quiet-network.ts'

const NAMES = ['hospital-a', 'clinic-b', 'lab-c', 'institute-d']
/** The nodes share one event loop, so a burst of work must not look like a lost leader. */
const consensus = { tickMs: 300, electionTicks: 10 }

// A node keeps its chart service to itself.
const services = []
const { open } = ChartService.prototype
ChartService.prototype.open = function () {
  services.push(this)
  return open.call(this)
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

async function startHere({ member, name, config, folder, passphraseFile }, genesis, logger, clock) {
  const passphrase = readFileSync(passphraseFile, 'utf8').trim()
  const keys = await readKeys(join(folder, 'node.json'), 'node', passphrase)
  const settings = { config: { ...loadConfig(config), ...LEAN, consensus }, genesis, keys }
  const fatal = (error) =>
    process.nextTick(() => {
      throw error
    })
  const running = new NodeProcess(settings, logger, fatal, undefined, clock)
  const { rpc, metrics } = await running.start()
  const { publicKey } = holderKeys(keys.attestation)
  const charts = services.findLast(({ holder }) => equalBytes(holder.announcement.key, publicKey))
  const { parts } = running.node
  const stop = () => running.stop()
  return { id: member, name, rpc, metrics, folder, passphrase, keys, parts, charts, stop }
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
    ...plan
  } = {},
) {
  const { members, genesis } = await createQuietNetwork(directory, count, { names, ...plan })
  const running = new Set()
  const nodes = []
  async function start(i) {
    const { member, name, folder } = members[i]
    nodes[i] = apart.includes(i)
      ? await startNode(member, name, directory)
      : await startHere(members[i], genesis, loggerOf(folder), clockOf(i))
    running.add(i)
  }
  const live = () => [...running].map((i) => nodes[i])
  const here = () => live().flatMap(({ parts }) => parts ?? [])
  const processes = () => live().filter(({ child }) => child !== undefined)

  await Promise.all(members.map((_, i) => start(i)))
  await until(() => here().every(({ network }) => network.raft.reachable().length >= count - 1))
  const isLed = () => here().every(({ driver }) => driver.status.leader !== 0)
  // This spares the first election timeout. If it fails, that timeout still brings a leader.
  if (!isLed()) here()[randomInt(here().length)].driver.campaign()
  await until(isLed)

  return {
    genesis: join(directory, 'genesis.json'),
    nodes,
    /** Sends SIGKILL to a node that runs apart, and resolves when it is gone. */
    async kill(i) {
      running.delete(i)
      nodes[i].child.process.kill('SIGKILL')
      await nodes[i].child.exited
    },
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
    },
  }
}

/** The same with the members' names of `stele dev`, as the `start` of a scene. */
export const servingNodes = (options) => (directory, count) =>
  startServingNodes(directory, count, { names: MEMBER_NAMES, ...options })
