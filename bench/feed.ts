/** Messages a second over MLLP. Each sender waits for an acknowledgement before it sends again. */
import type { Cleanup } from './cleanup.ts'
import { send, stay, STAY_MESSAGES } from './feed-sender.ts'
import { openFeed, startSampleNetwork } from './gateway-network.ts'
import { timeMs } from './measure.ts'
import type { Sizes } from './options.ts'
import type { Row } from './report.ts'

const GOALS = [
  { connections: 1, atLeast: 30 },
  { connections: 8, atLeast: 150 },
]

export async function measureFeed(
  { runs, writes }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const port = await openFeed(await startSampleNetwork(cleanup))
  say('MLLP, warming up')
  await messagesPerSecond(port, 8, writes)
  const rows: Row[] = []
  for (const { connections, atLeast } of GOALS) {
    const figure = `MLLP messages on ${connections} connection${connections > 1 ? 's' : ''}`
    say(figure)
    const values: number[] = []
    while (values.length < runs) values.push(await messagesPerSecond(port, connections, writes))
    rows.push({ figure, unit: '/s', values, goal: { atLeast } })
  }
  return rows
}

/** Sends at least `count` messages. Each connection has patients of its own. */
export async function messagesPerSecond(
  port: number,
  connections: number,
  count: number,
): Promise<number> {
  const stays = Math.ceil(count / connections / STAY_MESSAGES)
  const feeds = Array.from({ length: connections }, () =>
    Array.from({ length: stays }, () => stay()).flat(),
  )
  const ms = await timeMs(() => Promise.all(feeds.map((messages) => send(port, messages))))
  return (1000 * feeds.flat().length) / ms
}
