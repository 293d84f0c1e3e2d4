/**
 * Sends a long feed as fast as it goes, and shows whether cost, growth and memory stay level.
 *
 * Afterwards it compares a sample of charts with their messages, a node that was away joins from a
 * snapshot, and the last member's node must have pruned its blocks.
 */
import type { DevNode } from '../../cli/devnet/dev-network.ts'
import { setYamlValue } from '../../host/yaml-writer.ts'
import type { RpcNodeInfo } from '../../primitives/rpc-types.ts'
import { ownMiB, type Usage } from '../capacity/usage.ts'
import type { Cleanup } from '../cleanup.ts'
import { LoadClient } from '../load.ts'
import { sleep, timeMs } from '../measure.ts'
import { formatNumber, type Goal, type Row, type Unit } from '../report.ts'
import { isKindOfRow, Meter, scaled, titled, TOTALS, unitOf, until } from './meter.ts'
import { startFeedNetwork, type FeedNetwork, type Layout } from './network.ts'
import { PERIODS, type RealFeedOptions } from './options.ts'
import { measureState } from './row-kinds.ts'
import { compareFacts, readChartElsewhere } from './truth.ts'
import { makeWard, sendAtOnce, type Ward } from './ward.ts'

const SAMPLED_CHARTS = 20
/** A node keeps the blocks of a transaction's lifetime, so a short one lets a short run prune. */
const LIFETIME_MS = { quick: 30_000, usual: 120_000 }
const IDLE_MS = { quick: 1_000, usual: 15_000 }
/** Even a queued feed, whose messages share blocks, then has several snapshots. */
const MESSAGES_PER_SNAPSHOT_BLOCK = 50
const SNAPSHOT_BLOCKS_MIN = 8
const ADMISSION_INTERVAL_MS = 2_000
/** Of the last period against the second. The first fills the caches and compiles the code. */
const LEVEL: Goal = { ratioAtMost: 1.3 }
const ELAPSED = 'time'
/** How a call fails while a node closes its port to switch to a snapshot. */
const SWITCHING = /ECONNREFUSED|ECONNRESET|EPIPE|RPC_STOPPING|socket hang up/

type Say = (text: string) => void

export async function measureEndurance(
  options: RealFeedOptions,
  checkout: string,
  cleanup: Cleanup,
  say: Say,
): Promise<Row[]> {
  const rows: Row[] = []
  for (const members of options.memberCounts) {
    for (const delivery of options.deliveries) {
      const title = `${members} members, ${delivery}`
      const layout = layoutFor({ checkout, members, delivery }, options)
      const sayOfLayout = (text: string): void => say(`${title}: ${text}`)
      rows.push(...titled(title, await measureLayout(layout, options, cleanup, sayOfLayout)))
      await cleanup.run()
    }
  }
  return rows
}

function layoutFor(
  basics: Pick<Layout, 'checkout' | 'members' | 'delivery'>,
  { messages, quick, launch }: RealFeedOptions,
): Layout {
  const lifetimeMsMax = quick ? LIFETIME_MS.quick : LIFETIME_MS.usual
  const blocks = Math.ceil(messages / MESSAGES_PER_SNAPSHOT_BLOCK)
  const snapshotBlocks = Math.max(SNAPSHOT_BLOCKS_MIN, blocks)
  return {
    ...basics,
    launch,
    // The second member reads the charts.
    serving: quick ? 2 : basics.members,
    parameters: { lifetimeMsMax, permitMsMax: lifetimeMsMax, snapshotBlocks },
    hasLatecomer: true,
    async configure(configs) {
      await setYamlValue(configs.at(-2)!, ['prune'], { keepBlocks: 1 })
      await setYamlValue(configs.at(-1)!, ['snapshots'], { joinBehindBlocks: 1 })
    },
  }
}

async function measureLayout(
  layout: Layout,
  { patients, messages, quick }: RealFeedOptions,
  cleanup: Cleanup,
  say: Say,
): Promise<Row[]> {
  const ward = makeWard(patients, messages)
  const net = await startFeedNetwork(layout, cleanup)
  say(`admitting ${patients} patients`)
  await sendAtOnce(net, ward.admissions)
  const meter = await Meter.start(net, quick ? IDLE_MS.quick : IDLE_MS.usual)
  const periods: Usage[] = []
  for (let period = 0; period < PERIODS; period++) {
    const endOf = (each: number): number => Math.round((each * messages) / PERIODS)
    const sent = ward.messages.slice(endOf(period), endOf(period + 1))
    let ms = 0
    const cost = await meter.measure(async () => {
      ms = await timeMs(() => sendAtOnce(net, sent))
    })
    const totals = Object.fromEntries(Object.entries(cost).filter(([name]) => !isKindOfRow(name)))
    periods.push({ ...scaled({ [ELAPSED]: ms, ...totals }, 1 / sent.length), ...readMemory(net) })
    say(`${endOf(period + 1)} messages: ${describe(periods.at(-1)!)}`)
  }
  const rows = periodRows(periods)
  say(await compareSample(net, ward))
  const pruning = await measurePruning(net, cleanup)
  say(
    `a node has pruned ${formatNumber(pruning[0]!.values[0]!)} % of the blocks, and another joins`,
  )
  return [...rows, ...pruning, await measureJoin(net, quick, cleanup)]
}

