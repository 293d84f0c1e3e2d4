/** Messages a second over MLLP. Each sender waits for an acknowledgement before it sends again. */
import type { DevGateway } from '../../cli/demo/sample-gateways.ts'
import type { SampleNetwork } from '../../cli/demo/sample-network.ts'
import { loadGatewayConfig } from '../../gateway/config/config.ts'
import type { Cleanup } from '../cleanup.ts'
import { send, stay, STAY_MESSAGES, type Answer } from './feed-sender.ts'
import { openFeed, startSampleNetwork } from './gateway-network.ts'
import { sleep, timeMs } from '../measure.ts'
import type { Sizes } from '../options.ts'
import type { Row } from '../report.ts'

export interface FeedLoad {
  readonly answer: Answer
  readonly connections: number
  /** It is rounded up to whole stays. */
  readonly count: number
  /** The patients of a connection take turns, so that fewer of one patient's messages meet. */
  readonly isMixed?: boolean
}

const LOADS = [
  { answer: 'charted', connections: 1 },
  { answer: 'charted', connections: 8 },
  { answer: 'queued', connections: 1 },
  { answer: 'queued', connections: 8 },
  { answer: 'queued', connections: 1, isMixed: true },
] as const
const POLL_MS = 100

export async function measureFeed(
  { runs, writes: count }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const network = await startSampleNetwork(cleanup)
  await openFeed(network)
  say('MLLP, warming up')
  await messagesPerSecond(network, { answer: 'charted', connections: 8, count })
  const rows: Row[] = []
  for (const load of LOADS) {
    const figure = nameOfLoad(load)
    say(figure)
    const values: number[] = []
    while (values.length < runs) values.push(await messagesPerSecond(network, { ...load, count }))
    const goal = load.answer === 'queued' && { goal: { atLeast: 35 } }
    rows.push({ figure, unit: '/s', values, ...goal })
  }
  return rows
}

export const nameOfLoad = ({ answer, connections, isMixed }: Omit<FeedLoad, 'count'>): string =>
  [
    `MLLP messages on ${connections} connection${connections > 1 ? 's' : ''}`,
    ...(answer === 'queued' ? ['queued'] : []),
    ...(isMixed ? ['patients mixed'] : []),
  ].join(', ')

/** The clock stops when the charts have every message. Each connection has patients of its own. */
export async function messagesPerSecond(
  network: SampleNetwork,
  { answer, connections, count, isMixed }: FeedLoad,
): Promise<number> {
  const { mllp } = loadGatewayConfig(network.gateways[0]!.config)
  const length = Math.ceil(count / connections / STAY_MESSAGES)
  const feeds = Array.from({ length: connections }, () => {
    const stays = Array.from({ length }, () => stay(answer))
    return isMixed ? stays[0]!.flatMap((_, step) => stays.map((each) => each[step]!)) : stays.flat()
  })
  const ms = await timeMs(async () => {
    await Promise.all(feeds.map((messages) => send(mllp!.port, messages)))
    if (answer === 'queued') await untilApplied(network)
  })
  return (1000 * feeds.flat().length) / ms
}

/** Waits until member 1's queue is empty. Throws if a queued message was not charted in full. */
export async function untilApplied({
  gateways,
}: {
  readonly gateways: readonly DevGateway[]
}): Promise<void> {
  const { admin } = loadGatewayConfig(gateways[0]!.config)
  for (;;) {
    const metrics = await (await fetch(`http://127.0.0.1:${admin!.port}/metrics`)).text()
    const warning = /^stele_gateway_queued_warnings_total.* [1-9]\d*$/m.exec(metrics)
    if (warning) throw new Error(`a queued message was not charted: ${warning[0]}`)
    const queued = /^stele_gateway_queued_messages\S* (\d+)$/m.exec(metrics)
    if (!queued) throw new Error('the gateway reports no queue')
    if (queued[1] === '0') return
    await sleep(POLL_MS)
  }
}
