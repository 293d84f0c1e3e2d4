// Whole nodes with their vaults and RPC servers in this process, so that a test can reach inside them.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { createNetwork } from '../../cli/devnet/create-network.ts'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { readKeys } from '../../keystore/keys.ts'
import { KEYSTORE_TEST_COST } from '../../keystore/keystore.ts'
import { ChartService } from '../../node/charts/chart-service.ts'
import { loadConfig } from '../../node/config/config.ts'
import { NodeProcess } from '../../node/node-process.ts'
import { equalBytes } from '../../primitives/bytes.ts'
import { silentLogger } from '../../primitives/ports.ts'
import { holderKeys } from '../../privacy/packs/share-messages.ts'
import { until } from './cluster.ts'

const NAMES = ['hospital-a', 'clinic-b', 'lab-c', 'institute-d']
/** The nodes share one event loop, so a burst of work must not look like a lost leader. */
const consensus = { tickMs: 100, electionTicks: 30 }

// A node keeps its chart service to itself.
const services = []
const { open } = ChartService.prototype
ChartService.prototype.open = function () {
  services.push(this)
  return open.call(this)
}

/** Fits `startChartNetwork`. */
export async function startServingNodes(
  directory,
  count,
  { names = NAMES, loggerOf = () => silentLogger, clockOf = () => undefined, ...options } = {},
) {
  const ports = await freePorts(3 * count)
  const files = await createNetwork({
    network: 'test',
    kind: 'development',
    directory,
    timeMs: Date.now(),
    cost: KEYSTORE_TEST_COST,
    members: names.slice(0, count).map((name, i) => {
      const [p2p, rpc, admin] = ports.slice(3 * i)
      return { name, node: { host: '127.0.0.1', p2p, rpc, admin } }
    }),
    ...options,
  })
  const nodes = await Promise.all(
    files.members.map(async ({ config: path, folder, passphraseFile }, i) => {
      const passphrase = readFileSync(passphraseFile, 'utf8').trim()
      const keys = await readKeys(join(folder, 'node.json'), 'node', passphrase)
      const settings = { config: { ...loadConfig(path), consensus }, genesis: files.genesis, keys }
      const fatal = (error) =>
        process.nextTick(() => {
          throw error
        })
      const running = new NodeProcess(settings, loggerOf(folder), fatal, undefined, clockOf(i))
      const { rpc, metrics } = await running.start()
      const { publicKey } = holderKeys(keys.attestation)
      const charts = services.find(({ holder }) => equalBytes(holder.announcement.key, publicKey))
      const { parts } = running.node
      return {
        id: i + 1,
        rpc,
        metrics,
        folder,
        passphrase,
        keys,
        parts,
        charts,
        stop: () => running.stop(),
      }
    }),
  )
  await until(() => nodes.every(({ parts }) => parts.network.raft.reachable().length >= count - 1))
  await until(() => nodes.every(({ parts }) => parts.driver.status.leader !== 0))
  return {
    genesis: join(directory, 'genesis.json'),
    nodes,
    /** Resolves when every block that a node has committed is final on all of them. */
    async catchUp() {
      const newest = Math.max(...nodes.map(({ parts }) => parts.store.height))
      await until(() => nodes.every(({ parts }) => parts.store.finalHeight >= newest))
    },
    async stop() {
      // No successor is left, and a leader would wait a whole election timeout for one.
      for (const { parts } of nodes) parts.driver.stop()
      await Promise.all(nodes.map((node) => node.stop()))
    },
  }
}
