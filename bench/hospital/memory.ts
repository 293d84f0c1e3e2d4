/**
 * Prints each process's memory while one of two hospitals takes a message for every four writes.
 * Usage: node bench/hospital/memory.ts [COUNT], where the default is 100,000.
 */
import { ownMiB } from '../capacity/usage.ts'
import { Cleanup } from '../cleanup.ts'
import { messagesPerSecond } from './feed.ts'
import { openFeed, startGatewayNetwork, type GatewayNetwork } from './gateway-network.ts'
import { growByWrites } from '../wide-area/jobs.ts'

/** The messages and writes of `takeStep`. */
const STEP = 5000

/** Every step brings new patients, so that the caches fill. */
async function takeStep(net: GatewayNetwork): Promise<void> {
  await messagesPerSecond(net.network, { answer: 'queued', connections: 5, count: 900 })
  await messagesPerSecond(net.network, { answer: 'charted', connections: 5, count: 100 })
  await Promise.all(Array.from({ length: 50 }, () => growByWrites(net, 80)))
}

const count = Number(process.argv[2] ?? 100_000)
if (!Number.isInteger(count) || count < 1) throw new RangeError('COUNT must be a whole number')
const cleanup = new Cleanup()
cleanup.onSignals()
try {
  const net = await startGatewayNetwork(cleanup, { members: 2 })
  await openFeed(net.network)
  const { nodes, custodians, gateways } = net.network
  const pids = [0, 1].flatMap((at) => [
    nodes[at]!.pid,
    custodians[at]!.pid,
    gateways[at]!.child.pid,
  ])
  console.log('done\tseconds\tMiB of node, custodian and gateway: at the writer, at another member')
  for (let done = 0; done < count; done += STEP) {
    await takeStep(net)
    console.log([done + STEP, process.uptime(), ...pids.map(ownMiB)].map(Math.round).join('\t'))
  }
} finally {
  await cleanup.run()
}
