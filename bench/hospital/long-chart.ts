/**
 * Prints the processor time of an HL7 v2 message to a long chart whose log no service has cached.
 * Usage: node bench/hospital/long-chart.ts [MESSAGES] [FOLDER]. The default is 5,000 messages. A
 * FOLDER keeps the network, so that the next run need not build the chart again.
 */
import { existsSync } from 'node:fs'
import { startDevGateway } from '../../cli/demo/sample-gateways.ts'
import { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { startCustodian } from '../../cli/demo/start-custodian.ts'
import { Cleanup } from '../cleanup.ts'
import { cpuSeconds, sleep } from '../measure.ts'
import { send, stay, STAY_MESSAGES } from './feed-sender.ts'
import { untilApplied } from './feed.ts'
import { openFeed } from './gateway-network.ts'

const RUNS = 3
const PATIENTS = { long: 'LONG', short: 'SHORT' }
/** Stays of new patients after a restart, so that no figure includes the compilation of a write. */
const WARM_UP_STAYS = 3
/** The services count as idle once they use at most `ms` of processor time in `withinMs`. */
const QUIET = { ms: 50, withinMs: 1000, triesMax: 120 }

const { signal } = new AbortController()

/** The processor time of the node, the custodian and the gateway so far, in ms. */
const usedMs = ({ nodes, custodians, gateways }: SampleNetwork): number[] =>
  [nodes[0]!.pid, custodians[0]!.pid, gateways[0]!.child.pid].map((pid) => 1000 * cpuSeconds(pid))

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0)

/** Waits until the services are idle, and returns what they had used by then. */
async function usedMsWhenQuiet(network: SampleNetwork): Promise<number[]> {
  for (let tries = 0; tries < QUIET.triesMax; tries++) {
    const before = usedMs(network)
    await sleep(QUIET.withinMs)
    if (sum(usedMs(network)) - sum(before) <= QUIET.ms) return before
  }
  throw new Error('the services did not become idle')
}

/** Restarts the custodian and the gateway, which empties their caches. */
async function restart(network: SampleNetwork): Promise<void> {
  const { folder } = network.nodes[0]!
  await network.gateways[0]!.child.stop()
  await network.custodians[0]!.stop()
  network.custodians[0] = await startCustodian(folder, signal)
  network.gateways[0] = await startDevGateway(folder)
}

/** Sends one laboratory panel, and prints its cost with the background work that follows it. */
async function measure(network: SampleNetwork, port: number, name: string, patient: string) {
  const before = await usedMsWhenQuiet(network)
  await send(port, stay('charted', patient).slice(1, 2))
  const used = (await usedMsWhenQuiet(network)).map((ms, at) => Math.round(ms - before[at]!))
  console.log([name.padEnd(24), sum(used), ...used].join('\t'))
}

const messages = Number(process.argv[2] ?? 5000)
if (!Number.isInteger(messages) || messages < 1)
  throw new RangeError('MESSAGES must be a whole number')
const cleanup = new Cleanup()
cleanup.onSignals()
try {
  const network = new SampleNetwork(process.argv[3])
  const isNew = !existsSync(network.genesis)
  cleanup.add(() => network.stop().then(() => network.removeFolder()))
  await network.start({ members: 1, signal, onProgress: () => {}, onWarning: console.error })
  const port = await openFeed(network)
  if (isNew) {
    await send(port, stay('charted', PATIENTS.short))
    for (let sent = 0; sent < messages; sent += STAY_MESSAGES)
      await send(port, stay('queued', PATIENTS.long))
    await untilApplied(network)
    await usedMsWhenQuiet(network)
  }
  console.log(`${'processor ms'.padEnd(24)}\tall\tnode\tcustodian\tgateway`)
  for (let run = 0; run < RUNS; run++) {
    await restart(network)
    for (let each = 0; each < WARM_UP_STAYS; each++) await send(port, stay())
    await measure(network, port, 'short chart, not cached', PATIENTS.short)
    await measure(network, port, 'long chart, not cached', PATIENTS.long)
    await measure(network, port, 'long chart, cached', PATIENTS.long)
  }
} finally {
  await cleanup.run()
}