const readMemory = ({ nodes, custodians, gateways }: FeedNetwork): Usage => ({
  'memory of the gateway': ownMiB(gateways[0]!.child.pid),
  'memory of the custodian': ownMiB(custodians[0]!.pid),
  'memory of the own node': ownMiB(nodes[0]!.pid),
  'memory of another node': ownMiB(nodes[1]!.pid),
})

const isMemory = (name: string): boolean => name.startsWith('memory')

function unitInPeriod(name: string): Unit {
  if (isMemory(name)) return 'MiB'
  return name === ELAPSED ? 'ms' : unitOf(name)
}

const describe = (period: Usage): string =>
  Object.entries(period)
    .map(([name, value]) => `${name} ${formatNumber(value)} ${unitInPeriod(name)}`)
    .join(', ')

/** Lists each figure for each period. The last period is held against the second. */
function periodRows(periods: readonly Usage[]): Row[] {
  const judged: readonly string[] = [ELAPSED, ...Object.values(TOTALS)]
  return Object.keys(periods[0]!).flatMap((name) => {
    const rows = periods.map((period, at): Row => ({
      figure: `${name}, period ${at + 1}`,
      unit: unitInPeriod(name),
      values: [period[name]!],
    }))
    const reference = { name: 'period 2', values: rows[1]!.values }
    const hasGoal = judged.includes(name) || isMemory(name)
    const last = { ...rows.at(-1)!, reference, ...(hasGoal && { goal: LEVEL }) }
    return [...rows.slice(0, -1), last]
  })
}

/** Throws if a sampled chart differs from its messages. Returns a line of progress. */
async function compareSample(net: FeedNetwork, ward: Ward): Promise<string> {
  const count = Math.min(SAMPLED_CHARTS, ward.numbers.length)
  const byPatient = Map.groupBy([...ward.admissions, ...ward.messages], ({ patient }) => patient)
  let facts = 0
  for (let at = 0; at < count; at++) {
    const patient = Math.floor((at * ward.numbers.length) / count)
    const sent = byPatient.get(patient)!.map(({ text }) => text)
    facts += compareFacts(await readChartElsewhere(net, ward.numbers[patient]!), sent)
  }
  return `${count} charts with ${facts} facts equal their messages`
}

function watchNode({ rpc }: DevNode, cleanup: Cleanup): () => Promise<RpcNodeInfo> {
  const client = new LoadClient(rpc, 1)
  cleanup.add(() => client.close())
  return () => client.call('node_info', {})
}

/** A node prunes after it makes a snapshot, so a short run admits patients until that has happened. */
async function measurePruning(net: FeedNetwork, cleanup: Cleanup): Promise<Row[]> {
  const pruning = net.nodes.at(-1)!
  const infoOf = watchNode(pruning, cleanup)
  await until(async () => {
    if ((await infoOf()).firstHeight > 1) return true
    await sendAtOnce(net, makeWard(1, 0).admissions)
    await sleep(ADMISSION_INTERVAL_MS)
    return false
  }, 'no node prunes its blocks')
  const { firstHeight, asOf } = await infoOf()
  const stateMB = async ({ data }: DevNode): Promise<number[]> => [
    (await measureState(data, `${data}-copy`)).diskBytes / 1e6,
  ]
  return [
    { figure: 'blocks pruned', unit: '%', values: [(100 * firstHeight) / asOf.height] },
    {
      figure: 'state of the node that prunes',
      unit: 'MB',
      values: await stateMB(pruning),
      reference: { name: 'one that does not', values: await stateMB(net.nodes[1]!) },
    },
  ]
}

/**
 * Times the latecomer from its start until it has every block. Throws if it took no snapshot, except
 * in a quick run, whose few blocks may be replayed before the node has found one.
 */
async function measureJoin(net: FeedNetwork, quick: boolean, cleanup: Cleanup): Promise<Row> {
  const { height } = (await net.hospital.client.call('chain_head', {})).committed
  const startMs = performance.now()
  const infoOf = watchNode(await net.startLatecomer(), cleanup)
  async function hasCaughtUp(): Promise<boolean> {
    try {
      return (await infoOf()).asOf.height >= height
    } catch (error) {
      if (SWITCHING.test(String(error))) return false
      throw error
    }
  }
  await until(hasCaughtUp, 'the node that joins does not catch up')
  const seconds = (performance.now() - startMs) / 1000
  const isReplayed = (await infoOf()).firstHeight <= 1
  if (isReplayed && !quick) throw new Error('the node that joins replayed all blocks')
  const figure = `a node joins ${isReplayed ? 'by replay' : 'from a snapshot'}`
  return { figure, unit: 's', values: [seconds] }
}
