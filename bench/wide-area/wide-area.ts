/** Writes, the feed and charts when the members are far apart. */
import type { Cleanup } from '../cleanup.ts'
import { messagesPerSecond, nameOfLoad } from '../hospital/feed.ts'
import { openFeed, type GatewayNetwork } from '../hospital/gateway-network.ts'
import { timeMs } from '../measure.ts'
import type { Sizes } from '../options.ts'
import type { Row } from '../report.ts'
import { countersOf } from './counts.ts'
import { chartOpening, growByMessages, newBundle, writeOne } from './jobs.ts'
import { startWideNetwork, type WideNetwork } from './network.ts'

const ROUND_TRIPS_MS = [0, 20, 40, 80, 160]
/** The feed takes long, so it is measured at two distances only. */
const FEED_ROUND_TRIPS_MS = [40, 160]
const WRITES = 20
const GROWTH_MAX = 300

export async function measureWideArea(
  { runs, writes }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const net = await startWideNetwork(cleanup)
  const port = await openFeed(net.network)
  const growth = Math.min(writes, GROWTH_MAX)
  say('warming up')
  // A new caller's first two requests enrol it and prove its standing.
  for (let run = 0; run < 3; run++) await writeAndRead(net)
  const rows: Row[] = []
  for (const [name, count] of Object.entries(countersOf(net, port, growth))) {
    say(`counting the round trips of ${name}`)
    rows.push({ figure: name, unit: 'round trips', values: [await count()] })
  }
  for (const ms of ROUND_TRIPS_MS) {
    say(`${ms} ms between the members`)
    const timed = [
      ...(await timeFhir(net, ms, runs)),
      ...(FEED_ROUND_TRIPS_MS.includes(ms) ? await timeFeed(net, port, ms, growth) : []),
    ]
    rows.push(...timed.map((row) => ({ ...row, figure: `${row.figure}, round trip of ${ms} ms` })))
  }
  return rows
}

async function timeFhir(net: WideNetwork, ms: number, runs: number): Promise<Row[]> {
  net.setLinks({ delayMs: ms / 2 })
  const times: Record<string, number[]>[] = []
  for (let run = 0; run < runs; run++) times.push(await writeAndRead(net))
  return Object.keys(times[0]!).map((figure) => {
    const goal = ms === 80 && figure.startsWith('chart') && { goal: { atMost: 1000 } }
    return { figure, unit: 'ms', values: times.flatMap((each) => each[figure]!), ...goal }
  })
}

async function timeFeed(
  net: WideNetwork,
  port: number,
  ms: number,
  growth: number,
): Promise<Row[]> {
  net.setLinks({ delayMs: 0 })
  const open = await chartOpening(net, await growByMessages(net, port, growth), growth)
  net.setLinks({ delayMs: ms / 2 })
  const figure = `chart that grew by ${growth} messages`
  const rows: Row[] = [{ figure, unit: 'ms', values: [await timeMs(open)] }]
  for (const load of [
    { answer: 'charted', connections: 1, count: 40 },
    { answer: 'queued', connections: 1, count: 200, isMixed: true },
  ] as const) {
    const values = [await messagesPerSecond(net.network, load)]
    const goal = ms === 40 && load.answer === 'queued' && { goal: { atLeast: 12 } }
    rows.push({ figure: nameOfLoad(load), unit: '/s', values, ...goal })
  }
  return rows
}

/** Member 1 stores a new patient's chart and adds to it. Member 2 then opens it for the first time. */
async function writeAndRead(net: GatewayNetwork): Promise<Record<string, number[]>> {
  const bundle = newBundle(net)
  let patient = ''
  const stored = await timeMs(async () => (patient = await bundle.store()))
  const writes: number[] = []
  for (let n = 0; n < WRITES; n++) writes.push(await timeMs(() => writeOne(net, patient, n)))
  const count = bundle.count + WRITES
  return {
    'one write': writes,
    [`new patient with ${bundle.count} resources`]: [stored],
    [`chart of ${count} resources`]: [await timeMs(await chartOpening(net, patient, count))],
  }
}
