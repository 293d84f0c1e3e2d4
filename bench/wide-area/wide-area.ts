/** Writes, the feed and charts when the members are far apart. */
import type { Cleanup } from '../cleanup.ts'
import { openFeed, type GatewayNetwork } from '../gateway-network.ts'
import { timeMs } from '../measure.ts'
import type { Sizes } from '../options.ts'
import type { Row } from '../report.ts'
import { messagesPerSecond } from '../feed.ts'
import { chartOpening, newBundle, writeOne } from './jobs.ts'
import { startWideNetwork } from './network.ts'

const ROUND_TRIPS_MS = [0, 20, 80, 160]
const WRITES = 20

export async function measureWideArea(
  { runs }: Sizes,
  cleanup: Cleanup,
  say: (text: string) => void,
): Promise<Row[]> {
  const net = await startWideNetwork(cleanup)
  const port = await openFeed(net.network)
  say('warming up')
  await writeAndRead(net)
  const rows: Row[] = []
  for (const ms of ROUND_TRIPS_MS) {
    say(`${ms} ms between the members`)
    net.setLinks({ delayMs: ms / 2 })
    const times: Record<string, number[]>[] = []
    for (let run = 0; run < runs; run++) times.push(await writeAndRead(net))
    for (const name of Object.keys(times[0]!)) {
      const values = times.flatMap((each) => each[name]!)
      const goal = ms === 80 && name.startsWith('chart') && { goal: { atMost: 1000 } }
      rows.push({ figure: `${name}, round trip of ${ms} ms`, unit: 'ms', values, ...goal })
    }
    const values = [await messagesPerSecond(port, 1, 20)]
    rows.push({ figure: `MLLP messages, round trip of ${ms} ms`, unit: '/s', values })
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
