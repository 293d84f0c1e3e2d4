// One run of the simulated hospital, on a network of its own.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { freePorts } from '../../cli/devnet/free-ports.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import { startOwnNetwork } from '../helpers/networks/sample-network.ts'
import { ServiceHosts } from '../helpers/networks/service-hosts.ts'
import { compare } from './compare.ts'
import { HOSPITAL } from './engine.ts'
import { feed, planCrashes } from './feed.ts'

const PROGRESS_MS = 10_000

/** What `feed` and `compare` work on. `faults` lists the differences by story. */
export function newRun(net, stories, say = () => {}) {
  const messages = stories.reduce((sum, story) => sum + story.messages.length, 0)
  const counts = {
    messages,
    sent: 0,
    retries: 0,
    held: 0,
    queuedMax: 0,
    decided: 0,
    killed: [],
    charts: 0,
    facts: 0,
  }
  const faults = {}
  function fault({ number }, text) {
    if (faults[number] === undefined) say(`story ${number}: ${text}`)
    faults[number] = [...(faults[number] ?? []), text]
  }
  return { net, stories, counts, faults, fault }
}

function queueSenders(net, applications) {
  const senders = applications.split(',').map((application) => ({
    ...(application !== 'all' && { application }),
    acknowledge: 'queued',
  }))
  return setYamlValue(join(net.folderOf(HOSPITAL), 'custodian.yaml'), ['senders'], senders)
}

export async function runHospital(stories, options, say) {
  const { counts, faults, fault } = newRun(undefined, stories, say)
  const { messages } = counts
  const isLong = messages > 2000
  // Unlike the processes of a test, those of a long run gain from V8's best compiler.
  if (isLong)
    process.env['STELE_NODE_FLAGS'] = process.env['STELE_NODE_FLAGS'].replace('--max-opt=2', '')
  const planted = join(options.folder, 'planted')
  if (options.without !== undefined) {
    const query = new URLSearchParams({ fix: options.without, planted })
    process.env['STELE_NODE_FLAGS'] +=
      ` --import=${new URL(`without.ts?${query}`, import.meta.url)}`
  }

  const seconds = () => Math.round(process.uptime())
  const progress = setInterval(() => {
    const { sent, held, killed, charts } = counts
    say(
      `${seconds()} s: ${sent} of ${messages} sent, ${held} held, ${killed.length} kills, ${charts} charts read`,
    )
  }, PROGRESS_MS)
  let stop
  try {
    say(`Starting four hospitals in ${options.folder}`)
    // In a short run, only the services that are killed have their own processes.
    const killed = planCrashes(options).map(({ service }) => service)
    const hosts = isLong ? undefined : new ServiceHosts(killed)
    const net = await startOwnNetwork(
      { teardown: (work) => (stop = work) },
      { directory: options.folder, hosts },
    )
    // The last two hospitals take part only with their nodes.
    await Promise.all(net.network.gateways.slice(2).map(({ child }) => child.stop()))
    await Promise.all(net.network.custodians.slice(2).map((child) => child.stop()))
    const run = { net, stories, counts, fault }
    if (options.compare === undefined) {
      const [port] = await freePorts(1)
      if (options.queued !== undefined) await queueSenders(net, options.queued)
      await net.restartGateway(HOSPITAL, { mllp: { port, client: 'development' } })
      await feed(run, { ...options, port })
    }
    if (options.without !== undefined && !existsSync(planted))
      throw new Error(`no process loaded the file of the fix "${options.without}"`)
    await compare(run)
    return { seed: options.seed, ...counts, seconds: seconds(), faults }
  } finally {
    clearInterval(progress)
    await stop?.()
  }
}
